/*
 * parcel.h - a file bundle: a file or a small folder, packed as the data of a
 * secret. This is how the read-only files of a project reach all nodes. The
 * same files always produce the same bytes. Only a seed has timestamps, which
 * are those of its first copy.
 *
 * A large parcel is an image, which the cluster keeps, copies and backs up like
 * any uploaded image. Its secret only names the image. The top layer has the
 * parcel as the file PARCEL_INDEX, and each other layer has the contents of
 * some files.
 */
#ifndef CORE_PROTOCOL_VOLUME_PARCEL_H
#define CORE_PROTOCOL_VOLUME_PARCEL_H

#include "core/model/objects.h"

#define PARCEL_FILES_MAX MODEL_COUNT_MAX
#define PARCEL_SMALL_FILES_MAX 2000
#define PARCEL_INDEX "index"
#define PARCEL_INDEX_BYTES_MAX (64U << 20)
#define PARCEL_PATH_MAX 1024
/* The maximum number of characters that a parcel's name takes from the stack's
 * name, and from the file's. */
#define PARCEL_NAME_PART_MAX 22

/* Whether git tracked a file when it was uploaded. Release 0.7.0 stored larger
 * values for untracked files. */
#define PARCEL_ORIGIN_GIT 1
#define PARCEL_ORIGIN_UNTRACKED 2

enum parcel_kind { PARCEL_FILE = 1, PARCEL_FOLDER, PARCEL_LINK };
struct parcel_file {
	const char *path; /* "" for the first; "/a", "/a/b" in it */
	int kind;	  /* enum parcel_kind */
	uint64_t mode, uid, gid;
	struct bytes data; /* of a link: its target */
	/* The file is owned by the container's user, regardless of uid. */
	bool is_users;
	/* Not 0: the content is in this layer of a large parcel. data is then
	 * its SHA-256 in a seed, and otherwise empty. */
	uint64_t size, layer;
	int64_t mtime_ns; /* of a seed; 0: the time of the copy */
	bool is_later;	  /* in a record: the first copy did not have it */
	uint64_t inode; /* of a seed: hard links share a number other than 0 */
	/* Of a seed: PARCEL_ORIGIN_*, or 0 if that is unknown. */
	uint64_t origin;
	/* In a record: the serial of the seed that created the file. */
	uint64_t added_in;
	const char
		*source; /* not packed: where this computer has that content */
};
/* A folder comes before the files in it. */
struct parcel {
	LIST_OF(struct parcel_file) files;
	const char *image; /* of a large one: NAME@ID */
	/* Notes for a seed; see seed.h. A large seed stores them in its
	 * secret. */
	struct parcel_notes {
		struct strings kept; /* paths that are never updated */
		uint64_t choice;     /* counts the changes of the choices */
		uint64_t serial;     /* counts the merges that changed files */
		struct strings
			resolved; /* the node's version wins a conflict */
		/* The seed's version wins, when this choice first arrives. */
		struct strings replaced;
		/* Set only by release 0.7.0, whose nodes delete the missing
		 * files with this origin. */
		uint64_t checkout;
		/* Files of unknown origin that are to be deleted. */
		struct strings deleted;
		/* "SERVICE@SERIAL" for each service that may still run with an
		 * earlier seed. A record also lists those that no longer do. */
		struct strings bystanders, caught_up;
		/* The first seed must not be recorded unless it is written. */
		bool must_arrive;
		bool is_project; /* the top is the project's own directory */
		/* What the client has found. A record has neither. */
		bool has_conflict;
		bool is_partial; /* it may lack files of a database */
		/* The owner of the project on the client, also in a parcel that
		 * is not a seed. It stands in for a container's root. */
		struct opt_u64 uid;
		uint64_t gid;
	} notes;
	/* Not packed: */
	const char *skipped; /* the path of a socket, pipe or device; or NULL */
	struct strings added;	/* as in struct stack_bundle */
	uint32_t fetched_count; /* files that were left out as fetched */
	bool has_git;		/* git has said which files it tracks */
	bool is_seed;		/* see seed.h */
	bool is_large;
	const struct parcel_file **sorted; /* by seed_sort(); or NULL */
};

bool parcel_is(struct bytes data); /* also true for a seed */
bool parcel_is_seed(struct bytes data);
void parcel_pack(const struct parcel *p, struct buf *out);
/* Fails with -EINVAL unless each file is in a folder of the parcel, so that
 * none can be written through a link. ret is in a. */
int parcel_unpack(struct bytes data, struct arena *a, struct parcel *ret,
		  struct err *e);
/* The same for any list of files, which need not form a tree. Each path is
 * empty or clean. */
int parcel_unpack_list(struct bytes data, struct arena *a, struct parcel *ret,
		       struct err *e);
/* Returns the name of a file's content in its layer. */
const char *parcel_member(const struct parcel_file *f, struct arena *a);
/* Returns now with the owner of old, in a, so that it does not depend on who
 * deploys a change. Returns now itself if old is root's, or if either is no
 * read-only parcel with an owner. */
struct bytes parcel_keep_owner(struct bytes old, struct bytes now,
			       struct arena *a);
/* Returns whether old has the same files as now: with another or no owner of
 * the project, or with the client's owners and modes, as before release 0.4.0.
 */
bool parcel_is_earlier_form(struct bytes old, struct bytes now);

#endif
