"""Code shared by all tools: errors, text, files, test runs and work trees."""
