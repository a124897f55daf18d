/* ports_test.c - which misses at a port are a problem, and its remedy. */
#include <string.h>

#include "core/checks/checks_impl.h"
#include "test/t.h"

#define ANSWERED SIGHTING_ANSWERED
#define DROPPED SIGHTING_DROPPED
#define NONE SIGHTING_NONE

static enum check_outcome
run(struct port_histories *h, enum sighting own, enum sighting peer,
    bool has_visitor)
{
	owned(arena_fini) struct arena a = { 0 };
	struct checked_port p = { 443, .own = own, .peer = peer,
				  .has_visitor = has_visitor };
	struct ports_verdict v;

	(void)ports_judge(h, &(struct host_check_result){ .ports = { &p, 1 } },
			  true, &a, &v);
	return v.outcome;
}

#define HISTORY                                                                \
	{                                                                      \
		.v = { { .number = 443 } }, .count = 1                         \
	}

T(a_drop_by_this_host_counts_for_either_caller)
{
	struct port_histories h = HISTORY;

	EQ(run(&h, NONE, NONE, false), CHECK_NOT_RUN);
	EQ(run(&h, DROPPED, ANSWERED, false), CHECK_MISSED);
	EQ(run(&h, ANSWERED, DROPPED, false), CHECK_MISSED);
	EQ(run(&h, ANSWERED, ANSWERED, false), CHECK_PASSED);
}

T(a_syn_that_is_lost_counts_only_if_earlier_ones_arrived)
{
	struct port_histories h = HISTORY;

	EQ(run(&h, ANSWERED, NONE, false), CHECK_PASSED);
	EQ(run(&h, ANSWERED, ANSWERED, false), CHECK_PASSED);
	EQ(run(&h, ANSWERED, NONE, false), CHECK_MISSED);
	ports_forget_peer(&h);
	EQ(run(&h, ANSWERED, NONE, false), CHECK_PASSED);
}

static enum check_outcome
first_outcome(struct port_histories *h, bool peer_has_sent)
{
	struct ports_verdict v = { .outcome = CHECK_PASSED };

	ports_await_first_peer(h, peer_has_sent, &v);
	return v.outcome;
}

T(a_new_daemon_waits_a_few_runs_for_another_host)
{
	struct port_histories former = HISTORY, heard = { 0 }, unheard;
	owned(buf_fini) struct buf row = { 0 };

	EQ(first_outcome(&heard, false), CHECK_PASSED);
	EQ(run(&former, SIGHTING_ANSWERED, DROPPED, false), CHECK_MISSED);
	ports_pack_exemptions(&former, &row);
	ports_unpack_exemptions(&heard,
				(struct bytes){ (uint8_t *)row.p, row.len });
	unheard = heard;
	EQ(first_outcome(&heard, false), CHECK_NOT_RUN);
	EQ(first_outcome(&heard, true), CHECK_PASSED);
	EQ(first_outcome(&heard, false), CHECK_PASSED);
	for (int i = 0; i < 3; i++)
		EQ(first_outcome(&unheard, false), CHECK_NOT_RUN);
	EQ(first_outcome(&unheard, false), CHECK_PASSED);
}

T(a_visitor_excuses_a_caller_until_that_works_again)
{
	struct port_histories h = HISTORY, stored = { 0 };
	owned(buf_fini) struct buf row = { 0 };

	/* This visitor may have come before the firewall. */
	EQ(run(&h, DROPPED, NONE, true), CHECK_MISSED);
	EQ(run(&h, DROPPED, NONE, true), CHECK_PASSED);
	ports_pack_exemptions(&h, &row);
	ports_unpack_exemptions(&stored,
				(struct bytes){ (uint8_t *)row.p, row.len });
	EQ(run(&stored, DROPPED, NONE, false), CHECK_PASSED);
	EQ(run(&stored, DROPPED, DROPPED, false), CHECK_MISSED);
	EQ(run(&stored, ANSWERED, ANSWERED, false), CHECK_PASSED);
	EQ(run(&stored, DROPPED, ANSWERED, false), CHECK_MISSED);
}

T(the_remedy_is_for_the_firewall_that_the_host_has)
{
	static struct foreign_chain chains[] = {
		{ "inet", "own", "in", HOOK_INPUT },
		{ "ip", "filter", "FORWARD", HOOK_FORWARD },
	};
	static const struct {
		struct firewall firewall;
		const char *remedy;
	} rows[] = {
		{ { "swarm0", .chains = { chains, 2 } },
		  "nft insert rule inet own in tcp dport '{ 80,443 }' accept "
		  "&& "
		  "iptables -t filter -I FORWARD -i swarm0 -j ACCEPT && "
		  "iptables "
		  "-t filter -I FORWARD -o swarm0 -j ACCEPT;" },
		{ { "swarm0", .has_ufw = true, .chains = { chains, 2 } },
		  ": ufw prepend allow 80,443/tcp && ufw route prepend allow "
		  "in on "
		  "swarm0 && ufw route prepend allow out on swarm0;" },
		{ { "swarm0", .has_firewalld = true },
		  "--add-port=443/tcp && firewall-cmd --reload && firewall-cmd "
		  "--permanent --zone=trusted --add-interface=swarm0 &&" },
		{ { "swarm0", .has_legacy = true },
		  "iptables-legacy -t filter -I INPUT -p tcp -m multiport "
		  "--dports "
		  "80,443 -j ACCEPT" },
		{ { .bridge = "swarm0" }, "no firewall was found" },
	};
	struct checked_port ports[] = { { .number = 80 },
					{ .number = 443 },
					{ 8080, .is_forwarded = true } };
	const struct ports_verdict v = { CHECK_MISSED,
					 .dropped = { ports, 3 } };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(arena_fini) struct arena a = { 0 };
		const struct check_verdict said =
			words_of_ports(&v, &rows[i].firewall, "", &a);

		T_ROW(said.remedy);
		OK(strstr(said.cause, "TCP port 80, 443, 8080") != NULL);
		OK(strstr(said.remedy, rows[i].remedy) != NULL);
	}
}

T(a_port_is_closed_only_if_no_address_has_it_open)
{
	struct exposed_port v[] = {
		{ 53, .is_udp = true, .verdict = PORT_CLOSED },
		{ 80, .address = "192.0.2.1", .verdict = PORT_CLOSED },
		{ 80, .address = "192.0.2.2", .verdict = PORT_OPEN },
		{ 81, .address = "192.0.2.1", .verdict = PORT_CLOSED },
		{ 81, .address = "192.0.2.2" }, /* of another host */
	};
	const struct checks_report r = { .exposed = { v, ARRAY_LEN(v) } };

	EQ(exposed_verdict(&r, 53, PROTO_UDP), PORT_CLOSED);
	EQ(exposed_verdict(&r, 53, PROTO_TCP), PORT_UNKNOWN);
	EQ(exposed_verdict(&r, 80, PROTO_TCP), PORT_OPEN);
	EQ(exposed_verdict(&r, 80, PROTO_SCTP), PORT_UNKNOWN);
	EQ(exposed_verdict(&r, 81, PROTO_TCP), PORT_CLOSED);
	EQ(exposed_verdict(NULL, 80, PROTO_TCP), PORT_UNKNOWN);
}
