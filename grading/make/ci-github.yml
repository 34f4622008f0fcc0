# Runs the tests after each push to GitHub. Keep your repository private.
name: test
on: [push, workflow_dispatch]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    container: gcc:16
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: make deps-student
      - run: make test LAB=@NUMBER@
