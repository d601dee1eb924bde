"""The review screen's Key tab."""
