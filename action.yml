name: Lockwarden
description: Audit the dependency lock file of OpenTofu and Terraform, and what a change does to it.
inputs:
  paths:
    description: Lock files, or folders that have one, one a line.
    default: "."
  base:
    description: >-
      Revision to review against, such as refs/remotes/origin/main or a whole commit ID. The checkout has to have it:
      give actions/checkout a fetch-depth of 0, or fetch the revision. Default: the branch that the pull request is to be
      merged into, or what the merge queue merges into; without one, the whole lock file is checked, by the standards in
      the checkout.
    default: ${{ github.base_ref && format('refs/remotes/origin/{0}', github.base_ref) || github.event.merge_group.base_sha }}
  policy:
    description: A policy file that the change cannot reach, instead of the one in the repository.
    default: ""
  arguments:
    description: More options of lockwarden check, one a line, such as --platform=linux_amd64.
    default: ""
  sarif-file:
    description: Where to write the report as SARIF as well; best below runner.temp, where no change can put a file.
    default: ""
  modules:
    description: >-
      Whether the modules that the configurations call are checked, too: what their sources mean today, beside the module
      lock of the base.
    default: "false"
  fail-open:
    description: Whether the job may go on when something could not be checked (exit code 3). Findings always end it.
    default: "false"
  python-version:
    description: The Python that Lockwarden runs on.
    default: "3.13"
outputs:
  exit-code:
    description: The exit code of lockwarden check, as the manual has it.
    value: ${{ steps.check.outputs.exit-code }}
runs:
  using: composite
  steps:
    - uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
      with:
        python-version: ${{ inputs.python-version }}
        update-environment: false
      id: python
    - name: Install Lockwarden
      # Nothing here happens in the checkout, and Python takes no module from there: -I passes over the current folder and
      # PYTHONPATH. Of pip's settings only those count that say where packages are; which bytes they have is pinned.
      shell: bash
      working-directory: ${{ runner.temp }}
      env:
        ACTION: ${{ github.action_path }}
        INTERPRETER: ${{ steps.python.outputs.python-path }}
        HOME_OF_TOOL: ${{ runner.temp }}/lockwarden
        BASH_ENV: ""
      run: |
        . "$ACTION/scripts/python_library.sh"
        unset "${!PYTHON@}"
        for name in "${!PIP_@}"; do
          case $name in
            PIP_INDEX_URL | PIP_EXTRA_INDEX_URL | PIP_NO_INDEX | PIP_FIND_LINKS | PIP_TRUSTED_HOST) ;;
            PIP_CERT | PIP_CLIENT_CERT | PIP_PROXY | PIP_TIMEOUT | PIP_DEFAULT_TIMEOUT | PIP_RETRIES) ;;
            *) unset "$name" ;;
          esac
        done
        export PIP_CONFIG_FILE=/dev/null PIP_NO_CACHE_DIR=1 PIP_DISABLE_PIP_VERSION_CHECK=1
        "$INTERPRETER" -I -m venv --clear --without-pip "$HOME_OF_TOOL"
        pip=("$INTERPRETER" -I -m pip --python "$HOME_OF_TOOL")
        "${pip[@]}" install --quiet --no-deps --require-hashes --only-binary :all: -r "$ACTION/requirements/run.txt"
        "${pip[@]}" install --quiet --no-deps --no-build-isolation "$ACTION"
        "${pip[@]}" check
    - name: Check the lock file
      id: check
      shell: bash
      working-directory: ${{ runner.temp }}
      env:
        ACTION: ${{ github.action_path }}
        INTERPRETER: ${{ steps.python.outputs.python-path }}
        HOME_OF_TOOL: ${{ runner.temp }}/lockwarden
        BASH_ENV: ""
        CHECK_FOLDER: ${{ github.workspace }}
        CHECK_PATHS: ${{ inputs.paths }}
        CHECK_BASE: ${{ inputs.base }}
        CHECK_POLICY: ${{ inputs.policy }}
        CHECK_ARGUMENTS: ${{ inputs.arguments }}
        CHECK_SARIF: ${{ inputs.sarif-file }}
        CHECK_MODULES: ${{ inputs.modules }}
        CHECK_FAIL_OPEN: ${{ inputs.fail-open }}
      run: |
        . "$ACTION/scripts/python_library.sh"
        . "$ACTION/scripts/action.sh"
