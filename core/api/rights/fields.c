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
	CONTAINER "Secrets.Content",
	CONTAINER "Configs.Content",
	CONTAINER "Certs.Content",
	NULL,
};

/* These have the stack's name or its objects, so preview.c checks them. */
static const char *const of_a_preview[] = {
	"Name",
	"Labels",
	CONTAINER "Labels",
	CONTAINER "Mounts",
	CONTAINER "Secrets",
	CONTAINER "Configs",
	CONTAINER "Certs",
	"TaskTemplate.Networks",
	"EndpointSpec.Ports",
	"EndpointSpec.Routes",
	NULL,
};

bool
fields_have_label(const char *key)
{
	return str_eq(key, STACK_IMAGE_LABEL) ||
	       str_eq(key, LABEL_IMAGE_DIGEST);
}

/* ---- records, by their field tables -------------------------------------- */

static size_t
size_of(const struct field *f)
{
	static const size_t sizes[] = {
		[FIELD_STRING] = sizeof(const char *),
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
	for (uint32_t i = 0; i < spec->labels.count; i++)
		if (fields_have_label(spec->labels.v[i].key))
			ret.labels = kvs_with(&ret.labels, a,
					      spec->labels.v[i].key, NULL);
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
	return str_or(name_list_text(&names, a), "the kind of a secret's data");
}

const char *
fields_unlisted(const struct service_spec *from, const struct service_spec *to,
		struct arena *a)
{
	return differences(from, to, NULL, a);
}

const char *
fields_unlike_twin(const struct service_spec *twin,
		   const struct service_spec *to, struct arena *a)
{
	return differences(twin, to, of_a_preview, a);
}
