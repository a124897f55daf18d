/* seccomp.h - a service's own seccomp profile, in the format of Docker's
 * profiles. */
#ifndef CORE_MODEL_HOST_SECCOMP_H
#define CORE_MODEL_HOST_SECCOMP_H

#include "core/codec/type.h"

#define SECCOMP_PROFILE_MAX 262144 /* bytes of JSON; Docker's has 18,000 */

struct seccomp_arg {
	uint64_t index, value, value_two;
	const char *op;
};
/* Where a rule applies, or does not. An empty list sets no condition. */
struct seccomp_filter {
	struct strings caps, arches; /* "CAP_SYS_ADMIN", "amd64" */
	const char *min_kernel;	     /* "4.8" */
};
struct seccomp_rule {
	const char *name; /* of old profiles */
	struct strings names;
	const char *action;
	struct opt_u64 errno_ret;
	LIST_OF(struct seccomp_arg) args;
	struct seccomp_filter includes, excludes;
};
struct seccomp_arch {
	const char *architecture;
	struct strings sub_architectures;
};
struct seccomp_profile {
	const char *default_action;
	struct opt_u64 default_errno_ret;
	struct strings architectures; /* or: */
	LIST_OF(struct seccomp_arch) arch_map;
	LIST_OF(struct seccomp_rule) syscalls;
};

/* Reads a profile into a. Fails with -EINVAL and a reason. */
int seccomp_profile_read(const struct bytes *text, struct arena *a,
			 struct seccomp_profile *ret, struct err *e);

#endif
