"""Configurations whose version constraints Lockwarden cannot read."""

from end_to_end.support.repositories.fix_project import require_widget

COMPUTED = require_widget("X").replace('"X"', "var.widget") + 'variable "widget" {}\n'
S3_MODULE = 'module "m" {\n  source = "s3::https://bucket.example.test/m.zip"\n}\n'
