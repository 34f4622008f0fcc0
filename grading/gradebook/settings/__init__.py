"""A term's settings: course.toml and its late rules."""
