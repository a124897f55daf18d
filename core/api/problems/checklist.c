/* checklist.c - the table of the checklist's items; see checklist.h. */
#include "core/api/problems/checklist.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/feature.h"
#include "core/manager/homes/alias.h"
#include "core/manager/homes/backed_up.h"
#include "core/model/drill.h"
#include "core/model/floating.h"

/* Features have rows of their own, with the ranks between these. */
static const struct checklist_item own_items[] = {
	{ 10, "managers", is_missing_managers },
	{ 15, "encryption", is_missing_encryption },
	{ 20, "replicas", is_missing_replicas },
	{ 30, "health-checks", is_missing_health_checks },
	{ 40, "memory-limits", is_missing_memory_limits },
	{ 80, "standbys", is_missing_standbys },
	{ 0 },
};

struct items {
	struct checklist_item *v;
	uint32_t count;
};

static void
add_items(struct items *to, struct arena *a, const struct checklist_item *rows)
{
	for (; rows->name != NULL; rows++)
		*array_push(to, a) = *rows;
}

static int
by_rank(const void *x, const void *y)
{
	const struct checklist_item *a = x, *b = y;

	return a->rank != b->rank ? (int)a->rank - (int)b->rank
				  : strcmp(a->name, b->name);
}

static struct items
all_items(struct arena *a)
{
	struct items ret = { 0 };

	add_items(&ret, a, own_items);
	feature_each (f, checklist)
		add_items(&ret, a, (*f)->checklist);
	check(ret.v != NULL);
	qsort(ret.v, ret.count, sizeof(*ret.v), by_rank);
	return ret;
}

struct strings
checklist_names(struct arena *a)
{
	const struct items all = all_items(a);
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		strings_add(&ret, a, all.v[i].name);
	return ret;
}

struct unmet_items
checklist_find(const struct control_env *env, struct problems problems,
	       struct arena *a)
{
	const struct items all = all_items(a);
	struct homes_view homes;
	const struct audit au = { env, a, &homes, problems };
	struct unmet_items ret = { 0 };

	check(!env->leaderless);
	homes_view_init(&homes, env->state, env->controllers, env->now);
	for (uint32_t i = 0; i < all.count; i++) {
		struct unmet_item l = { .item = all.v[i].name };

		if (!all.v[i].unmet_items(&au, &l))
			continue;
		check(!str_empty(l.text));
		check(!str_empty(l.remedy));
		l.text = alias_text(env->state, l.text, a);
		l.remedy = alias_text(env->state, l.remedy, a);
		*array_push(&ret, a) = l;
	}
	homes_view_end(&homes, NULL);
	return ret;
}

/* ---- the objects that count ---------------------------------------------- */

bool
checklist_has_problem(const struct audit *au, const struct object *o)
{
	for (size_t i = 0; i < au->problems.count; i++)
		if (str_eq(au->problems.v[i].id, o->id))
			return true;
	return false;
}

bool
checklist_counts(const struct service *s)
{
	return !service_is_of_drill(s) &&
	       kvs_get(&s->spec.labels, LABEL_PREVIEW) == NULL;
}

static bool
has_data(struct homes_view *v, const struct volume_object *o)
{
	const struct service *s = claims_current(v, o);

	return backup_can_be_scheduled(o) && str_empty(o->cloned_for) &&
	       (s == NULL || checklist_counts(s)) &&
	       !series_is_configuration(v, o);
}

struct volumes
checklist_data(const struct audit *au)
{
	const struct volumes all = homes_all(au->homes);
	struct volumes ret = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		if (has_data(au->homes, all.v[i]))
			*array_push(&ret, au->a) = all.v[i];
	return ret;
}

/* ---- addresses that fail with the cluster -------------------------------- */

static const char *
host_of(const char *url, struct arena *a)
{
	const char *login_end;

	if (str_starts(url, "http://") || str_starts(url, "https://") ||
	    str_starts(url, "//"))
		url = strchr(url, '/') + 2;
	login_end = memrchr(url, '@', strcspn(url, "/"));
	if (login_end != NULL)
		url = login_end + 1;
	if (*url == '[')
		return arena_strndup(a, url + 1, strcspn(url + 1, "]"));
	return arena_strndup(a, url, strcspn(url, ":/"));
}

static bool
is_loopback(const char *host)
{
	return str_cmp_nocase(host, "localhost") == 0 || str_eq(host, "::1") ||
	       (str_starts(host, "127.") &&
		host[strspn(host, "0123456789.")] == '\0');
}

static bool
is_route_of(const struct service *s, const char *host)
{
	const struct route_specs routes = routes_of(s->spec.endpoint);
	const char *parent = host + strcspn(host, ".");

	for (uint32_t i = 0; i < routes.count; i++) {
		const char *name = routes.v[i].host;

		if (*name == '*' ? str_cmp_nocase(parent, name + 1) == 0
				 : str_cmp_nocase(host, name) == 0)
			return true;
	}
	return false;
}

bool
checklist_is_inside(const struct audit *au, const char *url)
{
	const struct state *state = au->env->state;
	const char *host = host_of(url, au->a);
	bool ret = is_loopback(host);

	if (*host == '\0')
		return false;
	state_each (struct node_object, n, state, OBJECT_NODE)
		ret |= str_eq(host, n->status.addr) ||
		       str_eq(host, n->data_addr) ||
		       str_cmp_nocase(host,
				      str_or(n->description.hostname, "")) == 0;
	state_each (struct floating, f, state, OBJECT_ADDRESS)
		ret |= strings_has(&f->spec.ips, host);
	state_each (struct service, s, state, OBJECT_SERVICE)
		ret |= is_route_of(s, host);
	return ret;
}

/* ---- words --------------------------------------------------------------- */

/* strings_add() copies the whole list, which may have thousands of names. */
void
checklist_add(const struct audit *au, struct strings *names, const char *name)
{
	if (!strings_has(names, name))
		*array_push(names, au->a) = name;
}

const char *
checklist_subject(const struct audit *au, const char *noun,
		  const struct strings *names)
{
	const struct strings sorted = strings_copy(names, au->a);
	struct name_list list = { 0 };

	if (sorted.count > 1)
		qsort(sorted.v, sorted.count, sizeof(*sorted.v), str_cmp_at);
	for (uint32_t i = 0; i < sorted.count; i++)
		name_list_add(&list, au->a, sorted.v[i]);
	return arena_printf(
		au->a, list.count == 1 ? "the %s %s has" : "the %ss %s have",
		noun, name_list_text(&list, au->a));
}

const char *
checklist_argument(const struct strings *names, const char *placeholder)
{
	return names->count == 1 ? names->v[0] : placeholder;
}
