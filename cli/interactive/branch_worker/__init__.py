"""Judge the branches of the TUI's list in a process of their own.

A branch's check changes the working directory and the environment, and would block the keyboard. `process.py` runs in
the TUI, and sends one job at a time to `main.py`. `judging.py` runs the ordinary check there. The jobs share their
responses and downloads, so a further branch costs little.
"""
