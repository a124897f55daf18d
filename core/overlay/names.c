/*
 * names.c - builds the DNS names from the networks' items, see names.h. Each
 * network has a map from lower-case names to addresses and one from addresses
 * to names; each task has a list of its networks.
 */
#include "core/overlay/names.h"

#include <string.h>

#include "core/base/ip.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/overlay/names_impl.h"

#define TASKS_PREFIX "tasks."
/* Fixed: the managers choose the names, so collisions cannot be provoked. */
#define MAP_SEED 1

void
names_reverse_key(uint32_t ip, char ret[NAMES_REVERSE_KEY])
{
	static const char digits[] = "0123456789abcdef";

	for (int i = 0; i < NAMES_REVERSE_KEY - 1; i++)
		ret[i] = digits[ip >> (28 - 4 * i) & 15];
	ret[NAMES_REVERSE_KEY - 1] = '\0';
}

/* ---- entries ------------------------------------------------------------ */

static const char *
small(struct arena *a, const char *s)
{
	char *copy = arena_strdup(a, str_or(s, ""));

	for (char *p = copy; *p != '\0'; p++)
		if (*p >= 'A' && *p <= 'Z')
			*p = (char)(*p - 'A' + 'a');
	return copy;
}

/* Returns the entry for name, and adds it if there is none. */
static struct names_entry *
entry(struct names *n, struct names_zone *z, const char *name)
{
	struct names_entry *x = map_get(&z->entries, name);

	if (x == NULL) {
		x = arena_alloc(&n->arena, sizeof(*x));
		map_put(&z->entries, name, x);
	}
	return x;
}

/* The address that a name gets. */
struct target {
	uint32_t ip;
	bool doubted; /* its node does not respond, or it is not healthy yet */
};

/* Addresses on unresponsive nodes are only used until there is another one. */
static bool
admit(struct names_entry *x, const struct target *p)
{
	if (p->doubted && x->count > 0 && !x->doubted)
		return false;
	if (!p->doubted && x->doubted)
		x->count = 0;
	x->doubted = p->doubted;
	return true;
}

/* Duplicate addresses of a name are added one after another, so comparing the
 * last one is enough. The array grows within the arena. */
static void
add(struct names *n, struct names_entry *x, uint32_t ip)
{
	uint32_t *v;

	if (x->count > 0 && x->v[x->count - 1] == ip)
		return;
	if (x->count == x->cap) {
		x->cap = x->cap ? 2 * x->cap : 2;
		v = arena_array(&n->arena, x->cap, sizeof(*v));
		if (x->count > 0)
			memcpy(v, x->v, x->count * sizeof(*v));
		x->v = v;
	}
	x->v[x->count++] = ip;
}

struct names_entry *
names_of_stack(struct names_entry *x, const char *stack)
{
	while (x != NULL && (str_empty(stack) || !str_eq(x->stack, stack)))
		x = x->next;
	return x;
}

static void
offer(struct names *n, struct names_entry *x, const struct target *p)
{
	if (x != NULL && p != NULL && admit(x, p))
		add(n, x, p->ip);
}

/* p NULL: the name exists, but gets no address. stack is in n's arena. */
static void
put(struct names *n, struct names_zone *z, const char *stack, const char *name,
    const struct target *p)
{
	struct names_entry *x;

	if (*name == '\0')
		return;
	x = entry(n, z, name);
	if (!str_empty(stack) && names_of_stack(x, stack) == NULL)
		x->next = arena_dup(&n->arena,
				    &(struct names_entry){ .stack = stack,
							   .next = x->next },
				    sizeof(*x));
	offer(n, x, p);
	offer(n, names_of_stack(x, stack), p);
}

/* name is in n's arena. */
static void
put_reverse(struct names *n, struct names_zone *z, const char *name,
	    uint32_t ip)
{
	char key[NAMES_REVERSE_KEY];

	names_reverse_key(ip, key);
	if (map_get(&z->reverse, key) == NULL)
		map_put(&z->reverse, arena_strdup(&n->arena, key),
			(void *)name);
}

/* ---- services and tasks ------------------------------------------------- */

/* text is an address or a CIDR. */
static bool
read_v4(const char *text, uint32_t *ret)
{
	struct ip_net net;
	struct ip ip;

	if (!ip_parse(str_or(text, ""), &ip)) {
		if (!ip_net_parse(str_or(text, ""), &net))
			return false;
		ip = net.ip;
	}
	if (!ip_is_v4(&ip))
		return false;
	*ret = ip_v4(&ip);
	return true;
}

/* A service's name and aliases. */
struct service_names {
	const struct net_service *s;
	struct names_zone *zone;
	const char *stack;
	struct names_entry *peers; /* its tasks that run or start */
	const char **names;	   /* in lower case */
	const char **tasks;	   /* with the prefix "tasks." */
	size_t count;
	bool balanced; /* the names resolve to its VIP */
	struct target vip;
	bool runs; /* one of its tasks does */
};

static void
add_service_name(struct names *n, struct service_names *c, const char *name)
{
	c->names[c->count] = small(&n->arena, name);
	c->tasks[c->count] =
		arena_printf(&n->arena, TASKS_PREFIX "%s", c->names[c->count]);
	c->count++;
}

static void
put_service(struct names *n, struct service_names *c)
{
	const struct strings *aliases = &c->s->aliases;

	c->stack = arena_strdup(&n->arena, c->s->stack);
	c->peers = arena_alloc(&n->arena, sizeof(*c->peers));
	c->names = arena_array(&n->arena, aliases->count + 1, sizeof(char *));
	c->tasks = arena_array(&n->arena, aliases->count + 1, sizeof(char *));
	if (!str_empty(c->s->name))
		add_service_name(n, c, c->s->name);
	for (uint32_t i = 0; i < aliases->count; i++)
		if (!str_empty(aliases->v[i]))
			add_service_name(n, c, aliases->v[i]);
	c->balanced = read_v4(c->s->vip, &c->vip.ip);
	for (size_t i = 0; i < c->count; i++) {
		put(n, c->zone, c->stack, c->names[i],
		    c->balanced ? &c->vip : NULL);
		put(n, c->zone, c->stack, c->tasks[i], NULL);
	}
	if (c->balanced && c->count > 0)
		put_reverse(n, c->zone, c->names[0], c->vip.ip);
}

static const char *
name_at(struct names *n, const struct names_zone *z, const struct net_task *t,
	uint32_t i)
{
	const char *name = str_or(t->names.v[i], ""),
		   *mark = strstr(name, NET_NODE_MARK);

	if (mark != NULL)
		name = arena_printf(
			&n->arena, "%.*s%s%s", (int)(mark - name), name,
			str_or(map_get(&z->hostnames, str_or(t->node_id, "")),
			       NET_NODE_MARK),
			mark + strlen(NET_NODE_MARK));
	return small(&n->arena, name);
}

/* Programs such as nginx resolve a name only once, so the names of a single
 * replica must survive its task. Neither may a host name add a task's address
 * to a name of the service. */
static bool
leads_to_vip(const struct service_names *c, const char *name)
{
	if (c == NULL || !c->balanced)
		return false;
	for (size_t i = 0; i < c->count; i++)
		if (str_eq(c->names[i], name))
			return true;
	return c->s->is_single;
}

/* c is the task's service, or NULL if that was removed. */
static void
put_task(struct names *n, struct names_zone *z, struct service_names *c,
	 const struct net_task *t, bool doubted)
{
	const char *name = small(&n->arena, t->name),
		   *stack = c != NULL ? c->stack : NULL;
	struct target at = { .doubted = doubted || t->state != NET_TASK_UP },
		      *p = NULL;

	if ((t->state == NET_TASK_UP || t->is_early || t->is_starting) &&
	    read_v4(t->addr, &at.ip))
		p = &at;
	put(n, z, NULL, name, p);
	if (c != NULL && strchr(name, '.') != strrchr(name, '.')) /* web.1 */
		put(n, z, NULL,
		    arena_strndup(&n->arena, name,
				  (size_t)(strrchr(name, '.') - name)),
		    p);
	for (uint32_t i = 0; i < t->names.count; i++) {
		const char *own = name_at(n, z, t, i);

		put(n, z, stack, own, leads_to_vip(c, own) ? &c->vip : p);
	}
	if (p == NULL)
		return;
	if (*name != '\0')
		put_reverse(n, z, name, at.ip);
	if (c == NULL)
		return;
	c->runs |= t->state == NET_TASK_UP;
	offer(n, c->peers, &(struct target){ at.ip, doubted });
	for (size_t i = 0; i < c->count; i++) {
		put(n, z, stack, c->tasks[i], p);
		if (!c->balanced && (t->state == NET_TASK_UP || t->is_early))
			put(n, z, stack, c->names[i], p);
	}
}

/* ---- building ----------------------------------------------------------- */

/* Skips the ingress network, which has no names. */
static void
make_zones(struct names *n, const struct net_item *const *items, size_t count)
{
	n->zones = arena_array(&n->arena, count, sizeof(*n->zones));
	for (size_t i = 0; i < count; i++) {
		struct names_zone *z = &n->zones[n->zone_count];

		if (items[i]->type != OBJECT_NETWORK ||
		    items[i]->network->ingress)
			continue;
		z->id = arena_strdup(&n->arena, items[i]->id);
		z->name = small(&n->arena, items[i]->network->name);
		map_init(&z->entries, MAP_SEED);
		map_init(&z->reverse, MAP_SEED);
		map_init(&z->services, MAP_SEED);
		map_init(&z->hostnames, MAP_SEED);
		map_put(&n->zones_by_id, z->id, z);
		n->zone_count++;
	}
}

/* all has room for count services. */
static void
put_services(struct names *n, const struct net_item *const *items, size_t count,
	     struct service_names *all)
{
	for (size_t i = 0; i < count; i++) {
		struct names_zone *z =
			map_get(&n->zones_by_id, items[i]->network_id);

		if (z != NULL && items[i]->type == OBJECT_NODE &&
		    !str_empty(items[i]->node->hostname))
			map_put(&z->hostnames, items[i]->id,
				(void *)items[i]->node->hostname);
		if (z == NULL || items[i]->type != OBJECT_SERVICE)
			continue;
		all[i] = (struct service_names){ .s = items[i]->service,
						 .zone = z };
		put_service(n, &all[i]);
		map_put(&z->services, items[i]->id, &all[i]);
	}
}

static void
put_tasks(struct names *n, const struct net_item *const *items, size_t count,
	  const bool *doubted)
{
	for (size_t i = 0; i < count; i++) {
		const struct net_task *t = items[i]->task;
		struct names_zone *z =
			map_get(&n->zones_by_id, items[i]->network_id);

		if (z == NULL || items[i]->type != OBJECT_TASK)
			continue;
		put_task(n, z, map_get(&z->services, str_or(t->service_id, "")),
			 t, doubted != NULL && doubted[i]);
	}
}

static void
add_own(struct names *n, struct names_member *m, const struct names_zone *z,
	const char *name, const struct names_entry *answer)
{
	struct names_entry *x = map_get(&z->entries, name);

	*array_push(&m->own, &n->arena) =
		(struct names_own){ names_of_stack(x, m->stack) ?: x, answer };
}

/* While another task runs, the service's names lead there: a new member of a
 * database cluster must not take itself for the cluster. A single replica may
 * listen on its name. */
static void
put_own(struct names *n, const struct net_item *item)
{
	const struct names_zone *z = map_get(&n->zones_by_id, item->network_id);
	struct names_member *m = map_get(&n->members_by_id, item->id);
	const struct net_task *t = item->task;
	const struct service_names *c;
	struct names_entry *self;
	uint32_t ip;

	if (z == NULL || m == NULL || !read_v4(t->addr, &ip))
		return;
	c = map_get(&z->services, str_or(t->service_id, ""));
	for (size_t i = 0;
	     c != NULL && t->state == NET_TASK_THERE && i < c->count; i++)
		add_own(n, m, z, c->tasks[i], c->peers);
	if (c == NULL ||
	    (!c->s->is_single && (c->runs || t->state != NET_TASK_THERE)))
		return;
	self = arena_alloc(&n->arena, sizeof(*self));
	add(n, self, ip);
	for (size_t i = 0; i < c->count; i++)
		add_own(n, m, z, c->names[i], self);
	for (uint32_t i = 0; i < t->names.count; i++)
		add_own(n, m, z, name_at(n, z, t, i), self);
}

static void
add_member(struct names *n, struct names_member *m, const struct names_task *t)
{
	m->task_id = arena_strdup(&n->arena, t->task_id);
	m->stack = arena_strdup(&n->arena, t->stack);
	m->forward = t->forward;
	m->guest = t->guest;
	m->nameservers = strings_copy(&t->nameservers, &n->arena);
	for (uint32_t i = 0; i < t->links.count; i++)
		*array_push(&m->links, &n->arena) =
			(struct kv){ small(&n->arena, t->links.v[i].key),
				     small(&n->arena, t->links.v[i].value) };
	m->zones = arena_array(&n->arena, t->networks.count, sizeof(*m->zones));
	for (uint32_t i = 0; i < t->networks.count; i++) {
		const struct names_zone *z =
			map_get(&n->zones_by_id, t->networks.v[i]);

		if (z != NULL)
			m->zones[m->zone_count++] = z;
	}
	map_put(&n->members_by_id, m->task_id, m);
}

struct names *
names_new(const struct net_item *const *items, size_t item_count,
	  const bool *doubted, const struct names_task *tasks,
	  size_t task_count)
{
	struct names *n = mem_new(sizeof(*n));
	struct service_names *all = mem_new_array(item_count, sizeof(*all));

	atomic_init(&n->refs, 1);
	arena_init(&n->arena);
	map_init(&n->zones_by_id, MAP_SEED);
	map_init(&n->members_by_id, MAP_SEED);
	make_zones(n, items, item_count);
	put_services(n, items, item_count, all);
	put_tasks(n, items, item_count, doubted);
	n->members = arena_array(&n->arena, task_count, sizeof(*n->members));
	for (size_t i = 0; i < task_count; i++)
		add_member(n, &n->members[i], &tasks[i]);
	for (size_t i = 0; i < item_count; i++)
		if (items[i]->type == OBJECT_TASK)
			put_own(n, items[i]);
	for (size_t i = 0; i < n->zone_count; i++) {
		map_fini(&n->zones[i].services);
		map_fini(&n->zones[i].hostnames);
	}
	mem_free(all);
	return n;
}

struct names *
names_ref(struct names *n)
{
	atomic_fetch_add(&n->refs, 1);
	return n;
}

void
names_unref(struct names *n)
{
	if (n == NULL || atomic_fetch_sub(&n->refs, 1) > 1)
		return;
	for (size_t i = 0; i < n->zone_count; i++) {
		map_fini(&n->zones[i].entries);
		map_fini(&n->zones[i].reverse);
	}
	map_fini(&n->zones_by_id);
	map_fini(&n->members_by_id);
	arena_fini(&n->arena);
	mem_free(n);
}
