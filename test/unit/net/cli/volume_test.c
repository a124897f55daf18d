/* volume_test.c - the commands that move data: what they print, and when they
 * fail. */
#include "test/unit/net/cli/fake.h"

#define MOVE(phase, more)                                                      \
	"\"Move\":{\"Phase\":\"" phase "\",\"From\":\"a\",\"To\":\"b\","       \
	"\"Volumes\":[\"db\"]" more "}"
#define ROW(node, more)                                                        \
	"{\"Name\":\"db\",\"Driver\":\"local\",\"Kind\":\"plain\",\"Node\":"   \
	"\"" node "\",\"NodeID\":\"id-" node "\"" more "}"
#define USED ",\"State\":\"used\",\"Services\":[\"x\",\"y\"],\"Size\":2500"
#define LEFT(state)                                                            \
	",\"State\":\"" state "\",\"Epoch\":2,"                                \
	"\"LeftAt\":\"2023-11-14T20:13:20Z\""

static const struct fake_answer answers[] = {
	{ "GET /info", 200, "{\"Swarm\":{\"NodeID\":\"id-self\"}}", 0 },
	{ "GET /nodes/b", 200, "{\"ID\":\"id-b\",\"Spec\":{}}", 0 },
	{ "GET /nodes/c", 200, "{\"ID\":\"id-c\",\"Spec\":{}}", 0 },
	{ "GET /swarm/volumes", 200,
	  "{\"Volumes\":[" ROW("b", USED) "],\"Former\":[" ROW(
		  "a", LEFT("former")) "," ROW("c", LEFT("superseded")) "]}",
	  0 },
	{ "GET /swarm/volumes?name=db", 200,
	  "{\"Volumes\":[" ROW("b", USED) "," ROW("c",
						  ",\"State\":\"away\"") "]}",
	  0 },
	{ "DELETE /volumes/db?report=true", 404,
	  "{\"message\":\"no such volume\"}", 0 },
	{ "DELETE /volumes/db?force=true&report=true", 204, "", 0 },
	{ "DELETE /swarm/volumes/db?node=id-b&report=true", 204, "", 0 },

	{ "POST /swarm/volumes/move?name=db&to=b", 200, "{\"Move\":\"1\"}", 0 },
	{ "GET /swarm/moves/1", 200,
	  "{" MOVE("copying", ",\"Done\":1000,\"Total\":3000") "}", 0 },
	{ "GET /swarm/moves/1", 503, "{\"message\":\"no leader\"}", 0 },
	{ "GET /swarm/moves/1", 200, "{" MOVE("stopping", "") "}", 0 },
	{ "GET /swarm/moves/1", 200,
	  "{" MOVE("done", "") ",\"Steps\":[{\"Name\":\"x.1\",\"State\":"
			       "\"busy\",\"Text\":\"starts\\u001b on b\"}]}",
	  0 },
	{ "GET /swarm/moves/1", 200, "{" MOVE("done", "") "}", 0 },
	{ "POST /swarm/volumes/move?name=db&to=c", 200, "{\"Move\":\"2\"}", 0 },
	{ "GET /swarm/moves/2", 200,
	  "{" MOVE("failed", ",\"Err\":\"node b went down\"") "}", 0 },

	{ "POST /nodes/id-b/update?version=0&keepVolumes=true", 500,
	  "{\"message\":\"update out of sequence\"}", 0 },
	{ "POST /nodes/id-b/update?version=0&keepVolumes=true", 200, "", 0 },
	{ "GET /nodes/id-b/drain", 200,
	  "{\"Steps\":[{\"Name\":\"volume db\",\"State\":\"stays\",\"Text\":"
	  "\"stays\"}]}",
	  0 },
	{ 0 },
};

T(a_move_and_a_drain_say_how_they_end)
{
	static const struct fake_row rows[] = {
		{ "volume move db b", 0,
		  "volume db: copying to b, pass 1: 1kB of 3kB\n"
		  "volume db: stopping the tasks, and copying the remaining "
		  "changes to b\n"
		  "x.1: starts on b\n"
		  "volume db: moved from a to b\n",
		  "" },
		{ "volume move -d db b", 0, "db\n", "" },
		{ "volume move db c", 1, "",
		  "cannot move volume db to b: node b went down; the data is "
		  "still on a\n" },
		{ "volume move db", 1, "",
		  "specify the destination node: swarm volume move VOLUME "
		  "NODE\n" },
		{ "node drain --keep-volumes b", 0,
		  "volume db: stays\nnode b is drained\n", "" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}

T(a_name_that_several_nodes_have_is_not_guessed)
{
	static const struct fake_row rows[] = {
		{ "volume rm db", 1, "",
		  "volume db exists on b, c: choose one with --on\n" },
		{ "volume rm -f db", 0, "db\n", "" },
		{ "volume rm --on b db", 0, "db\n", "" },
		{ "volume rm --on c db", 1, "",
		  "volume db is on node c, which is down: start it, or abandon "
		  "the data with \"swarm volume abandon db --on c\"\n" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}

T(a_removal_names_the_nodes_that_still_have_the_name)
{
	static const struct fake_answer everywhere[] = {
		{ "GET /info", 200, "{\"Swarm\":{\"NodeID\":\"id-a\"}}", 0 },
		{ "DELETE /volumes/db?report=true", 204, "", 0 },
		{ "GET /swarm/volumes?name=db", 200,
		  "{\"Volumes\":[" ROW("a", "") "," ROW("b\\u202e\\u2067",
							"") "]}",
		  0 },
		{ 0 },
	};
	static const struct fake_row rows[] = {
		{ "volume rm db", 0, "db\n",
		  "The volume db still exists on b: to remove it there, pass "
		  "--on NODE.\n" },
	};

	fake_rows(everywhere, rows, ARRAY_LEN(rows));
}

T(the_list_has_the_copies_that_wait_for_a_decision)
{
	static const struct fake_row rows[] = {
		{ "volume ls", 0,
		  "DRIVER    VOLUME NAME   NODE      SIZE      STATUS\n"
		  "local     db            b         2.5kB     used by x, y\n"
		  "local     db            a         N/A       former copy of "
		  "epoch 2, left 2 hours ago\n",
		  "" },
		{ "volume ls --format {{.Node}}", 0, "b\n", "" },
		{ "volume ls -a --format {{.Node}}:{{.State}}", 0,
		  "b:used\na:former\nc:superseded\n", "" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}
