/* build.h - the key "build" of a service, as arguments that docker, podman and
 * buildah all take, and what "pull_policy" says about its image. */
#ifndef CORE_COMPOSE_BUILD_H
#define CORE_COMPOSE_BUILD_H

#include "core/compose/compose.h"

struct build {
	LIST_OF(const char *) words; /* the flags, then the context */
	const char *dockerfile;	     /* for standard input, or NULL */
	const char *platform; /* "linux/arm64"; NULL: the file has none */
};

/* Reads the build of the service at this position in d, which compose_convert()
 * has accepted. Returns 1, 0 if it has none, or -EINVAL if it needs something
 * that not all builders support. */
int compose_build(const struct compose_input *in, const struct doc *d,
		  uint32_t service, struct arena *a, struct build *ret,
		  struct err *e);

/* Returns the name that Compose gives the image of a service without one. */
const char *compose_built_name(const char *stack, const char *service,
			       struct arena *a);

enum image_source {
	SOURCE_NEWEST = 1, /* each deployment asks the registry */
	SOURCE_ONCE,	   /* a deployed service keeps its version */
	SOURCE_CLUSTER,	   /* not in a registry; must exist on a node */
};
/* fallback is the pull_policy of a service without one, or NULL. */
enum image_source compose_image_source(const struct doc *d, uint32_t service,
				       const char *fallback);

#endif
