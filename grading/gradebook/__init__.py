"""Computes grades from results, rosters, the journal and the instructor's files.

In the order of the work: settings, records, lists, scoring, ledger, reports,
exports. Each imports only earlier ones, and none imports the grader.
"""
