/* normal_long.c - normal_long_form(): expands short forms. */
#include <string.h>

#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/compose/print/normal_impl.h"
#include "core/compose/value.h"

static void
put_text(struct doc *d, const char *key, const char *text, struct arena *a)
{
	struct doc member = normal_text(key, text);

	if (!str_empty(text))
		doc_put(d, &member, a);
}

static void
put_number(struct doc *d, const char *key, uint64_t number, struct arena *a)
{
	struct doc member = normal_number(key, (int64_t)number, a);

	if (number != 0)
		doc_put(d, &member, a);
}

static void
put_true(struct doc *d, const char *key, struct arena *a)
{
	struct doc member = { DOC_BOOL, .key = key, .text = "true",
			      .number = 1 };

	doc_put(d, &member, a);
}

static struct doc
empty_map(const char *key)
{
	return (struct doc){ DOC_MAP, .key = key };
}

/* ---- ports and volumes: a text may become several maps ---- */

static uint32_t
long_ports(const struct convert *c, const struct cursor *p, struct doc **ret)
{
	struct ports ports;

	if (convert_short_port(c, p, &ports) < 0)
		return 0;
	*ret = arena_array(c->a, ports.count, sizeof(**ret));
	for (uint32_t i = 0; i < ports.count; i++) {
		const struct port_config *port = &ports.v[i];
		struct doc *d = &(*ret)[i];

		*d = empty_map(NULL);
		put_text(d, "mode", "ingress", c->a);
		put_text(d, "host_ip", port->host_ip, c->a);
		put_number(d, "target", port->target_port, c->a);
		put_number(d, "published", port->published_port, c->a);
		put_text(d, "protocol",
			 enum_name(&port_protocol_names, port->protocol), c->a);
	}
	return ports.count;
}

static uint32_t
long_volume(const struct convert *c, const struct cursor *p, struct doc **ret)
{
	struct doc options = empty_map(NULL), d = empty_map(NULL);
	struct mount m = { 0 };

	if (convert_short_mount(c, p, &m) < 0)
		return 0;
	put_text(&d, "type", enum_name(&mount_type_names, m.type), c->a);
	put_text(&d, "source", m.source, c->a);
	put_text(&d, "target", m.target, c->a);
	if (m.read_only)
		put_true(&d, "read_only", c->a);
	if (m.bind != NULL) {
		options.key = "bind";
		put_text(&options, "propagation", m.bind->propagation, c->a);
		doc_put(&d, &options, c->a);
	} else if (m.volume != NULL) {
		options.key = "volume";
		put_true(&options, "nocopy", c->a);
		doc_put(&d, &options, c->a);
	}
	*ret = arena_dup(c->a, &d, sizeof(d));
	return 1;
}

static uint32_t
long_file(const struct convert *c, const struct cursor *p, struct doc **ret)
{
	*ret = arena_alloc(c->a, sizeof(**ret));
	**ret = empty_map(NULL);
	put_text(*ret, "source", scalar_text(p->d), c->a);
	return 1;
}

static const struct part {
	const char *path;
	/* Returns how many maps a string expands to, or 0 if it is invalid. */
	uint32_t (*expand)(const struct convert *c, const struct cursor *p,
			   struct doc **ret);
} parts[] = {
	{ "services.ports", long_ports },
	{ "services.volumes", long_volume },
	{ "services.secrets", long_file },
	{ "services.configs", long_file },
};

static void
append(struct doc *list, const struct doc *more, uint32_t count,
       struct arena *a)
{
	for (uint32_t i = 0; i < count; i++)
		*array_push(list, a) = more[i];
}

static struct doc
long_parts(const struct cursor *p, struct arena *a)
{
	struct strings dropped = { 0 };
	struct err ignored;
	const struct convert c = { .a = a, .notices = &dropped, .e = &ignored };
	const struct part *part = NULL;
	struct doc ret = *p->d;

	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		if (str_eq(p->key->path, parts[i].path))
			part = &parts[i];
	ret.kind = DOC_LIST;
	ret.v = NULL;
	ret.count = 0;
	for (uint32_t i = 0; i < cursor_count(p); i++) {
		struct cursor one = cursor_at(p, i);
		uint32_t count = 0;
		struct doc *v;

		if (part != NULL && one.d->kind != DOC_MAP)
			count = part->expand(&c, &one, &v);
		if (count > 0)
			append(&ret, v, count, a);
		else
			append(&ret, one.d, 1, a);
	}
	return ret;
}

/* ---- names ---- */

static struct doc
named_networks(const struct cursor *p, struct arena *a)
{
	struct doc ret = *p->d;

	if (ret.kind != DOC_LIST || !str_eq(p->key->path, "services.networks"))
		return ret;
	ret.kind = DOC_MAP;
	ret.v = arena_array(a, ret.count, sizeof(*ret.v));
	for (uint32_t i = 0; i < ret.count; i++)
		ret.v[i] = (struct doc){ DOC_NULL, .text = "",
					 .key = str_or(p->d->v[i].text, "") };
	return ret;
}

/* "external: {name: x}" is the old form of "external: true" and "name: x". */
static struct doc
named_object(const struct cursor *p, struct arena *a)
{
	struct doc ret = empty_map(p->d->key);
	const char *name = convert_given_name(p->d);

	if (p->d->kind != DOC_MAP)
		return ret;
	if (!convert_is_external(p->d))
		return *p->d;
	doc_copy(p->d, a, &ret);
	put_text(&ret, "name", name != NULL ? name : p->d->key, a);
	put_true(&ret, "external", a);
	return ret;
}

struct doc
normal_long_form(const struct cursor *p, struct arena *a)
{
	if (p->key->type == KEY_OBJECTS)
		return p->is_member ? named_object(p, a) : *p->d;
	if (p->is_member || p->d->kind == DOC_NULL)
		return *p->d;
	if (p->key->type == KEY_NAMES)
		return named_networks(p, a);
	return p->key->type == KEY_PARTS ? long_parts(p, a) : *p->d;
}
