site_name: Lockwarden
site_description: Who vouches for every hash in the dependency lock file of OpenTofu and Terraform
docs_dir: build/site-pages
site_dir: build/site
strict: true
use_directory_urls: false
theme:
  name: material
  # Nothing is loaded from anywhere else, so that the site can be read where there is no network.
  font: false
  features: [navigation.sections, content.code.copy, toc.follow]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
plugins: [search]
markdown_extensions:
  - admonition
  - tables
  - toc:
      permalink: true
validation:
  nav:
    omitted_files: warn
    not_found: warn
  links:
    not_found: warn
    anchors: warn
    absolute_links: warn
    unrecognized_links: warn
nav:
  - Start: index.md
  - Tour: tour.md
  - How to:
      - A hash is not confirmed: unexplained.md
      - Checks in CI: ci.md
      - Pin keys, roll out a policy: roll-out.md
      - A hundred repositories: organisations.md
      - Behind an air gap: air-gap.md
      - Modules: modules.md
      - Providers in OCI registries: oci.md
      - A lock file in conflict: conflicts.md
      - Two registries, replaced releases: two-registries.md
      - Twenty tasks and their keys: tasks.md
      - Verify Lockwarden itself: verify.md
  - Why:
      - What vouches for what: evidence.md
      - Threat model: threat-model.md
      - Where it differs from the clients: clients.md
  - Reference:
      - Commands, files, variables: reference.md
      - The review on the screen: screen.md
      - Configuration, proxies, cache: configuration.md
      - Policy and approvals: policy.md
      - Themes, colours, settings: settings.md
      - Python API: api.md
      - Problem codes: problem-codes.md
      - Whole registries: registries.md
      - Supported systems: supported.md
  - Project:
      - Changes: changelog.md
      - Reporting a vulnerability: security.md
      - Contributing: contributing.md
      - Architecture: architecture.md
      - Fuzzing: fuzzing.md
      - Releasing: releasing.md
