# The machine of the course, for people whose own is no Debian or Ubuntu:
#
#     docker build -f .devcontainer/Dockerfile -t course .
#     docker run --rm -it --init -v "$PWD:/course" course make test
#
# Editors that know dev containers read devcontainer.json. The same steps as on
# any Debian: what grading/make/deps.list names. MARK=staff
# installs what grading needs as well; `make test-samples` would do it later.
#
# The image is Debian 13 with GCC 16, git and make.
FROM gcc:16

ARG MARK=student
COPY grading/make/deps.sh grading/make/deps.list grading/make/quietly \
    grading/make/compiler grading/make/conda.sh /opt/course/
RUN sh /opt/course/deps.sh install "$MARK"

WORKDIR /course
