# from-lab.mk - passes the goals that are typed in a lab's directory to the top Makefile.
MAKEFLAGS += --no-print-directory
export COURSE_TYPED_IN := $(CURDIR)
.PHONY: force all
.NOTPARALLEL: # `make -j clean test` runs the targets in order
ifneq ($(LAB),) # the user's choice, which the top Makefile inherits
THIS_LAB :=
endif

all:
	@MAKELEVEL= $(MAKE) -C .. $@
%:: force
	@MAKELEVEL= $(MAKE) -C .. $(THIS_LAB) $@
$(MAKEFILE_LIST): ;
