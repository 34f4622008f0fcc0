# checked.mk - the checked form of FOLDER's unit tests and simulated tests, below
# checked/. tests.mk includes this after its own rules.
#
# Each program has the same objects as its plain form, except for those in
# CHECKED_SOURCES (programs.mk). Searches and tests in real time have no such form.
real_time := %cluster_test %program_test $(simulated:-sim=)
plain     := $(filter-out $(real_time) %search_cluster_test-sim %_plot-sim,$(real) $(simulated))
checked    = $(patsubst $(HERE)/%,$(LINKED)/checked/tests/$(name)/%,$(filter $(plain),$(1)))
CHECKED_TESTS += $(call checked,$(plain))

checked_check  := $(call checked_libs,$(check))
checked_tested := $(call checked_libs,$(TESTED))
$(call checked,$(own_tests)): $(LIB)/$(helpers)-own.list
$(call checked,$(judges)): $(LIB)/$(helpers).list $(harness) $(checked_check) $(checked_tested)
$(call checked,$(filter-out $(judges),$(real))): $(LIB)/$(helpers)-unit.list $(checked_tested) $(checked_check)
$(call checked,$(filter-out $(judges),$(simulated))): $(LIB)/$(helpers).list $(checked_tested) $(checked_check) $(harness)

$(call checked,$(real)): $(LINKED)/checked/tests/$(name)/%: $(OUT)/$(FOLDER)/tests/%.o \
    $(LIB)/posix-checked.list | $(LINKED)/checked/bin
	$(LINK)
$(call checked,$(simulated)): $(LINKED)/checked/tests/$(name)/%-sim: $(OUT)/$(FOLDER)/tests/%.o \
    $(LIB)/sim-checked.list | $(CHECKED_NODES)
	$(LINK)
