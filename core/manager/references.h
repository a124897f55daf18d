/*
 * references.h - which objects name which secrets, configs and images.
 * Removals, the collection of images and of old contents, and backups all ask
 * here. An object that names one needs a struct reference_source.
 */
#ifndef CORE_MANAGER_REFERENCES_H
#define CORE_MANAGER_REFERENCES_H

#include "core/state/state.h"

enum reference_kind { REF_SECRET = 1, REF_CONFIG, REF_IMAGE };

enum reference_need {
	NEED_SERVICE = 1, /* of its present spec */
	NEED_FEATURE = 2, /* of a setting, a hook, or the target of backups */
	NEED_RESTORE = 4, /* restic's image, which a restore needs first */
	NEED_ROLLBACK = 8,
	NEED_TASK = 16,	   /* of a task that has not ended */
	NEED_UPGRADE = 32, /* the binary that the hosts will install */
	NEED_ANY = 63,
};

struct reference {
	enum reference_kind kind;
	enum reference_need need;
	const char *name;
	/* Of a secret or config; NULL: the one with that name, as it is now. */
	const char *id, *content;
	const struct image_pin *pin; /* or NULL */
	/* A service's name, or a phrase: "the target of backups". */
	const char *user;
	const char *remedy; /* a command that ends a feature's need; or NULL */
};
struct references {
	struct reference *v;
	uint32_t count;
};

struct reference_list {
	struct arena *a;
	struct references all;
	/* These apply to the references that are added next. */
	enum reference_need need;
	const char *user, *remedy;
};
void references_add(struct reference_list *l, struct reference r);
struct stack_state;
void references_add_stack(struct reference_list *l, const char *name,
			  const struct stack_state *s);
bool references_name(const struct reference *r, const struct content_owner *o);

/* Lists the references of the objects of one type. */
struct reference_source {
	enum object_type type;
	void (*list)(struct reference_list *l, const void *object);
	unsigned needs; /* of several, the function sets one */
	/* Returns the objects whose images a host may give up to make room, in
	 * a. May be NULL. */
	struct object_span (*expendable)(const struct state *s,
					 struct arena *a);
};

/* Returns the expendable objects of all types, the oldest first, in a. */
struct object_span references_expendable(const struct state *s,
					 struct arena *a);

/* The result is in a, and points into the object. */
struct references references_of(const struct object *o, struct arena *a);

/* Walks the references of all objects. Set the first two members, and call
 * references_next() until it returns NULL. A result is valid until the next. */
struct reference_walk {
	const struct state *state;
	unsigned needs;		     /* enum reference_need */
	const struct object *object; /* that has the latest result */
	int type;
	size_t at;
	struct references left;
	struct arena arena;
};
const struct reference *references_next(struct reference_walk *w);

/* The objects that prevent the removal of a secret or config. A rollback
 * version does not, because it keeps the content itself. */
struct keepers {
	const char *feature;  /* with the remedy; or NULL */
	const char *services; /* "api, web" */
	size_t service_count;
};
struct keepers references_keepers(const struct state *s,
				  const struct content_owner *o,
				  struct arena *a);
/* Returns the images of features, each with its user, in a. */
struct kvs references_feature_images(const struct state *s, struct arena *a);

#endif
