/*
 * record.h - this host's progress in an upgrade or a reboot, in the files
 * ROOT/upkeep/upgrade and ROOT/upkeep/reboot. Two releases read and write them.
 * Writers hold flock(2) on the directory.
 */
#ifndef NET_DAEMON_UPKEEP_RECORD_H
#define NET_DAEMON_UPKEEP_RECORD_H

#include "core/rollout/maintenance.h"

/* A record that is missing or damaged is an empty one. */
void upkeep_record_load(const char *dir, int kind, struct arena *a,
			struct upkeep_record *ret);
int upkeep_record_save(const char *dir, const struct upkeep_record *r,
		       struct err *e);

/* A trial counts only while the file ROOT/upkeep/guarded exists. So its guard
 * can be dismissed on a full disk: the record need not be saved for that. */
int upkeep_record_guard(const char *dir, struct upkeep_record *r,
			struct err *e);
void upkeep_record_dismiss(const char *dir, struct upkeep_record *r);

/* Declares a descriptor that holds the lock until the end of the scope. */
#define own_lock own_fd __attribute__((unused))
/* Waits for the lock. Returns a descriptor that holds it, or -errno. */
int upkeep_lock(const char *dir, struct err *e);

/* These two leave the old file or the whole new one after a power cut. */
int upkeep_write(const char *path, const struct buf *data, unsigned mode,
		 struct err *e);
int upkeep_rename(const char *from, const char *to, struct err *e);

/* Returns the path of a file that exists from the order to reboot until the
 * next boot. */
const char *upkeep_boot_mark(const char *run, struct arena *a);

#endif
