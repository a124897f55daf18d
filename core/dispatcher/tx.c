/*
 * tx.c - writes the states of nodes and tasks that follow from the
 * workers' reports or their silence. They are kept until the tables have them,
 * since a transaction may be refused.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/dispatcher/dispatcher_impl.h"
#include "core/model/status.h"

/* ---- nodes -------------------------------------------------------------- */

struct node_edit *
dispatcher_edit_of(struct dispatcher *d, struct worker *w)
{
	if (w->edit != NULL)
		return w->edit;
	w->edit = mem_new(sizeof(*w->edit));
	arena_init(&w->edit->arena);
	list_append(&d->edited, &w->edited);
	return w->edit;
}

void
dispatcher_edit_drop(struct worker *w)
{
	list_remove(&w->edited);
	if (w->edit == NULL)
		return;
	arena_fini(&w->edit->arena);
	mem_free(w->edit->manager_addr);
	mem_free(w->edit);
	w->edit = NULL;
}

/* Returns whether this is a former manager that was lost and came back as a
 * worker (core/node/link/peers_dial.c). */
static bool
is_back(const struct node_object *o)
{
	return o->raft_id == 0 && !str_empty(o->manager_addr);
}

static bool
is_as_described(const struct node_object *o, const struct dispatcher_hello *h)
{
	return o->status.state == NODE_READY && !is_back(o) &&
	       (str_empty(h->addr) || str_eq(o->status.addr, h->addr)) &&
	       o->gossip_port == h->gossip_port && o->data_mtu == h->data_mtu &&
	       str_eq(o->data_addr, h->data_addr) &&
	       str_eq(o->load_balancer, h->load_balancer) &&
	       o->esp_epoch == h->esp_epoch &&
	       strings_equal(&o->used_subnets, &h->used_subnets) &&
	       model_equal(&node_description_type, &o->description,
			   h->description);
}

/* All nodes get to see what a node reports about its host, so drop implausible
 * values. */
static void
bound_hello(struct dispatcher_hello *h, struct arena *a)
{
	struct strings used = h->used_subnets;
	struct strings fine = { 0 };
	struct ip_net net;
	struct ip ip;

	if (str_empty(h->data_addr) || !ip_parse(h->data_addr, &ip))
		h->data_addr = "";
	if (h->data_mtu > UINT16_MAX)
		h->data_mtu = 0;
	if (h->esp_epoch > UINT32_MAX)
		h->esp_epoch = 0;
	if (strlen(str_or(h->load_balancer, "")) > DISPATCHER_WORD_MAX)
		h->load_balancer = "";
	fine.v = arena_array(a, min_u64(used.count, DISPATCHER_SUBNETS_MAX),
			     sizeof(*fine.v));
	for (uint32_t i = 0;
	     i < used.count && fine.count < DISPATCHER_SUBNETS_MAX; i++)
		if (strlen(str_or(used.v[i], "")) <= DISPATCHER_SUBNET_MAX &&
		    ip_net_parse(str_or(used.v[i], ""), &net))
			fine.v[fine.count++] = used.v[i];
	h->used_subnets = fine;
}

static void
describe(struct node_edit *edit, const struct dispatcher_hello *h)
{
	edit->state = NODE_READY;
	edit->message = NULL;
	edit->orphan = false;
	if (!str_empty(h->addr) && strlen(h->addr) < sizeof(edit->addr))
		memcpy(edit->addr, h->addr, strlen(h->addr) + 1);
	edit->described = true;
	edit->gossip_port = h->gossip_port;
	arena_fini(&edit->arena);
	model_copy(&node_description_type, h->description, &edit->arena,
		   &edit->description);
	/* A node chooses its own name, and remedies use that in commands. */
	edit->description.hostname =
		shell_word_plain(&edit->arena, edit->description.hostname);
	edit->data_addr = arena_strdup(&edit->arena, h->data_addr);
	edit->load_balancer = arena_strdup(&edit->arena, h->load_balancer);
	edit->data_mtu = h->data_mtu;
	edit->esp_epoch = h->esp_epoch;
	edit->used_subnets = strings_copy(&h->used_subnets, &edit->arena);
}

void
dispatcher_edit_describe(struct dispatcher *d, struct worker *w,
			 const struct node_object *o,
			 const struct dispatcher_hello *h)
{
	struct dispatcher_hello fine = *h;
	owned(arena_fini) struct arena a = { 0 };

	bound_hello(&fine, &a);
	if (w->edit != NULL || !is_as_described(o, &fine))
		describe(dispatcher_edit_of(d, w), &fine);
}

void
dispatcher_manager_at(struct dispatcher *d, const char *node_id,
		      const char *addr)
{
	struct worker *w = dispatcher_worker(d, node_id);
	const struct node_object *o = state_get(d->state, OBJECT_NODE, node_id);

	if (w == NULL || o == NULL || str_empty(addr) ||
	    (w->edit == NULL && str_eq(o->manager_addr, addr)))
		return;
	mem_free(dispatcher_edit_of(d, w)->manager_addr);
	w->edit->manager_addr = mem_strdup(addr);
}

void
dispatcher_disk(struct dispatcher *d, const char *node_id,
		enum disk_level level, enum volumes_level volumes)
{
	struct worker *w = dispatcher_worker(d, node_id);
	const struct node_object *o = state_get(d->state, OBJECT_NODE, node_id);

	if (w == NULL || o == NULL ||
	    (w->edit == NULL && o->status.disk == (int)level &&
	     o->status.volumes_disk == (int)volumes))
		return;
	dispatcher_edit_of(d, w)->has_disk = true;
	w->edit->disk = level;
	w->edit->volumes_disk = volumes;
}

/* Grace periods count from down_since, so an excuse does not lengthen them. */
static void
apply_state(const struct node_edit *edit, struct node_object *o, struct now now)
{
	struct arena *a = object_arena(o);

	if (edit->state == 0)
		return;
	if (edit->state == NODE_READY)
		o->down_since = 0;
	else if (o->status.state != edit->state)
		o->down_since =
			now.wall_ns - (int64_t)edit->excused_ms * NS_PER_MS;
	o->status.state = edit->state;
	o->status.message = arena_strdup(a, edit->message);
	o->status.reason = edit->state == NODE_DOWN
				   ? reason_name(REASON_NODE_SILENT)
				   : NULL;
}

/* For core/rollout/changes.h. */
static void
note_upgrade(struct node_object *o, const char *version)
{
	const char *was = o->description.engine.version;

	if (o->role == ROLE_MANAGER && str_empty(o->upgraded_from) &&
	    !str_empty(was) &&
	    release_of_version(was) < release_of_version(version))
		o->upgraded_from = was;
}

static void
apply_edit(const struct node_edit *edit, struct node_object *o, struct now now)
{
	struct arena *a = object_arena(o);

	apply_state(edit, o, now);
	if (edit->addr[0] != '\0')
		o->status.addr = arena_strdup(a, edit->addr);
	if (edit->manager_addr != NULL)
		o->manager_addr = arena_strdup(a, edit->manager_addr);
	if (edit->has_disk) {
		o->status.disk = edit->disk;
		o->status.volumes_disk = edit->volumes_disk;
	}
	if (!edit->described)
		return;
	if (is_back(o))
		o->manager_addr = NULL;
	o->gossip_port = edit->gossip_port;
	o->data_addr = arena_strdup(a, edit->data_addr);
	o->data_mtu = edit->data_mtu;
	o->esp_epoch = edit->esp_epoch;
	o->load_balancer = arena_strdup(a, edit->load_balancer);
	o->used_subnets = strings_copy(&edit->used_subnets, a);
	note_upgrade(o, edit->description.engine.version);
	model_copy(&node_description_type, &edit->description, a,
		   &o->description);
}

/* Gives up the tasks of a node that was down for a day. */
static bool
put_orphans(struct dispatcher *d, const struct worker *w, struct now now,
	    size_t max, struct tx *tx)
{
	struct task_span span = state_tasks_of_node(d->state, w->id);
	bool any = false;

	for (size_t i = 0; i < span.count && tx->count < max; i++) {
		const struct task *t = span.v[i];
		struct task *next;

		if (t->status.state < TASK_ASSIGNED ||
		    t->status.state > TASK_RUNNING || task_survives_absence(t))
			continue;
		next = object_clone(t);
		/* No service will stop this task, and its node may still
		 * return. */
		if (str_empty(t->service_id) &&
		    t->desired_state < TASK_SHUTDOWN)
			next->desired_state = TASK_SHUTDOWN;
		next->status.state = TASK_ORPHANED;
		next->status.timestamp = now.wall_ns;
		next->status.message = "orphaned";
		task_status_explain(
			&next->status,
			(struct why){
				REASON_OTHER,
				.text = "its node has been down for a day" },
			object_arena(next));
		tx_put(tx, next, t->head.version.index);
		any = true;
	}
	return any;
}

/* Returns false if the tables have everything already. */
static bool
put_node(struct dispatcher *d, const struct worker *w, struct now now,
	 size_t max, struct tx *tx)
{
	const struct node_object *o = state_get(d->state, OBJECT_NODE, w->id);
	struct node_object *next;
	bool orphans;

	check(o != NULL);
	orphans = w->edit->orphan && put_orphans(d, w, now, max, tx);
	next = object_clone(o);
	apply_edit(w->edit, next, now);
	if (model_equal(&node_type, o, next)) {
		object_unref(next);
		return orphans;
	}
	tx_put(tx, next, o->head.version.index);
	return true;
}

/* ---- statuses ----------------------------------------------------------- */

static void
report_free(struct dispatcher *d, struct report *r)
{
	struct worker *w = dispatcher_worker(d, r->node_id);

	if (w != NULL && w->reports > 0)
		w->reports--;
	list_remove(&r->link);
	d->report_count--;
	arena_fini(&r->arena);
	mem_free(r);
}

void
dispatcher_reports_fini(struct dispatcher *d)
{
	list_each_safe (it, tmp, &d->reports)
		report_free(d, container_of(it, struct report, link));
}

static void
put_report(struct report *r, struct controllers *m, struct now now,
	   struct tx *tx)
{
	r->in_tx = true;
	for (size_t i = 0; i < r->count; i++)
		controllers_task_status(m, now, r->node_id, r->v[i].task_id,
					&r->v[i].status, tx);
}

bool
dispatcher_has_tx(const struct dispatcher *d)
{
	return !list_empty(&d->edited) || !list_empty(&d->reports);
}

void
dispatcher_tx(struct dispatcher *d, struct controllers *m, struct now now,
	      size_t max, struct tx *tx)
{
	list_each_safe (it, tmp, &d->edited) {
		struct worker *w = container_of(it, struct worker, edited);

		if (tx->count >= max)
			return;
		if (!put_node(d, w, now, max, tx))
			dispatcher_edit_drop(w);
	}
	list_each (it, &d->reports) {
		if (tx->count >= max)
			return;
		put_report(container_of(it, struct report, link), m, now, tx);
	}
}

void
dispatcher_tx_done(struct dispatcher *d, bool applied)
{
	list_each_safe (it, tmp, &d->reports) {
		struct report *r = container_of(it, struct report, link);

		if (!r->in_tx)
			continue;
		r->in_tx = false;
		if (!applied)
			continue;
		if (r->call != 0)
			dispatcher_out_reply(d, &(struct dispatcher_out){
							.what = DISPATCH_DONE,
							.route = r->route,
							.call = r->call });
		report_free(d, r);
	}
}
