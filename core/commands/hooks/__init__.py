"""The steps of the commit and push hooks. Start reading at `check_hook.py` or `fix_hook.py`."""
