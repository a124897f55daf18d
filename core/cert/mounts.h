/*
 * mounts.h - certificates as files of a service, which asks for them by the
 * label LABEL_CERTS. Chain and key travel like the contents of secrets.
 *
 * The spec names its contents before they exist, and its tasks wait for them. A
 * renewal gives the spec new contents, so the updater replaces the tasks.
 */
#ifndef CORE_CERT_MOUNTS_H
#define CORE_CERT_MOUNTS_H

#include "core/manager/cert_find.h"

struct controllers;
struct plan;

/* Sets the container's references from the label. Fails with -EINVAL. */
int cert_mounts_complete(const struct state *s, struct service_spec *spec,
			 uint64_t *rand_state, struct arena *a, struct err *e);
/* Returns the host of the i-th file, or NULL after the last one. */
const char *cert_mounts_host(const struct service *s, uint32_t i);
/* Returns why tasks of s may not start yet, or NULL. */
const struct why *cert_mounts_hold(const struct state *state,
				   const struct service *s, struct arena *a);
void cert_mounts_step(struct controllers *m, struct plan *p,
		      const struct cert_finder *f);

#endif
