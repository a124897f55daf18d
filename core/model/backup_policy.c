/* backup_policy.c - see backup_policy.h. */
#include "core/model/backup_policy.h"

#include <errno.h>
#include <string.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/calendar/cron.h"
#include "core/codec/fields.h"
#include "core/model/naming.h"
#include "core/model/settings.h"
#include "core/model/stack/protect.h"
#include "core/model/backup_job.h"

#define OFF "off"
#define KEEP_MAX 100000
#define TEXT_MAX 4096

NAMES(backup_mode, "pause", "stop", "live");

static const char *
setting(const struct cluster *c, const struct volume_object *o, const char *key)
{
	return str_or(kvs_get(&o->labels, key), kvs_get(&c->spec.labels, key));
}

static bool
is_anonymous(const struct volume_object *o)
{
	return o->claims.count == 0 &&
	       strspn(o->name, "0123456789abcdef") == CONTAINER_ID_LEN;
}

bool
backup_is_possible(const struct volume_object *o)
{
	return o->kind == VOLUME_PLAIN || o->kind == VOLUME_FOLDER;
}

bool
backup_can_be_scheduled(const struct volume_object *o)
{
	return backup_is_possible(o) && !is_anonymous(o) &&
	       !str_empty(o->node_id);
}

bool
backup_has_label(const struct cluster *c, const struct volume_object *o)
{
	return !str_empty(setting(c, o, LABEL_BACKUP));
}

static bool
backup_is_implied(const struct cluster *c, const struct volume_object *o)
{
	return c->backup_target != NULL && !c->backup_target->read_only &&
	       protect_is_on(&o->labels) && !backup_has_label(c, o);
}

struct backup_policy
backup_policy_of(const struct cluster *c, const struct volume_object *o)
{
	struct backup_policy p = {
		setting(c, o, LABEL_BACKUP),
		str_or(setting(c, o, LABEL_BACKUP_KEEP), BACKUP_KEEP_DEFAULT),
		enum_from_name(
			&backup_mode_names,
			str_or(setting(c, o, LABEL_BACKUP_MODE), "pause")),
		kvs_get(&o->labels, LABEL_BACKUP_BEFORE),
		kvs_get(&o->labels, LABEL_BACKUP_AFTER),
		kvs_get(&o->labels, LABEL_BACKUP_SERVICE),
	};

	if (backup_is_implied(c, o))
		p.schedule = BACKUP_SCHEDULE_DEFAULT;
	if (str_eq(str_or(p.schedule, OFF), OFF) || !backup_is_possible(o) ||
	    str_empty(o->node_id))
		p.schedule = NULL;
	if (p.mode <= 0)
		p.mode = BACKUP_PAUSE;
	return p;
}

const char *
backup_image_of(const struct cluster *c)
{
	return str_or(kvs_get(&c->spec.labels, LABEL_BACKUP_IMAGE),
		      BACKUP_IMAGE_DEFAULT);
}

/* ---- checks -------------------------------------------------------------- */

/* Each rule keeps at least the newest backup. */
static bool
is_rule(const char *rule)
{
	static const char *const keys[] = { "last=",   "hourly=",  "daily=",
					    "weekly=", "monthly=", "yearly=" };
	uint64_t count;

	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		if (str_starts(rule, keys[i]))
			return str_to_u64(rule + strlen(keys[i]), &count) &&
			       rule[strlen(keys[i])] != '0' &&
			       count <= KEEP_MAX;
	return false;
}

int
backup_keep_read(const char *text, struct arena *a, struct strings *ret,
		 struct err *e)
{
	struct strings flags = { 0 };

	for (bool more = !str_eq(text, "all"); more; text++) {
		const char *rule;

		text += strspn(text, " ");
		rule = arena_strndup(a, text, strcspn(text, ","));
		if (!is_rule(rule))
			return err_set(
				e, -EINVAL,
				"\"%.40s\" is not a valid retention rule: want "
				"last=N, hourly=N, daily=N, weekly=N, "
				"monthly=N or yearly=N, with N from 1; or all",
				rule);
		*array_push(&flags, a) = arena_printf(a, "--keep-%s", rule);
		text += strlen(rule);
		more = *text == ',';
	}
	*ret = flags;
	return 0;
}

int
backup_check_text(const char *text, struct err *e)
{
	if (!str_empty(text) && strlen(text) <= TEXT_MAX)
		return 0;
	return err_set(e, -EINVAL, "want 1 to %d characters", TEXT_MAX);
}

int
backup_check_schedule(const char *text, struct err *e)
{
	struct cron ignored;

	return str_eq(text, OFF) ? 0 : cron_parse(text, &ignored, e);
}

int
backup_check_keep(const char *text, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct strings ignored;
	int r = backup_check_text(text, e);

	return r < 0 ? r : backup_keep_read(text, &a, &ignored, e);
}

bool
backup_is_label(const char *key)
{
	return str_starts(key, LABEL_BACKUP) &&
	       settings_find(OF_VOLUME, key) != NULL;
}

struct kvs
backup_inherit(struct kvs own, const struct kvs *service, struct arena *a)
{
	for (uint32_t i = 0; i < service->count; i++)
		if (backup_is_label(service->v[i].key) &&
		    kvs_get(&own, service->v[i].key) == NULL)
			own = kvs_with(&own, a, service->v[i].key,
				       service->v[i].value);
	return own;
}

/* A compose file's "labels" are those of the container. */
int
backup_check_service(const struct service_spec *spec, struct err *e)
{
	const struct container_spec *c = spec->task.container;

	if (c != NULL && kvs_get(&c->labels, LABEL_BACKUP) != NULL)
		return err_set(e, -EINVAL,
			       LABEL_BACKUP
			       " cannot be a container label: set it on a "
			       "volume, or on the service (deploy.labels)");
	for (uint32_t i = 0; i < spec->labels.count; i++) {
		const struct kv *label = &spec->labels.v[i];

		if (!str_starts(label->key, LABEL_BACKUP))
			continue;
		if (!backup_is_label(label->key))
			return err_set(
				e, -EINVAL,
				"unknown label %.80s: see swarm-backup(8)",
				label->key);
		if (mode_is_per_node(mode_of(spec)) &&
		    !(str_eq(label->key, LABEL_BACKUP) &&
		      str_eq(label->value, OFF)))
			return err_set(e, -EINVAL,
				       "a global service is not pinned to its "
				       "data: set %s on its volumes instead",
				       label->key);
	}
	return 0;
}
