"""Options, output and process set-up shared by all commands."""
