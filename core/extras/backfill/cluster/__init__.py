"""Distribute package downloads over a Dask cluster."""
