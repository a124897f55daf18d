/* doctor_text.c - describes findings for users: one sentence per cause, and
 * advice. No I/O; see doctor.h. */
#include <errno.h>
#include <stdarg.h>
#include <string.h>

#include "core/api/problems/checklist.h"
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/allocator/pool.h"
#include "core/node/request/doctor.h"

#define NAMED_MAX 5 /* peers named in one sentence; the others are counted */

struct tell {
	const struct doctor_view *v;
	struct buf *out;
	size_t problems;
	const char *key; /* of the problem that is being reported, or NULL */
	bool bad;	 /* there was a problem in the current check */
	/* Of the line that is being written. */
	struct strings peers;
	uint64_t finding; /* enum finding_kind; or 0 */
	bool prevents_encryption, is_tolerable;
	struct buf *obstacle; /* see doctor_encryption_obstacle(); or NULL */
};

/* ---- output lines ------------------------------------------------------- */

/* An untested node counts as an obstacle. */
static bool
stops_encryption(const struct tell *t, const char *check)
{
	static const char *const checks[] = { "nodes", "vxlan", "mtu",
					      "offload" };
	bool ret = t->prevents_encryption;

	for (size_t i = 0; i < ARRAY_LEN(checks); i++)
		ret |= str_eq(check, checks[i]);
	return ret && !t->is_tolerable;
}

static void
put_line(struct tell *t, enum doctor_level level, const char *check,
	 const struct doctor_node *node, const char *const said[2])
{
	static const char *const levels[] = { [DOCTOR_OK] = "ok",
					      [DOCTOR_NOTE] = "note",
					      [DOCTOR_PROBLEM] = "problem" };
	struct json w = { .out = t->out };

	if (t->obstacle != NULL && t->obstacle->len == 0 &&
	    level == DOCTOR_PROBLEM && stops_encryption(t, check))
		buf_puts(t->obstacle, said[0]);
	json_open(&w, '{');
	json_put_str(&w, "Level", levels[level]);
	json_put_str(&w, "Check", check);
	json_put_str(&w, "Hostname", node != NULL ? node->hostname : "");
	json_put_str(&w, "NodeID", node != NULL ? node->id : "");
	json_put_str(&w, "Text", said[0]);
	json_put_str(&w, "Advice", said[1]);
	if (t->key != NULL)
		json_put_str(&w, "Key", t->key);
	if (t->peers.count > 0) {
		json_key(&w, "Peers");
		strings_json(&w, &t->peers);
	}
	if (t->finding != 0)
		json_put_u64(&w, "Finding", t->finding);
	if (t->prevents_encryption)
		json_put_bool(&w, "PreventsEncryption", true);
	if (t->is_tolerable && level == DOCTOR_PROBLEM)
		json_put_bool(&w, "Tolerable", true);
	if (level == DOCTOR_NOTE)
		json_put_bool(&w, "NeedsAction",
			      t->finding != FINDING_NO_IPVS &&
				      t->finding != FINDING_NO_ESP);
	json_close(&w, '}');
	buf_putc(t->out, '\n');
	t->problems += level == DOCTOR_PROBLEM;
	t->bad |= level == DOCTOR_PROBLEM;
}

static void
say(struct tell *t, enum doctor_level level, const char *check,
    const struct doctor_node *node, const char *text, const char *advice,
    const char *what, const char *why)
{
	const char *const words[] = { node != NULL ? node->hostname : "", what,
				      why };
	struct buf first = { 0 }, second = { 0 };

	finding_fill(&first, text, words);
	finding_fill(&second, advice, words);
	put_line(t, level, check, node,
		 (const char *const[]){ buf_cstr(&first), buf_cstr(&second) });
	buf_fini(&first);
	buf_fini(&second);
}

/* ---- the list of problems ----------------------------------------------- */

static const struct doctor_node *
node_of(const struct doctor_view *v, const char *id)
{
	for (size_t i = 0; i < v->count; i++)
		if (str_eq(v->nodes[i].id, id))
			return &v->nodes[i];
	return NULL;
}

static void
report_problems(struct tell *t)
{
	for (size_t i = 0; i < t->v->problems.count; i++) {
		const struct problem *p = &t->v->problems.v[i];
		struct buf text = { 0 };

		buf_printf(&text, "%s: %s", p->name, p->cause);
		t->key = p->key;
		put_line(t, DOCTOR_PROBLEM, p->kind, node_of(t->v, p->id),
			 (const char *const[]){ buf_cstr(&text), p->remedy });
		buf_fini(&text);
	}
	t->key = NULL;
}

static bool
is_listed(const struct doctor_view *v, const struct doctor_node *node,
	  const char *kind)
{
	for (size_t i = 0; i < v->problems.count; i++)
		if (str_eq(v->problems.v[i].id, node->id) &&
		    str_eq(v->problems.v[i].kind, kind))
			return true;
	return false;
}

/* ---- the checklist for production --------------------------------------- */

static void
report_unmet(struct tell *t, const struct unmet_items *all)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const struct unmet_item *l = &all->v[i];
		struct buf name = { 0 };

		buf_printf(&name, "production/%s", l->item);
		put_line(t, DOCTOR_NOTE, buf_cstr(&name), NULL,
			 (const char *const[]){ l->text, l->remedy });
		buf_fini(&name);
	}
	if (all->count == 0)
		say(t, DOCTOR_OK, "production", NULL,
		    "the cluster passes every item of the production checklist "
		    "that can be checked automatically; see the guide for the "
		    "rest",
		    "", NULL, NULL);
}

/* ---- findings on one host ----------------------------------------------- */

static bool
any_encrypted(const struct doctor_view *v)
{
	for (size_t i = 0; i < v->network_count; i++)
		if (v->networks[i].encrypted)
			return true;
	return false;
}

/* A host reports its disk itself, because the tables may lag behind. */
static bool
repeats_a_problem(const struct doctor_view *v, const struct doctor_node *node,
		  const struct finding *f)
{
	if (f->kind == FINDING_DISK_FULL)
		return is_listed(v, node, PROBLEM_DISK_FULL);
	return f->kind == FINDING_DISK_NEARLY_FULL &&
	       is_listed(v, node, PROBLEM_DISK_NEARLY_FULL);
}

static const char *
advice_for(const struct finding *f, enum doctor_level level)
{
	if (f->kind == FINDING_NO_ESP && !str_empty(f->what))
		return "The file {1} blocks the module xfrm_user or esp4. To "
		       "use "
		       "encryption, remove that line. If it is there to "
		       "mitigate a vulnerability, update the kernel first";
	if (f->kind == FINDING_NO_ESP && level == DOCTOR_PROBLEM)
		return "On that host, load the modules xfrm_user and esp4 "
		       "(modprobe -a xfrm_user esp4), or install a kernel that "
		       "has them";
	return finding_sentence(f)->advice;
}

static void
report_finding(struct tell *t, const struct doctor_node *node,
	       const struct finding *f)
{
	const struct sentence *s = finding_sentence(f);
	const bool encrypts = t->v->needs_encryption || any_encrypted(t->v);
	enum doctor_level level = s->level;

	if (repeats_a_problem(t->v, node, f) ||
	    (f->kind == FINDING_ESP_BLOCKED && !encrypts))
		return;
	t->prevents_encryption =
		f->kind == FINDING_NO_ESP || f->kind == FINDING_BEHIND_NAT;
	if (t->prevents_encryption && encrypts)
		level = DOCTOR_PROBLEM;
	t->finding = f->kind;
	t->is_tolerable = t->prevents_encryption && !t->v->needs_encryption;
	say(t, level, s->check, node, s->text, advice_for(f, level), f->what,
	    f->why);
	t->finding = 0;
	t->prevents_encryption = t->is_tolerable = false;
}

static void
report_host(struct tell *t, const struct doctor_node *node)
{
	const struct findings_body *f = node->findings;

	t->bad = false;
	for (uint32_t i = 0; i < f->findings.count && i < DOCTOR_FINDINGS_MAX;
	     i++)
		if (finding_sentence(&f->findings.v[i]) != NULL)
			report_finding(t, node, &f->findings.v[i]);
	if (!t->bad)
		say(t, DOCTOR_OK, "host", node,
		    "{0} meets the requirements: kernel features, cgroups, "
		    "forwarding, firewall",
		    "", NULL, NULL);
}

static void
report_hosts(struct tell *t)
{
	for (size_t i = 0; i < t->v->count; i++) {
		const struct doctor_node *node = &t->v->nodes[i];

		if (!node->shown)
			continue;
		if (node->down != NULL &&
		    is_listed(t->v, node, PROBLEM_HOST_DOWN))
			say(t, DOCTOR_NOTE, "nodes", node,
			    "{0} {1}: it was not checked", "", node->down,
			    NULL);
		else if (node->down != NULL)
			say(t, DOCTOR_PROBLEM, "nodes", node,
			    "{0} {1}: it was not checked",
			    "Check the log of the daemon there (journalctl -u "
			    "swarm), and run swarm doctor on that host to see "
			    "whether it reaches a manager",
			    node->down, NULL);
		else if (node->findings == NULL)
			say(t, DOCTOR_PROBLEM, "nodes", node,
			    "{0} is connected to the managers, but did not "
			    "report its findings in time",
			    "Try again; if that fails, check the load and the "
			    "log of the daemon there",
			    NULL, NULL);
		else
			report_host(t, node);
	}
}

/* ---- clocks ------------------------------------------------------------- */

static int64_t
magnitude(int64_t v)
{
	return v < 0 ? (v == INT64_MIN ? INT64_MAX : -v) : v;
}

static void
report_clock(struct tell *t, const struct doctor_node *node)
{
	struct buf by = { 0 };
	int64_t off = magnitude(node->clock_ms);

	buf_printf(&by, "%lld.%01lld s", (long long)(off / 1000),
		   (long long)(off % 1000 / 100));
	say(t, DOCTOR_PROBLEM, "clock", node,
	    "the clock of {0} is {1} {2} the leader's, which affects "
	    "certificates, logs and time limits",
	    "Run a time service (chrony, systemd-timesyncd) on both",
	    buf_cstr(&by), node->clock_ms < 0 ? "behind" : "ahead of");
	buf_fini(&by);
}

static void
report_clocks(struct tell *t)
{
	int64_t most = 0;
	struct buf by = { 0 };

	t->bad = false;
	for (size_t i = 0; i < t->v->count; i++) {
		const struct doctor_node *node = &t->v->nodes[i];
		int64_t off = magnitude(node->clock_ms);

		if (!node->shown || !node->has_clock)
			continue;
		if (off > node->slack_ms + DOCTOR_CLOCK_MS)
			report_clock(t, node);
		else if (off + node->slack_ms > most)
			most = off + node->slack_ms;
	}
	if (t->bad)
		return;
	buf_printf(&by, "%lld ms", (long long)most);
	say(t, DOCTOR_OK, "clock", NULL,
	    "no clock is more than {1} from the leader's", "", buf_cstr(&by),
	    NULL);
	buf_fini(&by);
}

/* ---- subnets ------------------------------------------------------------ */

static bool
overlap(const char *a, const char *b)
{
	uint32_t base_a, base_b;
	unsigned bits_a, bits_b;

	return subnet_parse(a, &base_a, &bits_a) &&
	       subnet_parse(b, &base_b, &bits_b) &&
	       base_a <= subnet_end(base_b, bits_b) &&
	       base_b <= subnet_end(base_a, bits_a);
}

static void
report_clash(struct tell *t, const struct doctor_node *node,
	     const struct doctor_network *net)
{
	struct buf of = { 0 };

	for (uint32_t i = 0; i < node->used.count; i++) {
		if (str_empty(net->subnet) ||
		    !overlap(net->subnet, node->used.v[i]))
			continue;
		buf_clear(&of);
		buf_printf(&of, "%s of the network %s", net->subnet, net->name);
		say(t, DOCTOR_PROBLEM, "subnet", node,
		    "the subnet {1} overlaps {2}, which an interface or a "
		    "route of {0} uses: tasks there cannot reach one of the "
		    "two",
		    "Create the network again with another --subnet, or "
		    "remove the address or the route",
		    buf_cstr(&of), node->used.v[i]);
	}
	buf_fini(&of);
}

static void
report_subnets(struct tell *t)
{
	const struct doctor_view *v = t->v;

	t->bad = false;
	for (size_t i = 0; i < v->count; i++)
		for (size_t k = 0; v->nodes[i].shown && k < v->network_count;
		     k++)
			report_clash(t, &v->nodes[i], &v->networks[k]);
	if (!t->bad)
		say(t, DOCTOR_OK, "subnet", NULL,
		    "no network's subnet overlaps with a host's subnet", "",
		    NULL, NULL);
}

/* ---- pairs of nodes ----------------------------------------------------- */

/* The peers for which one node reports the same cause. */
struct named {
	struct buf names;
	struct arena arena;
	struct strings ids; /* in arena */
	size_t count;
	uint64_t least; /* the smallest size, in bytes */
	uint64_t full;
};

static void
name_peer(struct named *to, const struct doctor_node *peer)
{
	*array_push(&to->ids, &to->arena) = peer->id;
	if (to->count++ < NAMED_MAX)
		buf_printf(&to->names, "%s%s", to->names.len > 0 ? ", " : "",
			   peer->hostname);
}

static const char *
names_of(struct named *to)
{
	if (to->count > NAMED_MAX)
		buf_printf(&to->names, " and %zu more", to->count - NAMED_MAX);
	return buf_cstr(&to->names);
}

static bool
has_finding(const struct doctor_node *node, enum finding_kind kind)
{
	for (uint32_t i = 0; i < node->findings->findings.count; i++)
		if (node->findings->findings.v[i].kind == kind)
			return true;
	return false;
}

/* Returns true if the node was examined. Only then do missing packets from or
 * to it indicate a problem of the network. */
static bool
took_part(const struct doctor_node *node)
{
	return node != NULL && node->down == NULL && node->findings != NULL &&
	       !has_finding(node, FINDING_BUSY);
}

static bool
probed(const struct doctor_node *node)
{
	return took_part(node) && !has_finding(node, FINDING_NO_PROBES) &&
	       !has_finding(node, FINDING_NO_DATA_ADDR) &&
	       !has_finding(node, FINDING_LINK_MTU);
}

enum cause {
	CAUSE_REFUSED,
	CAUSE_NO_WAY,
	CAUSE_REJECTED,
	CAUSE_DROPPED,
	CAUSE_SILENT,
	CAUSE_NO_IMAGES,
	CAUSE_NOTHING,
	CAUSE_CHECKSUM,
	CAUSE_LOST_LARGE,
	CAUSE_BROKEN_UP,
	CAUSE_SOME_LOST,
	CAUSE_COUNT,
};

#define COMMANDS(port)                                                         \
	"; there, with ufw: ufw allow " port "; with firewalld: firewall-cmd " \
	"--permanent --add-port=" port " && firewall-cmd --reload"

/* {1} is the list of peers, {2} the port or the size. */
/* clang-format off */
static const struct sentence causes[CAUSE_COUNT] = {
	[CAUSE_REFUSED] = { DOCTOR_PROBLEM, "tcp",
		"{0} gets \"connection refused\" from the manager port of {1}: "
		"nothing is listening there, or a firewall rejects it",
		"Allow TCP port 2377 (or the --listen-addr of that manager) "
		"to it" COMMANDS("2377/tcp") },
	[CAUSE_NO_WAY] = { DOCTOR_PROBLEM, "tcp",
		"{0} has no route to the managers' port of {1}",
		"Check the routes of {0}, and the address that the manager "
		"advertises (--advertise-addr)" },
	[CAUSE_REJECTED] = { DOCTOR_PROBLEM, "tcp",
		"a firewall rejects {0} at the managers' port of {1}, or the "
		"host has no route there",
		"Allow TCP port 2377 (or the --listen-addr of that manager) "
		"to it" COMMANDS("2377/tcp") },
	[CAUSE_DROPPED] = { DOCTOR_PROBLEM, "tcp",
		"{0} gets no answer from the managers' port of {1}: "
		"something drops the packets",
		"Allow TCP port 2377 (or the --listen-addr of that manager) "
		"to it" COMMANDS("2377/tcp") },
	[CAUSE_SILENT] = { DOCTOR_PROBLEM, "gossip",
		"{0} gets no gossip responses from {1}, although both are up",
		"Allow UDP port 7946 between them in both directions"
		COMMANDS("7946/udp") },
	[CAUSE_NO_IMAGES] = { DOCTOR_PROBLEM, "images",
		"{0} cannot connect to TCP port 7946 of {1}, so it cannot get "
		"images from that node",
		"Allow TCP port 7946 to it" COMMANDS("7946/tcp") },
	[CAUSE_NOTHING] = { DOCTOR_PROBLEM, "vxlan",
		"no VXLAN packet of {1} reaches {0}: overlay networks do not "
		"work between them",
		"Allow UDP port {2} to {0}" COMMANDS("{2}/udp") "; forward it "
		"to a host behind NAT; where the network between them uses "
		"that port itself (as some hypervisors do), choose another: "
		"swarm update --data-path-port" },
	[CAUSE_CHECKSUM] = { DOCTOR_PROBLEM, "offload",
		"packets of {1} reach {0} with wrong checksums: the network "
		"card of the sender, or its hypervisor, does not compute "
		"them inside VXLAN",
		"On the sender: ethtool -K DEVICE tx off" },
	[CAUSE_LOST_LARGE] = { DOCTOR_PROBLEM, "mtu",
		"packets of {1} to {0} get lost if they are larger than {2}: "
		"connections hang",
		"Give the devices of the data path the MTU of the whole path, "
		"or repair the network between (a smaller MTU in the middle, "
		"or dropped ICMP)" },
	[CAUSE_BROKEN_UP] = { DOCTOR_PROBLEM, "mtu",
		"packets of {1} to {0} are fragmented if they are larger than "
		"{2}: overlay networks are slow there, and fail where "
		"fragments are dropped",
		"Give the devices of the data path the MTU of the whole path" },
	[CAUSE_SOME_LOST] = { DOCTOR_PROBLEM, "vxlan",
		"some VXLAN packets of {1} do not reach {0}",
		"Check the load and the error counters of the network devices "
		"between these hosts" },
};
/* clang-format on */

static enum cause
tcp_cause(int64_t code)
{
	if (code == -ECONNREFUSED)
		return CAUSE_REFUSED;
	/* firewalld rejects with this error. The other host is up, because it
	 * reported its findings. */
	if (code == -EHOSTUNREACH)
		return CAUSE_REJECTED;
	if (code == -ENETUNREACH)
		return CAUSE_NO_WAY;
	return CAUSE_DROPPED;
}

static enum cause
path_cause(const struct peer_finding *p)
{
	if (!p->sums && !p->plain)
		return CAUSE_NOTHING;
	if (!p->sums)
		return CAUSE_CHECKSUM;
	if (p->broken < p->full)
		return CAUSE_LOST_LARGE;
	if (p->unbroken < p->full)
		return CAUSE_BROKEN_UP;
	return CAUSE_SOME_LOST;
}

static void
note(struct named *to, enum cause cause, const struct doctor_node *peer,
     const struct peer_finding *p)
{
	uint64_t size = cause == CAUSE_LOST_LARGE
				? max_u64(p->broken, p->unbroken)
				: p->unbroken;

	name_peer(&to[cause], peer);
	if (to[cause].count == 1 || size < to[cause].least)
		to[cause].least = size;
	to[cause].full = max_u64(to[cause].full, p->full);
}

static void
note_peer(const struct doctor_view *v, struct named *to,
	  const struct doctor_node *node, const struct peer_finding *p)
{
	const struct doctor_node *peer = node_of(v, p->node_id);

	if (!took_part(peer) || peer == node)
		return;
	if (p->tcp != 0)
		note(to, tcp_cause(p->tcp), peer, p);
	if (p->silent)
		note(to, CAUSE_SILENT, peer, p);
	if (p->images != 0)
		note(to, CAUSE_NO_IMAGES, peer, p);
	if (p->no_vxlan && probed(node) && probed(peer))
		note(to, path_cause(p), peer, p);
}

static void
put_word(const struct doctor_view *v, enum cause cause, const struct named *of,
	 struct buf *out)
{
	if (cause == CAUSE_LOST_LARGE || cause == CAUSE_BROKEN_UP)
		buf_printf(out, "%llu bytes (their device takes %llu)",
			   (unsigned long long)of->least,
			   (unsigned long long)of->full);
	else
		buf_printf(out, "%llu", (unsigned long long)v->data_path_port);
}

/* Sets seen[] for each cause that was reported. */
static void
report_peers(struct tell *t, const struct doctor_node *node,
	     bool seen[CAUSE_COUNT])
{
	struct named to[CAUSE_COUNT] = { 0 };
	const struct findings_body *f = node->findings;

	for (uint32_t i = 0; i < f->peers.count && i < DOCTOR_PEERS_MAX; i++)
		note_peer(t->v, to, node, &f->peers.v[i]);
	for (int c = 0; c < CAUSE_COUNT; c++) {
		struct buf word = { 0 };

		put_word(t->v, (enum cause)c, &to[c], &word);
		t->peers = to[c].ids;
		t->is_tolerable = c == CAUSE_BROKEN_UP;
		if (to[c].count > 0)
			say(t, causes[c].level, causes[c].check, node,
			    causes[c].text, causes[c].advice, names_of(&to[c]),
			    buf_cstr(&word));
		seen[c] |= to[c].count > 0;
		buf_fini(&word);
		buf_fini(&to[c].names);
		arena_fini(&to[c].arena);
	}
	t->peers = (struct strings){ 0 };
	t->is_tolerable = false;
}

/* Returns the node that the user asked for; NULL: all of them. */
static const struct doctor_node *
only_one(const struct doctor_view *v)
{
	const struct doctor_node *one = NULL;
	size_t shown = 0;

	for (size_t i = 0; i < v->count; i++)
		if (v->nodes[i].shown && shown++ == 0)
			one = &v->nodes[i];
	return shown < v->count ? one : NULL;
}

static void
report_pairs(struct tell *t)
{
	static const struct {
		const char *check, *all, *one;
	} fine[] = {
		{ "tcp", "every node reaches every manager's port",
		  "{0} and the other nodes reach each other, where managers "
		  "listen" },
		{ "gossip", "all nodes can reach each other (UDP 7946)",
		  "{0} and the other nodes can reach each other (UDP 7946)" },
		{ "images",
		  "all nodes can get images from each other (TCP 7946)",
		  "{0} and the other nodes can get images from each other (TCP "
		  "7946)" },
		{ "vxlan",
		  "VXLAN packets pass between all nodes (UDP {2}), with "
		  "correct checksums",
		  "VXLAN packets pass between {0} and the other nodes (UDP "
		  "{2}), with correct checksums" },
		{ "mtu",
		  "the paths between all nodes support the full MTU of their "
		  "interfaces",
		  "the paths between {0} and the other nodes support the full "
		  "MTU of their interfaces" },
	};
	const struct doctor_node *one = only_one(t->v);
	bool seen[CAUSE_COUNT] = { false };
	size_t examined = 0, unprobed = 0;
	struct buf port = { 0 };

	for (size_t i = 0; i < t->v->count; i++)
		if (took_part(&t->v->nodes[i])) {
			report_peers(t, &t->v->nodes[i], seen);
			examined++;
			unprobed += !probed(&t->v->nodes[i]);
		}
	buf_printf(&port, "%llu", (unsigned long long)t->v->data_path_port);
	if (one != NULL && !took_part(one))
		examined = 0; /* nothing is known of its network */
	for (size_t i = 0; examined > 1 && i < ARRAY_LEN(fine); i++) {
		bool bad = false;

		for (int c = 0; c < CAUSE_COUNT; c++)
			bad |= seen[c] &&
			       strcmp(causes[c].check, fine[i].check) == 0;
		/* If no packet arrives, their maximum size is unknown. */
		if (strcmp(fine[i].check, "mtu") == 0)
			bad |= seen[CAUSE_NOTHING];
		if (str_eq(fine[i].check, "mtu") ||
		    str_eq(fine[i].check, "vxlan"))
			bad |= unprobed > 0;
		if (!bad)
			say(t, DOCTOR_OK, fine[i].check, one,
			    one != NULL ? fine[i].one : fine[i].all, "", NULL,
			    buf_cstr(&port));
		if (!bad && t->v->is_encrypted &&
		    str_eq(fine[i].check, "vxlan"))
			say(t, DOCTOR_OK, "encryption", one,
			    "these packets are encrypted by IPsec", "", NULL,
			    NULL);
	}
	buf_fini(&port);
}

/* ---- the whole report --------------------------------------------------- */

static void
put_summary(const struct tell *t)
{
	const struct doctor_view *v = t->v;
	struct json w = { .out = t->out };
	size_t examined = 0;

	for (size_t i = 0; i < v->count; i++)
		examined += took_part(&v->nodes[i]);
	json_open(&w, '{');
	json_put_open(&w, "Summary", '{');
	json_put_u64(&w, "Nodes", v->count + v->left_out);
	json_put_u64(&w, "Examined", examined);
	json_put_u64(&w, "Problems", t->problems);
	if (v->unmet_items != NULL)
		json_put_u64(&w, "Lacking", v->unmet_items->count);
	json_close(&w, '}');
	json_close(&w, '}');
	buf_putc(t->out, '\n');
}

void
doctor_print(const struct doctor_view *v, struct buf *out)
{
	struct tell t = { .v = v, .out = out };

	report_hosts(&t);
	if (!v->alone) {
		report_clocks(&t);
		report_subnets(&t);
		report_pairs(&t);
	} else if (v->why_alone != NULL) {
		say(&t, DOCTOR_NOTE, "nodes", NULL, "{1}", "", v->why_alone,
		    NULL);
	}
	if (v->left_out > 0)
		say(&t, DOCTOR_NOTE, "nodes", NULL,
		    "only the first " TEXT_OF(
			    DOCTOR_PEERS_MAX) " nodes were checked",
		    "Check the others with --node", NULL, NULL);
	for (uint32_t i = 0; i < v->syncs.count; i++)
		say(&t, DOCTOR_OK, "standbys", NULL, "{1}", "", v->syncs.v[i],
		    NULL);
	if (v->unmet_items != NULL)
		report_unmet(&t, v->unmet_items);
	report_problems(&t);
	put_summary(&t);
}

const char *
doctor_encryption_obstacle(const struct doctor_view *v, struct arena *a)
{
	owned(buf_fini) struct buf lines = { 0 }, obstacle = { 0 };
	struct tell t = { .v = v, .out = &lines, .obstacle = &obstacle };

	report_hosts(&t);
	if (obstacle.len > 0)
		return arena_strdup(a, buf_cstr(&obstacle));
	report_pairs(&t);
	if (obstacle.len == 0)
		return NULL;
	return arena_printf(a, "%s (UDP port %llu)", buf_cstr(&obstacle),
			    (unsigned long long)v->data_path_port);
}
