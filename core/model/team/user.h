/*
 * user.h - a person or pipeline that reaches the API by ssh keys, with a role.
 * core/user maintains these objects, and core/api/rights says what a role may
 * do.
 */
#ifndef CORE_MODEL_TEAM_USER_H
#define CORE_MODEL_TEAM_USER_H

#include "core/model/object.h"

#define USERS_MAX 256
/* Stacks, trusted services or previews of one user. */
#define USER_LIST_MAX 64
#define USER_ACCOUNT "swarm-api" /* on each manager, for all users */
/* Previews of "shop" by a deployer are called "shop-preview-NAME". */
#define USER_PREVIEW_INFIX "-preview-"

/* The user and the admins are warned this long before the user expires. */
#define USER_WARNING_NS (NS_PER_S * 3600 * 24 * 7)

/* Each role has the operations of those before it. */
enum user_role {
	USER_READER = 1, /* used for a container's socket, never for a user */
	USER_VIEWER,
	USER_DEPLOYER,
	USER_ADMIN,
};
extern const struct enum_names user_role_names;

struct user_key {
	const char *text; /* "TYPE BASE64" */
	const char *fingerprint;
};
struct user_keys {
	struct user_key *v;
	uint32_t count;
};

/* A stack of which the user may make previews. */
struct user_preview {
	const char *stack;
	const char *domain; /* of their routes; empty: they have none */
};

struct user_spec {
	const char *name;
	int role;		/* enum user_role */
	struct strings stacks;	/* of a viewer, none means all */
	struct strings trusted; /* whole names of services */
	LIST_OF(struct user_preview) previews;
	int64_t expires_at; /* 0: never */
};

struct team_user {
	struct object head;
	struct user_spec spec;
	struct user_keys keys;
};
extern const struct type team_user_type, user_spec_type, user_key_type;

static inline bool
user_has_expired(const struct user_spec *s, int64_t now_ns)
{
	return s->expires_at != 0 && s->expires_at <= now_ns;
}

/* Returns whether the user has lost a right by a change from was to is. */
bool user_has_lost_rights(const struct user_spec *was,
			  const struct user_spec *is);

/* The body of the request that changes a user. A role or a time in added
 * replaces the current one. */
struct user_update {
	struct user_spec added, removed;
	bool never_expires;
};
extern const struct type user_update_type;

/* The body of the request that creates a user. */
struct user_create {
	struct user_spec spec;
	const char *keys; /* the lines of a .pub file */
};
extern const struct type user_create_type;

/* Whether a manager lets the present users log in. */
enum login_state { LOGIN_READY = 1, LOGIN_PENDING, LOGIN_FAILED, LOGIN_DOWN };
struct manager_login {
	const char *node;
	int state;		    /* enum login_state */
	const char *cause, *remedy; /* of LOGIN_FAILED */
};
extern const struct type manager_login_type;

/* Returns the name under which a node stores an image that this deployer has
 * uploaded, so that the upload cannot change other users' tags. Returns NULL if
 * image has no tag. */
const char *user_image_name(const char *user, const char *image,
			    struct arena *a);
/* Returns the user in such a name, in a; or NULL for another name. */
const char *user_of_image_name(const char *image, struct arena *a);

#endif
