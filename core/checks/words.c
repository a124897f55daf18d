/* words.c - the causes of failed checks, and remedies that work as printed. */
#include <string.h>

#include "core/base/str.h"
#include "core/checks/checks_impl.h"
#include "core/codec/strings.h"

#define ADMITS_SOME                                                            \
	"; if you only allow certain clients, one connection from such a "     \
	"client clears this problem"

struct check_verdict
words_of_finding(const struct finding *f, struct arena *a)
{
	const char *const words[] = { "{0}", f->what, f->why };
	const struct sentence *s = finding_sentence(f);
	owned(buf_fini) struct buf cause = { 0 }, remedy = { 0 };

	finding_fill(&cause, s->text, words);
	finding_fill(&remedy,
		     str_or(s->advice, "stop that program, or publish another "
				       "port"),
		     words);
	return (struct check_verdict){
		.cause = arena_strdup(a, buf_cstr(&cause)),
		.remedy = arena_printf(a, "on {0}: %s", buf_cstr(&remedy))
	};
}

struct check_verdict
words_of_lost_route(const char *route, struct arena *a)
{
	return (struct check_verdict){
		.cause = "{0} has lost its default route: clients on other "
			 "networks get no response",
		.remedy = arena_printf(
			a,
			"on {0}: ip route replace default %s; if it should not "
			"have one, restart its daemon",
			route)
	};
}

struct check_verdict
words_of_stopped(const struct host_check_result *r, struct arena *a)
{
	const struct checked_program *first = &r->stopped.v[0];

	return (struct check_verdict){
		.cause = arena_printf(
			a, "%.200s on {0} has been suspended by a signal%s",
			first->task,
			r->stopped.count > 1 ? ", as have other tasks" : ""),
		.remedy = arena_printf(a, "on {0}: kill -CONT %.1500s",
				       first->stopped)
	};
}

/* ---- visitors ------------------------------------------------------------ */

#define ONE_VISITOR                                                            \
	"; this problem clears when one client connects successfully"

struct check_verdict
words_of_visit(const struct visit *v, struct arena *a)
{
	if (v->is_stalled)
		return (struct check_verdict){
			.cause = arena_printf(
				a,
				"clients cannot reach %s on {0}: %s connects, "
				"but the responses to it get lost",
				v->to, v->from),
			.remedy =
				"check the MTU of {0} against its provider's, "
				"and allow ICMP in its firewall" ONE_VISITOR
		};
	if (v->is_answered)
		return (struct check_verdict){
			.cause = arena_printf(
				a,
				"clients cannot reach %s on {0}: its responses "
				"to %s are routed via %s, and get lost",
				v->to, v->from, str_or(v->device, "no device")),
			.remedy = arena_printf(
				a,
				"fix that route on {0}, or ask your provider "
				"to allow packets from %s" ONE_VISITOR,
				v->to)
		};
	return (struct check_verdict){
		.cause =
			arena_printf(a,
				     "clients cannot reach %s on {0}: it drops "
				     "connections from %s, which used to work",
				     v->to, v->from),
		.remedy = "look for that address or its subnet in the firewall "
			  "of {0} (nft list ruleset), and in any ban "
			  "lists" ONE_VISITOR
	};
}

struct check_verdict
words_of_lost_address(const char *address, struct arena *a)
{
	return (struct check_verdict){
		.cause = arena_printf(a,
				      "{0} no longer has the address %s, at "
				      "which it used to serve clients",
				      address),
		.remedy = "restore that address, or update your DNS records "
			  "and load balancers with the new one" ONE_VISITOR
	};
}

/* ---- firewalls ----------------------------------------------------------- */

/* Packets that a firewall must accept: those to a port of the host, or those on
 * a device. A chain sees them on the way in, or out, or both. */
struct passage {
	const char *ports; /* "80,443" */
	const char *device;
	bool is_forwarded;
};

struct commands {
	struct arena *a;
	const char *text;
};

#define command(c, ...)                                                        \
	((c)->text = arena_printf((c)->a, "%s%s%s", str_or((c)->text, ""),     \
				  (c)->text != NULL ? " && " : "",             \
				  arena_printf((c)->a, __VA_ARGS__)))

/* iptables refuses a table with rules that it cannot read, so rules for its own
 * tables are added with iptables. */
static bool
is_of_iptables(const struct foreign_chain *c)
{
	static const char *names[] = { "PREROUTING", "INPUT", "FORWARD",
				       "OUTPUT" };

	return str_eq(c->family, "ip") &&
	       strings_has(&(struct strings){ names, ARRAY_LEN(names) },
			   c->name);
}

static void
accept_by_iptables(struct commands *to, const char *program,
		   const struct foreign_chain *c, const struct passage *p)
{
	const char *rule = arena_printf(to->a, "%s -t %s -I %s", program,
					c->table, c->name);

	if (p->device == NULL)
		command(to, "%s -p tcp -m multiport --%cports %s -j ACCEPT",
			rule, c->hook == HOOK_OUTPUT ? 's' : 'd', p->ports);
	if (p->device != NULL && c->hook != HOOK_OUTPUT)
		command(to, "%s -i %s -j ACCEPT", rule, p->device);
	if (p->device != NULL && c->hook >= HOOK_FORWARD)
		command(to, "%s -o %s -j ACCEPT", rule, p->device);
}

static void
accept_by_nft(struct commands *to, const struct foreign_chain *c,
	      const struct passage *p)
{
	const char *rule = arena_printf(to->a, "nft insert rule %s %s %s",
					c->family, c->table, c->name);

	if (p->device == NULL)
		command(to, "%s tcp %cport '{ %s }' accept", rule,
			c->hook == HOOK_OUTPUT ? 's' : 'd', p->ports);
	if (p->device != NULL && c->hook != HOOK_OUTPUT)
		command(to, "%s iifname %s accept", rule, p->device);
	if (p->device != NULL && c->hook >= HOOK_FORWARD)
		command(to, "%s oifname %s accept", rule, p->device);
}

static void
accept_in(struct commands *to, const char *legacy,
	  const struct foreign_chain *c, struct passage p)
{
	/* Before routing, a forwarded packet is known only by its port. */
	if (c->hook == HOOK_PREROUTING && p.is_forwarded)
		p.device = NULL;
	else if ((c->hook == HOOK_FORWARD) != p.is_forwarded)
		return;
	if (legacy != NULL || is_of_iptables(c))
		accept_by_iptables(to, str_or(legacy, "iptables"), c, &p);
	else
		accept_by_nft(to, c, &p);
}

static void
accept_by_manager(struct commands *to, const struct firewall *f,
		  const struct passage *p)
{
	if (f->has_firewalld && p->device != NULL)
		command(to,
			"firewall-cmd --permanent --zone=trusted "
			"--add-interface=%s",
			p->device);
	for (const char *at = p->ports;
	     f->has_firewalld && p->device == NULL && *at != '\0';) {
		const int len = (int)strcspn(at, ",");

		command(to, "firewall-cmd --permanent --add-port=%.*s/tcp", len,
			at);
		at += len + (at[len] == ',');
	}
	if (f->has_firewalld)
		command(to, "firewall-cmd --reload");
	else if (p->device == NULL)
		command(to, "ufw prepend allow %s/tcp", p->ports);
	for (int out = 0; !f->has_firewalld && p->device != NULL && out < 2;
	     out++)
		command(to, "ufw %sprepend allow %s on %s",
			p->is_forwarded ? "route " : "", out ? "out" : "in",
			p->device);
}

static void
accept(struct commands *to, const struct firewall *f, struct passage p)
{
	static const struct foreign_chain legacy[] = {
		{ "ip", "filter", "INPUT", HOOK_INPUT },
		{ "ip", "filter", "FORWARD", HOOK_FORWARD },
	};

	if (f->has_firewalld || f->has_ufw) {
		accept_by_manager(to, f, &p);
		return;
	}
	for (uint32_t i = 0; i < f->chains.count; i++)
		accept_in(to, NULL, &f->chains.v[i], p);
	for (size_t i = 0; f->has_legacy && i < ARRAY_LEN(legacy); i++)
		accept_in(to, "iptables-legacy", &legacy[i], p);
}

/* The text "what" completes "drops ...". */
static struct check_verdict
words_of_drop(const struct commands *c, const struct firewall *f,
	      const char *what, const char *more)
{
	if (c->text == NULL)
		return (struct check_verdict){
			.cause = arena_printf(c->a, "{0} drops %s", what),
			.remedy = "no firewall was found on {0}: check its "
				  "routing rules (ip rule), its traffic "
				  "control (tc qdisc) and its sysctls"
		};
	return (struct check_verdict){
		.cause = arena_printf(c->a, "the firewall of {0} drops %s",
				      what),
		.remedy = arena_printf(
			c->a, "on {0}: %.1500s%s%s", c->text,
			f->has_firewalld || f->has_ufw
				? ""
				: "; then make the same change in the "
				  "firewall's configuration files",
			more)
	};
}

/* iptables takes 15 ports in a rule. */
static void
add_port(const char **list, size_t *count, const char *port, struct arena *a)
{
	if ((*count)++ < 15)
		*list = *list != NULL ? arena_printf(a, "%s,%s", *list, port)
				      : port;
}

struct check_verdict
words_of_ports(const struct ports_verdict *v, const struct firewall *f,
	       const char *peer_id, struct arena *a)
{
	struct passage kinds[] = { { 0 }, { NULL, f->bridge, true } };
	struct commands c = { .a = a };
	struct name_list all = { 0 };
	size_t counts[2] = { 0 };

	if (v->dropped.count == 0)
		return (struct check_verdict){
			.cause = arena_printf(
				a,
				"connections from {1} to TCP port %s of {0} no "
				"longer arrive",
				name_list_text(&v->lost, a)),
			.remedy =
				"open that port in the provider's firewall, or "
				"repair the network between them" ADMITS_SOME,
			.peers = { arena_dup(a, &peer_id, sizeof(peer_id)), 1 },
		};
	for (uint32_t i = 0; i < v->dropped.count; i++) {
		const struct checked_port *p = &v->dropped.v[i];
		const char *port = arena_printf(a, "%u", (unsigned)p->number);

		name_list_add(&all, a, port);
		add_port(&kinds[p->is_forwarded].ports,
			 &counts[p->is_forwarded], port, a);
	}
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		if (counts[i] > 0)
			accept(&c, f, kinds[i]);
	return words_of_drop(&c, f,
			     arena_printf(a, "connections to TCP port %s",
					  name_list_text(&all, a)),
			     ADMITS_SOME);
}

struct check_verdict
words_of_ingress(const struct firewall *f, struct arena *a)
{
	struct commands c = { .a = a };

	accept(&c, f, (struct passage){ .device = f->bridge });
	return words_of_drop(&c, f,
			     arena_printf(a,
					  "the connections of its proxy to the "
					  "tasks, on %s",
					  f->bridge),
			     "");
}

/* ---- the overlay --------------------------------------------------------- */

/* A node that is silent in gossip, too, is down: that is another problem.
 * But on a lossy path, gossip doubts a node that is up. */
static struct strings
peers_with(const struct view_peers *all, enum path_state path, struct arena *a)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < all->count && ret.count < CHECK_PEERS_MAX; i++)
		if ((all->v[i].doubt == DOUBT_NONE || path == PATH_LOSSY) &&
		    all->v[i].path == path)
			strings_add(&ret, a, all->v[i].id);
	return ret;
}

struct check_verdict
words_of_paths(const struct view_peers *all, struct arena *a)
{
	struct check_verdict v = { .peers = peers_with(all, PATH_CUT, a) };

	if (v.peers.count > 0) {
		v.cause = arena_printf(
			a,
			"VXLAN packets (UDP port %u) between {0} and {1} are "
			"being dropped, so their tasks cannot reach each other",
			all->vxlan_port);
		v.remedy =
			arena_printf(a,
				     "allow UDP port %u between them, in each "
				     "firewall; to find out which direction is "
				     "blocked: swarm doctor --node {0}",
				     all->vxlan_port);
		return v;
	}
	v.peers = peers_with(all, PATH_NARROW, a);
	if (v.peers.count > 0) {
		v.cause = "large packets between {0} and {1} get lost, because "
			  "the path has a smaller MTU than their devices: "
			  "connections between their tasks hang";
		v.remedy = "repair the network between them, or set their "
			   "interfaces to the MTU that this command reports: "
			   "swarm doctor --node {0}";
		return v;
	}
	v.peers = peers_with(all, PATH_LOSSY, a);
	if (v.peers.count > 0) {
		v.cause = "many packets between {0} and {1} get lost: "
			  "connections between their tasks stall";
		v.remedy = "look for a bad cable or an overloaded link; on "
			   "{0}, ip -s link shows the error counters";
	}
	return v;
}
