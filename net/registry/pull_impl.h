/* pull_impl.h - shared by pull.c, pull_layers.c and peer_pull.c. */
#ifndef NET_REGISTRY_PULL_IMPL_H
#define NET_REGISTRY_PULL_IMPL_H

#include "net/registry/output.h"
#include "net/registry/registry_impl.h"
#include "net/registry/text.h"

struct pull {
	struct registry *r; /* that of the image's name */
	const struct strings *have;
	const int *archive_fds; /* REGISTRY_PIPES */
	struct output out;	/* the first of them */
	bool started;		/* session_start() was called for r */
	bool loaded; /* a node serves it; no registry is known to have it */
	const char *keeper; /* as in struct share_answer */
	/* The nodes that can give each layer, or nothing. */
	struct share_answer providers;
};

/* The parts of an image, except for the layers' contents. */
struct parts {
	struct text root, manifest, config;
	struct text indexes[OCI_INDEXES_MAX - 1]; /* below the root */
	size_t index_count;
	bool chosen;		   /* an index says that it is for this host */
	const char *config_wanted; /* its digest; NULL: any */
	struct oci_manifest m;
	struct oci_image image;
};

/* Reads them from a registry or a node. */
int parts_read(struct registry *from, struct parts *it, struct err *e);

/* pull_layers.c */
/* Calls session_start(), if other nodes gave all so far. */
int pull_start(struct pull *p, struct err *e);
const char *pull_blob_name(struct pull *p, const char *digest);
/* Writes the layers and the ends of all archives. After a failure, threads may
 * still use p and it, and the process must exit. */
int pull_layers(struct pull *p, const struct parts *it, struct err *e);

/* peer_pull.c: these return 0 if other nodes supplied the data, and 1 if the
 * registry should be asked. They fail if the pull was cancelled. */
int peer_pull_parts(struct pull *p, enum share_about about, struct parts *ret,
		    struct err *e);
int peer_pull_layer(struct pull *p, const struct parts *it, uint32_t i,
		    struct err *e);
/* Finds out which nodes can give layers of an image that came from the
 * registry. */
int peer_pull_find_layers(struct pull *p, const struct parts *it,
			  struct err *e);

#endif
