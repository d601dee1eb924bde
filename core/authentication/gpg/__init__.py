"""Verifies detached OpenPGP signatures with gpg in a temporary home directory, one key block at a time.

Start reading at `SignatureVerifier` in `verify.py`. `judge.py` decides the result from what gpg reports.
The verifier's tests run the real gpg, so they are in `tests/contract/gpg_signatures`.

`docs/clients.md` has the differences from `init` that users can act on. These are the others, as observed with
Terraform 1.11.4 and OpenTofu 1.12.6. A client accepts, but Lockwarden rejects:

- Contradictory key usage flags, because both `init` and gpg must allow the key to sign.
- OpenPGP version 5 or 6, a digest such as SHA3-256, and critical subpacket 28 or 39, which gpg 2.2 cannot verify.
- A signature that is non-exportable or has critical subpacket 4, 23, 24 or 35, and a key with an unknown critical
  packet. The clients disagree on these.
- Partial or indeterminate packet lengths, stray packets, a mismatched issuer fingerprint version, and a key that is
  bound as its own subkey. gpg or Lockwarden's parser is stricter.

A client rejects a key whose unused subkey is unsupported or has an invalid binding signature. Lockwarden skips the
subkey. Terraform rejects a key with indented armor, so Lockwarden accepts one only for OpenTofu.
"""
