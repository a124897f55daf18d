/* convert_service.c - a service of a compose file. Most keys are set by the
 * table of keys; the others are read here, and in the files that
 * convert_impl.h names. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/build.h"
#include "core/compose/convert_impl.h"
#include "core/model/cert_labels.h"
#include "core/model/naming.h"

/* ---- image --------------------------------------------------------------- */

static int
set_image(const struct convert *c, const struct cursor *p,
	  struct service_spec *s)
{
	const char *text = s->task.container->image;
	struct image_ref ref;
	struct cursor at;
	struct err why;

	if (str_empty(text) && !fill_get(p, "build", &at))
		return cursor_fail(p, c->e,
				   "no image: set \"image\" or \"build\"");
	if (str_empty(text))
		text = compose_built_name(c->stack->name, p->d->key, c->a);
	s->labels = kvs_with(&s->labels, c->a, STACK_IMAGE_LABEL, text);
	if (image_ref_parse(text, c->a, &ref, &why) < 0)
		return cursor_fail(fill_get(p, "image", &at) ? &at : p, c->e,
				   "%s", why.msg);
	s->task.container->image = image_ref_familiar(&ref, c->a, true);
	return 0;
}

/* ---- mode and replicas --------------------------------------------------- */

/* Returns 1, or 0 if the file has no number. deploy may be NULL; *ret_at refers
 * to it or to p. */
static int
read_replicas(const struct convert *c, const struct cursor *p,
	      const struct cursor *deploy, struct cursor *ret_at,
	      struct opt_u64 *ret)
{
	struct value v;
	int r = 0;

	if (deploy != NULL)
		r = fill_value(deploy, "replicas", c->a, ret_at, &v, c->e);
	if (r == 0)
		r = fill_value(p, "scale", c->a, ret_at, &v, c->e);
	if (r > 0)
		*ret = (struct opt_u64){ true, (uint64_t)v.number };
	return r;
}

static void
make_mode(enum mode mode, struct opt_u64 replicas, struct arena *a,
	  struct service_mode *ret)
{
	switch (mode) {
	case MODE_REPLICATED:
		ret->replicated = arena_alloc(a, sizeof(*ret->replicated));
		ret->replicated->replicas = replicas;
		return;
	case MODE_GLOBAL:
		ret->global = arena_alloc(a, sizeof(*ret->global));
		return;
	case MODE_REPLICATED_JOB:
		ret->replicated_job =
			arena_alloc(a, sizeof(*ret->replicated_job));
		ret->replicated_job->max_concurrent = replicas;
		ret->replicated_job->total_completions = replicas;
		return;
	case MODE_GLOBAL_JOB:
		ret->global_job = arena_alloc(a, sizeof(*ret->global_job));
		return;
	}
	unreachable();
}

static int
set_mode(const struct convert *c, const struct cursor *p,
	 struct service_spec *s)
{
	struct opt_u64 replicas = { 0 };
	int mode = 0;
	struct cursor deploy, at;
	bool has_deploy = fill_get(p, "deploy", &deploy);

	if (has_deploy && fill_get(&deploy, "mode", &at) &&
	    place_word(&at, &mode_names, &mode, c->e) < 0)
		return -EINVAL;
	if (read_replicas(c, p, has_deploy ? &deploy : NULL, &at, &replicas) <
	    0)
		return -EINVAL;
	if (mode == 0)
		mode = convert_default_mode(c, p, s);
	if (replicas.set && mode_is_per_node(mode))
		return cursor_fail(&at, c->e,
				   "a %s service runs one task on each node, "
				   "so it cannot have a number of replicas",
				   enum_name(&mode_names, mode));
	make_mode(mode, replicas, c->a, &s->mode);
	return 0;
}

/* ---- dependencies -------------------------------------------------------- */

static int
by_key(const void *x, const void *y)
{
	const struct doc *a = x, *b = y;

	return strcmp(a->key, b->key);
}

/* Returns the map with its members sorted by key, so that another order in the
 * file changes nothing. */
static struct doc
sorted(const struct doc *d, struct arena *a)
{
	struct doc ret = *d;

	ret.v = arena_dup(a, d->v, d->count * sizeof(*d->v));
	if (ret.count > 1)
		qsort(ret.v, ret.count, sizeof(*ret.v), by_key);
	return ret;
}

/* A list says only that the others are started first. In a stack file, Docker's
 * client ignores it, and both clients must produce the same service. */
static void
set_order(const struct convert *c, const struct doc *list,
	  struct service_spec *s)
{
	owned(buf_fini) struct buf b = { 0 };
	struct strings names = { 0 };

	for (uint32_t i = 0; i < list->count; i++)
		strings_add(&names, c->a, str_or(scalar_text(&list->v[i]), ""));
	if (names.count > 1)
		qsort(names.v, names.count, sizeof(*names.v), str_cmp_at);
	for (uint32_t i = 0; i < names.count; i++)
		if (doc_get(doc_get(c->top.d, "services"), names.v[i]) != NULL)
			buf_printf(&b,
				   "%s%s:service_started:"
				   "false" STACK_DEPENDS_OPTIONAL,
				   b.len > 0 ? "," : "", names.v[i]);
	if (b.len > 0 && meaning_has(c->reading, BEHAVIOR_ORDERS_BY_LIST))
		s->labels = kvs_with(&s->labels, c->a, STACK_DEPENDS_LABEL,
				     buf_cstr(&b));
}

/* Many users expect a list to wait for health checks. "swarm up" warns once
 * that it does not. */
static void
note_ignored_health(const struct convert *c, const struct cursor *list,
		    const struct service_spec *s)
{
	if (c->in->default_mode != MEANING_COMPOSE || c->in->project == NULL ||
	    deployed_service(&c->in->project->deployed, s->name) != NULL)
		return;
	for (uint32_t i = 0; i < list->d->count; i++) {
		const char *name = str_or(scalar_text(&list->d->v[i]), "");
		const struct doc *other =
			doc_get(doc_get(c->top.d, "services"), name);

		if (doc_get(doc_get(other, "healthcheck"), "test") != NULL)
			convert_notice(c, list,
				       "the list form does not wait until %s "
				       "is healthy: to wait, write \"%s: "
				       "{condition: service_healthy}\"",
				       name, name);
	}
}

static int
set_depends(const struct convert *c, const struct cursor *p,
	    struct service_spec *s)
{
	static const char *const conditions[] = {
		"service_started",
		"service_healthy",
		"service_completed_successfully",
	};
	owned(buf_fini) struct buf b = { 0 };
	struct cursor all;
	struct doc members;

	if (!fill_get(p, "depends_on", &all))
		return 0;
	if (all.d->kind != DOC_MAP) {
		set_order(c, all.d, s);
		note_ignored_health(c, &all, s);
		return 0;
	}
	members = sorted(all.d, c->a);
	all.d = &members;
	for (uint32_t i = 0; i < all.d->count; i++) {
		struct cursor one = cursor_at(&all, i);
		const char *word = scalar_text(doc_get(one.d, "condition"));
		const char *required = scalar_text(doc_get(one.d, "required"));
		bool known = false;

		word = str_or(word, conditions[0]);
		for (size_t k = 0; k < ARRAY_LEN(conditions); k++)
			known = known || str_eq(word, conditions[k]);
		if (!known)
			return cursor_fail(
				&one, c->e,
				"\"%.80s\" is not one of: %s, %s, %s", word,
				conditions[0], conditions[1], conditions[2]);
		if (doc_get(doc_get(c->top.d, "services"), one.d->key) ==
		    NULL) {
			if (str_eq(required, "false"))
				continue;
			return cursor_fail(&one, c->e, "no such service");
		}
		buf_printf(&b, "%s%s:%s:false%s", b.len > 0 ? "," : "",
			   one.d->key, word,
			   str_eq(required, "false") ? STACK_DEPENDS_OPTIONAL
						     : "");
	}
	if (b.len > 0)
		s->labels = kvs_with(&s->labels, c->a, STACK_DEPENDS_LABEL,
				     buf_cstr(&b));
	return 0;
}

/* ---- placement and resources --------------------------------------------- */

/* The managers check the rest. */
static int
check_constraints(const struct convert *c, const struct cursor *p,
		  const struct placement *is)
{
	struct cursor deploy, placement, at;

	if (!fill_get(p, "deploy", &deploy) ||
	    !fill_get(&deploy, "placement", &placement) ||
	    !fill_get(&placement, "constraints", &at))
		return 0;
	for (uint32_t i = 0; i < is->constraints.count; i++) {
		const char *s = is->constraints.v[i];

		if (strstr(s, "==") == NULL && strstr(s, "!=") == NULL)
			return cursor_fail(
				&at, c->e,
				"\"%.80s\" is not a valid constraint, such as "
				"node.role == manager",
				s);
	}
	return 0;
}

static int
set_preferences(const struct convert *c, const struct cursor *p,
		struct placement *ret)
{
	struct cursor deploy, placement, all;

	if (!fill_get(p, "deploy", &deploy) ||
	    !fill_get(&deploy, "placement", &placement) ||
	    !fill_get(&placement, "preferences", &all))
		return 0;
	ret->preferences.v = arena_array(c->a, cursor_count(&all),
					 sizeof(*ret->preferences.v));
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct preference *to = &ret->preferences.v[i];
		struct cursor one = cursor_at(&all, i);

		if (fill_part(&one, c->a, to, &task_spec_type,
			      "Placement.Preferences", c->e) < 0)
			return -EINVAL;
		if (to->spread == NULL)
			return cursor_fail(&one, c->e,
					   "write \"spread: "
					   "node.labels.zone\"");
		ret->preferences.count++;
	}
	return 0;
}

static int
set_generic(const struct convert *c, const struct cursor *p,
	    struct resource_requirements *ret)
{
	struct cursor deploy, resources, reserved, all;
	struct resource_reservations *r = ret->reservations;

	if (!fill_get(p, "deploy", &deploy) ||
	    !fill_get(&deploy, "resources", &resources) ||
	    !fill_get(&resources, "reservations", &reserved) ||
	    !fill_get(&reserved, "generic_resources", &all))
		return 0;
	r->generic.v =
		arena_array(c->a, cursor_count(&all), sizeof(*r->generic.v));
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct cursor one = cursor_at(&all, i);

		if (fill_record(&one, c->a, &generic_resource_type,
				&r->generic.v[i], c->e) < 0)
			return -EINVAL;
		if (r->generic.v[i].discrete == NULL)
			return cursor_fail(
				&one, c->e,
				"expected \"discrete_resource_spec\" with a "
				"kind and a value");
		r->generic.count++;
	}
	return 0;
}

/* platform: linux/arm64, also with a variant: linux/arm/v7 */
static void
set_platform(const struct convert *c, const struct cursor *p,
	     struct placement *ret)
{
	const char *s = scalar_text(doc_get(p->d, "platform"));
	struct platform *to;
	size_t os, arch;

	if (str_empty(s))
		return;
	os = strcspn(s, "/");
	to = arena_alloc(c->a, sizeof(*to));
	to->os = arena_strndup(c->a, s, os);
	s += os + (s[os] == '/');
	arch = strcspn(s, "/");
	to->architecture = arena_strndup(c->a, s, arch);
	ret->platforms.v = to;
	ret->platforms.count = 1;
}

/* ---- the service --------------------------------------------------------- */

/* The driver "local" is json-file in another format, with other limits. */
static void
set_log_driver(const struct convert *c, struct driver *d)
{
	if (d == NULL || !str_eq(d->name, "local"))
		return;
	d->name = "json-file";
	if (kvs_get(&d->options, "max-size") == NULL)
		d->options = kvs_with(&d->options, c->a, "max-size", "20m");
	if (kvs_get(&d->options, "max-file") == NULL)
		d->options = kvs_with(&d->options, c->a, "max-file", "5");
}

/* Makes the records that Docker's client always sends. An update without a
 * number of tasks replaces one at a time. */
static void
make_records(const struct convert *c, const struct cursor *p,
	     struct service_spec *s)
{
	const struct doc *deploy = doc_get(p->d, "deploy");
	struct task_spec *t = &s->task;

	t->container = arena_alloc(c->a, sizeof(*t->container));
	t->container->privileges =
		arena_alloc(c->a, sizeof(*t->container->privileges));
	t->resources = arena_alloc(c->a, sizeof(*t->resources));
	t->placement = arena_alloc(c->a, sizeof(*t->placement));
	s->endpoint = arena_alloc(c->a, sizeof(*s->endpoint));
	if (doc_get(deploy, "update_config") != NULL) {
		s->update = arena_alloc(c->a, sizeof(*s->update));
		s->update->parallelism = 1;
	}
	if (doc_get(deploy, "rollback_config") != NULL) {
		s->rollback = arena_alloc(c->a, sizeof(*s->rollback));
		s->rollback->parallelism = 1;
	}
}

static int
set_certs(const struct convert *c, const struct cursor *p,
	  struct service_spec *s)
{
	owned(buf_fini) struct buf b = { 0 };
	struct strings hosts;
	struct cursor all;
	struct err why;

	if (!fill_get(p, "x-certs", &all))
		return 0;
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		const char *host = scalar_text(cursor_at(&all, i).d);

		if (str_empty(host))
			return cursor_fail(&all, c->e, "a host name is empty");
		buf_printf(&b, "%s%s", i > 0 ? "," : "", host);
	}
	s->labels = kvs_with(&s->labels, c->a, LABEL_CERTS, buf_cstr(&b));
	if (cert_label_hosts(&s->labels, LABEL_CERTS, c->a, &hosts, &why) < 0)
		return cursor_fail(&all, c->e, "%s", why.msg);
	return 0;
}

int
convert_service(struct convert *c, const struct cursor *p,
		struct service_spec *ret)
{
	struct task_spec *t = &ret->task;

	make_records(c, p, ret);
	if (fill_record(p, c->a, &service_spec_type, ret, c->e) < 0)
		return -EINVAL;
	ret->name = convert_name(c, p->d->key);
	convert_label(c, &ret->labels);
	if (c->reading->meaning == MEANING_COMPOSE)
		ret->labels = kvs_with(&ret->labels, c->a, STACK_MEANING_LABEL,
				       meaning_name(MEANING_COMPOSE));
	set_platform(c, p, t->placement);
	set_log_driver(c, t->log_driver);
	if (set_image(c, p, ret) < 0 || convert_restart(c, p, t) < 0 ||
	    set_mode(c, p, ret) < 0 || set_depends(c, p, ret) < 0 ||
	    check_constraints(c, p, t->placement) < 0 ||
	    set_certs(c, p, ret) < 0 ||
	    set_preferences(c, p, t->placement) < 0 ||
	    set_generic(c, p, t->resources) < 0)
		return -EINVAL;
	if (convert_container(c, p, t->container) < 0 ||
	    convert_host(c, p, t) < 0 ||
	    convert_ports(c, p, ret->endpoint) < 0 ||
	    convert_routes(c, p, ret->endpoint) < 0 ||
	    convert_network_mode(c, p, ret) < 0)
		return -EINVAL;
	return convert_label_forms(c, p, ret);
}
