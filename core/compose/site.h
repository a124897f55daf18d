/*
 * site.h - where a deployment happens: the client's files, and what runs
 * already. convert_binds.c decides from this what a path of the project means.
 */
#ifndef CORE_COMPOSE_SITE_H
#define CORE_COMPOSE_SITE_H

#include "core/protocol/volume/parcel.h"
#include "core/protocol/volume/seed.h"

#define SITE_SKIP_FILES "data:files" /* for --accept */

enum sight {
	SIGHT_MISSING = 1,
	SIGHT_EMPTY, /* a folder, perhaps with a placeholder for git */
	SIGHT_FILLED,
	SIGHT_SHARED, /* on a file server */
};

/* A folder or file that holds services on a node, or has done so. */
struct site_folder {
	const char *path, *node_id, *node;
	struct strings users;  /* services that have it now */
	struct strings claims; /* all that have had it */
	int64_t claimed_at;
};

struct site {
	const char *node_id; /* of the client's host; empty: another computer */
	LIST_OF(struct service) deployed;    /* the services of the stack */
	LIST_OF(struct site_folder) folders; /* of the cluster */
	LIST_OF(struct site_folder) volumes; /* their names are the paths */
	/* The nodes' folder for projects from other computers. NULL: the
	 * managers' release has neither that nor seeds. */
	const char *projects;
	uint64_t room;	     /* for a copy of a mount on the client's node */
	bool copies_folders; /* from Docker, whatever their size */
	bool may_skip_files; /* which a volume cannot take */
	bool is_archive;     /* the project's paths exist on no computer */
	enum sight (*look)(void *ctx, const char *path);
	bool (*is_folder)(void *ctx, const char *path);
	/* Reads a file or folder of the project into a; of a large one, only
	 * the names and sizes. Fails with a reason that has no path. */
	int (*gather)(void *ctx, const char *path, struct arena *a,
		      struct parcel *ret, struct err *e);
	/* Makes a large parcel of the files that were gathered at path, for the
	 * secret with this name. NULL: the cluster's release has none. */
	int (*make_image)(void *ctx, const char *path, const char *name,
			  struct parcel *files, struct err *e);
	/* Asks the node of f, or else the connected node, for the result of
	 * seed_conflict() at path. */
	int (*compare)(void *ctx, const struct site_folder *f, const char *path,
		       const struct parcel *digests, struct seed_answer *ret,
		       struct err *e);
	void *ctx;
};

#endif
