"""The stories of every file, by name."""

from simulation import hint_stories, stories

STORIES = stories.STORIES | hint_stories.STORIES
