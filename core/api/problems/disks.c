/* disks.c - disks of volumes that have failed, while their hosts are up. */
#include <string.h>

#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/manager/homes/backed_up.h"
#include "core/model/naming.h"

#define PATH_CHARS                                                             \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./~-"

/* Returns NULL if the node is down, which is a problem of its own. */
static const char *
fault_of(const struct search *s, const struct node_object *n)
{
	return n != NULL && n->status.state != NODE_DOWN
		       ? homes_disk_fault(s->homes, n->head.id)
		       : NULL;
}

bool
find_disk_failed(const struct search *s, const void *object,
		 struct problem *ret)
{
	const char *fault = fault_of(s, object);

	if (fault == NULL)
		return false;
	ret->cause = arena_printf(s->a, "%.400s", fault);
	ret->remedy = arena_printf(
		s->a,
		"see \"dmesg\" on %s; repair or replace the disk, and reboot",
		node_name(object));
	return true;
}

bool
find_data_on_failed_disk(const struct search *s, const void *object,
			 struct problem *ret)
{
	const struct volume_object *o = object;
	const struct service *user;

	if (o->kind != VOLUME_PLAIN ||
	    fault_of(s, homes_node(s->homes, o->node_id)) == NULL)
		return false;
	user = claims_waiting(s->homes, o);
	if (user == NULL)
		return false;
	ret->cause = arena_printf(
		s->a, "service %s has its data on %s, whose disk has failed",
		user->spec.name, o->hostname);
	ret->remedy = arena_printf(s->a, "repair the disk; %s",
				   problem_failover_remedy(s, o, ret));
	/* Without a standby, that advice names the backup already. */
	if (ret->promotable != NULL &&
	    series_of_volume(s->homes->state, o) != NULL)
		ret->remedy = arena_printf(s->a, "%s; %s", ret->remedy,
					   problem_restoring(s, o));
	return true;
}

/* The path is a node's word, and stands in a command that deletes. */
static bool
is_plain(const char *path)
{
	return path[strspn(path, PATH_CHARS)] == '\0' &&
	       strstr(path, "..") == NULL && strstr(path, "/volumes/~") != NULL;
}

bool
find_data_undeleted(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct node_object *n = object;
	const struct volume_report *r = homes_report(s->homes, n->head.id);

	if (r == NULL || str_empty(r->undeleted) || homes_is_lost(s->homes, n))
		return false;
	ret->cause = arena_printf(s->a,
				  "it cannot delete %s, which contains files "
				  "of a removed volume, copy or restore point",
				  r->undeleted);
	ret->remedy = is_plain(r->undeleted)
			      ? arena_printf(s->a,
					     "on that host: chattr -Rf -ia %s; "
					     "rm -r --one-file-system %s",
					     r->undeleted, r->undeleted)
			      : "on that host, run \"chattr -R -ia\" on the "
				"directory, then delete it";
	return true;
}
