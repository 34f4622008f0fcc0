# Runs the course's own CI. Checked with actionlint, but not yet run on GitHub.
# Handouts get another workflow, grading/make/ci-github.yml.
name: ci
on: [push, workflow_dispatch]
permissions:
  contents: read
jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      # Debian 12. With its micromamba, make installs GCC 16, also for the bare systems.
      image: mambaorg/micromamba:debian12
      # The tests create namespaces and mounts, and need an init to reap orphans.
      options: --privileged --init --user root
    steps:
      # Without git, the next step would download the files but no history.
      - run: apt-get update && apt-get install -y git ca-certificates
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the tests build earlier releases
          persist-credentials: false
      - run: .ci/run
