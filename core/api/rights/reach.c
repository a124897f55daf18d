/* reach.c - determines whether a task can access its host, or other stacks'
 * data. Control of the task's image or command then also gives control of
 * those. */
#include <errno.h>

#include "core/api/rights/rights_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/compose_names.h"
#include "core/model/text.h"
#include "core/model/volumes.h"
#include "core/base/check.h"
#include "core/model/point.h"
#include "core/model/naming.h"

/* Many files mount these to get the host's time zone. */
static const char *const public_files[] = { "/etc/localtime", "/etc/timezone" };
/* A container has these by default. Hardened ones drop all, and add some. */
static const char *const usual_capabilities[] = {
	"CAP_CHOWN",  "CAP_DAC_OVERRIDE", "CAP_FOWNER",
	"CAP_FSETID", "CAP_KILL",	  "CAP_NET_BIND_SERVICE",
	"CAP_SETGID", "CAP_SETUID",	  "CAP_SYS_CHROOT",
};

#define IS_AMONG(list, word)                                                   \
	strings_has(                                                           \
		&(struct strings){ (const char **)(list), ARRAY_LEN(list) },   \
		word)

static bool
is_strangers(const struct holder *h, const struct service *s)
{
	return s != NULL && !holder_has(h, s);
}

/* A volume with a template in its name is known by its claims. */
static bool
is_shared(const struct holder *h, const char *service, const char *source)
{
	state_each (struct service, s, h->state, OBJECT_SERVICE)
		if (task_spec_mounts(&s->spec.task, source) &&
		    !str_starts(source, "{{.Service.Name}}") &&
		    is_strangers(h, s))
			return true;
	state_each (struct volume_object, o, h->state, OBJECT_VOLUME) {
		bool is_mounted = str_eq(o->name, source), has_stranger = false;

		for (uint32_t i = 0; i < o->claims.count; i++) {
			const char *name = o->claims.v[i].service;

			is_mounted |= str_eq(name, service);
			has_stranger |= is_strangers(
				h, state_named(h->state, OBJECT_SERVICE, name));
		}
		if (is_mounted && has_stranger)
			return true;
	}
	return false;
}

static const char *
reach_of_mount(const struct holder *h, const char *service,
	       const struct mount *m)
{
	const struct driver *d = m->volume != NULL ? m->volume->driver : NULL;

	if (m->type == MOUNT_TMPFS || (m->type == MOUNT_BIND && m->read_only &&
				       IS_AMONG(public_files, m->source)))
		return NULL;
	if (m->type != MOUNT_VOLUME)
		return "a bind mount of a host path";
	if (d != NULL && d->options.count > 0)
		return "a volume with driver options, which may refer to a "
		       "host path";
	return !str_empty(m->source) && is_shared(h, service, m->source)
		       ? "a volume that another stack uses"
		       : NULL;
}

static bool
has_privileges(const struct container_spec *c, struct arena *a)
{
	const struct privileges *p = c->privileges;

	for (uint32_t i = 0; i < c->capability_add.count; i++)
		if (!IS_AMONG(usual_capabilities,
			      capability_name(c->capability_add.v[i], a)))
			return true;
	return host_config_of(c)->privileged ||
	       (p != NULL &&
		(p->selinux != NULL ||
		 (p->seccomp != NULL &&
		  !str_eq(str_or(p->seccomp->mode, "default"), "default")) ||
		 (p->apparmor != NULL &&
		  !str_eq(str_or(p->apparmor->mode, "default"), "default"))));
}

static const char *
reach_of_host(const struct task_spec *t, struct arena *a)
{
	const struct host_config *c = host_config_of(t->container);

	if (has_privileges(t->container, a))
		return "privileges";
	if (c->devices.count + c->device_rules.count + c->requests.count > 0 ||
	    (t->resources != NULL && t->resources->reservations != NULL &&
	     t->resources->reservations->generic.count > 0))
		return "a device";
	if (namespace_is_hosts(c->pid) || namespace_is_hosts(c->ipc) ||
	    namespace_is_hosts(c->uts) || namespace_is_hosts(c->cgroupns))
		return "access to a host namespace";
	return NULL;
}

static bool
has_network_of_host(const struct holder *h, const struct task_spec *t)
{
	for (uint32_t i = 0; i < t->networks.count; i++) {
		const struct network *n =
			state_get(h->state, OBJECT_NETWORK,
				  str_or(t->networks.v[i].target, ""));

		if (n != NULL && str_eq(n->driver, "host"))
			return true;
	}
	return false;
}

static const char *
reach_of_networks(const struct holder *h, const struct task_spec *t)
{
	for (uint32_t i = 0; i < t->networks.count; i++) {
		const struct service *owner =
			state_named(h->state, OBJECT_SERVICE,
				    str_or(t->networks.v[i].service, ""));

		if (is_strangers(h, owner))
			return "the network of another stack's service";
		if (owner != NULL && has_network_of_host(h, &owner->spec.task))
			return "access to the host network";
	}
	return has_network_of_host(h, t) ? "access to the host network" : NULL;
}

int
reach_check(const struct holder *h, const char *stack, const char *service,
	    const struct task_spec *t, struct err *e)
{
	const char *trusted = holder_original(h, stack, service) ?: service;
	const struct container_spec *c = t->container;
	const char *reach;

	if (h->user == NULL || strings_has(&h->user->trusted, trusted))
		return 0;
	if (c == NULL)
		return err_set(e, -EACCES, "%s has no container", service);
	reach = reach_of_host(t, h->a) ?: reach_of_networks(h, t);
	for (uint32_t i = 0; reach == NULL && i < c->mounts.count; i++)
		reach = reach_of_mount(h, service, &c->mounts.v[i]);
	if (reach == NULL)
		return 0;
	return err_set(e, -EACCES,
		       "service %s has %s, so %s may not change, run or exec "
		       "into it: ask an admin, who can allow that by \"swarm "
		       "user update --trust-add %s %s\"",
		       service, reach, h->user->name, trusted, h->user->name);
}

/* The folders of its project are data of the stack, too. */
static bool
is_data_of(const struct holder *h, const char *service, const char *name)
{
	const struct service *s =
		state_named(h->state, OBJECT_SERVICE, service);
	const char *project =
		s != NULL ? kvs_get(&s->spec.labels, LABEL_PROJECT_FOLDER)
			  : NULL;

	return !is_shared(h, "", name) &&
	       (*name != '/' ||
		(!str_empty(project) && path_is_within(name, project)));
}

int
rights_check_copy(const struct control *c, const char *source,
		  const struct snapshot *s, struct err *e)
{
	struct holder h = holder_of(c->env->state, c->r, c->a);
	struct user_spec owner;

	if (h.user == NULL)
		return 0;
	owner = *h.user;
	strings_add(&owner.stacks, c->a, source);
	h.user = &owner;
	for (uint32_t i = 0; i < s->uses.count; i++)
		if (strings_has(&owner.trusted, s->uses.v[i].service) ||
		    is_data_of(&h, s->uses.v[i].service, s->name))
			return 0;
	check(s->uses.count > 0);
	return err_set(e, -EACCES,
		       "the data of %s at %s is shared with another stack or "
		       "with its host, so %s cannot copy it: remove that "
		       "mount, or ask an admin to allow it with \"swarm user "
		       "update --trust-add %s %s\"",
		       s->uses.v[0].service, s->uses.v[0].target, owner.name,
		       s->uses.v[0].service, owner.name);
}
