# pre-commit appends file names to args. If a user's args do not end with --, the hook rejects any argument that looks
# like an option and is also a path in the repository.
# pre-commit never names a deleted file, so the hooks always run and look for deleted lock files themselves.
# A root can read a file with any name, so the hooks take every name.
# At a push and with --from-ref, the start of pre-commit's range replaces `--base HEAD`.
# Without stages, they would also run for commit-msg and every other Git hook that is installed.
# Without verbose, pre-commit would hide the warnings of a hook that passes.
- id: lockwarden
  name: lockwarden check
  description: Verify the Terraform and OpenTofu lock files that a commit or push affects.
  entry: python -I -m lockwarden.cli check --names-follow --base HEAD
  args: [--]
  language: python
  files: .
  always_run: true
  stages: [pre-commit, pre-merge-commit, pre-push, manual]
  verbose: true
  require_serial: true
  minimum_pre_commit_version: 3.2.0
- id: lockwarden-modules
  name: lockwarden check --modules
  description: Verify lock files and check module sources against .lockwarden/modules.hcl.
  entry: python -I -m lockwarden.cli check --modules --names-follow --base HEAD
  args: [--]
  language: python
  files: .
  always_run: true
  stages: [pre-commit, pre-merge-commit, pre-push, manual]
  verbose: true
  require_serial: true
  minimum_pre_commit_version: 3.2.0
- id: lockwarden-fix
  name: lockwarden fix
  description: Update lock files to match the configuration and remove hashes that fail verification.
  entry: python -I -m lockwarden.cli fix --names-follow
  args: [--]
  language: python
  files: .
  always_run: true
  stages: [pre-commit, pre-merge-commit, pre-push, manual]
  verbose: true
  require_serial: true
  minimum_pre_commit_version: 3.2.0
