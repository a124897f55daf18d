/*
 * driver.c - see driver.h. Whenever the state of the worker is in doubt, as
 * after a start of the daemon or a command that failed, a reload replaces it.
 */
#include "net/proxy/driver.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/reason/reason.h"
#include "core/proxy/balancers.h"
#include "core/proxy/config.h"
#include "core/proxy/cuts.h"
#include "core/proxy/gates.h"
#include "core/proxy/health.h"
#include "core/proxy/samples.h"
#include "core/proxy/traffic.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/netlink/tcp.h"
#include "net/proxy/handover.h"
#include "net/proxy/master.h"
#include "net/proxy/probe.h"
#include "net/proxy/pulse.h"
#include "net/proxy/question.h"
#include "net/proxy/sample.h"
#include "net/socket/port_owner.h"

#define CERTS PROXY_DIR "/" PROXY_CERTS
/* Up to this many are queried by name, which avoids listing all spares. */
#define FEW_BACKENDS 8
#define POLL_MS 25
#define LEAVE_POLL_MS 500
#define RETRY_MS 3000
#define TIMEOUT_MS 2000	 /* before a closed port or socket is reported */
#define RETIRED_MAX 4096 /* more stay until the next reload */
#define REPORT_MS 9000	 /* a report is repeated with new times */
#define REPORTED_MAX 256
#define REFUSAL_MAX 200
#define PEM_MAX 24000 /* a command must fit HAProxy's buffer */

struct proxy_driver {
	struct proxy_table *wanted;
	struct proxy_table *running; /* may be wanted; NULL: unknown */
	int dir;
	bool is_met, serves;
	bool owes_reload;
	char version[48];
	int64_t next_pid, former_pid; /* the last that have had their turn */
	uint64_t began_ms, reload_ms, sweep_ms, next_ms;
	struct err failure;
	struct arena retired_arena;
	struct strings retired;
	struct probes probes;
	struct pulse pulse;
	struct questions questions;
	struct sampler sampler;
	struct traffic traffic;
	struct cuts cuts;
	struct balancers balancers;
	uint64_t leave_ms; /* when the order to leave came; 0: it stays */
	bool has_left;
	uint64_t renew_ms; /* see health.h */
	uint64_t count_ms; /* when to count the requests next */
	uint64_t apply_ms; /* when to change the worker next */
	uint64_t reported_ms, reported_hash; /* of the last report */
};

struct proxy_driver *
proxy_driver_new(void)
{
	struct proxy_driver *d = mem_new(sizeof(*d));

	d->dir = -1;
	return d;
}

static void
set_running(struct proxy_driver *d, struct proxy_table *t)
{
	if (d->running != d->wanted)
		proxy_table_free(d->running);
	d->running = t;
}

static void
forget(struct proxy_driver *d)
{
	set_running(d, NULL);
	proxy_table_free(d->wanted);
	fs_closep(&d->dir);
	probes_fini(&d->probes);
	questions_fini(&d->questions);
	sampler_fini(&d->sampler);
	cuts_fini(&d->cuts);
	arena_fini(&d->retired_arena);
	*d = (struct proxy_driver){ .dir = -1,
				    .began_ms = clock_mono_ms(),
				    .traffic = d->traffic };
}

void
proxy_driver_free(struct proxy_driver *d)
{
	forget(d);
	traffic_fini(&d->traffic);
	mem_free(d);
}

void
proxy_driver_order(struct proxy_driver *d, struct proxy_parcel order)
{
	struct proxy_table *t = proxy_table_new(order, d->wanted);

	if (t == NULL || d->wanted == NULL ||
	    t->order.pid != d->wanted->order.pid ||
	    !str_eq(t->order.task_id, d->wanted->order.task_id))
		forget(d);
	else
		proxy_inherit(t, d->wanted);
	if (t != NULL)
		samples_inherit(t, d->wanted);
	if (t != NULL && d->wanted != NULL &&
	    !strings_equal(&t->order.watched, &d->wanted->order.watched))
		d->count_ms = 0;
	if (t != NULL && d->wanted != NULL &&
	    t->order.is_outdated != d->wanted->order.is_outdated)
		d->renew_ms = 0;
	if (d->wanted != d->running)
		proxy_table_free(d->wanted);
	d->wanted = t;
	d->apply_ms = d->reported_ms = 0;
	if (t == NULL || t->order.leave_ms == 0) {
		d->leave_ms = 0;
		d->has_left = false;
	} else if (d->leave_ms == 0) {
		d->leave_ms = clock_mono_ms();
	}
}

static void
wake_at(struct proxy_driver *d, uint64_t at_ms)
{
	d->next_ms = min_u64(d->next_ms, at_ms);
}

/* Asks what an earlier daemon has left. Returns false if HAProxy is not up. */
static bool
meet(struct proxy_driver *d, struct arena *a)
{
	const struct proxy_table *t = d->wanted;
	const char *info, *certs;

	if (d->dir < 0)
		d->dir = master_open(t->order.task_id, t->order.pid,
				     &d->failure);
	if (d->dir < 0)
		return false;
	info = master_ask(d->dir, a, "@1 show info");
	if (strstr(info, "\nPid: ") == NULL)
		return err_set(&d->failure, -EIO, MASTER_SILENT) == 0;
	d->serves = strstr(info, "description: ") != NULL;
	snprintf(d->version, sizeof(d->version), "%s",
		 str_or(handover_version(info, a), ""));
	certs = master_ask(d->dir, a, "@1 show ssl crt-list " CERTS);
	for (uint32_t i = 0; i < t->certs.count; i++)
		t->certs.v[i]->is_loaded =
			strstr(certs, t->certs.v[i]->file) != NULL;
	d->is_met = d->owes_reload = true;
	return true;
}

/* ---- certificates -------------------------------------------------------- */

/* Returns HAProxy's last answer. */
static const char *
send_cert(int dir, const struct proxy_cert *c, struct arena *a)
{
	const char *path = arena_printf(a, PROXY_DIR "/%s", c->file), *answer;
	const char *pem = proxy_cert_pem(c, a);

	if (strlen(pem) > PEM_MAX || strstr(pem, "\n\n") != NULL)
		return "its chain is too long, or has an empty line";
	(void)master_ask(dir, a, "@1 new ssl cert %s", path);
	answer = master_ask(dir, a, "@1 set ssl cert %s <<\n%s", path, pem);
	if (strstr(answer, "Transaction ") != NULL)
		answer = master_ask(dir, a, "@1 commit ssl cert %s", path);
	if (strstr(answer, "Success!") != NULL)
		return master_ask(dir, a,
				  "@1 add ssl crt-list " CERTS " <<\n%s %s\n",
				  path, c->host);
	(void)master_ask(dir, a, "@1 abort ssl cert %s", path);
	return answer;
}

static const char *
as_line(const char *answer, struct arena *a)
{
	char *line = arena_printf(a, "%.*s", REFUSAL_MAX, answer);

	for (char *p = line; *p != '\0'; p++)
		if (*p < ' ' || *p > '~')
			*p = ' ';
	return line;
}

/* Returns false if HAProxy does not answer. */
static bool
add_certs(struct proxy_driver *d, struct arena *a)
{
	for (uint32_t i = 0; i < d->wanted->certs.count; i++) {
		struct proxy_cert *c = d->wanted->certs.v[i];
		const char *answer;

		if (c->is_loaded || c->refusal != NULL)
			continue;
		answer = send_cert(d->dir, c, a);
		if (*answer == '\0' || str_eq(answer, MASTER_SILENT))
			return false;
		c->is_loaded = strstr(answer, "Success!") != NULL;
		if (!c->is_loaded)
			c->refusal = as_line(answer, &d->wanted->arena);
	}
	return true;
}

/* Returns false if one stays in use. */
static bool
remove_certs(struct proxy_driver *d, struct arena *a)
{
	for (uint32_t i = 0; i < d->running->certs.count; i++) {
		const struct proxy_cert *c = d->running->certs.v[i];

		if (!c->is_loaded ||
		    map_get(&d->wanted->cert_index, c->file) != NULL)
			continue;
		if (strstr(master_ask(d->dir, a,
				      "@1 del ssl crt-list " CERTS " " PROXY_DIR
				      "/%s",
				      c->file),
			   "deleted in") == NULL)
			return false;
		(void)master_ask(d->dir, a, "@1 del ssl cert " PROXY_DIR "/%s",
				 c->file);
	}
	return true;
}

/* ---- requests ------------------------------------------------------------ */

static bool
add_counters(const struct proxy_driver *d, const char *section, struct arena *a,
	     struct stats *all)
{
	struct stats more;

	if (!stats_read(master_ask(d->dir, a, "@1 " STATS_COMMAND, section), a,
			&more))
		return false;
	for (uint32_t i = 0; i < more.count; i++)
		*array_push(all, a) = more.v[i];
	return true;
}

static bool
read_counters(const struct proxy_driver *d, struct arena *a, struct stats *all)
{
	const struct proxy_table *t = d->running;

	if (t->backends.count > FEW_BACKENDS)
		return add_counters(d, STATS_ALL, a, all);
	for (uint32_t i = 0; i < t->backends.count; i++)
		if (t->backends.v[i]->section != NULL &&
		    !add_counters(d, t->backends.v[i]->section, a, all))
			return false;
	return true;
}

static void
count_requests(struct proxy_driver *d)
{
	owned(arena_fini) struct arena a = { 0 };
	struct stats all = { 0 };

	if (d->running != NULL && read_counters(d, &a, &all))
		traffic_count(&d->traffic, d->running, all, clock_mono_ms());
	if (d->serves)
		balancers_read(&d->balancers,
			       master_ask(d->dir, &a, "@1 " BALANCERS_COMMAND),
			       clock_mono_ms());
}

static void
count_cuts(struct proxy_driver *d, struct arena *a)
{
	const struct strings sections = cuts_sections(&d->cuts, a);
	struct stats all = { 0 };

	/* A section is missing after a reload, and so are its servers. */
	for (uint32_t i = 0; i < sections.count; i++)
		(void)add_counters(d, sections.v[i], a, &all);
	cuts_count(&d->cuts, all);
}

/* ---- leaving ------------------------------------------------------------- */

static bool
may_close(struct proxy_driver *d, struct arena *a)
{
	owned(buf_fini) struct buf requests = { 0 };

	if (clock_mono_ms() >= d->leave_ms + d->wanted->order.leave_ms)
		return true;
	if (!d->is_met || pulse_is_doubtful(&d->pulse))
		return false;
	balancers_read(&d->balancers,
		       master_ask(d->dir, a, "@1 " BALANCERS_COMMAND),
		       clock_mono_ms());
	if (d->balancers.count == 0 && d->wanted->settings->trusted.count == 0)
		return true;
	return balancers_have_noticed(&d->balancers, clock_mono_ms()) &&
	       master_requests(d->dir, &requests) &&
	       !sessions_have_long_request(buf_cstr(&requests));
}

static void
describe_leaving(struct proxy_driver *d, struct arena *a,
		 struct proxy_status *ret)
{
	if (d->leave_ms != 0 && !d->has_left) {
		d->has_left = may_close(d, a);
		wake_at(d, clock_mono_ms() + LEAVE_POLL_MS);
	}
	ret->is_leaving = d->leave_ms != 0;
	ret->has_left = d->has_left;
	ret->has_balancer = balancers_exist(&d->balancers) ||
			    d->wanted->settings->trusted.count > 0;
}

/* ---- reloads ------------------------------------------------------------- */

/* Returns whether another program listens on a port that HAProxy needs. */
static bool
is_missing_port(struct proxy_driver *d)
{
	const uint16_t ports[] = {
		PROXY_HTTP_PORT, PROXY_HTTPS_PORT,
		(uint16_t)d->wanted->settings->metrics_port
	};
	char owner[PORT_OWNER_TEXT_MAX];

	for (size_t i = 0; i < ARRAY_LEN(ports) && ports[i] != 0; i++)
		if (port_owner_find(false, ports[i], owner) &&
		    !(d->serves && str_starts(owner, "haproxy")))
			return err_because(&d->failure, REASON_PORT_TAKEN,
					   err_set(&d->failure, -EADDRINUSE,
						   "port %u is in use by "
						   "%s",
						   ports[i], owner)) < 0;
	return false;
}

static bool
try_reload(struct proxy_driver *d, const struct proxy_host *h)
{
	int r = master_write_all(d->dir, d->wanted, h, &d->failure);

	if (r == 0 && !master_reload(d->dir, h->mark))
		r = err_set(&d->failure, -EINVAL,
			    "HAProxy rejects its configuration; it must be 2.6 "
			    "or later, with Lua, OpenSSL and PCRE");
	master_remove_keys(d->dir, d->wanted);
	return r == 0;
}

/* One bad certificate fails a reload. The second attempt leaves out the new
 * ones, which are then added one by one. */
static void
reload(struct proxy_driver *d, struct arena *a)
{
	own_fd int six = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct proxy_host h = { six >= 0, .mark = arena_printf(
						  a, "swarm-%lld",
						  (long long)clock_wall_ns()) };
	/* A master that cannot bind would pause the worker that serves. */
	bool may = (d->serves && d->wanted->settings->metrics_port == 0) ||
		   !is_missing_port(d);
	bool done = may && try_reload(d, &h);

	h.only_loaded = !done;
	if (!done && !(may && try_reload(d, &h)))
		return;
	proxy_reloaded(d->wanted, &h);
	set_running(d, d->wanted);
	pulse_after_reload(&d->pulse);
	traffic_reloaded(&d->traffic);
	balancers_reloaded(&d->balancers, d->leave_ms != 0, clock_mono_ms());
	d->serves = true;
	d->renew_ms = 0;
	d->owes_reload = false;
	d->retired = (struct strings){ 0 };
}

/* ---- changes of the running worker --------------------------------------- */

static void
change(struct proxy_driver *d, struct arena *a)
{
	struct proxy_change c;
	bool fine = true;

	proxy_change(d->wanted, d->running, a, &c);
	for (uint32_t i = 0; fine && i < c.commands.count; i++)
		fine = proxy_is_done(
			master_ask(d->dir, a, "@1 %s", c.commands.v[i]));
	for (uint32_t i = 0;
	     i < c.retired.count && d->retired.count < RETIRED_MAX; i++)
		*array_push(&d->retired, &d->retired_arena) =
			arena_strdup(&d->retired_arena, c.retired.v[i]);
	for (uint32_t i = 0; i < c.retired.count; i++)
		cuts_watch(&d->cuts, d->wanted, c.retired.v[i]);
	if (c.retired.count > 0)
		count_cuts(d, a);
	fine = fine && add_certs(d, a) && remove_certs(d, a);
	set_running(d, fine ? d->wanted : NULL);
	if (fine)
		return;
	d->owes_reload = true;
	d->pulse.look_ms = 0;
	(void)err_set(&d->failure, -EIO, "HAProxy did not accept a change");
}

/* HAProxy deletes only servers that are disabled and have no connections. */
static void
sweep(struct proxy_driver *d, struct arena *a)
{
	struct strings all = strings_copy(&d->retired, a);

	arena_fini(&d->retired_arena);
	d->retired = (struct strings){ 0 };
	for (uint32_t i = 0; i < all.count; i++)
		if (strstr(master_ask(d->dir, a, "@1 del server %s", all.v[i]),
			   "connections") != NULL)
			*array_push(&d->retired, &d->retired_arena) =
				arena_strdup(&d->retired_arena, all.v[i]);
	d->sweep_ms = clock_mono_ms() + RETRY_MS;
}

/* While a reload fails, the old worker still gets all that it can take. */
static void
apply(struct proxy_driver *d, struct arena *a)
{
	bool reloads;

	count_cuts(d, a);
	d->owes_reload |=
		d->running != NULL && proxy_needs_reload(d->wanted, d->running);
	reloads = d->owes_reload && d->reload_ms <= clock_mono_ms();
	if (reloads) {
		count_requests(d);
		reload(d, a);
	}
	if (d->running != NULL && d->sweep_ms <= clock_mono_ms())
		sweep(d, a);
	if (d->running != NULL)
		change(d, a);
	if (reloads && d->owes_reload)
		d->reload_ms = clock_mono_ms() + RETRY_MS;
	d->apply_ms = d->retired.count > 0 ? d->sweep_ms : UINT64_MAX;
	if (d->owes_reload)
		d->apply_ms = max_u64(d->reload_ms, clock_mono_ms() + POLL_MS);
}

/* After a reset, HAProxy tries another task where it may, or else answers 502.
 * Its own command closes the clients' connections without an answer. */
static void
cut_lost(struct proxy_driver *d)
{
	struct err ignored;

	for (uint32_t i = 0; i < d->wanted->gates.count; i++) {
		struct proxy_gate *g = d->wanted->gates.v[i];

		if (!gate_is_lost(g))
			continue;
		if (nl_tcp_abort(&g->ip, g->port, &ignored) < 0)
			master_cut(d->dir, g->server);
		g->watch.is_cut = true;
	}
}

static void
check_tasks(struct proxy_driver *d)
{
	wake_at(d, questions_step(&d->questions, d->wanted));
	wake_at(d, sampler_step(&d->sampler, d->wanted));
	samples_settle(d->wanted);
	if (gates_settle(d->wanted))
		d->apply_ms = 0;
}

static void
renew_health(struct proxy_driver *d, struct arena *a)
{
	if (!d->serves || clock_mono_ms() < d->renew_ms)
		return;
	d->renew_ms = clock_mono_ms() + HEALTH_RENEW_MS;
	(void)master_ask(d->dir, a, "%s", health_command(&d->wanted->order, a));
}

static void
work(struct proxy_driver *d, struct arena *a)
{
	wake_at(d, probes_step(&d->probes, d->wanted));
	check_tasks(d);
	if (d->serves)
		wake_at(d, pulse_step(&d->pulse, d->wanted, d->dir));
	if (pulse_is_doubtful(&d->pulse))
		return;
	if (d->apply_ms <= clock_mono_ms())
		apply(d, a);
	renew_health(d, a);
	cut_lost(d);
	if (d->count_ms <= clock_mono_ms()) {
		count_requests(d);
		check_tasks(d);
		d->count_ms =
			clock_mono_ms() + (d->wanted->order.watched.count > 0
						   ? WATCH_COUNT_MS
						   : TRAFFIC_COUNT_MS);
	}
	wake_at(d, d->count_ms);
	wake_at(d, d->serves ? min_u64(d->apply_ms, d->pulse.look_ms)
			     : d->apply_ms);
}

/* ---- the report ---------------------------------------------------------- */

/* With many open requests, listing them takes long, and is done less often. */
static struct strings
find_released(struct proxy_driver *d, struct arena *a)
{
	owned(buf_fini) struct buf requests = { 0 };
	struct proxy_table *t = d->running;
	uint64_t began_ms = clock_mono_ms();
	struct strings ret = { 0 };
	bool known = t->draining.count > 0 && !pulse_is_doubtful(&d->pulse) &&
		     master_requests(d->dir, &requests);

	for (uint32_t i = 0; known && i < t->draining.count; i++)
		if (drain_is_over(&t->draining.v[i], buf_cstr(&requests),
				  began_ms))
			*array_push(&ret, a) = t->draining.v[i].task_id;
	if (ret.count < t->draining.count)
		wake_at(d,
			began_ms + POLL_MS + 10 * (clock_mono_ms() - began_ms));
	return ret;
}

static void
describe(struct proxy_driver *d, struct arena *a, struct proxy_report *r)
{
	const struct proxy_table *t = d->running;
	struct proxy_status *s = &r->status;

	s->cert_version = t->cert_version;
	s->contested = t->contested;
	s->released = find_released(d, a);
	for (uint32_t i = 0;
	     i < t->certs.count && s->refused.count < REPORTED_MAX; i++)
		if (t->certs.v[i]->refusal != NULL)
			s->refused =
				kvs_with(&s->refused, a, t->certs.v[i]->host,
					 t->certs.v[i]->refusal);
	if (t == d->wanted)
		r->news.rules = t->rules;
	samples_describe(t, a, &r->news);
	wake_at(d, gates_describe(t, clock_mono_ms(), a, r));
}

/* Most steps change only the times of the evidence. */
static bool
is_worth_reporting(struct proxy_driver *d, struct proxy_report r,
		   struct arena *a)
{
	struct bytes packed;
	uint64_t hash;

	r.news.answer_ms = r.news.answer_ms != 0;
	r.news.connection_ms = r.news.connection_ms != 0;
	packed = model_packed(&proxy_report_type, &r, a);
	hash = net_item_hash(packed.p, packed.len);
	if (hash == d->reported_hash && d->reported_ms != 0 &&
	    clock_mono_ms() < d->reported_ms + REPORT_MS)
		return false;
	d->reported_hash = hash;
	d->reported_ms = clock_mono_ms();
	return true;
}

/* Returns whether a successor has had its turn, on which ret then reports. */
static bool
hand_over(struct proxy_driver *d, struct arena *a, struct proxy_report *ret)
{
	const int64_t pid = d->wanted->order.next_pid;

	if (d->running != d->wanted || pid == 0 || pid == d->next_pid)
		return false;
	d->next_pid = pid;
	d->reported_ms = 0;
	handover_run(d->dir, d->wanted, a, ret);
	return true;
}

uint64_t
proxy_driver_step(struct proxy_driver *d, struct arena *a,
		  struct proxy_report *ret)
{
	*ret = (struct proxy_report){ 0 };
	d->next_ms = UINT64_MAX;
	if (d->wanted == NULL)
		return UINT64_MAX;
	if (d->is_met || meet(d, a))
		work(d, a);
	else if (clock_mono_ms() < d->began_ms + TIMEOUT_MS)
		return clock_mono_ms() + POLL_MS;
	else
		wake_at(d, clock_mono_ms() + RETRY_MS);
	if (d->wanted->order.former_pid != d->former_pid) {
		d->former_pid = d->wanted->order.former_pid;
		if (d->former_pid != 0)
			handover_end(d->wanted, a);
	}
	if (hand_over(d, a, ret))
		return clock_mono_ms(); /* for the proxy's own report */
	ret->task_id = ret->news.task_id = d->wanted->order.task_id;
	ret->status.version = d->version;
	ret->status.serves = d->serves;
	if (!d->is_met || d->owes_reload)
		ret->status.failure = d->failure.msg;
	if (!str_empty(ret->status.failure))
		ret->status.reason =
			reason_code((enum reason)d->failure.reason);
	if (d->running != NULL)
		describe(d, a, ret);
	describe_leaving(d, a, &ret->status);
	pulse_describe(&d->pulse, ret);
	traffic_describe(&d->traffic, a, &ret->news);
	cuts_describe(&d->cuts, a, &ret->news);
	if (!is_worth_reporting(d, *ret, a))
		ret->task_id = NULL;
	return d->next_ms;
}
