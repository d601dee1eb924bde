"""Verify signatures, hash packages, and record what each response proves. Start reading at `gpg/verify.py`.

Code belongs here if it establishes a fact from bytes. `core/trust` says whether a signer is trusted, and `core/review`
gives the verdict.

- `gpg` verifies a registry's signature of `SHA256SUMS`, for `core/sources/registry/documents.py`.
- `cosign` verifies the signature of an OCI index, and `ssh` that of an approvals file or an evidence bundle.
- `archives` computes a package's hashes.
- `evidence` has the observations that the sources return, and `keys` has keys and signature results as values.
"""
