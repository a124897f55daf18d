/*
 * settings.h - the settings that swarm adds to Docker's; settings_table.h lists
 * them. They are stored as labels, because Docker's clients drop unknown
 * fields. Rules about several settings, or about a whole service, belong to the
 * respective feature.
 */
#ifndef CORE_MODEL_SETTINGS_H
#define CORE_MODEL_SETTINGS_H

#include "core/model/objects.h"

#define LABEL_STANDBY "swarm.standby"
#define LABEL_STANDBY_EVERY LABEL_STANDBY ".every"
#define LABEL_ON_LOSS "swarm.on-loss"
#define LABEL_MAX_LOSS "swarm.max-loss"
#define LABEL_MAX_PAUSE "swarm.max-pause"
#define LABEL_LEASE "swarm.lease"
#define LABEL_WRITE_TRACKING "swarm.write-tracking"
#define STANDBYS_MAX 4 /* of one volume */

enum setting_owner {
	OF_CLUSTER = 1,
	OF_SERVICE = 2,
	OF_VOLUME = 4,
	OF_CONTAINER = 8, /* has no settings, but gets them by mistake */
};

enum setting_type {
	SETTING_TEXT = 1,
	SETTING_LIST, /* a text with commas; its flag may be repeated */
	SETTING_WORD,
	SETTING_BOOL,
	SETTING_COUNT,
	SETTING_DURATION,
	SETTING_DELAY, /* a duration that its flag writes in full: 1m0s */
	/* The name of such an object; see core/manager/references.h. */
	SETTING_SECRET,
	SETTING_CONFIG,
	SETTING_IMAGE,
};

/* All pointers but label and help may be NULL. */
struct setting {
	enum setting_owner owner;
	const char *label, *flag;
	enum setting_type type;
	const char *fallback, *help;
	unsigned also;		  /* further owners, which have no flag */
	const char *words;	  /* WORD: "a, b or c" */
	const char *least, *most; /* COUNT, DURATION */
	const char *needs;	  /* a label without which it has no effect */
	int (*accept)(const char *value, struct err *e); /* TEXT, LIST */
};

/* These return NULL if there is no such setting. */
const struct setting *settings_at(size_t i);
const struct setting *settings_find(enum setting_owner of, const char *label);

/* Returns the value; the default, which may be NULL, if it is absent, empty or
 * invalid. The label must be in the table. */
const char *settings_text(const struct kvs *labels, const char *label);
/* The same as a count, in ns, or as 1 for true; 0 if there is no default. */
int64_t settings_number(const struct kvs *labels, const char *label);

/* Checks the values of the owner's settings. Fails with -EINVAL. */
int settings_check(enum setting_owner of, const struct kvs *labels,
		   struct err *e);
/* Returns the cluster's labels after an update that sent these labels. Omitted
 * settings are unchanged, and an empty value resets a setting. Strings are
 * borrowed. */
struct kvs settings_update(const struct kvs *was, const struct kvs *sent,
			   struct arena *a);

/* These add a warning for each label that has no effect, but looks like a
 * setting. Each warning starts with subject, such as "volume data". */
void settings_warn(enum setting_owner of, const struct kvs *labels,
		   const char *subject, struct arena *a, struct strings *to);
void settings_warn_service(const struct service_spec *spec, struct arena *a,
			   struct strings *to);

#endif
