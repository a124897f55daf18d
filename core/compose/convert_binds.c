/*
 * convert_binds.c - the bind mounts whose source lies in the project's folder.
 *
 * A project has a home: the node and the folder of its first deployment, which
 * labels of its services record. Paths that a service writes to stay there,
 * from wherever the stack is deployed later. A path that is only read travels
 * as a parcel if its tasks may run on another host than the client's.
 */
#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/convert_impl.h"
#include "core/compose/path.h"
#include "core/model/naming.h"
#include "core/protocol/volume/protection.h"
#include "core/protocol/volume/untie.h"

/* Of all parcels: they are a part of the stack's one transaction. */
#define TRAVEL_BYTES_MAX (2U << 20)
/* A parcel's name has so much of the stack's name, and of the file's. */
#define NAME_PART_MAX 22

struct project {
	struct convert *c;
	struct site site;
	bool as_compose;
	const char *folder; /* on the client */
	const char *home_folder, *home_node;
	struct strings written; /* paths that a service writes to */
	size_t travel_bytes;
};

/* One mount of one service. */
struct bind {
	struct cursor place;
	struct service_spec *s;
	const struct service_spec *old; /* as it is deployed; or NULL */
	struct mount *m;
	const char *path;  /* on the client, clean */
	const char *below; /* the part below the folder: "/data" */
};

/* Returns the clean source of a bind mount, or else NULL. */
static const char *
path_of(const struct mount *m, struct arena *a)
{
	return m->type == MOUNT_BIND && strstr(m->source, "{{") == NULL
		       ? path_clean(m->source, a)
		       : NULL;
}

/* Returns whether s mounts a path of the folder; if written, writable. */
static bool
mounts_within(const struct service_spec *s, const char *folder, bool written,
	      struct arena *a)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++) {
		const char *path = path_of(&c->mounts.v[i], a);

		if (path != NULL && path_is_within(path, folder) &&
		    !(written && c->mounts.v[i].read_only))
			return true;
	}
	return false;
}

static bool
has_mount(const struct service_spec *s, enum mount_type type)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (c->mounts.v[i].type == (int)type &&
		    !str_empty(c->mounts.v[i].source))
			return true;
	return false;
}

static bool
has_standby(const struct service_spec *s)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (c->mounts.v[i].volume != NULL &&
		    protection_of(&c->mounts.v[i].volume->labels).standbys > 0)
			return true;
	return false;
}

static bool
is_written(const struct project *p, const char *path)
{
	for (uint32_t i = 0; i < p->written.count; i++)
		if (path_is_within(path, p->written.v[i]) ||
		    path_is_within(p->written.v[i], path))
			return true;
	return false;
}

/* ---- the home ------------------------------------------------------------ */

static bool
is_on_home_node(const struct project *p)
{
	return !str_empty(p->site.node_id) &&
	       str_eq(p->site.node_id, p->home_node);
}

static bool
is_at_home(const struct project *p)
{
	return is_on_home_node(p) && str_eq(p->folder, p->home_folder);
}

/* On its node, the home follows a folder that was renamed, or that has no data
 * to stay with. */
static void
find_home(struct project *p)
{
	bool has_data = false;

	for (uint32_t i = 0; i < p->site.deployed.count; i++) {
		const struct service_spec *s = &p->site.deployed.v[i].spec;
		const char *folder = kvs_get(&s->labels, LABEL_PROJECT_FOLDER);

		if (str_empty(folder) || has_data)
			continue;
		p->home_folder = folder;
		p->home_node = kvs_get(&s->labels, LABEL_PROJECT_NODE);
		has_data = mounts_within(s, folder, true, p->c->a);
	}
	if (p->home_folder == NULL || (str_empty(p->home_node) && !has_data) ||
	    (is_on_home_node(p) &&
	     (!has_data || p->site.look(p->home_folder) == SIGHT_MISSING))) {
		p->home_folder = p->folder;
		p->home_node = p->site.node_id;
	}
}

/* Returns the deployed bind mount with this source and target, or NULL. */
static const struct mount *
old_mount(const struct bind *b)
{
	const struct container_spec *c = b->old ? b->old->task.container : NULL;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].source, b->m->source) &&
		    str_eq(c->mounts.v[i].target, b->m->target))
			return &c->mounts.v[i];
	return NULL;
}

/* A path that has files on the client is never made as an empty folder. A
 * service that runs keeps what it has, or its first files would replace it. */
static void
require(const struct bind *b)
{
	const struct mount *old = old_mount(b);

	if (b->m->bind != NULL &&
	    (old == NULL || old->bind == NULL || !old->bind->create_mountpoint))
		b->m->bind->create_mountpoint = false;
}

/* why: the reason that it does not travel. */
static int
use_home(struct project *p, const struct bind *b, const char *why)
{
	struct convert *c = p->c;
	enum sight sight = p->site.look(b->path);
	bool is_data = is_written(p, b->path);

	if (is_data || !is_on_home_node(p))
		b->m->source =
			arena_printf(c->a, "%s%s", p->home_folder, b->below);
	if (sight < SIGHT_FILLED)
		return 0;
	require(b);
	if (is_on_home_node(p) && is_data && !is_at_home(p))
		return cursor_fail(&b->place, c->e,
				   "%s has files, but the stack keeps its data "
				   "in %s: deploy from there, or rename that "
				   "folder to go on with this one",
				   b->path, p->home_folder);
	if (!is_on_home_node(p) && sight != SIGHT_SHARED)
		convert_notice(c, &b->place,
			       ".%s stays on this computer, because %s; the "
			       "service needs %s on its node",
			       b->below, why, b->m->source);
	return 0;
}

/* ---- parcels ------------------------------------------------------------- */

/* "shop_nginx.conf-1a2b3c4d" */
static const char *
parcel_name(const struct project *p, const struct bind *b)
{
	const char *stack = p->c->stack->name, *last = strrchr(b->below, '/');
	uint64_t h = hash_add(HASH_BEGIN, stack, strlen(stack) + 1);
	char *name = arena_printf(
		p->c->a, "%.*s_%.*s-%08x", NAME_PART_MAX, stack, NAME_PART_MAX,
		last != NULL ? last + 1 : "project",
		(unsigned)hash_mix(hash_add(h, b->below, strlen(b->below))));

	for (char *at = name; *at != '\0'; at++)
		if (!isalnum((unsigned char)*at) && strchr("-_.", *at) == NULL)
			*at = '-';
	return name;
}

static bool
has_travelled(const struct project *p, const struct bind *b)
{
	const struct container_spec *c = b->old ? b->old->task.container : NULL;

	for (uint32_t i = 0; c != NULL && i < c->secrets.count; i++)
		if (str_eq(c->secrets.v[i].name, parcel_name(p, b)))
			return true;
	return false;
}

/* Returns whether a task may run where the client's files are not. A deployed
 * service may have its volumes there. */
static bool
may_run_elsewhere(const struct project *p, const struct bind *b)
{
	const struct placement *where = b->s->task.placement;
	bool several = mode_is_per_node(mode_of(b->s)) ||
		       service_replicas(b->s) > 1 || has_standby(b->s);

	if (!is_on_home_node(p))
		return true;
	if (!p->as_compose)
		return several;
	if (where != NULL && where->constraints.count > 0)
		return true;
	if (mounts_within(b->s, p->folder, true, p->c->a))
		return mode_is_per_node(mode_of(b->s));
	return several ||
	       (b->old != NULL && has_mount(b->old, MOUNT_VOLUME) &&
		!mounts_within(b->old, p->home_folder, false, p->c->a));
}

static bool
runs_once(const struct service_spec *s)
{
	return mode_is_job(mode_of(s)) ||
	       restart_condition_of(&s->task) == RESTART_NONE;
}

/* A stack file's service that runs with the bind mount keeps it. A job's files
 * always travel, so that a change of them runs it again. */
static bool
is_to_travel(const struct project *p, const struct bind *b)
{
	if (is_written(p, b->path) || (!p->as_compose && old_mount(b) != NULL))
		return false;
	if (!has_travelled(p, b) && !may_run_elsewhere(p, b) &&
	    !(p->as_compose && runs_once(b->s)))
		return false;
	return p->site.look(b->path) == SIGHT_FILLED ||
	       (p->site.look(b->path) == SIGHT_SHARED && !is_on_home_node(p));
}

/* Adds the path to the stack's secrets, once. */
static int
pack(struct project *p, const struct bind *b, const char *name, struct err *e)
{
	struct convert *c = p->c;
	owned(buf_fini) struct buf packed = { .secret = true };
	struct content_spec *spec;
	struct parcel files;

	for (uint32_t i = 0; i < c->stack->secrets.count; i++)
		if (str_eq(c->stack->secrets.v[i].name, name))
			return 0;
	if (p->site.gather(b->path, c->a, &files, e) < 0)
		return -EINVAL;
	parcel_pack(&files, &packed);
	if (packed.len >= SECRET_BYTES_MAX)
		return err_set(e, -EFBIG, PARCEL_TOO_LARGE);
	if (p->travel_bytes + packed.len > TRAVEL_BYTES_MAX)
		return err_set(e, -EFBIG,
			       "a stack takes at most %u MB of files",
			       TRAVEL_BYTES_MAX >> 20);
	p->travel_bytes += packed.len;
	spec = array_add(&c->stack->secrets, c->a);
	*spec = (struct content_spec){
		name,
		.data = { arena_dup(c->a, packed.p, packed.len), packed.len }
	};
	convert_label(c, &spec->labels);
	return 0;
}

static int
travel(struct project *p, const struct bind *b, struct err *e)
{
	struct convert *c = p->c;
	const char *name = parcel_name(p, b);
	struct content_file file = { b->m->target, "0", "0", 0444 };

	if (pack(p, b, name, e) < 0)
		return -EINVAL;
	*array_add(&b->s->task.container->secrets, c->a) = (struct content_ref){
		.file = arena_dup(c->a, &file, sizeof(file)), .name = name
	};
	if (!has_travelled(p, b))
		convert_notice(c, &b->place,
			       ".%s travels with the stack as a copy: deploy "
			       "again when it changes",
			       b->below);
	return 0;
}

/* ---- all mounts ---------------------------------------------------------- */

/* Returns 1 if the mount has become a parcel. */
static int
decide(struct project *p, const struct bind *b)
{
	struct err why;

	err_set(&why, -EINVAL, "%s",
		b->m->read_only ? "a service writes to it"
				: "it is mounted without \":ro\"");
	if (is_to_travel(p, b)) {
		if (travel(p, b, &why) == 0)
			return 1;
		if (has_travelled(p, b) && !is_on_home_node(p))
			return cursor_fail(&b->place, p->c->e,
					   ".%s no longer travels with the "
					   "stack, because %s: put it into the "
					   "image, or onto the nodes",
					   b->below, why.msg);
		if (is_on_home_node(p))
			convert_notice(p->c, &b->place,
				       ".%s does not travel with the stack, "
				       "because %s",
				       b->below, why.msg);
	}
	return p->as_compose ? use_home(p, b, why.msg) : 0;
}

static void
label(const struct project *p, struct service_spec *s)
{
	if (!p->as_compose || !has_mount(s, MOUNT_BIND))
		return;
	s->labels = kvs_with(&s->labels, p->c->a, LABEL_PROJECT_FOLDER,
			     p->home_folder);
	if (!str_empty(p->home_node))
		s->labels = kvs_with(&s->labels, p->c->a, LABEL_PROJECT_NODE,
				     p->home_node);
}

static int
decide_all(struct project *p, const struct cursor *at, struct service_spec *s)
{
	struct container_spec *c = s->task.container;
	struct mount *kept =
		arena_array(p->c->a, c->mounts.count + 1u, sizeof(*kept));
	struct bind b = { *at, .s = s };
	uint32_t count = 0;

	(void)fill_get(at, "volumes", &b.place);
	for (uint32_t i = 0; i < p->site.deployed.count; i++)
		if (str_eq(p->site.deployed.v[i].spec.name, s->name))
			b.old = &p->site.deployed.v[i].spec;
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		int r = 0;

		kept[count] = c->mounts.v[i];
		b.m = &kept[count];
		b.path = path_of(b.m, p->c->a);
		if (b.path != NULL && path_is_within(b.path, p->folder) &&
		    !untie_names(&s->labels, b.m, p->c->a)) {
			b.below = b.path + strlen(p->folder);
			r = decide(p, &b);
		}
		if (r < 0)
			return r;
		count += r == 0;
	}
	c->mounts.v = kept;
	c->mounts.count = count;
	label(p, s);
	return 0;
}

/* Returns whether there is any bind mount. */
static bool
find_written(struct project *p)
{
	const struct stack *all = p->c->stack;
	bool any = false;

	for (uint32_t i = 0; i < all->services.count; i++) {
		const struct container_spec *c =
			all->services.v[i].spec.task.container;

		for (uint32_t k = 0; k < c->mounts.count; k++) {
			const char *path = path_of(&c->mounts.v[k], p->c->a);

			any |= path != NULL;
			if (path != NULL && !c->mounts.v[k].read_only)
				strings_add(&p->written, p->c->a, path);
		}
	}
	return any;
}

int
convert_binds(struct convert *c)
{
	struct project p = { c, .folder = compose_folder(c->in, c->a),
			     .as_compose =
				     c->reading->meaning == MEANING_COMPOSE };
	struct cursor all;

	if (c->in->site == NULL || !find_written(&p) ||
	    !fill_get(&c->top, "services", &all))
		return 0;
	if (c->in->site(c->in->ctx, c->stack->name, c->a, &p.site, c->e) < 0)
		return -EINVAL;
	find_home(&p);
	for (uint32_t i = 0; i < c->stack->services.count; i++) {
		struct cursor at = cursor_at(&all, i);

		if (decide_all(&p, &at, &c->stack->services.v[i].spec) < 0)
			return -EINVAL;
	}
	return 0;
}
