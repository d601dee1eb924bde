"""Read single blocks of a module, such as `module` and `required_providers`."""
