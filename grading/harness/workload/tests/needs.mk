SIM_ONLY += $(FOLDER)/tests/nemesis_test.c
$(HERE)/nemesis_test-sim: | $(BIN)/lab0 $(OUT)/sim/lab0.so
