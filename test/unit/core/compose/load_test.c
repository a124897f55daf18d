/* load_test.c - compose files that need each other, and what they become. */
#include <errno.h>
#include <string.h>

#include "core/compose/compose.h"
#include "test/t.h"
#include "test/unit/core/compose/doc_text.h"

struct file {
	const char *path, *text;
};

/* A row is one stack: its files are the first ones, up to the one without a
 * path. */
struct row {
	const char *name;
	struct file files[6];
	const char *want;    /* the document, or the message */
	const char *notices; /* NULL: none */
};

static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	const struct file *f = ctx;

	(void)a;
	for (; f->path != NULL; f++)
		if (strcmp(f->path, path) == 0) {
			*ret = (struct bytes){ (const uint8_t *)f->text,
					       strlen(f->text) };
			return 0;
		}
	return err_set(e, -ENOENT, "No such file or directory");
}

static struct kv environment[] = { { "CLIENT", "1" } };

static struct compose_input
input(const struct row *r)
{
	static const char *paths[1];
	struct compose_input in = {
		.files = paths,
		.file_count = 1,
		.folder = "/home/x",
		.env = { environment, ARRAY_LEN(environment) },
		.read = read_file,
		.ctx = (void *)(uintptr_t)r->files,
	};

	paths[0] = r->files[0].path;
	return in;
}

static void
check_load(const struct row *r, const struct compose_input *in, int want_rc)
{
	struct strings notices = { 0 };
	struct err e = { 0 };
	struct buf b = { 0 };
	struct arena a;
	struct doc *d;
	int rc;

	arena_init(&a);
	T_ROW(r->name);
	rc = compose_load(in, &a, &d, &notices, &e);
	if (rc == 0)
		doc_text(d, &b);
	EQ_STR(rc == 0 ? buf_cstr(&b) : e.msg, r->want);
	EQ(rc, want_rc);
	buf_clear(&b);
	for (uint32_t i = 0; i < notices.count; i++)
		buf_printf(&b, "%s%s", i > 0 ? "\n" : "", notices.v[i]);
	if (rc == 0 || r->notices != NULL)
		EQ_STR(buf_cstr(&b), r->notices != NULL ? r->notices : "");
	buf_fini(&b);
	arena_fini(&a);
}

static void
check_rows(const struct row *rows, size_t count, int want_rc)
{
	for (size_t i = 0; i < count; i++) {
		struct compose_input in = input(&rows[i]);

		check_load(&rows[i], &in, want_rc);
	}
}

T(variables_come_from_the_client_and_from_env_beside_the_file)
{
	static const struct row rows[] = {
		{ "both",
		  { { "d/a.yml", "services: {a: {image: $CLIENT-$TAG}}" },
		    { "d/.env", "CLIENT=2\nTAG=3\n" } },
		  "{services:{a:{image:\"1-3\"}}}",
		  NULL },
		{ "none",
		  { { "a.yml", "services: {a: {image: x$TAG$TAG$OTHER}}" } },
		  "{services:{a:{image:\"x\"}}}",
		  "a.yml:1: services.a.image: the variable TAG is not set, so "
		  "it is empty\n"
		  "a.yml:1: services.a.image: the variable OTHER is not set, "
		  "so it is empty" },
	};

	check_rows(rows, ARRAY_LEN(rows), 0);
}

T(an_unset_variable_is_named_if_its_value_is_refused)
{
	static const struct row row = {
		"a port",
		{ { "a.yml",
		    "services: {a: {ports: [{published: \"$X\"}]}}" } },
		"a.yml:1: services.a.ports.published: \"\" is not a valid "
		"whole number",
		"a.yml:1: services.a.ports.published: the variable X is not "
		"set, so it is empty",
	};

	check_rows(&row, 1, -EINVAL);
}

T(the_files_of_the_command_line_replace_the_one_beside_the_file)
{
	static const struct row r = {
		"two files",
		{ { "a.yml", "services: {a: {image: \"$A-$B-$C\"}}" },
		  { "x", "A=1\nB=1\n" },
		  { "y", "B=$A$CLIENT\n" },
		  { ".env", "C=4\n" } },
		"{services:{a:{image:\"1-11-\"}}}",
		"a.yml:1: services.a.image: the variable C is not set, so it "
		"is empty",
	};
	static const char *const files[] = { "x", "y" };
	struct compose_input in = input(&r);

	in.env_files = files;
	in.env_file_count = 2;
	check_load(&r, &in, 0);
}

T(a_bare_name_of_an_env_file_is_kept_by_that_name)
{
	static const struct row r = {
		"a name",
		{ { "a.yml", "services: {a: {image: x, env_file: e}}" },
		  { "e", "CLIENT\n" } },
		NULL,
		NULL,
	};
	owned(arena_fini) struct arena a = { 0 };
	struct compose_project project = { 0 };
	struct compose_input in = input(&r);
	struct strings notices = { 0 };
	struct doc *d;
	struct err e;

	in.project = &project;
	in.default_mode = MEANING_COMPOSE;
	EQ(compose_load(&in, &a, &d, &notices, &e), 0);
	OK(project.variables.all.count > 0);
	EQ_STR(project.variables.all.v[0].name, "CLIENT");
}

T(variables_can_stay)
{
	static const struct row r = {
		"a name",
		{ { "a.yml", "services: {a: {image: \"$A$$\"}}" } },
		"{services:{a:{image:\"$A$$\"}}}",
		NULL,
	};
	struct compose_input in = input(&r);

	in.keep_variables = true;
	check_load(&r, &in, 0);
}

T(env_files_become_part_of_the_environment)
{
	static const struct row rows[] = {
		{ "own values win, names get values",
		  { { "d/a.yml", "services:\n  a:\n    env_file: e\n"
				 "    environment:\n"
				 "    - A=1\n    - CLIENT\n    - TAG\n"
				 "    - NONE\n" },
		    { "d/e", "A=2\nB=3\n" },
		    { "d/.env", "TAG=4" } },
		  "{services:{a:{env_file:\"e\" environment:{A:\"1\" B:\"3\" "
		  "CLIENT:\"1\" TAG:\"4\" NONE:null}}}}",
		  NULL },
		{ "a file that may be missing",
		  { { "a.yml", "services:\n  a:\n    env_file:\n"
			       "    - {path: none, required: false}\n"
			       "    - e\n" },
		    { "e", "A=2\n" } },
		  "{services:{a:{env_file:[{path:\"none\" required:false} "
		  "\"e\"] environment:{A:\"2\"}}}}",
		  NULL },
	};

	check_rows(rows, ARRAY_LEN(rows), 0);
}

T(a_second_file_overrides_the_first)
{
	static const struct row rows[] = {
		{ "merged",
		  { { "a.yml",
		      "services:\n  a: {image: a, environment: [A=1]}\n" },
		    { "b.yml",
		      "services:\n  a: {image: b, environment: [B=1]}\n" } },
		  "{services:{a:{image:\"b\" environment:{A:\"1\" B:\"1\"}}}}",
		  NULL },
		{ "by tags",
		  { { "a.yml", "services:\n  a:\n    image: a\n"
			       "    ports: [80]\n    dns: [1.1.1.1]\n"
			       "    environment: [A=1, B=1]\n"
			       "    user: !reset x\n" },
		    { "b.yml", "services:\n  a:\n    ports: !reset []\n"
			       "    dns: !override [2.2.2.2]\n"
			       "    environment: {A: !reset null}\n" } },
		  "{services:{a:{image:\"a\" environment:{B:\"1\"} "
		  "dns:[\"2.2.2.2\"]}}}",
		  NULL },
	};
	static const char *const files[] = { "a.yml", "b.yml" };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct compose_input in = input(&rows[i]);

		in.files = files;
		in.file_count = 2;
		check_load(&rows[i], &in, 0);
	}
}

T(files_are_included)
{
	static const struct row rows[] = {
		{ "a path, and paths in the file",
		  { { "a.yml", "include: [d/b.yml]\n"
			       "services: {a: {image: a}}\nvolumes: {v: }\n" },
		    { "d/b.yml", "services:\n  b:\n    image: b$TAG\n"
				 "    volumes: [./x:/x:ro, v:/v, /y]\n"
				 "volumes: {v: {name: w}}\n"
				 "configs: {c: {file: c.txt}}\n" },
		    { "d/.env", "TAG=2\nCLIENT=3" } },
		  "{services:{a:{image:\"a\"} b:{image:\"b2\" "
		  "volumes:[\"/home/x/d/x:/x:ro\" \"v:/v\" \"/y\"]}} "
		  "volumes:{v:{name:\"w\"}} "
		  "configs:{c:{file:\"/home/x/d/c.txt\"}}}",
		  NULL },
		{ "the including file overrides",
		  { { "a.yml",
		      "include: [d/b.yml]\nservices:\n"
		      "  b: {image: a, dns: !reset [], volumes: [./y:/y]}\n" },
		    { "d/b.yml",
		      "services:\n  b: {image: b, user: u, dns: [1.1.1.1], "
		      "volumes: [./x:/x]}\n" } },
		  "{services:{b:{image:\"a\" user:\"u\" "
		  "volumes:[\"/home/x/d/x:/x\" \"/home/x/y:/y\"]}}}",
		  NULL },
		{ "with a volume that binds a folder",
		  { { "a.yml", "include: [d/b.yml]\n" },
		    { "d/b.yml", "services: {b: {image: b}}\nvolumes:\n"
				 "  v: {driver_opts: {o: bind, device: ./x}}\n"
				 "  w: {driver_opts: {o: addr=bind9, "
				 "device: \":/x\"}}\n" } },
		  "{services:{b:{image:\"b\"}} volumes:{v:{driver_opts:"
		  "{o:\"bind\" device:\"/home/x/d/x\"}} "
		  "w:{driver_opts:{o:\"addr=bind9\" device:\":/x\"}}}}",
		  NULL },
		{ "a map",
		  { { "a.yml", "include:\n- path: [d/b.yml, c.yml]\n"
			       "  project_directory: e\n  env_file: v\n" },
		    { "d/b.yml", "secrets: {s: {file: x}}\n"
				 "services: {b: {image: b}}\n" },
		    { "c.yml", "services: {b: {image: c$TAG}}" },
		    { "v", "TAG=5" } },
		  "{services:{b:{image:\"c5\"}} "
		  "secrets:{s:{file:\"/home/x/e/x\"}}}",
		  NULL },
	};

	check_rows(rows, ARRAY_LEN(rows), 0);
}

T(services_extend_others)
{
	static const struct row rows[] = {
		{ "of the same file, in steps",
		  { { "a.yml", "services:\n"
			       "  a: {extends: b, hostname: a}\n"
			       "  b: {extends: {service: c}, image: b}\n"
			       "  c: {image: c, user: c}\n" } },
		  "{services:{a:{image:\"b\" user:\"c\" hostname:\"a\"} "
		  "b:{image:\"b\" user:\"c\"} c:{image:\"c\" user:\"c\"}}}",
		  NULL },
		{ "of another file",
		  { { "a.yml", "services:\n  a:\n"
			       "    extends: {file: d/b.yml, service: b}\n"
			       "    environment: {A: 1}\n" },
		    { "d/b.yml", "services:\n"
				 "  b: {extends: c, environment: {A: 0}}\n"
				 "  c: {volumes: [.:/x], image: c}\n" } },
		  "{services:{a:{volumes:[\"/home/x/d:/x\"] image:\"c\" "
		  "environment:{A:1}}}}",
		  NULL },
	};

	check_rows(rows, ARRAY_LEN(rows), 0);
}

T(services_with_profiles_are_left_out_unless_selected)
{
	static const struct row rows[] = {
		{ "none",
		  { { "a.yml", "services:\n  a: {image: a}\n"
			       "  b: {image: b, profiles: [x, y]}\n"
			       "  c: {image: c, profiles: [z]}\n" } },
		  "{services:{a:{image:\"a\"}}}",
		  "a.yml:3: these services are skipped, because no --profile "
		  "enables them: b, c" },
		{ "by a variable",
		  { { "a.yml", "services:\n  a: {image: a, profiles: x}\n" },
		    { ".env", "COMPOSE_PROFILES=y,x" } },
		  "{services:{a:{image:\"a\" profiles:\"x\"}}}",
		  NULL },
	};
	static const struct row y = {
		"one",
		{ { "a.yml", "services:\n  a: {image: a}\n"
			     "  b: {image: b, profiles: [x, y]}\n"
			     "  c: {image: c, profiles: [z]}\n" } },
		"{services:{a:{image:\"a\"} b:{image:\"b\" "
		"profiles:[\"x\" \"y\"]}}}",
		"a.yml:4: these services are skipped, because no --profile "
		"enables them: c"
	};
	const char *names[] = { "y" };
	struct compose_input in = input(&y);

	check_rows(rows, ARRAY_LEN(rows), 0);
	in = input(&y);
	in.profiles = (struct strings){ names, 1 };
	check_load(&y, &in, 0);
}

T(mistakes_between_files_are_named)
{
	static const struct row rows[] = {
		{ "no file", { { NULL, NULL } }, "x", NULL },
		{ "an included file that is missing",
		  { { "a.yml", "\ninclude: b.yml\n" } },
		  "a.yml:2: b.yml: No such file or directory",
		  NULL },
		{ "an env_file that is missing",
		  { { "a.yml", "services:\n  a:\n    env_file: e\n" } },
		  "a.yml:3: services.a.env_file: e: No such file or directory",
		  NULL },
		{ "a circle of files",
		  { { "a.yml", "include: b.yml" },
		    { "b.yml", "include: a.yml" } },
		  "b.yml:1: a.yml: this file includes itself, or more than 16 "
		  "files include each other",
		  NULL },
		{ "a circle of services",
		  { { "a.yml", "services:\n  a: {extends: b}\n"
			       "  b: {extends: a}\n" } },
		  "a.yml:2: services.a.extends: the services extend each other",
		  NULL },
		{ "no such service",
		  { { "a.yml", "services:\n  a: {extends: c}\n" } },
		  "a.yml:2: services.a.extends: there is no service c",
		  NULL },
		{ "an env file that an included service would hide",
		  { { "a.yml",
		      "include: b.yml\nservices:\n  a: {env_file: e}\n" },
		    { "b.yml", "services:\n  a: {environment: [A=1]}\n" } },
		  "a.yml:3: services.a.env_file: it cannot change the "
		  "variables of b.yml:2; set them under \"environment\"",
		  NULL },
		{ "a service that needs one that is left out",
		  { { "a.yml", "services:\n  a: {image: a, depends_on: [b]}\n"
			       "  b: {image: b, profiles: [x]}\n" } },
		  "a.yml:2: services.a.depends_on: b is not enabled: enable "
		  "one of its profiles as well",
		  NULL },
	};

	check_rows(rows + 1, ARRAY_LEN(rows) - 1, -EINVAL);
}
