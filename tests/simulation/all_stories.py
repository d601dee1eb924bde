"""The stories of every file, by name."""

from simulation import hint_stories, scope_stories, stories

STORIES = stories.STORIES | hint_stories.STORIES | scope_stories.STORIES
