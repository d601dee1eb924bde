"""The HCL syntax that several file formats share.

`parser.py` parses HCL 1, for policies and the CLI configuration. `native_lexer.py` is the lexer for HCL 2, on which
`core/terraform/lockfile` and `core/terraform/configuration` build their own parsers.
"""
