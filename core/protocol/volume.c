/* volume.c - see volume.h. */
#include "core/protocol/volume.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/fields.h"

#define ANONYMOUS_PREFIX_LEN 48 /* digits of the container's ID */

#define NULLS FIELD_NULL

/* clang-format off */
#define THIS struct volume
TYPE(volume, "Volume",
	STRING(created_at, "CreatedAt", 1, 0),
	STRING(driver, "Driver", 2, 0),
	KVS(labels, "Labels", 3, NULLS),
	STRING(mountpoint, "Mountpoint", 4, OMIT),
	STRING(name, "Name", 5, 0),
	KVS(options, "Options", 6, NULLS),
	STRING(scope, "Scope", 7, OMIT));
#undef THIS

#define THIS struct volume_body
TYPE(volume_body, "VolumeCreateRequest",
	STRING(name, "Name", 1, 0),
	STRING(driver, "Driver", 2, 0),
	KVS(options, "DriverOpts", 3, 0),
	KVS(labels, "Labels", 4, 0),
	LATER("ClusterVolumeSpec"));
#undef THIS
/* clang-format on */

#define ALNUM                                                                  \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"                 \
	"0123456789"

bool
volume_name_valid(const char *name)
{
	size_t len = strlen(name);

	return len >= 2 && len <= VOLUME_NAME_MAX && strspn(name, ALNUM) > 0 &&
	       strspn(name, ALNUM "_.-") == len;
}

void
volume_anonymous_name(const char *container_id, const char *target,
		      char ret[VOLUME_ID_LEN + 1])
{
	uint64_t h = hash_add(HASH_BEGIN, target, strlen(target));

	snprintf(ret, VOLUME_ID_LEN + 1, "%.*s%016llx", ANONYMOUS_PREFIX_LEN,
		 container_id, (unsigned long long)h);
}

void
volume_name_mount(const char *container_id, struct mount *m, struct arena *a)
{
	struct volume_options *o = arena_alloc(a, sizeof(*o));
	char name[VOLUME_ID_LEN + 1];

	if (m->volume != NULL)
		*o = *m->volume;
	o->labels = kvs_with(&o->labels, a, VOLUME_ANONYMOUS, "");
	volume_anonymous_name(container_id, str_or(m->target, ""), name);
	m->source = arena_strdup(a, name);
	m->volume = o;
}

int
volume_check_name(const char *name, struct err *e)
{
	if (volume_name_valid(name))
		return 0;
	if (strlen(name) == 1)
		return err_set(e, -EINVAL,
			       "volume name is too short, names should be at "
			       "least two alphanumeric characters");
	if (strlen(name) > VOLUME_NAME_MAX)
		return err_set(e, -EINVAL,
			       "volume name is longer than %d characters",
			       VOLUME_NAME_MAX);
	return err_set(e, -EINVAL,
		       "\"%s\" includes invalid characters for a local volume "
		       "name, only \"[a-zA-Z0-9][a-zA-Z0-9_.-]\" are allowed. "
		       "If you intended to pass a host directory, use absolute "
		       "path",
		       name);
}

int
volume_check_driver(const char *driver, struct err *e)
{
	if (str_empty(driver) || str_eq(driver, "local"))
		return 0;
	return err_set(e, -ENOENT,
		       "error looking up volume plugin %.255s: plugin "
		       "\"%.255s\" not found",
		       driver, driver);
}

int
volume_check_options(const struct kvs *options, struct err *e)
{
	static const char *const known[] = { "device", "o", "size", "type" };
	const char *size = kvs_get(options, "size");
	int64_t bytes;

	for (uint32_t i = 0; i < options->count; i++) {
		bool found = false;

		for (size_t k = 0; k < ARRAY_LEN(known); k++)
			found |= str_eq(options->v[i].key, known[k]);
		if (!found)
			return err_set(e, -EINVAL, "invalid option: \"%.80s\"",
				       options->v[i].key);
	}
	if (kvs_get(options, "device") == NULL &&
	    (kvs_get(options, "type") != NULL || kvs_get(options, "o") != NULL))
		return err_set(e, -EINVAL,
			       "missing required option: \"device\"");
	if (kvs_get(options, "type") == NULL &&
	    kvs_get(options, "device") != NULL)
		return err_set(e, -EINVAL, "missing required option: \"type\"");
	if (size != NULL && !size_parse(size, &bytes))
		return err_set(e, -EINVAL, "invalid size: '%.80s'", size);
	if (size != NULL && bytes > 0)
		return err_set(e, -EINVAL,
			       "quota size requested but no quota support");
	return 0;
}

bool
volume_options_equal(const struct kvs *x, const struct kvs *y)
{
	for (uint32_t i = 0; i < x->count && i < y->count; i++)
		if (!str_eq(x->v[i].key, y->v[i].key) ||
		    !str_eq(x->v[i].value, y->v[i].value))
			return false;
	return x->count == y->count;
}

bool
volume_is_anonymous(const char *name)
{
	return strspn(name, "0123456789abcdef") == VOLUME_ID_LEN &&
	       name[VOLUME_ID_LEN] == '\0';
}

bool
volume_is_anonymous_of(const char *name, const char *container_id)
{
	return volume_is_anonymous(name) && container_id != NULL &&
	       strncmp(name, container_id, ANONYMOUS_PREFIX_LEN) == 0;
}

bool
volume_type_is_shared(const char *type)
{
	static const char *const types[] = {
		"9p",
		"afs",
		"beegfs",
		"ceph",
		"cifs",
		"fuse.ceph-fuse",
		"fuse.gcsfuse",
		"fuse.glusterfs",
		"fuse.juicefs",
		"fuse.mfs",
		"fuse.rclone",
		"fuse.s3fs",
		"fuse.seaweedfs",
		"fuse.sshfs",
		"gfs2",
		"gpfs",
		"lustre",
		"nfs",
		"nfs4",
		"ocfs2",
		"smb3",
		"virtiofs",
	};

	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		if (str_eq(type, types[i]))
			return true;
	return false;
}

enum volume_kind
volume_kind_of(const struct kvs *options)
{
	const char *type = kvs_get(options, "type");

	if (volume_type_is_shared(type) || str_eq(type, "tmpfs") ||
	    str_eq(type, "ramfs"))
		return VOLUME_SHARED;
	return kvs_get(options, "device") != NULL ? VOLUME_DEVICE
						  : VOLUME_PLAIN;
}

uint64_t
volume_options_hash(const struct kvs *options)
{
	uint64_t h = HASH_BEGIN;

	for (uint32_t i = 0; i < options->count; i++) {
		const char *value = str_or(options->v[i].value, "");

		h = hash_add(h, options->v[i].key,
			     strlen(options->v[i].key) + 1);
		h = hash_add(h, value, strlen(value) + 1);
	}
	return options->count > 0 ? h : 0;
}
