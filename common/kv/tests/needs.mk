SIM_TESTS += common/kv/tests/group_commit_test.c
