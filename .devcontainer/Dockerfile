# The machine of the course, for people whose own is no Debian or Ubuntu:
#
#     docker build -f .devcontainer/Dockerfile -t course .
#     docker run --rm -it --init -v "$PWD:/course" course make test
#
# Editors that know dev containers read devcontainer.json. The same steps as on
# any Debian: git, make, and what grading/make/deps.list names. MARK=staff
# installs what grading needs as well; `make test-samples` would do it later.
#
# Not Debian 12: on arm64, as on a Mac, its sanitizer is too slow to look for leaks.
FROM debian:13

ARG MARK=student
RUN apt-get update && \
    apt-get install -y --no-install-recommends ca-certificates git make
COPY grading/make/deps.sh grading/make/deps.list grading/make/quietly /opt/course/
RUN sh /opt/course/deps.sh install "$MARK"

WORKDIR /course
