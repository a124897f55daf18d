/* unnamed.c - see unnamed.h. */
#include "core/protocol/volume/unnamed.h"

#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/model/text.h"
#include "core/protocol/stack.h"
#include "core/protocol/volume/untie.h"

#define WORD_CHARS "abcdefghijklmnopqrstuvwxyz0123456789_.-"
#define WORD_MAX 24
#define SERVICE_PART_MAX 150

bool
unnamed_may_last(const struct task *t)
{
	return t->job_iteration == NULL &&
	       (t->rescued_at != 0 ||
		behavior_has(&t->service_labels,
			     BEHAVIOR_KEEPS_ANONYMOUS_VOLUMES));
}

bool
unnamed_is_data(const struct mount *m)
{
	const struct driver *d = m->volume != NULL ? m->volume->driver : NULL;

	return m->type == MOUNT_VOLUME && str_empty(m->source) &&
	       !m->read_only && (d == NULL || d->options.count == 0) &&
	       str_starts(str_or(m->target, ""), "/") &&
	       strstr(m->target, "{{") == NULL;
}

bool
unnamed_is_ephemeral(const struct kvs *labels, const char *path)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct mount m = { .target = path };

	return untie_list_names(kvs_get(labels, LABEL_EPHEMERAL), &m, &a) ||
	       untie_names(labels, &m, &a);
}

static bool
is_within_ephemeral(const struct kvs *labels, const char *dir, struct arena *a)
{
	char *path = arena_printf(a, "%.*s", LAYER_PATH_MAX, dir), *slash;

	while (!unnamed_is_ephemeral(labels, path)) {
		slash = strrchr(path, '/');
		if (slash == NULL || slash == path)
			return false;
		*slash = '\0';
	}
	return true;
}

struct layer_sum
unnamed_unsaved_files(const struct task *t, const struct kvs *labels,
		      struct arena *a)
{
	struct layer_sum sum = { 0 };

	for (uint32_t i = 0;
	     i < t->status.layer.count && i < LAYER_DIRS_MAX &&
	     behavior_has(labels, BEHAVIOR_REPORTS_UNSAVED_FILES);
	     i++) {
		const struct layer_dir *d = &t->status.layer.v[i];
		const char *path = str_or(d->path, "/");

		if (is_within_ephemeral(labels, path, a))
			continue;
		sum.bytes += d->bytes;
		sum.files += d->files;
		strings_add(&sum.largest, a, path);
	}
	return sum;
}

/* Volumes on disks have these names, so the function must never change. */
const char *
unnamed_name(const struct expand_names *n, const char *path, struct arena *a)
{
	const char *key =
		arena_printf(a, "%s%s", str_or(n->unnamed_key, n->service_id),
			     str_or(path_clean(path, a), "/"));
	const char *word = strrchr(key, '/') + 1;
	const uint64_t hash = hash_add(HASH_BEGIN, key, strlen(key));

	return arena_printf(a, "%.*s.%s.%.*s-%08x", SERVICE_PART_MAX,
			    n->service_name, n->task_slot,
			    (int)min_u64(strspn(word, WORD_CHARS), WORD_MAX),
			    word, (unsigned)(hash ^ (hash >> 32)));
}

const char *
unnamed_key_of(const struct service *s)
{
	return str_or(s->unnamed_key, s->head.id);
}

const char *
unnamed_name_in(const struct service *s, const char *slot, const char *path,
		struct arena *a)
{
	const struct expand_names names = { .service_name = s->spec.name,
					    .task_slot = slot,
					    .unnamed_key = unnamed_key_of(s) };

	return unnamed_name(&names, path, a);
}

bool
unnamed_is_name_of(const char *name, const char *service, const char *key,
		   const char *path)
{
	owned(arena_fini) struct arena a = { 0 };
	struct expand_names names = { .service_name = service,
				      .unnamed_key = key };
	const size_t len = strnlen(service, SERVICE_PART_MAX);

	if (strncmp(name, service, len) != 0 || name[len] != '.')
		return false;
	names.task_slot =
		arena_strndup(&a, name + len + 1, strcspn(name + len + 1, "."));
	return str_eq(name, unnamed_name(&names, str_or(path, "/"), &a));
}

void
unnamed_name_mount(const struct expand_names *n, struct mount *m,
		   struct arena *a)
{
	if (unnamed_is_data(m) &&
	    !unnamed_is_ephemeral(&n->service_labels, m->target))
		m->source = unnamed_name(n, m->target, a);
}

const char *
unnamed_first_name(const struct service *s, const struct mount *m,
		   struct arena *a)
{
	return unnamed_is_data(m) &&
			       !unnamed_is_ephemeral(&s->spec.labels, m->target)
		       ? unnamed_name_in(s, "1", m->target, a)
		       : NULL;
}

const struct mount *
unnamed_mount_at(const struct container_spec *c, const char *path)
{
	owned(arena_fini) struct arena a = { 0 };

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (str_eq(path_clean(str_or(c->mounts.v[i].target, ""), &a),
			   path))
			return &c->mounts.v[i];
	return NULL;
}

/* A mount without a source at path itself hides that part on purpose. */
const struct mount *
unnamed_hidden_mount(const struct service_spec *s, const char *path)
{
	owned(arena_fini) struct arena a = { 0 };
	char *parent = arena_strdup(&a, path), *slash;
	const struct mount *m = NULL;

	if (unnamed_mount_at(s->task.container, path) != NULL ||
	    unnamed_is_ephemeral(&s->labels, path))
		return NULL;
	while (m == NULL && (slash = strrchr(parent, '/')) != NULL) {
		*slash = '\0';
		m = unnamed_mount_at(s->task.container, parent);
	}
	return m != NULL && !m->read_only && !str_empty(m->source) ? m : NULL;
}

const char *
unnamed_hidden_text(const struct service_spec *s, const char *path,
		    struct arena *a)
{
	const struct mount *m = unnamed_hidden_mount(s, path);

	if (m == NULL)
		return NULL;
	return arena_printf(a,
			    "the image of %s declares VOLUME %s, so the files "
			    "there are not in %s %s, which is mounted at %s",
			    str_or(s->name, "the service"), path,
			    m->type == MOUNT_BIND ? "folder" : "volume",
			    m->source, m->target);
}
