/* view_text.h - fills a view for its tests, and prints its facts as text. */
#ifndef TEST_UNIT_CORE_OVERLAY_VIEW_TEXT_H
#define TEST_UNIT_CORE_OVERLAY_VIEW_TEXT_H

#include "core/base/buf.h"
#include "core/overlay/names.h"
#include "core/overlay/view.h"
#include "test/t.h"

#define BITS_V4 96

/* ---- data from the managers --------------------------------------------- */

static inline struct view *
start(void)
{
	return view_new("node1", "172.30.0.0/24");
}

static inline void
network(struct view *v, const char *id, struct net_network n)
{
	struct net_item i = { .type = OBJECT_NETWORK,
			      .network_id = id,
			      .id = id,
			      .network = &n };

	n.name = n.name != NULL ? n.name : id;
	view_put(v, &i);
}

static inline void
node_mtu(struct view *v, const char *net, const char *id, const char *addr,
	 const char *data_addr, uint64_t mtu)
{
	struct net_node n = { addr, data_addr, mtu, strlen(data_addr), NULL };
	struct net_item i = {
		.type = OBJECT_NODE, .network_id = net, .id = id, .node = &n
	};

	view_put(v, &i);
	if (strcmp(id, "node1") == 0)
		view_own_epoch(v, (uint32_t)n.esp_epoch);
}

static inline void
node(struct view *v, const char *net, const char *id, const char *addr,
     const char *data_addr)
{
	node_mtu(v, net, id, addr, data_addr, 0);
}

static inline void
service(struct view *v, const char *net, const char *id, const char *vip,
	uint64_t published)
{
	struct port_config ports[] = {
		{ .target_port = 80, .published_port = published },
		{ .target_port = 53,
		  .published_port = published + 1,
		  .protocol = PROTO_UDP },
		{ .target_port = 90,
		  .published_port = 9000,
		  .publish_mode = PUBLISH_HOST },
	};
	struct net_service s = { .name = id, .vip = vip };
	struct net_item i = { .type = OBJECT_SERVICE,
			      .network_id = net,
			      .id = id,
			      .service = &s };

	s.ports.v = ports;
	s.ports.count = published != 0 ? 3 : 0;
	view_put(v, &i);
}

static inline void
task(struct view *v, const char *net, const char *id, const char *at,
     const char *of, const char *addr, int state)
{
	struct net_task t = { .node_id = at,
			      .service_id = of,
			      .addr = addr,
			      .state = state,
			      .name = id };
	struct net_item i = {
		.type = OBJECT_TASK, .network_id = net, .id = id, .task = &t
	};

	view_put(v, &i);
}

static inline void
one_network(struct view *v)
{
	network(v, "net", (struct net_network){ .vni = 4097 });
	node(v, "net", "node1", "10.0.1.2/24", "192.168.50.1");
}

/* ---- text --------------------------------------------------------------- */

static inline const char *
ip(const struct ip *i)
{
	static char text[8][IP_TEXT_MAX];
	static unsigned at;
	char *p = text[at++ % 8];

	if (ip_is_v4(i))
		ip_v4_format(ip_v4(i), p);
	else
		snprintf(p, IP_TEXT_MAX, "?");
	return p;
}

static inline void
line(const struct fact *f, struct buf *b)
{
	const struct fact_key *k = &f->key;
	const struct fact_value *v = &f->value;

	switch ((enum fact_kind)k->kind) {
	case FACT_GUARD:
		buf_printf(b, "guard %u port %u\n", k->vni, k->port);
		return;
	case FACT_SENDER:
		return; /* see senders() */
	case FACT_STATE:
		buf_printf(b, "state %s > %s\n", ip(&k->ip), ip(&k->to));
		return;
	case FACT_POLICY:
		buf_printf(b, "policy %s > %s:%u\n", ip(&k->ip), ip(&k->to),
			   k->port);
		return;
	case FACT_SPACE:
		buf_printf(b, "space %u mtu %u port %u vtep %s%s%s", k->vni,
			   v->mtu, v->port, ip(&v->vtep),
			   (v->flags & FACT_INGRESS) != 0 ? " ingress" : "",
			   (v->flags & FACT_ENCRYPTED) != 0 ? " encrypted"
							    : "");
		if (v->leg != 0)
			buf_printf(b, " leg %x/%u", v->leg, v->leg_bits);
		buf_puts(b, "\n");
		return;
	case FACT_ADDRESS:
		buf_printf(b, "address %u %s/%u\n", k->vni, ip(&k->ip),
			   v->bits - BITS_V4);
		return;
	case FACT_CALLER:
		buf_printf(b, "caller %u %s\n", k->vni, ip(&k->ip));
		return;
	case FACT_PEER:
		buf_printf(b, "peer %u %s at %s\n", k->vni, ip(&k->ip),
			   ip(&v->vtep));
		return;
	case FACT_HOLD:
		buf_printf(b, "hold %u %s %u:%u\n", k->vni, ip(&k->ip),
			   k->proto, k->port);
		return;
	case FACT_SERVICE:
		buf_printf(b, "service %u %s %u:%u\n", k->vni, ip(&k->ip),
			   k->proto, k->port);
		return;
	case FACT_BACKEND:
		buf_printf(b, "backend %u %s %u:%u > %s:%u w%u\n", k->vni,
			   ip(&k->ip), k->proto, k->port, ip(&k->to),
			   k->to_port, v->weight);
		return;
	case FACT_SELF:
		buf_printf(b, "self %u %s\n", k->vni, ip(&k->ip));
		return;
	case FACT_TASK:
		buf_printf(b, "task %u %s ", k->vni, k->task);
		if (v->nth == FACT_GUEST)
			buf_puts(b, "guest");
		else
			buf_printf(b, "eth%u", v->nth);
		buf_printf(b, " %s/%u mtu %u pid %d.%u\n", ip(&k->ip),
			   v->bits - BITS_V4, v->mtu, v->pid,
			   (unsigned)v->born);
		return;
	case FACT_RETURN:
		buf_printf(b, "way %u %s by %s pid %d\n", k->vni, k->task,
			   ip(&k->ip), v->pid);
		return;
	case FACT_RESOLVER:
		buf_printf(b, "resolver %s pid %d%s\n", k->task, v->pid,
			   v->nth == FACT_GUEST ? " guest" : "");
		return;
	case FACT_KIND_COUNT:
		break;
	}
	OK(false);
}

static inline const char *
facts(struct view *v)
{
	static struct buf b;
	const struct fact *f;
	size_t count;

	buf_fini(&b);
	f = view_facts(v, &count);
	for (size_t i = 0; i < count; i++) {
		OK(i == 0 || fact_compare_keys(&f[i - 1].key, &f[i].key) < 0);
		line(&f[i], &b);
	}
	return buf_cstr(&b);
}

/* ---- the tasks of this node, and their queries -------------------------- */

/* local() makes tasks with this attachment */
static struct attachment_spec *is_attached;

/* A task on this node, with an address on each of up to two networks. */
static inline void
local(struct view *v, const char *id, int32_t pid, const char *net,
      const char *addr, const char *net2, const char *addr2)
{
	struct task *t = object_new(OBJECT_TASK);
	struct arena *a = object_arena(t);
	const char *nets[] = { net, net2 }, *addrs[] = { addr, addr2 };

	t->spec.attachment = is_attached;

	t->head.id = arena_strdup(a, id);
	t->networks.v = arena_array(a, 2, sizeof(*t->networks.v));
	for (int i = 0; i < 2 && nets[i] != NULL; i++) {
		struct network_attachment *x =
			&t->networks.v[t->networks.count++];

		x->network_id = nets[i];
		x->addresses.v = arena_array(a, 1, sizeof(char *));
		x->addresses.v[x->addresses.count++] = addrs[i];
	}
	view_task_put(v,
		      &(struct view_task){ .task = t, .pid = pid, .born = 7 });
	object_unref(t);
}

/* Writes an A query for name, which has no final dot. */
static inline size_t
query_of(const char *name, uint8_t query[300])
{
	static const uint8_t head[12] = { 0, 1, 1, 0, 0, 1 };
	size_t at = sizeof(head);

	memset(query, 0, 300);
	memcpy(query, head, sizeof(head));
	while (*name != '\0') {
		size_t len = strcspn(name, ".");

		query[at++] = (uint8_t)len;
		memcpy(query + at, name, len);
		at += len;
		name += len + (name[len] == '.');
	}
	query[at + 2] = query[at + 4] = 1; /* A, IN */
	return at + 5;
}

/* Returns the answer for the task: "forward", "" if it is empty, or the last
 * address. */
static inline const char *
asks(const struct names *n, const char *task_id, const char *name)
{
	uint8_t query[300], answer[512];
	struct names_reply r = { .p = answer, .size = sizeof(answer) };
	uint64_t rand_state = 1;
	struct ip at = { .b = { [10] = 0xff, [11] = 0xff } };

	if (names_ask(n, task_id, query, query_of(name, query), false,
		      &rand_state, &r) != NAMES_ANSWER)
		return "forward";
	if (answer[7] == 0)
		return "";
	memcpy(at.b + 12, answer + r.len - 4, 4);
	return ip(&at);
}

#endif
