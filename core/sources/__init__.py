"""Query one source of providers: an origin registry, a mirror or a directory. Start reading at `interface.py`.

A source returns observations and failures as values, and never a verdict. `core/audit` decides which source to query.

- `registry`, `network_mirror`, `oci_mirror` and `local` implement the interface, each for one kind of source.
- `protocols` parses the documents of registries and mirrors. `http` and `oci` are the clients that fetch them.
- `package_task.py` downloads and hashes one package, and `cache` stores packages and releases.
- `cli_config` reads the installation methods and credentials that Terraform or OpenTofu would use.
"""
