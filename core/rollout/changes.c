/* changes.c - see changes.h. */
#include "core/rollout/changes.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/backup_policy.h"
#include "core/model/cert.h"
#include "core/model/cert_labels.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/port.h"
#include "core/model/proxy/proxy.h"
#include "core/model/receiver.h"
#include "core/model/stack/behavior.h"
#include "core/protocol/stack.h"
#include "core/protocol/volume/protection.h"
#include "core/protocol/socket_scope.h"
#include "core/model/team/user.h"

#define ADDRESS_BITS 128

struct look {
	const struct holdings *h;
	struct arena *a;
	struct strings found;
};

static void
found(struct look *l, const char *type, const char *name)
{
	strings_add(&l->found, l->a,
		    arena_printf(l->a, "%s %s", type, str_or(name, "")));
}

static bool
has_label(const struct kvs *labels, const char *key)
{
	return !str_empty(kvs_get(labels, key));
}

/* ---- routes -------------------------------------------------------------- */

/* The nodes do not report the subnets of their containers; they choose them
 * from these. */
static bool
may_have_containers(const struct ip_net *n)
{
	static const char *const ranges[] = { "10.207.0.0/20",
					      "172.16.0.0/12" };
	struct ip_net r;

	for (size_t i = 0; i < ARRAY_LEN(ranges); i++)
		if (ip_net_parse(ranges[i], &r) &&
		    (ip_net_contains(&r, &n->ip) || ip_net_contains(n, &r.ip)))
			return true;
	return false;
}

static bool
has_host(const struct look *l, const struct ip_net *n)
{
	struct ip ip;

	for (size_t i = 0; i < l->h->nodes.count; i++) {
		const struct node_object *o = l->h->nodes.v[i];

		if (ip_parse(str_or(o->status.addr, ""), &ip) &&
		    ip_net_contains(n, &ip))
			return true;
	}
	return false;
}

/* A single address still means its host. */
static bool
covers_cluster(const struct look *l, struct strings subnets)
{
	struct ip_net n;

	for (uint32_t i = 0; i < subnets.count; i++)
		if (port_subnet(str_or(subnets.v[i], ""), &n) &&
		    n.bits < ADDRESS_BITS &&
		    (has_host(l, &n) || may_have_containers(&n)))
			return true;
	return false;
}

static bool
loses_password(const struct look *l, const struct route_spec *r)
{
	(void)l;
	return !str_empty(r->users) && !r->keeps_password;
}

static bool
refuses_cluster(const struct look *l, const struct route_spec *r)
{
	return !r->allows_cluster && covers_cluster(l, r->allow);
}

static bool
reaches_tasks(const struct look *l, const struct route_spec *r)
{
	(void)l;
	return r->port != 0;
}

static bool
loses_client_headers(const struct look *l, const struct route_spec *r)
{
	return r->port != 0 && r->tls != ROUTE_TLS_PASSTHROUGH &&
	       !has_label(l->h->settings, LABEL_TRUSTED_PROXY);
}

/* ---- services ------------------------------------------------------------ */

static bool
is_compose(const struct service_spec *s)
{
	return behavior_mode(&s->labels) == MEANING_COMPOSE &&
	       !mode_is_job(mode_of(s));
}

/* Any image may have a VOLUME, which only the nodes know. */
static bool
may_keep_unnamed(const struct service_spec *s)
{
	return is_compose(s) && !has_label(&s->labels, LABEL_EPHEMERAL);
}

static bool
writes_to(const struct service_spec *s, enum mount_type type)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];

		if (m->type == (int)type && !m->read_only &&
		    !str_empty(m->source) && strstr(m->source, "{{") == NULL)
			return true;
	}
	return false;
}

static bool
shares_volume(const struct service_spec *s)
{
	return is_compose(s) && mode_of(s) == MODE_REPLICATED &&
	       service_replicas(s) > 1 && writes_to(s, MOUNT_VOLUME);
}

static bool
may_meet_docker(const struct service_spec *s)
{
	return writes_to(s, MOUNT_BIND) &&
	       !has_label(&s->labels, LABEL_SHARED_WRITES);
}

static bool
has_default_limit(const struct service_spec *s)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; i < c->ulimits.count; i++)
		if (str_eq(c->ulimits.v[i].name, "nofile"))
			return false;
	return true;
}

static bool
has_piped_hook(const struct kvs *labels)
{
	return strchr(str_or(kvs_get(labels, LABEL_BACKUP_BEFORE), ""), '|') ||
	       strchr(str_or(kvs_get(labels, LABEL_BACKUP_AFTER), ""), '|');
}

static bool
gives_piped_hook(const struct service_spec *s)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (c->mounts.v[i].volume != NULL &&
		    has_piped_hook(&c->mounts.v[i].volume->labels))
			return true;
	return has_piped_hook(&s->labels);
}

/* ---- other objects ------------------------------------------------------- */

static void
find_trusted_subnet(struct look *l)
{
	if (covers_cluster(l, proxy_label_list(l->h->settings,
					       LABEL_TRUSTED_PROXY, l->a)))
		found(l, "setting", "--trusted-proxy");
}

static void
find_own_certs(struct look *l)
{
	if (str_eq(kvs_get(l->h->settings, LABEL_ACME_URL), ACME_URL_OFF))
		return;
	for (size_t i = 0; i < l->h->certs.count; i++) {
		const struct site_cert *c = l->h->certs.v[i];

		if (c->source == CERT_USER &&
		    cert_source_of(str_or(c->name, "")) == CERT_ACME)
			found(l, "certificate", c->name);
	}
}

static void
find_servers(struct look *l)
{
	const char *acme = kvs_get(l->h->settings, LABEL_ACME_URL);

	for (size_t i = 0; i < l->h->registries.count; i++) {
		const struct registry_login *r = l->h->registries.v[i];

		if (!r->insecure)
			found(l, "registry", r->host);
	}
	for (size_t i = 0; i < l->h->receivers.count; i++)
		found(l, "receiver",
		      ((const struct receiver *)l->h->receivers.v[i])
			      ->spec.name);
	if (!str_empty(acme) && !str_eq(acme, ACME_URL_OFF))
		found(l, "setting", "--acme-url");
}

static void
find_homes(struct look *l)
{
	for (size_t i = 0; i < l->h->volumes.count; i++) {
		const struct volume_object *o = l->h->volumes.v[i];

		if (!str_empty(o->hostname) && o->kind != VOLUME_FOLDER)
			found(l, "node", o->hostname);
	}
}

static void
find_piped_hooks(struct look *l)
{
	for (size_t i = 0; i < l->h->volumes.count; i++) {
		const struct volume_object *o = l->h->volumes.v[i];

		if (has_piped_hook(&o->labels))
			found(l, "volume", o->name);
	}
}

static bool
has_tight_loss(const struct kvs *labels)
{
	const struct protection p = protection_of(labels);

	return p.fails_over &&
	       (p.lease_ns < settings_number(labels, LABEL_LEASE) ||
		protection_least_loss_ns(p) > p.max_loss_ns);
}

static bool
gives_tight_loss(const struct service_spec *s)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (c->mounts.v[i].volume != NULL &&
		    has_tight_loss(&c->mounts.v[i].volume->labels))
			return true;
	return false;
}

static void
find_tight_losses(struct look *l)
{
	for (size_t i = 0; i < l->h->volumes.count; i++) {
		const struct volume_object *o = l->h->volumes.v[i];

		if (has_tight_loss(&o->labels))
			found(l, "volume", o->name);
	}
}

/* A stack that is alone in its cluster cannot affect other stacks. */
static void
find_evictable(struct look *l)
{
	struct strings stacks = { 0 };

	for (size_t i = 0; i < l->h->services.count; i++)
		strings_add(&stacks, l->a, service_stack(l->h->services.v[i]));
	for (size_t i = 0; stacks.count > 1 && i < l->h->users.count; i++) {
		const struct user_spec *u =
			&((const struct team_user *)l->h->users.v[i])->spec;

		for (uint32_t k = 0;
		     u->role == USER_DEPLOYER && k < u->stacks.count; k++)
			if (strings_has(&stacks, u->stacks.v[k]))
				found(l, "stack", u->stacks.v[k]);
	}
}

static void
find_wrong_copies(struct look *l)
{
	for (uint32_t i = 0; i < l->h->wrong_copies.count; i++)
		found(l, "volume", l->h->wrong_copies.v[i]);
}

static void
find_empty_drills(struct look *l)
{
	for (size_t i = 0; i < l->h->services.count; i++) {
		const struct service *s = l->h->services.v[i];
		const char *stack = kvs_get(&s->spec.labels, STACK_LABEL);

		if (stack != NULL &&
		    strings_has(&l->h->drilled_stacks, stack) &&
		    strings_has(&l->h->unsaved_users, s->spec.name) &&
		    !str_eq(kvs_get(&s->spec.labels, LABEL_BACKUP), "off"))
			found(l, "service", s->spec.name);
	}
}

/* The address of a server may have a password. */
static void
find_remote_target(struct look *l)
{
	if (!str_empty(l->h->target) && l->h->target[0] != '/')
		found(l, "the backup", "target");
}

static void
find_directory_target(struct look *l)
{
	if (str_starts(str_or(l->h->target, ""), "/") && l->h->nodes.count > 1)
		found(l, "backup target", l->h->target);
}

static bool
mounts_run(const struct service_spec *s)
{
	static const char *const above[] = { "/", "/run", "/run/", "/var/run",
					     "/var/run/" };
	const struct container_spec *c = s->task.container;
	bool does = false;

	for (uint32_t i = 0; i < c->mounts.count; i++)
		for (size_t k = 0; k < ARRAY_LEN(above); k++)
			does |= str_eq(c->mounts.v[i].source, above[k]);
	return does && !socket_is_meant(c);
}

/* ---- the table ----------------------------------------------------------- */

/* The functions of a row find its objects; each may be NULL. */
static const struct row {
	enum swarm_release since;
	const char *what, *remedy;
	bool is_silent; /* acts immediately, and no other problem shows it */
	bool (*route)(const struct look *l, const struct route_spec *r);
	bool (*service)(const struct service_spec *s);
	void (*find)(struct look *l);
} rows[] = {
	{ RELEASE_0_4,
	  "an application behind auth.users no longer receives the "
	  "Authorization header",
	  "if it checks the password again, set auth.keep_password", true,
	  .route = loses_password },
	{ RELEASE_0_4,
	  "a subnet in allow no longer admits the cluster's hosts and "
	  "containers",
	  "if they call the route, add \"cluster\" to allow", true,
	  .route = refuses_cluster },
	{ RELEASE_0_4,
	  "a subnet no longer makes the cluster's hosts and containers trusted "
	  "proxies",
	  "if a trusted proxy runs there, list its exact address", true,
	  .find = find_trusted_subnet },
	{ RELEASE_0_4,
	  "three days before a certificate that you supplied expires, its "
	  "names are sent to the public CA",
	  "if they are secret, replace it earlier, or set --acme-url off", true,
	  .find = find_own_certs },
	{ RELEASE_0_4,
	  "CF-Connecting-IP and other headers that identify the client are "
	  "removed",
	  "if an application reads them, set --trusted-proxy, and read "
	  "X-Forwarded-For",
	  .route = loses_client_headers },
	{ RELEASE_0_4,
	  "a new task fails if the port of its route does not respond",
	  "remove a route to a wrong port; if the port opens late, set a "
	  "longer --update-monitor",
	  .route = reaches_tasks },
	{ RELEASE_0_4,
	  "anonymous volumes, including an image's VOLUME, survive image "
	  "updates and pin a replica to its host",
	  "if they contain caches or code, add the label " LABEL_EPHEMERAL,
	  .service = may_keep_unnamed },
	{ RELEASE_0_4, "new replicas share a named volume, on one host",
	  "if each needs its own, put {{.Task.Slot}} into its name",
	  .service = shares_volume },
	{ RELEASE_0_4,
	  "a task may wait while a Docker container writes to its bind mount",
	  "if they share one, give the service --shared-writes",
	  .service = may_meet_docker },
	{ RELEASE_0_4, "new tasks may open 65536 files, instead of 1024",
	  "if a program cannot handle that, set --ulimit nofile=1024",
	  .service = has_default_limit },
	{ RELEASE_0_4,
	  "on btrfs, new volumes are subvolumes, which are not included in a "
	  "snapshot of /var/lib/swarm",
	  "if you take such snapshots, add the volumes", .find = find_homes },
	{ RELEASE_0_4, "a backup hook fails if any command of a pipe fails",
	  "if one may fail, handle that in the hook",
	  .service = gives_piped_hook, .find = find_piped_hooks },
	{ RELEASE_0_4,
	  "backups need the repository \"owner\", and are read back once a "
	  "month",
	  "if the credentials are limited to certain paths, allow it; expect "
	  "the downloads",
	  .find = find_remote_target },
	{ RELEASE_0_4,
	  "a host that sees a different directory at that path no longer "
	  "creates a new repository",
	  "make it the same directory on all hosts",
	  .find = find_directory_target },
	{ RELEASE_0_4,
	  "a server's certificate is rejected if it is signed with SHA-1, or "
	  "has its name only as the common name",
	  "replace such a certificate", .find = find_servers },
	{ RELEASE_0_5,
	  LABEL_MAX_LOSS
	  " now includes the time until the lease expires, so the lease is "
	  "shortened, or failover is no longer automatic",
	  "raise it to 30s more than " LABEL_STANDBY_EVERY,
	  .service = gives_tight_loss, .find = find_tight_losses },
	{ RELEASE_0_5,
	  "a task is stopped if its copy of a volume is missing writes that it "
	  "used to have",
	  "first choose which copy to use, as \"swarm problems\" describes",
	  .find = find_wrong_copies },
	{ RELEASE_0_5,
	  "a restore test fails if a volume of its stack has no backup",
	  "give each volume a schedule with " LABEL_BACKUP
	  ", or set that label to off",
	  .find = find_empty_drills },
	{ RELEASE_0_5,
	  "in a mount of / or /run, the API socket is read-only; such a mount "
	  "with ro and rshared is rejected",
	  "if the service needs more, give its container the "
	  "label " LABEL_SOCKET "=" SOCKET_OWN,
	  .service = mounts_run },
	{ RELEASE_0_5,
	  "a deployer's task that fills a shared disk is evicted, and loses "
	  "its files outside of volumes",
	  "if it writes large files that you need, give them a volume",
	  .find = find_evictable },
};

static void
look_at_service(struct look *l, const struct row *row,
		const struct service_spec *s)
{
	const struct route_specs all = routes_of(s->endpoint);

	if (row->service != NULL && s->task.container != NULL &&
	    row->service(s))
		found(l, "service", s->name);
	for (uint32_t i = 0; row->route != NULL && i < all.count; i++)
		if (row->route(l, &all.v[i]))
			found(l, "route", route_name(&all.v[i], l->a));
}

static struct strings
objects_of(const struct row *row, const struct holdings *h, struct arena *a)
{
	struct look l = { h, a, { 0 } };

	if (row->find != NULL)
		row->find(&l);
	for (size_t i = 0; i < h->services.count; i++)
		look_at_service(
			&l, row,
			&((const struct service *)h->services.v[i])->spec);
	return l.found;
}

struct changed_list
changes_since(enum swarm_release from, const struct holdings *h,
	      struct arena *a)
{
	struct changed_list ret = { 0 };

	for (const struct row *r = rows; r < rows + ARRAY_LEN(rows); r++) {
		struct changed c = { r->what, r->remedy, r->is_silent, { 0 } };

		if (r->since > from)
			c.objects = objects_of(r, h, a);
		if (c.objects.count > 0)
			*array_push(&ret, a) = c;
	}
	changes_add_stacks(from, h, a, &ret);
	return ret;
}

bool
changes_exist(enum swarm_release from)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (rows[i].since > from)
			return true;
	return changes_exist_for_stacks(from);
}

static enum swarm_release
oldest(struct object_span nodes, bool is_running)
{
	enum swarm_release ret = RELEASE_THIS;

	for (size_t i = 0; i < nodes.count; i++) {
		const struct node_object *n = nodes.v[i];
		const char *version = is_running ? n->description.engine.version
						 : n->upgraded_from;

		if (!str_empty(version) && release_of_version(version) < ret)
			ret = release_of_version(version);
	}
	return ret;
}

enum swarm_release
changes_running(struct object_span nodes)
{
	return oldest(nodes, true);
}

enum swarm_release
changes_unaccepted(struct object_span nodes)
{
	return oldest(nodes, false);
}
