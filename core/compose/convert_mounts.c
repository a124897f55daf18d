/* convert_mounts.c - the mounts of a service: volumes, tmpfs and shm_size. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/compose/path.h"
#include "core/compose/value.h"
#include "core/codec/strings.h"
#include "core/protocol/overview.h"

static const char *const propagations[] = { "private", "rprivate", "shared",
					    "rshared", "slave",	   "rslave" };

static bool
is_path(const char *source)
{
	return source[0] == '.' || source[0] == '/' || source[0] == '~';
}

/* ---- short form: [SOURCE:]TARGET[:OPTION,...] ---------------------------- */

/* Unknown options are ignored, as by Docker. */
static void
read_option(const struct convert *c, const char *option, struct mount *m)
{
	if (str_eq(option, "ro"))
		m->read_only = true;
	if (str_eq(option, "nocopy")) {
		m->volume = arena_alloc(c->a, sizeof(*m->volume));
		m->volume->no_copy = true;
	}
	for (size_t i = 0; i < ARRAY_LEN(propagations); i++)
		if (str_eq(option, propagations[i])) {
			m->bind = arena_alloc(c->a, sizeof(*m->bind));
			m->bind->propagation = propagations[i];
		}
}

static void
read_options(const struct convert *c, const char *s, struct mount *m)
{
	while (*s != '\0') {
		size_t len = strcspn(s, ",");

		read_option(c, arena_strndup(c->a, s, len), m);
		s += len + (s[len] == ',');
	}
}

int
convert_short_mount(const struct convert *c, const struct cursor *p,
		    struct mount *m)
{
	const char *s = scalar_text(p->d), *target = strchr(s, ':'), *options;

	m->type = MOUNT_VOLUME;
	if (target == NULL) {
		m->target = s;
		return 0;
	}
	m->source = arena_strndup(c->a, s, (size_t)(target - s));
	options = strchr(++target, ':');
	m->target = options == NULL ? target
				    : arena_strndup(c->a, target,
						    (size_t)(options - target));
	if (str_empty(m->source) || str_empty(m->target) ||
	    (options != NULL && strchr(options + 1, ':') != NULL))
		return cursor_fail(p, c->e,
				   "\"%.80s\" is no mount: write "
				   "SOURCE:TARGET, or SOURCE:TARGET:ro",
				   s);
	if (options != NULL)
		read_options(c, options + 1, m);
	if (is_path(m->source))
		m->type = MOUNT_BIND;
	return 0;
}

/* ---- long form ----------------------------------------------------------- */

static int
read_recursive(const struct convert *c, const struct cursor *p, struct mount *m)
{
	const char *s =
		scalar_text(doc_get(doc_get(p->d, "bind"), "recursive"));

	if (s == NULL || str_eq(s, "enabled"))
		return 0;
	m->bind->non_recursive = str_eq(s, "disabled");
	m->bind->read_only_non_recursive = str_eq(s, "writable");
	m->bind->read_only_force_recursive = str_eq(s, "readonly");
	if (m->bind->non_recursive || m->bind->read_only_non_recursive ||
	    m->bind->read_only_force_recursive)
		return 0;
	return cursor_fail(p, c->e,
			   "\"recursive\" is none of: enabled, disabled, "
			   "writable, readonly");
}

static int
long_mount(const struct convert *c, const struct cursor *p, struct mount *m)
{
	if (fill_part(p, c->a, m, &container_spec_type, "Mounts", c->e) < 0 ||
	    read_recursive(c, p, m) < 0)
		return -EINVAL;
	m->source = scalar_text(doc_get(p->d, "source"));
	if (m->type == 0)
		m->type = !str_empty(m->source) && is_path(m->source)
				  ? MOUNT_BIND
				  : MOUNT_VOLUME;
	if (str_empty(m->target))
		return cursor_fail(p, c->e, "a mount has no \"target\"");
	return 0;
}

/* ---- both ---------------------------------------------------------------- */

static int
use_volume(const struct convert *c, const struct cursor *p, struct mount *m)
{
	struct kvs own = { 0 };
	struct shared s;

	if (str_empty(m->source))
		return 0; /* anonymous */
	if (convert_find(c, "volumes", m->source, p, &s) < 0)
		return -EINVAL;
	m->source = s.name;
	if (m->volume == NULL)
		m->volume = arena_alloc(c->a, sizeof(*m->volume));
	if (s.external) {
		strings_add(&c->stack->external_volumes, c->a, s.name);
		return 0;
	}
	own = m->volume->labels;
	if (fill_part(&s.place, c->a, m, &container_spec_type, "Mounts", c->e) <
	    0)
		return -EINVAL;
	for (uint32_t i = 0; i < own.count; i++)
		m->volume->labels = kvs_with(&m->volume->labels, c->a,
					     own.v[i].key, own.v[i].value);
	convert_label(c, &m->volume->labels);
	return 0;
}

static int
use_path(const struct convert *c, const struct cursor *p, struct mount *m)
{
	if (str_empty(m->source))
		return cursor_fail(p, c->e, "a bind mount has no \"source\"");
	m->source = compose_path(compose_folder(c->in, c->a), c->in->home,
				 m->source, c->a);
	if (doc_get(doc_get(p->d, "bind"), "create_host_path") != NULL ||
	    path_is_given(m->source) ||
	    !convert_as_compose(c, p, DIFFERENCE_BIND_SOURCE))
		return 0;
	if (m->bind == NULL)
		m->bind = arena_alloc(c->a, sizeof(*m->bind));
	m->bind->create_mountpoint = true;
	return 0;
}

static int
use_source(const struct convert *c, const struct cursor *p, struct mount *m)
{
	const char *kind = NULL;

	if (m->bind != NULL && m->type != MOUNT_BIND)
		kind = "bind";
	if (m->volume != NULL && m->type != MOUNT_VOLUME)
		kind = "volume";
	if (m->tmpfs != NULL && m->type != MOUNT_TMPFS)
		kind = "tmpfs";
	if (kind != NULL)
		return cursor_fail(p, c->e,
				   "options of a %s do not fit a mount of type "
				   "%s",
				   kind, enum_name(&mount_type_names, m->type));
	if (m->type == MOUNT_VOLUME)
		return use_volume(c, p, m);
	return m->type == MOUNT_BIND ? use_path(c, p, m) : 0;
}

/* A template may give an absolute path on the node. */
static int
check_target(const struct convert *c, const struct cursor *p,
	     const struct mount *m)
{
	if (m->target[0] == '/' || str_starts(m->target, "{{"))
		return 0;
	return cursor_fail(p, c->e,
			   "\"%.80s\" is no absolute path in the container: "
			   "write SOURCE:/TARGET",
			   m->target);
}

static struct mount *
add(const struct convert *c, struct container_spec *s)
{
	struct mount *v = arena_array(c->a, s->mounts.count + 1, sizeof(*v));

	if (s->mounts.count > 0)
		memcpy(v, s->mounts.v, s->mounts.count * sizeof(*v));
	s->mounts.v = v;
	return &v[s->mounts.count++];
}

/* ---- tmpfs and shm_size: Docker's stacks ignore them --------------------- */

/* /run:size=64m,mode=1777 */
static int
tmpfs_mount(const struct convert *c, const struct cursor *p, const char *s,
	    struct container_spec *ret)
{
	size_t len = strcspn(s, ":");
	struct mount *m = add(c, ret);

	m->type = MOUNT_TMPFS;
	m->target = arena_strndup(c->a, s, len);
	s += len + (s[len] == ':');
	while (*s != '\0') {
		struct doc d = { .kind = DOC_STRING };
		struct value v;
		const char *option;

		len = strcspn(s, ",");
		option = arena_strndup(c->a, s, len);
		s += len + (s[len] == ',');
		if (m->tmpfs == NULL)
			m->tmpfs = arena_alloc(c->a, sizeof(*m->tmpfs));
		d.text = strchr(option, '=') ? strchr(option, '=') + 1 : "";
		if (str_eq(option, "ro"))
			m->read_only = true;
		else if (str_starts(option, "size=") &&
			 value_read(KEY_BYTES, &d, c->a, &v, c->e) == 0)
			m->tmpfs->size_bytes = v.number;
		else if (str_starts(option, "mode=") &&
			 value_read(KEY_MODE, &d, c->a, &v, c->e) == 0)
			m->tmpfs->mode = (uint64_t)v.number;
		else
			return cursor_fail(p, c->e,
					   "\"%.80s\" is no option of a tmpfs: "
					   "it has size, mode and ro",
					   option);
	}
	return 0;
}

static int
memory_mounts(const struct convert *c, const struct cursor *p,
	      struct container_spec *ret)
{
	struct value v;
	struct cursor at;

	if (fill_get(p, "tmpfs", &at)) {
		if (value_read(KEY_TEXTS, at.d, c->a, &v, c->e) < 0)
			return -EINVAL;
		for (uint32_t i = 0; i < v.texts.count; i++)
			if (tmpfs_mount(c, &at, v.texts.v[i], ret) < 0)
				return -EINVAL;
	}
	if (fill_get(p, "shm_size", &at)) {
		if (value_read(KEY_BYTES, at.d, c->a, &v, c->e) < 0)
			return -EINVAL;
		return tmpfs_mount(c, &at,
				   arena_printf(c->a, "/dev/shm:size=%lld",
						(long long)v.number),
				   ret);
	}
	return 0;
}

int
convert_mounts(const struct convert *c, const struct cursor *p,
	       struct container_spec *ret)
{
	struct cursor all;
	uint32_t count = fill_get(p, "volumes", &all) ? cursor_count(&all) : 0;

	for (uint32_t i = 0; i < count; i++) {
		struct cursor one = cursor_at(&all, i);
		struct mount *m = add(c, ret);

		if ((one.d->kind == DOC_MAP
			     ? long_mount(c, &one, m)
			     : convert_short_mount(c, &one, m)) < 0 ||
		    check_target(c, &one, m) < 0 || use_source(c, &one, m) < 0)
			return -EINVAL;
	}
	return memory_mounts(c, p, ret);
}
