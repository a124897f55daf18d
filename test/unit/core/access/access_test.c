/* access_test.c - the questions about ports and sockets, and the exceptions
 * that an upgrade records. */
#include "core/access/access_impl.h"

#include "core/codec/strings.h"
#include "core/migration/migration.h"
#include "core/model/port.h"
#include "core/model/rollout.h"
#include "core/protocol/socket_scope.h"
#include "test/unit/core/api/world.h"

#define SECOND_NODE "node00000000000000000000b"
#define COMPOSE "\"swarm.meaning\":\"compose\""
#define SPEC(name, labels, container, ports)                                   \
	"{\"Name\":\"" name "\",\"Labels\":{" labels                           \
	"},\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x\"" container     \
	"}},\"EndpointSpec\":{\"Ports\":[" ports "]}}"
#define PORT(number, more)                                                     \
	"{\"TargetPort\":80,\"PublishedPort\":" #number more "}"
#define DB(ports) SPEC("db", COMPOSE, "", ports)
#define SOCKET(more)                                                           \
	",\"Mounts\":[{\"Type\":\"bind\",\"Source\":\"/var/run/docker.sock\"," \
	"\"Target\":\"/s\"" more "}]"
#define READ_ONLY ",\"ReadOnly\":true"

static void
put(struct world *w, void *object)
{
	struct tx tx = { 0 };

	tx_put(&tx, object, TX_ANY);
	world_apply(w, &tx);
	tx_fini(&tx);
}

static void
add_node(struct world *w, bool is_public)
{
	struct node_object *n = object_new(OBJECT_NODE);

	n->head.id = SECOND_NODE;
	n->role = n->spec.role = ROLE_WORKER;
	n->status.addr = "10.0.0.2";
	n->description.engine.version = release_name(RELEASE_THIS);
	n->has_public_addr = is_public;
	put(w, n);
}

static int
create(struct world *w, const char *query, const char *spec)
{
	return ask(w, "POST",
		   arena_printf(&w->arena, "/services/create%s", query), spec);
}

static const char *
joined(struct world *w, struct strings all)
{
	const char *text = "";

	for (uint32_t i = 0; i < all.count; i++)
		text = arena_printf(&w->arena, "%s%s%s", text, i > 0 ? " " : "",
				    all.v[i]);
	return text;
}

T(only_a_compose_port_that_says_nothing_is_questioned)
{
	static const struct {
		const char *query, *spec, *refusal;
	} rows[] = {
		{ "", DB(PORT(5432, "")), "--accept port:db:5432/tcp" },
		{ "", DB(PORT(0, "")), "--accept port:db:0/tcp" },
		{ "", DB(PORT(53, ",\"Protocol\":\"udp\"")), "53:80/udp" },
		{ "", DB(PORT(7000, "") "," PORT(7001, "")),
		  "port:db:7000-7001/tcp" },
		{ "?accept=others,data", DB(PORT(5432, "")), "5432" },
		{ "?accept=port:db:5433/tcp", DB(PORT(5432, "")), "5432" },
		{ "?accept=port:db:5432/tcp", DB(PORT(5432, "")), NULL },
		{ "?accept=port", DB(PORT(5432, "")), NULL },
		{ "", DB(PORT(80, "") "," PORT(443, "")), NULL },
		{ "", DB(PORT(5432, ",\"HostIP\":\"127.0.0.1\"")), NULL },
		{ "", DB(PORT(5432, ",\"Allow\":[\"0.0.0.0/0\"]")), NULL },
		{ "",
		  SPEC("db", COMPOSE ",\"swarm.allow.5432\":\"10.0.0.0/8\"", "",
		       PORT(5432, "")),
		  NULL },
		{ "", SPEC("db", "", "", PORT(5432, "")), NULL },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct world w;

		T_ROW(rows[i].spec);
		world_init(&w);
		add_node(&w, true);
		EQ(create(&w, rows[i].query, rows[i].spec),
		   rows[i].refusal != NULL ? 409 : 201);
		if (rows[i].refusal != NULL)
			OK(strstr(answer(&w), rows[i].refusal) != NULL);
		else
			OK(world_service(&w, "db")->unconfirmed == NULL);
		world_close(&w);
	}
}

T(an_access_rule_that_the_hosts_network_bypasses_is_questioned_once)
{
#define ROUTED(network, rule)                                                  \
	"{\"Name\":\"db\",\"Labels\":{" COMPOSE "},\"TaskTemplate\":{"         \
	"\"ContainerSpec\":{\"Image\":\"x\"},\"Networks\":[" network "]},"     \
	"\"EndpointSpec\":{\"Routes\":[{\"Host\":\"a.test\",\"Port\":81" rule  \
	"}]}}"
#define HOST "{\"Target\":\"host\"}"
#define RULE ",\"Allow\":[\"10.0.0.0/8\"]"
	struct world w;

	world_init(&w);
	add_node(&w, true);
	EQ(create(&w, "", ROUTED(HOST, "")), 201);
	EQ(update(&w, "db", "&complete=1", ROUTED(HOST, RULE)), 409);
	OK(strstr(answer(&w), "--accept port:db:81/tcp") != NULL);
	EQ(update(&w, "db", "&complete=1&accept=port:db:81/tcp",
		  ROUTED(HOST, RULE)),
	   200);
	EQ(update(&w, "db", "&complete=1", ROUTED(HOST, RULE)), 200);
	world_close(&w);
#undef RULE
#undef HOST
#undef ROUTED
}

T(a_port_is_questioned_once_and_again_if_it_was_limited)
{
	struct world w;

	world_init(&w);
	add_node(&w, true);
	EQ(create(&w, "?accept=port", DB(PORT(5432, ""))), 201);
	EQ(update(&w, "db", "", DB(PORT(5432, ""))), 200);
	OK(world_service(&w, "db")->unconfirmed == NULL);
	EQ(update(&w, "db", "", DB(PORT(5432, ",\"HostIP\":\"127.0.0.1\""))),
	   200);
	EQ(update(&w, "db", "&complete=1", DB(PORT(5432, ""))), 409);
	world_close(&w);
}

T(a_port_stays_unconfirmed_until_the_user_decides)
{
	struct world w;
	int64_t since;

	world_init(&w);
	EQ(create(&w, "", DB(PORT(5432, "") "," PORT(6379, ""))), 201);
	since = world_service(&w, "db")->unconfirmed->since;
	OK(access_describe_stack(w.state, NULL, "", &w.arena) == NULL);
	add_node(&w, true);
	EQ(update(&w, "db", "", DB(PORT(5432, "") "," PORT(6379, ""))), 200);
	EQ_STR(joined(&w, world_service(&w, "db")->unconfirmed->entries),
	       "db:5432/tcp db:6379/tcp");
	EQ(update(&w, "db", "&accept=port:db:6379/tcp",
		  DB(PORT(5432, "") "," PORT(6379, ""))),
	   200);
	EQ_STR(joined(&w, world_service(&w, "db")->unconfirmed->entries),
	       "db:5432/tcp");
	EQ(world_service(&w, "db")->unconfirmed->since, since);
	EQ(update(&w, "db", "", DB(PORT(5432, ",\"HostIP\":\"127.0.0.1\""))),
	   200);
	OK(world_service(&w, "db")->unconfirmed == NULL);
	world_close(&w);
}

T(a_writable_socket_is_questioned_once_in_a_cluster)
{
	static const char *const writes = SPEC("a", COMPOSE, SOCKET(""), "");
	struct world w;

	world_init(&w);
	EQ(create(&w, "", SPEC("alone", COMPOSE, SOCKET(""), "")), 201);
	add_node(&w, false);
	EQ(create(&w, "", SPEC("stack", "", SOCKET(""), "")), 201);
	EQ(create(&w, "",
		  SPEC("meant", COMPOSE,
		       SOCKET("") ",\"Labels\":{\"swarm.socket\":\"swarm\"}",
		       "")),
	   201);
	EQ(create(&w, "", writes), 409);
	EQ(create(&w, "", SPEC("a", COMPOSE, SOCKET(READ_ONLY), "")), 201);
	EQ(update(&w, "a", "", writes), 409);
	EQ(update(&w, "a", "&accept=socket:a", writes), 200);
	EQ(update(&w, "a", "", writes), 200);
	world_close(&w);
}

T(the_mount_and_the_label_decide_what_a_socket_may_do)
{
	static const struct {
		const char *label;
		bool read_only, is_writer;
		enum socket_rights want;
	} rows[] = {
		{ NULL, true, false, SOCKET_READS_LOGS },
		{ NULL, true, true, SOCKET_WRITES },
		{ NULL, false, false, SOCKET_WRITES },
		{ SOCKET_OWN, true, false, SOCKET_WRITES },
		{ SOCKET_LOGS, false, true, SOCKET_READS_LOGS },
		{ SOCKET_READ, false, false, SOCKET_READS },
		{ SOCKET_READ, true, true, SOCKET_READS },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct kv label = { LABEL_SOCKET, rows[i].label };
		struct mount m = { .source = "/run/docker.sock",
				   .read_only = rows[i].read_only };
		const struct container_spec c = {
			.labels = { &label, rows[i].label != NULL },
			.mounts = { &m, 1 },
		};

		EQ(socket_rights_of(&c, &m, rows[i].is_writer), rows[i].want);
		EQ(socket_is_meant(&c, rows[i].is_writer),
		   rows[i].want == SOCKET_WRITES);
	}
}

T(an_entry_names_ports_of_one_service)
{
	static const char *const invalid[] = {
		"db",	     "db:80",	     ":80/tcp",	   "db:80/icmp",
		"db:-1/tcp", "db:65536/tcp", "db:9-8/tcp", "a:1/tcp,b",
	};
	const char *v[] = { "db2:80/tcp", "db:5000-5002/udp" };
	const struct strings entries = { v, ARRAY_LEN(v) };
	struct err e;

	OK(access_has_port(&entries, "db", 5002, PROTO_UDP));
	OK(!access_has_port(&entries, "db", 5003, PROTO_UDP));
	OK(!access_has_port(&entries, "db", 5002, PROTO_TCP));
	OK(!access_has_port(&entries, "db", 80, PROTO_TCP));
	OK(!access_has_port(&entries, "", 80, PROTO_TCP));
	EQ(access_check_ports("a:1/tcp, b:5-9/udp", &e), 0);
	for (size_t i = 0; i < ARRAY_LEN(invalid); i++)
		EQ(access_check_ports(invalid[i], &e), -EINVAL);
}

/* ---- upgrades ------------------------------------------------------------ */

static void
migrate(struct world *w)
{
	struct tx tx = { 0 };
	size_t at = 0;

	if (migration_next(w->state, &at, &tx) != NULL)
		world_apply(w, &tx);
	tx_fini(&tx);
	tx = (struct tx){ 0 };
	OK(migration_next(w->state, &at, &tx) == NULL);
}

static const char *
kept_ports(struct world *w)
{
	return joined(
		w, access_bypassing_ports(state_cluster(w->state), &w->arena));
}

static const char *
kept_sockets(struct world *w)
{
	return joined(
		w, access_socket_writers(state_cluster(w->state), &w->arena));
}

#define RANGE PORT(7000, "") "," PORT(7001, "")
#define LOCAL PORT(1, ",\"HostIP\":\"127.0.0.1\"")
#define ALLOWED PORT(2, ",\"Allow\":[\"::/0\"]")

static void
upgrade_old_cluster(struct world *w)
{
	struct cluster *c;

	world_init(w);
	EQ(create(w, "", DB(RANGE "," LOCAL "," ALLOWED)), 201);
	EQ(create(w, "", SPEC("panel", "", SOCKET(READ_ONLY), "")), 201);
	EQ(create(w, "", SPEC("agent", "", SOCKET(""), "")), 201);
	migrate(w);
	EQ_STR(kept_ports(w), ""); /* this release created the cluster */
	c = object_clone(state_cluster(w->state));
	c->kept_access = NULL;
	put(w, c);
	migrate(w);
}

static int
set_label(struct world *w, const char *label, const char *value)
{
	return ask(w, "POST",
		   arena_printf(&w->arena, "/swarm/update?version=%llu",
				(unsigned long long)state_cluster(w->state)
					->head.version.index),
		   arena_printf(&w->arena, "{\"Labels\":{\"%s\":\"%s\"}}",
				label, value));
}

T(an_upgrade_keeps_what_is_in_use_until_the_setting_is_changed)
{
	struct world w;

	upgrade_old_cluster(&w);
	EQ(create(&w, "", SPEC("new", "", SOCKET(READ_ONLY), PORT(9, ""))),
	   201);
	migrate(&w);
	EQ_STR(kept_ports(&w), "db:7000-7001/tcp");
	EQ_STR(kept_sockets(&w), "panel");
	EQ(state_cluster(w.state)->spec.labels.count, 0);

	/* The kept ports need no confirmation after "down". */
	add_node(&w, true);
	EQ(ask(&w, "DELETE", "/services/db", NULL), 200);
	EQ(create(&w, "", DB(PORT(7000, ""))), 201);

	EQ(set_label(&w, "other", "x"), 200);
	EQ(set_label(&w, LABEL_FIREWALL_BYPASS, "db"), 400);
	EQ_STR(kept_ports(&w), "db:7000-7001/tcp");
	EQ(set_label(&w, LABEL_FIREWALL_BYPASS, "db:7000/tcp"), 200);
	EQ_STR(kept_ports(&w), "db:7000/tcp");
	EQ_STR(kept_sockets(&w), "panel");
	EQ(set_label(&w, LABEL_SOCKET_WRITERS, ""), 200);
	migrate(&w);
	EQ_STR(kept_sockets(&w), "");
	world_close(&w);
}

T(only_a_second_upgrade_of_the_managers_renews_the_record)
{
	struct rollout *u = object_new(OBJECT_ROLLOUT);
	struct node_object *n;
	struct world w;

	upgrade_old_cluster(&w);
	EQ(create(&w, "", SPEC("new", "", "", PORT(9, ""))), 201);
	u->head.id = SECOND_NODE;
	u->kind = ROLLOUT_UPGRADE;
	u->from = "0.7.0";
	put(&w, u);
	migrate(&w); /* it upgrades a worker */
	OK(strstr(kept_ports(&w), "new:9/tcp") == NULL);
	n = object_clone(state_get(w.state, OBJECT_NODE, WORLD_NODE));
	n->description.engine.version = "0.7.0";
	put(&w, n);
	migrate(&w);
	OK(strstr(kept_ports(&w), "new:9/tcp") != NULL);
	world_close(&w);
}

T(an_exception_ends_when_two_checks_in_a_row_find_it_unused)
{
	struct access_expiry x = { 0 };
	struct kept_access left;
	struct world w;

	upgrade_old_cluster(&w);
	EQ(ask(&w, "DELETE", "/services/db", NULL), 200);
	EQ(ask(&w, "DELETE", "/services/panel", NULL), 200);
	left = access_expire(&x, w.state, &w.arena);
	EQ(left.ports.count + left.sockets.count, 2);
	EQ(create(&w, "", DB(PORT(7001, ""))), 201);
	left = access_expire(&x, w.state, &w.arena);
	EQ_STR(joined(&w, left.ports), "db:7000-7001/tcp");
	EQ(left.sockets.count, 0);
	EQ(update(&w, "db", "", DB(PORT(7001, ",\"HostIP\":\"127.0.0.1\""))),
	   200);
	EQ(access_expire(&x, w.state, &w.arena).ports.count, 1);
	EQ(access_expire(&x, w.state, &w.arena).ports.count, 0);
	arena_fini(&x.arena);
	world_close(&w);
}
