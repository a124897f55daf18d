/* protection.c - see protection.h. */
#include "core/protocol/volume/protection.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/backup/policy.h"
#include "core/model/naming.h"
#include "core/protocol/volume/untie.h"

#define PREFIX "swarm."
#define EVERY_NS (60 * NS_PER_S)
#define EVERY_MIN_NS (10 * NS_PER_S)
#define MAX_LOSS_NS (300 * NS_PER_S)
#define MAX_PAUSE_NS (5 * NS_PER_S)
#define PAUSE_MIN_NS (100 * NS_PER_MS)
#define DURATION_MAX_NS (NS_PER_S * 3600 * 8760)

static bool
read_duration(const char *value, int64_t least_ns, int64_t *ret_ns)
{
	int64_t ns;

	if (!duration_parse(value, &ns) || ns < least_ns ||
	    ns > DURATION_MAX_NS)
		return false;
	*ret_ns = ns;
	return true;
}

static bool
read_standbys(const char *value, struct protection *p)
{
	uint64_t count;

	if (!str_to_u64(value, &count) || count > STANDBYS_MAX)
		return false;
	p->standbys = count;
	return true;
}

static bool
read_every(const char *value, struct protection *p)
{
	return read_duration(value, EVERY_MIN_NS, &p->every_ns);
}

static bool
read_on_loss(const char *value, struct protection *p)
{
	p->fails_over = str_eq(value, "standby");
	return p->fails_over || str_eq(value, "wait");
}

static bool
read_max_loss(const char *value, struct protection *p)
{
	return read_duration(value, EVERY_MIN_NS, &p->max_loss_ns);
}

static bool
read_max_pause(const char *value, struct protection *p)
{
	return read_duration(value, PAUSE_MIN_NS, &p->max_pause_ns);
}

static const struct setting {
	const char *label;
	bool (*read)(const char *value, struct protection *p);
	const char *wants;
	const char *needs; /* another label, or NULL */
} settings[] = {
	{ LABEL_STANDBY, read_standbys,
	  "a number of copies, from 0 to " TEXT_OF(STANDBYS_MAX), NULL },
	{ LABEL_STANDBY_EVERY, read_every, "a duration from 10s to 8760h",
	  LABEL_STANDBY },
	{ LABEL_ON_LOSS, read_on_loss, "wait or standby", NULL },
	{ LABEL_MAX_LOSS, read_max_loss, "a duration from 10s to 8760h",
	  LABEL_ON_LOSS },
	{ LABEL_MAX_PAUSE, read_max_pause, "a duration from 100ms to 8760h",
	  NULL },
};

static const struct setting *
setting_of(const char *label)
{
	for (size_t i = 0; i < ARRAY_LEN(settings); i++)
		if (str_eq(label, settings[i].label))
			return &settings[i];
	return NULL;
}

struct protection
protection_of(const struct kvs *labels)
{
	struct protection p = { .every_ns = EVERY_NS,
				.max_loss_ns = MAX_LOSS_NS,
				.max_pause_ns = MAX_PAUSE_NS };

	for (uint32_t i = 0; i < labels->count; i++) {
		const struct setting *s = setting_of(labels->v[i].key);

		if (s != NULL) /* an invalid value changes nothing */
			(void)s->read(str_or(labels->v[i].value, ""), &p);
	}
	return p;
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
check_label(const struct kv *label, const struct kvs *all, struct err *e)
{
	const struct setting *s = setting_of(label->key);
	const char *value = str_or(label->value, "");

	if (backup_is_label(label->key))
		return backup_check_label(label, e);
	if (s == NULL)
		return err_set(e, -EINVAL,
			       "unknown label %.80s: swarm-volume(8) lists "
			       "those that begin with \"" PREFIX "\"",
			       label->key);
	if (!s->read(value, &(struct protection){ 0 }))
		return err_set(
			e, -EINVAL,
			"invalid value \"%.80s\" of the label %s: want %s",
			value, s->label, s->wants);
	if (s->needs != NULL && kvs_get(all, s->needs) == NULL)
		return err_set(e, -EINVAL,
			       "the label %s has no effect alone: set %s, too",
			       s->label, s->needs);
	return 0;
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
		       "a standby that is renewed every %s gets older "
		       "than " LABEL_MAX_LOSS
		       " (%s): raise that, or lower " LABEL_STANDBY_EVERY,
		       every, loss);
}

int
protection_check(const struct kvs *labels, const struct kvs *options,
		 struct err *e)
{
	for (uint32_t i = 0; i < labels->count; i++)
		if (str_starts(labels->v[i].key, PREFIX) &&
		    check_label(&labels->v[i], labels, e) < 0)
			return -EINVAL;
	if (options->count > 0 && first_of_ours(labels) != NULL)
		return err_set(e, -EINVAL,
			       "swarm does not copy what a volume's options "
			       "mount: remove the label %s",
			       first_of_ours(labels));
	return check_failover(protection_of(labels), e);
}

/* Returns why no slot of the service keeps the volume, or NULL. */
static const char *
why_unclaimed(const struct service_spec *spec, const struct mount *m)
{
	owned(arena_fini) struct arena a = { 0 };

	if (str_empty(m->source))
		return "the volume has no name";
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

	if (protection_check(&o->labels,
			     o->driver != NULL ? &o->driver->options : &none,
			     e) < 0)
		return -EINVAL;
	if (protection_of(&o->labels).standbys == 0 ||
	    why_unclaimed(spec, m) == NULL)
		return 0;
	return err_set(e, -EINVAL,
		       "no task could go on with a standby, because %s: remove "
		       "the label " LABEL_STANDBY,
		       why_unclaimed(spec, m));
}

int
protection_check_service(const struct service_spec *spec, struct err *e)
{
	const struct container_spec *c = spec->task.container;

	for (uint32_t i = 0; i < spec->labels.count; i++)
		if (str_starts(spec->labels.v[i].key, LABEL_STANDBY) ||
		    str_eq(spec->labels.v[i].key, LABEL_ON_LOSS))
			return err_set(
				e, -EINVAL,
				"%.80s is a label of a volume, not of a "
				"service: set it under \"volumes\", or by "
				"volume-label= in --mount",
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
