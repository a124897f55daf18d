/*
 * focus.h - the volumes, services and stacks that recent changes may concern.
 * A step looks only at these, so its cost follows the change, not the cluster.
 *
 * A name brings its relatives in: a volume its services, a service its volumes,
 * its owner, its followers and its stack, and a stack its services. A change
 * whose reach is not known, such as that of a node, makes the focus wide: it
 * has everything then.
 */
#ifndef CORE_MANAGER_HOMES_FOCUS_H
#define CORE_MANAGER_HOMES_FOCUS_H

#include "core/base/map.h"
#include "core/state/state.h"

struct volume_report;

enum focus_kind { FOCUS_VOLUME, FOCUS_SERVICE, FOCUS_STACK, FOCUS_KINDS };

struct focus {
	const struct state *state;
	bool is_wide;
	bool has_images; /* which ones the services use, or the nodes have */
	struct arena arena;
	struct strings names[FOCUS_KINDS];
	struct map index[FOCUS_KINDS];
	uint32_t followed[FOCUS_KINDS]; /* names whose relatives are in it */
};

/* It begins wide. */
void focus_init(struct focus *f, const struct state *state, uint64_t seed);
/* Makes it empty, and frees its memory. */
void focus_clear(struct focus *f);

/* For a change that the tables already have. */
void focus_on_change(struct focus *f, const struct change *c);
/* For two successive reports of a node. */
void focus_on_report(struct focus *f, const struct volume_report *before,
		     const struct volume_report *after);

/* Adds all that other has. */
void focus_join(struct focus *f, const struct focus *other);

/* A focus of NULL is wide. */
bool focus_is_wide(const struct focus *f);
bool focus_has_images(const struct focus *f);
bool focus_has(const struct focus *f, enum focus_kind kind, const char *name);

#endif
