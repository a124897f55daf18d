/*
 * parcel.h - a file or a small folder as the data of a secret. This is how the
 * read-only files of a project reach all nodes. A parcel has no times, so the
 * same files give the same bytes.
 */
#ifndef CORE_PROTOCOL_VOLUME_PARCEL_H
#define CORE_PROTOCOL_VOLUME_PARCEL_H

#include "core/model/objects.h"

#define PARCEL_FILES_MAX 2000
#define PARCEL_PATH_MAX 1024
/* A parcel's name has so much of the stack's name, and of the file's. */
#define PARCEL_NAME_PART_MAX 22
/* The reason for one of SECRET_BYTES_MAX or more. */
#define PARCEL_TOO_LARGE "it has more than 500 kB"

enum parcel_kind { PARCEL_FILE = 1, PARCEL_FOLDER, PARCEL_LINK };
struct parcel_file {
	const char *path; /* "" for the first; "/a", "/a/b" in it */
	int kind;	  /* enum parcel_kind */
	uint64_t mode, uid, gid;
	struct bytes data; /* of a link: its target */
	/* It belongs to the user of the container, whatever uid says. */
	bool is_users;
};
/* A folder comes before the files in it. */
struct parcel {
	LIST_OF(struct parcel_file) files;
	bool is_seed; /* see seed.h */
};

bool parcel_is(struct bytes data); /* also true for a seed */
bool parcel_is_seed(struct bytes data);
void parcel_pack(const struct parcel *p, struct buf *out);
/* Fails with -EINVAL unless each file lies in a folder of the parcel, so that
 * none can be written through a link. ret is in a. */
int parcel_unpack(struct bytes data, struct arena *a, struct parcel *ret,
		  struct err *e);
/* Returns whether old has the same files as now, with the client's owners and
 * modes, as releases before 0.4.0 have packed them. */
bool parcel_is_earlier_form(struct bytes old, struct bytes now);

#endif
