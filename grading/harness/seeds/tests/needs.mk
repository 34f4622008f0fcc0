SIM_ONLY += $(FOLDER)/tests/%_test.c
# These run the labs' search scenarios.
searches = $(1:%=$(OUT)/tests/%search_cluster_test-sim)
$(HERE)/worlds_test-sim $(HERE)/batch_test-sim: | $(call searches,lab2-pbservice/ lab3-paxos/ lab3-paxos/raft_)
$(HERE)/batch_test-sim: | $(call searches,lab4-shardkv/txn_ lab5-causal/) $(BIN)/lab0 $(OUT)/sim/lab0.so
$(HERE)/found_test-sim: | $(call searches,lab2-pbservice/) $(OUT)/tests/lab2-pbservice/load_cluster_test-sim
SLOW_TESTS += $(patsubst %,$(HERE)/%_test-sim,batch found libc plain seeds worlds)
# Only a debug build has the race check.
ifdef HAS_CHECKS
racing := $(OUT)/$(FOLDER)/tests/nodes/racing
$(racing).%: OWN_CFLAGS = $(LAB_CFLAGS)
$(OUT)/racing/node.so: $(racing).race.o $(racing).o $(RACE_WRAPPERS)
	$(call say,SO) $(LINKER) -shared -o $@ $< $$(WRAPPERS='$(RACE_WRAPPERS)' grading/harness/seeds/wrap-options $<)
$(HERE)/race_test-sim: | $(OUT)/racing/node.so
else
ABSENT += $(FOLDER)/tests/race_test.c
endif
