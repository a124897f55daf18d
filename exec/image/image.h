/*
 * image.h - the images on this host: OCI blobs by digest, and layers, each
 * unpacked once.
 *
 *   ROOT/images/blobs/sha256/HEX     configs and manifests (not layers)
 *   ROOT/images/layers/HEX/          a layer by its diff ID, for overlayfs
 *   ROOT/images/streams/HEX          the rest of its tar; see tar_split.h
 *   ROOT/images/index.json           names and digests -> config digests
 *   ROOT/images/tmp/                 loads in progress; emptied at start
 *
 * A child process, "swarm image-loader", loads images, confined to this
 * directory. It hashes and unpacks the archive, and reports its progress. A
 * completed load is moved into place with rename(), then the index is replaced
 * with rename().
 */
#ifndef EXEC_IMAGE_IMAGE_H
#define EXEC_IMAGE_IMAGE_H

#include "core/base/arena.h"
#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/model/objects.h"
#include "core/model/image/load.h"

struct images;

/* Opens root/images, creating it if necessary. Does not hash or copy
 * anything. */
int images_open(const char *root, struct images **ret, struct err *e);
void images_close(struct images *im);
size_t images_count(struct images *im);
/* Calls lost when an image has lost a name ("untag"), or is removed
 * ("delete"). */
void images_on_lost(struct images *im,
		    void (*lost)(void *ctx, const char *action, const char *id,
				 const struct kvs *labels),
		    void *ctx);

/* Appends the image_key() of each image's names and digests as uint64_t,
 * sorted. They are reported to the managers, which prefer nodes that have a
 * task's image. */
void images_keys(struct images *im, struct buf *ret);

/* Like images_keys(), for images and layers that other nodes can get from this
 * one: the names and digests of images whose layers all have a record of their
 * stream (tar_split.h), and the diff IDs of these layers. See also
 * image_key_loaded(). */
void images_given(struct images *im, struct buf *ret);

/* The properties of an image that a container needs. All data is in the
 * arena. */
struct image_config {
	const char *id;		 /* sha256:... of the config blob */
	const char *reference;	 /* short name, as users write it */
	const char *repo_digest; /* name@sha256:..., or NULL */
	struct strings layers;	 /* absolute directories, lowest first */
	struct strings entrypoint, cmd, env;
	const char *user, *working_dir, *stop_signal;
	struct kvs labels;
	struct strings volumes;	      /* paths in the container */
	struct strings exposed_ports; /* "80/tcp" */
	struct healthcheck *healthcheck;
	const char *architecture, *os;
	int64_t size;
	int64_t created; /* wall ns; 0: unknown */
};

/*
 * Finds an image by name, name:tag, name@digest (by digest alone if no image
 * has the name), ID or unique prefix of the ID. The built-in
 * swarm/whoami:latest and swarm/ui:latest always exist; their layer is created
 * from this program's binary on first use. Fails with -ENOENT and "No such
 * image: X".
 */
int images_find(struct images *im, const char *ref, struct arena *a,
		struct image_config *ret, struct err *e);

/* Returns the config digests of references, without those of removed images. */
struct strings images_ids(struct images *im, const struct strings *refs,
			  struct arena *a);

/*
 * Answer API requests: return the HTTP status and fill in body.
 * - list: GET /images/json, with filters;
 * - remove: in_use has the config IDs of images that tasks run from, which
 *   cause a 409 without force;
 * - distribution: returns the digest with which clients pin a service's image.
 *   in_use has the digests that services have, and may be NULL.
 */
int images_api_list(struct images *im, const char *filters_json, bool all,
		    struct buf *body);
int images_api_inspect(struct images *im, const char *ref, unsigned api_minor,
		       struct buf *body);
int images_api_remove(struct images *im, const char *ref, bool force,
		      const struct strings *in_use, struct buf *body);
int images_api_prune(struct images *im, const char *filters_json,
		     const struct strings *in_use, struct buf *body);
int images_api_history(struct images *im, const char *ref, struct buf *body);
/* Gives the image ref the name repo, with tag unless that is "". */
int images_api_tag(struct images *im, const char *ref, const char *repo,
		   const char *tag, struct buf *body);
int images_api_distribution(struct images *im, const char *ref,
			    const struct strings *in_use, struct buf *body);
/* Whether an image is here, and whether its registry may know a newer one. */
enum image_origin {
	IMAGE_ABSENT = 1,
	IMAGE_MADE, /* loaded, built here, or built in */
	IMAGE_PULLED,
};
enum image_origin images_origin(struct images *im, const char *ref);

/* Adds the IDs of the loaded images that have a key in needed, which is as in
 * struct spare_rule. NULL: of all loaded images. Returns their number. */
size_t images_add_loaded(struct images *im, const struct bytes *needed,
			 struct arena *a, struct strings *ids);

/* Adds the IDs of the images that a prune keeps: those with a key in scarce,
 * and the loaded ones that are needed, except those of old revisions that the
 * disk has no room for. */
struct spare_rule;
void images_add_kept(struct images *im, const struct spare_rule *rule,
		     const struct bytes *scarce, struct arena *a,
		     struct strings *ids);

/* Fills what the store knows of a load. Returns false if the image is not here,
 * or ref is NULL. */
bool images_describe(struct images *im, const char *ref, struct arena *a,
		     struct load_record *ret);
/* The origin of a tag on this host. A tag that a user assigned may never have
 * existed in its registry. */
enum tag_source {
	TAG_PULLED = 1, /* or it is not here */
	/* tagged by a user, but the image has been in that repository */
	TAG_UNCLEAR,
	TAG_GIVEN,
};
enum tag_source images_tag_source(struct images *im, const char *ref);
uint64_t images_bytes(const struct images *im); /* of all layers */
/* Follows the drops of the orders, but keeps the images with an ID in in_use.
 * Returns the number of changes, or an error. */
int images_drop(struct images *im, const struct load_orders *o,
		const struct strings *in_use, struct err *e);
/* Remembers that a task was started from the image. */
void images_touch(struct images *im, const char *id);

/* Removes spare images until this many bytes are freed, and then those of old
 * revisions that the disk has no room for. Returns the number of bytes freed,
 * and of images removed. */
int images_collect(struct images *im, const struct spare_rule *rule,
		   int64_t bytes, int64_t *ret_bytes, size_t *ret_count,
		   struct err *e);

/*
 * Writes the members LayersSize and Images of GET /system/df. used has the
 * config ID of each container's image, once per container.
 */
struct json;
void images_put_usage(struct images *im, const struct strings *used,
		      struct arena *a, struct json *w);
/* Returns the size of the layers that none of the images with these IDs has. */
int64_t images_bytes_without(const struct images *im,
			     const struct strings *kept);

/*
 * Finds what images_save() or a push shall send. A name without a tag means all
 * tags of the repository; an ID, or a digest, an image without names. Fails
 * with -ENOENT, and with -EINVAL for the built-in image. All data is in a.
 */
struct send_order;
int images_to_send(struct images *im, const char *ref, struct arena *a,
		   struct send_order *order, struct err *e);

/* Returns ROOT/images, for the processes that work on it. */
const char *images_path(const struct images *im);
/* Call it after a loader has exited with 0. */
int images_reload(struct images *im, struct err *e);

/* Main function of the child "swarm image-loader", see loader_main.c. Exits, or
 * returns the exit status. source is for pulls. */
struct puller;
int image_loader_main(int argc, char **argv, const struct puller *source);

#endif
