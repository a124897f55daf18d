/*
 * registry.c - the cluster's logins for registries, and its trust in them:
 * list, add, remove. Responses never contain the credentials.
 */
#include <errno.h>
#include <string.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/api/control_impl.h"
#include "core/model/naming.h"
#include "core/protocol/registry.h"

/* Each node gets all of the trust in one message. */
#define ALL_CAS_MAX 262144 /* bytes */
#define MIRRORS_MAX (REGISTRY_LOGINS_MAX - 2)

void
control_registry_list(struct control *c)
{
	static const char *const allowed[] = { "name", NULL };
	const struct registry_login *r;
	struct control_list l;
	struct filters f;

	if (!control_filters(c, allowed, &f))
		return;
	control_list_begin(c, state_all(c->env->state, OBJECT_REGISTRY), &l);
	while ((r = control_list_each(&l)) != NULL)
		if (control_filter_prefix(&f, "name", r->host))
			control_list_put(&l, &registry_login_type, r);
	control_list_end(&l);
}

/* Returns the registry as in the names of images, or NULL. */
static const char *
read_host(struct control *c, const char *server)
{
	const char *host = registry_host(server, c->a);
	struct image_ref ref;
	struct err e;

	if (image_ref_parse(arena_printf(c->a, "%s/x", host), c->a, &ref, &e) ==
		    0 &&
	    str_eq(ref.domain, host))
		return host;
	control_error(c->ret, 400,
		      "%.100s is not a registry: want HOST or HOST:PORT, as in "
		      "the names of its images",
		      host);
	return NULL;
}

static int
check_room(const struct state *s, const struct registry_login *to,
	   struct err *e)
{
	struct object_span all = state_all(s, OBJECT_REGISTRY);
	size_t ca_bytes = strlen(str_or(to->ca, "")), mirrors = to->mirror;

	for (size_t i = 0; i < all.count; i++) {
		const struct registry_login *r = all.v[i];

		if (str_eq(r->host, to->host))
			continue;
		ca_bytes += strlen(str_or(r->ca, ""));
		mirrors += r->mirror;
	}
	if (mirrors > MIRRORS_MAX)
		return err_set(e, -ENOSPC,
			       "a cluster can have at most %d mirrors: remove "
			       "one first",
			       MIRRORS_MAX);
	if (ca_bytes > ALL_CAS_MAX)
		return err_set(e, -ENOSPC,
			       "the CA certificates of all registries exceed "
			       "%d bytes in total: remove one first",
			       ALL_CAS_MAX);
	return 0;
}

static int
check_values(const struct registry_login *r, struct err *e)
{
	const char *ca = str_or(r->ca, "");

	if (strlen(str_or(r->registry_auth, "")) > REGISTRY_AUTH_MAX)
		return err_set(e, -EINVAL,
			       "the credentials are longer than %d bytes",
			       REGISTRY_AUTH_MAX);
	if (strlen(ca) > REGISTRY_CA_MAX)
		return err_set(e, -EINVAL, "the CA is longer than %d bytes",
			       REGISTRY_CA_MAX);
	if (*ca != '\0' && (strstr(ca, "-----BEGIN CERTIFICATE-----") == NULL ||
			    strstr(ca, "PRIVATE KEY-----") != NULL))
		return err_set(e, -EINVAL,
			       "the CA must be certificates in PEM, without a "
			       "private key");
	if (r->mirror && str_eq(r->host, "docker.io"))
		return err_set(e, -EINVAL,
			       "docker.io cannot be its own mirror: name the "
			       "mirror's host");
	return 0;
}

static bool
may_put(struct control *c, const struct registry_login *r)
{
	const struct state *s = c->env->state;
	struct err e;

	if (check_values(r, &e) < 0)
		return control_refuse(c, 400, e.msg);
	if (check_room(s, r, &e) == 0)
		return true;
	control_error(c->ret, 409, "%s", e.msg);
	return false;
}

static void
apply(const struct registry_change *change, struct registry_login *to)
{
	struct arena *a = object_arena(to);
	struct registry_auth login = change->login;

	login.others = (struct strings){ 0 };
	if (registry_auth_has_login(&login)) {
		to->username = arena_strdup(a, login.username);
		to->registry_auth = registry_auth_write(&login, a);
	}
	if (change->insecure != UNSET)
		to->insecure = change->insecure == YES;
	if (change->mirror != UNSET)
		to->mirror = change->mirror == YES;
	if (change->no_ca || !str_empty(change->ca))
		to->ca = arena_strdup(a, change->ca);
}

static void
put(struct control *c, const struct registry_change *change)
{
	const char *host = read_host(c, change->login.server);
	const struct registry_login *from;
	struct registry_login *to;
	char id[ID_LEN + 1];

	if (host == NULL)
		return;
	from = state_named(c->env->state, OBJECT_REGISTRY, host);
	to = from != NULL ? object_clone(from) : object_new(OBJECT_REGISTRY);
	if (from == NULL) {
		id_make(c->env->rand_state, id);
		to->head.id = arena_strdup(object_arena(to), id);
		to->host = arena_strdup(object_arena(to), host);
	}
	apply(change, to);
	if (!may_put(c, to)) {
		object_unref(to);
		return;
	}
	tx_put(&c->ret->tx, to,
	       from != NULL ? from->head.version.index : TX_ABSENT);
	control_propose(c, 201,
			arena_printf(c->a, "{\"ID\":\"%s\"}\n", to->head.id));
}

/* Replaces the login for that registry; the trust stays. */
void
control_registry_add(struct control *c)
{
	struct registry_change change = { 0 };

	if (control_body(c, &registry_auth_type, &change.login))
		put(c, &change);
}

void
control_registry_trust(struct control *c)
{
	struct registry_change change;

	if (control_body(c, &registry_change_type, &change))
		put(c, &change);
}

void
control_registry_remove(struct control *c)
{
	const struct registry_login *r =
		state_named(c->env->state, OBJECT_REGISTRY,
			    registry_host(c->r->target, c->a));

	if (r == NULL)
		r = control_find(c, OBJECT_REGISTRY, c->r->target);
	if (r == NULL)
		return;
	tx_delete(&c->ret->tx, OBJECT_REGISTRY, r->head.id, TX_PRESENT);
	control_propose(c, 200, "");
}
