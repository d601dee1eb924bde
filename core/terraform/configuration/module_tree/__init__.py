"""Walk a root module and the modules that it calls."""
