/* requests.c - the receivers of notifications: list, add, remove. No answer
 * has a URL. */
#include <errno.h>
#include <string.h>

#include "core/api/control_impl.h"
#include "core/base/id.h"
#include "core/base/str.h"
#include "core/manager/validate/validate.h"
#include "core/model/receiver.h"
#include "core/notify/notify.h"

#define RECEIVERS_MAX 16
#define AFTER_NS (120 * NS_PER_S)
#define PERIOD_MAX_NS (24 * 3600 * NS_PER_S)

static void
control_receiver_list(struct control *c)
{
	static const char *const allowed[] = { "name", NULL };
	const struct receiver *r;
	struct control_list l;
	struct filters f;

	if (!control_filters(c, allowed, &f))
		return;
	control_list_begin(c, state_all(c->env->state, OBJECT_RECEIVER), &l);
	while ((r = control_list_each(&l)) != NULL)
		if (control_filter_prefix(&f, "name", r->spec.name))
			control_list_put(&l, &receiver_type, r);
	control_list_end(&l);
}

/* Returns HOST[:PORT], or NULL. */
static const char *
host_of(const char *url, struct arena *a)
{
	const char *host, *login_end;
	size_t len;

	if (!str_starts(url, "https://") && !str_starts(url, "http://"))
		return NULL;
	host = strchr(url, '/') + 2;
	len = strcspn(host, "/?#");
	login_end = memrchr(host, '@', len);
	if (login_end != NULL) {
		len -= (size_t)(login_end + 1 - host);
		host = login_end + 1;
	}
	return len > 0 ? arena_strndup(a, host, len) : NULL;
}

/* A password with an unescaped "/" would show as the port. */
static bool
has_valid_port(const char *host)
{
	const char *colon = strrchr(host, ':');
	uint64_t port;

	return colon == NULL || strchr(colon, ']') != NULL ||
	       (str_to_u64(colon + 1, &port) && port > 0 && port <= UINT16_MAX);
}

/* The messages do not quote the URL. */
static int
check_url(const char *url, const char *host, struct err *e)
{
	if (strlen(url) > RECEIVER_URL_MAX)
		return err_set(e, -EINVAL, "the URL is longer than %d bytes",
			       RECEIVER_URL_MAX);
	for (const char *p = url; *p != '\0'; p++)
		if ((unsigned char)*p <= ' ' || (unsigned char)*p >= 0x7f)
			return err_set(e, -EINVAL,
				       "the URL has a space, several lines or "
				       "a character outside of ASCII: write "
				       "such bytes as %%XX");
	if (host == NULL || !has_valid_port(host))
		return err_set(e, -EINVAL,
			       "the URL is invalid: want "
			       "https://[USER:PASSWORD@]HOST[:PORT]/PATH, or "
			       "the same with http");
	return 0;
}

/* Fills in the defaults. */
static int
check_spec(struct receiver_spec *s, struct err *e)
{
	int r = validate_name(s->name, e);

	if (r < 0)
		return r;
	if (s->heartbeat_ns != 0 && (s->format != 0 || s->after_ns.set))
		return err_set(e, -EINVAL,
			       "a heartbeat does not report problems, so "
			       "--format and --after do not apply: add a "
			       "second receiver for alerts");
	if (s->heartbeat_ns != 0)
		return s->heartbeat_ns >= NS_PER_S &&
				       s->heartbeat_ns <= PERIOD_MAX_NS
			       ? 0
			       : err_set(e, -EINVAL,
					 "--heartbeat must be from 1s to 24h");
	if (s->format == 0)
		s->format = RECEIVER_JSON;
	if (!s->after_ns.set)
		s->after_ns = (struct opt_i64){ true, AFTER_NS };
	if (s->after_ns.v < 0 || s->after_ns.v > PERIOD_MAX_NS)
		return err_set(e, -EINVAL, "--after must be from 0s to 24h");
	return 0;
}

static int
check_room(const struct state *s, const char *name, struct err *e)
{
	if (state_named(s, OBJECT_RECEIVER, name) != NULL)
		return err_set(e, -EEXIST,
			       "receiver %s already exists: to replace it, "
			       "first run \"swarm notify rm %s\"",
			       name, name);
	if (state_count(s, OBJECT_RECEIVER) >= RECEIVERS_MAX)
		return err_set(e, -ENOSPC,
			       "a cluster can have at most %d receivers: "
			       "remove one first",
			       RECEIVERS_MAX);
	return 0;
}

static void
put(struct control *c, const struct receiver_create *want, const char *host)
{
	struct receiver *r = object_new(OBJECT_RECEIVER);
	struct arena *a = object_arena(r);
	char id[ID_LEN + 1];

	id_make(c->env->rand_state, id);
	r->head.id = arena_strdup(a, id);
	r->spec = want->spec;
	r->spec.name = arena_strdup(a, want->spec.name);
	r->url = arena_strdup(a, want->url);
	r->host = arena_strdup(a, host);
	tx_put(&c->ret->tx, r, TX_ABSENT);
	/* The client of 0.7.0 reads CanConnect. */
	control_propose(c, 201,
			arena_printf(c->a,
				     "{\"ID\":\"%s\",\"CanConnect\":true}\n",
				     id));
}

static void
control_receiver_add(struct control *c)
{
	struct receiver_create want;
	const char *host;
	struct err e;

	if (!control_body(c, &receiver_create_type, &want))
		return;
	want.url = str_or(want.url, "");
	host = host_of(want.url, c->a);
	if (check_spec(&want.spec, &e) < 0 || check_url(want.url, host, &e) < 0)
		control_error(c->ret, 400, "%s", e.msg);
	else if (check_room(c->env->state, want.spec.name, &e) < 0)
		control_error(c->ret, 409, "%s", e.msg);
	else
		put(c, &want, host);
}

static void
control_receiver_remove(struct control *c)
{
	const struct receiver *r =
		control_find(c, OBJECT_RECEIVER, c->r->target);

	if (r == NULL)
		return;
	tx_delete(&c->ret->tx, OBJECT_RECEIVER, r->head.id, TX_PRESENT);
	control_propose(c, 200, "");
}

const struct control_handler notify_handlers[] = {
	{ OP_RECEIVER_LIST, control_receiver_list },
	{ OP_RECEIVER_ADD, control_receiver_add },
	{ OP_RECEIVER_REMOVE, control_receiver_remove },
	{ 0 },
};
