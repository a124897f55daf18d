/* user.c - a user with sites, and the rule "certificates" of cert.h. */
#include "core/model/cert_labels.h"
#include "core/model/status.h"
#include "core/proxy/table.h"
#include "test/sim/cert/cert.h"

#define CA_URL "https://ca.test"
#define WILDCARD "*.zone.org"
#define SPARE "spare.org"	   /* no service uses it */
#define TIMEOUT_NS (25 * NS_PER_S) /* longer waits are skipped */
#define PAUSE_US (2 * US_PER_S)

static const struct site {
	const char *service, *host;
	bool mounts; /* instead of a route */
} sites[] = {
	{ "site-shop", "shop.org", false },
	{ "site-wiki", "wiki.zone.org", false },
	{ "site-lab", "lab.test", false },
	{ "site-mail", "mail.org", true },
};

/* ---- commands ------------------------------------------------------------ */

static const char *
some_name(struct world *w)
{
	return dice(w, 5) == 0 ? WILDCARD
			       : sites[dice(w, ARRAY_LEN(sites))].host;
}

static void
put_site(struct world *w)
{
	const struct site *s = &sites[dice(w, ARRAY_LEN(sites))];
	const char *use =
		FORMAT(w,
		       s->mounts ? "\"Labels\":{\"" LABEL_CERTS "\":\"%s\"}"
				 : "\"EndpointSpec\":{\"Routes\":"
				   "[{\"Host\":\"%s\",\"Port\":80}]}",
		       s->host);

	if (dice(w, 8) == 0) {
		ca_excuse(w, s->host);
		user_send(w, OP_SERVICE_REMOVE, s->service, NULL);
		return;
	}
	user_put_service(w, s->service,
			 FORMAT(w,
				"%s,\"TaskTemplate\":"
				"{\"ContainerSpec\":{\"Image\":\"img:1\"}}",
				use));
}

static void
set_ca(struct world *w, const char *url)
{
	const bool has_secret = user_find(w, OBJECT_SECRET, "acme") != NULL;
	const char *secret = has_secret ? "acme" : "";

	ca_excuse(w, NULL);
	user_set_labels(w, FORMAT(w,
				  "\"" LABEL_ACME_URL "\":\"%s\","
				  "\"" LABEL_ACME_EMAIL "\":\"%s\","
				  "\"" LABEL_ACME_EAB "\":\"%s\","
				  "\"" LABEL_ACME_HOOK_SECRET "\":\"%s\","
				  "\"" LABEL_ACME_HOOK_IMAGE "\":\"img:4\","
				  "\"" LABEL_ACME_HOOK_ZONES "\":\"zone.org\"",
				  url, ANY_OF(w, "", "ann@shop.org"), secret,
				  secret));
	if (!has_secret)
		user_send(w, OP_SECRET_CREATE, NULL,
			  "{\"Name\":\"acme\",\"Data\":\"aWQga2V5\"}");
}

static const char *
ca_url(struct world *w)
{
	return kvs_get(&state_cluster(user_tables(w))->spec.labels,
		       LABEL_ACME_URL);
}

static void
change_settings(struct world *w)
{
	if (!str_eq(ca_url(w), CA_URL) || dice(w, 5) == 0)
		set_ca(w, ANY_OF(w, CA_URL, CA_URL, CA_URL, ACME_URL_OFF,
				 "https://staging.test"));
}

static void
add(struct world *w, const char *name)
{
	user_send(w, OP_CERT_ADD, NULL, FORMAT(w, "{\"Name\":\"%s\"}", name));
}

static void
add_own(struct world *w, const char *name)
{
	user_send(w, OP_CERT_ADD, NULL,
		  FORMAT(w, "{\"Name\":\"%s\",\"Chain\":\"%s\",\"Key\":\"k\"}",
			 name, ca_sell(w, name)));
}

static void
change_cert(struct world *w)
{
	const char *name = some_name(w);
	const uint64_t at = dice(w, 7);

	ca_excuse(w, name);
	if (at < 2)
		add(w, name);
	else if (at == 2)
		add_own(w, name);
	else if (at < 5)
		user_send(w, OP_CERT_RENEW, name, NULL);
	else
		(void)ask(admin_leader(w),
			  &(struct question){ OP_CERT_REMOVE,
					      name,
					      { { "force", "1" } },
					      .query_count = at == 5 });
}

static void
look(struct world *w)
{
	static const enum op ops[] = { OP_CERT_LIST, OP_CERT_INSPECT,
				       OP_CERT_ROOT, OP_ROUTE_LIST };
	const char *name = some_name(w);

	user_send(w, ops[dice(w, ARRAY_LEN(ops))], name, NULL);
}

/* ---- the rule ------------------------------------------------------------ */

static bool
proxy_has(struct host *h, const char *host)
{
	owned(arena_fini) struct arena a = { 0 };

	for (uint32_t i = 0; h->proxy != NULL && i < h->proxy->certs.count; i++)
		if (str_eq(h->proxy->certs.v[i]->host, host))
			return ca_accepts(
				h->w, proxy_cert_pem(h->proxy->certs.v[i], &a),
				host);
	return false;
}

static bool
mounts_valid(struct world *w, const struct container_spec *c, const char *host)
{
	owned(buf_fini) struct buf pem = { 0 };

	for (uint32_t i = 0; i < c->certs.count; i++) {
		const struct content *file = state_get(
			user_tables(w), OBJECT_CONTENT, c->certs.v[i].content);

		if (file != NULL)
			buf_put(&pem, file->data.p, file->data.len);
	}
	return ca_accepts(w, buf_cstr(&pem), host);
}

/* An update that is paused, or finds no node, is a problem of its own. */
static bool
tasks_have(struct world *w, const struct service *s, const char *host)
{
	const struct task_span all =
		state_tasks_of_service(user_tables(w), s->head.id);

	if (update_is_paused(s) || check_active_nodes(user_tables(w)) == 0)
		return true;
	for (size_t i = 0; i < all.count; i++)
		if (task_is_wanted(all.v[i]) &&
		    !mounts_valid(w, all.v[i]->spec.container, host))
			return false;
	return mounts_valid(w, s->spec.task.container, host);
}

static const char *
check_sites(struct world *w)
{
	for (const struct site *x = sites; x < sites + ARRAY_LEN(sites); x++) {
		const struct service *s =
			user_find(w, OBJECT_SERVICE, x->service);

		if (s != NULL && x->mounts && !tasks_have(w, s, x->host))
			return "certificates: a task mounts no valid one";
		for (int i = 0; s != NULL && !x->mounts && i < w->host_count;
		     i++)
			if (!proxy_has(&w->hosts[i], x->host))
				return FORMAT(w,
					      "certificates: %s has no valid "
					      "one for %s",
					      w->hosts[i].name, x->host);
	}
	return NULL;
}

/* ---- after the faults ---------------------------------------------------- */

static void
on_noticed(struct world *w, void *ctx, uint64_t skipped_ns,
	   const struct answer *a)
{
	(void)ctx;
	if (a->status == 201)
		w->authority->noticed_ns = (int64_t)skipped_ns;
}

/* The leader looks at the wall clock each hour, which would take long here, and
 * when a certificate changes. All other waits have to end without
 * intervention. */
static void
show_clock(struct world *w)
{
	(void)ask(admin_leader(w),
		  &(struct question){
			  OP_CERT_ADD, .body = "{\"Name\":\"clock.test\"}",
			  .fn = on_noticed, .arg = (uint64_t)w->skipped_ns });
}

static void
skip(struct world *w, int64_t ns)
{
	world_trace(w, "%lld s pass", (long long)(ns / NS_PER_S));
	w->skipped_ns += ns;
	show_clock(w);
}

/* Returns whether the user has acted. */
static bool
maintain(struct world *w, const struct site_cert *c)
{
	const int64_t now = world_wall_ns(w);

	if (str_eq(c->name, SPARE))
		user_send(w, OP_CERT_REMOVE, SPARE, NULL);
	else if (c->source == CERT_USER && c->pair.not_after < now + 4 * DAY_NS)
		add_own(w, arena_strdup(&w->arena, c->name));
	else if (!c->is_unused && c->retry_at > now + TIMEOUT_NS)
		skip(w, c->retry_at - now - 3 * NS_PER_S);
	else
		return false;
	return true;
}

static bool
act(struct world *w)
{
	const struct object_span all = state_all(user_tables(w), OBJECT_CERT);

	if (!str_eq(ca_url(w), CA_URL)) {
		set_ca(w, CA_URL);
		return true;
	}
	if (w->authority->noticed_ns != w->skipped_ns) {
		show_clock(w);
		return true;
	}
	for (size_t i = 0; i < all.count; i++)
		if (maintain(w, all.v[i]))
			return true;
	return false;
}

static const char *
rest(struct world *w)
{
	struct authority *y = w->authority;
	struct object_span all;

	if (w->us >= y->acted_us + PAUSE_US && act(w))
		y->acted_us = w->us;
	if (w->us < y->acted_us + PAUSE_US)
		return "certificates: the user's commands do not end";
	all = state_all(user_tables(w), OBJECT_CERT);
	for (size_t i = 0; i < all.count; i++) {
		const struct site_cert *c = all.v[i];

		if (c->dns.state != 0 || !str_empty(c->order.url) ||
		    (!c->is_unused && (c->forced || c->failures > 0 ||
				       c->pair.not_after <= world_wall_ns(w))))
			return FORMAT(w, "certificates: %s is not done: %s",
				      c->name,
				      str_or(c->failure, "no failure"));
	}
	return check_sites(w);
}

static void
watch_renewals(struct world *w)
{
	const unsigned failed = w->authority->failed_validations;

	/* The first renewal may be late because of the faults. */
	for (int s = 0; s < SHORT_LIFE_S * 4 / 3 && user_wait(w, 1); s++)
		if (s > SHORT_LIFE_S / 3 && check_sites(w) != NULL)
			world_fail(w, "%s for a while", check_sites(w));
	if (w->authority->failed_validations != failed)
		world_fail(w, "certificates: the CA is told too early");
}

/* An hour behind a firewall, without a user. */
static void
keep_failing(struct world *w)
{
	w->authority->is_firewalled = true;
	ca_excuse(w, SPARE);
	add(w, SPARE);
	for (int i = 0; i < 8 && user_wait(w, 7); i++)
		skip(w, 400 * NS_PER_S);
}

/* The next attempt that is planned is a quarter of an hour away. */
static void
open_late(struct world *w)
{
	const char *name = sites[0].host;
	const struct site_cert *c = user_find(w, OBJECT_CERT, name);
	int s = 0;

	if (c == NULL || c->source != CERT_ACME ||
	    user_find(w, OBJECT_SERVICE, sites[0].service) == NULL)
		return;
	w->authority->is_firewalled = true;
	for (int i = 0; i < 2 && user_wait(w, 1); i++) {
		ca_excuse(w, name);
		user_send(w, OP_CERT_RENEW, name, NULL);
		(void)user_wait(w, 10);
	}
	w->authority->is_firewalled = false;
	while (user_wait(w, 1) &&
	       (c = user_find(w, OBJECT_CERT, name)) != NULL && c->forced)
		if (++s == 120)
			world_fail(w, "certificates: %s waits for nothing",
				   name);
}

static void
trial(struct world *w)
{
	const int64_t life_ns = w->authority->ca.life_ns;

	if (life_ns < DAY_NS)
		watch_renewals(w);
	else if (dice(w, 8) == 0)
		keep_failing(w);
	else if (dice(w, 4) == 0)
		open_late(w);
	else if (dice(w, 2) == 0)
		skip(w, life_ns);
}

/* ---- incidents ---------------------------------------------------------- */

static const char *
cause_failed_order(struct world *w)
{
	struct authority *y = w->authority;

	*(dice(w, 2) == 0 ? &y->is_away : &y->ca.has_no_address) = true;
	ca_excuse(w, SPARE);
	add(w, SPARE);
	return SPARE;
}

/* The first order fails if the CA has forgotten the account. */
static const char *
cause_failed_renewal(struct world *w)
{
	const struct site_cert *c;

	ca_excuse(w, SPARE);
	ca_excuse(w, SPARE);
	add(w, SPARE);
	if (!user_wait(w, 8) ||
	    (c = user_find(w, OBJECT_CERT, SPARE)) == NULL ||
	    str_empty(c->pair.chain))
		return NULL;
	w->authority->is_away = true;
	user_send(w, OP_CERT_RENEW, SPARE, NULL);
	return SPARE;
}

static const char *
let_expire(struct world *w)
{
	add_own(w, SPARE);
	if (!user_wait(w, 1))
		return NULL;
	skip(w, 13 * DAY_NS);
	return SPARE;
}

static const struct incident incidents[] = {
	{ "cert-missing", cause_failed_order },
	{ "cert-not-renewed", cause_failed_renewal },
	{ "cert-expired", let_expire },
	{ 0 },
};

static void (*const commands[])(struct world *w) = {
	put_site,   put_site, change_settings, change_cert, look,
	ca_disturb, NULL,
};

const struct model cert_model = {
	.feature = WITH_CERTS,
	.init = ca_init,
	.commands = commands,
	.every_ms = 1000,
	.note_task = ca_note_task,
	.heal = ca_heal,
	.rest = rest,
	.trial = trial,
	.incidents = incidents,
};
