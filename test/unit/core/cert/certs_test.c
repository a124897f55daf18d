/* certs_test.c - which certificates the cluster orders, and when, whatever
 * happens to the CA and the leader. */
#include "core/codec/strings.h"
#include "test/unit/core/cert/mock_ca.h"

#define HOST "shop.example.com"
#define MINUTE_MS 60000
#define HOUR_MS (60 * MINUTE_MS)
#define ORDER_MS (3 * MINUTE_MS) /* no proxy confirms a challenge here */

static size_t
leader(void)
{
	size_t i = 0;

	while (hosts[i].node == NULL || !node_is_leader(hosts[i].node))
		OK(++i < HOSTS_MAX);
	return i;
}

static void
use_ca(const char *url)
{
	EQ(update(leader(),
		  TEXT("{\"Labels\":{\"swarm.acme-url\":\"%s\",\"swarm.acme-"
		       "profile\":\"short\"}}",
		       url),
		  NULL)
		   ->status,
	   200);
}

static void
begin(size_t managers)
{
	hosts_description.engine.version = release_name(RELEASE_THIS);
	hosts_errand = mock_errand;
	hosts_begin(managers);
	init(0);
	for (size_t i = 1; i < managers; i++) {
		join(i, 0, true);
		pass(3000);
	}
	use_ca("https://ca.test");
}

static void
end(void)
{
	hosts_end();
	arena_fini(ca.a);
}

static void
add(const char *host)
{
	EQ(ask(leader(), OP_CERT_ADD, NULL, TEXT("{\"Name\":\"%s\"}", host),
	       NULL)
		   ->status,
	   201);
}

static int
try_mount(const char *service, const char *names)
{
	const char *spec =
		TEXT("{\"Name\":\"%s\",\"Labels\":{\"swarm.certs\":\"%s\"},"
		     "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a\"}}}",
		     service, names);

	return ask(leader(), OP_SERVICE_CREATE, NULL, spec, NULL)->status;
}

static void
mount(const char *service, const char *names)
{
	EQ(try_mount(service, names), 201);
}

static const struct site_cert *
cert(const char *host)
{
	return state_named(node_state(hosts[leader()].node), OBJECT_CERT, host);
}

static bool
has_problem(const char *text)
{
	return says(ask(leader(), OP_SWARM_PROBLEMS, NULL, NULL, NULL), text);
}

static void
restart_leader(void)
{
	size_t i = leader();

	down(i);
	pass(5000);
	up(i);
	pass(5000);
}

static void
skip_days(int days)
{
	hosts_now.wall_ns += days * DAY_NS;
	pass(HOUR_MS + ORDER_MS);
}

T(the_leader_may_be_lost_at_each_errand)
{
	int step = 0, lost_at;

	begin(3);
	do {
		const char *host = TEXT("n%d.example.com", ++step);

		use_ca(TEXT("https://ca%d.test", step));
		lost_at = ca_loses = ca.errands + step;
		add(host);
		for (int s = 0; s < ORDER_MS / 1000 && ca.errands < lost_at;
		     s++)
			pass(1000);
		restart_leader();
		for (int s = 0; s < ORDER_MS / 1000 && ca.issued < step; s++)
			pass(1000);
		pass(5000);
		EQ(ca.accounts, step);
		EQ(ca.issued, step);
		OK(!str_empty(cert(host)->pair.chain));
		OK(str_empty(cert(host)->http.token));
		EQ(ask(leader(), OP_CERT_REMOVE, host, NULL, NULL)->status,
		   200);
	} while (ca.errands >= lost_at);
	OK(step > 14);
	end();
}

T(without_ari_it_is_renewed_after_two_thirds)
{
	begin(1);
	ca.spoils_nonces = true;
	add(HOST);
	pass(ORDER_MS);
	OK(strstr(ca.last_order, "\"profile\":\"short\"") != NULL);
	skip_days(5);
	EQ(ca.issued, 1);
	skip_days(1);
	EQ(ca.issued, 2);
	EQ(ca.replaces, 0);
	OK(!says(ask(0, OP_CERT_INSPECT, HOST, NULL, NULL), "\"key"));
	end();
}

T(ari_moves_the_renewal_but_causes_no_loop)
{
	begin(1);
	ca.window = hosts_now.wall_ns + 7 * DAY_NS;
	add(HOST);
	pass(ORDER_MS);
	skip_days(6);
	EQ(ca.issued, 1);
	ca.window = hosts_now.wall_ns - DAY_NS; /* it was revoked */
	while (ca.issued == 1)
		pass(ORDER_MS);
	EQ(ca.replaces, 1);
	ca.refuses_replaces = true;
	pass(HOUR_MS + 2 * ORDER_MS);
	EQ(ca.issued, 3);
	end();
}

T(failed_validations_stay_below_five_an_hour)
{
	begin(1);
	ca.fails_validation = true;
	for (int i = 0; i < 12; i++) {
		mount("mail", HOST);
		pass(5 * MINUTE_MS);
		OK(has_problem("the CA says: no way"));
		restart_leader();
		ask(0, OP_SERVICE_REMOVE, "mail", NULL, NULL);
		OK(!has_problem("cert-missing"));
	}
	EQ(ca.validations, 3);
	end();
}

T(a_limit_of_the_ca_is_obeyed_until_the_ca_changes)
{
	begin(1);
	ca.refused_url = "new";
	ca.refusal = "rateLimited";
	ca.status = 429;
	ca.retry_after_ns = 2 * DAY_NS;
	add(HOST);
	ca.refused_url = NULL;
	restart_leader();
	skip_days(1);
	OK(has_problem("429") && ca.orders.count == 0);
	use_ca("https://other.test");
	pass(ORDER_MS);
	OK(!has_problem("cert-") && ca.issued == 1);
	end();
}

T(an_outage_keeps_the_old_pair_and_the_order)
{
	begin(1);
	add(HOST);
	pass(ORDER_MS);
	ca.refused_url = "chain";
	ca.refusal = "serverInternal";
	ca.status = 503;
	skip_days(6);
	OK(has_problem("cert-not-renewed") && has_problem("503"));
	skip_days(3);
	OK(has_problem("cert-expired") && !str_empty(cert(HOST)->pair.key));
	ca.refused_url = NULL;
	pass(6 * MINUTE_MS);
	OK(!has_problem("cert-"));
	EQ(ca.issued, 2);
	end();
}

T(a_name_that_the_leader_cannot_resolve_is_only_delayed)
{
	begin(1);
	ca.has_no_address = true;
	add(HOST);
	pass(10 * MINUTE_MS);
	OK(has_problem("no address in DNS") && ca.accounts == 0);
	pass(15 * MINUTE_MS);
	EQ(ca.issued, 1);
	end();
}

static uint64_t
version_of(const char *host)
{
	return cert(host)->head.version.index;
}

/* The name has led to another server for three hours. */
static void
begin_elsewhere(void)
{
	begin(1);
	ca.fails_validation = ca.is_hidden = true;
	add(HOST);
	pass(3 * HOUR_MS);
	while (cert(HOST)->retry_at < hosts_now.wall_ns + DAY_NS / 48)
		pass(MINUTE_MS);
}

T(watching_a_name_costs_no_write_and_no_order)
{
	uint64_t version;
	int errands;

	begin_elsewhere();
	version = version_of(HOST);
	errands = ca.errands;
	pass(20 * MINUTE_MS);
	EQ(version_of(HOST), version);
	OK(ca.errands > errands + 60 && ca.errands <= errands + 81);
	EQ(ca.validations, 6);
	OK(cert(HOST)->interim != NULL && has_problem("cert-missing"));
	OK(says(ask(0, OP_CERT_INSPECT, HOST, NULL, NULL), "\"failed\""));
	OK(!says(ask(0, OP_CERT_INSPECT, HOST, NULL, NULL), "chain of"));
	end();
}

static void
is_ordered_within_a_minute(void)
{
	const uint32_t orders = ca.orders.count;

	ca.fails_validation = false;
	restart_leader();
	pass(MINUTE_MS);
	EQ(ca.orders.count, orders + 1);
	pass(ORDER_MS);
	OK(ca.issued == 1 && cert(HOST)->interim == NULL);
	end();
}

T(a_change_behind_a_cdn_is_noticed)
{
	begin_elsewhere();
	ca.is_hidden = false;
	is_ordered_within_a_minute();
}

T(a_change_behind_a_router_without_hairpin_is_noticed)
{
	begin_elsewhere();
	ca.address = "192.0.2.2";
	is_ordered_within_a_minute();
}

T(a_first_address_is_noticed)
{
	begin(1);
	ca.has_no_address = true;
	add(HOST);
	pass(MINUTE_MS);
	ca.has_no_address = false;
	is_ordered_within_a_minute();
}

T(a_ca_that_still_has_the_old_address_is_asked_again_soon)
{
	int validations;

	begin_elsewhere();
	validations = ca.validations;
	ca.is_hidden = false;
	while (ca.validations == validations)
		pass(1000);
	ca.fails_validation = false;
	pass(2 * MINUTE_MS + ORDER_MS);
	EQ(ca.issued, 1);
	end();
}

T(a_name_that_always_changes_stays_within_the_limits)
{
	int before[60] = { 0 };

	begin(1);
	ca.fails_validation = true;
	add(HOST);
	for (int m = 0; m < 6 * 60; m++) {
		ca.address = TEXT("192.0.2.%d", m % 7);
		ca.is_hidden = m % 5 != 0;
		pass(MINUTE_MS);
		OK(ca.validations - before[m % 60] <= 5);
		before[m % 60] = ca.validations;
	}
	OK(ca.validations <= 8 + 2 * 6);
	end();
}

T(a_certificate_that_the_ca_does_not_find_is_not_thrown_away)
{
	static const char *const urls[] = { "authz", "order", "chain" };

	begin(1);
	ca.refusal = "malformed";
	ca.status = 404;
	for (int i = 0; i < (int)ARRAY_LEN(urls); i++) {
		const char *host = TEXT("n%d.example.com", i);

		ca.refused_url = urls[i];
		add(host);
		pass(i == 0 ? 5000 : 10 * MINUTE_MS);
		ca.refused_url = NULL;
		pass(6 * MINUTE_MS);
		OK(!str_empty(cert(host)->pair.chain));
		OK(ca.issued == i + 1 && (int)ca.orders.count == i + 1);
	}
	ca.refused_url = "chain/3"; /* for good */
	add(HOST);
	pass(HOUR_MS);
	OK(!str_empty(cert(HOST)->pair.chain));
	end();
}

T(a_challenge_that_is_answered_twice_is_no_refusal)
{
	begin(1);
	ca.takes_once = true;
	add(HOST);
	pass(ORDER_MS);
	OK(ca.issued == 1 && ca.orders.count == 1);
	end();
}

T(the_link_that_ends_a_pause_is_shown_whole)
{
	begin(1);
	ca.refused_url = "new";
	ca.refusal = "rateLimited";
	ca.status = 429;
	ca.detail = TEXT("Please visit: https://ca.test/?jwt=%0900d.end", 0);
	add(HOST);
	pass(ORDER_MS);
	OK(has_problem(ca.detail));
	end();
}

T(a_local_name_can_come_from_an_acme_server)
{
	static const char body[] = "{\"Name\":\"wiki.corp\",\"ACME\":true}";

	begin(1);
	mount("wiki", "wiki.corp");
	pass(MINUTE_MS);
	EQ_STR(cert("wiki.corp")->directory, ISSUER_INTERNAL);
	use_ca("");
	EQ(ask(0, OP_CERT_ADD, NULL, body, NULL)->status, 201);
	pass(MINUTE_MS);
	OK(has_problem("cert-missing") &&
	   has_problem("not issue certificates for local"));
	use_ca("https://ca.test");
	pass(ORDER_MS);
	EQ_STR(cert("wiki.corp")->directory, "https://ca.test");
	end();
}

static const struct issuer *
own_ca(void)
{
	return state_named(node_state(hosts[leader()].node), OBJECT_ISSUER,
			   ISSUER_INTERNAL);
}

T(only_a_user_extends_a_root_that_has_signed_a_real_certificate)
{
	const char *key;

	begin(1);
	add(HOST);
	pass(ORDER_MS);
	OK(own_ca()->is_provisional);
	OK(!cert_name_is_permitted(own_ca()->permitted, HOST));
	key = TEXT("%s", own_ca()->key);
	mount("wiki", "wiki");
	pass(5000);
	EQ_STR(cert("wiki")->directory, ISSUER_INTERNAL);
	OK(!own_ca()->is_provisional);
	OK(cert_name_is_permitted(own_ca()->permitted, "wiki"));

	mount("local", "a.b.internal");
	EQ(try_mount("nas", "nas"), 400);
	OK(says(ask(0, OP_CERT_ADD, NULL, "{\"Name\":\"nas\"}", NULL),
		"ExtendsRoot"));
	pass(5000);
	mount("nas", "nas");
	EQ_STR(cert("nas")->directory, ISSUER_INTERNAL);
	OK(cert_name_is_permitted(own_ca()->permitted, "nas"));
	OK(cert_name_is_permitted(own_ca()->permitted, "wiki"));
	EQ_STR(own_ca()->key, key);
	end();
}

T(constraints_that_an_older_manager_has_dropped_are_read_from_the_root)
{
	struct issuer *dropped;
	struct tx tx = { 0 };
	struct err e;

	begin(1);
	mount("wiki", "wiki");
	pass(5000);
	ca_root_names = strings_copy(&own_ca()->permitted, ca.a);
	dropped = object_clone(own_ca());
	dropped->permitted = (struct strings){ 0 };
	tx_put(&tx, dropped, TX_ANY);
	EQ(change_propose_own(hosts[0].node, &tx, &e), 0);
	pass(1000);
	mount("nas", "nas");
	pass(5000);
	OK(strings_equal(&own_ca()->permitted, &ca_root_names));
	OK(str_empty(cert("nas")->pair.chain));
	EQ(ask(0, OP_CERT_ADD, NULL, "{\"Name\":\"nas\"}", NULL)->status, 201);
	ca_root_names = (struct strings){ 0 };
	pass(5000);
	OK(cert_name_is_permitted(own_ca()->permitted, "nas"));
	OK(!str_empty(cert("nas")->pair.chain));
	end();
}

T(name_constraints_permit_whole_labels_and_subnets)
{
	static const char *const yes[] = { "localhost",	  "*.a.test",
					   "10.1.2.3",	  "nas",
					   "203.0.113.1", "*.example.com" };
	static const char *const no[] = { "a.nas",	 "*.nas",
					  "contest",	 "a.203.0.113.1",
					  "203.0.113.2", "badexample.com",
					  "a.test.com" };
	owned(arena_fini) struct arena a = { 0 };
	struct strings permitted = cert_local_names(&a);

	*array_push(&permitted, &a) = "nas";
	*array_push(&permitted, &a) = "203.0.113.1";
	*array_push(&permitted, &a) = "example.com";
	for (size_t i = 0; i < ARRAY_LEN(yes); i++)
		OK(cert_name_is_permitted(permitted, yes[i]));
	for (size_t i = 0; i < ARRAY_LEN(no); i++)
		OK(!cert_name_is_permitted(permitted, no[i]));
	OK(cert_name_is_permitted((struct strings){ 0 }, "older.example.org"));
}

T(test_servers_are_known_without_the_word_staging)
{
	OK(cert_is_staging("https://dv.acme-v02.test-api.pki.goog/directory"));
	OK(!cert_is_staging("https://dv.acme-v02.api.pki.goog/directory"));
	OK(!cert_is_staging("https://ca.test/acme/test/directory"));
}

T(an_account_that_the_ca_has_lost_is_made_again)
{
	begin(1);
	add(HOST);
	pass(ORDER_MS);
	ca.account_keys.count = 0;
	ask(0, OP_CERT_RENEW, HOST, NULL, NULL);
	pass(20000);
	EQ(ca.accounts, 2);
	pass(ORDER_MS);
	EQ(ca.issued, 2);
	end();
}

T(a_slow_order_is_taken_up_again)
{
	begin(1);
	ca.busy_ns = DAY_NS;
	add(HOST);
	pass(3 * ORDER_MS);
	OK(!str_empty(cert(HOST)->pair.chain) && ca.orders.count == 1);
	end();
}

T(a_clock_that_is_far_ahead_causes_one_order)
{
	begin(1);
	ca_lag_ns = 30 * DAY_NS;
	ca.window = hosts_now.wall_ns - 24 * DAY_NS;
	add(HOST);
	pass(3 * HOUR_MS);
	EQ(ca.issued, 1);
	end();
}

T(a_new_ca_replaces_only_the_certificates_of_a_staging_server)
{
	static const char *const urls[] = { "off", "https://ca.test",
					    "https://other.test",
					    "https://staging.test" };

	begin(1);
	use_ca("https://staging.test");
	add(HOST);
	for (size_t i = 0; i < ARRAY_LEN(urls); i++) {
		pass(ORDER_MS);
		use_ca(urls[i]);
		OK(!has_problem("cert-"));
	}
	skip_days(6);
	EQ_STR(cert(HOST)->directory, "https://ca.test");
	OK(ca.issued == 2 && has_problem("set --acme-url back"));
	end();
}

T(hopeless_names_reach_no_ca)
{
	begin(1);
	add("*.example.com");
	OK(has_problem("--acme-hook-image"));
	use_ca("");
	add(HOST);
	OK(has_problem("reserved for examples"));
	EQ(ca.errands, 0);
	end();
}

T(an_unused_certificate_is_kept_but_not_renewed)
{
	begin(1);
	for (int i = 0; i < 3; i++) {
		mount("mail", HOST);
		pass(ORDER_MS);
		EQ(ask(0, OP_CERT_REMOVE, HOST, NULL, NULL)->status, 409);
		ask(0, OP_SERVICE_REMOVE, "mail", NULL, NULL);
	}
	skip_days(7);
	OK(cert(HOST) != NULL && ca.issued == 1);
	skip_days(2);
	OK(cert(HOST) == NULL);
	end();
}

T(tasks_wait_for_their_certificate_and_are_replaced_with_it)
{
	begin(1);
	use_ca("off");
	mount("mail", HOST ",mail.test");
	pass(MINUTE_MS);
	OK(has_problem("waiting for the certificate of " HOST));
	EQ(hosts[0].orders[RUNNER_START], 0);
	use_ca("https://ca.test");
	pass(ORDER_MS);
	EQ(hosts[0].orders[RUNNER_START], 2); /* and a proxy */
	for (int i = 3; i < 6; i++) {
		ask(0, OP_CERT_RENEW, "mail.test", NULL, NULL);
		pass(MINUTE_MS);
		EQ(hosts[0].orders[RUNNER_START], i);
	}
	end();
}

T_LONG(many_names_share_an_account_and_are_paced)
{
	begin(1);
	ca.reuses_authorizations = true;
	for (int s = 0; s < 3; s++) {
		const char *names = "";

		for (int i = 0; i < 90; i++)
			names = TEXT("%s,n%d-%d.example.com", names, s, i);
		mount(TEXT("s%d", s), names);
	}
	pass(MINUTE_MS);
	OK(ca.orders.count > 200 && ca.orders.count < 270);
	pass(15 * MINUTE_MS);
	OK(ca.issued == 270 && ca.accounts == 1);
	end();
}
