SIM_TESTS += common/rpc/tests/contract_test.c common/rpc/tests/cluster_test.c
