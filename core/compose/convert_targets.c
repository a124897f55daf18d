/* convert_targets.c - the file systems in memory of a service, and paths in its
 * containers that two keys want. */
#include <string.h>

#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/model/short_mount.h"

/* A target with a template is not absolute yet. */
static const char *
clean(const struct convert *c, const char *path)
{
	return str_or(path_clean(path, c->a), path);
}

static struct mount *
mount_at(const struct convert *c, const struct container_spec *s,
	 const char *target)
{
	target = clean(c, target);
	for (uint32_t i = 0; i < s->mounts.count; i++)
		if (str_eq(clean(c, s->mounts.v[i].target), target))
			return &s->mounts.v[i];
	return NULL;
}

/* /run:size=64m,mode=1777 */
static int
add_tmpfs(const struct convert *c, const struct cursor *p, const char *text,
	  struct container_spec *s)
{
	size_t len = strcspn(text, ":");
	const char *options = text + len + (text[len] == ':');
	struct mount m, *same;
	struct err why;

	if (short_tmpfs_read(arena_strndup(c->a, text, len), options, c->a, &m,
			     &why) < 0)
		return cursor_fail(p, c->e, "%s", why.msg);
	if (*options == '\0')
		m.tmpfs = NULL;
	same = mount_at(c, s, m.target);
	if (same != NULL && same->type != MOUNT_TMPFS)
		return cursor_fail(p, c->e,
				   "%.80s is also the target of a volume: "
				   "remove one of them",
				   m.target);
	*(same != NULL ? same : convert_add_mount(c, s)) = m;
	return 0;
}

int
convert_tmpfs(const struct convert *c, const struct cursor *p,
	      struct container_spec *s)
{
	struct value v = { 0 };
	struct cursor at;
	int r = fill_value(p, "tmpfs", c->a, &at, &v, c->e);

	for (uint32_t i = 0; r >= 0 && i < v.texts.count; i++)
		r = add_tmpfs(c, &at, v.texts.v[i], s);
	if (r >= 0)
		r = fill_value(p, "shm_size", c->a, &at, &v, c->e);
	/* As in Docker, a mount of the file replaces the usual /dev/shm. */
	if (r <= 0 || mount_at(c, s, "/dev/shm") != NULL)
		return r < 0 ? r : 0;
	return add_tmpfs(
		c, &at,
		arena_printf(c->a, "/dev/shm:size=%lld", (long long)v.number),
		s);
}

/* ---- secrets and configs ------------------------------------------------- */

struct targets {
	const struct convert *c;
	const struct cursor *service;
	struct map users; /* what has each path: "a mount" */
};

/* folder is where a relative name starts. */
static int
take_target(struct targets *t, const struct content_ref *ref, const char *key,
	    const char *folder)
{
	const char *name = ref->file != NULL ? str_or(ref->file->name, "") : "";
	struct arena *a = t->c->a;
	const char *path, *other;
	struct cursor at;

	if (*name == '\0')
		return 0;
	path = path_clean(
		arena_printf(a, "%s/%s", *name == '/' ? "" : folder, name), a);
	other = map_put(&t->users, path, arena_strdup(a, ref->name));
	if (other == NULL)
		return 0;
	return cursor_fail(
		fill_get(t->service, key, &at) ? &at : t->service, t->c->e,
		"%.80s is the target of both %.80s and %.80s: remove "
		"one of them",
		path, other, ref->name);
}

int
convert_check_targets(const struct convert *c, const struct cursor *p,
		      const struct container_spec *s)
{
	struct targets t = { .c = c, .service = p };
	char mount[] = "a mount";
	int r = 0;

	map_init(&t.users, 0);
	for (uint32_t i = 0; i < s->mounts.count; i++)
		map_put(&t.users, clean(c, s->mounts.v[i].target), mount);
	for (uint32_t i = 0; r == 0 && i < s->secrets.count; i++)
		r = take_target(&t, &s->secrets.v[i], "secrets",
				"/run/secrets");
	for (uint32_t i = 0; r == 0 && i < s->configs.count; i++)
		r = take_target(&t, &s->configs.v[i], "configs", "");
	map_fini(&t.users);
	return r;
}
