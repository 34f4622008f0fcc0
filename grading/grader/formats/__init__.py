"""Reads archives, spreadsheets, dates and file names. Knows nothing of labs."""
