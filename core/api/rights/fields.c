/* fields.c - the fields of a service that a deployer may change. They are
 * cleared in copies of both specs, and the rest must be equal. */
#include <stdlib.h>
#include <string.h>

#include "core/api/rights/rights_impl.h"
#include "core/base/check.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/protocol/diff.h"
#include "core/model/secret_data.h"
#include "core/protocol/volume/seed.h"

#define CONTAINER "TaskTemplate.ContainerSpec."
#define RESOURCES "TaskTemplate.Resources."

static const char *const listed[] = {
	CONTAINER "Image",
	"TaskTemplate.Placement.Platforms", /* they follow from the image */
	CONTAINER "Command",
	CONTAINER "Args",
	CONTAINER "Env",
	CONTAINER "Healthcheck",
	"Mode.Replicated.Replicas",
	"Mode.ReplicatedJob.MaxConcurrent",
	"Mode.ReplicatedJob.TotalCompletions",
	RESOURCES "Limits",
	RESOURCES "Reservations.NanoCPUs",
	RESOURCES "Reservations.MemoryBytes",
	RESOURCES "SwapBytes",
	CONTAINER "HostConfig.CpuShares",
	CONTAINER "HostConfig.CpuPeriod",
	CONTAINER "HostConfig.CpuQuota",
	CONTAINER "HostConfig.MemoryReservation",
	"UpdateConfig",
	"RollbackConfig",
	"TaskTemplate.ForceUpdate",
	CONTAINER "Secrets", /* contents.c checks which */
	CONTAINER "Configs",
	CONTAINER "Certs.Content",
	CONTAINER "Isolated", /* the leader decides it */
	NULL,
};

/* These have the stack's name or its objects, so preview.c checks them. */
static const char *const of_a_preview[] = {
	"Name",
	"Labels",
	CONTAINER "Labels",
	CONTAINER "Mounts",
	CONTAINER "Certs",
	"TaskTemplate.Networks",
	"EndpointSpec.Ports",
	"EndpointSpec.Routes",
	NULL,
};

/* A command or "stack run" sets these, or one_off.c checks them. */
static const char *const of_a_one_off[] = {
	CONTAINER "Labels",
	CONTAINER "Mounts",
	CONTAINER "User",
	CONTAINER "Dir",
	CONTAINER "TTY",
	CONTAINER "OpenStdin",
	CONTAINER "StopGracePeriod",
	CONTAINER "StopSignal",
	"TaskTemplate.Networks",
	"TaskTemplate.RestartPolicy",
	"TaskTemplate.Placement.MaxReplicas",
	NULL,
};

/* Beginnings of our labels, and of those by which a proxy or another program
 * with the API's socket would act for the deployer. */
static const char *const guarded[] = {
	"swarm",
	"com.docker.",
	"traefik",
	"caddy",
	"com.df.",
	"com.github.nginx-proxy.",
	"easyhaproxy.",
	"ofelia.",
	"chadburn.",
	"docker-volume-backup.",
	"com.centurylinklabs.",
	"prometheus",
	"io.portainer.",
};

bool
fields_have_label(const char *key)
{
	owned(arena_fini) struct arena a = { 0 };

	if (str_eq(key, STACK_IMAGE_LABEL) || str_eq(key, LABEL_IMAGE_DIGEST) ||
	    str_eq(key, LABEL_FILES))
		return true;
	for (size_t i = 0; i < ARRAY_LEN(guarded); i++)
		if (str_cmp_nocase(
			    arena_strndup(&a, key,
					  strnlen(key, strlen(guarded[i]))),
			    guarded[i]) == 0)
			return false;
	return true;
}

/* ---- records, by their field tables -------------------------------------- */

static size_t
size_of(const struct field *f)
{
	static const size_t sizes[] = {
		[FIELD_STRING] = sizeof(const char *),
		[FIELD_BOOL] = sizeof(bool),
		[FIELD_I64] = sizeof(int64_t),
		[FIELD_U64] = sizeof(uint64_t),
		[FIELD_OPT_I64] = sizeof(struct opt_i64),
		[FIELD_OPT_U64] = sizeof(struct opt_u64),
		[FIELD_STRINGS] = sizeof(struct strings),
		[FIELD_KVS] = sizeof(struct kvs),
		[FIELD_PTR] = sizeof(void *),
		[FIELD_LIST] = sizeof(LIST_OF(char)),
	};

	check(f->kind < ARRAY_LEN(sizes) && sizes[f->kind] != 0);
	return sizes[f->kind];
}

static void
clear(const struct type *t, char *record, const char *path)
{
	const size_t len = strcspn(path, ".");
	const struct field *f = t->fields;
	LIST_OF(char) inner = { .count = 1 };

	for (; strlen(f->name) != len || memcmp(f->name, path, len) != 0; f++)
		check(f + 1 < t->fields + t->field_count);
	if (path[len] == '\0') {
		memset(record + f->offset, 0, size_of(f));
		return;
	}
	if (f->kind == FIELD_STRUCT)
		inner.v = record + f->offset;
	else
		memcpy(&inner, record + f->offset, size_of(f));
	for (uint32_t i = 0; inner.v != NULL && i < inner.count; i++)
		clear(f->type, inner.v + i * f->type->size, path + len + 1);
}

/* Clients differ in which empty blocks they send. */
static void
drop_empty_blocks(const struct type *t, char *record, struct arena *a)
{
	for (uint32_t i = 0; i < t->field_count; i++) {
		const struct field *f = &t->fields[i];
		char **block = (char **)(void *)(record + f->offset);

		if (f->kind == FIELD_STRUCT)
			drop_empty_blocks(f->type, record + f->offset, a);
		if (f->kind != FIELD_PTR || *block == NULL)
			continue;
		drop_empty_blocks(f->type, *block, a);
		if (model_equal(f->type, *block, arena_alloc(a, f->type->size)))
			*block = NULL;
	}
}

/* ---- specs --------------------------------------------------------------- */

static int
by_target(const void *x, const void *y)
{
	return strcmp(str_or(((const struct mount *)x)->target, ""),
		      str_or(((const struct mount *)y)->target, ""));
}

static struct kvs
guarded_labels(const struct kvs *all, struct arena *a)
{
	struct kvs ret = { 0 };

	for (uint32_t i = 0; i < all->count; i++)
		if (!fields_have_label(all->v[i].key))
			*array_push(&ret, a) = all->v[i];
	return ret;
}

/* Docker's client sorts the mounts whenever it updates a service. */
static struct service_spec
rest_of(const struct service_spec *spec, const char *const *more,
	struct arena *a)
{
	struct container_spec *c;
	struct service_spec ret;

	service_spec_with_defaults(spec, a, &ret);
	c = ret.task.container;
	if (c != NULL && c->mounts.count > 1)
		qsort(c->mounts.v, c->mounts.count, sizeof(*c->mounts.v),
		      by_target);
	ret.labels = guarded_labels(&spec->labels, a);
	if (c != NULL)
		c->labels = guarded_labels(&c->labels, a);
	for (const char *const *path = listed; *path != NULL; path++)
		clear(&service_spec_type, (char *)&ret, *path);
	for (; more != NULL && *more != NULL; more++)
		clear(&service_spec_type, (char *)&ret, *more);
	drop_empty_blocks(&service_spec_type, (char *)&ret, a);
	return ret;
}

/* "TaskTemplate.ContainerSpec.Mounts[/data].Source" gives "Mounts[/data]". */
static const char *
short_name(const char *path, struct arena *a)
{
	const char *end;

	if (str_starts(path, CONTAINER) &&
	    !str_starts(path, CONTAINER "Labels"))
		path += strlen(CONTAINER);
	end = strchr(path, ']');
	return end != NULL ? arena_strndup(a, path, (size_t)(end - path) + 1)
			   : path;
}

static const char *
differences(const struct service_spec *from, const struct service_spec *to,
	    const char *const *more, struct arena *a)
{
	struct service_spec x = rest_of(from, more, a),
			    y = rest_of(to, more, a);
	struct name_list names = { 0 };
	const char *last = NULL;
	struct diff d = { 0 };

	if (mode_of(from) != mode_of(to))
		return "Mode";
	if (endpoint_spec_same(x.endpoint, y.endpoint) && x.endpoint != NULL &&
	    y.endpoint != NULL)
		y.endpoint->ports = x.endpoint->ports;
	if (model_equal(&service_spec_type, &x, &y))
		return NULL;
	diff_records(&service_spec_type, &x, &y, a, &d);
	for (uint32_t i = 0; i < d.count; i++) {
		const char *name = short_name(d.v[i].path, a);

		if (!str_eq(name, last))
			name_list_add(&names, a, name);
		last = name;
	}
	return str_or(name_list_text(&names, a), "the type of a secret's data");
}

static bool
has_file_at(const struct container_spec *c, const char *path)
{
	for (uint32_t i = 0; i < c->secrets.count; i++)
		if (c->secrets.v[i].file != NULL &&
		    str_eq(c->secrets.v[i].file->name, path))
			return true;
	return false;
}

/* A file of the project is a bind mount if it is deployed on its host, and
 * travels as a copy otherwise. Returns from without the mounts that to copies.
 */
static struct service_spec
without_copied(const struct service_spec *from, const struct service_spec *to,
	       struct arena *a)
{
	static const char *const labels[] = { LABEL_PROJECT_FOLDER,
					      LABEL_PROJECT_NODE,
					      LABEL_PROJECT_PATHS };
	struct service_spec ret;
	struct container_spec *c;
	bool has_binds = false;
	uint32_t kept = 0;

	model_copy(&service_spec_type, from, a, &ret);
	c = ret.task.container;
	if (c == NULL || to->task.container == NULL)
		return ret;
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount m = c->mounts.v[i];

		if (m.type == MOUNT_BIND && m.read_only &&
		    !str_ends(m.source, ".sock") &&
		    has_file_at(to->task.container, m.target) &&
		    !has_file_at(c, m.target))
			continue;
		has_binds |= m.type == MOUNT_BIND;
		c->mounts.v[kept++] = m;
	}
	c->mounts.count = kept;
	for (size_t i = 0; !has_binds && i < ARRAY_LEN(labels); i++)
		if (kvs_get(&to->labels, labels[i]) == NULL)
			ret.labels = kvs_with(&ret.labels, a, labels[i], NULL);
	return ret;
}

const char *
fields_unlisted(const struct service_spec *from, const struct service_spec *to,
		struct arena *a)
{
	const struct service_spec was = without_copied(from, to, a);

	return differences(&was, to, NULL, a);
}

const char *
fields_unlike_sibling(const struct task_spec *sibling,
		      const struct task_spec *to, struct arena *a)
{
	struct service_spec x = { .task = *sibling };
	struct container_spec c = *sibling->container;

	c.init = to->container->init;
	x.task.container = &c;
	return differences(&x, &(struct service_spec){ .task = *to },
			   of_a_one_off, a);
}

const char *
fields_unlike_twin(const struct service_spec *twin,
		   const struct service_spec *to, struct arena *a)
{
	return differences(twin, to, of_a_preview, a);
}
