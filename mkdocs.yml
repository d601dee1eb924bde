site_name: Lockwarden
site_description: Verify every hash in Terraform and OpenTofu dependency lock files
docs_dir: build/site-pages
site_dir: build/site
strict: true
use_directory_urls: false
theme:
  name: material
  # Load no external resources, so that the site works offline.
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
  # These two render code blocks inside numbered steps.
  - pymdownx.superfences
  - sane_lists
  - tables
  - toc:
      permalink: true
not_in_nav: problems/*.md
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
  - Overview: index.md
  - All pages: contents.md
  - Start:
      - Install: install.md
      - Tutorial: tour.md
      - Adopt in a repository: adopt.md
      - Terms: terms.md
  - Everyday:
      - Review a change: review.md
      - Use the TUI: tui.md
      - Upgrade a provider: upgrade.md
      - Provider requirements: requirements.md
      - Keys: keys.md
      - Check and approve a mirror: mirrors.md
      - Fill a mirror: fill-mirror.md
      - Macs and Linux CI: platforms.md
      - Inside a package: package-contents.md
      - Repair lock files: fix.md
      - Respond to an incident: incidents.md
      - Merge conflicts: conflicts.md
      - Terragrunt: terragrunt.md
      - Move to OpenTofu: opentofu.md
      - Troubleshooting: troubleshooting.md
  - CI:
      - Setup: ci.md
      - Renovate and Dependabot: renovate.md
      - Untrusted pull requests: untrusted-changes.md
  - Advanced:
      - Sources: configuration.md
      - Private hosts: credentials.md
      - Proxies: proxies.md
      - Cache: cache.md
      - OCI: oci.md
      - Air gaps: air-gap.md
      - Modules: modules.md
      - Many repositories: organisations.md
      - Registry operators: registries.md
      - Compare releases: two-registries.md
  - Concepts:
      - Hashes and verdicts: evidence.md
      - Threat model: threat-model.md
      - Differences from the clients: clients.md
  - Reference:
      - Commands: reference.md
      - Policy: policy.md
      - Signature settings: signatures.md
      - How roots are read: roots.md
      - How a change is judged: changes.md
      - Mirror reference: mirror-rules.md
      - In-house reference: in-house.md
      - Module reference: module-rules.md
      - Evidence bundle reference: bundle-rules.md
      - TUI reference: tui-rules.md
      - Settings and themes: settings.md
      - Reports and exit codes: reports.md
      - Problem codes: problem-codes.md
      - Python API: api.md
  - Project:
      - Changelog: changelog.md
      - Contributing: contributing.md
      - Architecture: architecture.md
      - Releases: releasing.md
      - Security: security.md
