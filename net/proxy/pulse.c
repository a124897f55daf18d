/* pulse.c - see pulse.h. */
#include "net/proxy/pulse.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/str.h"
#include "core/model/port.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/netlink/inet.h"
#include "net/proxy/master.h"
#include "net/socket/knock.h"

#define LOOK_MS 10000
#define STRAY_LOOK_MS 20
#define REPORT_MS 4000 /* then a fault is a problem */
#define KILL_MS 20000
#define REQUEST "HEAD / HTTP/1.0\r\nHost: " PROXY_CHECK_HOST "\r\n\r\n"

/* ---- the request --------------------------------------------------------- */

static bool
expects_proxy_protocol(const struct proxy_settings *s)
{
	const struct ip own = nl_ip_v4(INADDR_LOOPBACK);
	struct ip_net trusted;

	for (uint32_t i = 0; s->expects_proxy_protocol && i < s->trusted.count;
	     i++)
		if (port_subnet(str_or(s->trusted.v[i], ""), &trusted) &&
		    ip_net_contains(&trusted, &own))
			return true;
	return false;
}

/* The kernel accepts the connection for a proxy that hangs. If it does not, the
 * cause may be a firewall, which is the subject of another check. */
static enum check_outcome
ask(const struct proxy_table *t, uint64_t timeout_ms)
{
	const char *request = expects_proxy_protocol(t->settings)
				      ? "PROXY UNKNOWN\r\n" REQUEST
				      : REQUEST;
	const uint64_t until_ms = clock_mono_ms() + timeout_ms;
	const struct ip here = nl_ip_v4(INADDR_LOOPBACK);
	own_fd int fd = knock_with(
		&here, PROXY_HTTP_PORT,
		(struct bytes){ (const uint8_t *)request, strlen(request) },
		until_ms);
	char answer[512] = "";

	if (fd < 0)
		return CHECK_NOT_RUN;
	if (knock_has_answer(fd, until_ms))
		(void)recv(fd, answer, sizeof(answer) - 1, 0);
	return str_starts(answer, "HTTP/1.") ? CHECK_PASSED : CHECK_MISSED;
}

/* ---- steps --------------------------------------------------------------- */

static void
note_fault(uint64_t *since_ms, bool has_fault, uint64_t now_ms)
{
	if (!has_fault)
		*since_ms = 0;
	else if (*since_ms == 0)
		*since_ms = now_ms;
}

static bool
has_lasted(uint64_t since_ms, uint64_t ms)
{
	return since_ms != 0 && clock_mono_ms() >= since_ms + ms;
}

static void
ask_master(struct pulse *p, const struct proxy_table *t, int dir)
{
	owned(arena_fini) struct arena a = { 0 };
	const bool answers =
		strstr(master_ask(dir, &a, "@1 show info"), "\nPid: ") != NULL;

	note_fault(&p->deaf_ms, !answers, clock_mono_ms());
	if (answers && p->has_reloaded) {
		p->has_reloaded = master_has_stray(dir);
		note_fault(&p->stray_ms, p->has_reloaded, clock_mono_ms());
	}
	/* The time counts only if the last look confirms the fault. */
	if (has_lasted(p->deaf_ms, KILL_MS) || has_lasted(p->stray_ms, KILL_MS))
		master_kill(t->order.task_id, t->order.pid);
	p->look_ms =
		clock_mono_ms() +
		(has_lasted(p->stray_ms, REPORT_MS) || !answers ? REPORT_MS / 4
		 : p->has_reloaded				? STRAY_LOOK_MS
								: LOOK_MS);
}

/* A new verdict is reported before the master is asked, which may block. */
uint64_t
pulse_step(struct pulse *p, const struct proxy_table *t, int dir)
{
	struct evidence *e = &p->answers;
	const bool had_failed = e->has_failed;

	e->pace = t->order.is_urgent ? PACE_URGENT : PACE_USUAL;
	if (evidence_due_ms(e, CHECK_PROXY) <= clock_mono_ms()) {
		const enum check_outcome outcome =
			ask(t, evidence_timeout_ms(e, CHECK_PROXY));

		evidence_record(e, CHECK_PROXY, outcome, clock_mono_ms());
		note_fault(&p->silent_ms, e->has_failed, clock_mono_ms());
	}
	if (e->has_failed != had_failed) {
		p->look_ms = 0;
		return 0;
	}
	if (e->misses > 0 && !e->has_failed)
		return evidence_due_ms(e, CHECK_PROXY);
	if (p->look_ms <= clock_mono_ms())
		ask_master(p, t, dir);
	return min_u64(p->look_ms, evidence_due_ms(e, CHECK_PROXY));
}

void
pulse_after_reload(struct pulse *p)
{
	p->has_reloaded = true;
	p->look_ms = 0;
}

bool
pulse_is_doubtful(const struct pulse *p)
{
	return p->deaf_ms != 0 || (p->answers.misses > 0 &&
				   (!p->answers.has_failed || p->look_ms == 0));
}

void
pulse_describe(const struct pulse *p, struct proxy_report *r)
{
	r->news.answer_ms = p->answers.proved_ms;
	if (p->has_reloaded)
		r->news.rules = (struct bytes){ 0 };
	if (p->answers.has_failed)
		r->unfit = "has a proxy that is not responding";
	r->status.hangs = p->answers.has_failed && p->deaf_ms != 0;
	if (p->deaf_ms != 0)
		r->status.failure =
			"HAProxy hangs, and is about to be replaced";
	else if (has_lasted(p->silent_ms, REPORT_MS))
		r->status.failure =
			"HAProxy is not responding to requests: it may have "
			"too many connections, or too little CPU time";
	else if (has_lasted(p->stray_ms, REPORT_MS))
		r->status.failure =
			"an old HAProxy worker could not be signalled to stop, "
			"and still accepts connections with outdated rules: "
			"check dmesg for AppArmor or SELinux denials";
}
