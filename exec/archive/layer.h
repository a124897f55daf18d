/*
 * layer.h - unpacks an image layer from a tar stream to a directory for
 * overlayfs. An invalid layer is rejected as a whole.
 */
#ifndef EXEC_ARCHIVE_LAYER_H
#define EXEC_ARCHIVE_LAYER_H

#include <sys/types.h>

#include "core/base/base.h"
#include "core/base/err.h"

struct tar_split_writer;
struct decompress;

/* The space and files that a load may still use. Each layer reduces them;
 * several may be unpacked concurrently. */
struct layer_budget {
	_Atomic uint64_t bytes;
	_Atomic uint64_t entries;
};

struct layer_target {
	int root;			 /* an empty directory */
	struct tar_split_writer *record; /* gets the tar stream */
};

/*
 * Unpacks all of u into target, both borrowed. Reads u to its end, so that a
 * hasher set on it covers the whole stream. Converts whiteouts to those of
 * overlayfs. Keeps owners, modes, times, hard links, FIFOs, user.* attributes
 * and security.capability. *ret_bytes is the sum of the file sizes. Fails with
 * -EPERM if an entry is rejected; e names it and gives the reason. Fails with
 * -EFBIG if the budget is exceeded.
 */
int layer_unpack(const struct layer_target *target, struct decompress *u,
		 struct layer_budget *budget, uint64_t *ret_bytes,
		 struct err *e);

/* Where the files of an ordinary archive go, as "docker cp" sends one. */
struct layer_files {
	int root;	 /* links are resolved as if it were "/" */
	const char *dir; /* in root: an existing directory, as a clean path */
	/* Replaces the first part of all names; NULL: they stay. */
	const char *top;
	/* Fail rather than replace a directory by something else, or something
	 * else by a directory. */
	bool keep_types;
	/* Set all attributes that tar_xattr_is_data() names, or fail. Also fail
	 * if the archive has no end marker. */
	bool is_volume;
	/* If the owners are not kept, set-user-ID bits would apply to a
	 * different user. */
	enum layer_owners {
		LAYER_OWNERS_KEPT = 1, /* those of the archive */
		LAYER_OWNERS_GIVEN,    /* uid and gid */
		LAYER_OWNERS_NONE,     /* this process; no set-user-ID bits */
	} owners;
	uid_t uid;
	gid_t gid;
};

/* Unpacks all of u, and replaces what exists. Leaves device nodes out.
 * *ret_bytes is as above. */
int layer_unpack_files(const struct layer_files *to, struct decompress *u,
		       uint64_t *ret_bytes, struct err *e);

#endif
