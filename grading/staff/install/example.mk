# Builds a lab outside of the course's repository: main() in DIR/main.c, messages in
# DIR/*.proto, tests in DIR/tests/*cluster_test.c, and their helpers in other files
# in DIR/tests. pkg-config must find "course".
#
#     make test T='of the name' SEED=7 SIM=1      make trace T='of the name'
#     make sim N=1000 T='of the name'             make gdb T='...' NODE=s1
#     make replay FILE=out/failed/.../run.trace   make search K=1 T='...'
DIR     := lab0-echo
PROGRAM := lab0
FLAGS   := -gdwarf-4 -Wall -Wextra -Wno-unused-parameter -Iout -I.
FIND_CC := $(shell pkg-config --variable=datadir course)/compiler
CC      := $(shell $(FIND_CC) ensure && $(FIND_CC) || echo false)
BIN     := $(shell pkg-config --variable=bindir course)
PROTO   := $(patsubst %.proto,out/%.pb-c.c,$(wildcard $(DIR)/*.proto))
SOURCES := $(PROTO) $(wildcard $(DIR)/*.c $(DIR)/*.h)
TESTS   := $(patsubst $(DIR)/tests/%.c,out/tests/$(DIR)/%,$(wildcard $(DIR)/tests/*cluster_test.c))
SHARED  := $(PROTO) $(filter-out %_test.c,$(wildcard $(DIR)/tests/*.c))
SIMS    := $(TESTS:=-sim)
build    = mkdir -p $(@D) && $(CC) $(FLAGS) -o $@ $(filter %.c,$^) \
    $(shell pkg-config --cflags --libs $(1))
export T PART SEED KEEP FILE
export UNIT_FAILED := out/failed

.PHONY: test sim search replay trace gdb
.DELETE_ON_ERROR:
test: $(TESTS) $(SIMS)
	$(BIN)/run-tests -j 4 $(if $(SIM),,$(TESTS)) $(SIMS)
sim: $(SIMS)
	$(BIN)/sim -j 4 -n $(or $(N),100) -k out/failed $(if $(GDB),--gdb $(GDB)) $(SIMS)
search: $(SIMS)
	$(BIN)/sim -j 4 --search $(or $(K),1) -k out/failed $(SIMS)
replay: $(SIMS)
	$(BIN)/sim --replay "$$FILE" $(if $(GDB),--gdb $(GDB)) $(SIMS)
trace:
	$(BIN)/run-tests --trace $(BIN)/trace
gdb: $(TESTS)
	$(BIN)/run-tests --gdb '$(NODE)' $(TESTS)

$(PROTO): out/%.pb-c.c: %.proto
	mkdir -p out && protoc-c -I. -I$(shell pkg-config --variable=includedir course) --c_out=out $<
out/bin/$(PROGRAM): $(SOURCES)
	$(call build,course)
out/sim/$(PROGRAM).so: $(filter-out %/main.c,$(SOURCES))
	$(call build,course-node)
	$(shell pkg-config --variable=check_names course-node) $(PROGRAM) $@
out/tests/$(DIR)/%: $(DIR)/tests/%.c $(SHARED) | out/bin/$(PROGRAM)
	$(call build,course-harness)
out/tests/$(DIR)/%-sim: $(DIR)/tests/%.c $(SHARED) | out/sim/$(PROGRAM).so
	$(call build,course-sim)
