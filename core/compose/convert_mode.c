/* convert_mode.c - finds the behaviors of running services in which the mode
 * matters for these files. The notice about a guessed mode names them. */
#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/protocol/volume/unnamed.h"

struct member {
	const struct doc *doc;
	const struct service_spec *spec;
};

static bool
has_anonymous_volume(const struct member *m)
{
	const struct container_spec *c = m->spec->task.container;

	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (unnamed_is_data(&c->mounts.v[i]))
			return true;
	return false;
}

static bool
writes_to(const struct member *m, enum mount_type type)
{
	const struct container_spec *c = m->spec->task.container;

	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (c->mounts.v[i].type == (int)type &&
		    !c->mounts.v[i].read_only &&
		    !str_empty(c->mounts.v[i].source))
			return true;
	return false;
}

static bool
has_replicas(const struct member *m)
{
	return mode_of(m->spec) == MODE_REPLICATED &&
	       service_replicas(m->spec) > 1;
}

static bool
shares_volume(const struct member *m)
{
	return has_replicas(m) && writes_to(m, MOUNT_VOLUME);
}

static bool
may_store_hostname(const struct member *m)
{
	return str_empty(m->spec->task.container->hostname) &&
	       (writes_to(m, MOUNT_VOLUME) || writes_to(m, MOUNT_BIND));
}

static bool
has_list_of_dependencies(const struct member *m)
{
	const struct doc *d = doc_get(m->doc, "depends_on");

	return d != NULL && d->kind == DOC_LIST && d->count > 0;
}

static bool
has_visitors(const struct member *m)
{
	return doc_get(m->doc, "ports") != NULL ||
	       doc_get(m->doc, "x-routes") != NULL;
}

static const struct {
	enum behavior behavior;
	bool (*affects)(const struct member *m);
} rows[] = {
	{ BEHAVIOR_ORDERS_BY_LIST, has_list_of_dependencies },
	{ BEHAVIOR_KEEPS_ANONYMOUS_VOLUMES, has_anonymous_volume },
	{ BEHAVIOR_SHARES_NAMED_VOLUMES, shares_volume },
	{ BEHAVIOR_HAS_STABLE_HOSTNAME, may_store_hostname },
	{ BEHAVIOR_HOLDS_CONNECTIONS, has_visitors },
	{ BEHAVIOR_HAS_CANARY, has_replicas },
	{ BEHAVIOR_SPREADS_REPLICAS, has_replicas },
};

void
convert_note_mode(const struct convert *c)
{
	const bool is_protected = c->level >= PROTECT_ON;
	struct cursor all;

	(void)fill_get(&c->top, "services", &all); /* they are converted */
	for (uint32_t i = 0; i < c->stack->services.count; i++) {
		const struct cursor at = cursor_at(&all, i);
		const struct member m = { at.d, &c->stack->services.v[i].spec };

		for (size_t k = 0; k < ARRAY_LEN(rows); k++) {
			const enum behavior b = rows[k].behavior;

			if (rows[k].affects(&m) &&
			    behavior_in(MEANING_STACK, is_protected, b) !=
				    behavior_in(MEANING_COMPOSE, is_protected,
						b))
				(void)convert_has_at(c, &at, b);
		}
	}
}
