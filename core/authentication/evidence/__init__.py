"""Evidence collected about hashes, before any policy or verdict is applied.

Start reading at `observations.py`, which has the facts about one hash. `source_answers.py` collects them per source.
"""
