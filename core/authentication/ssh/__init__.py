"""Parse and verify SSH, minisign and signify signatures. Start reading at `verification.py`.

They sign approvals files, and an SSH signature also signs an evidence bundle. `core/workspace/files/ssh_signing.py`
creates one.
"""
