/* convert_mounts.c - the mounts of a service: its key "volumes". */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/compose/path.h"
#include "core/compose/value.h"
#include "core/codec/strings.h"
#include "core/protocol/overview.h"
#include "core/protocol/volume.h"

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
				   "\"%.80s\" is not a valid mount: write "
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
			   "\"recursive\" must be one of: enabled, disabled, "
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
	if (m->volume->driver != NULL &&
	    volume_check_driver(m->volume->driver->name, c->e) < 0)
		return cursor_fail(
			&s.place, c->e,
			"swarm does not support volume plugins such as %.80s: "
			"for a volume on a file server, remove \"driver\" and "
			"set type, o and device in \"driver_opts\"; see "
			"swarm-volume(8)",
			m->volume->driver->name);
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
	    !convert_has_at(c, p, BEHAVIOR_CREATES_BIND_SOURCES))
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
		return cursor_fail(
			p, c->e,
			"%s options cannot be used with a mount of type %s",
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
			   "\"%.80s\" is not an absolute path in the "
			   "container: write SOURCE:/TARGET",
			   m->target);
}

struct mount *
convert_add_mount(const struct convert *c, struct container_spec *s)
{
	return array_push(&s->mounts, c->a);
}

int
convert_mounts(const struct convert *c, const struct cursor *p,
	       struct container_spec *ret)
{
	struct cursor all;
	uint32_t count = fill_get(p, "volumes", &all) ? cursor_count(&all) : 0;

	for (uint32_t i = 0; i < count; i++) {
		struct cursor one = cursor_at(&all, i);
		struct mount *m = convert_add_mount(c, ret);

		if ((one.d->kind == DOC_MAP
			     ? long_mount(c, &one, m)
			     : convert_short_mount(c, &one, m)) < 0 ||
		    check_target(c, &one, m) < 0 || use_source(c, &one, m) < 0)
			return -EINVAL;
	}
	return convert_tmpfs(c, p, ret);
}
