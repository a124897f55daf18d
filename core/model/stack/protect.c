/* protect.c - see protect.h. */
#include "core/model/stack/protect.h"

#include <ctype.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/model/text.h"

#define TAIL_SHOWN_MAX 60
#define HASH_LEN (sizeof("-00000000") - 1)
#define DOTS_MAX 8 /* in a name whose path is searched for */

NAMES(protect_level, "false", "true", "failover");

static const char *const suffixes[] = {
	[PATH_FOLDER] = ".dir", [PATH_FILE] = ".file"
};

enum protect_level
protect_level_of(const struct kvs *labels)
{
	const char *word = kvs_get(labels, LABEL_PROTECT);
	const int level =
		word != NULL ? enum_from_name(&protect_level_names, word) : 0;

	return level > 0 ? level : 0;
}

bool
protect_is_on(const struct kvs *labels)
{
	return protect_level_of(labels) >= PROTECT_ON &&
	       kvs_get(labels, LABEL_PREVIEW) == NULL;
}

struct kvs
protect_inherit(struct kvs own, const struct kvs *service, struct arena *a)
{
	if (protect_level_of(service) == 0 ||
	    kvs_get(service, LABEL_PREVIEW) != NULL)
		return own;
	own = kvs_with(&own, a, LABEL_PROTECT, kvs_get(service, LABEL_PROTECT));
	return kvs_with(&own, a, LABEL_PROTECT_STACK,
			kvs_get(service, STACK_LABEL));
}

/* ---- paths of the project ------------------------------------------------ */

/* A hash distinguishes "./db.data" from "./db/data". */
const char *
path_volume_name(const char *stack, const char *tail, enum path_kind kind,
		 struct arena *a)
{
	char *shown = arena_printf(a, "%.*s", TAIL_SHOWN_MAX,
				   *tail != '\0' ? tail + 1 : "project");
	bool is_exact = strlen(shown) + 1 == strlen(tail);

	for (char *at = shown; *at != '\0'; at++) {
		if (isalnum((unsigned char)*at) || *at == '-' || *at == '_')
			continue;
		is_exact &= *at == '/';
		*at = '.';
	}
	if (is_exact)
		return arena_printf(a, "%s_%s%s", stack, shown, suffixes[kind]);
	return arena_printf(
		a, "%s_%s-%08x%s", stack, shown,
		(unsigned)hash_mix(hash_add(HASH_BEGIN, tail, strlen(tail))),
		suffixes[kind]);
}

/* Returns "/db/data" for "db.data". A dot stays if its bit in dots is set. */
static const char *
tail_of(const char *shown, size_t len, unsigned dots, struct arena *a)
{
	char *tail = arena_printf(a, "/%.*s", (int)len, shown);

	for (char *at = tail; (at = strchr(at, '.')) != NULL; at++, dots >>= 1)
		*at = dots & 1 ? '.' : '/';
	return tail;
}

/* Each dot was a slash or a dot, and the hash tells which. */
const char *
path_volume_path(const char *stack, const char *name, struct arena *a)
{
	const enum path_kind kind = path_volume_kind(name);
	const char *shown;
	unsigned count = 0;
	size_t len;

	if (kind == 0 || !str_starts(name, arena_printf(a, "%s_", stack)))
		return NULL;
	shown = name + strlen(stack) + 1;
	len = strlen(shown) - strlen(suffixes[kind]);
	for (size_t i = 0; i < len; i++)
		count += shown[i] == '.';
	if (len <= HASH_LEN || shown[len - HASH_LEN] != '-' ||
	    strspn(shown + len - HASH_LEN + 1, "0123456789abcdef") <
		    HASH_LEN - 1)
		return arena_printf(a, ".%s", tail_of(shown, len, 0, a));
	if (str_eq(path_volume_name(stack, "", kind, a), name))
		return "./";
	for (unsigned dots = 1; count <= DOTS_MAX && dots >> count == 0;
	     dots++) {
		const char *tail = tail_of(shown, len - HASH_LEN, dots, a);

		if (str_eq(path_volume_name(stack, tail, kind, a), name))
			return arena_printf(a, ".%s", tail);
	}
	return NULL;
}

enum path_kind
path_volume_kind(const char *name)
{
	for (enum path_kind k = PATH_FOLDER; k <= PATH_FILE; k++)
		if (str_ends(str_or(name, ""), suffixes[k]))
			return k;
	return 0;
}

enum path_kind
path_volume_mounted(const struct mount *m)
{
	return m->type == MOUNT_VOLUME && m->volume != NULL &&
			       m->volume->no_copy && m->volume->driver == NULL
		       ? path_volume_kind(m->source)
		       : 0;
}

static const struct mount *
mount_at(const struct service_spec *s, const char *target, struct arena *a)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (str_eq(path_clean(str_or(c->mounts.v[i].target, ""), a),
			   target))
			return &c->mounts.v[i];
	return NULL;
}

/* Returns the folder of s for which the whole volume stands, or NULL. */
static const char *
folder_for(const struct mount *volume, const struct service_spec *s,
	   const struct mount *bind, struct arena *a)
{
	const char *home = kvs_get(&s->labels, LABEL_PROJECT_FOLDER);
	const char *stack = kvs_get(&s->labels, STACK_LABEL);
	const char *path = path_clean(str_or(bind->source, ""), a), *part;

	if (path_volume_mounted(volume) != PATH_FOLDER ||
	    bind->type != MOUNT_BIND || str_empty(home) || stack == NULL ||
	    path == NULL)
		return NULL;
	part = str_empty(volume->volume->subpath)
		       ? ""
		       : arena_printf(a, "/%s", volume->volume->subpath);
	if (!str_ends(path, part))
		return NULL;
	path = arena_strndup(a, path, strlen(path) - strlen(part));
	return path_is_within(path, home) &&
			       str_eq(path_volume_name(stack,
						       path + strlen(home),
						       PATH_FOLDER, a),
				      volume->source)
		       ? path
		       : NULL;
}

bool
path_volume_changes(const struct service_spec *from,
		    const struct service_spec *to, const char *target,
		    struct arena *a, struct path_change *ret)
{
	const struct mount *was = mount_at(from, target, a),
			   *is = mount_at(to, target, a);

	if (was == NULL || is == NULL)
		return false;
	*ret = was->type == MOUNT_BIND
		       ? (struct path_change){ folder_for(is, from, was, a),
					       is->source }
		       : (struct path_change){ was->source,
					       folder_for(was, to, is, a) };
	return ret->from != NULL && ret->to != NULL;
}
