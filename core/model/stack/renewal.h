/* renewal.h - a service's record of its last "compose up -V"; see
 * core/manager/homes/renewal.h. */
#ifndef CORE_MODEL_STACK_RENEWAL_H
#define CORE_MODEL_STACK_RENEWAL_H

#include "core/codec/type.h"

struct renewed_volume {
	const char *id;
	uint64_t slot;
	/* If is_done, these name the old copy. */
	const char *node_id;
	uint64_t epoch;
	bool is_done;
};
struct volume_renewal {
	/* Of the first version with the new volumes. A lower value in the spec
	 * means a rollback. */
	uint64_t force_update;
	LIST_OF(struct renewed_volume) volumes;
};

extern const struct type volume_renewal_type;

#endif
