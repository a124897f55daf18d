/*
 * diff.h - lists the fields in which two records differ, for people to read.
 * Driven by the field table, so it knows each field that the record has.
 */
#ifndef CORE_PROTOCOL_DIFF_H
#define CORE_PROTOCOL_DIFF_H

#include "core/protocol/stack.h"

#define DIFF_FIELDS_MAX 200 /* more are only counted, in the last entry */
#define DIFF_TEXT_MAX 120   /* bytes of a value; longer ones are cut */

struct diff {
	struct stack_field *v; /* allocated in the arena */
	uint32_t count, cap;
	uint32_t more; /* fields beyond DIFF_FIELDS_MAX */
};

/* Appends the differences, in the order of the table. Elements of lists are
 * named by what identifies them, otherwise by their index: "Ports[80]",
 * "Mounts[/data]", "Env[DEBUG]", "Args[2]". Bytes show only their number, since
 * they may be secret. */
void diff_records(const struct type *t, const void *from, const void *to,
		  struct arena *a, struct diff *ret);

#endif
