/* secret_test.c - the commands for secrets and configs: output, exit codes and
 * requests for given answers. */
#include <unistd.h>

#include "test/unit/net/cli/fake.h"

#define TIMES                                                                  \
	"\"CreatedAt\":\"2023-11-14T22:11:20Z\",\"UpdatedAt\":"                \
	"\"2023-11-14T22:13:15.5Z\""
#define DB                                                                     \
	"{\"ID\":\"iddb\",\"Version\":{\"Index\":7}," TIMES                    \
	",\"Spec\":{\"Name\":\"db\",\"Labels\":{\"a\":\"b\",\"c\":\"\"}}}"
#define CONF                                                                   \
	"{\"ID\":\"idconf\",\"Version\":{\"Index\":8}," TIMES                  \
	",\"Spec\":{\"Name\":\"conf\",\"Labels\":{},\"Data\":\"aGVsbG8=\"}}"

static const struct fake_answer answers[] = {
	{ "GET /secrets", 200,
	  "[{\"ID\":\"idx\"," TIMES
	  ",\"Spec\":{\"Name\":\"x10\",\"Labels\":{}}}"
	  "," DB "]",
	  0 },
	{ "GET /secrets/db", 200, DB, 0 },
	{ "GET /secrets/nope", 404, "{\"message\":\"secret nope not found\"}",
	  0 },
	{ "GET /configs", 200, "[" CONF "]", 0 },
	{ "GET /configs/conf", 200, CONF, 0 },
	{ "POST /secrets/create", 201, "{\"ID\":\"new\"}", 0 },
	{ "POST /configs/create", 201, "{\"ID\":\"new\"}", 0 },
	{ "POST /secrets/iddb/update?version=7", 200,
	  "{\"Services\":[\"api\",\"web\"]}", 0 },
	{ "POST /configs/idconf/update?version=8", 200, "{\"Services\":[]}",
	  0 },
	{ "DELETE /secrets/db", 204, "", 0 },
	{ "DELETE /secrets/nope", 404,
	  "{\"message\":\"secret nope not found\"}", 0 },
	{ NULL, 0, NULL, 0 },
};

T(output_matches_dockers)
{
	static const struct fake_row rows[] = {
		{ "secret ls", 0,
		  "ID        NAME      DRIVER    CREATED         UPDATED\n"
		  "iddb      db                  2 minutes ago   4 seconds "
		  "ago\n"
		  "idx       x10                 2 minutes ago   4 seconds "
		  "ago\n",
		  "" },
		{ "secret ls -q", 0, "iddb\nidx\n", "" },
		{ "config ls", 0,
		  "ID        NAME      CREATED         UPDATED\n"
		  "idconf    conf      2 minutes ago   4 seconds ago\n",
		  "" },
		{ "config ls --format json", 0,
		  "{\"CreatedAt\":\"2 minutes ago\",\"ID\":\"idconf\","
		  "\"Labels\":\"\",\"Name\":\"conf\",\"UpdatedAt\":"
		  "\"4 seconds ago\"}\n",
		  "" },
		{ "secret inspect --pretty db", 0,
		  "ID:              iddb\nName:              db\nLabels:\n"
		  " - a=b\n - c\nDriver:            \n"
		  "Created at:        2023-11-14 22:11:20 +0000 utc\n"
		  "Updated at:        2023-11-14 22:13:15.5 +0000 utc\n",
		  "" },
		{ "config inspect --pretty conf", 0,
		  "ID:\t\t\tidconf\nName:\t\t\tconf\n"
		  "Created at:            \t2023-11-14 22:11:20 +0000 utc\n"
		  "Updated at:            \t2023-11-14 22:13:15.5 +0000 utc\n"
		  "Data:\nhello\n",
		  "" },
		{ "secret inspect -f {{.Spec.Name}} db nope", 1, "db\n",
		  "Error response from daemon: secret nope not found\n" },
		{ "secret rm db nope", 1, "db\n",
		  "Error response from daemon: secret nope not found\n" },
		{ "secret create db", 1, "", "secret file is required\n" },
		{ "secret create db /dev/null", 1, "",
		  "error reading from /dev/null: data is empty\n" },
		{ "secret create --driver vault db", 1, "",
		  "--driver is not supported yet\n" },
		{ "secret update db", 1, "",
		  "nothing to change: specify the file with the new data, or "
		  "\"-\" for STDIN\n" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}

/* Runs a command with data on its standard input. */
static int
run_with(struct fake *f, const char *line, const char *data)
{
	int ends[2], rc;

	EQ(pipe(ends), 0);
	EQ(write(ends[1], data, strlen(data)), strlen(data));
	close(ends[1]);
	rc = fake_run_in(f, answers, line, ends[0]);
	close(ends[0]);
	return rc;
}

T(data_comes_from_a_file_or_stdin)
{
	static const struct {
		const char *line, *sent, *out;
	} rows[] = {
		{ "secret create -l a=b -l c db -",
		  "POST /secrets/create {\"Name\":\"db\",\"Labels\":{\"a\":"
		  "\"b\",\"c\":\"\"},\"Data\":\"aGVsbG8=\"}\n",
		  "new\n" },
		{ "config create --template-driver golang conf -",
		  "POST /configs/create {\"Name\":\"conf\",\"Labels\":{},"
		  "\"Data\":\"aGVsbG8=\",\"Templating\":{\"Name\":\"golang\"}}"
		  "\n",
		  "new\n" },
		{ "secret update --detach --label-rm a db -",
		  "GET /secrets/db \nPOST /secrets/iddb/update?version=7 "
		  "{\"Name\":\"db\",\"Labels\":{\"c\":\"\"},\"Data\":"
		  "\"aGVsbG8=\"}\n",
		  "db\nUpdating service api\nUpdating service web\n" },
		{ "config update --label-add x=y conf",
		  "GET /configs/conf \nPOST /configs/idconf/update?version=8 "
		  "{\"Name\":\"conf\",\"Labels\":{\"x\":\"y\"}}\n",
		  "conf\n" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct fake f;
		int rc = run_with(&f, rows[i].line, "hello");

		t_row(rows[i].line);
		EQ_STR(f.err, "");
		EQ_STR(buf_cstr(&f.sent), rows[i].sent);
		EQ_STR(f.out, rows[i].out);
		EQ(rc, 0);
		fake_fini(&f);
	}
}
