/* round.h - one round of copying, in the DATA of link.h. */
#ifndef EXEC_MIGRATION_ROUND_H
#define EXEC_MIGRATION_ROUND_H

#include "exec/migration/end.h"
#include "exec/migration/link.h"

/* Both work in a confined process. The copy is dir/_data. */
int round_send(const struct migration_end *end, struct err *e);
int round_receive(const struct migration_end *end, int dir,
		  const struct migration_message *order, struct err *e);

#endif
