/*
 * names_world.h - a cluster for the tests of names.h. It is made of rows, a
 * question is a name and a type, and the answer is text: "10.0.0.5 10.0.0.6", a
 * name, "-" if it is empty, the rcode, or "forward".
 */
#ifndef TEST_UNIT_CORE_OVERLAY_NAMES_WORLD_H
#define TEST_UNIT_CORE_OVERLAY_NAMES_WORLD_H

#include "core/overlay/names.h"

#include "core/base/arena.h"
#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/overlay/dns.h"
#include "test/t.h"

#define ITEMS_MAX 8192
#define TASKS_MAX 16

/* ---- a cluster ---------------------------------------------------------- */

static struct {
	struct arena arena;
	const struct net_item *items[ITEMS_MAX];
	bool doubted[ITEMS_MAX];
	size_t item_count;
	struct names_task tasks[TASKS_MAX];
	size_t task_count;
	struct names *names;
} w;

/* Splits "a b c". */
static inline struct strings
words(const char *text)
{
	struct strings s = { 0 };

	s.v = arena_array(&w.arena, strlen(text), sizeof(*s.v));
	while (*text != '\0') {
		size_t len = strcspn(text, " ");

		s.v[s.count++] = arena_strndup(&w.arena, text, len);
		text += len + (text[len] == ' ');
	}
	return s;
}

static inline struct net_item *
item(enum object_type type, const char *network, const char *id)
{
	struct net_item *i = arena_alloc(&w.arena, sizeof(*i));

	OK(w.item_count < ITEMS_MAX);
	i->type = type;
	i->network_id = network;
	i->id = id;
	w.items[w.item_count++] = i;
	return i;
}

static inline struct net_network *
network(const char *id, const char *name)
{
	struct net_network *n = arena_alloc(&w.arena, sizeof(*n));

	n->name = name;
	item(OBJECT_NETWORK, id, id)->network = n;
	return n;
}

static inline void
service(const char *network, const char *id, const char *name, const char *vip,
	const char *aliases)
{
	struct net_service *s = arena_alloc(&w.arena, sizeof(*s));

	s->name = name;
	s->vip = vip;
	s->aliases = words(aliases);
	item(OBJECT_SERVICE, network, id)->service = s;
}

static inline void
task(const char *network, const char *service, const char *id, const char *addr,
     const char *names, enum net_task_state state)
{
	struct net_task *t = arena_alloc(&w.arena, sizeof(*t));

	t->service_id = service;
	t->node_id = "n";
	t->addr = addr;
	t->state = state;
	t->name = arena_printf(&w.arena, "%s.1.%s", service, id);
	t->names = words(names);
	item(OBJECT_TASK, network, id)->task = t;
}

static inline struct names_task *
asker(const char *id, const char *networks)
{
	struct names_task *t = &w.tasks[w.task_count++];

	*t = (struct names_task){ .task_id = id, .networks = words(networks) };
	return t;
}

static inline void
start(void (*make)(void))
{
	arena_init(&w.arena);
	w.item_count = w.task_count = 0;
	memset(w.doubted, 0, sizeof(w.doubted));
	make();
	w.names = names_new(w.items, w.item_count, w.doubted, w.tasks,
			    w.task_count);
	/* the names must not borrow anything */
	arena_wipe(&w.arena);
}

static inline void
end(void)
{
	names_unref(w.names);
	arena_fini(&w.arena);
}

/* ---- queries ------------------------------------------------------------ */

static inline size_t
question(uint8_t p[DNS_UDP_MIN], const char *name, unsigned type,
	 unsigned udp_size)
{
	static const uint8_t head[] = { 0x12, 0x34, 1, 0, 0, 1 };
	size_t at = DNS_HEADER;

	memset(p, 0, DNS_UDP_MIN);
	memcpy(p, head, sizeof(head));
	while (*name != '\0') {
		size_t len = strcspn(name, ".");

		p[at] = (uint8_t)len;
		memcpy(p + at + 1, name, len);
		at += len + 1;
		name += len + (name[len] == '.');
	}
	p[at + 2] = (uint8_t)type;
	p[at + 4] = DNS_CLASS_IN;
	at += 5;
	if (udp_size == 0)
		return at;
	p[11] = 1;
	p[at + 2] = DNS_TYPE_OPT;
	p[at + 3] = (uint8_t)(udp_size >> 8);
	p[at + 4] = (uint8_t)udp_size;
	return at + 11;
}

static inline size_t
count_of(const uint8_t *p)
{
	return (size_t)p[6] << 8 | p[7];
}

static inline void
records(const uint8_t *p, size_t at, struct buf *out)
{
	for (size_t i = 0; i < count_of(p); i++, at += 12 + p[at + 11]) {
		const uint8_t *data = p + at + 12;

		if (i > 0)
			buf_putc(out, ' ');
		EQ(p[at] << 8 | p[at + 1], 0xc00c);
		EQ(p[at + 9], NAMES_TTL_S);
		if (p[at + 3] == DNS_TYPE_A) {
			buf_printf(out, "%u.%u.%u.%u", data[0], data[1],
				   data[2], data[3]);
			continue;
		}
		EQ(p[at + 3], DNS_TYPE_PTR);
		for (; *data != 0; data += 1 + *data)
			buf_printf(out, "%s%.*s",
				   data == p + at + 12 ? "" : ".", *data,
				   data + 1);
	}
}

static uint64_t seed = 1;

static inline const char *
ask(const char *task_id, const char *name, unsigned type)
{
	static const char *const rcodes[] = {
		"-", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"
	};
	static struct buf out;
	uint8_t query[DNS_UDP_MIN], answer[DNS_UDP_MAX];
	struct names_reply reply = { .p = answer, .size = sizeof(answer) };
	size_t len = question(query, name, type, 0);

	buf_clear(&out);
	switch (names_ask(w.names, task_id, query, len, false, &seed, &reply)) {
	case NAMES_FORWARD:
		buf_puts(&out, "forward");
		for (uint32_t i = 0; i < reply.nameservers.count; i++)
			buf_printf(&out, " %s", reply.nameservers.v[i]);
		break;
	case NAMES_ANSWER:
		OK(reply.len >= len && reply.len <= DNS_UDP_MIN);
		OK(memcmp(answer + DNS_HEADER, query + DNS_HEADER,
			  len - DNS_HEADER) == 0);
		records(answer, len, &out);
		if (out.len == 0)
			buf_puts(&out, rcodes[answer[3] & 15]);
		break;
	case NAMES_DROP:
		buf_puts(&out, "dropped");
	}
	return buf_cstr(&out);
}

#endif
