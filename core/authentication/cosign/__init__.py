"""Parse and verify cosign signatures on OCI indexes, and Sigstore bundles that the user supplies.

`key_verification.py` verifies a signature with the policy's keys, and `keyless.py` with a trusted root.
`core/trust/policy/signed_otherwise.py` starts both, because the policy names the signers.
"""
