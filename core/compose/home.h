/*
 * home.h - the bind mounts of a project, and where their data is.
 *
 * A project's home is a folder on a node: the directory of its first
 * deployment, or ROOT/projects/STACK if it was deployed from another computer.
 * Labels of its services record the home. After the services are removed, the
 * home is derived from the folders that they used.
 */
#ifndef CORE_COMPOSE_HOME_H
#define CORE_COMPOSE_HOME_H

#include "core/compose/convert_impl.h"

/* A mount whose source depends on where the client has the project. */
struct bind {
	struct cursor place;
	struct service_spec *s;
	const struct service_spec *old; /* the deployed spec, or NULL */
	struct mount *m;
	const char *path;  /* on the client, clean */
	const char *shown; /* "./data", "../db/init" or "~/data" */
	const char *tail;  /* the end that all clients agree on: "/db/init" */
	unsigned ups;	   /* how often ".." leads to the tail */
	bool is_personal;  /* the tail begins at "~" */
	bool is_data;	   /* a service writes to it */
	/* The folder that the stack previously used for this mount, or NULL. */
	const char *former;
	bool is_recalled; /* no deployed service mounts that folder */
};

/* Returns b->shown as one word of a suggested command. */
const char *home_shell_word(const struct bind *b, struct arena *a);

/* The files of a secret. */
struct packed {
	const char *name;
	const char *image; /* of a large parcel */
};

/* A mount that stands for a secret or config. */
struct generated {
	uint32_t service, mount; /* indexes */
	const struct doc *file;
};

struct project {
	struct convert *c;
	struct site site;
	bool as_compose;
	/* The stack's level, or off if it mounts the project's real paths. */
	enum protect_level level, deployed_level;
	bool has_real_paths;
	struct strings used_choices; /* of site.choices */
	const char *folder;	     /* on the client */
	const char *home_folder, *home_node;
	LIST_OF(struct bind) binds;
	LIST_OF(struct packed) parcels;
	LIST_OF(struct generated) generated;
	size_t travel_bytes;
};

/* Sets the home, and the previous folder of each bind. Fails if the stack's
 * existing data is not the data in the project's folder on the client's
 * host. */
int home_find(struct project *p);
/* Returns the path that b has on the stack's node. */
const char *home_path(const struct project *p, const struct bind *b);
/* Returns whether the client runs on the home's node. */
bool home_is_here(const struct project *p);
/* Returns the folder of the cluster with this path, or NULL. */
const struct site_folder *home_folder_at(const struct project *p,
					 const char *path);
/* Returns a folder for b that a service of the stack has or had, or NULL. */
const struct site_folder *home_left_for(const struct project *p,
					const struct bind *b);
/* Fails with a message that b has files, but the stack's data is elsewhere. */
int home_refuse(const struct project *p, const struct bind *b);

/* Returns the clean source of a bind mount, or else NULL. */
const char *home_source_of(const struct mount *m, struct arena *a);
/* Returns whether s mounts a path of the folder; if written, writable. */
bool home_is_mounted(const struct service_spec *s, const char *folder,
		     bool written, struct arena *a);

/* ---- convert_parcels.c ---- */

/* AS_PART is a copy without the directories that other mounts hide. Only
 * binds_deliver() chooses it; for its callers, it is AS_COPY. */
enum delivery { AS_COPY = 1, AS_SEED, AS_EMPTY, AS_PART };

/* Returns the filter for the files at b->path. record may be NULL. */
struct site_filter binds_filter(const struct project *p, const struct bind *b,
				const struct parcel *record);
/* Gives the service of b a read-only copy of the client's files at b->path, or
 * an empty directory. */
int binds_deliver(struct project *p, const struct bind *b, enum delivery how,
		  struct err *e);
/* The steps of uploading a bind's files. The first returns false unless the
 * stack already has the secret. The second builds the image for a large parcel.
 * The third adds the secret. */
bool binds_attach(struct project *p, const struct bind *b, enum delivery how);
int binds_prepare(struct project *p, const struct bind *b, enum delivery how,
		  struct parcel *files, struct err *e);
int binds_add(struct project *p, const struct bind *b, enum delivery how,
	      const struct parcel *files, struct err *e);
/* These two examine the deployed version of b's service. */
bool binds_has_travelled(const struct project *p, const struct bind *b,
			 enum delivery how);
bool binds_runs_with_folder(const struct bind *b);
/* These find the deployed services that have a seed of b->path. */
struct strings binds_seed_users(const struct project *p, const struct bind *b);
bool binds_have_seed(const struct project *p, const struct bind *b);
int binds_check_room(const struct project *p, const struct parcel *files,
		     struct err *e);
/* Fails with a message that the files of b cannot be copied. */
int binds_refuse(const struct project *p, const struct bind *b,
		 const char *why);

/* ---- convert_seeds.c ---- */

/* A path that a service may write to, and its place in the cluster. */
struct seeding {
	const struct bind *b;
	const char *source; /* a path on the node, or a volume's name */
	const struct site_folder *f; /* NULL: the cluster does not list it */
	bool may_exist;		     /* otherwise no node is asked */
	/* The folder whose data the volume is about to get, or NULL. */
	const char *carried_from;
};

/* Attaches the client's files to the service of s->b as a seed. Fails with
 * -EINVAL or -EIO and a reason if they cannot be sent, and with -EEXIST if the
 * cluster has them from another source. -EPERM means that the deployment must
 * stop; the message is then in the conversion's error. */
int seeds_deliver(struct project *p, const struct seeding *s, struct err *why);
/* convert_parcels.c: returns whether the client's empty directory needs a seed
 * to preserve its owner and permissions. */
bool seeds_carry_mode(const struct project *p, const struct seeding *s);
/* Asks the node for the first of the files that conflicts with its own. */
int seeds_compare(const struct project *p, const struct seeding *s,
		  const struct parcel *files, struct seed_answer *ret,
		  struct err *e);

/* ---- convert_generated.c ---- */

/* Replaces the secrets and configs whose files a service writes by mounts, and
 * lists those in p->generated. */
void convert_generated(struct project *p);

/* ---- convert_paths.c ---- */

/* Converts the paths that a protected stack writes to into volumes, and removes
 * them from p->binds. */
int convert_paths(struct project *p);
/* Returns whether the stack has or had such a volume for one of its mounts. */
bool paths_have_volume(const struct project *p);

static inline bool
home_contains(const struct bind *b)
{
	return b->ups == 0 && !b->is_personal;
}

#endif
