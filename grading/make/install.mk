# install.mk - `make install`: the commands and libraries with which labs are
# built outside of this repository; see docs/teach/install.md.
#
# The directories have their GNU names, and DESTDIR is prepended to each.
PREFIX      ?= /usr/local
prefix      ?= $(PREFIX)
exec_prefix ?= $(prefix)
bindir      ?= $(exec_prefix)/bin
libdir      ?= $(exec_prefix)/lib
includedir  ?= $(prefix)/include
datarootdir ?= $(prefix)/share
datadir     ?= $(datarootdir)
mandir      ?= $(datarootdir)/man
docdir      ?= $(datarootdir)/doc/course

# Debug information is stripped: it names files in this checkout, which may be gone
# later. Members are named by their full path, since there are two node.o files.
COURSE_LIBS := $(addprefix $(LIB)/libcourse,.a -sim.a -harness.a)
$(LIB)/libcourse.a: $(LIB)/posix.a $(VERSION_OBJECT)
$(LIB)/libcourse-sim.a: $(LIB)/sim.a
$(LIB)/libcourse.a $(LIB)/libcourse-sim.a: $(LIB)/kv.a $(SESSIONS:%=$(OUT)/%/sessions.o)
$(LIB)/libcourse-harness.a: $(LIB)/harness.a $(LIB)/linear.a $(LIB)/unit.a $(LIB)/check.a
$(COURSE_LIBS): grading/make/install.mk
	$(call say,AR) rm -rf $@ $@.d && mkdir $@.d && \
	    for o in $(filter %.o,$^) $$(cat $(patsubst %.a,%.list,$(filter %.a,$^))); do \
	        strip --strip-debug -o "$@.d/$$(echo "$${o#$(OUT)/}" | tr / -)" "$$o" || exit; \
	    done && ar rcs $@ $@.d/*.o && rm -r $@.d

# The history checker as a library for other programs: a single object that exports
# only the functions in its header.
LINEAR_NAMES = $(shell grep -oE 'linear_(recording|check)_[a-z]+' grading/linear/linear-history.h | sort -u)
$(LIB)/liblinear-history.a: $(LIB)/linear.a $(LIB)/posix.a grading/linear/linear-history.h grading/make/install.mk
	$(call say,AR) rm -f $@ $@.o && ld -r -o $@.o $(LINEAR_NAMES:%=-u %) \
	    --start-group $(filter %.a,$^) --end-group && \
	    objcopy --strip-debug $(LINEAR_NAMES:%=--keep-global-symbol=%) $@.o && \
	    ar rcsD $@ $@.o && rm $@.o

ifeq ($(COMMANDS)$(IS_PLAIN),install)
$(error VARIANT=$(VARIANT) cannot be installed; use debug or release)
endif

.PHONY: install uninstall test-install deb

COURSE_PLACE = $(foreach name,prefix bindir libdir includedir datadir mandir \
    docdir,$(name)=$(call quote,$($(name)))) grading/staff/install/place

##@ instructors
## PREFIX  where the course is installed
## DESTDIR a staging directory, for packaging
install: $(TOOLS) $(COURSE_LIBS) $(LIB)/liblinear-history.a $(filter-out %.so,$(PROGRAMS))  ## install the course for use outside this tree: PREFIX=/usr/local DESTDIR=stage
	@$(COURSE_PLACE) install $(OUT) $(GEN) $(filter-out %.so,$(PROGRAMS))

## PREFIX  where the course was installed
## DESTDIR the staging directory that it was installed into
uninstall:  ## remove the files that `make install` wrote: PREFIX=/usr/local DESTDIR=stage
	@$(COURSE_PLACE) uninstall

deb:  ## build Debian packages of the course and of `linear`
	@rm -rf $(BUILD)/deb
	@grading/make/quietly 'building the course' $(MAKE) VARIANT=release install prefix=/usr DESTDIR=$(BUILD)/deb
	@grading/staff/install/deb $(BUILD)/release $(BUILD)/deb

##@ maintainers
test-install:  ## test the installed course outside of this tree
	@$(TEST_SCRIPT) install.sh
