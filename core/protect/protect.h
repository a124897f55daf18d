/*
 * protect.h - preserves a stack's protection level (core/model/stack/protect.h)
 * when any client changes the stack, and summarizes what a failure would lose.
 * Standbys, points, backups and drills read the level themselves.
 */
#ifndef CORE_PROTECT_PROTECT_H
#define CORE_PROTECT_PROTECT_H

#include "core/manager/homes/standbys.h"
#include "core/model/stack/protect.h"
#include "core/point/points.h"

extern const struct feature protect_feature;

/* Returns NULL if the stack has never had a level. */
const char *protect_remembered(const struct state *s, const char *stack);

/* ---- summary.c, host_loss.c ---- */

/* The plan of "swarm stack gather": see core/manager/homes/gather.h. */
struct gather_volume {
	const char *name, *node_id;
};
struct gather_shown {
	LIST_OF(struct gather_volume) volumes;
	const char *node_id, *err;
};

/* Only copies that exist count. The texts are in the view's arena. */
struct summary {
	const char *stack, *level;
	struct strings sites;
	struct strings host, version, all_hosts; /* a sentence each */
	struct strings open_ports; /* empty: no host has a public address */
	bool passes_compose_mode;  /* a new stack inherits that mode */
	bool is_pending;	   /* a standby is about to be ready */
	struct former_images former_images;
	struct strings withdrawn_images;
	struct gather_shown *gather;
	/* For each list of sentences, by its name in the API: a hash that
	 * changes with it, but not with the ages in it. */
	struct kvs digests;
	bool hides_ages;     /* internal: while those are computed */
	struct strings jobs; /* of a preview's source, by their short names */
};

void summary_request(struct control *c);
/* data has the volumes and folders that the stack's tasks are tied to. */
void host_loss_describe(struct homes_view *v, struct volumes data,
			struct summary *to);
/* Returns a span that is rounded up: "32s", "5m", "24h". */
const char *summary_span(int64_t ns, struct arena *a);
/* Returns the name of s without the prefix of its stack. */
const char *summary_short_name(const struct service *s);
/* Returns the volumes and bind mounts that the stack's tasks write to. */
struct volumes summary_data(struct homes_view *v, const char *stack);
/* Returns the standby group of o, which must have a primary node. A volume
 * without a standby of its own may be in the group of another. */
struct standby_group summary_group(struct homes_view *v,
				   const struct volume_object *o);

/* ---- applications.c, spread.c ---- */

void applications_request(struct control *c);
/* Returns commands that spread these stacks over the hosts, if most of their
 * data is on one host; otherwise NULL. */
const char *spread_advice(struct homes_view *v, const struct strings *stacks);

#endif
