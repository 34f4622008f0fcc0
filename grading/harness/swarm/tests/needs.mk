SIM_ONLY += $(FOLDER)/tests/%_test.c
$(HERE)/swarm_test-sim: | $(BIN)/lab0 $(OUT)/sim/lab0.so
SLOW_TESTS += $(HERE)/swarm_test-sim
