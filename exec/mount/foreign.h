/*
 * foreign.h - the data of other programs' containers on this host: Docker's
 * volumes, and the folders that such containers write to. Nothing here asks
 * dockerd, so it also works while that is stopped.
 */
#ifndef EXEC_MOUNT_FOREIGN_H
#define EXEC_MOUNT_FOREIGN_H

#include "core/protocol/volume/volume_report.h"

bool foreign_has_docker(void); /* also true if only its volumes exist */
/* Sets has_docker and docker_volumes. */
void foreign_list_volumes(struct arena *a, struct volume_report *ret);

/* The processes in other programs' containers. */
struct foreign_processes {
	struct kvs mounts; /* the mountinfo of each PID */
	const char *own_mounts;
};
struct foreign_processes foreign_find(struct arena *a);

enum foreign_use {
	/* has a writable mount of the path or a part of it */
	FOREIGN_MAY_WRITE = 1,
	FOREIGN_WRITES, /* and has a file there open for writing */
};
/* Returns for example "container 3f2a91c0d1e2 (postgres)", in a; or NULL. A
 * mount of a folder above path does not count: monitoring agents have "/". */
const char *foreign_writer(const struct foreign_processes *all,
			   const char *path, enum foreign_use use,
			   struct arena *a);

#endif
