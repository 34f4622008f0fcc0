"""Code shared by all tools: result records, test runs and work trees."""
