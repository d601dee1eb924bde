"""The reports that GitHub and GitLab show in a pull request."""
