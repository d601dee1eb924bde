"""What people have decided: the policy, and the approvals of hashes. Start reading at `policy/model.py`.

Code belongs here if it parses, edits or interprets one of those two files. It works on bytes and does no I/O, so
`core/workspace/files` reads and saves them. `policy/applied_policy.py` applies a policy to an audit, and
`approvals/record.py` adds an approval.
"""
