/*
 * checkout.h - what this computer knows about its copy of a project: what git
 * says about its files, and which files came from the cluster.
 *
 * project is the project's directory. All paths are absolute and clean. If git
 * is missing or fails, nothing is tracked, and nothing was deleted.
 */
#ifndef NET_CLI_STACK_CHECKOUT_H
#define NET_CLI_STACK_CHECKOUT_H

#include "core/protocol/volume/seed.h"

/* Returns the ID and subject of the commit in dir, or NULL. */
const char *checkout_commit(const char *dir, struct arena *a);
/* Sets the origins of the files that were collected at path. */
void checkout_mark_origins(const char *project, const char *path,
			   struct parcel *files, struct arena *a);
/* Returns those of the files below path that git has seen deleted, and does not
 * ignore. Returns none if there are more than max. */
struct strings checkout_find_deleted(const char *project, const char *path,
				     const struct strings *files, uint32_t max,
				     struct arena *a);

/* The list of fetched files is in the user's configuration directory. It is
 * empty if it cannot be read. Its paths are relative to path; it is sorted. */
struct parcel checkout_read_fetched(const char *project, const char *path,
				    struct arena *a);
/* Replaces the list's part below path. */
int checkout_note_fetched(const char *project, const char *path,
			  const struct parcel *files, struct err *e);

#endif
