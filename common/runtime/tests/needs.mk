SIM_TESTS += common/runtime/tests/time_test.c
