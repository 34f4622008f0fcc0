// txn_audit.h - transactions in the audit of a failed test.
//
// A transaction takes effect at one moment, so for each of its keys it is one
// operation of a register: a read, or a swap of the value that it has found.
#ifndef LAB4_TESTS_TXN_AUDIT_H
#define LAB4_TESTS_TXN_AUDIT_H

#include "grading/store_audit.h"

extern const struct store_client txn_audit_client;

#endif
