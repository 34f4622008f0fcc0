"""Reads class lists: who is in the class, and what each cell says about their work."""
