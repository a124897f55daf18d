/* copy.h - shared by the files of "swarm cp". */
#ifndef NET_CLI_CONTAINER_COPY_H
#define NET_CLI_CONTAINER_COPY_H

#include "net/cli/command.h"

struct copy_end {
	const char *container; /* as given; NULL: this computer */
	const char *path;
	const char *given; /* the whole argument */
	bool exists, is_dir;
	bool is_special; /* a device, a pipe or a socket */
};

struct copy {
	struct cli *cli;
	const char *id; /* of the container */
	struct copy_end from, to;
	bool follow, archive, quiet; /* flags */
	uint64_t bytes;		     /* copied so far */
	int64_t shown_ns;
};

/* copy_to.c, copy_from.c: to the container, from the container */
int copy_to(struct copy *c, struct err *e);
int copy_from(struct copy *c, struct err *e);
/* Unpacks the archive that answers a GET request into an existing directory. */
int copy_unpack(struct copy *c, const char *request, const char *dir,
		struct err *e);

/* cmd_cp.c: counts, and shows that on a terminal */
void copy_show(struct copy *c, size_t len);

/* ---- copy_plan.c ----------------------------------------------------- */

/* Where an archive is unpacked, and the prefix that its names get. */
struct copy_plan {
	const char *dir;
	const char *top; /* "" for the root directory */
};
/* Needs both ends looked up, with absolute paths. Fails if a file would have to
 * hold a directory, or a new directory a file. */
int copy_plan(const struct copy_end *from, const struct copy_end *to,
	      struct arena *a, struct copy_plan *ret, struct err *e);

/* Returns "/etc/." for "etc/." in the directory "/". */
const char *copy_absolute(const char *dir, const char *path, struct arena *a);

/* Looks up a path of the container, and follows a link if the user wants that:
 * path then names its target. A missing file is not an error. */
int copy_look(struct copy *c, struct copy_end *end, bool follow, struct err *e);

#endif
