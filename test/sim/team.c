/*
 * team.c - admins who add and remove users through any manager, as root or as
 * one of those users. A user whose removal was confirmed changes nothing more.
 * At rest, each change has one record in the audit, and each manager has the
 * keys of just the present users.
 */
#include <string.h>

#include "core/base/base64.h"
#include "core/model/team/audit.h"
#include "core/model/team/user.h"
#include "core/node/node_impl.h"
#include "core/protocol/user_keys.h"
#include "test/sim/models.h"

#define MEMBERS_MAX 200
#define BY_A_REMOVED_USER (UINT64_C(1) << 32)

struct member {
	const char *id;		   /* NULL: it was not seen in the tables yet */
	bool is_added, is_removed; /* confirmed to the client */
};
struct team {
	struct member members[MEMBERS_MAX];
	unsigned count;
	const char *cluster_id;
	struct kvs keys[HOSTS_MAX]; /* that each host's sshd has */
};

static void
begin_team(struct world *w)
{
	w->team = arena_alloc(&w->arena, sizeof(*w->team));
}

const char *
team_write_keys(struct host *h, const void *request, void *result)
{
	(void)result;
	h->w->team->keys[h->index] =
		((const struct user_keys_order *)request)->keys;
	return NULL;
}

static void
lose_keys(struct host *h)
{
	h->w->team->keys[h->index] = (struct kvs){ 0 };
}

/* The only manager may leave, and begin another cluster. */
static void
follow_cluster(struct world *w)
{
	const char *id = state_cluster(user_tables(w))->head.id;

	if (str_eq(id, w->team->cluster_id))
		return;
	memset(w->team->members, 0, sizeof(w->team->members));
	w->team->cluster_id = FORMAT(w, "%s", id);
}

/* ---- commands ------------------------------------------------------------ */

static void
on_change(struct world *w, void *ctx, uint64_t arg, const struct answer *a)
{
	if (a->status < 200 || a->status > 201)
		return;
	if (arg == BY_A_REMOVED_USER)
		world_fail(w, "a removed user has changed the users");
	*(bool *)ctx = true;
}

static void
send_as_somebody(struct world *w, struct question q)
{
	struct host *h = &w->hosts[dice(w, (uint64_t)w->host_count)];
	const uint64_t i = dice(w, w->team->count);
	struct member *by = &w->team->members[i];
	const struct object *o =
		user_find(w, OBJECT_USER, FORMAT(w, "u%u", (unsigned)i));

	follow_cluster(w);
	if (o != NULL)
		by->id = FORMAT(w, "%s", o->id);
	if (!host_answers(h) || node_state(h->node) == NULL || w->leaving)
		return;
	q.user_id = dice(w, 2) ? by->id : NULL;
	q.arg = q.user_id != NULL && by->is_removed ? BY_A_REMOVED_USER : 0;
	q.source = "socket";
	q.fn = on_change;
	(void)ask(h, &q);
}

static void
add_member(struct world *w)
{
	uint8_t key[51] = "\0\0\0\13ssh-ed25519\0\0\0\40";
	owned(buf_fini) struct buf text = { 0 };
	const unsigned i = w->team->count;

	if (i == MEMBERS_MAX)
		return;
	key[sizeof(key) - 1] = (uint8_t)w->team->count++;
	base64_put(&text, key, sizeof(key));
	send_as_somebody(
		w, (struct question){
			   OP_USER_ADD, "",
			   .body = FORMAT(
				   w,
				   "{\"Spec\":{\"Name\":\"u%u\",\"Role\":"
				   "\"admin\"},\"Keys\":\"ssh-ed25519 %s\"}",
				   i, buf_cstr(&text)),
			   .ctx = &w->team->members[i].is_added });
}

static void
remove_member(struct world *w)
{
	const unsigned i = (unsigned)dice(w, max_u64(w->team->count, 1));

	if (i < w->team->count)
		send_as_somebody(
			w, (struct question){
				   OP_USER_REMOVE, FORMAT(w, "u%u", i),
				   .ctx = &w->team->members[i].is_removed });
}

/* ---- rules --------------------------------------------------------------- */

static uint64_t
count_records(const struct state *s, const char *action, const char *name)
{
	owned(arena_fini) struct arena a = { 0 };
	uint64_t count = 0;

	state_each (struct audit_page, p, s, OBJECT_AUDIT) {
		const struct audit_records all = audit_unpack(p, &a);

		for (uint32_t i = 0; i < all.count; i++)
			if (str_eq(all.v[i].action, action) &&
			    str_eq(all.v[i].object, name))
				count += 1 + all.v[i].repeats;
	}
	return count;
}

static const char *
judge_records(struct world *w)
{
	follow_cluster(w);
	for (unsigned i = 0; i < w->team->count; i++) {
		const struct member *m = &w->team->members[i];
		const char *name = FORMAT(w, "u%u", i);
		const uint64_t adds =
			count_records(user_tables(w), "user add", name);
		const uint64_t removals =
			count_records(user_tables(w), "user rm", name);

		if (adds > 1 || (m->is_added && adds == 0) ||
		    (m->is_removed && removals == 0) ||
		    adds != removals + (user_find(w, OBJECT_USER, name) != NULL
						? 1
						: 0))
			return FORMAT(w, "the audit is wrong about %s", name);
	}
	return NULL;
}

static const char *
await_keys(struct world *w)
{
	const struct state *s = user_tables(w);

	for (int i = 0; i < w->host_count; i++) {
		const struct host *h = &w->hosts[i];
		const struct kvs *keys = &w->team->keys[i];
		const struct node_object *n =
			h->node != NULL
				? state_get(s, OBJECT_NODE,
					    str_or(node_id(h->node), ""))
				: NULL;
		bool is_right = keys->count == state_count(s, OBJECT_USER);

		if (n == NULL || n->raft_id == 0)
			continue;
		state_each (struct team_user, u, s, OBJECT_USER)
			is_right &= str_eq(kvs_get(keys, u->keys.v[0].text),
					   u->head.id);
		if (!is_right)
			return FORMAT(w, "%s has other keys", h->name);
	}
	return NULL;
}

const struct model team_model = {
	WITH_USERS,
	begin_team,
	(void (*const[])(struct world *w)){ add_member, add_member,
					    remove_member, NULL },
	.every_ms = 700,
	.host_died = lose_keys,
	.rest = await_keys,
	.verdict = judge_records,
};
