/*
 * focus.h - the volumes, services and stacks that recent changes may concern. A
 * step looks only at these, so its cost depends on the size of the change, not
 * of the cluster.
 *
 * Adding a name also adds the related names. A volume adds its services. A
 * service adds its volumes, its owner, its sidecars and its stack. A stack adds
 * its services. A change with unknown effects, such as a change to a node,
 * makes the focus wide: it then includes everything.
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
	/* names whose relatives have been added */
	uint32_t followed[FOCUS_KINDS];
};

/* A new focus is wide. */
void focus_init(struct focus *f, const struct state *state, uint64_t seed);
/* Makes it empty, and frees its memory. */
void focus_clear(struct focus *f);

/* Call after the change has been applied to the tables. */
void focus_on_change(struct focus *f, const struct change *c);
/* For two successive reports of a node. */
void focus_on_report(struct focus *f, const struct volume_report *before,
		     const struct volume_report *after);

/* Adds everything in other to f. */
void focus_join(struct focus *f, const struct focus *other);

/* A focus of NULL is wide. */
bool focus_is_wide(const struct focus *f);
bool focus_has_images(const struct focus *f);
bool focus_has(const struct focus *f, enum focus_kind kind, const char *name);

#endif
