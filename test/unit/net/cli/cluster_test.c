/*
 * cluster_test.c - commands for an existing cluster: their requests and output.
 * Both match those of the docker client 28.2, given the same answers.
 */
#include <stdlib.h>
#include <unistd.h>

#include "test/unit/net/cli/two_nodes.h"

static const struct fake_answer auto_locked[] = { COMMON(LOCKED) };

#define USAGE(path, rest)                                                      \
	"\n\nUsage:  swarm " path " " rest "\n\nRun 'swarm " path              \
	" --help' for more information\n"

T(invalid_values_give_dockers_messages)
{
	static const struct fake_row rows[] = {
		{ "init --listen-addr :x", 125, "",
		  "invalid argument \":x\" for \"--listen-addr\" flag: parse "
		  "\"tcp://:x\": invalid port \":x\" after host" USAGE(
			  "init", "[OPTIONS]") },
		{ "init --default-addr-pool 10.0.0.0", 125, "",
		  "invalid argument \"10.0.0.0\" for \"--default-addr-pool\" "
		  "flag: invalid string being converted to CIDR: "
		  "10.0.0.0" USAGE("init", "[OPTIONS]") },
		{ "init --data-path-port 99999999999", 125, "",
		  "invalid argument \"99999999999\" for \"--data-path-port\" "
		  "flag: strconv.ParseUint: parsing \"99999999999\": value out "
		  "of range" USAGE("init", "[OPTIONS]") },
		{ "join", 1, "",
		  "swarm: 'swarm join' requires 1 argument" USAGE(
			  "join", "[OPTIONS] HOST:PORT") },
		{ "join-token", 1, "",
		  "swarm: 'swarm join-token' requires 1 argument" USAGE(
			  "join-token", "[OPTIONS] (worker|manager)") },
		{ "join-token foo", 1, "", "unknown role foo\n" },
		{ "update x", 1, "",
		  "swarm: 'swarm update' accepts no arguments" USAGE(
			  "update", "[OPTIONS]") },
		{ "ca --ca-cert /nowhere/x --rotate", 125, "",
		  "invalid argument \"/nowhere/x\" for \"--ca-cert\" flag: "
		  "open /nowhere/x: No such file or directory" USAGE(
			  "ca", "[OPTIONS]") },
		{ "ca --ca-key /dev/null --rotate", 125, "",
		  "invalid argument \"/dev/null\" for \"--ca-key\" flag: file "
		  "contents must be in PEM format" USAGE("ca", "[OPTIONS]") },
		{ "ca --cert-expiry 3h", 1, "",
		  "`--cert-expiry` flag requires the `--rotate` flag to update "
		  "the CA\n" },
		{ "node update --label-add =x one", 125, "",
		  "invalid argument \"=x\" for \"--label-add\" flag: invalid "
		  "label '=x': empty name" USAGE("node update",
						 "[OPTIONS] NODE") },
	};
	static const struct fake_answer none[] = { END };

	fake_rows(none, rows, ARRAY_LEN(rows));
}

/* ---- tokens and keys ------------------------------------------------- */

T(tokens_are_shown_and_rotated)
{
	static const struct fake_row said[] = {
		{ "join-token worker", 0, JOIN("worker", "SWMTKN-1-w"), "" },
		{ "join-token -q manager", 0, "SWMTKN-1-m\n", "" },
		{ "join-token --rotate manager", 0,
		  "Successfully rotated manager join token.\n\n" JOIN(
			  "manager", "SWMTKN-1-m"),
		  "" },
		{ "join-token --rotate -q worker", 0, "SWMTKN-1-w\n", "" },
	};
	static const struct fake_row sent[] = {
		{ "join-token --rotate -q worker", 0,
		  "GET /swarm \nPOST /swarm/update?version=10&"
		  "rotateWorkerToken=true " PLAIN "\nGET /swarm \n",
		  "" },
		{ "join-token --rotate -q manager", 0,
		  "GET /swarm \nPOST /swarm/update?version=10&"
		  "rotateManagerToken=true " PLAIN "\nGET /swarm \n",
		  "" },
	};

	fake_rows(open_swarm, said, ARRAY_LEN(said));
	fake_sent(open_swarm, sent, ARRAY_LEN(sent));
}

T(the_unlock_key_is_shown_and_rotated)
{
	static const struct fake_row said[] = {
		{ "unlock-key", 0, KEY_BLOCK, "" },
		{ "unlock-key -q", 0, "SWMKEY-1-k\n", "" },
		{ "unlock-key --rotate", 0,
		  "Successfully rotated manager unlock key.\n" KEY_BLOCK, "" },
	};
	static const struct fake_row sent = {
		"unlock-key --rotate -q", 0,
		"GET /swarm \nPOST /swarm/update?version=10&"
		"rotateManagerUnlockKey=true " LOCKED
		"\nGET /swarm/unlockkey \n",
		""
	};
	static const struct fake_row no = {
		"unlock-key --rotate", 1, "",
		"cannot rotate because autolock is not turned on\n"
	};
	static const struct fake_answer empty[] = {
		{ "GET /swarm/unlockkey", 200, "{\"UnlockKey\":\"\"}", 0 }, END
	};
	static const struct fake_row none = { "unlock-key", 1, "",
					      "no unlock key is set\n" };

	fake_rows(auto_locked, said, ARRAY_LEN(said));
	fake_sent(auto_locked, &sent, 1);
	fake_rows(open_swarm, &no, 1);
	fake_rows(empty, &none, 1);
}

T(unlock_sends_the_first_line_of_stdin)
{
	static const struct fake_answer locked[] = {
		{ "GET /info", 200,
		  "{\"Swarm\":{\"LocalNodeState\":\"locked\"}}", 0 },
		{ "POST /swarm/unlock", 200, "", 0 },
		END
	};
	static const struct fake_answer alone[] = {
		{ "GET /info", 200,
		  "{\"Swarm\":{\"LocalNodeState\":\"inactive\"}}", 0 },
		END
	};
	static const struct fake_row rows[] = {
		{ "unlock", 1, "", "Error: swarm is not locked\n" },
	};
	static const struct fake_row no = {
		"unlock", 1, "", "Error: This node is not part of a swarm\n"
	};
	struct fake f;
	char more[8];
	int pipes[2];

	fake_rows(open_swarm, rows, 1);
	fake_rows(alone, &no, 1);
	OK(pipe(pipes) == 0 && write(pipes[1], " SWMKEY-1-x \nrest", 17) == 17);
	close(pipes[1]);
	EQ(fake_run_in(&f, locked, "unlock", pipes[0]), 0);
	EQ_STR(buf_cstr(&f.sent), "GET /info \nPOST /swarm/unlock "
				  "{\"UnlockKey\":\"SWMKEY-1-x\"}\n");
	EQ_STR(f.out, "");
	EQ(read(pipes[0], more, sizeof(more)), 4);
	fake_fini(&f);
	close(pipes[0]);
}

T(unlock_decodes_a_saved_key)
{
	static const struct fake_answer locked[] = {
		{ "GET /info", 200,
		  "{\"Swarm\":{\"LocalNodeState\":\"locked\"}}", 0 },
		{ "POST /swarm/unlock", 200, "", 0 },
		END
	};
	static const struct {
		const char *bytes;
		size_t len;
		const char *err;
	} rows[] = {
		{ "\xef\xbb\xbfK-1\r\n", 8, "" },
		{ "\xff\xfeK\0-\0001\0\r\0\n\0", 12, "" },
		{ "K-1\xa0\n", 5,
		  "unlock key:1: not UTF-8: save the file as UTF-8\n" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const bool is_valid = rows[i].err[0] == '\0';
		struct fake f;
		int pipes[2];

		OK(pipe(pipes) == 0);
		EQ(write(pipes[1], rows[i].bytes, rows[i].len), rows[i].len);
		close(pipes[1]);
		EQ(fake_run_in(&f, locked, "unlock", pipes[0]), !is_valid);
		EQ(strstr(buf_cstr(&f.sent), ":\"K-1\"}") != NULL, is_valid);
		EQ_STR(f.err, rows[i].err);
		fake_fini(&f);
		close(pipes[0]);
	}
}

/* ---- update ---------------------------------------------------------- */

T(update_changes_only_the_given_settings)
{
#define UPDATED(spec) "GET /swarm \nPOST /swarm/update?version=10 " spec "\n"
	static const struct fake_row sent[] = {
		{ "update --task-history-limit 3", 0,
		  UPDATED(SPEC("3", RAFT, CA, "false")), "" },
		{ "update --snapshot-interval 9 --max-snapshots 1", 0,
		  UPDATED(SPEC("5",
			       "\"SnapshotInterval\":9,\"KeepOldSnapshots\":1",
			       CA, "false")),
		  "" },
		{ "update --cert-expiry 1h", 0,
		  UPDATED(SPEC("5", RAFT, "\"NodeCertExpiry\":3600000000000",
			       "false")),
		  "" },
		{ "update --autolock", 0,
		  UPDATED(LOCKED) "GET /swarm/unlockkey \n", "" },
	};
	static const struct fake_row still = { "update --autolock", 0,
					       "Swarm updated.\n", "" };
	static const struct fake_row off = { "update --autolock=false", 0,
					     UPDATED(PLAIN), "" };
	static const struct fake_row said[] = {
		{ "update --dispatcher-heartbeat 1s", 0, "Swarm updated.\n",
		  "" },
		{ "update --autolock", 0, "Swarm updated.\n" KEY_BLOCK, "" },
	};
	static const struct fake_answer none[] = { END };
	struct fake f;

	fake_sent(open_swarm, sent, ARRAY_LEN(sent));
	fake_sent(auto_locked, &off, 1);
	fake_rows(auto_locked, &still, 1);
	fake_rows(open_swarm, said, ARRAY_LEN(said));
	EQ(fake_run(&f, none, "update"), 0);
	OK(str_starts(f.out, "Usage:  swarm update [OPTIONS]\n"));
	EQ_STR(buf_cstr(&f.sent), "");
	fake_fini(&f);
}

/* ---- ca -------------------------------------------------------------- */

static const char *
write_pem(char path[32], const char *text)
{
	int fd;

	snprintf(path, 32, "/tmp/swarm-ca-XXXXXX");
	fd = mkstemp(path);
	OK(fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text));
	close(fd);
	return path;
}

T(ca_shows_the_root)
{
	static const struct fake_row rows[] = {
		{ "ca", 0, "old\n", "" },
		{ "ca -q", 0, "old\n", "" },
	};

	fake_rows(open_swarm, rows, ARRAY_LEN(rows));
}

T(ca_rotation_requests_or_sends_a_new_root)
{
	static const struct fake_row row = {
		"ca --rotate -d --cert-expiry 1h", 0,
		UPDATED(SPEC("5", RAFT,
			     "\"NodeCertExpiry\":3600000000000,\"ForceRotate\":"
			     "1",
			     "false")),
		""
	};
	char cert[32], key[32], line[128];
	struct fake f;

	fake_sent(open_swarm, &row, 1);
	write_pem(cert, "-----BEGIN CERTIFICATE-----\nx\n");
	write_pem(key, "-----BEGIN EC PRIVATE KEY-----\ny\n");
	snprintf(line, sizeof(line), "ca --rotate -d --ca-cert %s --ca-key %s",
		 cert, key);
	EQ(fake_run(&f, open_swarm, line), 0);
	EQ_STR(buf_cstr(&f.sent),
	       UPDATED(SPEC("5", RAFT,
			    CA ",\"SigningCACert\":\"-----BEGIN "
			       "CERTIFICATE-----\\nx\\n\",\"SigningCAKey\":"
			       "\"-----BEGIN EC PRIVATE KEY-----\\ny\\n\"",
			    "false")));
	fake_fini(&f);
	snprintf(line, sizeof(line), "ca --rotate --ca-cert %s", cert);
	EQ(fake_run(&f, open_swarm, line), 1);
	EQ_STR(f.err, "the --ca-cert flag requires that a --ca-key flag be "
		      "provided as well\n");
	fake_fini(&f);
	unlink(cert);
	unlink(key);
}

#define AT(root, key) "{\"ID\":\"x\",\"Description\":{" TLS(root, key) "}}"
#define ROTATING                                                               \
	"{\"RootRotationInProgress\":true,\"Version\":{\"Index\":11}," TLS(    \
		"new\\n", "bmV3") "}"
#define ROTATED                                                                \
	"{\"RootRotationInProgress\":false,\"Version\":{\"Index\":12}," TLS(   \
		"new\\n", "bmV3") "}"

T(a_rotation_is_shown_until_all_nodes_are_done)
{
	static const struct fake_answer answers[] = {
		{ "POST /swarm/update?version=10", 200, "", 0 },
		{ "GET /swarm", 200, SWARM(PLAIN, TLS("old\\n", "a2V5")), 0 },
		{ "GET /swarm", 200, ROTATING, 0 },
		{ "GET /swarm", 200, ROTATING, 0 },
		{ "GET /swarm", 503, "{\"message\":\"no leader\"}", 0 },
		{ "GET /swarm", 200, ROTATED, 0 },
		{ "GET /swarm", 200, ROTATED, 0 },
		{ "GET /nodes", 200,
		  "[" AT("old\\n", "a2V5") "," AT("old\\n", "bmV3") "]", 0 },
		/* The new roots do not count as long as the old one is
		 * needed. */
		{ "GET /nodes", 200,
		  "[" AT("new\\n", "bmV3") "," AT("new\\n", "bmV3") "]", 0 },
		{ "GET /nodes", 200,
		  "[" AT("old\\n", "bmV3") "," AT("new\\n", "bmV3") "]", 0 },
		{ "GET /nodes", 200,
		  "[" AT("new\\n", "bmV3") "," AT("new\\n", "bmV3") "]", 0 },
		END
	};
#define PROGRESS(tls, ca)                                                      \
	"desired root digest: sha256:digest-of-new\n\n"                        \
	"  rotated TLS certificates:  " tls "/2 nodes\n"                       \
	"  rotated CA certificates:   " ca "/2 nodes\n"
	static const struct fake_row row = {
		"ca --rotate", 0,
		PROGRESS("1", "0") PROGRESS("2", "0") PROGRESS("2", "1")
			PROGRESS("2", "2") "new\n",
		""
	};
	static const struct fake_row quiet = { "ca --rotate -q", 0, "", "" };

	fake_rows(answers, &row, 1);
	fake_rows(answers, &quiet, 1);
}

/* ---- nodes ----------------------------------------------------------- */

#define NODE_SPEC(labels, role, how)                                           \
	"{\"Labels\":{" labels "},\"Role\":\"" role                            \
	"\",\"Availability\":\"" how "\"}\n"

T(node_update_sends_the_whole_spec)
{
	static const struct fake_row rows[] = {
		{ "node update one", 0,
		  "GET /nodes/one \nPOST /nodes/" ID
		  "/update?version=9 " NODE_SPEC("\"a.b\":\"c\"", "manager",
						 "active"),
		  "" },
		{ "node update --availability DRAIN --role Worker --label-add "
		  "x.y=1=2 --label-add z --label-rm a.b one",
		  0,
		  "GET /nodes/one \nPOST /nodes/" ID
		  "/update?version=9 " NODE_SPEC("\"x.y\":\"1=2\",\"z\":\"\"",
						 "worker", "drain"),
		  "" },
		{ "node update --label-rm q one", 1, "GET /nodes/one \n",
		  "key q doesn't exist in node's labels\n" },
		{ "node update gone", 1, "GET /nodes/gone \n",
		  "Error response from daemon: node gone not found\n" },
	};
	static const struct fake_row said[] = {
		{ "node update --role worker one", 0, "one\n", "" },
		{ "node promote two one gone two", 1,
		  "Node two promoted to a manager in the swarm.\n"
		  "Node " ID " is already a manager.\n",
		  "Error response from daemon: node gone not found\n" },
		{ "node demote two one", 0,
		  "Node " ID2 " is already a worker.\n"
		  "Manager one demoted in the swarm.\n",
		  "" },
		{ "node rm gone one", 1, "one\n",
		  "Error response from daemon: node gone not found\n" },
		{ "node rm -f one", 0, "one\n", "" },
	};
	static const struct fake_row roles[] = {
		{ "node promote two", 0,
		  "GET /nodes/two \nPOST /nodes/" ID2
		  "/update?version=9 " NODE_SPEC("\"a.b\":\"c\"", "manager",
						 "active") "GET /nodes/" ID2
							   " \n",
		  "" },
		{ "node demote one", 0,
		  "GET /nodes/one \nPOST /nodes/" ID
		  "/update?version=9 " NODE_SPEC("\"a.b\":\"c\"", "worker",
						 "active") "GET /nodes/" ID
							   " \n",
		  "" },
		{ "node rm --force one", 0,
		  "DELETE /nodes/one?announce=true&force=true&warn=true \n",
		  "" },
	};

	fake_sent(open_swarm, rows, ARRAY_LEN(rows));
	fake_rows(open_swarm, said, ARRAY_LEN(said));
	fake_sent(open_swarm, roles, ARRAY_LEN(roles));
}

T(node_ls_shows_the_tls_status)
{
	static const struct fake_answer answers[] = {
		{ "GET /nodes", 200,
		  "[" AT("r", "k") "," AT("q", "k") ",{\"ID\":\"y\"}]", 0 },
		{ "GET /info", 200,
		  "{\"Swarm\":{\"Cluster\":{" TLS("r", "k") "}}}", 0 },
		END
	};
	static const struct fake_row row = {
		"node ls --format {{.ID}}:{{.TLSStatus}}", 0,
		"x:Ready\nx:Needs Rotation\ny:Unknown\n", ""
	};

	fake_rows(answers, &row, 1);
}

/* ---- rebalance ------------------------------------------------------- */

#define MOVES                                                                  \
	"{\"Moves\":[{\"TaskID\":\"t1\",\"Slot\":3,\"From\":\"" ID             \
	"\",\"To\":\"" ID2 "\"}]}"
#define SERVICE                                                                \
	{                                                                      \
		"GET /services/web", 200,                                      \
			"{\"ID\":\"s1\",\"Spec\":{\"Name\":\"web\"}}", 0       \
	}

T(rebalance_shows_or_makes_moves)
{
	static const struct fake_answer answers[] = {
		SERVICE,
		{ "GET /nodes/" ID, 200, ONE, 0 },
		{ "GET /nodes/" ID2, 200, TWO, 0 },
		{ "POST /services/s1/rebalance?dry=true&dry-run=true", 200,
		  MOVES, 0 },
		{ "POST /services/s1/rebalance", 200, MOVES, 0 },
		END
	};
	static const struct fake_answer still[] = {
		SERVICE,
		{ "POST /services/s1/rebalance", 200, "{\"Moves\":[]}", 0 },
		END
	};
	static const struct fake_row rows[] = {
		{ "service rebalance --dry-run web", 0,
		  "TASK      FROM      TO\nweb.3     one       two\n", "" },
		{ "service rebalance -d web", 0, "web\n", "" },
	};
	static const struct fake_row nothing = { "service rebalance web", 0,
						 "web: nothing to move\n", "" };
	static const struct fake_row sent = {
		"service rebalance -d web", 0,
		"GET /services/web \nPOST /services/s1/rebalance \n", ""
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
	fake_rows(still, &nothing, 1);
	fake_sent(answers, &sent, 1);
}

/* ---- info ------------------------------------------------------------ */

T(info_matches_docker)
{
	static const struct fake_answer answers[] = {
		{ "GET /info", 200,
		  "{\"Swarm\":{\"NodeID\":\"" ID "\",\"NodeAddr\":\"10.0.0.1\","
		  "\"LocalNodeState\":\"active\",\"ControlAvailable\":true,"
		  "\"RemoteManagers\":[{\"Addr\":\"10.0.0.2:2377\"},{\"Addr\":"
		  "\"10.0.0.1:2377\"}],\"Nodes\":3,\"Managers\":2,\"Cluster\":"
		  "{\"ID\":\"c\",\"Spec\":" PLAIN
		  ",\"DefaultAddrPool\":[\"10.0.0.0/8\"],\"SubnetSize\":24,"
		  "\"DataPathPort\":4789}}}",
		  0 },
		END
	};
	static const char want[] =
		" Swarm: active\n  NodeID: " ID "\n  Is Manager: true\n"
		"  ClusterID: c\n  Managers: 2\n  Nodes: 3\n"
		"  Default Address Pool: 10.0.0.0/8  \n  SubnetSize: 24\n"
		"  Data Path Port: 4789\n  Orchestration:\n"
		"   Task History Retention Limit: 5\n  Raft:\n"
		"   Snapshot Interval: 10000\n"
		"   Number of Old Snapshots to Retain: 0\n"
		"   Heartbeat Tick: 0\n   Election Tick: 0\n  Dispatcher:\n"
		"   Heartbeat Period: 5 seconds\n  CA Configuration:\n"
		"   Expiry Duration: 3 months\n   Force Rotate: 0\n"
		"  Autolock Managers: false\n"
		"  Root Rotation In Progress: false\n"
		"  Node Address: 10.0.0.1\n  Manager Addresses:\n"
		"   10.0.0.1:2377\n   10.0.0.2:2377\n";
	struct fake f;

	EQ(fake_run(&f, answers, "info"), 0);
	OK(strstr(f.out, want) != NULL);
	fake_fini(&f);
}
