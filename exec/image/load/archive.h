/*
 * archive.h - reads and checks the contents list of an image archive, docker
 * save's manifest.json or an OCI layout's index.json, and makes a plan for each
 * image. Does not read layers.
 */
#ifndef EXEC_IMAGE_LOAD_ARCHIVE_H
#define EXEC_IMAGE_LOAD_ARCHIVE_H

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/protocol/oci.h"
#include "exec/archive/digest.h"

#define ARCHIVE_IMAGES_MAX 1024
#define ARCHIVE_LAYERS_MAX 512 /* per image */
/* Bytes of all manifests together. */
#define ARCHIVE_TEXT_MAX (UINT32_C(64) << 20)

struct member;
struct spool;

struct image_plan {
	const struct member *config;
	const char *config_text;
	size_t config_len;
	const char *id; /* sha256:HEX */
	struct oci_image image;
	/* One for each diff ID. NULL: a pull left it out, because it was on
	 * this host. */
	const struct member **layers;
	/* The manifest's descriptor of each layer; NULL: there was none. */
	const struct oci_descriptor *blobs;
	struct strings names; /* full names with tags */
	/* From the archive, or generated from config and layers. */
	const char *manifest;
	size_t manifest_len;
	const char *manifest_type;
	const char *manifest_digest;
	/* Of a pulled image: NAME@DIGEST in the registry, where the digest may
	 * be that of an index. Of a saved image: see OCI_ANNOTATION_PINNED. */
	const char *repo_digest;
	const char *meant; /* the full name with the tag that it was pulled for,
			    * if that was by digest; or NULL */
	/* The index or original manifest with that digest; NULL: none. Other
	 * nodes need it to check the image. */
	const char *index;
	size_t index_len;
	bool pulled; /* as in struct image_record */
};
struct archive_plan {
	struct image_plan *images;
	size_t count;
};

/*
 * name is for images that have only a tag in their layout; may be NULL. The
 * result is in a, except for the members, which belong to the spool.
 */
int archive_plan(const struct spool *s, const char *name, struct arena *a,
		 struct archive_plan *ret, struct err *e);

/* text is borrowed. */
void archive_set_manifest(struct arena *a, struct image_plan *it,
			  const char *type, const char *text, size_t len);
/* Creates a manifest for an image without one. It depends on the configuration
 * and the layers only, so the image has the same digest wherever it is
 * loaded. */
void archive_make_manifest(struct image_plan *it, struct arena *a);

/* Plans an archive from a backup, which may say that an image was pulled. */
int archive_plan_restore(const struct spool *s, struct arena *a,
			 struct archive_plan *ret, struct err *e);

/* Plans a pulled image, whose layers may be missing. */
int archive_plan_pull(const struct spool *s, struct arena *a,
		      struct archive_plan *ret, struct err *e);

#endif
