"""Tests that pytest removes its temporary files, also after a failure or Ctrl-C."""
import os
import shutil
import subprocess
import sys

import pytest

TEST = """
def test_it({fixture}):
    {statement}
"""


@pytest.mark.parametrize(
    "fixture, statement, status",
    [
        ("tmp_path", "(tmp_path / 'unreadable').mkdir(0)", pytest.ExitCode.OK),
        ("tmp_path", "assert False", pytest.ExitCode.TESTS_FAILED),
        ("tmp_path", "raise KeyboardInterrupt", pytest.ExitCode.INTERRUPTED),
        pytest.param(
            "browser",
            "browser.get('about:blank')",
            pytest.ExitCode.OK,
            marks=[pytest.mark.browser, pytest.mark.slow],
        ),
    ],
)
def test_pytest_leaves_no_temporary_file(tmp_path, scratch, fixture, statement, status):
    shutil.copy("conftest.py", tmp_path)
    test = tmp_path / "test_it.py"
    test.write_text(TEST.format(fixture=fixture, statement=statement))
    done = subprocess.run(
        [sys.executable, "-Bm", "pytest", "--rootdir", tmp_path, test],
        env=os.environ | {"TMPDIR": scratch, "PYTEST_ADDOPTS": ""},
    )
    assert done.returncode == status
    assert os.listdir(scratch) == []
