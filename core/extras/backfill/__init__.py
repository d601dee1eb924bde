"""Audit a registry's metadata and add missing hashes to it. Start reading at `runner.py`.

A backfill has one writer. Local and Dask workers run the same code and only return results. The main process logs those
results, and then updates the registry's metadata from the log.
"""
