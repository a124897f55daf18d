/* fill_impl.h - what the phases of a fill and its orders share. */
#ifndef CORE_POINT_FILL_IMPL_H
#define CORE_POINT_FILL_IMPL_H

#include "core/manager/homes/replace.h"
#include "core/manager/homes/source.h"
#include "core/point/points.h"

static inline bool
is_folder(const struct fill_item *item)
{
	return source_is_path(item->name);
}

static inline struct replacement
replacement_of(const struct fill *f, const struct fill_item *item)
{
	return (struct replacement){ f->head.id, item->from.node_id,
				     item->volume_id, item->name,
				     item->next_epoch };
}

/* A snapshot is moved at the last moment, so that it rarely has to return. */
static inline bool
is_due(const struct fill *f, const struct fill_item *item)
{
	return !item->moves || f->phase == FILL_COMMITTING;
}

#endif
