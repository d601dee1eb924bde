"""Render audit results as text, Markdown, HTML, JSON, SARIF, JUnit, or a report for GitHub or GitLab."""
