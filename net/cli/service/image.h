/* image.h - pins a service's image to the version that its name
 * currently refers to. */
#ifndef NET_CLI_SERVICE_IMAGE_H
#define NET_CLI_SERVICE_IMAGE_H

#include "net/cli/command.h"

struct service_spec;

/*
 * Asks the daemon which digest and platforms the image has in its registry, and
 * records them in the spec ("nginx:1.25@sha256:..."), as Docker's client does.
 * If that fails, the name stays unchanged and a warning is printed on stderr.
 * changed says whether the command names an image; a forced update also queries
 * the registry. The flags resolve-image and no-resolve-image of p can force or
 * disable the query. Returns why a version that the user has asked for is
 * unknown, or NULL.
 */
const char *service_image_resolve(struct cli *cli, const struct parsed *p,
				  bool changed, struct service_spec *s);

struct image_question {
	struct service_spec *spec;
	bool needs_registry; /* the daemon's earlier pull is no answer */
	bool is_anonymous;   /* the user's login is not sent */
	/* If the tag has this digest, the platforms may stay unknown, because
	 * the registry would count that query as a pull. May be NULL. */
	const char *expected;
	/* Results: */
	bool is_expected;
	bool is_recorded;  /* the tag means a load in the cluster's tables */
	const char *error; /* why the meaning of the tag is unknown; or NULL */
};

/* The same for one image. Returns 0, or -errno with the reason; the name then
 * is unchanged. */
int image_pin(struct cli *cli, struct image_question *q, struct err *e);
/* Returns the reason without the words that precede each of the daemon's. */
const char *image_pin_error(const struct err *e);
/* The warning if an image cannot be pinned: its name, and the reason. */
#define IMAGE_NOT_PINNED                                                       \
	"The digest of the image %s is not recorded, so hosts may run "        \
	"different versions of it: %s\n"

/* Sends a spec. With the flag with-registry-auth, the user's login for the
 * image's registry goes with it, for the hosts that pull the image. */
int service_send(struct cli *cli, const struct parsed *p, const char *path,
		 const struct service_spec *spec, struct buf *ret_body,
		 struct err *e);

/* Checks the value of resolve-image. */
int resolve_check(const char *value, struct err *e);

#endif
