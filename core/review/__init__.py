"""The rules that turn audits into verdicts, findings and writes. They do no I/O.

`docs/architecture.md` lists the packages in the order in which an entry passes through them.
"""
