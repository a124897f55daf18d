/*
 * oci.h - the records in image archives made by docker save, and in OCI
 * layouts. Only field tables; exec/image checks the contents.
 *
 * Read a record with model_json_read_loose(&oci_manifest_type, ...), a
 * manifest.json with model_json_read_list(&docker_manifest_type, ...) into a
 * struct docker_manifests.
 */
#ifndef CORE_PROTOCOL_OCI_H
#define CORE_PROTOCOL_OCI_H

#include "core/model/objects.h"
#include "core/codec/type.h"

/* An element of Docker's manifest.json, which is an array. */
struct docker_manifest {
	const char *config; /* name of a file in the archive */
	struct strings repo_tags;
	struct strings layers; /* names of files, lowest layer first */
};
struct docker_manifests {
	struct docker_manifest *v;
	uint32_t count;
};

#define OCI_MEDIA_INDEX "application/vnd.oci.image.index.v1+json"
#define OCI_MEDIA_MANIFEST "application/vnd.oci.image.manifest.v1+json"
#define OCI_MEDIA_CONFIG "application/vnd.oci.image.config.v1+json"
#define OCI_MEDIA_LAYER "application/vnd.oci.image.layer.v1.tar"
#define DOCKER_MEDIA_LIST                                                      \
	"application/vnd.docker.distribution.manifest.list.v2+json"
#define DOCKER_MEDIA_MANIFEST                                                  \
	"application/vnd.docker.distribution.manifest.v2+json"
#define DOCKER_MEDIA_CONFIG "application/vnd.docker.container.image.v1+json"

struct oci_platform {
	const char *architecture;
	const char *os;
	const char *os_version;
	struct strings os_features;
	const char *variant;
};
/* In the archive of a pull: the image is a copy of one that was uploaded. */
#define PULL_ANNOTATION_LOADED "swarm.loaded"
/* In a saved archive: REPOSITORY@DIGEST of the image's original manifest, which
 * is one of the blobs. Saving writes a new manifest, so a service that names
 * the original one would otherwise not find the image after a restore. */
#define OCI_ANNOTATION_PINNED "swarm.pinned"
/* In a saved archive, for a pulled image: the REPOSITORY@DIGEST that it was
 * pulled by, and the digest of its manifest in that registry. Both are among
 * the blobs, if the host had them. Only the restore of a backup reads these. */
#define OCI_ANNOTATION_PULLED "swarm.pulled"
#define OCI_ANNOTATION_PULLED_MANIFEST "swarm.pulled.manifest"

struct oci_descriptor {
	const char *media_type;
	const char *digest; /* "sha256:HEX" */
	int64_t size;
	struct strings urls;
	struct kvs annotations;
	struct oci_platform *platform;
};
struct oci_distribution { /* the answer to GET /distribution/NAME/json */
	struct oci_descriptor descriptor;
	LIST_OF(struct oci_platform) platforms;
};
struct oci_index { /* index.json or a manifest list */
	int64_t schema_version;
	const char *media_type;
	LIST_OF(struct oci_descriptor) manifests;
	struct kvs annotations;
};
struct oci_manifest {
	int64_t schema_version;
	const char *media_type;
	struct oci_descriptor config;
	LIST_OF(struct oci_descriptor) layers;
	struct kvs annotations;
};
struct oci_layout { /* the file oci-layout */
	const char *version;
};

struct oci_config { /* defaults for containers of the image */
	const char *user;
	struct strings exposed_ports; /* "80/tcp"; sorted */
	struct strings env;
	struct strings entrypoint;
	struct strings cmd;
	struct strings volumes; /* paths; sorted */
	const char *working_dir;
	struct kvs labels;
	const char *stop_signal;
	struct healthcheck *healthcheck;
};
struct oci_rootfs {
	const char *type; /* "layers" */
	struct strings diff_ids;
};
struct oci_step {
	int64_t created;
	const char *created_by, *comment;
	bool empty_layer;
};
struct oci_past { /* the history in the config blob */
	LIST_OF(struct oci_step) steps;
};
struct oci_image { /* the config blob, without its history */
	const char *architecture;
	const char *variant;
	const char *os;
	const char *author, *comment;
	int64_t created;
	struct oci_config config;
	struct oci_rootfs rootfs;
};

/* Returns the architecture of this host as OCI names it. */
const char *oci_architecture(void);
/* Returns how well an image for p suits a host with this architecture: more is
 * better, and 0 means that it does not run there. p may be NULL: unknown. */
unsigned oci_platform_rank(const struct oci_platform *p,
			   const char *architecture);
/* Indexes may name further indexes. At most this many are read for an image. */
#define OCI_INDEXES_MAX 8
/* Whether a manifest with this configuration is that of a container image, and
 * not of another artifact. */
bool oci_is_config(const struct oci_descriptor *d);
/* Whether a descriptor is that of an index or manifest list. */
bool oci_is_index(const struct oci_descriptor *d);
/* Whether it may be an image: an index may also list build records and
 * signatures. */
bool oci_is_image(const struct oci_descriptor *d);

extern const struct type docker_manifest_type, oci_descriptor_type,
	oci_index_type, oci_manifest_type, oci_layout_type, oci_config_type,
	oci_image_type, oci_past_type, oci_distribution_type;

#endif
