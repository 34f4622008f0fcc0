"""Reads archives, tables of people, dates and file names. Knows nothing of labs."""
