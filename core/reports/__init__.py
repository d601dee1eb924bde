"""Render audit results as text, Markdown, HTML, JSON, SARIF or JUnit."""
