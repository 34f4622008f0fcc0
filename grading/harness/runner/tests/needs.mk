# It runs a test of lab 0 under gdb, and hunts through the victims of seeds/.
$(HERE)/terminal_test: | $(OUT)/tests/lab0-echo/cluster_test $(OUT)/tests/grading-harness-seeds/seeds_test-sim
SLOW_TESTS += $(HERE)/order_test $(HERE)/terminal_test
