/* table.c - makes a table from a layout and the tasks; see table_impl.h. */
#include "core/proxy/table.h"

#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/overlay/gate.h"
#include "core/proxy/table_impl.h"

/* clang-format off */
#define THIS struct proxy_order
TYPE(proxy_order, "ProxyOrder",
	STRING(task_id, "TaskID", 1, 0),
	I64(pid, "PID", 2, 0),
	U64(first_gate, "FirstGate", 3, 0),
	LIST(items, "Items", 4, 0, net_item),
	STRINGS(silent, "Silent", 5, 0),
	U64(dismissals, "Dismissals", 6, 0),
	STRINGS(watched, "Watched", 7, 0),
	LIST(changing, "Changing", 42, 0, changing_stack),
	U64(leave_ms, "LeaveMs", 8, 0),
	STRING(next_id, "NextID", 22, 0),
	I64(next_pid, "NextPID", 23, 0),
	STRING(former_id, "FormerID", 24, 0),
	I64(former_pid, "FormerPID", 25, 0),
	I64(at_ns, "At", 20, 0),
	BOOL(is_urgent, "IsUrgent", 21, 0),
	BOOL(is_outdated, "IsOutdated", 40, 0),
	STRING(quorum, "Quorum", 41, 0),
	STRING(containers, "Containers", 30, 0));
#undef THIS
/* clang-format on */

/* The tasks of a service that are up. */
struct up_tasks {
	LIST_OF(const struct net_item *) tasks;
	bool has_heard_task; /* on a node that responds */
};

struct build {
	struct proxy_table *t;
	struct arena *a;
	struct up_tasks *up_by_service; /* by the number of their service */
};

/* ---- tasks --------------------------------------------------------------- */

static const struct routed *
service_of(const struct build *b, const struct net_item *task)
{
	return map_get(&b->t->layout->service_index,
		       str_or(task->task->service_id, ""));
}

static bool
is_heard(const struct build *b, const struct net_item *task)
{
	return !strings_has(&b->t->order.silent, task->task->node_id);
}

static void
take_task(struct build *b, const struct net_item *i)
{
	const struct routed *x = service_of(b, i);

	if (i->task->state == NET_TASK_DRAINING)
		return;
	if (i->task->is_unproved)
		*array_push(&b->t->unproved, b->a) = i->id;
	if (x != NULL) {
		*array_push(&b->up_by_service[x->number].tasks, b->a) = i;
		b->up_by_service[x->number].has_heard_task |= is_heard(b, i);
	}
}

/* Sets the address and port by which the nth port of the task is reached. */
static bool
locate(struct build *b, const struct net_item *task, int nth,
       struct proxy_gate *g)
{
	const struct net_node *host = map_get(&b->t->layout->host_index,
					      str_or(task->task->node_id, ""));
	char text[IP_TEXT_MAX];
	struct ip_net addr;

	if (str_eq(task->network_id, PROXY_NETWORK)) {
		g->address = host != NULL ? host->data_addr : NULL;
		g->port = (uint16_t)task->task->routes.v[nth].port;
		return ip_parse(str_or(g->address, ""), &g->ip);
	}
	if (!ip_net_parse(str_or(task->task->addr, ""), &addr))
		return false;
	ip_v4_format((uint32_t)b->t->order.first_gate + (uint32_t)nth, text);
	g->address = arena_strdup(b->a, text);
	g->port = gate_port(&addr.ip);
	return ip_parse(text, &g->ip);
}

/* Returns NULL if the task does not have the port. While an update changes the
 * only port of a service, the old tasks keep using their own. */
static struct proxy_gate *
gate_of(struct build *b, const struct routed *x, const struct net_item *task,
	uint64_t port)
{
	struct route_specs own = task->task->routes;
	int nth = own.count == 1 && x->ports.count == 1
			  ? 0
			  : routes_find_port(own, port);
	struct proxy_gate *g, place = { 0 };
	const char *key;

	if (nth < 0 || nth >= ROUTE_PORTS_MAX || !locate(b, task, nth, &place))
		return NULL;
	key = arena_printf(b->a, "%s:%d", task->id, (int)own.v[nth].port);
	g = map_get(&b->t->gate_index, key);
	if (g != NULL)
		return g;
	g = arena_dup(b->a, &place, sizeof(place));
	g->key = key;
	g->server = table_name(b->t, task->id, strlen(task->id));
	g->task_id = task->id;
	g->is_doubted = !is_heard(b, task);
	g->is_unproved = task->task->is_unproved;
	(void)map_put(&b->t->gate_index, key, g);
	*array_push(&b->t->gates, b->a) = g;
	return g;
}

/* Tasks on a silent node get requests only if no others can. */
static void
add_gates(struct build *b, struct proxy_backend *to)
{
	const struct up_tasks *x = &b->up_by_service[to->of->number];

	for (uint32_t i = 0; to->route.port != 0 && i < x->tasks.count; i++) {
		struct proxy_gate *g =
			gate_of(b, to->of, x->tasks.v[i], to->route.port);

		if (g != NULL && g->host == NULL &&
		    to->route.tls != ROUTE_TLS_PASSTHROUGH) {
			g->host = to->host;
			g->protocol = to->route.protocol;
		}
		if (g != NULL && (!x->has_heard_task || !g->is_doubted))
			*array_push(&to->gates, b->a) = g;
	}
}

/* On a silent node, the task keeps a gate: that shows whether it is lost. */
static void
add_draining(struct build *b, const struct net_item *i)
{
	const struct routed *x = service_of(b, i);

	*array_push(&b->t->draining, b->a) = (struct proxy_drain){
		i->id, table_name(b->t, i->id, strlen(i->id)),
		.holds_up = x != NULL &&
			    b->up_by_service[x->number].tasks.count == 0 &&
			    !x->s->is_stopped
	};
	if (!is_heard(b, i) && i->task->routes.count > 0)
		(void)gate_of(b, x != NULL ? x : &(struct routed){ 0 }, i,
			      i->task->routes.v[0].port);
}

static bool
add_tasks(struct proxy_table *t)
{
	struct build b = { t, &t->arena,
			   arena_array(&t->arena, t->layout->service_count,
				       sizeof(*b.up_by_service)) };
	const struct net_items all = t->order.items;
	struct err ignored;

	for (uint32_t i = 0; i < all.count; i++) {
		if (net_item_check(&all.v[i], &ignored) < 0)
			return false;
		if (all.v[i].type == OBJECT_TASK)
			take_task(&b, &all.v[i]);
	}
	for (uint32_t i = 0; i < t->backends.count; i++)
		add_gates(&b, t->backends.v[i]);
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].type == OBJECT_TASK &&
		    all.v[i].task->state == NET_TASK_DRAINING)
			add_draining(&b, &all.v[i]);
	return true;
}

/* ---- the layout ---------------------------------------------------------- */

/* Returns NULL if the order is invalid. */
static struct proxy_table *
layout_for(const struct proxy_order *o, struct proxy_base *base,
	   struct proxy_table *last)
{
	owned(arena_wipe) struct arena a = { 0 };
	struct proxy_order part = { .containers = o->containers,
				    .at_ns = o->at_ns };
	struct proxy_table *t;

	for (uint32_t i = 0; i < o->items.count; i++)
		if (o->items.v[i].type != OBJECT_TASK)
			*array_push(&part.items, &a) = o->items.v[i];
	if (last != NULL && last->base == base &&
	    model_equal(&proxy_order_type, &last->source, &part)) {
		last->sharers++;
		return last;
	}
	t = mem_new(sizeof(*t));
	t->base = proxy_base_ref(base);
	model_copy(&proxy_order_type, &part, &t->arena, &t->source);
	t->order = t->source;
	if (table_lay_out(t))
		return t;
	proxy_table_free(t);
	return NULL;
}

/* Copies what the callers change, and borrows the rest. */
static void
take_layout(struct proxy_table *t)
{
	const struct proxy_table *from = t->layout;
	struct arena *a = &t->arena;

	t->settings = from->settings;
	t->has_passthrough = from->has_passthrough;
	t->cert_version = from->cert_version;
	t->rules = from->rules;
	t->peers = from->peers;
	t->users = from->users;
	t->own = from->own;
	t->contested = from->contested;
	for (uint32_t i = 0; i < from->backends.count; i++) {
		struct proxy_backend *b =
			arena_dup(a, from->backends.v[i], sizeof(*b));

		*array_push(&t->backends, a) = b;
		(void)map_put(&t->backend_index, b->name, b);
	}
	for (uint32_t i = 0; i < from->entries.count; i++) {
		struct proxy_entry *e =
			arena_dup(a, from->entries.v[i], sizeof(*e));

		if (e->backend != NULL)
			e->backend =
				map_get(&t->backend_index, e->backend->name);
		*array_push(&t->entries, a) = e;
		(void)map_put(&t->entry_index, e->key, e);
	}
	for (uint32_t i = 0; i < from->certs.count; i++) {
		struct proxy_cert *c =
			arena_dup(a, from->certs.v[i], sizeof(*c));

		*array_push(&t->certs, a) = c;
		(void)map_put(&t->cert_index, c->file, c);
	}
}

struct proxy_table *
proxy_table_new(struct proxy_parcel from, const struct proxy_table *last)
{
	struct proxy_table *t = mem_new(sizeof(*t));
	struct err ignored;

	if (model_unpack(&proxy_order_type, from.order.p, from.order.len,
			 &t->arena, &t->order, &ignored) == 0)
		t->layout = layout_for(&t->order, from.base,
				       last != NULL ? last->layout : NULL);
	proxy_base_unref(from.base);
	if (t->layout != NULL) {
		take_layout(t);
		if (add_tasks(t))
			return t;
	}
	proxy_table_free(t);
	return NULL;
}

static void
release(struct proxy_table *t)
{
	if (t == NULL || t->sharers-- > 0)
		return;
	map_fini(&t->entry_index);
	map_fini(&t->backend_index);
	map_fini(&t->gate_index);
	map_fini(&t->cert_index);
	map_fini(&t->service_index);
	map_fini(&t->host_index);
	proxy_base_unref(t->base);
	arena_wipe(&t->arena);
	mem_free(t);
}

void
proxy_table_free(struct proxy_table *t)
{
	if (t != NULL)
		release(t->layout);
	release(t);
}
