/* label_forms.c - see label_forms.h. */
#include "core/compose/label_forms.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/check.h"
#include "core/compose/meaning.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/port.h"

#define BETWEEN ", \t\r\n"
#define ROUTES_BYTES_MAX (256U << 10)

static struct strings
words_of(const char *text, struct arena *a)
{
	struct strings ret = { 0 };

	while (*(text += strspn(text, BETWEEN)) != '\0') {
		const size_t len = strcspn(text, BETWEEN);

		*array_push(&ret, a) = arena_strndup(a, text, len);
		text += len;
	}
	return ret;
}

/* ---- routes -------------------------------------------------------------- */

static struct doc *
map_with(const char *key, struct doc *member, struct arena *a)
{
	member->key = key;
	return arena_dup(a,
			 &(struct doc){ DOC_MAP, .v = member, .count = 1,
					.file = LABEL_ROUTES, .line = 1 },
			 sizeof(*member));
}

static int
read_list(const char *text, struct arena *a, struct doc **ret, struct err *e)
{
	const char first = text[strspn(text, BETWEEN)];
	struct strings words;

	if (strlen(text) > ROUTES_BYTES_MAX)
		return err_set(e, -EINVAL, "the label %s is larger than %u kB",
			       LABEL_ROUTES, ROUTES_BYTES_MAX >> 10);
	if (first == '[' || first == '-')
		return doc_read(LABEL_ROUTES, text, strlen(text), a, ret, e);
	words = words_of(text, a);
	*ret = arena_alloc(a, sizeof(**ret));
	**ret = (struct doc){ DOC_LIST, .file = LABEL_ROUTES, .line = 1 };
	for (uint32_t i = 0; i < words.count; i++)
		*array_push(*ret, a) =
			(struct doc){ DOC_STRING, words.v[i],
				      .file = LABEL_ROUTES, .line = 1 };
	return 0;
}

/* The value is checked as a part of a file that has nothing else. */
static int
read_routes(const char *text, const char *service, struct arena *a,
	    struct route_specs *ret, struct err *e)
{
	struct cursor top = { 0 }, services, one, all;
	struct strings notices = { 0 };
	struct doc *list = NULL;

	if (read_list(text, a, &list, e) < 0 || list == NULL)
		return -EINVAL;
	top.d = map_with("services",
			 map_with(service, map_with("x-routes", list, a), a),
			 a);
	if (compose_check(top.d, a, &notices, e) < 0)
		return -EINVAL;
	services = cursor_below(&top, top.d->v);
	one = cursor_below(&services, services.d->v);
	all = cursor_below(&one, list);
	*ret = (struct route_specs){ 0 };
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		const struct cursor at = cursor_at(&all, i);

		if (convert_route(&at, a, array_push(ret, a), e) < 0)
			return -EINVAL;
	}
	return 1;
}

/* While the label stays the same, flags may change the routes. */
static int
apply_routes(const struct service_spec *from, struct service_spec *to,
	     struct arena *a, struct err *e)
{
	const char *was = from ? kvs_get(&from->labels, LABEL_ROUTES) : NULL;
	const char *is = kvs_get(&to->labels, LABEL_ROUTES);

	if (str_eq(was, is) &&
	    (str_empty(is) || (from && routes_of(from->endpoint).count > 0)))
		return 0;
	if (from == NULL && routes_of(to->endpoint).count > 0)
		return err_set(e, -EINVAL,
			       "the service has routes and the label %s: "
			       "remove one of them",
			       LABEL_ROUTES);
	if (to->endpoint == NULL) {
		to->endpoint = arena_alloc(a, sizeof(*to->endpoint));
		to->endpoint->mode = ENDPOINT_VIP;
	}
	return read_routes(str_or(is, ""), str_or(to->name, "service"), a,
			   &to->endpoint->routes, e);
}

/* ---- callers of ports ---------------------------------------------------- */

static bool
is_allow(const char *label)
{
	return str_eq(label, LABEL_ALLOW) ||
	       str_starts(str_or(label, ""), LABEL_ALLOW ".");
}

/* Returns the last port that the label names, or NULL. */
static const struct port_config *
set_allow(const char *label, struct strings allow, struct endpoint_spec *to)
{
	const struct port_config *found = NULL;
	const char *dot = label + strlen(LABEL_ALLOW);
	uint64_t port;

	if (*dot == '\0' || !str_to_u64(dot + 1, &port) || port == 0)
		return NULL;
	for (uint32_t i = 0; to != NULL && i < to->ports.count; i++)
		if (to->ports.v[i].published_port == port) {
			to->ports.v[i].allow = allow;
			found = &to->ports.v[i];
		}
	return found;
}

static int
apply_allow(const struct kv *label, struct service_spec *to, struct arena *a,
	    struct err *e)
{
	const struct strings allow = words_of(str_or(label->value, ""), a);
	const struct port_config *p =
		set_allow(label->key, allow, to->endpoint);

	if (p == NULL)
		return err_set(e, -EINVAL,
			       "the label %.60s does not refer to a published "
			       "port of the service: write " LABEL_ALLOW
			       ".PORT",
			       label->key);
	if (allow.count == 0)
		return err_set(e, -EINVAL,
			       "the label %s is empty: list the subnets that "
			       "may connect, or remove it to allow all",
			       label->key);
	return port_check_limits(p, e) < 0
		       ? err_wrap(e, -EINVAL, "the label %s", label->key)
		       : 0;
}

/* A label in the wrong place would leave the port open to all. */
static int
apply_allows(const struct service_spec *from, struct service_spec *to,
	     struct arena *a, struct err *e)
{
	const struct kvs *inner = &to->task.container->labels;

	for (uint32_t i = 0; i < inner->count; i++)
		if (is_allow(inner->v[i].key) &&
		    kvs_get(&to->labels, inner->v[i].key) == NULL)
			return err_set(e, -EINVAL,
				       "the container label %.60s has no "
				       "effect: set it on the service "
				       "(deploy.labels)",
				       inner->v[i].key);
	for (uint32_t i = 0; from != NULL && i < from->labels.count; i++)
		if (is_allow(from->labels.v[i].key))
			(void)set_allow(from->labels.v[i].key,
					(struct strings){ 0 }, to->endpoint);
	for (uint32_t i = 0; i < to->labels.count; i++)
		if (is_allow(to->labels.v[i].key) &&
		    apply_allow(&to->labels.v[i], to, a, e) < 0)
			return -EINVAL;
	return 0;
}

/* ---- all labels ---------------------------------------------------------- */

/* The services of a stack file do not have the label. */
static int
apply_meaning(struct kvs *labels, struct arena *a, struct err *e)
{
	const char *word = kvs_get(labels, STACK_MEANING_LABEL);
	struct kvs others = { 0 };

	if (word == NULL || str_eq(word, meaning_name(MEANING_COMPOSE)))
		return 0;
	if (!str_eq(word, meaning_name(MEANING_STACK)))
		return err_set(e, -EINVAL,
			       "the label %s is neither \"compose\" nor "
			       "\"stack\"",
			       STACK_MEANING_LABEL);
	for (uint32_t i = 0; i < labels->count; i++)
		if (!str_eq(labels->v[i].key, STACK_MEANING_LABEL))
			*array_push(&others, a) = labels->v[i];
	*labels = others;
	return 0;
}

int
label_forms_apply(const struct service_spec *from, struct service_spec *to,
		  struct arena *a, struct err *e)
{
	if (apply_meaning(&to->labels, a, e) < 0 ||
	    apply_allows(from, to, a, e) < 0)
		return -EINVAL;
	return apply_routes(from, to, a, e);
}
