/* tree.c - accesses values in JSON trees; see tree.h. */
#include "net/cli/tree.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/naming.h"
#include "net/cli/command.h"

/* Length of a name; paths are constants in the program. */
#define NAME_MAX_LEN 64

json_t *
tree_get(const json_t *tree, const char *path)
{
	char name[NAME_MAX_LEN];

	while (*path != '\0') {
		size_t len = strcspn(path, ".");

		if (len >= sizeof(name))
			return NULL;
		memcpy(name, path, len);
		name[len] = '\0';
		tree = json_object_get(tree, name);
		path += len + (path[len] == '.');
	}
	return json_is_null(tree) ? NULL : (json_t *)tree;
}

enum mode
tree_mode(const json_t *service)
{
	if (tree_get(service, "Spec.Mode.ReplicatedJob") != NULL)
		return MODE_REPLICATED_JOB;
	if (tree_get(service, "Spec.Mode.GlobalJob") != NULL)
		return MODE_GLOBAL_JOB;
	return tree_get(service, "Spec.Mode.Global") != NULL ? MODE_GLOBAL
							     : MODE_REPLICATED;
}

const char *
tree_pairs(struct arena *a, json_t *object)
{
	const char *key, *out = "";
	json_t *value;

	json_object_foreach(object, key, value)
	{
		out = arena_printf(a, "%s%s%s=%s", out, *out ? "," : "", key,
				   str_or(json_string_value(value), ""));
	}
	return out;
}

void
tree_set(json_t *tree, const char *path, json_t *v)
{
	char name[NAME_MAX_LEN];

	for (;;) {
		size_t len = strcspn(path, ".");
		json_t *next;

		check(len < sizeof(name));
		memcpy(name, path, len);
		name[len] = '\0';
		if (path[len] == '\0')
			break;
		next = json_object_get(tree, name);
		if (!json_is_object(next)) {
			next = json_object();
			json_object_set_new(tree, name, next);
		}
		tree = next;
		path += len + 1;
	}
	json_object_set_new(tree, name, v);
}

const char *
tree_str(const json_t *tree, const char *path)
{
	return str_or(json_string_value(tree_get(tree, path)), "");
}

int64_t
tree_i64(const json_t *tree, const char *path)
{
	return json_integer_value(tree_get(tree, path));
}

double
tree_float(const json_t *tree, const char *path)
{
	return json_number_value(tree_get(tree, path));
}

bool
tree_bool(const json_t *tree, const char *path)
{
	return json_is_true(tree_get(tree, path));
}

int64_t
tree_time(const json_t *tree, const char *path)
{
	int64_t ns = TIME_ZERO;

	/* Otherwise ns is unchanged. */
	(void)time_parse(tree_str(tree, path), &ns);
	return ns;
}

json_t **
tree_sorted(const json_t *array, size_t *ret_count,
	    int (*cmp)(const void *, const void *))
{
	size_t n = json_array_size(array);
	json_t **list = mem_new_array(n + 1, sizeof(*list));

	for (size_t i = 0; i < n; i++)
		list[i] = json_array_get(array, i);
	qsort(list, n, sizeof(*list), cmp);
	*ret_count = n;
	return list;
}

const char *
text_title(struct arena *a, const char *s)
{
	char *out = arena_strdup(a, s);

	if (*out >= 'a' && *out <= 'z')
		*out = (char)(*out - 'a' + 'A');
	return out;
}

const char *
text_image(struct arena *a, const char *image)
{
	struct image_ref ref;
	struct err e;

	if (image_ref_parse(image, a, &ref, &e) != 0 || str_empty(ref.tag))
		return image;
	return image_ref_familiar(&ref, a, false);
}

json_t *
tree_of_pairs(const struct strings *rows, struct arena *a)
{
	json_t *m = json_object();

	for (uint32_t i = 0; i < rows->count; i++) {
		size_t len = strcspn(rows->v[i], "=");
		const char *value = rows->v[i] + len;

		json_object_set_new(m, arena_strndup(a, rows->v[i], len),
				    json_string(*value ? value + 1 : ""));
	}
	return m;
}

/* Returns how many tasks of a job must complete. */
static int64_t
job_total(const json_t *service)
{
	if (tree_mode(service) == MODE_REPLICATED_JOB)
		return tree_i64(service,
				"Spec.Mode.ReplicatedJob.TotalCompletions");
	return tree_i64(service, "ServiceStatus.DesiredTasks") +
	       tree_i64(service, "ServiceStatus.CompletedTasks");
}

bool
tree_job_is_done(const json_t *service)
{
	return tree_i64(service, "ServiceStatus.CompletedTasks") >=
	       job_total(service);
}

static const char *
job_replicas(struct arena *a, const json_t *service)
{
	return arena_printf(
		a, "%lld/%lld (%lld/%lld completed)",
		(long long)tree_i64(service, "ServiceStatus.RunningTasks"),
		(long long)tree_i64(service, "ServiceStatus.DesiredTasks"),
		(long long)tree_i64(service, "ServiceStatus.CompletedTasks"),
		(long long)job_total(service));
}

const char *
text_replicas(struct arena *a, const json_t *service)
{
	int64_t per_node =
		tree_i64(service, "Spec.TaskTemplate.Placement.MaxReplicas");
	const char *text;

	if (tree_get(service, "StoppedAt") != NULL)
		return arena_printf(
			a, "%lld/%lld (stopped)",
			(long long)tree_i64(service,
					    "ServiceStatus.RunningTasks"),
			(long long)tree_i64(service,
					    "Spec.Mode.Replicated.Replicas"));
	switch (tree_mode(service)) {
	case MODE_REPLICATED_JOB:
	case MODE_GLOBAL_JOB:
		return job_replicas(a, service);
	case MODE_REPLICATED:
	case MODE_GLOBAL:
		break;
	}
	text = arena_printf(
		a, "%lld/%lld",
		(long long)tree_i64(service, "ServiceStatus.RunningTasks"),
		(long long)tree_i64(service, "ServiceStatus.DesiredTasks"));
	if (per_node > 0)
		text = arena_printf(a, "%s (max %lld per node)", text,
				    (long long)per_node);
	return text;
}

void
cli_put_warnings(struct cli *cli, const json_t *answer)
{
	const json_t *warning;
	size_t i;

	json_array_foreach(json_object_get(answer, "Warnings"), i, warning)
	{
		if (json_is_string(warning))
			fprintf(cli->err, "%s\n",
				cli_clean(&cli->arena,
					  json_string_value(warning)));
	}
}

struct opt_u64
tree_version(const json_t *object)
{
	return (struct opt_u64){ true,
				 (uint64_t)tree_i64(object, "Version.Index") };
}
