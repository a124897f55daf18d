/*
 * join_test.c - creating and joining a cluster: the requests and output of
 * "init" and "join", which match the docker client 28.2, and the daemon's flags
 * for both.
 */
#include <stdlib.h>
#include <unistd.h>

#include "net/cli/cluster/cluster.h"
#include "net/cli/daemon_flags.h"
#include "test/unit/net/cli/two_nodes.h"

/* ---- init, join ------------------------------------------------------ */

#define INIT(place, spec, port, force, lock, pools, size)                      \
	"POST /swarm/init {" place ",\"Spec\":" spec ",\"DataPathPort\":" port \
	",\"ForceNewCluster\":" force ",\"AutoLockManagers\":" lock            \
	",\"DefaultAddrPool\":[" pools "],\"SubnetSize\":" size "}\n"          \
	"GET /swarm \nGET /nodes/" ID " \nGET /info \n"
#define PLACE(listen, advertise, path, how)                                    \
	"\"ListenAddr\":\"" listen "\",\"AdvertiseAddr\":\"" advertise         \
	"\",\"DataPathAddr\":\"" path "\",\"Availability\":\"" how "\""
#define USUAL PLACE("0.0.0.0:2377", "", "", "active")

T(init_prints_how_to_join)
{
	static const struct fake_row rows[] = {
		{ "init", 0,
		  "Swarm initialized: current node (" ID
		  ") is now a manager.\n\n" JOIN(
			  "worker", "SWMTKN-1-w") "To add a manager to this "
						  "swarm, run 'swarm "
						  "join-token manager' and "
						  "follow the instructions.\n",
		  "" },
		{ "init --autolock", 0,
		  "Swarm initialized: current node (" ID
		  ") is now a manager.\n\n" JOIN(
			  "worker",
			  "SWMTKN-1-w") "To add a manager to this swarm, run "
					"'swarm join-token manager' and follow "
					"the instructions.\n" KEY_BLOCK,
		  "" },
		{ "init --availability zork", 1, "",
		  "invalid availability \"zork\", only active, pause and drain "
		  "are supported\n" },
	};
	static const struct fake_answer lost[] = {
		{ "POST /swarm/init", 400,
		  "{\"message\":\"could not choose an IP address to advertise "
		  "since this system has multiple addresses.\"}",
		  0 },
		END
	};
	static const struct fake_row no_address[] = {
		{ "init", 1, "",
		  "Error response from daemon: could not choose an IP address "
		  "to advertise since this system has multiple addresses - "
		  "specify one with --advertise-addr\n" },
	};

	fake_rows(open_swarm, rows, ARRAY_LEN(rows));
	fake_rows(lost, no_address, ARRAY_LEN(no_address));
}

T(rejoining_after_managers_moved_needs_no_token)
{
	static const struct fake_answer found[] = {
		{ "POST /swarm/join", 200, "", 0 }, END
	};
	static const struct fake_row rows[] = {
		{ "join --rejoin 10.9.0.1", 0,
		  "POST /swarm/join {\"RemoteAddrs\":[\"10.9.0.1\"],"
		  "\"Rejoin\":true}\n",
		  "" },
	};

	fake_sent(found, rows, ARRAY_LEN(rows));
}

T(join_warns_about_problems_of_the_node)
{
	static const struct fake_answer taken[] = {
		{ "POST /swarm/join", 200, "", 0 },
		{ "GET /info", 200,
		  "{\"Swarm\":{\"Error\":\"UDP port 7946 is in use\"}}", 0 },
		END
	};
	static const struct fake_row rows[] = {
		{ "join --token t m", 0,
		  "This node joined a swarm as a worker.\n",
		  "warning: UDP port 7946 is in use\n" },
	};

	fake_rows(taken, rows, ARRAY_LEN(rows));
}

T(init_sends_only_the_given_options)
{
	static const struct fake_row rows[] = {
		{ "init", 0,
		  INIT(USUAL, "{\"Name\":\"default\"}", "0", "false", "false",
		       "", "24"),
		  "" },
		{ "init --listen-addr eth0 --advertise-addr wlan0:99 "
		  "--data-path-addr 10.1.1.1 --availability DRAIN",
		  0,
		  INIT(PLACE("eth0:2377", "wlan0:99", "10.1.1.1", "drain"),
		       "{\"Name\":\"default\"}", "0", "false", "false", "",
		       "24"),
		  "" },
		{ "init --task-history-limit 0 --snapshot-interval 7 "
		  "--max-snapshots 2 --dispatcher-heartbeat 3s --cert-expiry "
		  "2h --autolock=false",
		  0,
		  INIT(USUAL,
		       "{\"Name\":\"default\",\"Orchestration\":{"
		       "\"TaskHistoryRetentionLimit\":0},\"Raft\":{"
		       "\"SnapshotInterval\":7,\"KeepOldSnapshots\":2},"
		       "\"Dispatcher\":{\"HeartbeatPeriod\":3000000000},"
		       "\"CAConfig\":{\"NodeCertExpiry\":7200000000000},"
		       "\"EncryptionConfig\":{\"AutoLockManagers\":false}}",
		       "0", "false", "false", "", "24"),
		  "" },
		{ "init --node-grace 90s", 0,
		  INIT(USUAL,
		       "{\"Name\":\"default\",\"Labels\":{"
		       "\"swarm.node-grace\":\"1m30s\"}}",
		       "0", "false", "false", "", "24"),
		  "" },
		{ "init --image-gc high=90%", 0,
		  INIT(USUAL,
		       "{\"Name\":\"default\",\"Labels\":{"
		       "\"swarm.image-gc\":\"high=90%\"}}",
		       "0", "false", "false", "", "24"),
		  "" },
		{ "init --force-new-cluster --data-path-port 7789 "
		  "--default-addr-pool 10.1.0.0/16,10.2.0.0/16 "
		  "--default-addr-pool fd00::/8 "
		  "--default-addr-pool-mask-length 26",
		  0,
		  INIT(USUAL, "{\"Name\":\"default\"}", "7789", "true", "false",
		       "\"10.1.0.0/16\",\"10.2.0.0/16\",\"fd00::/8\"", "26"),
		  "" },
	};

	fake_sent(open_swarm, rows, ARRAY_LEN(rows));
}

T(join_takes_its_token_from_three_places)
{
#define JOINED(place, token)                                                   \
	"POST /swarm/join {" place ",\"RemoteAddrs\":[\"m:2377\"],"            \
	"\"JoinToken\":\"" token "\"}\nGET /info \n"
	static const struct fake_row rows[] = {
		{ "join --token T1 m:2377", 0, JOINED(USUAL, "T1"), "" },
		{ "join m:2377 --token=T1 --listen-addr :5 --advertise-addr "
		  "eth1 --availability pause --data-path-addr eth2",
		  0, JOINED(PLACE("0.0.0.0:5", "eth1", "eth2", "pause"), "T1"),
		  "" },
		{ "join --token T1 --token-file x m:2377", 1, "",
		  "--token and --token-file cannot be used together\n" },
		{ "join --token-file /nowhere/token m:2377", 1, "",
		  "read the token: open /nowhere/token: No such file or "
		  "directory\n" },
		{ "join --token-file /dev/null m:2377", 1, "",
		  "there is no token in /dev/null\n" },
		{ "join m:2377", 1, "",
		  "no join token was given: run \"swarm join-token worker\" on "
		  "a manager, and pass the token with --token, --token-file or "
		  "$SWARM_TOKEN\n" },
	};
	struct fake f;
	int pipes[2];

	unsetenv("SWARM_TOKEN");
	fake_sent(open_swarm, rows, ARRAY_LEN(rows));
	setenv("SWARM_TOKEN", "T2", 1);
	EQ(fake_run(&f, open_swarm, "join m:2377"), 0);
	EQ_STR(buf_cstr(&f.sent), JOINED(USUAL, "T2"));
	EQ_STR(f.out, "This node joined a swarm as a manager.\n");
	OK(getenv("SWARM_TOKEN") == NULL);
	fake_fini(&f);
	OK(pipe(pipes) == 0 && write(pipes[1], " T3\r\nmore\n", 10) == 10);
	close(pipes[1]);
	EQ(fake_run_in(&f, open_swarm, "join --token-file - m:2377", pipes[0]),
	   0);
	EQ_STR(buf_cstr(&f.sent), JOINED(USUAL, "T3"));
	fake_fini(&f);
	close(pipes[0]);
}

T(a_token_is_found_in_a_saved_text)
{
	static const struct {
		const char *text;
		size_t len;
		const char *token; /* NULL: an error is expected */
	} rows[] = {
#define SAVED(text, token) { text, sizeof(text) - 1, token }
		SAVED("\xef\xbb\xbfSWMTKN-1-a\r\n", "SWMTKN-1-a"),
		SAVED("\xff\xfeS\0W\0M\0T\0K\0N\0-\0001\0-\0a\0\r\0\n\0",
		      "SWMTKN-1-a"),
		SAVED("# of the workers\n\"SWMTKN-1-a\"\n", "SWMTKN-1-a"),
		SAVED("swarm join --token SWMTKN-1-a 10.0.0.1:2377",
		      "SWMTKN-1-a"),
		SAVED("SWMTKN-1-a\nSWMTKN-1-b\n", NULL),
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct fake f;
		int pipes[2];

		T_ROW(rows[i].text);
		OK(pipe(pipes) == 0);
		OK(write(pipes[1], rows[i].text, rows[i].len) ==
		   (ssize_t)rows[i].len);
		close(pipes[1]);
		EQ(fake_run_in(&f, open_swarm, "join --token-file - m:2377",
			       pipes[0]),
		   rows[i].token == NULL);
		if (rows[i].token != NULL)
			OK(strstr(buf_cstr(&f.sent), rows[i].token) != NULL);
		else
			EQ_STR(f.err, "there is more than one token in -\n");
		fake_fini(&f);
		close(pipes[0]);
	}
}

T(join_prints_the_role)
{
	static const struct fake_answer answers[] = {
		{ "POST /swarm/join", 200, "", 0 },
		{ "GET /info", 200, "{\"Swarm\":{\"ControlAvailable\":false}}",
		  0 },
		END
	};
	static const struct fake_answer refused[] = {
		{ "POST /swarm/join", 503,
		  "{\"message\":\"This node is already part of a swarm. Use "
		  "\\\"docker swarm leave\\\", docker node ls, dockerd\"}",
		  0 },
		END
	};
	static const struct fake_row row = {
		"join --token T m", 0,
		"This node joined a swarm as a worker.\n", ""
	};
	static const struct fake_row no = {
		"join --token T m", 1, "",
		"Error response from daemon: This node is already part of a "
		"swarm. Use \"swarm leave\", swarm node ls, dockerd\n"
	};

	fake_rows(answers, &row, 1);
	fake_rows(refused, &no, 1);
}

T(a_token_does_not_stay_in_argv)
{
	char w0[] = "swarm", w1[] = "join", w2[] = "--token", w3[] = "SECRET",
	     w4[] = "m:2377", w5[] = "--token=SECRET";
	char *argv[] = { w0, w1, w2, w3, w4, NULL };
	char *glued[] = { w0, w1, w5, w4, NULL };
	const char *message;
	struct parsed p;
	struct arena a;

	arena_init(&a);
	EQ(command_parse(5, argv, &a, &p, &message), 0);
	EQ_STR(flag_str(&p, "token"), "SECRET");
	EQ_STR(w3, "******");
	EQ(command_parse(4, glued, &a, &p, &message), 0);
	EQ_STR(flag_str(&p, "token"), "SECRET");
	EQ_STR(w5, "--token=******");
	arena_fini(&a);
}

T(missing_parts_of_addresses_get_defaults)
{
	static const struct {
		const char *given, *want;
	} rows[] = {
		{ "eth0", "eth0:2377" },
		{ ":5", "0.0.0.0:5" },
		{ ":", "0.0.0.0:2377" },
		{ "1.2.3.4", "1.2.3.4:2377" },
		{ "name:9", "name:9" },
		{ "[::1]:3", "[::1]:3" },
		{ "::1", "[::1]:2377" },
		{ "[::1]", "[::1]:2377" },
		{ "tcp://1.2.3.4:5", "1.2.3.4:5" },
	};
	struct arena a;
	struct err e;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].given);
		EQ(node_addr_check(rows[i].given, &e), 0);
		EQ_STR(text_to_node_addr(rows[i].given, &a), rows[i].want);
	}
	arena_fini(&a);
}

/* ---- the daemon's flags ---------------------------------------------- */

static int
daemon_flags(const char *line, struct arena *a, struct daemon_options *ret)
{
	char *argv[16], *at = arena_strdup(a, line);
	int argc = 0;

	while (at != NULL && argc < 16) {
		char *blank = strchr(at, ' ');

		if (blank != NULL)
			*blank++ = '\0';
		argv[argc++] = at;
		at = blank;
	}
	*ret = (struct daemon_options){ 0 };
	return daemon_flags_read(argc, argv, a, ret);
}

T(daemon_flags_give_the_first_request)
{
	struct daemon_options o;
	struct arena a;

	unsetenv("SWARM_TOKEN");
	arena_init(&a);
	EQ(daemon_flags("daemon", &a, &o), -1);
	OK(o.first == NULL && !o.force_new_cluster);
	EQ(daemon_flags("daemon --init --advertise-addr eth0 --listen-addr :9",
			&a, &o),
	   -1);
	OK(o.first != NULL && o.first->op == OP_SWARM_INIT);
	EQ_STR(o.first->body,
	       "{" PLACE("0.0.0.0:9", "eth0", "",
			 "active") ",\"Spec\":{\"Name\":\"default\"}}");
	EQ(o.first->body_len, strlen(o.first->body));
	EQ(daemon_flags("daemon --join m1 --join m2:9 --token T", &a, &o), -1);
	OK(o.first != NULL && o.first->op == OP_SWARM_JOIN);
	EQ_STR(o.first->body, "{" USUAL ",\"RemoteAddrs\":[\"m1\",\"m2:9\"],"
			      "\"JoinToken\":\"T\"}");
	setenv("SWARM_TOKEN", "E", 1);
	EQ(daemon_flags("daemon --join m --force-new-cluster", &a, &o), -1);
	OK(strstr(o.first->body, "\"JoinToken\":\"E\"") != NULL);
	OK(o.force_new_cluster);
	/* The node may have joined already, and the file may be deleted. */
	EQ(daemon_flags("daemon --join m --token-file /nowhere/t", &a, &o), -1);
	OK(strstr(o.first->body, "\"JoinToken\":\"\"") != NULL);
	arena_fini(&a);
}

T(conflicting_daemon_flags_are_refused)
{
	static const char *const lines[] = {
		"daemon --init --join m --token T",
		"daemon --token T",
		"daemon --token-file T",
		"daemon --join m --token T --token-file F",
		"daemon --advertise-addr eth0",
		"daemon --listen-addr :1",
		"daemon --init --listen-addr :x",
	};
	struct daemon_options o;
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
		T_ROW(lines[i]);
		EQ(daemon_flags(lines[i], &a, &o), CLI_USAGE);
	}
	arena_fini(&a);
}
