/* door.c - see door.h. */
#include "net/socket/door.h"

#include <string.h>
#include <sys/socket.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "exec/os/clock.h"
#include "exec/os/log.h"
#include "net/socket/address.h"

#define QUIET_S 60. /* between two lines in the log */

/* The callers of one address. It exists while there are any. */
struct door_source {
	struct list node;
	struct door *door;
	struct ip ip;
	struct list callers; /* the oldest first */
	uint32_t count;
};

/* Returns zeros if the connection has ended. */
static struct ip
address_of(int fd)
{
	struct sockaddr_storage sa = { 0 };
	socklen_t len = sizeof(sa);
	struct ip ip = { 0 };

	if (getpeername(fd, (struct sockaddr *)&sa, &len) == 0)
		(void)ip_from_socket(&sa, &ip);
	return ip;
}

/* ---- the log ------------------------------------------------------------- */

static void
log_count(struct door *d)
{
	if (d->refused == 0)
		return;
	log_print(LOG_WARN, "%s (%llu refusals since the last such line)",
		  d->last, (unsigned long long)d->refused);
	d->refused = 0;
}

static void
on_quiet(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct door *d = container_of(t, struct door, quiet);

	(void)revents;
	if (d->refused == 0)
		ev_timer_stop(loop, t);
	log_count(d);
}

static void
refuse(struct door *d, const struct ip *ip, const char *why)
{
	char text[IP_TEXT_MAX];
	struct buf line = { 0 };

	ip_format(ip, text);
	buf_printf(&line, "%s is refused at %s: %s", text, d->rule.name, why);
	mem_free(d->last);
	d->last = buf_take(&line);
	if (ev_is_active(&d->quiet)) {
		d->refused++;
		return;
	}
	log_print(LOG_WARN, "%s", d->last);
	ev_timer_again(d->loop, &d->quiet);
}

void
door_refuse(struct door *d, int fd, const char *why)
{
	const struct ip ip = address_of(fd);

	refuse(d, &ip, why);
}

/* ---- deadlines ----------------------------------------------------------- */

static struct door_caller *
longest_waiting(const struct door *d)
{
	return list_empty(&d->waiting)
		       ? NULL
		       : container_of(d->waiting.next, struct door_caller,
				      waiting);
}

static bool
has_waited(const struct door_caller *c, uint32_t ms)
{
	return c != NULL && !list_empty(&c->waiting) &&
	       clock_mono_ms() - c->since_ms >= ms;
}

/* Closing an idle connection does not count as a refusal. */
static void
turn_out(struct door *d, struct door_caller *c, const char *why)
{
	if (!c->served || list_empty(&c->waiting))
		refuse(d, &c->source->ip, why);
	door_leave(c);
	if (d->rule.end != NULL)
		d->rule.end(c);
	else
		(void)shutdown(c->fd, SHUT_RDWR); /* it may have ended */
}

static void
arm(struct door *d)
{
	const struct door_caller *c = longest_waiting(d);
	uint64_t now_ms = clock_mono_ms(), due_ms;

	if (c == NULL || d->rule.deadline_ms == 0 || ev_is_active(&d->deadline))
		return;
	due_ms = max_u64(c->since_ms + d->rule.deadline_ms, now_ms);
	ev_timer_set(&d->deadline, (double)(due_ms - now_ms + 1) / 1000, 0);
	ev_timer_start(d->loop, &d->deadline);
}

static void
on_deadline(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct door *d = container_of(t, struct door, deadline);

	(void)loop, (void)revents;
	while (has_waited(longest_waiting(d), d->rule.deadline_ms))
		turn_out(d, longest_waiting(d),
			 "its handshake or request took too long");
	arm(d);
}

static void
begin_waiting(struct door_caller *c)
{
	struct door *d = c->source->door;

	c->since_ms = clock_mono_ms();
	list_remove(&c->of_source);
	list_append(&c->source->callers, &c->of_source);
	list_remove(&c->waiting);
	list_append(&d->waiting, &c->waiting);
	arm(d);
}

void
door_wait(struct door_caller *c)
{
	c->served = true;
	if (c->source != NULL)
		begin_waiting(c);
}

void
door_busy(struct door_caller *c)
{
	if (c->source != NULL)
		list_remove(&c->waiting);
}

/* ---- places -------------------------------------------------------------- */

static struct door_source *
find_source(const struct door *d, const struct ip *ip)
{
	/* A single IPv6 host usually owns a whole /64. */
	size_t len = ip_is_v4(ip) ? sizeof(ip->b) : sizeof(ip->b) / 2;

	list_each (it, &d->sources) {
		struct door_source *s =
			container_of(it, struct door_source, node);

		if (ip_is_v4(&s->ip) == ip_is_v4(ip) &&
		    memcmp(s->ip.b, ip->b, len) == 0)
			return s;
	}
	return NULL;
}

static const struct door_source *
largest_source(const struct door *d)
{
	const struct door_source *largest = NULL;

	list_each (it, &d->sources) {
		const struct door_source *s =
			container_of(it, struct door_source, node);

		if (largest == NULL || s->count > largest->count)
			largest = s;
	}
	check(largest != NULL);
	return largest;
}

/* Returns the oldest caller that waits, or else the oldest one. */
static struct door_caller *
oldest_of(const struct door_source *s)
{
	list_each (it, &s->callers) {
		struct door_caller *c =
			container_of(it, struct door_caller, of_source);

		if (!list_empty(&c->waiting))
			return c;
	}
	return container_of(s->callers.next, struct door_caller, of_source);
}

/* Returns false if no caller has to give its place to this address. */
static bool
make_room(struct door *d, const struct ip *ip)
{
	const struct door_source *own = find_source(d, ip);
	uint32_t has = own != NULL ? own->count : 0;
	bool has_share = own != NULL && has >= d->rule.share;
	const char *why = "this address has too many connections";
	struct door_caller *c;

	if (!has_share && d->count < d->rule.places)
		return true;
	if (!has_share && largest_source(d)->count > has + 1) {
		turn_out(d, oldest_of(largest_source(d)), why);
		return true;
	}
	c = has_share ? oldest_of(own) : longest_waiting(d);
	if (!has_share)
		why = "the port has too many connections";
	if (!has_waited(c, d->rule.yield_ms)) {
		refuse(d, ip, why);
		return false;
	}
	turn_out(d, c, why);
	return true;
}

bool
door_enter(struct door *d, struct door_caller *c, int fd)
{
	const struct ip ip = address_of(fd);
	struct door_source *s;

	check(c->source == NULL);
	if (!make_room(d, &ip))
		return false;
	s = find_source(d, &ip);
	if (s == NULL) {
		s = mem_new(sizeof(*s));
		*s = (struct door_source){ .door = d, .ip = ip };
		list_init(&s->callers);
		list_append(&d->sources, &s->node);
	}
	*c = (struct door_caller){ .source = s, .fd = fd };
	list_init(&c->of_source);
	list_init(&c->waiting);
	s->count++;
	d->count++;
	begin_waiting(c);
	return true;
}

void
door_leave(struct door_caller *c)
{
	struct door_source *s = c->source;

	if (s == NULL)
		return;
	c->source = NULL;
	list_remove(&c->of_source);
	list_remove(&c->waiting);
	s->door->count--;
	if (--s->count > 0)
		return;
	list_remove(&s->node);
	mem_free(s);
}

void
door_init(struct door *d, struct ev_loop *loop, const struct door_rule *rule)
{
	check(rule->share > 0 && rule->share <= rule->places);
	*d = (struct door){ .rule = *rule, .loop = loop };
	list_init(&d->sources);
	list_init(&d->waiting);
	ev_init(&d->deadline, on_deadline);
	/* If data and the deadline are due together, the data counts. */
	ev_set_priority(&d->deadline, EV_MINPRI);
	ev_timer_init(&d->quiet, on_quiet, 0, QUIET_S);
}

void
door_fini(struct door *d)
{
	while (d->count > 0)
		door_leave(oldest_of(largest_source(d)));
	ev_timer_stop(d->loop, &d->deadline);
	ev_timer_stop(d->loop, &d->quiet);
	log_count(d);
	mem_free(d->last);
}
