/*
 * ca.c - requests about joining, unlocking and root certificates: the
 * bodies of swarm join and unlock, and the changes of keys and tokens by an
 * update. Messages never contain a token or a key.
 */
#include <errno.h>

#include "core/base/check.h"
#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/ca.h"
#include "core/api/control_impl.h"
#include "core/codec/fields.h"
#include "core/manager/grants.h"
#include "core/manager/validate/external_ca.h"

#define REMOTES_MAX 16
#define LIFETIME_MAX_NS (3650 * 24 * 3600 * NS_PER_S)
#define INVALID_UNLOCK_KEY "swarm could not be unlocked: invalid key provided"

/* clang-format off */

#define THIS struct join_params
LOCAL_TYPE(join_params, "JoinRequest",
	STRING(listen_addr, "ListenAddr", 1, 0),
	STRING(advertise_addr, "AdvertiseAddr", 2, 0),
	STRING(data_path_addr, "DataPathAddr", 3, 0),
	STRINGS(remote_addrs, "RemoteAddrs", 4, 0),
	STRING(join_token, "JoinToken", 5, 0),
	ENUM(availability, "Availability", 6, 0, node_availability),
	BOOL(rejoin, "Rejoin", 7, 0),
	BOOL(witness, "Witness", 50, 0));
#undef THIS

struct token_params {
	const char *token;
	int role;
	int64_t lifetime_ns;
	uint64_t uses;
};
#define THIS struct token_params
LOCAL_TYPE(token_params, "TokenRequest",
	STRING(token, "Token", 1, 0),
	ENUM(role, "Role", 2, 0, node_role),
	I64(lifetime_ns, "Lifetime", 3, 0),
	U64(uses, "Uses", 4, 0));
#undef THIS

struct unlock {
	const char *key;
};
#define THIS struct unlock
LOCAL_TYPE(unlock, "UnlockRequest",
	STRING(key, "UnlockKey", 1, 0));
#undef THIS

/* clang-format on */

/* ---- join --------------------------------------------------------------- */

static int
check_join(const struct join_params *w, struct err *e)
{
	char digest[TOKEN_DIGEST_TEXT + 1];

	if (w->remote_addrs.count == 0)
		return err_set(e, -EINVAL,
			       "at least 1 remote address is required to join "
			       "a swarm");
	if (w->remote_addrs.count > REMOTES_MAX)
		return err_set(e, -EINVAL,
			       "invalid RemoteAddrs: want at most %d",
			       REMOTES_MAX);
	if (w->rejoin)
		return 0;
	return token_read(str_or(w->join_token, ""), digest, e);
}

bool
control_join_read(const struct control_env *env, const struct request *r,
		  struct arena *a, struct join_params *ret,
		  struct control_reply *reply)
{
	struct control c = { env, r, reply, a };
	struct err e;
	int code;

	if (!control_body(&c, &join_params_type, ret))
		return false;
	code = check_join(ret, &e);
	if (code < 0)
		control_spec_error(reply, code, e.msg);
	return code == 0;
}

static int
check_token(const struct state *s, const struct token_params *w, struct err *e)
{
	const struct cluster *cluster = state_cluster(s);
	char digest[TOKEN_DIGEST_TEXT + 1];
	int r = token_read(w->token, digest, e);

	if (r < 0)
		return r;
	if (!str_eq(digest, cluster->root.digest) ||
	    ca_role_of(cluster, w->token) != 0 ||
	    grants_find(cluster, w->token) != NULL)
		return err_set(e, -EINVAL,
			       "invalid Token: expected the digest of this "
			       "cluster's root and a new secret");
	if (w->role == 0)
		return err_set(e, -EINVAL,
			       "invalid Role: expected worker or manager");
	if (w->lifetime_ns < 0 || w->lifetime_ns > LIFETIME_MAX_NS ||
	    (w->lifetime_ns == 0 && w->uses == 0))
		return err_set(
			e, -EINVAL,
			"invalid join token limits: the token must expire "
			"within ten years, or be limited to a number of uses");
	return 0;
}

/* The client generates the token, so that no answer and no receipt contains
 * it. */
void
control_token_create(struct control *c)
{
	const struct cluster *from = state_cluster(c->env->state);
	const int64_t now_ns = c->env->now.wall_ns;
	struct token_params w;
	struct grant limits;
	struct cluster *to;
	struct err e;
	int r;

	if (!control_body(c, &token_params_type, &w))
		return;
	r = check_token(c->env->state, &w, &e);
	if (r < 0) {
		control_spec_error(c->ret, r, e.msg);
		return;
	}
	limits = (struct grant){ .role = w.role, .uses_max = w.uses };
	if (w.lifetime_ns > 0)
		limits.expires_at = now_ns + w.lifetime_ns;
	to = object_clone(from);
	if (!grants_add(to, w.token, &limits, now_ns)) {
		object_unref(to);
		control_error(
			c->ret, 409,
			"%d temporary join tokens are already active: \"docker "
			"swarm join-token --rotate\" revokes those of one role",
			GRANTS_MAX);
		return;
	}
	tx_put(&c->ret->tx, to, from->head.version.index);
	control_propose(c, 200, "");
}

/* ---- unlock ------------------------------------------------------------- */

bool
control_unlock_read(const struct control_env *env, const struct request *r,
		    uint8_t ret[CLUSTER_KEY_BYTES], struct control_reply *reply)
{
	struct arena a;
	struct control c = { env, r, reply, &a };
	struct unlock u;
	struct err e;
	bool fine;

	_Static_assert(CLUSTER_KEY_BYTES == UNLOCK_KEY_BYTES, "one length");
	arena_init(&a);
	fine = control_body(&c, &unlock_type, &u);
	if (fine && unlock_key_read(str_or(u.key, ""), ret, &e) < 0) {
		control_error(reply, 401, INVALID_UNLOCK_KEY);
		fine = false;
	}
	arena_wipe(&a);
	return fine;
}

void
control_unlock_key(struct control *c)
{
	const struct cluster *cluster = state_cluster(c->env->state);
	struct json w = { .out = &c->ret->body };
	char text[UNLOCK_KEY_LEN + 1] = "";

	check(cluster);
	if (cluster->unlock_key.len == UNLOCK_KEY_BYTES)
		unlock_key_write(cluster->unlock_key.p, text);
	json_open(&w, '{');
	json_put_str(&w, "UnlockKey", text);
	json_close(&w, '}');
	buf_putc(&c->ret->body, '\n');
	c->ret->status = 200;
	mem_wipe(text, sizeof(text));
}

/* ---- update ------------------------------------------------------------- */

/* Returns whether the update asks for another root than the current one. */
static enum control_root
wanted_root(const struct cluster *from, const struct cluster_spec *spec)
{
	if (from->root.key.len == 0 && !str_empty(spec->ca.signing_ca_key))
		return ROOT_GIVEN; /* perhaps the same, with its key */
	if (!str_empty(spec->ca.signing_ca_cert))
		return str_eq(spec->ca.signing_ca_cert, from->root.cert)
			       ? ROOT_AS_IS
			       : ROOT_GIVEN;
	return spec->ca.force_rotate != from->spec.ca.force_rotate ? ROOT_NEW
								   : ROOT_AS_IS;
}

static bool
will_have_key(const struct cluster *from, const struct update_params *p)
{
	if (p->root != ROOT_AS_IS)
		return p->root == ROOT_NEW || !str_empty(p->key);
	return (str_empty(p->cert) ? ca_signer(from).key : from->root.key).len >
	       0;
}

/* Other settings can be changed while the CAs are down. */
static bool
has_new_external(const struct cluster *from, const struct ca_config *to,
		 enum control_root root)
{
	return to->external.count > 0 &&
	       (root != ROOT_AS_IS ||
		!model_equal(&ca_config_type,
			     &(struct ca_config){ .external = to->external },
			     &(struct ca_config){
				     .external = from->spec.ca.external }));
}

bool
control_update_read(const struct control_env *env, const struct request *r,
		    struct arena *a, struct update_params *ret,
		    struct control_reply *reply)
{
	const struct cluster *from = state_cluster(env->state);
	struct control c = { env, r, reply, a };
	struct cluster_spec spec;
	struct err e;
	int code;

	if (!control_read_update(&c, &spec))
		return false;
	*ret = (struct update_params){ .root = wanted_root(from, &spec),
				       .cert = spec.ca.signing_ca_cert,
				       .key = spec.ca.signing_ca_key };
	code = external_ca_check_use(&spec.ca, will_have_key(from, ret), &e);
	if (code == 0 && has_new_external(from, &spec.ca, ret->root))
		ret->untried = arena_dup(a, &spec.ca, sizeof(spec.ca));
	if (code < 0)
		control_spec_error(reply, code, e.msg);
	return code == 0;
}

/* Giving the current root again cancels a rotation, as in Docker. */
static void
stop_rotation(struct cluster *to)
{
	struct root_ca root = to->root;

	to->rotation = NULL;
	to->root_rotation_in_progress = false;
	ca_set_root(to, &root);
}

static void
update_lock(const struct control *c, const struct cluster_spec *spec,
	    struct cluster *to, const uint8_t key[UNLOCK_KEY_BYTES])
{
	bool lock = spec->encryption.auto_lock_managers;
	bool rotate = c->r->params.rotate_unlock_key;

	if (!lock) {
		to->unlock_key = (struct bytes){ 0 };
	} else if (to->unlock_key.len == 0 || rotate) {
		to->unlock_key.p =
			arena_dup(object_arena(to), key, UNLOCK_KEY_BYTES);
		to->unlock_key.len = UNLOCK_KEY_BYTES;
	}
}

void
control_ca_update(struct control *c, const struct cluster *from,
		  const struct cluster_spec *spec, struct cluster *to)
{
	const struct control_secrets *s = c->env->secrets;

	check(s);
	_Static_assert(sizeof(s->random) == CA_SECRETS_BYTES + UNLOCK_KEY_BYTES,
		       "enough for all of it");
	if (s->root && from->root.key.len == 0)
		ca_set_root(to, s->root); /* the same one, with its key */
	else if (s->root)
		ca_begin_rotation(to, s->root, s->cross_signed);
	else if (!str_empty(spec->ca.signing_ca_cert) && from->rotation)
		stop_rotation(to);
	if (c->r->params.rotate_worker_token)
		ca_make_worker_token(to, s->random);
	if (c->r->params.rotate_manager_token)
		ca_make_manager_token(to, s->random + TOKEN_SECRET_BYTES);
	update_lock(c, spec, to, s->random + CA_SECRETS_BYTES);
}
