/* access.c - see access.h. */
#include "core/model/proxy/access.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/model/port.h"
#include "core/model/proxy/proxy.h"

/* clang-format off */
#define THIS struct kept_access
TYPE(kept_access, "KeptAccess",
	TIME(upgrade_began_at, "UpgradeBeganAt", 1, 0),
	STRINGS(ports, "Ports", 2, 0),
	STRINGS(sockets, "Sockets", 3, 0));
#undef THIS

#define THIS struct unconfirmed_ports
TYPE(unconfirmed_ports, "UnconfirmedPorts",
	STRINGS(entries, "Entries", 1, 0),
	TIME(since, "Since", 2, 0));
#undef THIS

#define THIS struct access_orders
TYPE(access_orders, "AccessOrders",
	BOOL(is_known, "IsKnown", 1, 0),
	STRINGS(bypassing_ports, "BypassingPorts", 2, 0),
	STRINGS(socket_writers, "SocketWriters", 3, 0),
	STRINGS(unconfirmed_ports, "UnconfirmedPorts", 4, 0),
	STRINGS(earlier_ports, "EarlierPorts", 5, 0));
#undef THIS
/* clang-format on */

/* ---- the settings -------------------------------------------------------- */

static struct strings
in_effect(const struct cluster *c, const char *label,
	  const struct strings *kept, struct arena *a)
{
	struct strings ret = proxy_label_list(&c->spec.labels, label, a);

	for (uint32_t i = 0; kept != NULL && i < kept->count; i++)
		if (!strings_has(&ret, kept->v[i]))
			*array_push(&ret, a) = arena_strdup(a, kept->v[i]);
	return ret;
}

struct strings
access_bypassing_ports(const struct cluster *c, struct arena *a)
{
	return in_effect(c, LABEL_FIREWALL_BYPASS,
			 c->kept_access != NULL ? &c->kept_access->ports : NULL,
			 a);
}

struct strings
access_socket_writers(const struct cluster *c, struct arena *a)
{
	return in_effect(
		c, LABEL_SOCKET_WRITERS,
		c->kept_access != NULL ? &c->kept_access->sockets : NULL, a);
}

static struct kvs
with_list(struct kvs labels, const char *label, struct strings entries,
	  struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };

	for (uint32_t i = 0; i < entries.count; i++)
		buf_printf(&text, "%s%s", i > 0 ? "," : "", entries.v[i]);
	return entries.count == 0 ? labels
				  : kvs_with(&labels, a, label,
					     arena_strdup(a, buf_cstr(&text)));
}

struct kvs
access_labels_in_effect(const struct cluster *c, struct arena *a)
{
	const struct kvs labels =
		with_list(c->spec.labels, LABEL_FIREWALL_BYPASS,
			  access_bypassing_ports(c, a), a);

	return with_list(labels, LABEL_SOCKET_WRITERS,
			 access_socket_writers(c, a), a);
}

void
access_replace_kept(struct cluster *c, const struct kvs *labels)
{
	if (c->kept_access == NULL)
		return;
	if (kvs_get(labels, LABEL_FIREWALL_BYPASS) != NULL)
		c->kept_access->ports = (struct strings){ 0 };
	if (kvs_get(labels, LABEL_SOCKET_WRITERS) != NULL)
		c->kept_access->sockets = (struct strings){ 0 };
}

/* ---- entries ------------------------------------------------------------- */

struct entry {
	size_t name_len;
	uint64_t first, last;
	int protocol;
};

/* Returns the text after the number, or NULL. */
static const char *
read_port(const char *text, uint64_t *ret)
{
	char *end;

	if (*text < '0' || *text > '9')
		return NULL;
	*ret = strtoull(text, &end, 10);
	return *ret <= UINT16_MAX ? end : NULL;
}

static bool
read_entry(const char *text, struct entry *ret)
{
	const char *at = strchr(text, ':');

	if (at == NULL || at == text)
		return false;
	ret->name_len = (size_t)(at - text);
	at = read_port(at + 1, &ret->first);
	ret->last = ret->first;
	if (at != NULL && *at == '-')
		at = read_port(at + 1, &ret->last);
	if (at == NULL || *at != '/')
		return false;
	ret->protocol = enum_from_name(&port_protocol_names, at + 1);
	return ret->protocol > 0 && ret->first <= ret->last;
}

const char *
access_name_of(const struct task *t)
{
	return str_or(t->service_name, str_or(t->name, ""));
}

bool
access_has_port(const struct strings *entries, const char *name, uint64_t port,
		int protocol)
{
	for (uint32_t i = 0; i < entries->count; i++) {
		const char *text = str_or(entries->v[i], "");
		struct entry x = { 0 };

		if (str_starts(text, name) && read_entry(text, &x) &&
		    x.name_len == strlen(name) && x.protocol == protocol &&
		    x.first <= port && port <= x.last)
			return true;
	}
	return false;
}

bool
access_has_any_port(const struct strings *entries, const char *entry)
{
	struct entry x = { 0 }, y = { 0 };

	if (!read_entry(entry, &x))
		return false;
	for (uint32_t i = 0; i < entries->count; i++)
		if (strncmp(entries->v[i], entry, x.name_len + 1) == 0 &&
		    read_entry(entries->v[i], &y) && x.protocol == y.protocol &&
		    x.first <= y.last && y.first <= x.last)
			return true;
	return false;
}

int
access_check_ports(const char *text, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct kv label = { LABEL_FIREWALL_BYPASS, text };
	const struct strings all =
		proxy_label_list(&(struct kvs){ &label, 1 }, label.key, &a);
	struct entry ignored = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		if (!read_entry(all.v[i], &ignored))
			return err_set(e, -EINVAL,
				       "\"%.60s\" is not a port of a service: "
				       "write SERVICE:PORT/PROTOCOL, such as "
				       "shop_db:5432/tcp",
				       all.v[i]);
	return 0;
}

/* ---- ranges -------------------------------------------------------------- */

void
port_ranges_add(struct port_ranges *to, const struct port_config *p,
		struct arena *a)
{
	for (uint32_t i = to->count; i-- > 0;) {
		struct port_range *r = &to->v[i];

		if (port_protocol(r->first) != port_protocol(p) ||
		    p->published_port < r->first->published_port ||
		    p->published_port > r->last + (r->last != 0))
			continue;
		r->last = max_u64(r->last, p->published_port);
		return;
	}
	*array_push(to, a) = (struct port_range){ p, p->published_port };
}

const char *
port_range_text(const struct port_range *r, struct arena *a)
{
	const unsigned first = (unsigned)r->first->published_port;
	const char *protocol =
		enum_name(&port_protocol_names, port_protocol(r->first));

	return r->last == first ? arena_printf(a, "%u/%s", first, protocol)
				: arena_printf(a, "%u-%u/%s", first,
					       (unsigned)r->last, protocol);
}

void
access_add_ports(struct strings *entries, const char *name,
		 const struct port_ranges *ranges, struct arena *a)
{
	for (uint32_t i = 0; i < ranges->count; i++)
		*array_push(entries, a) = arena_printf(
			a, "%s:%s", name, port_range_text(&ranges->v[i], a));
}
