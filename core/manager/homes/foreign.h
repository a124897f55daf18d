/*
 * foreign.h - keeps tasks from damaging, or starting without, the data of
 * another program's containers. The nodes report Docker's volumes, and the
 * foreign containers that may write to a folder.
 */
#ifndef CORE_MANAGER_HOMES_FOREIGN_H
#define CORE_MANAGER_HOMES_FOREIGN_H

#include "core/manager/homes/stay.h"

/* Returns why the volume must not begin empty, or NULL. labels are those of the
 * service, or of a single container. */
const char *foreign_volume_text(struct homes_view *v, const struct kvs *labels,
				const char *name);
/* The same for all volumes of the task. */
const char *foreign_volumes_text(struct homes_view *v, const struct stay *st);
/* Returns why a service that has never run cannot begin on this folder of the
 * node, or NULL. */
const char *foreign_bar(struct homes_view *v, const struct stay *st,
			const struct source *src, const struct node_object *n);

#endif
