/*
 * site.h - the environment of a deployment: the client's files, and the running
 * services. convert_binds.c uses it to decide how to handle each path of the
 * project.
 */
#ifndef CORE_COMPOSE_SITE_H
#define CORE_COMPOSE_SITE_H

#include "core/protocol/volume/parcel.h"
#include "core/protocol/volume/seed.h"

/* For --accept. A path of the project follows the last two prefixes. */
#define SITE_SKIP_FILES "data:files"
#define SITE_KEEP_CONFLICTS SITE_KEEP "conflicts"
#define SITE_REPLACE_CONFLICTS "replace:conflicts"
#define SITE_KEEP "keep:"
#define SITE_FOLLOW "follow:"

enum sight {
	SIGHT_MISSING = 1,
	SIGHT_EMPTY, /* a folder, perhaps with a placeholder for git */
	SIGHT_FILLED,
	SIGHT_SHARED, /* on a file server */
};

/* A bind-mounted folder or file that ties services to a node, or did so in the
 * past. */
struct site_folder {
	const char *path, *node_id, *node;
	struct strings users;  /* services that use it now */
	struct strings claims; /* all services that have used it */
	int64_t claimed_at;
};

/* Selects the files that are collected under a path. */
struct site_filter {
	struct strings emptied; /* directories whose contents are left out */
	bool skips_special;	/* a socket, pipe or device is no error */
	/* Exact modes, times, and git repositories other than the project's. */
	bool is_exact;
	/* Sorted, or NULL. A repository that is missing from a directory of
	 * this record stays out: the service may have its own by now. */
	const struct parcel *record;
	bool wants_origins; /* of a seed's files */
	/* Sorted, or NULL. Its files stay out if they are unchanged, and the
	 * record does not have them. */
	const struct parcel *fetched;
};

struct site {
	const char *node_id; /* of the client's host; empty: another computer */
	LIST_OF(struct service) deployed;    /* the services of the stack */
	LIST_OF(struct site_folder) folders; /* of the cluster */
	LIST_OF(struct site_folder) volumes; /* their names are the paths */
	/* The nodes' folder for projects from other computers. */
	const char *projects;
	uint64_t room;		/* for a copy of a mount on the client's node */
	bool copies_folders;	/* from Docker, whatever their size */
	bool may_skip_files;	/* which a volume cannot take */
	bool mounts_real_paths; /* where possible, even if it is protected */
	bool stops_at_conflicts; /* even if the stack is unprotected */
	bool is_selective;	 /* some deployed services keep their tasks */
	struct strings choices;	 /* the values of --accept for conflicts */
	bool is_archive;	 /* the project's paths exist on no computer */
	enum sight (*look)(void *ctx, const char *path);
	bool (*is_folder)(void *ctx, const char *path);
	/* Reads a file or folder of the project; of a large one, only
	 * the names and sizes. Fails with a reason that has no path. */
	int (*gather)(void *ctx, const char *path, const struct site_filter *f,
		      struct parcel *ret, struct err *e);
	/* Builds a large parcel from the files that were collected at path, for
	 * the secret with this name. */
	int (*make_image)(void *ctx, const char *path, const char *name,
			  struct parcel *files, struct err *e);
	/* Returns those of the files below path whose deletion git has
	 * recorded, at most max. */
	struct strings (*find_deleted)(void *ctx, const char *path,
				       const struct strings *files,
				       uint32_t max);
	/* Returns the files that this checkout has fetched from the cluster to
	 * path, with their digests, sizes and local times; sorted. */
	struct parcel (*read_fetched)(void *ctx, const char *path);
	/* Asks the node of f, or else the connected node. */
	int (*ask)(void *ctx, const struct site_folder *f,
		   const struct seed_question *q, struct seed_answer *ret,
		   struct err *e);
	void *ctx;
};

#endif
