"""Read files and revisions from untrusted Git repositories.

A repository's configuration and attributes can make Git run arbitrary programs. This package therefore only reads raw
objects, refs, index entries and settings. It never has Git inspect the working tree, produce a patch, use the network
or write. That excludes hooks, filters, textconv, diff drivers, fsmonitor, pagers, signature programs and aliases.
`executable` disables anything that the remaining commands could still run.
"""
