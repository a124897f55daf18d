/* features.c - the list of features, and their view of the node. No other file
 * of the centre names a feature. */
#include "core/node/features.h"

#include "core/access/access.h"
#include "core/audit/audit.h"
#include "core/backup/backups.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/cert/certs.h"
#include "core/checks/checks.h"
#include "core/drill/drills.h"
#include "core/evict/evict.h"
#include "core/floating/floating.h"
#include "core/history/history.h"
#include "core/node/request/request.h"
#include "core/notify/notify.h"
#include "core/point/points.h"
#include "core/proxy/proxy.h"
#include "core/public_dns/public_dns.h"
#include "core/rollout/rollouts.h"
#include "core/system_image/system_images.h"
#include "core/user/users.h"
#include "core/images/images.h"
#include "core/protect/protect.h"

/* In the order of their steps. */
const struct feature *const feature_rows[] = {
	&checks_feature,   &proxy_feature,
	&floating_feature, &cert_feature,
	&backup_feature,   &notify_feature,
	&rollout_feature,  &system_image_feature,
	&history_feature,  &point_feature,
	&drill_feature,	   &images_topic,
	&volumes_topic,	   &registries_topic,
	&images_feature,   &protect_feature,
	&user_feature,	   &evict_feature,
	&audit_feature,	   &public_dns_feature,
	&access_feature,   NULL,
};
const size_t feature_count = ARRAY_LEN(feature_rows) - 1;
_Static_assert(ARRAY_LEN(feature_rows) <= FEATURES_MAX + 1, "raise the limit");

static struct feature_node view_of(struct node *n);

/* Turns v to the part of f, and returns that. */
static const struct feature_part *
turn_to(struct feature_node *v, const struct feature *f)
{
	v->feature = f;
	v->self = v->parts[feature_index(f)];
	return f->part;
}

/* ---- features with a driver of their own --------------------------------- */

static void
order(struct feature_node *v, const void *o)
{
	if (v->feature == &floating_feature) {
		effect_add(v->node, EFFECT_FLOATING)->floating = o;
	} else if (v->feature == &rollout_feature) {
		effect_add(v->node, EFFECT_UPKEEP)->upkeep = o;
	} else if (v->feature == &images_feature) {
		supply_follow(v->node, o);
	} else if (v->feature == &checks_feature) {
		effect_add(v->node, EFFECT_HOST_CHECK)->host_check = o;
	} else {
		check(v->feature == &proxy_feature);
		effect_add(v->node, EFFECT_PROXY)->proxy = o;
	}
}

void
features_take_event(struct node *n, const struct event *ev)
{
	struct feature_node v = view_of(n);

	if (ev->type == EVENT_FLOATING)
		turn_to(&v, &floating_feature)->take_event(&v, ev->floating);
	if (ev->type == EVENT_UPKEEP)
		turn_to(&v, &rollout_feature)->take_event(&v, ev->upkeep);
	if (ev->type == EVENT_HOST_CHECK)
		turn_to(&v, &checks_feature)->take_event(&v, ev->host_check);
	if (ev->type == EVENT_EXEC)
		turn_to(&v, &history_feature)->take_event(&v, ev->exec);
	if (ev->type == EVENT_PROXY)
		turn_to(&v, &proxy_feature)->take_event(&v, ev->proxy);
}

void
features_pulled(struct node *n, const char *image, const char *error)
{
	struct feature_node v = view_of(n);

	turn_to(&v, &images_feature)
		->take_event(&v, &(struct kv){ image, error });
}

void
features_addresses_changed(struct node *n)
{
	struct feature_node v = view_of(n);

	topics_changed(n, &public_dns_feature);
	turn_to(&v, &access_feature)->take_event(&v, NULL);
}

bool
features_prepare_leave(struct node *n)
{
	struct feature_node v = view_of(n);

	return proxy_prepare_leave(&v);
}

uint64_t
features_shutdown_ms(const struct node *n)
{
	return rollout_shutdown_ms(
		n->features.parts[feature_index(&rollout_feature)]);
}

const struct access_orders *
features_access(const struct node *n)
{
	return access_in_force(
		n->features.parts[feature_index(&access_feature)]);
}

/* ---- the view ------------------------------------------------------------ */

static void
send_packet(struct node *n, const char *node_id, const struct buf *packet)
{
	alive_send(n, alive_addr(n, node_id), packet->p, packet->len);
}

static void
store(struct feature_node *v, const struct buf *row)
{
	disk_identity(v->node, v->feature->name, row->p, row->len);
}

static void
on_proposed(struct node *n, void *feature, int result, const char *why)
{
	struct feature_node v = view_of(n);

	(void)why;
	turn_to(&v, feature)->proposed(&v, result == 0);
}

static void
propose(struct feature_node *v, const struct tx *tx)
{
	struct proposal *p = proposal_new(PROPOSAL_CALL);
	struct err e;

	p->done = on_proposed;
	p->ctx = (void *)v->feature;
	if (change_propose(v->node, tx, p, &e) == 0)
		return;
	proposal_free(v->node, p);
	v->feature->part->proposed(v, false);
}

static void
report_changed(struct feature_node *v)
{
	topics_changed(v->node, v->feature);
}

static struct strings
addresses(struct node *n)
{
	struct strings ret = { 0 };

	for (size_t i = 0; i < n->host.addrs.count; i++)
		*array_push(&ret, &n->step.arena) =
			arena_strdup(&n->step.arena, n->host.addrs.v[i].ip);
	return ret;
}

static struct feature_node
view_of(struct node *n)
{
	const bool has_view = n->network.view != NULL && network_is_known(n);
	const struct known_managers none = { 0 },
				    *managers = n->identity != NULL
							? identity_managers(n)
							: &none;

	return (struct feature_node){
		.parts = n->features.parts,
		.now = n->now,
		.arena = &n->step.arena,
		.rand_state = &n->rand_state,
		.node_id = n->node_id,
		.cluster_id = n->cluster_id,
		.hostname = n->host.description.hostname,
		.default_addr = n->host.default_addr,
		.disk = &n->volumes.probe.write.evidence,
		.root_dir = n->host.root_dir,
		.space = &n->host.usage.disk,
		.can_check = n->host.can_check,
		.managers = managers->v.v,
		.manager_count = managers->v.count,
		.state = n->state,
		.controllers = n->controllers,
		.agent = n->agent,
		.view = has_view ? n->network.view : NULL,
		.view_generation =
			has_view ? n->network.base + network_generation(n) : 0,
		.has_networks = has_view && n->network.kernel_generation != 0,
		.has_containers = n->work.scanned,
		.is_member =
			n->phase == NODE_MANAGER || n->phase == NODE_WORKER,
		.is_removed = n->member.removed,
		.has_session = session_is_open(n),
		.is_leaderless = n->journal.logged && !n->member.removed,
		.is_quiet = claim_is_quiet(n),
		.stops = n->stop.asked,
		.host_stops = n->stop.host_down,
		.disk_is_full = n->disk.full,
		.node = n,
		.say = journal_say,
		.call = effect_call,
		.reply = effect_reply,
		.refuse = effect_error,
		.send = send_packet,
		.order = order,
		.store = store,
		.propose = propose,
		.report_changed = report_changed,
		.addresses = addresses,
		.env = request_env_for_problems,
	};
}

/* ---- all parts ----------------------------------------------------------- */

void
features_init(struct node *n)
{
	n->features.parts = mem_new_array(feature_count, sizeof(void *));
	feature_each (f, part) {
		void **self = &n->features.parts[f - feature_rows];

		if ((*f)->part->size > 0)
			*self = mem_new((*f)->part->size);
		if ((*f)->part->init != NULL)
			(*f)->part->init(*self);
	}
}

void
features_fini(struct node *n)
{
	feature_each (f, part) {
		if ((*f)->part->fini != NULL)
			(*f)->part->fini(n->features.parts[f - feature_rows]);
		mem_free(n->features.parts[f - feature_rows]);
	}
	mem_free(n->features.parts);
}

void
features_leave_step(struct node *n)
{
	struct feature_node v = view_of(n);

	feature_each (f, part)
		if ((!v.is_member || v.is_removed) && (*f)->part->leave != NULL)
			turn_to(&v, *f)->leave(&v);
}

void
features_step(struct node *n)
{
	struct feature_node v = view_of(n);

	feature_each (f, part)
		if ((*f)->part->step != NULL)
			turn_to(&v, *f)->step(&v);
}

uint64_t
features_deadline(const struct node *n)
{
	struct feature_node v = view_of((struct node *)n); /* only read */
	uint64_t at = UINT64_MAX;

	feature_each (f, part)
		if ((*f)->part->deadline != NULL)
			at = min_u64(at, turn_to(&v, *f)->deadline(&v));
	return at;
}

void
features_load(struct node *n, const struct batch_row *row)
{
	struct feature_node v = view_of(n);

	feature_each (f, part)
		if ((*f)->part->load != NULL && str_eq(row->key, (*f)->name))
			turn_to(&v, *f)->load(&v, row->value, row->len);
}

void
features_take_result(struct node *n, const struct call_result *r)
{
	struct feature_node v = view_of(n);

	feature_each (f, part)
		if ((*f)->part->take_result != NULL)
			turn_to(&v, *f)->take_result(&v, r);
}

bool
features_take_packet(struct node *n, const struct gossip_packet *p)
{
	const struct bytes packet = { p->p, p->len };
	struct feature_node v = view_of(n);

	feature_each (f, part)
		if (p->p != NULL && (*f)->part->take_packet != NULL &&
		    turn_to(&v, *f)->take_packet(&v, packet))
			return true;
	return false;
}

bool
features_take_request(struct node *n, const struct request *r)
{
	struct feature_node v = view_of(n);

	feature_each (f, part)
		if ((*f)->part->take_request != NULL &&
		    turn_to(&v, *f)->take_request(&v, r))
			return true;
	return false;
}

void *
features_orders_for(struct node *n, const struct feature *f,
		    const char *node_id)
{
	struct feature_node v = view_of(n);

	return turn_to(&v, f)->orders_for(&v, node_id);
}

void
features_take_orders(struct node *n, const struct feature *f,
		     const void *orders)
{
	struct feature_node v = view_of(n);

	turn_to(&v, f)->take_orders(&v, orders);
}

void *
features_report(struct node *n, const struct feature *f)
{
	struct feature_node v = view_of(n);

	return turn_to(&v, f)->report(&v);
}

void
features_take_report(struct node *n, const struct feature *f,
		     const char *node_id, const void *report)
{
	struct feature_node v = view_of(n);

	if (n->controllers == NULL)
		return;
	n->changes.dirty = true;
	if (f->part->take_report == NULL)
		feature_take_report(n->controllers, f, node_id, report,
				    n->now.mono_ms);
	else if (report != NULL)
		turn_to(&v, f)->take_report(&v, node_id, report);
}
