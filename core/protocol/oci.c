/*
 * oci.c - the field tables of image archives. These records are never packed.
 */
#include "core/protocol/oci.h"

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/naming.h"

#define ANNOTATION_REFERENCE "vnd.docker.reference.type"

/* clang-format off */
#define THIS struct docker_manifest
TYPE(docker_manifest, "manifest.json",
	STRING(config, "Config", 1, 0),
	STRINGS(repo_tags, "RepoTags", 2, FIELD_NULL),
	STRINGS(layers, "Layers", 3, 0));
#undef THIS

#define THIS struct oci_platform
LOCAL_TYPE(oci_platform, "platform",
	STRING(architecture, "architecture", 1, 0),
	STRING(os, "os", 2, 0),
	STRING(os_version, "os.version", 3, OMIT),
	STRINGS(os_features, "os.features", 4, OMIT),
	STRING(variant, "variant", 5, OMIT));
#undef THIS

#define THIS struct oci_descriptor
TYPE(oci_descriptor, "descriptor",
	STRING(media_type, "mediaType", 1, 0),
	STRING(digest, "digest", 2, 0),
	I64(size, "size", 3, 0),
	STRINGS(urls, "urls", 4, OMIT),
	KVS(annotations, "annotations", 5, OMIT),
	PTR(platform, "platform", 6, OMIT, oci_platform));
#undef THIS

#define THIS struct oci_distribution
TYPE(oci_distribution, "distribution",
	STRUCT(descriptor, "Descriptor", 1, 0, oci_descriptor),
	LIST(platforms, "Platforms", 2, 0, oci_platform));
#undef THIS

#define THIS struct oci_index
TYPE(oci_index, "index",
	I64(schema_version, "schemaVersion", 1, 0),
	STRING(media_type, "mediaType", 2, OMIT),
	LIST(manifests, "manifests", 3, 0, oci_descriptor),
	KVS(annotations, "annotations", 4, OMIT));
#undef THIS

#define THIS struct oci_manifest
TYPE(oci_manifest, "manifest",
	I64(schema_version, "schemaVersion", 1, 0),
	STRING(media_type, "mediaType", 2, OMIT),
	STRUCT(config, "config", 3, 0, oci_descriptor),
	LIST(layers, "layers", 4, 0, oci_descriptor),
	KVS(annotations, "annotations", 5, OMIT));
#undef THIS

#define THIS struct oci_layout
TYPE(oci_layout, "oci-layout",
	STRING(version, "imageLayoutVersion", 1, 0));
#undef THIS

#define THIS struct oci_config
TYPE(oci_config, "config",
	STRING(user, "User", 1, OMIT),
	SET(exposed_ports, "ExposedPorts", 2, OMIT),
	STRINGS(env, "Env", 3, OMIT),
	STRINGS(entrypoint, "Entrypoint", 4, OMIT),
	STRINGS(cmd, "Cmd", 5, OMIT),
	SET(volumes, "Volumes", 6, OMIT),
	STRING(working_dir, "WorkingDir", 7, OMIT),
	KVS(labels, "Labels", 8, OMIT),
	STRING(stop_signal, "StopSignal", 9, OMIT),
	PTR(healthcheck, "Healthcheck", 10, OMIT, healthcheck));
#undef THIS

#define THIS struct oci_rootfs
LOCAL_TYPE(oci_rootfs, "rootfs",
	STRING(type, "type", 1, 0),
	STRINGS(diff_ids, "diff_ids", 2, 0));
#undef THIS

#define THIS struct oci_image
TYPE(oci_image, "image",
	STRING(architecture, "architecture", 1, 0),
	STRING(variant, "variant", 2, OMIT),
	STRING(os, "os", 3, 0),
	STRING(author, "author", 4, OMIT),
	TIME(created, "created", 5, OMIT),
	STRUCT(config, "config", 6, 0, oci_config),
	STRUCT(rootfs, "rootfs", 7, 0, oci_rootfs),
	STRING(comment, "comment", 8, OMIT));
#undef THIS

#define THIS struct oci_step
LOCAL_TYPE(oci_step, "step",
	TIME(created, "created", 1, OMIT),
	STRING(created_by, "created_by", 2, OMIT),
	STRING(comment, "comment", 3, OMIT),
	BOOL(empty_layer, "empty_layer", 4, OMIT));
#undef THIS

#define THIS struct oci_past
TYPE(oci_past, "history",
	LIST(steps, "history", 1, OMIT, oci_step));
#undef THIS
/* clang-format on */

const char *
oci_architecture(void)
{
#if defined(__x86_64__)
	return "amd64";
#elif defined(__aarch64__)
	return "arm64";
#elif defined(__riscv)
	return "riscv64";
#else
	return "unknown";
#endif
}

/* Platforms a host runs besides its own architecture without a variant, the
 * best first, as in containerd. Higher variants of its own, such as amd64/v3,
 * need instructions that it may not have. */
static const struct {
	const char *host, *architecture, *variant;
} also_runs[] = {
	{ "amd64", "amd64", "v1" },   { "amd64", "386", "" },
	{ "arm64", "arm64", "v8" },   { "arm64", "arm64", "8" },
	{ "arm64", "arm64", "v8.0" }, { "arm64", "arm", "v8" },
	{ "arm64", "arm", "v7" },     { "arm64", "arm", "" },
	{ "arm64", "arm", "v6" },     { "arm64", "arm", "v5" },
};

unsigned
oci_platform_rank(const struct oci_platform *p, const char *architecture)
{
	const unsigned best = ARRAY_LEN(also_runs) + 2;
	const char *its;

	if (p == NULL)
		return 1;
	if (!str_eq(p->os, "linux"))
		return 0;
	its = arch_name(str_or(p->architecture, ""));
	if (str_eq(its, architecture) && str_empty(p->variant))
		return best;
	for (unsigned i = 0; i < ARRAY_LEN(also_runs); i++)
		if (str_eq(also_runs[i].host, architecture) &&
		    str_eq(also_runs[i].architecture, its) &&
		    str_eq(also_runs[i].variant, p->variant))
			return str_eq(its, architecture) ? best : best - 1 - i;
	return 0;
}

/* Old clients of Docker pushed configurations as octet-stream. */
bool
oci_is_config(const struct oci_descriptor *d)
{
	return str_empty(d->media_type) ||
	       str_eq(d->media_type, OCI_MEDIA_CONFIG) ||
	       str_eq(d->media_type, DOCKER_MEDIA_CONFIG) ||
	       str_eq(d->media_type, "application/octet-stream");
}

bool
oci_is_index(const struct oci_descriptor *d)
{
	return str_eq(d->media_type, OCI_MEDIA_INDEX) ||
	       str_eq(d->media_type, DOCKER_MEDIA_LIST);
}

bool
oci_is_image(const struct oci_descriptor *d)
{
	if (kvs_get(&d->annotations, ANNOTATION_REFERENCE) != NULL)
		return false;
	if (!str_empty(d->media_type) &&
	    !str_eq(d->media_type, OCI_MEDIA_MANIFEST) &&
	    !str_eq(d->media_type, DOCKER_MEDIA_MANIFEST))
		return false;
	return d->platform == NULL || !str_eq(d->platform->os, "unknown");
}
