/* doctor.c - asks the nodes and collects their findings; see doctor.h. */
#include "core/node/request/doctor.h"

#include <stdio.h>
#include <string.h>

#include "core/api/problems/checklist.h"
#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/homes.h"
#include "core/manager/traffic.h"
#include "core/model/host/encryption.h"
#include "core/node/encryption.h"
#include "core/node/member/member.h"
#include "core/node/request/request.h"
#include "core/protocol/volume/write_tracking.h"

#define A_WORKER                                                               \
	"this node is a worker, so only its host was checked: run this on a "  \
	"manager to check the whole swarm"
#define NO_SWARM                                                               \
	"this node is not part of a swarm, so only its host was checked"
#define AT_WORK                                                                \
	"%d checks of the swarm are already running: try again in a moment"

/* One node of an examination. */
struct part {
	char node_id[ID_LEN + 1];
	struct arena arena; /* owns the fields below */
	const char *hostname, *data_addr, *manager_addr, *image_addr, *down;
	uint64_t data_mtu;
	struct strings used;
	bool shown, done;
	uint64_t asked_ms;
	bool has_clock;
	int64_t clock_ms, slack_ms;
	struct findings_body *findings; /* NULL: none yet */
};

struct doctor {
	struct list link;
	uint64_t request_id;
	uint64_t number;
	uint64_t until_ms; /* 0: it waits for its turn */
	bool alone;
	bool is_own;   /* for doctor_test_encryption(); it has no client */
	bool one_node; /* the user named it */
	bool has_checklist;
	bool needs_encryption, is_encrypted; /* see struct doctor_view */
	bool tries_port; /* plain probes go to the port for encryption */
	struct part *parts;
	size_t count, left_out;
	size_t done, of; /* for progress lines */
};

/* ---- bookkeeping -------------------------------------------------------- */

static void
doctor_free(struct doctor *d)
{
	for (size_t i = 0; i < d->count; i++)
		arena_fini(&d->parts[i].arena);
	list_remove(&d->link);
	mem_free(d->parts);
	mem_free(d);
}

static struct doctor *
doctor_new(struct node *n, uint64_t request_id, size_t count)
{
	struct doctor *d = mem_new(sizeof(*d));

	d->request_id = request_id;
	d->number = rand_next(&n->rand_state) | 1;
	d->parts = mem_new_array(count + 1, sizeof(*d->parts));
	list_append(&n->doctor.runs, &d->link);
	return d;
}

static bool
too_many(struct node *n, const struct request *r)
{
	size_t count = 0;

	list_each (it, &n->doctor.runs)
		count++;
	if (count < DOCTORS_MAX)
		return false;
	effect_error(n, r->id, 503, AT_WORK, DOCTORS_MAX);
	return true;
}

static struct doctor *
doctor_numbered(struct node *n, uint64_t number)
{
	list_each_of (struct doctor, d, &n->doctor.runs)
		if (d->number == number)
			return d;
	return NULL;
}

/* ---- result ------------------------------------------------------------- */

static void
view_part(const struct part *p, struct doctor_node *ret)
{
	*ret = (struct doctor_node){
		.id = p->node_id,
		.hostname = p->hostname,
		.data_addr = p->data_addr,
		.data_mtu = p->data_mtu,
		.used = p->used,
		.down = p->down,
		.shown = p->shown,
		.findings = p->done ? p->findings : NULL,
		.has_clock = p->has_clock,
		.clock_ms = p->clock_ms,
		.slack_ms = p->slack_ms,
	};
}

static uint64_t
data_path_port(const struct node *n)
{
	const struct cluster *c =
		n->state != NULL ? state_cluster(n->state) : NULL;

	return c != NULL && c->data_path_port != 0 ? c->data_path_port
						   : DATA_PATH_PORT;
}

static uint64_t
port_if(const struct node *n, bool is_for_encryption)
{
	const uint64_t port = data_path_port(n);

	return is_for_encryption ? encryption_port((unsigned)port) : port;
}

/* All nodes have associations with each other only through the ingress network.
 * Plain probes cannot use the port for encryption while that is in use. */
static void
choose_probes(const struct node *n, struct doctor *d)
{
	const bool encrypts = traffic_of(n->state) == TRAFFIC_ENCRYPTED;
	const bool has_port =
		encrypts ||
		(encryption_of(state_cluster(n->state)) != ENCRYPTION_OFF &&
		 controllers_has_encrypted(n->controllers));

	state_each (struct network, o, n->state, OBJECT_NETWORK)
		d->is_encrypted |= encrypts && o->ingress;
	d->tries_port = d->needs_encryption && !has_port;
	d->needs_encryption |= encrypts;
}

static void
view_networks(struct node *n, struct doctor_view *v)
{
	size_t count =
		n->state != NULL ? state_count(n->state, OBJECT_NETWORK) : 0;
	struct doctor_network *all =
		arena_array(&n->step.arena, count, sizeof(*all));

	for (size_t i = 0; i < count; i++) {
		const struct network *o = state_at(n->state, OBJECT_NETWORK, i);

		all[i] =
			(struct doctor_network){ o->name, o->subnet,
						 kvs_get(&o->options,
							 "encrypted") != NULL };
	}
	v->networks = all;
	v->network_count = count;
}

static struct part *
part_of(struct doctor *d, const char *node_id)
{
	for (size_t i = 0; i < d->count; i++)
		if (strcmp(d->parts[i].node_id, node_id) == 0)
			return &d->parts[i];
	return NULL;
}

/* Returns the status of a standby that has been synced, or NULL. */
static const struct standby_status *
sync_of(const struct homes_view *v, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->standbys.count; i++) {
		const struct volume_report *r =
			homes_report(v, o->standbys.v[i].node_id);
		const struct standby_status *s =
			r != NULL ? volume_report_standby(r, o->head.id) : NULL;

		if (s != NULL && sync_method_name(s->method) != NULL)
			return s;
	}
	return NULL;
}

static void
view_syncs(struct node *n, struct doctor *d, struct doctor_view *to)
{
	struct arena *a = &n->step.arena;
	struct homes_view v;
	struct volumes all;

	homes_view_init(&v, n->state, n->controllers, n->now);
	all = homes_all(&v);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct standby_status *s = sync_of(&v, all.v[i]);
		const struct part *p =
			part_of(d, str_or(all.v[i]->node_id, ""));

		if (s != NULL && p != NULL && p->shown)
			*array_push(&to->syncs, a) = arena_printf(
				a,
				"volume %s uses the sync method \"%s\", "
				"because "
				"%.400s",
				all.v[i]->name, sync_method_name(s->method),
				str_or(s->method_why, ""));
	}
	homes_view_end(&v, NULL);
}

static void
view_problems(struct node *n, struct doctor *d, struct doctor_view *v)
{
	struct control_env env = request_env_for_problems(n);
	struct problems all = problems_find(&env, &n->step.arena);

	if (d->has_checklist) {
		const struct unmet_items unmet_items =
			checklist_find(&env, all, &n->step.arena);

		v->unmet_items = arena_dup(&n->step.arena, &unmet_items,
					   sizeof(unmet_items));
	}
	v->problems.v = all.v;
	for (size_t i = 0; i < all.count; i++) {
		const struct part *p = part_of(d, all.v[i].id);

		if (!d->one_node || (p != NULL && p->shown))
			v->problems.v[v->problems.count++] = all.v[i];
	}
}

static const char *
why_alone(const struct node *n)
{
	return n->phase == NODE_WORKER ? A_WORKER : NO_SWARM;
}

static void
finish(struct node *n, struct doctor *d)
{
	struct doctor_node *nodes =
		arena_array(&n->step.arena, d->count, sizeof(*nodes));
	struct doctor_view v = {
		.nodes = nodes,
		.count = d->count,
		.data_path_port = port_if(n, d->tries_port || d->is_encrypted),
		.needs_encryption = d->needs_encryption,
		.is_encrypted = d->is_encrypted,
		.alone = d->alone,
		.why_alone = d->alone ? why_alone(n) : NULL,
		.left_out = d->left_out,
	};
	struct buf lines = { 0 };

	for (size_t i = 0; i < d->count; i++)
		view_part(&d->parts[i], &nodes[i]);
	if (d->is_own) {
		const char *obstacle =
			doctor_encryption_obstacle(&v, &n->step.arena);

		doctor_free(d);
		encryption_on_test(n, obstacle);
		return;
	}
	if (!d->alone)
		view_networks(n, &v);
	if (!d->alone && n->controllers != NULL) {
		view_syncs(n, d, &v);
		view_problems(n, d, &v);
	}
	doctor_print(&v, &lines);
	effect_stream(n, d->request_id, STREAM_JSON, lines.p, lines.len);
	effect_stream_end(n, d->request_id);
	buf_fini(&lines);
	doctor_free(d);
}

static void
send_progress(struct node *n, const struct doctor *d, const struct part *p)
{
	struct buf line = { 0 };
	struct json w = { .out = &line };

	if (d->is_own)
		return;
	json_open(&w, '{');
	json_put_open(&w, "Progress", '{');
	json_put_str(&w, "Hostname", p != NULL ? p->hostname : "");
	json_put_u64(&w, "Done", d->done);
	json_put_u64(&w, "Of", d->of);
	json_close(&w, '}');
	json_close(&w, '}');
	buf_putc(&line, '\n');
	effect_stream(n, d->request_id, STREAM_JSON, line.p, line.len);
	buf_fini(&line);
}

/* ---- a single node ------------------------------------------------------ */

static void
ask_alone(struct node *n, const struct request *r)
{
	struct doctor *d = doctor_new(n, r->id, 1);
	struct part *p = &d->parts[d->count++];
	const char *to = r->params.addr;
	struct doctor_check_peer manager = { .manager_addr = to };
	struct doctor_check_body b = { .number = d->number,
				       .data_path_port = DATA_PATH_PORT };

	arena_init(&p->arena);
	memcpy(p->node_id, n->node_id, sizeof(p->node_id));
	p->hostname = arena_strdup(&p->arena, n->host.description.hostname);
	p->shown = true;
	d->alone = true;
	d->until_ms = n->now.mono_ms + DOCTOR_WAIT_MS;
	d->needs_encryption = r->params.encryption;
	d->of = 1;
	if (to != NULL) {
		b.peers.v = &manager;
		b.peers.count = 1;
	}
	send_progress(n, d, NULL);
	doctor_check_alone(n, &b);
}

static void
take_findings(struct node *n, struct doctor *d, struct part *p,
	      const struct findings_body *f)
{
	if (p->done)
		return;
	p->findings = arena_alloc(&p->arena, sizeof(*p->findings));
	model_copy(&findings_body_type, f, &p->arena, p->findings);
	p->done = true;
	d->done++;
	send_progress(n, d, p);
	if (d->done == d->of)
		finish(n, d);
}

void
doctor_alone_done(struct node *n, const struct findings_body *f)
{
	struct doctor *d = doctor_numbered(n, f->number);

	if (d != NULL)
		take_findings(n, d, &d->parts[0], f);
	else
		join_on_findings(n, f);
}

/* ---- all nodes ---------------------------------------------------------- */

static const char *
why_not(struct node *n, const struct node_object *o)
{
	struct route route;

	if (dispatch_route(n, o->head.id, &route))
		return NULL;
	if (o->status.state == NODE_DOWN)
		return "is down";
	return "is not connected to the managers at the moment";
}

static void
add_part(struct node *n, struct doctor *d, const struct node_object *o)
{
	struct part *p;

	if (d->count == DOCTOR_PEERS_MAX) {
		d->left_out++;
		return;
	}
	p = &d->parts[d->count++];
	arena_init(&p->arena);
	snprintf(p->node_id, sizeof(p->node_id), "%s", o->head.id);
	p->hostname = arena_strdup(&p->arena,
				   str_or(o->description.hostname, o->head.id));
	p->data_addr = arena_strdup(&p->arena, node_data_addr(o));
	p->manager_addr = arena_strdup(&p->arena, str_or(o->manager_addr, ""));
	p->image_addr =
		controllers_image_addr(n->controllers, p->node_id, &p->arena);
	p->data_mtu = o->data_mtu;
	for (uint32_t i = 0; i < o->used_subnets.count; i++)
		strings_add(&p->used, &p->arena, o->used_subnets.v[i]);
	p->down = why_not(n, o);
	p->done = p->down != NULL;
}

static bool
is_named(const struct part *p, const char *name)
{
	return *name == '\0' || strcmp(p->node_id, name) == 0 ||
	       str_cmp_nocase(p->hostname, name) == 0;
}

/* Asks a node to check its host and the paths to its peers. If the user named
 * one node, only paths from and to that node are checked. */
static void
ask(struct node *n, struct doctor *d, struct part *p)
{
	struct doctor_check_peer *v =
		arena_array(&n->step.arena, d->count, sizeof(*v));
	struct doctor_check_body b = {
		.number = d->number,
		.index = (uint64_t)(p - d->parts) + 1,
		.data_addr = p->data_addr,
		.data_path_port = port_if(n, d->tries_port),
		.is_encrypted = d->is_encrypted,
		.only_encryption = d->is_own,
		.peers = { v, 0 },
	};
	struct route route;

	for (size_t i = 0; i < d->count; i++) {
		const struct part *q = &d->parts[i];

		if (q == p || q->down != NULL || !(p->shown || q->shown))
			continue;
		v[b.peers.count++] = (struct doctor_check_peer){
			q->node_id,   i + 1,	     q->manager_addr,
			q->data_addr, q->image_addr,
		};
	}
	if (!dispatch_route(n, p->node_id, &route))
		return; /* reported as a node that does not answer */
	p->asked_ms = n->now.mono_ms;
	rpc_send(n, &route,
		 &(struct message){ .kind = MESSAGE_DOCTOR_CHECK,
				    .doctor_check = &b });
}

/* This node may answer synchronously and so end the examination, which frees
 * it. Therefore it is looked up again each time. */
static void
ask_parts(struct node *n, uint64_t number)
{
	struct doctor *d = doctor_numbered(n, number);

	for (size_t i = 0; d != NULL && i < d->count; i++) {
		struct part *p = &d->parts[i];

		if (p->down == NULL && p->findings == NULL)
			ask(n, d, p);
		d = doctor_numbered(n, number);
	}
}

/* A node runs one check at a time, and its peers must run theirs at the same
 * time, so examinations take turns. Returns the first examination if it has not
 * started yet, or NULL. */
static struct doctor *
next_in_turn(const struct node *n)
{
	struct doctor *first;

	if (list_empty(&n->doctor.runs))
		return NULL;
	first = container_of(n->doctor.runs.next, struct doctor, link);
	return first->until_ms == 0 ? first : NULL;
}

static void
start_next(struct node *n)
{
	struct doctor *d = next_in_turn(n);

	if (d == NULL)
		return;
	d->until_ms = n->now.mono_ms + DOCTOR_WAIT_MS;
	ask_parts(n, d->number);
}

static void
ask_all(struct node *n, const struct request *r)
{
	const char *name = str_or(r->params.node, "");
	size_t count = state_count(n->state, OBJECT_NODE);
	struct doctor *d = doctor_new(n, r->id, count);
	size_t shown = 0;

	d->one_node = *name != '\0';
	d->has_checklist = !d->one_node && r->params.production;
	d->needs_encryption = r->params.encryption;
	choose_probes(n, d);
	for (size_t i = 0; i < count; i++)
		add_part(n, d, state_at(n->state, OBJECT_NODE, i));
	for (size_t i = 0; i < d->count; i++) {
		d->parts[i].shown = is_named(&d->parts[i], name);
		shown += d->parts[i].shown;
		d->of += d->parts[i].down == NULL;
	}
	if (shown == 0) {
		effect_error(n, r->id, 404, "node %s not found", name);
		doctor_free(d);
		return;
	}
	send_progress(n, d, NULL);
	if (d->of == 0)
		finish(n, d);
	else
		start_next(n);
}

void
doctor_test_encryption(struct node *n)
{
	struct doctor *d = doctor_new(n, 0, state_count(n->state, OBJECT_NODE));

	d->is_own = d->needs_encryption = true;
	choose_probes(n, d);
	state_each (struct node_object, o, n->state, OBJECT_NODE)
		if (o->status.state == NODE_READY)
			add_part(n, d, o);
	for (size_t i = 0; i < d->count; i++) {
		d->parts[i].shown = true;
		d->of += d->parts[i].down == NULL;
	}
	if (d->of == 0)
		finish(n, d);
	else
		start_next(n);
}

void
doctor_ask(struct node *n, const struct request *r)
{
	bool alone = n->controllers == NULL;

	if (too_many(n, r))
		return;
	if (!alone && r->params.addr != NULL)
		effect_error(n, r->id, 400,
			     "this node is part of a swarm: omit the address "
			     "to check the connections to its managers");
	else if (alone && r->params.node != NULL)
		effect_error(n, r->id, 400,
			     "only a manager can check another node");
	else if (alone)
		ask_alone(n, r);
	else
		ask_all(n, r);
}

/* Assumes that the request took half of the round trip. The estimate may be
 * wrong by the other half. */
static void
take_clock(const struct node *n, struct part *p, const struct findings_body *f)
{
	int64_t round_ms = (int64_t)(n->now.mono_ms - p->asked_ms);

	if (p->has_clock || p->asked_ms == 0)
		return;
	p->has_clock = true;
	p->slack_ms = round_ms / 2 + 1;
	p->clock_ms = (f->wall_ns - n->now.wall_ns) / NS_PER_MS + round_ms / 2;
}

void
doctor_on_findings(struct node *n, const struct sender *from,
		   const struct message *m)
{
	const struct findings_body *f = m->findings;
	struct doctor *d = doctor_numbered(n, f->number);
	struct part *p = d != NULL ? part_of(d, from->node_id) : NULL;

	if (p == NULL || p->down != NULL || d->alone)
		return;
	if (!f->last)
		take_clock(n, p, f);
	else
		take_findings(n, d, p, f);
}

/* ---- lost clients, lost leadership, time -------------------------------- */

void
doctor_gone(struct node *n, uint64_t request_id)
{
	list_each_safe (it, tmp, &n->doctor.runs) {
		struct doctor *d = container_of(it, struct doctor, link);

		if (!d->is_own && d->request_id == request_id)
			doctor_free(d);
	}
}

/* Ends the streams. Clients notice the loss by the missing summary. */
void
doctor_lost(struct node *n)
{
	list_each_safe (it, tmp, &n->doctor.runs) {
		struct doctor *d = container_of(it, struct doctor, link);

		if (!d->is_own)
			effect_stream_end(n, d->request_id);
		doctor_free(d);
	}
}

void
doctor_tick(struct node *n)
{
	list_each_safe (it, tmp, &n->doctor.runs) {
		struct doctor *d = container_of(it, struct doctor, link);

		if (d->until_ms != 0 && n->now.mono_ms >= d->until_ms)
			finish(n, d);
	}
	start_next(n);
	doctor_check_tick(n);
}

uint64_t
doctor_deadline(const struct node *n)
{
	uint64_t at = doctor_check_deadline(n);

	list_each_of (struct doctor, d, &n->doctor.runs)
		if (d->until_ms != 0)
			at = min_u64(at, d->until_ms);
	return next_in_turn(n) != NULL ? n->now.mono_ms : at;
}

void
doctor_init(struct node *n)
{
	list_init(&n->doctor.runs);
}

void
doctor_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->doctor.runs)
		doctor_free(container_of(it, struct doctor, link));
	doctor_check_fini(n);
}
