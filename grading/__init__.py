"""The Python packages for grading: support/, grader/ and staff/.

Imports are absolute. A package imports only packages that precede it in LAYERS
of staff/tests/test_layers.py.
"""
