# pre-commit appends file names to args. If a user's args do not end with --, the hook rejects any argument that looks
# like an option and is also a path in the repository.
- id: lockwarden
  name: lockwarden check
  description: Verify changed Terraform and OpenTofu lock files and compare them with HEAD.
  entry: python -I -m lockwarden.cli check --names-follow --base HEAD
  args: [--]
  language: python
  files: (^|/)(?i:\.terraform\.lock\.hcl)$
  require_serial: true
  minimum_pre_commit_version: 3.2.0
- id: lockwarden-modules
  name: lockwarden check --modules
  description: Verify lock files and check module sources against .lockwarden/modules.hcl.
  entry: python -I -m lockwarden.cli check --modules --names-follow --base HEAD
  args: [--]
  language: python
  files: (^|/)((?i:\.terraform\.lock\.hcl)|\.lockwarden/modules\.hcl|terragrunt\.hcl|[^/]+\.(tf|tofu)(\.json)?|[^/]+\.(tf|tofu)test\.(hcl|json))$
  require_serial: true
  minimum_pre_commit_version: 3.2.0
# A change to a child module can affect any root, so this hook takes no file names.
- id: lockwarden-fix
  name: lockwarden fix
  description: Update lock files to match the configuration and remove hashes that fail verification.
  entry: python -I -m lockwarden.cli fix --recursive
  language: python
  files: \.(hcl|(tf|tofu)(\.json)?)$
  pass_filenames: false
  verbose: true  # pre-commit does not notice new files, so show the output even on success.
  require_serial: true
  minimum_pre_commit_version: 3.2.0
