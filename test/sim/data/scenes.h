/*
 * scenes.h - clusters without random faults, whose numbered stacks each have
 * one task with a volume that fails over automatically.
 */
#ifndef TEST_SIM_DATA_SCENES_H
#define TEST_SIM_DATA_SCENES_H

#include "test/sim/data/data.h"

#define SCENE_MANAGERS 3
#define SCENE_STACKS_MAX 100

/* Returns NULL if the service is of no numbered stack. */
const struct data_service *scene_find(const char *name);
void scene_deploy(struct world *w, unsigned stack);
/* These return NULL if there is no leader, no volume, or no running task that
 * may write. */
const struct volume_object *scene_volume(struct world *w, unsigned stack);
struct host *scene_server(struct world *w, unsigned stack);
bool scene_is_armed(struct world *w, unsigned stack);
/* Lets only these hosts take new tasks and standbys; or all, if first is NULL.
 * second may be NULL. */
void scene_use_only(struct world *w, const struct host *first,
		    const struct host *second);
/* Deploys stack 0, and waits until it is ready to fail over between these. */
void scene_place(const struct host *primary, const struct host *standby);
struct host *scene_standby(struct world *w); /* of that stack */

/* ---- revert.c ------------------------------------------------------------ */

#define REVERT_HOSTS 5
void revert_try(struct world *w);

/* ---- size.c -------------------------------------------------------------- */

#define SIZE_HOSTS 50
/* Deploys all stacks, and cuts the power of hosts, including the leader. */
void size_try(struct world *w);

/* ---- links.c: three managers and a worker -------------------------------- */

/* The managers are interchangeable, except that one leads. */
#define LINKS_PLACEMENTS 7  /* of the primary and the standby */
#define LINKS_PATTERNS 4096 /* of the twelve one-way links */
void links_place(struct world *w, unsigned placement);
/* Each bit of pattern cuts one link. */
void links_try(struct world *w, unsigned pattern);

#endif
