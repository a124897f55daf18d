/* mounts.c - see mounts.h. */
#include "core/cert/mounts.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/spec_change.h"
#include "core/manager/update/revision.h"
#include "core/model/cert_labels.h"

#define CHAIN_END ".crt"
#define KEY_END ".key"
#define FILE_NAME_MAX 255
#define TIMEOUT_NS (3600 * NS_PER_S) /* with an update */

/* A reference has the host as its ID, and the file as its name. s may be NULL.
 */
static const struct content_ref *
ref_at(const struct service *s, uint32_t i)
{
	const struct container_spec *c =
		s != NULL ? s->spec.task.container : NULL;

	return c != NULL && i < c->certs.count ? &c->certs.v[i] : NULL;
}

const char *
cert_mounts_host(const struct service *s, uint32_t i)
{
	const struct content_ref *r = ref_at(s, i);

	return r != NULL ? r->id : NULL;
}

static struct content_ref
make_ref(const struct service *current, const char *host, const char *end,
	 uint64_t *rand_state, struct arena *a)
{
	char *name = arena_printf(a, "%s%s", host, end), id[ID_LEN + 1];
	const struct content_file file = { name, "0", "0", 0444 };
	const struct content_ref *r;

	if (name[0] == '*')
		name[0] = '_';
	for (uint32_t i = 0; (r = ref_at(current, i)) != NULL; i++)
		if (str_eq(r->name, name))
			return *r;
	id_make(rand_state, id);
	return (struct content_ref){ arena_dup(a, &file, sizeof(file)),
				     .id = host, .name = name,
				     .content = arena_strdup(a, id) };
}

static int
check_file(const struct container_spec *c, const char *name, struct err *e)
{
	if (strlen(name) > FILE_NAME_MAX)
		return err_set(e, -EINVAL,
			       LABEL_CERTS ": %s is too long for a file name",
			       name);
	for (uint32_t i = 0; i < c->secrets.count; i++)
		if (c->secrets.v[i].file != NULL &&
		    str_eq(c->secrets.v[i].file->name, name))
			return err_set(e, -EINVAL,
				       LABEL_CERTS
				       ": the file %s is also the target of a "
				       "secret: remove one of them",
				       name);
	return 0;
}

int
cert_mounts_complete(const struct state *s, struct service_spec *spec,
		     uint64_t *rand_state, struct arena *a, struct err *e)
{
	const struct service *current =
		state_named(s, OBJECT_SERVICE, str_or(spec->name, ""));
	struct container_spec *c = spec->task.container;
	struct strings hosts;
	int r = cert_label_hosts(&spec->labels, LABEL_CERTS, a, &hosts, e);

	if (r < 0 || c == NULL)
		return r;
	c->certs.count = 0;
	for (uint32_t i = 0; i < 2 * hosts.count && r == 0; i++) {
		struct content_ref ref = make_ref(
			current, hosts.v[i / 2],
			i % 2 == 0 ? CHAIN_END : KEY_END, rand_state, a);

		*array_add(&c->certs, a) = ref;
		r = check_file(c, ref.name, e);
	}
	return r;
}

const struct why *
cert_mounts_hold(const struct state *state, const struct service *s,
		 struct arena *a)
{
	const struct content_ref *r;

	for (uint32_t i = 0; (r = ref_at(s, i)) != NULL; i++)
		if (state_get(state, OBJECT_CONTENT, r->content) == NULL)
			return why_new(a, REASON_OTHER,
				       "waiting for the certificate of "
				       "%s: see \"swarm cert ls\"",
				       r->id);
	return NULL;
}

/* Returns what the file should contain; empty without a certificate. */
static const char *
text_for(const struct cert_finder *f, const struct content_ref *r)
{
	const struct site_cert *c = cert_best(f, r->id, cert_source_of(r->id));

	if (c == NULL)
		return NULL;
	return str_ends(r->name, KEY_END) ? c->pair.key : c->pair.chain;
}

static bool
is_outdated(const struct cert_finder *f, const struct content_ref *r)
{
	const struct content *c =
		state_get(f->state, OBJECT_CONTENT, r->content);
	const char *text = text_for(f, r);

	return c != NULL && !str_empty(text) &&
	       (c->data.len != strlen(text) ||
		memcmp(c->data.p, text, c->data.len) != 0);
}

static void
fill(struct plan *p, const struct cert_finder *f, const struct content_ref *r)
{
	const char *text = text_for(f, r);
	struct content *c;

	if (str_empty(text) ||
	    edits_get(&p->edits, OBJECT_CONTENT, r->content) != NULL)
		return;
	c = edits_new(&p->edits, OBJECT_CONTENT, r->content);
	c->data =
		(struct bytes){ arena_dup(object_arena(c), text, strlen(text)),
				strlen(text) };
}

/* A renewal waits for a running update. It also waits after the rollback of a
 * failed update, which may have been its own. */
static bool
has_to_wait(struct plan *p, const struct service *s)
{
	const struct update_status *u = s->update_status;

	if (u == NULL || llabs(p->now.wall_ns - u->started_at) >= TIMEOUT_NS ||
	    (!update_is_active(s) && s->previous_spec != NULL) ||
	    u->state == UPDATE_COMPLETED)
		return false;
	plan_wake_at(p, u->started_at + TIMEOUT_NS);
	return true;
}

/* A rollback still leads to the version before the user's last change. */
static void
renew(struct plan *p, const struct cert_finder *f, const struct service *s)
{
	struct revision to = revision_pinned(f->state, s);
	struct service *edited = edits_change(&p->edits, s), *next;

	model_copy(&service_spec_type, &s->spec, &p->arena, &to.spec);
	for (uint32_t i = 0; ref_at(s, i) != NULL; i++) {
		struct content_ref *r = &to.spec.task.container->certs.v[i];

		if (is_outdated(f, r))
			r->content = plan_new_id(p);
		fill(p, f, r);
	}
	next = spec_change_next(f->state, s, &to);
	spec_change_keep_run(next, s);
	if (s->previous_spec != NULL) {
		next->previous_spec = s->previous_spec;
		next->previous_pin = s->previous_pin;
		next->previous_registry_auth = s->previous_registry_auth;
	}
	model_copy(&service_type, next, object_arena(edited), edited);
	object_unref(next);
}

void
cert_mounts_step(struct controllers *m, struct plan *p,
		 const struct cert_finder *f)
{
	state_each (struct service, s, m->state, OBJECT_SERVICE) {
		const struct content_ref *r;
		bool outdated = false;

		for (uint32_t k = 0; (r = ref_at(s, k)) != NULL; k++) {
			fill(p, f, r);
			outdated |= is_outdated(f, r);
		}
		if (outdated && !has_to_wait(p, s))
			renew(p, f, s);
	}
}
