/* seccomp.h - seccomp profiles in the format of config.json. */
#ifndef EXEC_OCI_SECCOMP_H
#define EXEC_OCI_SECCOMP_H

#include "core/base/json.h"

/* Writes the value of linux.seccomp for a container with these capabilities. */
void seccomp_write(struct json *w, uint64_t caps);
/* The same for a service's own profile: the rules that apply to a container
 * with these capabilities, on this kernel ("6.1.0"). */
struct seccomp_profile;
void seccomp_write_own(struct json *w, const struct seccomp_profile *p,
		       uint64_t caps, const char *kernel);

#endif
