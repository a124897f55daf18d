/* backup_policy.h - the labels that say when and how a volume is backed up. The
 * cluster's labels with the first three names are the defaults. */
#ifndef CORE_MODEL_BACKUP_POLICY_H
#define CORE_MODEL_BACKUP_POLICY_H

#include "core/model/volumes.h"

#define LABEL_BACKUP "swarm.backup"
#define LABEL_BACKUP_KEEP LABEL_BACKUP ".keep"
#define LABEL_BACKUP_MODE LABEL_BACKUP ".mode"
#define LABEL_BACKUP_BEFORE LABEL_BACKUP ".before"
#define LABEL_BACKUP_AFTER LABEL_BACKUP ".after"
#define LABEL_BACKUP_SERVICE LABEL_BACKUP ".service"
/* Of the cluster only. The second marks the temporary cluster in which "swarm
 * init --restore" runs restic; it leaves the host's volumes alone. */
#define LABEL_BACKUP_IMAGE "swarm.backup-image"
#define LABEL_BACKUP_FETCH "swarm.backup-fetch"

#define BACKUP_IMAGE_DEFAULT "restic/restic:0.18.1"
#define BACKUP_SCHEDULE_DEFAULT "@daily"
#define BACKUP_KEEP_DEFAULT "last=3, daily=7, weekly=4, monthly=6"

enum backup_mode { BACKUP_PAUSE = 1, BACKUP_STOP, BACKUP_LIVE };
extern const struct enum_names backup_mode_names;

/* Its strings are borrowed from the labels, and may be NULL. */
struct backup_policy {
	const char *schedule; /* NULL: only by a command */
	const char *keep;
	int mode;		    /* enum backup_mode */
	const char *before, *after; /* commands for a shell */
	const char *service;	    /* the service in whose task they run */
};

/* Considers only labels. See series_volume_policy() for the whole rule. */
struct backup_policy backup_policy_of(const struct cluster *c,
				      const struct volume_object *o);
/* Returns whether the volume or the cluster has a schedule, or "off". */
bool backup_has_label(const struct cluster *c, const struct volume_object *o);
bool backup_is_possible(const struct volume_object *o);
bool backup_can_be_scheduled(const struct volume_object *o);
const char *backup_image_of(const struct cluster *c);

/* Converts "daily=7" to restic's "--keep-daily=7"; "all" to no flag. */
int backup_keep_read(const char *text, struct arena *a, struct strings *ret,
		     struct err *e);

bool backup_is_label(const char *key); /* of a volume */
/* A service's labels are the defaults for its volumes and folders. Returns own
 * plus the inherited labels that it does not set, in a. */
struct kvs backup_inherit(struct kvs own, const struct kvs *service,
			  struct arena *a);
/* These fail with -EINVAL. */
int backup_check_text(const char *text, struct err *e);
int backup_check_schedule(const char *text, struct err *e);
int backup_check_keep(const char *text, struct err *e);
int backup_check_service(const struct service_spec *spec, struct err *e);

#endif
