"""The evidence bundle: its format and signature, and the recording and replay of requests. Start reading at `model.py`.

`core/commands/bundle` saves and opens the file.
"""
