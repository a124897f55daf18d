/*
 * registry.h - the records of image registries: an order to pull, the
 * credentials in X-Registry-Auth, and what registries and their token servers
 * answer. Only field tables; net/registry checks the contents.
 */
#ifndef CORE_PROTOCOL_REGISTRY_H
#define CORE_PROTOCOL_REGISTRY_H

#include "core/protocol/sharing.h"

/* Hosts that a user of the daemon listed. */
struct registry_hosts {
	struct strings mirrors;	 /* of Docker Hub: "https://host:5000" */
	struct strings insecure; /* "host:5000", "10.0.0.0/8" */
};

/* How this host reaches registries, for `info`. The proxies have no
 * passwords. */
struct registry_ways {
	const struct registry_hosts *hosts;
	const char *http_proxy, *https_proxy, *no_proxy;
};

/* The daemon's order to the process that pulls. */
struct pull_order {
	const char *image; /* a reference with tag or digest */
	const char *auth;  /* X-Registry-Auth as it came; may be "" */
	/* To get the image from other nodes; NULL: this host is in no
	 * cluster. */
	struct share_identity *node;
	bool for_task; /* any node's image with this name will do */
	/* To check auth there, instead of an image; see registry_host(). */
	const char *server;
	struct registry_hosts hosts;
};

/* The daemon's order to the process that saves or pushes images. */
struct send_image {
	const char *id;	      /* sha256:HEX */
	struct strings names; /* in full, with tags */
};
struct send_order {
	LIST_OF(struct send_image) images;
	/* Push them to the repository of this order; NULL: save them. */
	struct pull_order *push;
};

/* The daemon's order to the loader. For a pull or a query, a struct pull_order
 * follows, which only the process with the network reads. */
struct load_order {
	/* For images that have only a tag, and for the imported one; or NULL.
	 */
	const char *name;
	/* The archive has the files of an image, which gets this configuration:
	 * a struct oci_image as JSON. NULL: it has images. */
	const char *import;
	bool quiet; /* no progress */
	bool pulls, queries;
};

/* The content of X-Registry-Auth, which is base64url. */
struct registry_auth {
	const char *username, *password;
	const char *auth; /* base64 of USERNAME:PASSWORD */
	const char *identity_token, *registry_token;
	const char
		*server; /* as users write it, or a URL; see registry_host() */
};

struct registry_token {
	const char *token, *access_token; /* the same; one may be absent */
	const char *refresh_token;	  /* an identity token; often absent */
};

struct registry_error {
	const char *code, *message;
};
struct registry_errors {
	LIST_OF(struct registry_error) errors;
};

/* Returns the registry as in the names of images: "docker.io" for "",
 * "host:5000" for "https://host:5000/v2/". */
const char *registry_host(const char *server, struct arena *a);

/* Longer ones are refused where they would be stored. */
#define REGISTRY_AUTH_MAX 16384

/* Decodes X-Registry-Auth. Returns false if it has no credentials, or is not
 * valid: Docker's daemon ignores it then. */
bool registry_auth_read(const char *header, struct arena *a,
			struct registry_auth *ret);
const char *registry_auth_write(const struct registry_auth *auth,
				struct arena *a);

extern const struct type pull_order_type, send_order_type, load_order_type,
	registry_auth_type, registry_token_type, registry_errors_type;

#endif
