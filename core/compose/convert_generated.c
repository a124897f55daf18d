/*
 * convert_generated.c - secrets and configs whose file a service of the stack
 * writes. Compose mounts such a file, so its readers see what was written. A
 * copy of the client's file would keep the placeholder, so here, too, it
 * becomes a read-only mount.
 */
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/home.h"
#include "core/compose/path.h"
#include "core/compose/value.h"
#include "core/model/naming.h"

/* One secret or config with a file. */
struct source {
	const char *name, *path;
	const struct doc *file;
	bool is_secret, is_empty;
};

/* Returns the keys of the services that this one depends on, at any depth. */
static struct strings
needs_of(const struct convert *c, const char *key)
{
	const struct doc *all = doc_get(c->top.d, "services");
	struct strings ret = { 0 };

	for (uint32_t i = 0; i <= ret.count; i++) {
		const struct doc *needs =
			doc_get(doc_get(all, i == 0 ? key : ret.v[i - 1]),
				"depends_on");

		for (uint32_t k = 0; needs != NULL && k < needs->count; k++)
			strings_add(&ret, c->a,
				    needs->v[k].key
					    ?: str_or(scalar_text(&needs->v[k]),
						      ""));
	}
	return ret;
}

static bool
writes_to(const struct service_spec *s, const char *path, struct arena *a)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const char *source = home_source_of(&c->mounts.v[i], a);

		if (source != NULL && !c->mounts.v[i].read_only &&
		    path_is_within(path, source))
			return true;
	}
	return false;
}

/* Many services mount the whole project. So a file with content counts as
 * generated only if the writer is a job that the reader depends on. */
static bool
is_generated(const struct convert *c, const struct source *x,
	     const char *reader)
{
	const struct doc *all = doc_get(c->top.d, "services");
	const struct strings needs = needs_of(c, reader);

	for (uint32_t i = 0; i < c->stack->services.count; i++)
		if (writes_to(&c->stack->services.v[i].spec, x->path, c->a) &&
		    (x->is_empty ||
		     (strings_has(&needs, all->v[i].key) &&
		      mode_is_job(mode_of(&c->stack->services.v[i].spec)))))
			return true;
	return false;
}

static struct content_ref *
find_ref(const struct service_spec *s, const struct source *x)
{
	const struct container_spec *c = s != NULL ? s->task.container : NULL;
	struct content_ref *v = c == NULL      ? NULL
				: x->is_secret ? c->secrets.v
					       : c->configs.v;
	const uint32_t count = c == NULL      ? 0
			       : x->is_secret ? c->secrets.count
					      : c->configs.count;

	for (uint32_t i = 0; i < count; i++)
		if (str_eq(v[i].name, x->name))
			return &v[i];
	return NULL;
}

static const char *
target_of(const struct source *x, const struct content_ref *r, struct arena *a)
{
	return *r->file->name == '/'
		       ? r->file->name
		       : arena_printf(a, "%s/%s",
				      x->is_secret ? "/run/secrets" : "",
				      r->file->name);
}

static void
mount_instead(struct project *p, uint32_t service, const struct source *x,
	      struct content_ref *r)
{
	struct arena *a = p->c->a;
	struct container_spec *c =
		p->c->stack->services.v[service].spec.task.container;
	uint32_t *count = x->is_secret ? &c->secrets.count : &c->configs.count;
	const struct content_ref *end =
		(x->is_secret ? c->secrets.v : c->configs.v) + *count;
	const char *target = target_of(x, r, a);

	*array_push(&p->generated, a) =
		(struct generated){ service, c->mounts.count, x->file };
	*array_add(&c->mounts, a) = (struct mount){ MOUNT_BIND, x->path, target,
						    .read_only = true };
	memmove(r, r + 1, (size_t)(end - r - 1) * sizeof(*r));
	--*count;
}

/* A deployed service keeps the copy or the mount that it has: its data may
 * depend on that password, and the writer may be behind a profile. */
static bool
is_to_mount(const struct project *p, uint32_t service, const struct source *x)
{
	const struct service_list deployed = { p->site.deployed.v,
					       p->site.deployed.count };
	const struct service_spec *s = &p->c->stack->services.v[service].spec;
	const struct service_spec *old = deployed_service(&deployed, s->name);
	const struct container_spec *c =
		old != NULL ? old->task.container : NULL;
	const char *target = target_of(x, find_ref(s, x), p->c->a);

	if (find_ref(old, x) != NULL)
		return false;
	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].target, target))
			return true;
	return is_generated(p->c, x,
			    doc_get(p->c->top.d, "services")->v[service].key);
}

/* Returns whether the stack still needs the secret or config. */
static bool
convert_readers(struct project *p, const struct source *x)
{
	const uint32_t before = p->generated.count;
	bool is_used = false;

	for (uint32_t i = 0; i < p->c->stack->services.count; i++) {
		const struct service_spec *s = &p->c->stack->services.v[i].spec;
		struct content_ref *r = find_ref(s, x);

		if (r != NULL && !is_to_mount(p, i, x)) {
			is_used = true;
			continue;
		}
		for (; r != NULL; r = find_ref(s, x))
			mount_instead(p, i, x, r);
	}
	return is_used || p->generated.count == before;
}

static const struct doc *
file_of(const struct convert *c, const char *kind, const char *name)
{
	const struct doc *all = doc_get(c->top.d, kind);

	for (uint32_t i = 0; all != NULL && i < all->count; i++)
		if (str_eq(convert_given_name(&all->v[i])
				   ?: convert_name(c, all->v[i].key),
			   name))
			return doc_get(&all->v[i], "file");
	return NULL;
}

/* Returns how many of the contents remain. */
static uint32_t
convert_kind(struct project *p, bool is_secret, struct content_spec *v,
	     uint32_t count)
{
	struct convert *c = p->c;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < count; i++) {
		struct source x = {
			v[i].name,
			.file = file_of(c, is_secret ? "secrets" : "configs",
					v[i].name),
			.is_secret = is_secret, .is_empty = v[i].data.len == 0
		};

		if (scalar_text(x.file) != NULL && v[i].templating == NULL &&
		    v[i].driver == NULL)
			x.path = path_clean(compose_path(p->folder, c->in->home,
							 scalar_text(x.file),
							 c->a),
					    c->a);
		if (x.path == NULL || !path_is_within(x.path, p->folder) ||
		    convert_readers(p, &x))
			v[kept++] = v[i];
	}
	return kept;
}

void
convert_generated(struct project *p)
{
	struct stack *s = p->c->stack;

	if (!p->as_compose)
		return;
	s->secrets.count =
		convert_kind(p, true, s->secrets.v, s->secrets.count);
	s->configs.count =
		convert_kind(p, false, s->configs.v, s->configs.count);
}
