/* protection.c - see protection.h. */
#include "core/protocol/volume/protection.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/backup_policy.h"
#include "core/model/naming.h"
#include "core/protocol/volume/untie.h"
#include "core/model/stack/protect.h"

#define IMPLIED_EVERY_NS (10 * NS_PER_S)
#define PREFIX "swarm."
#define LEASE_LEAST_NS (5 * NS_PER_S) /* as for the label */
#define OTHERS_BYTES_MAX 512 /* a report may have thousands of volumes */

static void
apply_level(const struct kvs *labels, struct protection *p)
{
	const bool has_count = kvs_get(labels, LABEL_STANDBY) != NULL;

	if (!has_count)
		p->standbys = 1;
	if (kvs_get(labels, LABEL_ON_LOSS) == NULL)
		p->fails_over = p->standbys > 0 &&
				protect_level_of(labels) == PROTECT_FAILOVER;
	p->is_implied =
		!has_count && kvs_get(labels, LABEL_STANDBY_EVERY) == NULL;
	if (p->is_implied)
		p->every_ns = IMPLIED_EVERY_NS;
}

/* A lease gets half of what max-loss leaves; a slow sync needs the rest. */
struct protection
protection_of(const struct kvs *labels)
{
	struct protection p = {
		.standbys = settings_number(labels, LABEL_STANDBY),
		.every_ns = settings_number(labels, LABEL_STANDBY_EVERY),
		.fails_over = str_eq(kvs_get(labels, LABEL_ON_LOSS), "standby"),
		.max_loss_ns = settings_number(labels, LABEL_MAX_LOSS),
		.lease_ns = settings_number(labels, LABEL_LEASE),
		.max_pause_ns = settings_number(labels, LABEL_MAX_PAUSE),
	};
	int64_t fits_ns;

	if (protect_is_on(labels))
		apply_level(labels, &p);
	fits_ns = (p.max_loss_ns - p.every_ns) / 2;
	if (p.fails_over && fits_ns < p.lease_ns)
		p.lease_ns =
			fits_ns > LEASE_LEAST_NS ? fits_ns : LEASE_LEAST_NS;
	p.has_default_lease = kvs_get(labels, LABEL_LEASE) == NULL &&
			      p.lease_ns == LEASE_MS * NS_PER_MS;
	return p;
}

int64_t
protection_least_loss_ns(struct protection p)
{
	return p.every_ns + p.lease_ns / LEASE_MS * LEASE_PROMISE_MS + NS_PER_S;
}

int64_t
protection_longest_interval_ns(struct protection p)
{
	const int64_t spare_ns = p.max_loss_ns - protection_least_loss_ns(p);

	if (!p.fails_over)
		return INT64_MAX;
	return p.every_ns + (spare_ns > 0 ? spare_ns / 2 : 0);
}

struct kvs
protection_merge(struct kvs onto, const struct kvs *labels, struct arena *a)
{
	for (uint32_t i = 0; i < labels->count; i++)
		if (str_starts(labels->v[i].key, PREFIX))
			onto = kvs_with(
				&onto, a, arena_strdup(a, labels->v[i].key),
				arena_strdup(a,
					     str_or(labels->v[i].value, "")));
	return onto;
}

struct kvs
protection_reported(const struct kvs *labels, struct arena *a)
{
	struct kvs ret = protection_merge((struct kvs){ 0 }, labels, a);
	size_t room = OTHERS_BYTES_MAX;

	for (uint32_t i = 0; i < labels->count; i++) {
		const char *key = labels->v[i].key;
		const char *value = str_or(labels->v[i].value, "");

		if (str_starts(key, PREFIX) ||
		    strlen(key) + strlen(value) > room)
			continue;
		room -= strlen(key) + strlen(value);
		ret = kvs_with(&ret, a, arena_strdup(a, key),
			       arena_strdup(a, value));
	}
	return ret;
}

struct kvs
protection_remove(const struct kvs *labels, struct arena *a)
{
	struct kvs ret = { 0 };

	for (uint32_t i = 0; i < labels->count; i++)
		if (!str_starts(labels->v[i].key, PREFIX))
			*array_push(&ret, a) = labels->v[i];
	return ret;
}

/* ---- checks -------------------------------------------------------------- */

static const char *
first_of_ours(const struct kvs *labels)
{
	for (uint32_t i = 0; i < labels->count; i++)
		if (str_starts(labels->v[i].key, PREFIX))
			return labels->v[i].key;
	return NULL;
}

static int
check_failover(struct protection p, struct err *e)
{
	char every[TIME_TEXT_MAX], loss[TIME_TEXT_MAX];

	if (p.fails_over && p.standbys == 0)
		return err_set(e, -EINVAL,
			       LABEL_ON_LOSS
			       "=standby needs a standby: set the "
			       "label " LABEL_STANDBY "=1");
	if (!p.fails_over || p.max_loss_ns > p.every_ns)
		return 0;
	duration_format(p.every_ns, every);
	duration_format(p.max_loss_ns, loss);
	return err_set(e, -EINVAL,
		       "a standby that is synced every %s would be older "
		       "than " LABEL_MAX_LOSS
		       " (%s): raise that, or lower " LABEL_STANDBY_EVERY,
		       every, loss);
}

/* A level stands for the labels that the finer ones need. It may be NULL. */
static int
check_values(const struct kvs *labels, const char *level, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct kvs all = level != NULL
				 ? kvs_with(labels, &a, LABEL_PROTECT, level)
				 : *labels;
	const struct protection p = protection_of(&all);

	if (p.standbys > 0 && kvs_get(&all, LABEL_STANDBY) == NULL)
		all = kvs_with(&all, &a, LABEL_STANDBY, "1");
	if (p.fails_over)
		all = kvs_with(&all, &a, LABEL_ON_LOSS, "standby");
	return settings_check(OF_VOLUME, &all, e) ?: check_failover(p, e);
}

static int
check_labels(const struct kvs *labels, const char *level,
	     const struct kvs *options, struct err *e)
{
	for (uint32_t i = 0; i < labels->count; i++)
		if (str_starts(labels->v[i].key, PREFIX) &&
		    settings_find(OF_VOLUME, labels->v[i].key) == NULL)
			return err_set(
				e, -EINVAL,
				"unknown label %.80s: swarm-settings(7) lists "
				"those that begin with \"" PREFIX "\"",
				labels->v[i].key);
	if (check_values(labels, level, e) < 0)
		return -EINVAL;
	if (options->count > 0 && first_of_ours(labels) != NULL)
		return err_set(e, -EINVAL,
			       "swarm cannot replicate a volume that mounts "
			       "external storage: remove the label %s",
			       first_of_ours(labels));
	return 0;
}

int
protection_check(const struct kvs *labels, const struct kvs *options,
		 struct err *e)
{
	return check_labels(labels, NULL, options, e);
}

/* Returns why no slot of the service keeps the volume, or NULL. */
static const char *
why_unclaimed(const struct service_spec *spec, const struct mount *m)
{
	owned(arena_fini) struct arena a = { 0 };

	if (str_empty(m->source))
		return "the volume is anonymous";
	if (mode_is_per_node(mode_of(spec)))
		return "a global service has a volume on each host";
	if (untie_names(&spec->labels, m, &a))
		return LABEL_UNTIE " names the volume";
	return NULL;
}

static int
check_mount(const struct service_spec *spec, const struct mount *m,
	    struct err *e)
{
	const struct volume_options *o = m->volume;
	const struct kvs none = { 0 };

	if (check_labels(&o->labels, kvs_get(&spec->labels, LABEL_PROTECT),
			 o->driver != NULL ? &o->driver->options : &none,
			 e) < 0)
		return -EINVAL;
	if (protection_of(&o->labels).standbys == 0 ||
	    why_unclaimed(spec, m) == NULL)
		return 0;
	return err_set(e, -EINVAL,
		       "no task could fail over to a standby, because %s: "
		       "remove the label " LABEL_STANDBY,
		       why_unclaimed(spec, m));
}

int
protection_check_service(const struct service_spec *spec, struct err *e)
{
	const struct container_spec *c = spec->task.container;

	for (uint32_t i = 0; i < spec->labels.count; i++)
		if (str_starts(spec->labels.v[i].key, LABEL_STANDBY) ||
		    str_eq(spec->labels.v[i].key, LABEL_ON_LOSS))
			return err_set(e, -EINVAL,
				       "%.80s is a label of a volume, not of a "
				       "service: set it under \"volumes\", or "
				       "with volume-label= in --mount",
				       spec->labels.v[i].key);
	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];

		if (m->volume != NULL && check_mount(spec, m, e) < 0)
			return err_wrap(
				e, -EINVAL, "volume %.255s",
				str_or(m->source, str_or(m->target, "")));
	}
	return backup_check_service(spec, e);
}
