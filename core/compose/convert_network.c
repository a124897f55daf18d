/* convert_network.c - the networks of a compose file. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/compose/value.h"
#include "core/codec/strings.h"

/* Used by services that name no network; it need not be in the file. */
#define DEFAULT_NETWORK "default"

/* These exist on each node. They have no DNS, hence no aliases. */
static bool
is_predefined(const char *name)
{
	return str_eq(name, "host") || str_eq(name, "bridge") ||
	       str_eq(name, "none") || str_eq(name, "default");
}

static int
find_network(const struct convert *c, const char *key,
	     const struct cursor *user, struct shared *ret)
{
	static const struct doc absent = { .kind = DOC_NULL };

	if (!str_eq(key, DEFAULT_NETWORK) ||
	    doc_get(doc_get(c->top.d, "networks"), key) != NULL)
		return convert_find(c, "networks", key, user, ret);
	*ret = (struct shared){
		.place = { .up = &c->top, .d = &absent },
		.name = convert_name(c, key),
	};
	return 0;
}

static void
append(struct strings *list, struct arena *a, const char *s)
{
	const char **v = arena_array(a, list->count + 1, sizeof(*v));

	if (list->count > 0)
		memcpy(v, list->v, list->count * sizeof(*v));
	v[list->count] = s;
	*list = (struct strings){ v, list->count + 1 };
}

/* user is the place that names the network. */
static int
attach(struct convert *c, const struct cursor *user, const char *key,
       const char *service, struct network_attachment_config *ret)
{
	struct shared s;

	if (find_network(c, key, user, &s) < 0)
		return -EINVAL;
	strings_add(&c->networks, c->a, key);
	ret->target = s.name;
	if (!is_predefined(s.name))
		append(&ret->aliases, c->a, service);
	return 0;
}

static int
by_target(const void *x, const void *y)
{
	const struct network_attachment_config *a = x, *b = y;

	return strcmp(a->target, b->target);
}

int
convert_attachments(struct convert *c, const struct cursor *p,
		    struct task_spec *ret)
{
	const char *service = p->d->key;
	struct cursor all;

	if (!fill_get(p, "networks", &all) || cursor_count(&all) == 0) {
		ret->networks.v = arena_alloc(c->a, sizeof(*ret->networks.v));
		ret->networks.count = 1;
		return attach(c, p, DEFAULT_NETWORK, service, ret->networks.v);
	}
	ret->networks.v =
		arena_array(c->a, cursor_count(&all), sizeof(*ret->networks.v));
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct network_attachment_config *n = &ret->networks.v[i];
		struct cursor one = cursor_at(&all, i);
		const char *key =
			one.d->key != NULL ? one.d->key : scalar_text(one.d);

		if (fill_part(&one, c->a, n, &task_spec_type, "Networks",
			      c->e) < 0 ||
		    attach(c, &one, str_or(key, ""), service, n) < 0)
			return -EINVAL;
		ret->networks.count++;
	}
	if (ret->networks.count > 1)
		qsort(ret->networks.v, ret->networks.count,
		      sizeof(*ret->networks.v), by_target);
	return 0;
}

/* ---- the stack's own ----------------------------------------------------- */

static int
convert_subnets(const struct convert *c, const struct cursor *p,
		struct ipam_body *ret)
{
	struct cursor ipam, all;

	if (!fill_get(p, "ipam", &ipam) || !fill_get(&ipam, "config", &all))
		return 0;
	ret->configs.v =
		arena_array(c->a, cursor_count(&all), sizeof(*ret->configs.v));
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct cursor one = cursor_at(&all, i);

		if (fill_record(&one, c->a, &ipam_config_type,
				&ret->configs.v[i], c->e) < 0)
			return -EINVAL;
		ret->configs.count++;
	}
	return 0;
}

int
convert_networks(struct convert *c)
{
	struct stack *s = c->stack;

	s->networks.v =
		arena_array(c->a, c->networks.count, sizeof(*s->networks.v));
	for (uint32_t i = 0; i < c->networks.count; i++) {
		struct network_body *n = &s->networks.v[s->networks.count];
		struct shared shared;

		if (find_network(c, c->networks.v[i], &c->top, &shared) < 0)
			return -EINVAL;
		if (shared.external) {
			if (!is_predefined(shared.name))
				strings_add(&s->external_networks, c->a,
					    shared.name);
			continue;
		}
		*n = (struct network_body){ .name = shared.name,
					    .driver = "overlay" };
		if (convert_shared(c, &shared, &network_body_type, n) < 0 ||
		    convert_subnets(c, &shared.place, &n->ipam) < 0)
			return -EINVAL;
		convert_label(c, &n->labels);
		s->networks.count++;
	}
	return 0;
}
