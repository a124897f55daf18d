/* hooks.h - what the rest of the simulator calls; see backup.h. */
#ifndef TEST_SIM_BACKUP_HOOKS_H
#define TEST_SIM_BACKUP_HOOKS_H

#include "test/sim/sim.h"

#define UNPUBLISHED_IMAGE 2 /* counts as loaded, so only a backup has it */

void backups_init(struct world *w);
void backups_fini(struct world *w);
void backup_command(struct world *w);
/* Returns others, the JSON of a service's labels, with those for backups. */
const char *backup_labels(struct world *w, const char *others, struct arena *a);
void backup_check_change(struct host *h, const struct change *c);
void backup_check_start(struct host *h, const struct container *c,
			const char *name);
const char *backup_rest(struct world *w);
/* Lets the world run until no job does. */
void backup_await_jobs(struct world *w);
/* In ../point/drills.c: a backup of this volume has arrived under a name. */
void point_note_restored(struct world *w, const char *name, const char *as);

/* After the faults. These return whether the cluster has to come to rest
 * again. */
bool backup_try_lapse(struct world *w);
bool backup_try_rehearsal(struct world *w);
bool backup_try_disaster(struct world *w);

/* For the runner. All but the first two need c->program. */
void program_note_content(struct world *w, const struct content *c);
void program_note_task(struct host *h, struct container *c,
		       const struct task *t);
const char *program_mount(struct container *c); /* as data_mount() */
void program_begin(struct container *c);
int64_t program_end(const struct container *c); /* returns the exit code */
struct strings program_lines(const struct container *c);

#endif
