/*
 * passwd.h - finds the user and groups that a container runs as. Looks up
 * "user", "uid" or "user:group" in the image's own passwd and group files, by
 * Docker's rules.
 *
 * The files are untrusted. IDs must be plain decimal numbers from 0 to 2^31-1,
 * otherwise the line is ignored: an invalid ID never becomes root.
 */
#ifndef EXEC_OCI_PASSWD_H
#define EXEC_OCI_PASSWD_H

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/codec/type.h"

#define PASSWD_ID_MAX 2147483647U
#define PASSWD_GROUPS_MAX 1024 /* supplementary groups of a container */

struct passwd_text { /* a file's content; p may be NULL if len is 0 */
	const char *p;
	size_t len;
};

struct user_ids {
	uint32_t uid;
	uint32_t gid;
	/* supplementary groups without duplicates; gid first */
	uint32_t *groups;
	uint32_t group_count;
	const char *home; /* "/" if unknown */
};

/*
 * spec "" means UID 0. groups has the names or numbers that the service adds.
 * ret is allocated in a. Fails with -EINVAL if a user or group does not exist
 * or a number is out of range.
 */
struct user_request {
	const char *spec;
	const struct strings *groups;
	struct passwd_text passwd;
	struct passwd_text group;
};
int passwd_resolve(const struct user_request *q, struct arena *a,
		   struct user_ids *ret, struct err *e);
/* Does that with the files of the root directory root_fd. */
int passwd_resolve_in(int root_fd, const char *spec,
		      const struct strings *groups, struct arena *a,
		      struct user_ids *ret, struct err *e);

#endif
