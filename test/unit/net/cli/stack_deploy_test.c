/* stack_deploy_test.c - swarm stack deploy and diff: what they ask the daemon,
 * what they print, and when waiting ends. */
#include <stdlib.h>
#include <unistd.h>

#include "net/cli/stack/stack.h"
#include "test/unit/net/cli/fake.h"

#define LABEL "com.docker.stack.namespace"
#define OF(name) "%22" LABEL "%3D" name "%22%3Atrue%7D"
#define OF_SHOP OF("shop")
#define SERVICES_OF(name)                                                      \
	"GET /services?filters=%7B%22label%22%3A%7B" OF(name) "%7D"
#define SERVICES SERVICES_OF("shop")
#define TASKS                                                                  \
	"GET /tasks?filters=%7B%22_up-to-date%22%3A%7B%22true%22%3Atrue%7D%"   \
	"2C%22label%22%3A%7B" OF_SHOP "%7D"
#define PINNED "nginx:1.25@sha256:" DIGITS DIGITS DIGITS DIGITS
#define DIGITS "0123456789abcdef"

#define ASKED "?current=true&service=shop_web&stack=shop"

static const char file[] = "services:\n"
			   "  web:\n"
			   "    image: nginx:1.25\n"
			   "  admin:\n"
			   "    image: nginx:1.25\n";

/* Runs a command with the file as its standard input. */
static int
run(struct fake *f, const struct fake_answer *answers, const char *line)
{
	int fds[2], rc;

	EQ(pipe(fds), 0);
	EQ(write(fds[1], file, strlen(file)), strlen(file));
	close(fds[1]);
	rc = fake_run_in(f, answers, line, fds[0]);
	close(fds[0]);
	return rc;
}

#define CHANGES                                                                \
	"{\"Changes\":["                                                       \
	"{\"Type\":\"network\",\"Name\":\"shop_default\",\"ID\":\"n\","        \
	"\"Action\":\"create\"},"                                              \
	"{\"Type\":\"service\",\"Name\":\"shop_web\",\"ID\":\"w\",\"Action\":" \
	"\"update\",\"Fields\":[{\"Path\":\"Labels.a\",\"From\":\"\",\"To\":"  \
	"\"b\"},{\"Path\":\"TaskTemplate.ContainerSpec.Image\",\"From\":"      \
	"\"nginx:1.24\",\"To\":\"nginx:1.25\"}],\"Tasks\":3,"                  \
	"\"Replaced\":[\"shop_web.1\",\"shop_web.2\"]},"                       \
	"{\"Type\":\"service\",\"Name\":\"shop_admin\",\"ID\":\"a\","          \
	"\"Action\":\"unchanged\"},"                                           \
	"{\"Type\":\"service\",\"Name\":\"shop_old\",\"ID\":\"o\",\"Action\":" \
	"\"remove\",\"Tasks\":1}],\"Warnings\":[\"careful\"]}"

static const struct fake_answer answers[] = {
	{ SERVICES, 200, "[]", 0 },
	{ "GET /distribution/nginx:1.25/json" ASKED, 200,
	  "{\"Descriptor\":{\"digest\":\"sha256:" DIGITS DIGITS DIGITS DIGITS
	  "\"},\"Platforms\":[]}",
	  0 },
	{ "POST /stacks/shop/deploy", 200, CHANGES, 0 },
	{ "POST /stacks/shop/deploy?prune=true", 200, "{\"Changes\":[]}", 0 },
	{ "POST /stacks/shop/deploy?dry=true&dry-run=true", 200, CHANGES, 0 },
	{ "POST /stacks/shop/deploy?dry=true&dry-run=true&prune=true", 200,
	  "{\"Changes\":[{\"Type\":\"service\",\"Name\":\"shop_web\",\"Action\""
	  ":\"unchanged\"}]}",
	  0 },
	{ SERVICES_OF("quiet"), 200, "[]", 0 },
	{ "POST /stacks/quiet/deploy?dry=true&dry-run=true", 200,
	  "{\"Changes\":[{\"Type\":\"config\",\"Name\":\"quiet_conf\","
	  "\"Action\":\"update\",\"Fields\":[{\"Path\":\"Data\",\"From\":"
	  "\"6 bytes\",\"To\":\"6 bytes\"}]},"
	  "{\"Type\":\"service\",\"Name\":\"quiet_web\",\"Action\":\"update\","
	  "\"Fields\":[{\"Path\":\"Labels.a\",\"From\":\"b\",\"To\":\"\"}]}]}",
	  0 },
	{ SERVICES_OF("full"), 200, "[]", 0 },
	{ "POST /stacks/full/deploy", 409,
	  "{\"message\":\"service full_admin: port 80 is taken\","
	  "\"Problems\":[{\"Type\":\"service\",\"Name\":\"full_admin\","
	  "\"Reason\":\"port 80 is taken\"}]}",
	  0 },
	{ "POST /stacks/new/deploy", 500, "{\"message\":\"no leader\"}", 0 },
	{ NULL, 0, NULL, 0 },
};

T(deploy_and_diff_say_what_changes)
{
	static const struct fake_row rows[] = {
		{ "stack deploy -d -c - shop", 0,
		  "Creating network shop_default\n"
		  "Updating service shop_web (id: w)\n"
		  "Removing service shop_old\n",
		  "careful\n" },
		{ "stack diff -c - shop", 2,
		  "shop_default: the network is created\n"
		  "shop_web: deploy.labels.a: set\n"
		  "shop_web: image: nginx:1.24 -> "
		  "nginx:1.25\n"
		  "shop_web: 3 tasks are replaced: shop_web.1, shop_web.2, "
		  "...\n"
		  "shop_old: the service is removed: 1 task is stopped\n",
		  "careful\n" },
		{ "stack deploy --dry-run -c - --format "
		  "{{range~.Changes}}{{.Name}}={{.Action}}~{{end}} shop",
		  2,
		  "shop_default=create shop_web=update shop_admin=unchanged "
		  "shop_old=remove \n",
		  "careful\n" },
		{ "stack diff -c - --format "
		  "{{range~.Changes}}{{range~.Fields}}{{.Path}}~{{end}}{{end}}"
		  "{{len~.Warnings}} shop",
		  2, "Labels.a TaskTemplate.ContainerSpec.Image 1\n",
		  "careful\n" },
		{ "stack diff -c - --prune shop", 0, "", "No changes.\n" },
		{ "stack diff -c - quiet", 2,
		  "quiet_conf: Data: 6 bytes (the contents differ)\n"
		  "quiet_web: deploy.labels.a: no longer set\n"
		  "quiet_web: no task is replaced\n",
		  "" },
		{ "stack deploy shop.yml", 1, "",
		  "shop.yml is not a stack name: use -c shop.yml STACK\n" },
		{ "stack deploy -c - full", 1, "",
		  "standard input:4: services.admin: port 80 is taken\n" },
		{ "stack diff -c - --format {{ shop", 64, "", NULL },
		{ "stack diff -c /nowhere/x.yml shop", 1, "", NULL },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct fake f;

		T_ROW(rows[i].line);
		EQ(run(&f, answers, rows[i].line), rows[i].code);
		EQ_STR(f.out, rows[i].out);
		if (rows[i].err != NULL)
			EQ_STR(f.err, rows[i].err);
		else
			OK(f.err_len > 0);
		fake_fini(&f);
	}
}

T(each_image_is_looked_up_once)
{
	struct fake f;

	EQ(run(&f, answers, "stack diff -c - shop"), 2);
	EQ(fake_count(&f, "GET /distribution/nginx:1.25/json" ASKED), 1);
	OK(strstr(buf_cstr(&f.sent), PINNED) != NULL);
	fake_fini(&f);
	EQ(run(&f, answers, "stack diff -c - --resolve-image never shop"), 2);
	EQ(fake_count(&f, "GET /distribution/nginx:1.25/json" ASKED), 0);
	OK(strstr(buf_cstr(&f.sent), "@sha256") == NULL);
	fake_fini(&f);
}

/* Otherwise a registry's failure would restart all tasks. */
T(services_keep_their_version_if_the_registry_fails)
{
	static const struct fake_answer silent[] = {
		{ SERVICES, 200,
		  "[{\"Spec\":{\"Name\":\"shop_web\",\"Labels\":{"
		  "\"com.docker.stack.image\":\"nginx:1.25\"},\"TaskTemplate\":"
		  "{\"ContainerSpec\":{\"Image\":\"" PINNED "\"}}}}]",
		  0 },
		{ "GET "
		  "/distribution/nginx:1.25/json?current=true"
		  "&expected=sha256%3A" DIGITS DIGITS DIGITS DIGITS
		  "&service=shop_web&stack=shop",
		  503, "{\"message\":\"no route\"}", 0 },
		{ "POST /stacks/shop/deploy?dry=true&dry-run=true", 200,
		  CHANGES, 0 },
		{ NULL, 0, NULL, 0 },
	};
	struct fake f;

	EQ(run(&f, silent, "stack diff -c - shop"), 2);
	OK(strstr(buf_cstr(&f.sent), "\"Image\":\"" PINNED) != NULL);
	OK(strstr(f.err, "no route") != NULL);
	fake_fini(&f);
}

/* ---- waiting --------------------------------------------------------- */

static int64_t
clock_that_leaps(struct cli *cli)
{
	static int64_t now = FAKE_NOW;

	(void)cli;
	return now += 50 * NS_PER_S;
}

#define SERVICE(id, more)                                                      \
	"{\"ID\":\"" id "\",\"Spec\":{\"Name\":\"shop_" id                     \
	"\",\"UpdateConfig\":{\"Monitor\":1}" more "}"
#define TASK(id, state, desired, more)                                         \
	"{\"ID\":\"t" id "\",\"ServiceID\":\"" id "\",\"Slot\":1,\"Status\":{" \
	"\"State\":\"" state "\"" more "},\"DesiredState\":\"" desired "\"}"
#define FAILURE "paused due to failure or early termination of task "
#define WEB_RUNS TASK("web", "running", "running", "")

static const struct {
	const char *name;
	enum stack_action action;
	const char *services, *tasks[2];
	int code;
	const char *out, *err;
} waits[] = {
	{ "both run",
	  STACK_CREATE,
	  "[" SERVICE("web", "}") "," SERVICE("db", "}") "]",
	  { "[" WEB_RUNS "]",
	    "[" WEB_RUNS "," TASK("db", "running", "running", "") "]" },
	  0,
	  "shop_web: 1/1 converged\nshop_db: 1/1 converged\n",
	  "" },
	{ "the second fails",
	  STACK_CREATE,
	  "[" SERVICE("web", "}") "," SERVICE("db", "}") "]",
	  { "[" WEB_RUNS "]",
	    "[" WEB_RUNS
	    "," TASK("db", "failed", "shutdown",
		     ",\"ContainerStatus\":{\"ExitCode\":3}") "]" },
	  1,
	  "shop_web: 1/1 converged\n",
	  "shop_db.1 exited with status 3, and its restart policy does not "
	  "replace it; see: swarm service logs shop_db\n" },
	{ "an update was rolled back",
	  STACK_CREATE,
	  "[" SERVICE("web",
		      "},\"UpdateStatus\":{\"State\":\"rollback_completed\","
		      "\"Message\":\"too bad\"}") "," SERVICE("db", "}") "]",
	  { "[" WEB_RUNS "]", "[" WEB_RUNS "]" },
	  1,
	  "",
	  "shop_web: service update failed: too bad\n" },
	{ "an update was paused by a task",
	  STACK_CREATE,
	  "[" SERVICE(
		  "web",
		  "},\"UpdateStatus\":{\"State\":\"paused\",\"Message\":"
		  "\"update " FAILURE
		  "tweb: task: non-zero exit (3)\",\"FailedTask\":\"tweb\","
		  "\"Failure\":\"task: non-zero exit (3)\"}") "," SERVICE("db",
									  "}") "]",
	  { "[" WEB_RUNS "]", "[" WEB_RUNS "]" },
	  1,
	  "",
	  "shop_web: the update is paused, because shop_web.1 failed: non-zero "
	  "exit (3); see: swarm service logs shop_web\n" },
	{ "an update was undone because of a task",
	  STACK_CREATE,
	  "[" SERVICE("web",
		      "},\"UpdateStatus\":{\"State\":\"rollback_completed\","
		      "\"Message\":\"update " FAILURE
		      "0123456789abcdef: No such "
		      "image: a\",\"FailedTask\":\"0123456789abcdef\","
		      "\"Failure\":\"No such image: a\"}") "," SERVICE("db",
								       "}") "]",
	  { "[" WEB_RUNS "]", "[" WEB_RUNS "]" },
	  1,
	  "",
	  "shop_web: the update was rolled back, because task 0123456789ab "
	  "failed: No such image: a; see: swarm service ps shop_web\n" },
	{ "an earlier update was rolled back",
	  STACK_UNCHANGED,
	  "[" SERVICE("web",
		      "},\"UpdateStatus\":{\"State\":\"rollback_completed\","
		      "\"Message\":\"too bad\"}") "," SERVICE("db", "}") "]",
	  { "[" WEB_RUNS "," TASK("db", "running", "running", "") "]", "[]" },
	  0,
	  "shop_web: 1/1 converged\nshop_db: 1/1 converged\n",
	  "" },
	{ "a service is gone",
	  STACK_CREATE,
	  "[" SERVICE("web", "}") "]",
	  { "[" WEB_RUNS "]", "[" WEB_RUNS "]" },
	  1,
	  "",
	  "shop_db: the service was removed\n" },
};

static int
wait_in(struct fake *f, enum stack_action action, const char *flag)
{
	struct stack_change both[] = {
		{ .type = "service",
		  .name = "shop_web",
		  .id = "web",
		  .action = action },
		{ .type = "service",
		  .name = "shop_db",
		  .id = "db",
		  .action = action },
	};
	struct stack_answer answer = { .changes = { both, 2 } };
	char words[2][20] = { "stack", "deploy" };
	char *argv[] = { NULL, words[0], words[1], (char *)(uintptr_t)flag };
	struct stack_options o;
	struct parsed p;
	const char *message;

	EQ(command_parse(flag != NULL ? 4 : 3, argv, &f->cli.arena, &p,
			 &message),
	   0);
	o = stack_options_of(&p);
	stack_options_read_wait(&o, &p);
	o.format = flag_text(&p, "format");
	return stack_wait(&f->cli, &o, "shop", &answer, AFTER_DEPLOYMENT);
}

T(waiting_ends_with_the_first_failure)
{
	for (size_t i = 0; i < ARRAY_LEN(waits); i++) {
		const struct fake_answer table[] = {
			{ SERVICES, 200, waits[i].services, 0 },
			{ TASKS, 200, waits[i].tasks[0], 0 },
			{ TASKS, 200, waits[i].tasks[1], 0 },
			{ NULL, 0, NULL, 0 },
		};
		struct fake f;

		T_ROW(waits[i].name);
		EQ(fake_run(&f, table, "version"), 1);
		free(f.out);
		free(f.err);
		f.cli.out = open_memstream(&f.out, &f.out_len);
		f.cli.err = open_memstream(&f.err, &f.err_len);
		f.cli.clock_ns = clock_that_leaps;
		EQ(wait_in(&f, waits[i].action, NULL), waits[i].code);
		fclose(f.cli.out);
		fclose(f.cli.err);
		EQ_STR(f.err, waits[i].err);
		EQ_STR(f.out, waits[i].out);
		fake_fini(&f);
	}
}

T(a_timeout_names_the_service_that_is_late)
{
	static const struct fake_answer late[] = {
		{ SERVICES, 200,
		  "[" SERVICE("web", "}") "," SERVICE("db", "}") "]", 0 },
		{ TASKS, 200,
		  "[" WEB_RUNS "," TASK("db", "preparing", "running", "") "]",
		  0 },
		{ NULL, 0, NULL, 0 },
	};
	struct fake f;

	EQ(fake_run(&f, late, "version"), 1);
	free(f.err);
	f.cli.out = stdout;
	f.cli.err = open_memstream(&f.err, &f.err_len);
	f.cli.clock_ns = clock_that_leaps;
	EQ(wait_in(&f, STACK_CREATE, "--timeout=2m"), 1);
	fclose(f.cli.err);
	EQ_STR(f.err, "the stack is not ready after 120 seconds: "
		      "shop_db: 0/1 waiting for tasks to run\n");
	fake_fini(&f);
}

T(logs_name_the_project_that_is_not_deployed)
{
	struct fake f;

	EQ(setenv("COMPOSE_FILE", "-", 1), 0);
	EQ(setenv("COMPOSE_PROJECT_NAME", "shop", 1), 0);
	EQ(run(&f, answers, "stack logs"), 1);
	OK(str_starts(f.err, "nothing found in stack: shop;"));
	fake_fini(&f);
	EQ(unsetenv("COMPOSE_FILE"), 0);
	EQ(unsetenv("COMPOSE_PROJECT_NAME"), 0);
}
