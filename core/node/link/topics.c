/* topics.c - see topics.h. */
#include "core/node/link/topics.h"

#include <errno.h>
#include <string.h>

#include "core/api/feature_node.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/model/net_item.h"
#include "core/node/node_impl.h"

static const struct type *
type_in(const struct message *m, size_t i)
{
	return m->kind == MESSAGE_SESSION || m->kind == MESSAGE_HEARTBEAT
		       ? feature_rows[i]->report
		       : feature_rows[i]->orders;
}

static struct bytes
pack(struct node *n, const struct type *t, const void *record)
{
	if (record == NULL)
		return (struct bytes){ 0 };
	n->step.secret = true;
	return model_packed(t, record, &n->step.arena);
}

static void
put(struct node *n, const struct topic_set *set, struct message *m)
{
	for (size_t i = 0; i < feature_count; i++)
		if (set->v[i].is_set)
			*array_push(&m->topics, &n->step.arena) =
				(struct topic_body){ feature_rows[i]->name,
						     set->v[i].version,
						     pack(n, type_in(m, i),
							  set->v[i].record) };
}

static int
unpack(struct node *n, const struct message *m, struct topic_set *set,
       struct err *e)
{
	for (uint32_t k = 0; k < m->topics.count; k++) {
		const struct topic_body *b = &m->topics.v[k];
		size_t i = 0;

		while (i < feature_count &&
		       !str_eq(feature_rows[i]->name, b->name))
			i++;
		if (i == feature_count || type_in(m, i) == NULL)
			continue;
		if (set->v[i].is_set)
			return err_set(e, -EINVAL, "topic %s occurs twice",
				       b->name);
		set->v[i] = (struct topic_record){ true, b->version, NULL };
		if (b->record.len == 0)
			continue;
		n->step.secret = true;
		set->v[i].record = model_unpacked(type_in(m, i), b->record,
						  &n->step.arena, e);
		if (set->v[i].record == NULL)
			return err_wrap(e, -EINVAL, "topic %s", b->name);
	}
	return 0;
}

/* ---- reports ------------------------------------------------------------- */

static struct topic_record *
record_of(struct topic_set *set, const char *name)
{
	for (size_t i = 0; i < feature_count; i++)
		if (str_eq(feature_rows[i]->name, name))
			return &set->v[i];
	unreachable();
}

static void *
take_record(struct topic_set *set, const char *name)
{
	struct topic_record *r = record_of(set, name);

	r->is_set = false;
	return r->record;
}

/* Moves the reports that have their own fields in a SESSION out of set. */
static void
put_session_reports(struct topic_set *set, struct session_reports *r)
{
	const struct image_list *images = take_record(set, "images");

	r->has_images = images != NULL;
	if (images != NULL)
		r->images = *images;
	r->takes_orders = true;
	r->volumes = take_record(set, "volumes");
	r->floating = take_record(set, "floating");
	r->upkeep = take_record(set, "rollout");
}

static void
get_session_reports(struct session_reports *r, struct topic_set *set)
{
	record_of(set, "images")->record = r->has_images ? &r->images : NULL;
	record_of(set, "volumes")->record = r->volumes;
	record_of(set, "floating")->record = r->floating;
	record_of(set, "rollout")->record = r->upkeep;
}

void
topics_changed(struct node *n, const struct feature *f)
{
	n->features.versions[feature_index(f)]++;
	session_send_reports(n);
}

void
topics_forget_sent(struct topic_peer *p)
{
	memset(p->sent, 0xff, sizeof(p->sent));
}

bool
topics_have_reports(const struct node *n, const struct topic_peer *p)
{
	for (size_t i = 0; i < feature_count; i++)
		if (feature_rows[i]->report != NULL &&
		    p->sent[i] != n->features.versions[i])
			return true;
	return false;
}

void
topics_put_reports(struct node *n, struct topic_peer *p, struct message *m)
{
	struct topic_set set = { 0 };

	if (!topics_have_reports(n, p))
		return;
	for (size_t i = 0; i < feature_count; i++) {
		const struct feature *f = feature_rows[i];

		if (f->report == NULL || p->sent[i] == n->features.versions[i])
			continue;
		p->sent[i] = n->features.versions[i];
		set.v[i] = (struct topic_record){ true, p->sent[i],
						  features_report(n, f) };
		if (m == NULL)
			features_take_report(n, f, n->node_id, set.v[i].record);
	}
	if (m == NULL)
		return;
	if (m->kind == MESSAGE_SESSION)
		put_session_reports(&set, &m->session->reports);
	put(n, &set, m);
}

bool
topics_read_reports(struct node *n, const struct sender *from,
		    const struct message *m, struct topic_set *ret)
{
	struct err e;

	*ret = (struct topic_set){ 0 };
	if (unpack(n, m, ret, &e) < 0) {
		rpc_done(n, from, m->call, -EINVAL, e.msg);
		return false;
	}
	if (m->kind != MESSAGE_SESSION)
		return true;
	get_session_reports(&m->session->reports, ret);
	/* A new session also voids the reports that it does not mention. */
	feature_each (f, report)
		ret->v[f - feature_rows].is_set = true;
	return true;
}

void
topics_take_reports(struct node *n, const char *node_id,
		    const struct topic_set *set)
{
	for (size_t i = 0; i < feature_count; i++)
		if (set->v[i].is_set)
			features_take_report(n, feature_rows[i], node_id,
					     set->v[i].record);
}

/* ---- orders -------------------------------------------------------------- */

void
topics_put_orders(struct node *n, const char *node_id, struct message *m)
{
	struct topic_peer *p = dispatcher_topics(n->dispatcher, node_id);
	struct topic_set set = { 0 };

	for (size_t i = 0; i < feature_count; i++) {
		const struct feature *f = feature_rows[i];
		struct topic_record *r = &set.v[i];
		const uint64_t was = p->sent[i];
		struct bytes packed;

		if (f->orders == NULL || f->part->orders_for == NULL ||
		    (f->orders_rest && m->settings->on_hold))
			continue;
		r->version = raft_term(n->raft);
		r->record = features_orders_for(n, f, node_id);
		packed = pack(n, f->orders, r->record);
		p->sent[i] = net_item_hash(packed.p, packed.len) | 1;
		r->is_set = p->sent[i] != was;
	}
	put(n, &set, m);
}

void
topics_order(struct node *n, const struct feature *f, const char *node_id,
	     uint64_t session, void *orders)
{
	struct heartbeat_body b = { .session = session };
	struct message m = { .kind = MESSAGE_HEARD, .heartbeat = &b };
	struct topic_set set = { 0 };
	struct route to;

	if (!dispatch_route(n, node_id, &to))
		return;
	if (to.link == 0) {
		features_take_orders(n, f, orders);
		return;
	}
	set.v[feature_index(f)] =
		(struct topic_record){ true, raft_term(n->raft), orders };
	put(n, &set, &m);
	rpc_send(n, &to, &m);
}

int
topics_take_orders(struct node *n, uint64_t taken[FEATURES_MAX],
		   const struct message *m)
{
	struct topic_set set = { 0 };
	struct err e;
	int count = 0;

	if (unpack(n, m, &set, &e) < 0) {
		journal_say(n, true, "cannot read the leader's orders: %s",
			    e.msg);
		return -EINVAL;
	}
	for (size_t i = 0; i < feature_count; i++) {
		count += set.v[i].is_set;
		if (!set.v[i].is_set || set.v[i].version < taken[i])
			continue;
		taken[i] = set.v[i].version;
		features_take_orders(n, feature_rows[i], set.v[i].record);
	}
	return count;
}
