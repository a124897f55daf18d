/* users.c - the feature's row, and its part on each manager; see users.h. */
#include "core/user/users.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/naming.h"
#include "core/protocol/user_keys.h"
#include "core/base/time_text.h"

/* Between two checks of sshd's settings, which may change at any time. */
#define CHECK_MS 60000
#define CHECK_FAILED_MS 5000
#define SHORT_NS (NS_PER_S * 3600 * 36)

struct logins_report {
	uint64_t digest; /* of the users whose keys are written */
	const char *cause, *remedy;
};

/* clang-format off */
#define THIS struct logins_report
LOCAL_TYPE(logins_report, "LoginsReport",
	U64(digest, "Digest", 1, 0),
	STRING(cause, "Cause", 2, 0),
	STRING(remedy, "Remedy", 3, 0));
#undef THIS
/* clang-format on */

/* The keys of a user never change. Returns 0 if there is none. s may be NULL.
 */
static uint64_t
digest_of_users(const struct state *s)
{
	uint64_t h = 0;

	for (size_t i = 0; s != NULL && i < state_count(s, OBJECT_USER); i++) {
		const struct object *u = state_at(s, OBJECT_USER, i);

		h = hash_add(h, u->id, strlen(u->id)) | 1;
	}
	return h;
}

/* ---- on each manager ----------------------------------------------------- */

struct keeper {
	uint64_t call, calls_for; /* the open call's ID, and its digest */
	uint64_t check_ms;
	struct arena arena;
	struct logins_report report;
};

static uint64_t
wanted_digest(const struct feature_node *n)
{
	return n->is_member && !n->is_removed ? digest_of_users(n->state) : 0;
}

static uint64_t
keeper_deadline(const struct feature_node *n)
{
	const struct keeper *k = n->self;

	if (k->call != 0 || !n->can_check || n->stops)
		return UINT64_MAX;
	if (wanted_digest(n) != k->report.digest)
		return 0;
	return k->report.digest != 0 ? k->check_ms : UINT64_MAX;
}

static int
by_key(const void *x, const void *y)
{
	return strcmp(((const struct kv *)x)->key, ((const struct kv *)y)->key);
}

static const char *
newest_key(const struct state *s)
{
	const struct team_user *newest = NULL;

	state_each (struct team_user, u, s, OBJECT_USER)
		if (u->keys.count > 0 &&
		    (newest == NULL || u->head.made > newest->head.made))
			newest = u;
	return newest != NULL ? newest->keys.v[0].text : NULL;
}

static void
keeper_step(struct feature_node *n)
{
	struct keeper *k = n->self;
	struct user_keys_order *o;

	if (keeper_deadline(n) > n->now.mono_ms)
		return;
	o = arena_alloc(n->arena, sizeof(*o));
	k->calls_for = wanted_digest(n);
	for (size_t i = 0;
	     k->calls_for != 0 && i < state_count(n->state, OBJECT_USER); i++) {
		const struct team_user *u = state_at(n->state, OBJECT_USER, i);

		for (uint32_t at = 0; at < u->keys.count; at++)
			*array_push(&o->keys, n->arena) = (struct kv){
				arena_strdup(n->arena, u->keys.v[at].text),
				arena_strdup(n->arena, u->head.id)
			};
	}
	if (o->keys.count > 1)
		qsort(o->keys.v, o->keys.count, sizeof(*o->keys.v), by_key);
	/* Each trial is a failed login in the host's log. */
	if (k->calls_for != 0 &&
	    (k->calls_for != k->report.digest || !str_empty(k->report.cause)))
		o->tried = arena_strdup(n->arena, newest_key(n->state));
	k->call = rand_next(n->rand_state) | 1;
	n->call(n->node, &(struct call_order){ &user_keys_call, k->call, o,
					       "sshd or useradd" });
}

static void
keeper_take_result(struct feature_node *n, const struct call_result *r)
{
	const struct user_keys_result *said = r->record;
	struct keeper *k = n->self;
	struct logins_report next = { k->calls_for, r->failure,
				      "fix that on the host" };

	if (r->kind != &user_keys_call || r->id != k->call)
		return;
	if (said != NULL)
		next = (struct logins_report){ k->calls_for, said->cause,
					       said->remedy };
	k->call = 0;
	k->check_ms = n->now.mono_ms +
		      (str_empty(next.cause) ? CHECK_MS : CHECK_FAILED_MS);
	if (model_equal(&logins_report_type, &k->report, &next))
		return;
	arena_fini(&k->arena);
	model_copy(&logins_report_type, &next, &k->arena, &k->report);
	n->report_changed(n);
}

static void *
keeper_report(struct feature_node *n)
{
	const struct keeper *k = n->self;

	return model_dup(&logins_report_type, &k->report, n->arena);
}

static void
keeper_fini(void *self)
{
	arena_fini(&((struct keeper *)self)->arena);
}

static const struct feature_part keeper_part = {
	.size = sizeof(struct keeper),
	.fini = keeper_fini,
	.step = keeper_step,
	.deadline = keeper_deadline,
	.take_result = keeper_take_result,
	.report = keeper_report,
};

/* ---- on the leader ------------------------------------------------------- */

static bool
report_is_valid(const void *report)
{
	const struct logins_report *r = report;

	return strlen(str_or(r->cause, "")) < ERR_MSG_MAX &&
	       strlen(str_or(r->remedy, "")) < ERR_MSG_MAX &&
	       (str_empty(r->cause) || !str_empty(r->remedy));
}

struct manager_login
users_login_on(const struct state *s, const struct controllers *m,
	       const struct node_object *n)
{
	static const struct logins_report none;
	const struct logins_report *r =
		m != NULL
			? map_get(feature_reports(m, &user_feature), n->head.id)
			: NULL;
	struct manager_login ret = { node_name(n), .state = LOGIN_READY };

	r = r != NULL ? r : &none;
	if (n->status.state == NODE_DOWN)
		ret.state = LOGIN_DOWN;
	else if (r->digest != digest_of_users(s))
		ret.state = LOGIN_PENDING;
	else if (r->digest != 0 && !str_empty(r->cause))
		ret = (struct manager_login){ ret.node, LOGIN_FAILED, r->cause,
					      r->remedy };
	return ret;
}

static bool
find_logins_failing(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct node_object *n = object;
	struct manager_login l;

	if (n->raft_id == 0)
		return false;
	l = users_login_on(s->env->state, s->env->controllers, n);
	if (l.state != LOGIN_FAILED)
		return false;
	ret->cause = arena_strdup(s->a, l.cause);
	ret->remedy = arena_strdup(s->a, l.remedy);
	return true;
}

/* Short-lived keys and long-expired keys need no warning. */
static bool
find_user_expiring(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct team_user *u = object;
	const int64_t at = u->spec.expires_at, now = s->env->now.wall_ns;
	char when[TIME_TEXT_MAX];

	if (at - u->head.created_at < SHORT_NS || now < at - USER_WARNING_NS ||
	    now - USER_WARNING_NS > at)
		return false;
	time_format(at / NS_PER_S * NS_PER_S, when);
	ret->is_event = true;
	ret->since = at - USER_WARNING_NS;
	ret->cause = arena_printf(s->a, "this user's access %s at %s",
				  now < at ? "ends" : "ended", when);
	ret->remedy = arena_printf(s->a, "swarm user update --expires 90d %s",
				   u->spec.name);
	return true;
}

static const struct finder problems[] = {
	{ 490, "user-expiring", OBJECT_USER, find_user_expiring },
	{ 485, "logins-failing", OBJECT_NODE, find_logins_failing },
	{ 0 },
};

const struct feature user_feature = {
	.name = "user",
	.part = &keeper_part,
	.report = &logins_report_type,
	.report_is_valid = report_is_valid,
	.handlers = user_handlers,
	.problems = problems,
};
