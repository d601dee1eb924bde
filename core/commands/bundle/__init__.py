"""Create an evidence bundle with `bundle`, and open one for an offline check. Start reading at `run.py`.

`gaps.py` decides whether a new bundle may replace the existing one, and `opening.py` authenticates a bundle before it
is used. `core/audit/bundles` has the file format.
"""
