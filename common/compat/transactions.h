// transactions.h - old names of lab 4's transactions. Those of messages' fields
// are in `fields`.
#ifndef COMMON_COMPAT_TRANSACTIONS_H
#define COMMON_COMPAT_TRANSACTIONS_H

#define Txn__Act Txn__Operation
#define Txn__Act__Condition Txn__Operation__Condition
#define TXN__ACT__CONDITION__NONE TXN__OPERATION__CONDITION__NONE
#define TXN__ACT__CONDITION__EQUALS TXN__OPERATION__CONDITION__EQUALS
#define TXN__ACT__CONDITION__ABSENT TXN__OPERATION__CONDITION__ABSENT
#define TXN__ACT__INIT TXN__OPERATION__INIT
#define txn__act__init txn__operation__init
#define txn__act__free_unpacked txn__operation__free_unpacked
#define txn__act__get_packed_size txn__operation__get_packed_size
#define txn__act__pack txn__operation__pack
#define txn__act__pack_to_buffer txn__operation__pack_to_buffer
#define txn__act__unpack txn__operation__unpack
#define txn__act__descriptor txn__operation__descriptor
#define Txn__Age Txn__Timestamp
#define TXN__AGE__INIT TXN__TIMESTAMP__INIT
#define txn__age__init txn__timestamp__init
#define txn__age__free_unpacked txn__timestamp__free_unpacked
#define txn__age__get_packed_size txn__timestamp__get_packed_size
#define txn__age__pack txn__timestamp__pack
#define txn__age__pack_to_buffer txn__timestamp__pack_to_buffer
#define txn__age__unpack txn__timestamp__unpack
#define txn__age__descriptor txn__timestamp__descriptor
#define Txn__Home Txn__Coordinator
#define TXN__HOME__INIT TXN__COORDINATOR__INIT
#define txn__home__init txn__coordinator__init
#define txn__home__free_unpacked txn__coordinator__free_unpacked
#define txn__home__get_packed_size txn__coordinator__get_packed_size
#define txn__home__pack txn__coordinator__pack
#define txn__home__pack_to_buffer txn__coordinator__pack_to_buffer
#define txn__home__unpack txn__coordinator__unpack
#define txn__home__descriptor txn__coordinator__descriptor
#define Txn__Part Txn__Subtransaction
#define TXN__PART__INIT TXN__SUBTRANSACTION__INIT
#define txn__part__init txn__subtransaction__init
#define txn__part__free_unpacked txn__subtransaction__free_unpacked
#define txn__part__get_packed_size txn__subtransaction__get_packed_size
#define txn__part__pack txn__subtransaction__pack
#define txn__part__pack_to_buffer txn__subtransaction__pack_to_buffer
#define txn__part__unpack txn__subtransaction__unpack
#define txn__part__descriptor txn__subtransaction__descriptor
#define Txn__End Txn__Decision
#define TXN__END__INIT TXN__DECISION__INIT
#define txn__end__init txn__decision__init
#define txn__end__free_unpacked txn__decision__free_unpacked
#define txn__end__get_packed_size txn__decision__get_packed_size
#define txn__end__pack txn__decision__pack
#define txn__end__pack_to_buffer txn__decision__pack_to_buffer
#define txn__end__unpack txn__decision__unpack
#define txn__end__descriptor txn__decision__descriptor
#define TXNS_ENDS_MAX TXNS_DECISIONS_MAX
#define TXNS_PARTS_MAX TXNS_SUBTXNS_MAX
#define coordinator_low coordinator_low_water_mark
#define txns_low txns_low_water_mark
#define part_add subtxn_add
#define part_answer subtxn_answer
#define part_find subtxn_find
#define part_free subtxn_free
#define part_join subtxn_join
#define part_new subtxn_new
#define part_of_session subtxn_of_session
#define part_remove subtxn_remove
#define ends_add decisions_add
#define ends_allow decisions_allow
#define ends_has decisions_has
#define ACTS_MAX OPS_MAX
#define ACTS_BYTES_MAX OPS_BYTES_MAX
#define ACTS_FOUND_MAX OPS_FOUND_MAX
#define acts_check ops_check
#define acts_have_groups ops_have_groups
#define acts_compare ops_compare
#define acts_group ops_group
#define acts_are_served ops_are_served
#define acts_read ops_read
#define acts_write ops_write
#define acts_answer ops_answer
#define acts_copy ops_copy
#define acts_home ops_session_shard
#define txns_is_home txns_is_coordinator
#define ENDER_TAKEOVER_TICKS RECOVERY_TAKEOVER_TICKS
#define ender recovery
#define ender_spec recovery_spec
#define ender_start recovery_start
#define ender_stop recovery_stop
#define ender_hurry recovery_hurry

// Declares the member `decisions` or `n_decisions`, under its old name too.
#define WITH_OLD_NAME(type, name)                                              \
    union {                                                                    \
        type name;                                                             \
        type OLD_NAME_##name;                                                  \
    }
#define OLD_NAME_decisions ends
#define OLD_NAME_n_decisions n_ends

#endif
