"""The policy: trusted keys and mirrors per provider, and requirements for lock files. Start reading at `model.py`.

`read.py` parses the file, `edit.py` adds rules to it, and `applied_policy.py` applies it to an audit.
`core/review/checks` enforces the requirements and the bans.
"""
