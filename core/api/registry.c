/*
 * registry.c - logins for registries that the whole cluster uses: list,
 * add, remove. No answer has the credentials.
 */
#include <string.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/api/control_impl.h"
#include "core/manager/upgrade.h"
#include "core/model/naming.h"
#include "core/protocol/registry.h"

void
control_registry_list(struct control *c)
{
	const struct registry_login *r;
	struct control_list l;

	control_list_begin(c, state_all(c->env->state, OBJECT_REGISTRY), &l);
	while ((r = control_list_each(&l)) != NULL)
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

static bool
may_add(struct control *c, const char *auth)
{
	struct err e;

	if (strlen(auth) > REGISTRY_AUTH_MAX) {
		control_error(c->ret, 400,
			      "the credentials are longer than %d bytes",
			      REGISTRY_AUTH_MAX);
		return false;
	}
	if (upgrade_check(c->env->state, OBJECT_REGISTRY, &e) == 0)
		return true;
	control_error(c->ret, 409, "%s", e.msg);
	return false;
}

/* A login for the same registry is replaced. */
void
control_registry_add(struct control *c)
{
	const struct registry_login *from;
	struct registry_login *to;
	struct registry_auth auth;
	const char *host, *header;
	char id[ID_LEN + 1];
	struct arena *a;

	if (!control_body(c, &registry_auth_type, &auth))
		return;
	host = read_host(c, auth.server);
	header = registry_auth_write(&auth, c->a);
	if (host == NULL || !may_add(c, header))
		return;
	from = state_named(c->env->state, OBJECT_REGISTRY, host);
	to = from != NULL ? object_clone(from) : object_new(OBJECT_REGISTRY);
	a = object_arena(to);
	if (from == NULL) {
		id_make(c->env->rand_state, id);
		to->head.id = arena_strdup(a, id);
		to->host = arena_strdup(a, host);
	}
	to->username = arena_strdup(a, auth.username);
	to->registry_auth = arena_strdup(a, header);
	tx_put(&c->ret->tx, to,
	       from != NULL ? from->head.version.index : TX_ABSENT);
	control_propose(c, 201,
			arena_printf(c->a, "{\"ID\":\"%s\"}\n", to->head.id));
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
