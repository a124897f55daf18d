/* message_test.c - the tables of the messages between nodes. */
#include "core/node/link/peers_message.h"

#include "test/unit/core/codec/type_rules.h"

T(field_tables_follow_the_rules)
{
	each_table(&message_type, has_unique_tags);
	each_table(&message_type, has_unique_names);
	each_table(&message_type, fits_its_struct);
	each_table(&message_type, has_no_gap);
	survives_msgpack(&message_type);
}

/* Nodes know a kind by its name. */
T(every_kind_has_a_name_of_its_own)
{
	for (int kind = 1; kind < MESSAGE_KIND_COUNT; kind++) {
		const char *name = message_kind_names.names[kind];

		EQ(name != NULL ? kind : 0, kind);
		T_ROW(name);
		EQ(enum_from_name(&message_kind_names, name), kind);
	}
}
