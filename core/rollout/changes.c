/* changes.c - see changes.h. */
#include "core/rollout/changes.h"

#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/source.h"
#include "core/model/backup_policy.h"
#include "core/model/compose_names.h"
#include "core/model/disk_space.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/model/port.h"
#include "core/model/proxy/route.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/protect.h"
#include "core/model/text.h"
#include "core/protocol/socket_scope.h"
#include "core/protocol/volume/unnamed.h"

/* Returns whether s is protected, and writes to a mount of this type whose
 * source is within the folder. folder may be NULL. */
static bool
protects_mount(const struct service_spec *s, int type, const char *folder)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];

		if (m->type == type && !m->read_only &&
		    (folder == NULL ||
		     path_is_within(str_or(m->source, ""), folder)))
			return behavior_has(&s->labels,
					    BEHAVIOR_CREATES_RESTORE_POINTS);
	}
	return false;
}

static bool
writes_to_project(const struct service_spec *s)
{
	const char *folder = kvs_get(&s->labels, LABEL_PROJECT_FOLDER);

	return folder != NULL && protects_mount(s, MOUNT_BIND, folder);
}

/* The objects show neither where the data is nor how large it is. */
static bool
may_lack_room_for_point(const struct service_spec *s, const struct holdings *h)
{
	if (kvs_get(&s->labels, LABEL_POINT_ON_DEPLOY) != NULL ||
	    !(protects_mount(s, MOUNT_VOLUME, NULL) || writes_to_project(s)))
		return false;
	for (size_t i = 0; i < h->nodes.count; i++) {
		const struct node_object *n = h->nodes.v[i];

		if (disk_level_of_volumes(&n->status) != DISK_FINE)
			return true;
	}
	return false;
}

static bool
has_unreplicated_folder(const struct service_spec *s, const struct holdings *h)
{
	return h->nodes.count > 1 && writes_to_project(s);
}

static bool
has_port_behind_firewall(const struct service_spec *s, const struct holdings *h)
{
	(void)h;
	for (uint32_t i = 0;
	     s->endpoint != NULL && i < s->endpoint->ports.count; i++)
		if (port_obeys_firewall(&s->endpoint->ports.v[i]))
			return true;
	return false;
}

/* The previous release scheduled only the volumes and the writable project
 * directories of protected stacks. */
static bool
gets_backups(const struct service_spec *s, const struct holdings *h)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct sources all =
		sources_of(&(struct service){ .spec = *s }, &s->task, &a);

	for (uint32_t i = 0; h->has_default_backups && i < all.count; i++)
		if (all.v[i].may_tie &&
		    kvs_get(&all.v[i].labels, LABEL_BACKUP) == NULL &&
		    !behavior_has(&all.v[i].labels,
				  BEHAVIOR_CREATES_RESTORE_POINTS))
			return true;
	return false;
}

/* The spec shows all such mounts, except a volume that got its options from
 * "volume create", and a directory on a shared file system. */
static bool
has_mount_without_backup(const struct service_spec *s, const struct holdings *h)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct sources all =
		sources_of(&(struct service){ .spec = *s }, &s->task, &a);

	for (uint32_t i = 0; h->has_backups && i < all.count; i++) {
		const struct source *x = &all.v[i];
		const bool is_claimed = x->may_tie &&
					(x->writes || x->in_project) &&
					!mode_is_per_node(mode_of(s));

		if (source_needs_backup(x, &s->labels, &a) &&
		    (x->folder ? !is_claimed : x->writes && x->options != NULL))
			return true;
	}
	return false;
}

static bool
has_read_only_socket(const struct service_spec *s, const struct holdings *h)
{
	(void)h;
	return socket_is_mounted_read_only(s->task.container);
}

/* The objects do not show the paths that an image declares. */
static bool
replaces_anonymous_volume(const struct service_spec *s,
			  const struct holdings *h)
{
	const struct container_spec *c = s->task.container;

	(void)h;
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (unnamed_is_data(&c->mounts.v[i]) &&
		    !unnamed_is_ephemeral(&s->labels, c->mounts.v[i].target))
			return !behavior_has(&s->labels,
					     BEHAVIOR_KEEPS_ANONYMOUS_VOLUMES);
	return false;
}

static bool
has_route_with_allow_list(const struct service_spec *s,
			  const struct holdings *h)
{
	const struct route_specs all = routes_of(s->endpoint);

	(void)h;
	for (uint32_t i = 0; i < all.count; i++)
		if ((all.v[i].allow.count > 0 || all.v[i].allows_cluster) &&
		    all.v[i].tls != ROUTE_TLS_PASSTHROUGH)
			return true;
	return false;
}

/* Each release begins with an empty table. */
const struct release_change release_changes[] = {
	{ "new published ports obey the hosts' firewalls; the ports that were "
	  "open before the upgrade still bypass them, as \"swarm info\" shows",
	  "after the upgrade, open the ports that you need in each firewall, "
	  "then run: swarm update --firewall-bypass \"\"",
	  has_port_behind_firewall, false },
	{ "a read-only mount of the API socket only reads; the services that "
	  "had one before the upgrade keep the whole API, as \"swarm info\" "
	  "shows",
	  "after the upgrade, give those that write the label " LABEL_SOCKET
	  "=" SOCKET_OWN ", then run: swarm update --socket-writers \"\"",
	  has_read_only_socket, false },
	{ "a deployment is rejected if its restore point does not fit, and a "
	  "host's disk is nearly full",
	  "free disk space, or deploy with --accept data:restore-point",
	  may_lack_room_for_point, false },
	{ "a project directory without a standby is reported as a problem",
	  "set " PROTECT_KEY " in the compose file, and deploy it",
	  has_unreplicated_folder, false },
	{ "every volume and bind mount in use is backed up daily, which needs "
	  "its size in the backup target and on its host",
	  "see the sizes with \"swarm volume ls\"; to opt out, set the "
	  "label " LABEL_BACKUP "=off on the service or volume",
	  gets_backups, false },
	{ "a mount that cannot be backed up is reported as a problem, and "
	  "makes "
	  "\"swarm backup create\" and restore tests fail",
	  "move its files to a named volume, or list its target in the "
	  "label " LABEL_EPHEMERAL,
	  has_mount_without_backup, false },
	{ "an update is rejected if it leaves data in an anonymous volume "
	  "behind; this also applies to an image's VOLUME, which is not listed",
	  "use a named volume, set the label " LABEL_EPHEMERAL
	  ", or pass --accept data:SERVICE",
	  replaces_anonymous_volume, false },
	{ "a route with an allow list rejects a request that a load balancer "
	  "or proxy has forwarded for an address outside of the list",
	  "add the visitors' addresses to the list, or remove the list if the "
	  "site is public",
	  has_route_with_allow_list, false },
	{ 0 },
};

bool
changes_exist(const struct release_change *table, enum swarm_release from)
{
	return from < RELEASE_THIS && table->what != NULL;
}

/* A stack is named once for all of its services. */
static struct strings
objects_of(const struct release_change *change, const struct holdings *h,
	   struct arena *a)
{
	struct strings ret = { 0 };

	for (size_t i = 0; i < h->services.count; i++) {
		const struct service *s = h->services.v[i];
		const char *stack = service_stack(s);

		if (s->spec.task.container == NULL ||
		    !change->affects(&s->spec, h))
			continue;
		strings_add(
			&ret, a,
			str_empty(stack)
				? arena_printf(a, "service %s", s->spec.name)
				: arena_printf(a, "stack %s", stack));
	}
	return ret;
}

struct changed_list
changes_since(const struct release_change *table, enum swarm_release from,
	      const struct holdings *h, struct arena *a)
{
	struct changed_list ret = { 0 };

	if (!changes_exist(table, from))
		return ret;
	for (const struct release_change *row = table; row->what != NULL;
	     row++) {
		const struct changed c = { row, objects_of(row, h, a) };

		if (c.objects.count > 0)
			*array_push(&ret, a) = c;
	}
	return ret;
}

const char *
changes_describe_silent(const struct release_change *table,
			const struct holdings *h, struct arena *a)
{
	const struct changed_list all =
		changes_since(table, changes_unaccepted(h->nodes), h, a);
	const char *text = NULL;

	for (uint32_t i = 0; i < all.count; i++) {
		struct name_list names = { 0 };

		if (!all.v[i].change->is_silent)
			continue;
		for (uint32_t k = 0; k < all.v[i].objects.count; k++)
			name_list_add(&names, a, all.v[i].objects.v[k]);
		text = arena_printf(
			a, "%s%s %s (%s)", str_or(text, "since the upgrade,"),
			text != NULL ? ";" : "", all.v[i].change->what,
			name_list_text(&names, a));
	}
	return text;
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
