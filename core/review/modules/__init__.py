"""Models and rules for module calls, their sources and the module lock. Start reading at `model/calls.py`.

`core/audit/modules` resolves and downloads the modules.
"""
