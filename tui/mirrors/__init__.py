"""The mirror review, which approves a mirror's own builds."""
