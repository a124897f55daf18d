/*
 * stack_backup.h - the body of a request that restores a stack from a backup.
 * Only the client can decrypt the backups of the cluster state, so it sends the
 * stack's part of one.
 */
#ifndef CORE_PROTOCOL_BACKUP_STACK_BACKUP_H
#define CORE_PROTOCOL_BACKUP_STACK_BACKUP_H

#include "core/protocol/backup/order.h"

/* The parameter "to" of such a request. A leader of the previous release
 * ignores the body, and then finds no restore point with this name. */
#define STACK_BACKUP_TO "backup"

/* The backup of one volume or bind mount. */
struct stack_backup_part {
	struct snapshot of;
	const char *repository; /* below the target */
	bool is_data;		/* see struct backup_usage */
};

struct stack_backup {
	const char *name; /* as "swarm backup ls" shows it */
	struct stack_state state;
	LIST_OF(struct content) contents; /* of its secrets and configs */
	struct kvs networks; /* IDs and names of those outside the stack */
	LIST_OF(struct stack_backup_part) parts;
	struct backup_location *source; /* NULL: the cluster's own target */
};

/* The JSON of an object omits its internal fields, so the body is packed. */
struct stack_restore {
	struct bytes backup; /* a struct stack_backup */
};

extern const struct type stack_backup_type, stack_restore_type;

/* Unpacks the body, and checks that its required fields are present. The result
 * is in a. Fails with -EINVAL. */
int stack_backup_read(const struct stack_restore *body, struct arena *a,
		      struct stack_backup *ret, struct err *e);

#endif
