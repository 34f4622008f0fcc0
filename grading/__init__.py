"""The Python packages for grading. Start with grader/ or gradebook/.

Imports are absolute. A package imports only packages that precede it in LAYERS
of staff/tests/test_layers.py.
"""
