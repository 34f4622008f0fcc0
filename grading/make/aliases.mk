# aliases.mk - the names that targets had in earlier releases. They keep working,
# but appear in no help, page or script.
RENAMED.found := regressions
ifneq ($(STAFF),)
RENAMED.dishonest        := test-sandbox
RENAMED.fresh            := test-debian
RENAMED.grade            := test-samples
RENAMED.grade-proof      := test-python
RENAMED.gradescope-proof := test-gradescope
RENAMED.install-proof    := test-install
RENAMED.manual-proof     := test-manual
RENAMED.new-lab-proof    := test-new-lab
RENAMED.steer-proof      := test-browser
RENAMED.systems-proof    := test-systems
RENAMED.waits            := bench-commands
endif

# $(call current,TARGETS) replaces the old names.
current = $(foreach t,$(1),$(or $(RENAMED.$(t)),$(t)))
ALIASES := $(patsubst RENAMED.%,%,$(filter RENAMED.%,$(.VARIABLES)))
