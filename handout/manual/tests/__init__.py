"""Tests the checks of pages, and the site."""
import os

FULL = os.environ.get("FULL", "0") not in ("", "0")
