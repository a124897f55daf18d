/*
 * ports.c - chooses the ports to check, and evaluates the results.
 *
 * A firewall may admit only some callers on purpose, such as a CDN. Then the
 * checks miss, but visitors get through. So while a caller misses, the driver
 * watches for a visitor, and one visitor excuses that caller until it works
 * again. Between hosts, a provider's firewall may hide ports that the world can
 * reach. So a SYN that is lost on its way counts only if earlier ones arrived.
 */
#include <string.h>

#include "core/agent/agent.h"
#include "core/base/str.h"
#include "core/checks/checks_impl.h"
#include "core/model/port.h"
#include "core/model/proxy/proxy.h"

#define LOOPBACK_BYTE 127
#define PEER_WAITS_MAX 3
#define EXEMPTION_BYTES 3 /* a port and a caller */
/* Stored in place of a caller: another host cannot reach the port. */
#define PEER_MISSES 255

static struct port_history *
find(struct port_histories *h, uint64_t number)
{
	for (uint32_t i = 0; i < h->count; i++)
		if (h->v[i].number == number)
			return &h->v[i];
	return NULL;
}

/* ---- choosing ------------------------------------------------------------ */

bool
ports_accept_ipv4(const struct host_port *p)
{
	struct ip_net at;

	return p->allow.count == 0 &&
	       (!port_address(p->host_ip, &at) ||
		(ip_is_v4(&at.ip) && at.bits == 8 * sizeof(at.ip) &&
		 ip_v4(&at.ip) >> 24 != LOOPBACK_BYTE));
}

const char *
ports_address(const struct host_port *p, struct arena *a)
{
	struct ip_net ignored;

	if (!port_address(p->host_ip, &ignored))
		return NULL;
	return arena_strndup(a, p->host_ip, strcspn(p->host_ip, "/"));
}

/* Returns whether any caller may reach p by TCP and IPv4. */
static bool
is_public(const struct feature_node *n, const struct host_port *p)
{
	return (p->protocol == 0 || p->protocol == PROTO_TCP) &&
	       (p->task_id == NULL || agent_task_runs(n->agent, p->task_id)) &&
	       ports_accept_ipv4(p);
}

static void
add(struct port_histories *next, struct port_histories *was,
    struct checked_port p, struct host_check_order *o)
{
	const struct port_history *had = find(was, p.number);
	struct port_history *h;

	if (next->count == HOST_CHECK_PORTS_MAX || find(next, p.number) != NULL)
		return;
	h = &next->v[next->count++];
	*h = had != NULL
		     ? *had
		     : (struct port_history){ .number = (uint16_t)p.number };
	for (int c = 0; c < CALLER_COUNT; c++)
		p.wants_visitor |= h->misses[c];
	o->ports.v[o->ports.count++] = p;
}

/* Excuses stay while their port is closed, as during a boot. */
static void
keep_exemptions(struct port_histories *next, const struct port_histories *was)
{
	for (uint32_t i = 0;
	     i < was->count && next->count < HOST_CHECK_PORTS_MAX; i++)
		if ((was->v[i].is_exempt[CALLER_OWN] ||
		     was->v[i].is_exempt[CALLER_PEER]) &&
		    find(next, was->v[i].number) == NULL)
			next->v[next->count++] = was->v[i];
}

void
ports_choose(const struct feature_node *n, struct port_histories *h,
	     struct host_check_order *o)
{
	const size_t count = agent_ports(n->agent, NULL, 0);
	struct host_port *all = arena_array(n->arena, count, sizeof(*all));
	struct port_histories next = { .peer_waits = h->peer_waits };

	o->ports.v = arena_array(n->arena, HOST_CHECK_PORTS_MAX,
				 sizeof(*o->ports.v));
	if (agent_proxy(n->agent).serves) {
		add(&next, h,
		    (struct checked_port){ .number = PROXY_HTTP_PORT }, o);
		add(&next, h,
		    (struct checked_port){ .number = PROXY_HTTPS_PORT }, o);
	}
	(void)agent_ports(n->agent, all, count);
	for (size_t i = 0; i < count; i++) {
		const struct checked_port p = {
			all[i].published, .is_forwarded = true,
			.address = ports_address(&all[i], n->arena)
		};

		if (is_public(n, &all[i]))
			add(&next, h, p, o);
	}
	keep_exemptions(&next, h);
	*h = next;
}

/* ---- judging ------------------------------------------------------------- */

/* Returns whether something that is stored has changed. */
static bool
take_sighting(struct port_history *h, enum caller c, enum sighting seen,
	      bool has_visitor)
{
	const bool was_exempt = h->is_exempt[c], did_miss = h->misses[c];

	if (seen == SIGHTING_ANSWERED)
		h->is_exempt[c] = false;
	else if (seen == SIGHTING_DROPPED && h->misses[c] && has_visitor)
		h->is_exempt[c] = true;
	h->misses[c] = seen == SIGHTING_DROPPED && !h->is_exempt[c];
	return h->is_exempt[c] != was_exempt ||
	       (c == CALLER_PEER && h->misses[c] != did_miss);
}

bool
ports_judge(struct port_histories *all, const struct host_check_result *r,
	    bool peer_has_sent, struct arena *a, struct ports_verdict *ret)
{
	bool changed = false;

	*ret = (struct ports_verdict){ .outcome = CHECK_NOT_RUN };
	for (uint32_t i = 0; i < r->ports.count; i++) {
		const struct checked_port *p = &r->ports.v[i];
		struct port_history *h = find(all, p->number);
		bool is_lost;

		if (h == NULL)
			continue;
		is_lost = p->peer == SIGHTING_NONE && peer_has_sent &&
			  h->peer_has_worked;
		h->peer_has_worked |= p->peer == SIGHTING_ANSWERED;
		changed |= take_sighting(h, CALLER_OWN, (enum sighting)p->own,
					 p->has_visitor);
		changed |= take_sighting(h, CALLER_PEER,
					 is_lost ? SIGHTING_DROPPED
						 : (enum sighting)p->peer,
					 p->has_visitor);
		if (h->misses[CALLER_OWN] ||
		    (h->misses[CALLER_PEER] && !is_lost))
			*array_push(&ret->dropped, a) = *p;
		else if (h->misses[CALLER_PEER])
			name_list_add(&ret->lost, a,
				      arena_printf(a, "%u", h->number));
		else if (p->own != SIGHTING_NONE || p->peer != SIGHTING_NONE)
			ret->outcome = CHECK_PASSED;
	}
	if (ret->dropped.count + ret->lost.count > 0)
		ret->outcome = CHECK_MISSED;
	return changed;
}

bool
ports_expect_first_peer(const struct port_histories *h)
{
	return h->peer_waits > 0;
}

void
ports_await_first_peer(struct port_histories *h, bool peer_has_sent,
		       struct ports_verdict *v)
{
	if (peer_has_sent)
		h->peer_waits = 0;
	if (!ports_expect_first_peer(h))
		return;
	h->peer_waits--;
	if (v->outcome == CHECK_PASSED)
		v->outcome = CHECK_NOT_RUN;
}

bool
ports_rely_on_peer(const struct port_histories *h)
{
	for (uint32_t i = 0; i < h->count; i++)
		if (h->v[i].misses[CALLER_PEER] ||
		    (h->v[i].peer_has_worked &&
		     !h->v[i].is_exempt[CALLER_PEER]))
			return true;
	return false;
}

void
ports_forget_peer(struct port_histories *h)
{
	for (uint32_t i = 0; i < h->count; i++)
		h->v[i].peer_has_worked = false;
}

/* ---- the store ----------------------------------------------------------- */

void
ports_pack_exemptions(const struct port_histories *h, struct buf *out)
{
	for (uint32_t i = 0; i < h->count; i++)
		for (unsigned c = 0; c < CALLER_COUNT; c++) {
			const uint8_t row[EXEMPTION_BYTES] = {
				(uint8_t)(h->v[i].number >> 8),
				(uint8_t)h->v[i].number,
				h->v[i].is_exempt[c] ? (uint8_t)c : PEER_MISSES
			};

			if (h->v[i].is_exempt[c] ||
			    (c == CALLER_PEER && h->v[i].misses[c]))
				buf_put(out, row, sizeof(row));
		}
	buf_putc(out, 0); /* a row is never empty */
}

void
ports_unpack_exemptions(struct port_histories *all, struct bytes row)
{
	for (size_t at = 0; at + EXEMPTION_BYTES <= row.len;
	     at += EXEMPTION_BYTES) {
		const uint16_t number =
			(uint16_t)(row.p[at] << 8 | row.p[at + 1]);
		struct port_history *h = find(all, number);

		if (h == NULL && all->count < HOST_CHECK_PORTS_MAX) {
			h = &all->v[all->count++];
			*h = (struct port_history){ .number = number };
		}
		if (h != NULL && row.p[at + 2] < CALLER_COUNT)
			h->is_exempt[row.p[at + 2]] = true;
		if (row.p[at + 2] == PEER_MISSES)
			all->peer_waits = PEER_WAITS_MAX;
	}
}
