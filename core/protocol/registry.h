/*
 * registry.h - the records of image registries: an order to pull, the
 * credentials in X-Registry-Auth, and what registries and their token servers
 * answer. Only field tables; net/registry checks the contents.
 */
#ifndef CORE_PROTOCOL_REGISTRY_H
#define CORE_PROTOCOL_REGISTRY_H

#include "core/codec/strings.h"
#include "core/protocol/sharing.h"

/* Hosts that a user listed, for the daemon or for the cluster. */
struct registry_hosts {
	/* Of Docker Hub: "https://host:5000", or "host:5000", which is reached
	 * like a registry with that name. */
	struct strings mirrors;
	struct strings insecure; /* "host:5000", "10.0.0.0/8" */
	struct kvs authorities;	 /* by registry: PEM */
};
/* Returns the hosts of both lists, starting with those of first. The result
 * points into both lists and a. */
struct registry_hosts registry_hosts_join(const struct registry_hosts *first,
					  const struct registry_hosts *second,
					  struct arena *a);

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
	/* Manifests and configurations that this host has under that name. */
	struct strings known;
	/* For a lookup: if the tag has this digest, the answer contains only
	 * the digest. */
	const char *expected;
	bool probes; /* of server: only find out whether it answers */
};

/* The daemon's order to the process that saves or pushes images. */
struct send_image {
	const char *id;	      /* sha256:HEX */
	struct strings names; /* in full, with tags */
	/* REPOSITORY@DIGEST, if an uploaded image was requested by the digest
	 * of a manifest; or empty. See OCI_ANNOTATION_PINNED. */
	const char *pinned;
	/* Of a pulled image, or empty. See OCI_ANNOTATION_PULLED. */
	const char *pulled_by, *pulled_manifest;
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
	bool restores; /* an admin vouches that the archive is from a backup */
	const char *user; /* a deployer: see user_image_name(); or NULL */
	/* Limits for a deployer's upload or a project's files. bytes_max also
	 * applies to a task's pull. 0: no limit. */
	uint64_t bytes_max, files_max;
};

/* The content of X-Registry-Auth, which is base64url. */
struct registry_auth {
	const char *username, *password;
	const char *auth; /* base64 of USERNAME:PASSWORD */
	const char *identity_token, *registry_token;
	const char
		*server; /* as users write it, or a URL; see registry_host() */
	/* Between managers and the nodes that pull; see pull_auth.h. */
	bool of_cluster;       /* "registry add" stored it */
	struct strings others; /* further logins, each a whole header */
};

/* The body of POST /registries/trust, and of POST /auth, which tries it out.
 * An absent field stays as it is. */
struct registry_change {
	struct registry_auth login;
	int insecure, mirror; /* enum tristate */
	const char *ca;	      /* PEM */
	bool no_ca;
	bool probe; /* for /auth: no login is checked */
};
#define REGISTRY_CA_MAX 32768 /* bytes */

struct registry_token {
	const char *token, *access_token; /* the same; one may be absent */
	const char *refresh_token;	  /* an identity token; often absent */
};

struct registry_error {
	const char *code, *message;
};
struct registry_errors {
	LIST_OF(struct registry_error) errors;
	/* Token servers and proxies have one of these instead. */
	const char *details, *message, *description;
};

/* Returns the registry as in the names of images: "docker.io" for "",
 * "host:5000" for "https://host:5000/v2/". */
const char *registry_host(const char *server, struct arena *a);

/* Longer ones are refused where they would be stored. */
#define REGISTRY_AUTH_MAX 16384

/* Decodes X-Registry-Auth. Returns false if it has no credentials, or is not
 * valid: Docker's daemon ignores such a header. */
bool registry_auth_read(const char *header, struct arena *a,
			struct registry_auth *ret);
const char *registry_auth_write(const struct registry_auth *auth,
				struct arena *a);
bool registry_auth_has_login(const struct registry_auth *auth);

/* Returns whether two names of registry_host() mean the same registry. */
bool registry_is_same(const char *a, const char *b);
/* Returns whether the login may be sent to this registry: it names either this
 * registry or none. */
bool registry_auth_is_for(const struct registry_auth *auth, const char *host);
/* Binds a header that names no registry to the image's registry, so that the
 * login is never sent to another one later. header may be NULL. */
const char *registry_auth_bind(const char *header, const char *image,
			       struct arena *a);

#define REGISTRY_LOGINS_MAX 10
struct registry_logins {
	struct registry_auth v[REGISTRY_LOGINS_MAX];
	size_t count;
};
/* Decodes a header and the others in it. */
void registry_logins_read(const char *header, struct arena *a,
			  struct registry_logins *ret);

extern const struct type registry_hosts_type, registry_change_type,
	pull_order_type, send_order_type, load_order_type, registry_auth_type,
	registry_token_type, registry_errors_type;

#endif
