/* meaning_test.c - whole projects: which files are found, the stack's name, the
 * meaning, and what each meaning makes of the keys where they differ. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/compose.h"
#include "test/t.h"

#define FOLDER "/srv/My Shop"
#define WEB "services:\n  web:\n    image: nginx\n    "
#define COMPOSE MEANING_KEY ": compose\n"
#define STACK MEANING_KEY ": stack\n"
#define IS_COMPOSE "\"" STACK_MEANING_LABEL "\":\"compose\""

struct file {
	const char *path, *text;
};

struct row {
	const char *name;
	struct file files[4];
	/* Parts of the notices, the stack's JSON or the message. A part that
	 * begins with "!" must be absent. */
	const char *want[3];
	uint32_t named; /* how many of the files -c names */
	/* The stack "old" runs with this meaning; its service is "old_web". */
	enum meaning deployed;
};

static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	const struct row *r = ctx;

	(void)a;
	for (size_t i = 0; i < ARRAY_LEN(r->files); i++)
		if (str_eq(r->files[i].path, path)) {
			*ret = (struct bytes){
				(const uint8_t *)r->files[i].text,
				strlen(r->files[i].text)
			};
			return 0;
		}
	return err_set(e, -ENOENT, "No such file or directory");
}

static struct service_list
deployed(void *ctx, const char *stack, struct arena *a)
{
	const struct row *r = ctx;
	struct service *s = arena_alloc(a, sizeof(*s));

	s->spec.name = "old_web";
	if (r->deployed == MEANING_COMPOSE)
		s->spec.labels = kvs_with(&s->spec.labels, a,
					  STACK_MEANING_LABEL, "compose");
	return (struct service_list){ s, r->deployed != 0 &&
						 str_eq(stack, "old") };
}

static int
by_name(const void *x, const void *y)
{
	const struct stack_service *a = x, *b = y;

	return strcmp(a->spec.name, b->spec.name);
}

/* Appends the notices to said, and the stack or the message to made. Returns
 * the files as stack config prints them, or NULL. */
static const char *
deploy(const struct row *r, struct arena *a, struct buf *said, struct buf *made)
{
	const char *paths[] = { r->files[0].path, r->files[1].path };
	owned(buf_fini) struct buf printed = { 0 };
	struct compose_project project = { 0 };
	struct compose_input in = { .files = paths,
				    .file_count = r->named,
				    .folder = FOLDER,
				    .read = read_file,
				    .deployed = deployed,
				    .ctx = (void *)(uintptr_t)r,
				    .project = &project };
	struct strings notices = { 0 };
	struct stack stack;
	struct doc *d;
	struct err e;
	int rc = 0;

	in.env = kvs_with(&in.env, a, "CLIENT", "1");
	if (r->named == 0)
		rc = compose_find(&in, a, &notices, &e);
	if (rc == 0)
		rc = compose_load(&in, a, &d, &notices, &e);
	if (rc == 0)
		rc = compose_convert(&in, d, a, &stack, &notices, &e);
	for (uint32_t i = 0; i < notices.count; i++)
		buf_printf(said, "%s\n", notices.v[i]);
	buf_puts(said, str_or(meaning_notice(&project.reading, a), ""));
	if (rc < 0) {
		buf_puts(made, e.msg);
		return NULL;
	}
	qsort(stack.services.v, stack.services.count, sizeof(*stack.services.v),
	      by_name);
	model_json_write(&stack_type, &stack, made);
	compose_detach(&in, d, a);
	compose_print(d, &printed);
	return arena_strdup(a, buf_cstr(&printed));
}

/* What stack config prints for a Compose file gives the same stack again. */
static void
check_again(const char *printed, const char *want, struct arena *a)
{
	const struct row again = { .files = { { "-", printed } }, .named = 1 };
	owned(buf_fini) struct buf said = { 0 }, made = { 0 };

	(void)deploy(&again, a, &said, &made);
	EQ_STR(buf_cstr(&made), want);
}

static void
check_row(const struct row *r)
{
	owned(buf_fini) struct buf said = { 0 }, made = { 0 };
	owned(arena_fini) struct arena a = { 0 };
	const char *printed = deploy(r, &a, &said, &made);

	buf_puts(&said, buf_cstr(&made));
	for (size_t i = 0; i < ARRAY_LEN(r->want) && r->want[i] != NULL; i++) {
		bool absent = r->want[i][0] == '!';

		if ((strstr(buf_cstr(&said), r->want[i] + absent) == NULL) !=
		    absent)
			EQ_STR(buf_cstr(&said), r->want[i]);
	}
	if (strstr(buf_cstr(&made), IS_COMPOSE) != NULL && r->deployed == 0)
		check_again(printed, buf_cstr(&made), &a);
}

#define CHECK_ROWS(rows)                                                       \
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {                         \
		T_ROW((rows)[i].name);                                         \
		check_row(&(rows)[i]);                                         \
	}
#define ROW(name_, named_, deployed_, files_, ...)                             \
	{                                                                      \
		name_, LIST files_, { __VA_ARGS__ }, named_, deployed_         \
	}
#define LIST(...)                                                              \
	{                                                                      \
		__VA_ARGS__                                                    \
	}
/* A project with one file, which -c names. */
#define ONE(name, path, text, ...)                                             \
	ROW(name, 1, 0, ({ path, text }), __VA_ARGS__)

/* clang-format off */
T(one_rule_chooses_the_meaning)
{
	static const struct row rows[] = {
		ONE("by its name", "docker-compose.yml", WEB, IS_COMPOSE,
		    "docker-compose.yml:2: services.web: the file is "
		    "interpreted as \"docker compose\" would, because of its "
		    "name. This affects restarts"),
		ONE("despite labels below deploy", "compose.yml",
		    WEB "restart: always\n    command: \"a #b\"\n    deploy: {labels: [swarm.backup=off]}",
		    IS_COMPOSE, "!Warning",
			    "This affects \"#\" in a command"),
		ONE("not by its folder", "compose/a.yml", WEB, "!" IS_COMPOSE, "!is read as"),
		ONE("by a key", "a.yml", WEB "restart: always", IS_COMPOSE, "!is read as"),
		ONE("not with version 3", "a.yml", "version: \"3.8\"\n" WEB "restart: no",
		    "!" IS_COMPOSE, "because of its \"version\""),
		ONE("but the name counts", "compose.yml", "version: \"3.8\"\n" WEB, IS_COMPOSE),
		ONE("limits are no sign", "compose.yml",
		    WEB "deploy: {replicas: 2, resources: {limits: {cpus: 1}}}", IS_COMPOSE),
		ONE("a key of Swarm wins", "compose.yml",
		    WEB "restart: \"no\"\n    deploy: {update_config: {delay: 1s}}", "!" IS_COMPOSE,
		    "\"docker stack deploy\" would, because of "
		    "\"update_config\" at compose.yml:5"),
		ONE("the notice names what differs for running services", "compose.yml",
		    WEB "restart: always\n    volumes: [/data]\n    deploy: {update_config: {delay: 1s}}",
		    "This affects anonymous volumes:"),
		ONE("but not what protection makes equal", "compose.yml",
		    "x-protect: true\n" WEB "restart: always\n    volumes: [/data]\n"
		    "    deploy: {update_config: {delay: 1s}}", "!This affects"),
		ONE("so does an overlay", "compose.yml",
		    WEB "\nnetworks: {default: {driver: overlay}}", "!" IS_COMPOSE),
		ONE("the user chooses Compose", "a.yml", COMPOSE WEB "deploy: {mode: global}",
		    IS_COMPOSE),
		ONE("the user chooses a stack", "compose.yml", STACK WEB, "!" IS_COMPOSE,
		    "!is read as"),
		ONE("a wrong word", "a.yml", MEANING_KEY ": swarm\n" WEB,
		    "a.yml:1: " MEANING_KEY ": use \"compose\" or \"stack\""),
		ROW("a stack keeps its meaning", 1, MEANING_STACK,
		    ({ "compose.yml", "name: old\n" WEB }), "!" IS_COMPOSE,
		    "because the stack was deployed that way"),
		ROW("so does the other", 1, MEANING_COMPOSE,
		    ({ "a.yml", "name: old\n" WEB "deploy: {endpoint_mode: vip}" }), IS_COMPOSE),
		ROW("the notice is not repeated", 1, MEANING_COMPOSE,
		    ({ "compose.yml", "name: old\n" WEB }), "!is read as"),
		ROW("until the user chooses", 1, MEANING_STACK,
		    ({ "a.yml", COMPOSE "name: old\n" WEB }), IS_COMPOSE),
	};

	CHECK_ROWS(rows);
}

T(a_project_is_found_and_named_as_by_compose)
{
	static const struct row rows[] = {
		ROW("the folder", 0, 0, ({ "docker-compose.yaml", WEB }), "myshop_web"),
		ROW("the folder above", 0, 0, ({ "../compose.yml", WEB }), "srv_web",
		    "Using ../compose.yml"),
		ROW("none", 0, 0, ({ "../../../compose.yml", WEB }), "no compose file"),
		ROW("two", 0, 0, ({ "compose.yml", "[" }, { "compose.yaml", WEB }),
		    "compose.yml is ignored, because compose.yaml takes "
		    "precedence"),
		ROW("the variable", 0, 0,
		    ({ "compose.yml", "name: a\n" WEB "hostname: $COMPOSE_PROJECT_NAME" },
		     { ".env", "COMPOSE_PROJECT_NAME=b" }), "b_web", "\"Hostname\":\"b\""),
		ONE("the name as a variable", "a.yml",
		    "name: a$CLIENT\n" WEB "hostname: $COMPOSE_PROJECT_NAME", "\"Hostname\":\"a1\""),
		ROW("a stack file keeps its name", 0, MEANING_STACK,
		    ({ "compose.yml", "name: old\n" WEB }, { ".env", "COMPOSE_PROJECT_NAME=b" }),
		    "old_web"),
		ROW("the override", 0, 0,
		    ({ "compose.yml", WEB }, { "compose.override.yaml", WEB "user: me" }),
		    "\"User\":\"me\""),
		ROW("no override with -c", 1, 0,
		    ({ "compose.yml", WEB }, { "compose.override.yml", WEB "user: me" }), "!User"),
		ROW("none for a stack that runs without", 0, MEANING_STACK,
		    ({ "compose.yml", "name: old\n" WEB }, { "compose.override.yml", WEB "user: me" }),
		    "!User", "compose.override.yml is ignored: in a stack "
			     "file"),
		ROW("COMPOSE_FILE", 0, 0,
		    ({ ".env", "COMPOSE_FILE=a.yml:b.yml" }, { "a.yml", WEB },
		     { "b.yml", WEB "user: me" }), "\"User\":\"me\""),
		ONE("several documents", "a.yml", WEB "user: a\n    tty: true\n---\n" WEB "user: b\n---\n",
		    "\"User\":\"b\"", "\"TTY\":true"),
	};

	CHECK_ROWS(rows);
}

#define ENV_FILE "A=\"a b\" # c\nB=${A}$$ \nCLIENT\nFROM_ENV\nNONE\n"

T(variables_differ)
{
	static const struct row rows[] = {
		ROW("like .env", 1, 0,
		    ({ "compose.yml", WEB "env_file: e" }, { ".env", "FROM_ENV=$2y$1" },
		     { "e", ENV_FILE "C = \"1\n2\"\nD: d\n" }),
		    "[\"A=a b\",\"B=a b$\",\"C=1\\n2\",\"CLIENT=1\",\"D=d\",\"FROM_ENV=$2y$1\"]"),
		ROW("as it stands", 1, 0, ({ "a.yml", WEB "env_file: e" }, { "e", ENV_FILE }),
		    "\"B=${A}$$ \"", "a.yml:4: services.web.env_file: A, B of e: in a stack file"),
		ROW("raw", 1, 0,
		    ({ "compose.yml", WEB "env_file: [{path: e, format: raw}]" }, { "e", ENV_FILE }),
		    "\"B=${A}$$ \"", "!in a stack file"),
		ROW("a later file sees an earlier one", 1, 0,
		    ({ "compose.yml", WEB "env_file: [e, f]" }, { "e", "A=1" }, { "f", "B=$A$C" }),
		    "\"B=1\"", "f:1: B: the variable C is not set"),
		ROW("environment wins over a later env_file", 2, 0,
		    ({ "compose.yml", WEB "environment: [A=1]" }, { "b.yml", WEB "env_file: e" },
		     { "e", "A=2" }), "\"A=1\""),
		ONE("the file of a service that is left out", "compose.yml",
		    WEB "profiles: [\"\"]\n  b: {image: b, profiles: [x], env_file: e}", "myshop_web"),
		ONE("empty stays empty", "compose.yml", WEB "environment: [CLIENT=]", "\"CLIENT=\""),
		ONE("empty is filled", "a.yml", WEB "environment: [CLIENT=]", "\"CLIENT=1\""),
		ONE("braces are text", "compose.yml", WEB "environment: [\"A={{a}}\"]",
		    "A={{\\\"{{\\\"}}a}}"),
		ONE("or a template", "compose.yml", WEB "environment: [\"A={{.Task.Slot}}\"]",
		    "A={{.Task.Slot}}"),
		ONE("a comment", "a.yml", WEB "command: \"a#b '#c' #d don't\\n e\"",
		    "[\"a#b\",\"#c\",\"e\"]", "a.yml:4: services.web.command: in a stack file"),
		ONE("no comment", "compose.yml", WEB "command: \"a #b $(c)\"", "[\"a\",\"#b\",\"$(c)\"]"),
	};

	CHECK_ROWS(rows);
}

#define WAITS "\n  app: {image: a, depends_on: {web: {condition: service_completed_successfully}}}"

T(steps_run_once)
{
	static const struct row rows[] = {
		ONE("no key", "compose.yml", WEB, "\"Condition\":\"on-failure\""),
		ONE("replicas go on", "compose.yml", WEB "deploy: {replicas: 2}", "!Condition"),
		ONE("no", "a.yml", WEB "restart: no", "\"Condition\":\"none\""),
		ONE("no in a stack file", "a.yml", STACK WEB "restart: no", "!Condition",
		    "a.yml:5: services.web.restart: in a stack file"),
		ONE("awaited", "a.yml", STACK WEB "restart: no" WAITS, "ReplicatedJob",
		    "\"Condition\":\"none\""),
		ROW("a mode cannot change", 1, MEANING_COMPOSE, ({ "a.yml", "name: old\n" WEB WAITS }),
		    "!ReplicatedJob", "on-failure"),
		ONE("words of Compose", "a.yml",
		    WEB "deploy: {restart_policy: {condition: unless-stopped}}", "\"Condition\":\"any\""),
	};

	CHECK_ROWS(rows);
}

#define SECRET(target) WEB "secrets: [{source: k, target: " target "}]\nsecrets: {k: {content: x}}"
#define BACK(keys) WEB "networks: [back]\nnetworks: {back: {" keys "}}"

T(merging_differs)
{
	static const struct row rows[] = {
		ROW("secrets by target", 2, 0, ({ "a.yml", SECRET("one") }, { "b.yml", SECRET("two") }),
		    "\"one\"", "\"two\""),
		ROW("secrets by source", 2, 0,
		    ({ "a.yml", STACK SECRET("one") }, { "b.yml", SECRET("two") }), "!\"one\"", "\"two\""),
		ROW("networks by key", 2, 0,
		    ({ "a.yml", BACK("internal: true") }, { "b.yml", BACK("name: n") }), "\"Internal\":true"),
		ROW("networks as a whole", 2, 0,
		    ({ "a.yml", STACK BACK("internal: true") }, { "b.yml", BACK("name: n") }),
		    "!\"Internal\":true"),
		ROW("an external one keeps its name", 2, 0,
		    ({ "a.yml", BACK("name: n, labels: [a]") }, { "b.yml", BACK("external: true") }),
		    "\"ExternalNetworks\":[\"n\"]"),
		ROW("another source", 2, 0,
		    ({ "a.yml", SECRET("one") }, { "b.yml", "secrets: {k: {environment: CLIENT}}" }),
		    "\"Data\":\"MQ==\""),
		ROW("ports by address", 2, 0,
		    ({ "a.yml", WEB "ports: [127.0.0.1:53:53]" }, { "b.yml", WEB "ports: [10.0.0.1:53:53]" }),
		    "127.0.0.1", "10.0.0.1"),
	};

	CHECK_ROWS(rows);
}

#define DB(volumes) "\n  db: {image: d, volumes: [" volumes "]}\nvolumes: {a: {}, b: {}}"

T(keys_of_compose_work_or_are_refused)
{
	static const struct row rows[] = {
		ONE("no entrypoint", "compose.yml", WEB "entrypoint: []", "\"Command\":[\"\"]"),
		ONE("the same as text", "a.yml", WEB "entrypoint: \"\"", "\"Command\":[\"\"]"),
		ONE("a built image", "a.yml", "services: {Web: {build: .}}",
		    "\"Image\":\"myshop-web:latest\""),
		ONE("the later mount", "compose.yml", WEB "volumes: [a:/d, b:/d/]" DB(""), "!myshop_a"),
		ONE("volumes_from", "compose.yml", WEB "volumes_from: [db:ro]" DB("a:/d"),
		    "\"Source\":\"myshop_a\",\"Target\":\"/d\",\"ReadOnly\":true"),
		ONE("from an anonymous volume", "a.yml", WEB "volumes_from: [db]" DB("/d"),
		    "a.yml:4: services.web.volumes_from: the volume /d of db has no name"),
		ONE("from each other", "a.yml", WEB "volumes_from: [web]", "from each other"),
		ONE("a tmpfs", "compose.yml", WEB "tmpfs: [\"/t:rw,exec,nosuid,uid=1000,size=1k\"]",
		    "{\"SizeBytes\":1024,\"Flags\":[\"exec\",\"uid=1000\"]}"),
		ONE("a mount replaces shm_size", "a.yml", WEB "shm_size: 1g\n    volumes: [a:/dev/shm]" DB(""),
		    "!tmpfs"),
		ONE("one target", "a.yml", WEB "configs: [c]\n    volumes: [a:/c]" DB("")
		    "\nconfigs: {c: {content: x}}",
		    "a.yml:4: services.web.configs: /c is the target of both a mount and myshop_c"),
		ONE("a decimal mode", "a.yml", SECRET("t, mode: 400"),
		    "a.yml:4: services.web.secrets.mode: 400 is a decimal "
		    "number, which means the mode 0620: write 0400"),
		ONE("a decimal mode that is meant", "a.yml", SECRET("t, mode: 256"), "!decimal"),
		ONE("the log driver local", "compose.yml", WEB "logging: {driver: local}",
		    "json-file", "\"max-size\":\"20m\""),
		ONE("a domain", "compose.yml", WEB "domainname: example.com",
		    "\"kernel.domainname\":\"example.com\""),
		ONE("a plugin", "a.yml", WEB "volumes: [p:/d]\nvolumes: {p: {driver: rexray}}",
		    "a.yml:5: volumes.p: swarm does not support volume plugins "
		    "such as rexray: for a volume on a file server"),
		ROW("security", 1, 0,
		    ({ "a.yml", WEB "security_opt: [label:disable, seccomp=p.json, no-new-privileges:false]" },
		     { FOLDER "/p.json", "{}" }),
		    "\"Disable\":true", "\"Mode\":\"custom\",\"Profile\":\"e30=\"", "!NoNewPrivileges"),
		ONE("a profile of AppArmor", "a.yml", WEB "security_opt: [apparmor=mine]",
		    "a.yml:4: services.web.security_opt: \"apparmor=mine\" is not supported"),
		ONE("the host's users", "a.yml", WEB "userns_mode: host", "!a.yml"),
		ONE("other users", "a.yml", WEB "userns_mode: keep-id",
			"userns_mode: swarm does not support user"),
		ONE("a name with a blank", "a.yml", "name: my shop\n" WEB,
			"a.yml:1: name: a stack name"),
		ONE("a container's name", "a.yml", WEB "container_name: www", "[\"web\",\"www\"]"),
		ONE("none in a stack file", "a.yml", STACK WEB "container_name: www", "!www",
		    "a.yml:5: services.web.container_name: in a stack file"),
		ONE("a step", "a.yml", WEB "pre_start: [{command: x}]",
		    "services.web.pre_start: not supported", "depends_on"),
		ONE("a hook", "a.yml", WEB "pre_start: [{command: x}]",
		    "a.yml:4: services.web.pre_start: not supported"),
		ONE("keys that do not matter", "a.yml",
		    WEB "expose: [80]\n    attach: false\n    post_start: []", "!a.yml", "myshop_web"),
	};

	CHECK_ROWS(rows);
}
/* clang-format on */

T(aliases_cannot_multiply_a_long_text)
{
	owned(buf_fini) struct buf text = { 0 };
	struct row row = { .want = { "a.yml:2: more than 16 MB of text" },
			   .named = 1 };

	buf_printf(&text, "x-a: &a %0*d-\nx-b: [", 1 << 20, 0);
	for (int i = 0; i < 17; i++)
		buf_puts(&text, "*a,");
	row.files[0] = (struct file){ "a.yml", buf_cstr(&text) };
	check_row(&row);
}

/* clang-format off */
#define SECOND "\n  db:\n    image: x\n    "
#define TOGETHER "\"swarm.together\":\"myshop\""

T(a_file_for_one_host_keeps_its_sense)
{
	static const struct row rows[] = {
		ONE("a key of Compose outweighs a default", "compose.yml",
		    WEB "restart: always" SECOND "deploy: {mode: replicated}", IS_COMPOSE),
		ONE("but not a mode of Swarm", "compose.yml",
		    WEB "restart: always" SECOND "deploy: {mode: global}", "!" IS_COMPOSE),
		ONE("nor under another name", "a.yml",
		    WEB "restart: always" SECOND "deploy: {mode: replicated}", "!" IS_COMPOSE),
		ONE("a step with a limit runs once", "compose.yml",
		    WEB "deploy: {resources: {limits: {memory: 64m}}}", "on-failure"),
		ROW("a later file switches a check off", 2, 0,
		    ({ "a.yml", WEB "healthcheck: {test: x}" },
		     { "b.yml", WEB "healthcheck: {disable: true}" }), "[\"NONE\"]"),
		ROW("and on", 2, 0,
		    ({ "a.yml", WEB "healthcheck: {disable: true}" },
		     { "b.yml", WEB "healthcheck: {test: x}" }), "CMD-SHELL"),
		ONE("the host's network and its caller", "compose.yml",
		    WEB "network_mode: host" SECOND "extra_hosts: [\"h:host-gateway\"]", TOGETHER),
		ONE("others are free", "compose.yml", WEB "network_mode: host" SECOND, "!" TOGETHER),
		ONE("a folder for sockets", "compose.yml",
		    WEB "volumes: [/run/s:/s]" SECOND "volumes: [\"/run/s:/s:ro\"]", TOGETHER),
		ONE("Docker's gateway", "compose.yml", WEB "environment: [A=http://172.17.0.1:80]",
		    "the gateway 172.17.0.1 is not the host"),
		ONE("not a longer address", "compose.yml", WEB "environment: [A=172.17.0.10]",
		    "!gateway"),
		ONE("a network's gateway", "compose.yml", WEB "command: get 10.3.0.1\n"
		    "networks: {default: {ipam: {config: [{subnet: 10.3.0.0/24}]}}}",
		    "the gateway 10.3.0.1 is not the host"),
		ONE("its own address", "compose.yml", WEB "command: listen 10.3.0.8\n    "
		    "networks: {default: {ipv4_address: 10.3.0.8}}", "cannot listen on it"),
		ONE("the source of its connections", "compose.yml",
		    WEB "networks: {default: {ipv4_address: 10.3.0.8}}" SECOND,
		    "its own come from another address"),
		ONE("Docker's logs", "compose.yml", WEB "volumes: [/var/lib/docker/containers:/l]",
		    "does not contain the logs of swarm's containers"),
	};

	CHECK_ROWS(rows);
}

#define LABELS(text) WEB "ports: [\"5432:80\"]\n    deploy: {labels: {" text "}}"

T(labels_stand_for_our_keys)
{
	static const struct row rows[] = {
		ONE("the meaning", "a.yml", LABELS("swarm.meaning: compose"), IS_COMPOSE),
		ONE("the other one", "compose.yml", LABELS("swarm.meaning: stack"),
		    "!\"swarm.meaning\"", "!is read as"),
		ONE("neither", "a.yml", LABELS("swarm.meaning: x"), "is neither"),
		ONE("short routes", "a.yml", LABELS("swarm.routes: \"*.a.test:80, b.test/x:81\""),
		    "\"Host\":\"*.a.test\"", "\"Path\":\"/x\""),
		ONE("long routes", "a.yml",
		    LABELS("swarm.routes: \"[{host: a.test, port: 80, auth: {users: u}}]\"")
		    "\nsecrets: {u: {external: true, name: all}}", "\"Users\":\"all\""),
		ONE("a misspelt guard", "a.yml",
		    LABELS("swarm.routes: \"[{host: a.test, port: 80, alow: [cluster]}]\""),
		    "a.yml:2: services.web: swarm.routes:1:", "did you mean \"allow\""),
		ONE("both forms", "a.yml", LABELS("swarm.routes: a.test:80") "\n    x-routes: [b.test:80]",
		    "remove one of them"),
		ONE("callers", "a.yml", LABELS("swarm.allow.5432: \"10.0.0.0/8, 10.1.0.1\""),
		    "\"Allow\":[\"10.0.0.0/8\",\"10.1.0.1\"]"),
		ONE("of another port", "a.yml", LABELS("swarm.allow.80: 10.0.0.0/8"),
		    "does not refer to a published port"),
		ONE("none", "a.yml", LABELS("swarm.allow.5432: \"\""), "is empty"),
		ONE("on the container", "a.yml", WEB "labels: {swarm.allow.80: 10.0.0.0/8}",
		    "set it on the service"),
	};

	CHECK_ROWS(rows);
}
/* clang-format on */

static bool
has_volumes(void *ctx, const char *stack)
{
	return str_eq(((const struct row *)ctx)->name, stack);
}

T(a_folder_keeps_its_last_dash_unless_its_stack_exists_without)
{
	/* A row is named by the stack that has volumes. */
	static const struct row rows[] = {
		{ "none", { { "a.yml", WEB } }, .want = { "old_-" } },
		{ "none",
		  { { "a.yml", WEB } },
		  { "old" },
		  .deployed = MEANING_STACK },
		{ "old", { { "a.yml", WEB } }, .want = { "old" } },
		{ "old_-",
		  { { "a.yml", WEB } },
		  { "old_-" },
		  .deployed = MEANING_STACK },
	};
	owned(arena_fini) struct arena a = { 0 };
	struct compose_project project;
	struct err e;

	for (const struct row *r = rows; r < rows + ARRAY_LEN(rows); r++) {
		const struct compose_input in = {
			&r->files[0].path,	     1,
			.folder = "/srv/_Old_-",     .read = read_file,
			.deployed = deployed,	     .has_volumes = has_volumes,
			.ctx = (void *)(uintptr_t)r, .project = &project
		};

		EQ(compose_name(&in, &a, &e), 0);
		EQ_STR(project.name, r->want[0]);
	}
}
