/*
 * spec.c - converts a service spec from the form that clients send to
 * the one that is stored and compared. The field tables have already filled in
 * their defaults (FIELD_FILL).
 */
#include "core/api/control_impl.h"
#include "core/api/isolation.h"
#include "core/api/secret.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/feature.h"
#include "core/manager/traffic.h"
#include "core/model/naming.h"
#include "core/protocol/overview.h"

/* Sets the defaults that Docker stores; other fields stay unset. */
static void
complete(struct service_spec *spec, struct arena *a)
{
	mode_complete(&spec->mode, a);
	if (str_empty(spec->task.runtime))
		spec->task.runtime = "container";
	if (str_empty(spec->task.container->isolation))
		spec->task.container->isolation = "default";
}

/* Docker's clients do not know the host's config, and send a spec back without
 * it. "docker service scale" must not take the devices away. */
static void
complete_host(const struct service_spec *current, struct container_spec *c)
{
	if (c->host != NULL)
		host_config_tidy(c);
	else if (current != NULL && current->task.container != NULL)
		c->host = current->task.container->host;
}

/* Returns whether p, which may be NULL, sets nothing. Docker's client sends
 * such a block with each service of a stack. */
static bool
is_unprivileged(const struct privileges *p)
{
	return p == NULL || (p->credential_spec == NULL && p->selinux == NULL &&
			     p->seccomp == NULL && p->apparmor == NULL &&
			     !p->no_new_privileges);
}

static bool
runs_ui(const struct service_spec *spec, struct arena *a)
{
	struct image_ref ref;
	struct err e;

	return image_ref_parse(str_or(spec->task.container->image, ""), a, &ref,
			       &e) == 0 &&
	       str_eq(ref.domain, "docker.io") && str_eq(ref.path, UI_IMAGE);
}

/* A file that had a visualizer still mounts Docker's socket. The page needs
 * only the overview, and a container has only one of the two. */
static void
add_overview(struct container_spec *c, struct arena *a)
{
	struct mount *v = arena_array(a, c->mounts.count + 1, sizeof(*v));
	uint32_t count = 0;
	bool has_it = false;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];

		has_it |= str_eq(m->source, OVERVIEW_SOURCE);
		if (!path_is_docker_socket(str_or(m->source, "")))
			v[count++] = *m;
	}
	if (!has_it)
		v[count++] = (struct mount){ .type = MOUNT_BIND,
					     .source = OVERVIEW_SOURCE,
					     .target = OVERVIEW_TARGET };
	c->mounts.v = v;
	c->mounts.count = count;
}

static void
keep_on_managers(struct task_spec *t, struct arena *a)
{
	if (t->placement == NULL)
		t->placement = arena_alloc(a, sizeof(*t->placement));
	for (uint32_t i = 0; i < t->placement->constraints.count; i++)
		if (str_starts(t->placement->constraints.v[i], "node.role"))
			return;
	strings_add(&t->placement->constraints, a, "node.role==manager");
}

/* See core/protocol/overview.h. */
static void
complete_ui(struct service_spec *spec, struct arena *a)
{
	if (!runs_ui(spec, a))
		return;
	add_overview(spec->task.container, a);
	keep_on_managers(&spec->task, a);
}

/* Older clients send the networks outside the task template. As in Docker,
 * those in the template take precedence. */
static void
take_old_networks(struct service_spec *spec)
{
	if (spec->task.networks.count == 0) {
		spec->task.networks.v = spec->networks.v;
		spec->task.networks.count = spec->networks.count;
	}
	spec->networks.v = NULL;
	spec->networks.count = 0;
}

/* Drops fields that the client's API version does not have, as Docker does:
 * such a client cannot read them back, and its next update would lose them. */
static void
drop_newer(struct service_spec *spec, unsigned minor)
{
	struct container_spec *c = spec->task.container;
	struct resource_requirements *q = spec->task.resources;

	if (minor < 40) {
		c->sysctls = (struct kvs){ 0 };
		if (spec->task.placement != NULL)
			spec->task.placement->max_replicas = 0;
	}
	if (minor < 41) {
		c->capability_add = (struct strings){ 0 };
		c->capability_drop = (struct strings){ 0 };
		c->ulimits.count = 0;
		if (q != NULL && q->limits != NULL)
			q->limits->pids = 0;
	}
	if (minor < 44 && c->healthcheck != NULL)
		c->healthcheck->start_interval_ns = 0;
	if (minor < 46)
		c->oom_score_adj = 0;
}

/* control_match() does not find the networks of other hosts. Sets the reply if
 * id is such a network. */
static bool
is_of_other_host(struct control *c, const char *id)
{
	const struct network *n =
		state_get(c->env->state, OBJECT_NETWORK, str_or(id, ""));

	if (n == NULL || n->node_id == NULL)
		return false;
	control_error(c->ret, 404, "network %s not found", id);
	return true;
}

/* Replaces names of networks by IDs. Only containers that stay on the host that
 * is asked can use its own networks. */
static bool
resolve_networks(struct control *c, struct service_spec *spec)
{
	struct task_spec *t = &spec->task;

	for (uint32_t i = 0; i < t->networks.count; i++) {
		const char **target = &t->networks.v[i].target;
		const struct network *n = NULL;

		if (c->r->op != OP_CONTAINER_CREATE)
			n = state_named(c->env->state, OBJECT_NETWORK,
					str_or(*target, ""));
		if (n == NULL)
			n = control_match(c, OBJECT_NETWORK, *target);
		if (n == NULL && is_of_other_host(c, *target))
			return false;
		if (n == NULL)
			continue;
		*target = n->head.id;
		if (n->node_id == NULL || c->r->op == OP_CONTAINER_CREATE)
			continue;
		control_error(c->ret, 403,
			      "network %s cannot be used with services, nor "
			      "with containers that any host may run: it "
			      "exists on one host only. Create one with "
			      "--driver overlay",
			      n->name);
		return false;
	}
	return true;
}

static bool
complete_secrets(struct control *c, const struct service_spec *current,
		 struct service_spec *spec)
{
	struct err e;
	int r = control_secret_refs(c->env->state, current, spec, &e);

	if (r == 0)
		r = traffic_check_service(c->env->state, current, spec, &e);
	feature_each (f, complete_service)
		if (r == 0)
			r = (*f)->complete_service(c, spec, &e);
	/* The parts of a stack have no operation, and are decided together. */
	if (r == 0 && c->r->op != 0)
		r = isolation_complete(c, spec, &e);
	if (r < 0)
		control_spec_error(c->ret, r, e.msg);
	return r == 0;
}

bool
control_service_spec(struct control *c, const struct service_spec *current,
		     struct service_spec *ret)
{
	return control_body(c, &service_spec_type, ret) &&
	       control_service_complete(c, current, ret);
}

bool
control_service_complete(struct control *c, const struct service_spec *current,
			 struct service_spec *ret)
{
	if (!ret->task.container) {
		control_error(c->ret, 400,
			      "mismatched Runtime and *Spec fields");
		return false;
	}
	drop_newer(ret, c->r->api_minor);
	complete(ret, c->a);
	complete_host(current, ret->task.container);
	complete_ui(ret, c->a);
	take_old_networks(ret);
	return resolve_networks(c, ret) && complete_secrets(c, current, ret);
}

/* Returns whether both refer to the same image: "nginx" is
 * "docker.io/library/nginx:latest". */
static bool
same_image(const char *x, const char *y, struct arena *a)
{
	struct image_ref p, q;
	struct err e;

	if (str_eq(x, y))
		return true;
	return image_ref_parse(str_or(x, ""), a, &p, &e) == 0 &&
	       image_ref_parse(str_or(y, ""), a, &q, &e) == 0 &&
	       str_eq(p.domain, q.domain) && str_eq(p.path, q.path) &&
	       str_eq(p.tag, q.tag) && str_eq(p.digest, q.digest);
}

void
control_keep_spelling(struct control *c, const struct service_spec *from,
		      struct service_spec *to)
{
	const struct container_spec *was = from->task.container;
	struct container_spec *is = to->task.container;

	check(is != NULL);
	if (was == NULL)
		return;
	if (same_image(was->image, is->image, c->a))
		is->image = was->image;
	if (is_unprivileged(was->privileges) && is_unprivileged(is->privileges))
		is->privileges = was->privileges;
}
