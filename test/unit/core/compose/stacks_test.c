/*
 * stacks_test.c - the files of test/stacks become the objects that Docker's
 * client made of them: see the notes there.
 */
#include <dirent.h>
#include <errno.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/compose/compose.h"
#include "core/codec/fields.h"
#include "test/t.h"

#define FOLDER "test/stacks"
#define HERE "/src/" FOLDER /* as the client's folder; nothing is there */

/* ---- what Docker sent ---------------------------------------------------- */

struct sent_service {
	const char *call;
	struct service_spec body;
};
struct sent_network {
	const char *call;
	struct network_body body;
};
struct sent_content {
	const char *call;
	struct content_spec body;
};
struct sent {
	int64_t exit_code;
	LIST_OF(struct sent_service) services;
	LIST_OF(struct sent_network) networks;
	LIST_OF(struct sent_content) contents;
};

/* clang-format off */
#define THIS struct sent_service
LOCAL_TYPE(sent_service, "Service",
	STRING(call, "call", 1, 0),
	STRUCT(body, "body", 2, 0, service_spec));
#undef THIS
#define THIS struct sent_network
LOCAL_TYPE(sent_network, "Network",
	STRING(call, "call", 1, 0),
	STRUCT(body, "body", 2, 0, network_body));
#undef THIS
#define THIS struct content_spec
LOCAL_TYPE(file, "Content",
	STRING(name, "Name", 1, 0),
	KVS(labels, "Labels", 2, 0),
	BYTES(data, "Data", 3, 0));
#undef THIS
#define THIS struct sent_content
LOCAL_TYPE(sent_content, "Content",
	STRING(call, "call", 1, 0),
	ROW(body, "body", 2, FIELD_STRUCT, 0, 1, &file_type, NULL));
#undef THIS
/* The same list, read three times. */
#define THIS struct sent
LOCAL_TYPE(sent_services, "Sent",
	I64(exit_code, "exit", 1, 0),
	LIST(services, "requests", 2, 0, sent_service));
LOCAL_TYPE(sent_networks, "Sent",
	LIST(networks, "requests", 2, 0, sent_network));
LOCAL_TYPE(sent_contents, "Sent",
	LIST(contents, "requests", 2, 0, sent_content));
#undef THIS
/* clang-format on */

/* ---- files --------------------------------------------------------------- */

static int
read_real(const char *path, struct arena *a, struct bytes *ret)
{
	FILE *f = fopen(path, "re");
	struct buf b = { 0 };
	size_t got;

	if (f == NULL)
		return -errno;
	while ((got = fread(buf_room(&b, 4096), 1, 4096, f)) > 0)
		b.len += got;
	fclose(f);
	*ret = (struct bytes){ arena_dup(a, buf_cstr(&b), b.len + 1), b.len };
	buf_fini(&b);
	return 0;
}

/* The client believes that it is in HERE. */
static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	int r;

	(void)ctx;
	if (str_starts(path, HERE "/"))
		path += strlen(HERE "/");
	r = read_real(arena_printf(a, FOLDER "/%s", path), a, ret);
	return r < 0 ? err_set(e, r, "cannot be read") : 0;
}

/* Replaces @DIR@ and @PARENT@ of the recordings. */
static void
replace(struct bytes *text, const char *name, const char *by, struct arena *a)
{
	struct buf b = { 0 };
	const char *s = (const char *)text->p, *at;

	for (; (at = strstr(s, name)) != NULL; s = at + strlen(name)) {
		buf_put(&b, s, (size_t)(at - s));
		buf_puts(&b, by);
	}
	buf_puts(&b, s);
	text->len = b.len;
	text->p = arena_dup(a, buf_cstr(&b), b.len + 1);
	buf_fini(&b);
}

/* ---- ours ---------------------------------------------------------------- */

struct made {
	int code;
	struct err e;
	struct stack stack; /* as the managers read it */
	struct strings notices;
};

/* The variables of NAME.vars, and those that each client has. */
static struct kvs
client_env(const char *name, struct arena *a)
{
	struct kvs env = { 0 };
	struct bytes text;

	env = kvs_with(&env, a, "HOME", "/home/tester");
	env = kvs_with(&env, a, "PATH", "/bin");
	if (read_real(arena_printf(a, FOLDER "/%s.vars", name), a, &text) < 0)
		return env;
	for (const char *s = (const char *)text.p; *s != '\0';) {
		size_t key = strcspn(s, "="), line = strcspn(s, "\n");

		env = kvs_with(&env, a, arena_strndup(a, s, key),
			       arena_strndup(a, s + key + 1, line - key - 1));
		s += line + 1;
	}
	return env;
}

/* Docker's client knows only this meaning. */
static struct service_list
as_stack(void *ctx, const char *stack, struct arena *a)
{
	(void)ctx;
	(void)stack;
	return (struct service_list){ arena_alloc(a, sizeof(struct service)),
				      1 };
}

static void
make_stack(const char *name, struct arena *a, struct made *ret)
{
	const char *files[2] = { arena_printf(a, "%s.yml", name),
				 arena_printf(a, "%s.override.yml", name) };
	struct compose_project project;
	struct bytes text;
	struct compose_input in = {
		.files = files,
		.file_count = 1,
		.folder = HERE,
		.home = "/home/tester",
		.env = client_env(name, a),
		.stack = "demo",
		.read = read_file,
		.deployed = as_stack,
		.project = &project,
	};
	struct buf json = { 0 };
	struct stack stack;
	struct doc *d;

	*ret = (struct made){ 0 };
	if (read_real(arena_printf(a, FOLDER "/%s", files[1]), a, &text) == 0)
		in.file_count = 2;
	ret->code = compose_load(&in, a, &d, &ret->notices, &ret->e);
	if (ret->code == 0)
		ret->code = compose_convert(&in, d, a, &stack, &ret->notices,
					    &ret->e);
	if (ret->code < 0)
		return;
	model_json_write(&stack_type, &stack, &json);
	ret->code = model_json_read(&stack_type, json.p, json.len, a,
				    &ret->stack, &ret->e);
	buf_fini(&json);
}

/* ---- comparison ---------------------------------------------------------- */

static void
same(const struct type *t, const void *want, const void *got)
{
	struct buf a = { 0 }, b = { 0 };

	if (!model_equal(t, want, got)) {
		model_json_write(t, want, &a);
		model_json_write(t, got, &b);
		fprintf(stderr, "want %s\n\nhave %s\n\n", buf_cstr(&a),
			buf_cstr(&b));
		OK(false);
	}
	buf_fini(&a);
	buf_fini(&b);
}

static int
by_port(const void *x, const void *y)
{
	return memcmp(x, y, sizeof(struct port_config));
}

/* Docker's client gives ports that are published alike a random order. */
static void
order_ports(struct service_spec *s)
{
	if (s->endpoint != NULL && s->endpoint->ports.count > 1)
		qsort(s->endpoint->ports.v, s->endpoint->ports.count,
		      sizeof(*s->endpoint->ports.v), by_port);
}

static void
without_ids(struct service_spec *s)
{
	struct container_spec *c = s->task.container;

	for (uint32_t i = 0; i < c->secrets.count; i++)
		c->secrets.v[i].id = NULL;
	for (uint32_t i = 0; i < c->configs.count; i++)
		c->configs.v[i].id = NULL;
}

/* Docker's client ignores these keys of laptop-habits. */
static void
undo_change(struct service_spec *s)
{
	struct container_spec *c = s->task.container;

	if (c->mounts.count == 1 && c->mounts.v[0].type == MOUNT_TMPFS &&
	    (str_eq(c->mounts.v[0].target, "/run") ||
	     c->mounts.v[0].tmpfs->size_bytes == 256 << 20))
		c->mounts.count = 0; /* tmpfs: /run, shm_size: 256m */
	if (host_config_of(c)->privileged)
		c->host = NULL; /* privileged, devices */
	if (c->privileges->seccomp != NULL &&
	    str_eq(c->privileges->seccomp->mode, "unconfined"))
		c->privileges->seccomp = NULL;
	for (uint32_t i = 0; i < s->endpoint->ports.count; i++)
		if (s->endpoint->ports.v[i].published_port == 5432)
			s->endpoint->ports.v[i].host_ip = NULL; /* of ports */
}

static void
same_services(const struct sent *want, const struct stack *got)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < want->services.count; i++) {
		struct service_spec *w = &want->services.v[i].body, *g = NULL;

		if (!str_eq(want->services.v[i].call, "services/create"))
			continue;
		count++;
		for (uint32_t k = 0; k < got->services.count; k++)
			if (str_eq(got->services.v[k].spec.name, w->name))
				g = &got->services.v[k].spec;
		OK(g != NULL);
		without_ids(w);
		order_ports(w);
		undo_change(g);
		order_ports(g);
		same(&service_spec_type, w, g);
	}
	EQ(got->services.count, count);
}

static void
same_networks(const struct sent *want, const struct stack *got)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < want->networks.count; i++) {
		const struct network_body *w = &want->networks.v[i].body;
		const struct network_body *g = NULL;

		if (!str_eq(want->networks.v[i].call, "networks/create"))
			continue;
		count++;
		for (uint32_t k = 0; k < got->networks.count; k++)
			if (str_eq(got->networks.v[k].name, w->name))
				g = &got->networks.v[k];
		OK(g != NULL);
		same(&network_body_type, w, g);
	}
	EQ(got->networks.count, count);
}

static void
same_contents(const struct sent *want, const struct stack *got)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < want->contents.count; i++) {
		const struct content_spec *w = &want->contents.v[i].body;
		const struct content_spec *g = NULL;
		bool secret =
			str_eq(want->contents.v[i].call, "secrets/create");

		if (!secret &&
		    !str_eq(want->contents.v[i].call, "configs/create"))
			continue;
		count++;
		for (uint32_t k = 0; secret && k < got->secrets.count; k++)
			if (str_eq(got->secrets.v[k].name, w->name))
				g = &got->secrets.v[k];
		for (uint32_t k = 0; !secret && k < got->configs.count; k++)
			if (str_eq(got->configs.v[k].name, w->name))
				g = &got->configs.v[k];
		OK(g != NULL);
		same(&file_type, w, g);
	}
	EQ(got->secrets.count + got->configs.count, count);
}

static void
read_sent(const char *name, struct arena *a, struct sent *ret)
{
	struct bytes text;
	struct err e = { 0 };
	struct sent part;

	OK(read_real(arena_printf(a, FOLDER "/deploy/%s.deploy.json", name), a,
		     &text) == 0);
	replace(&text, "@DIR@", HERE, a);
	replace(&text, "@PARENT@", "/src/test", a);
	EQ(model_json_read(&sent_services_type, (const char *)text.p, text.len,
			   a, ret, &e),
	   0);
	EQ(model_json_read(&sent_networks_type, (const char *)text.p, text.len,
			   a, &part, &e),
	   0);
	ret->networks.v = part.networks.v;
	ret->networks.count = part.networks.count;
	EQ(model_json_read(&sent_contents_type, (const char *)text.p, text.len,
			   a, &part, &e),
	   0);
	ret->contents.v = part.contents.v;
	ret->contents.count = part.contents.count;
}

/* Docker refuses these files, which people have. */
static bool
is_taken(const char *name)
{
	return str_eq(name, "compose-name") || str_eq(name, "port-as-text") ||
	       str_eq(name, "plain-true") || str_eq(name, "wait-for-db");
}

static void
same_stack(const char *name)
{
	struct arena a;
	struct sent want;
	struct made got;

	arena_init(&a);
	read_sent(name, &a, &want);
	make_stack(name, &a, &got);
	if (want.exit_code == 0 || is_taken(name)) {
		EQ_STR(got.code < 0 ? got.e.msg : "", "");
	} else {
		OK(got.code < 0);
	}
	if (want.exit_code == 0) {
		same_services(&want, &got.stack);
		same_networks(&want, &got.stack);
		same_contents(&want, &got.stack);
	}
	arena_fini(&a);
}

#define FILE_TEST(id, name)                                                    \
	T(id##_becomes_what_dockers_client_makes)                              \
	{                                                                      \
		same_stack(name);                                              \
	}
FILE_TEST(agent_panel, "agent-panel")
FILE_TEST(bookshop, "bookshop")
FILE_TEST(compose_name, "compose-name")
FILE_TEST(edge_proxy, "edge-proxy")
FILE_TEST(env_files, "env-files")
FILE_TEST(hello, "hello")
FILE_TEST(jobs, "jobs")
FILE_TEST(laptop_habits, "laptop-habits")
FILE_TEST(log_search, "log-search")
FILE_TEST(metrics, "metrics")
FILE_TEST(missing_setting, "missing-setting")
FILE_TEST(mounts, "mounts")
FILE_TEST(networks, "networks")
FILE_TEST(nfs_volumes, "nfs-volumes")
FILE_TEST(notepad, "notepad")
FILE_TEST(old_limits, "old-limits")
FILE_TEST(plain_true, "plain-true")
FILE_TEST(port_as_text, "port-as-text")
FILE_TEST(ports, "ports")
FILE_TEST(quiz_night, "quiz-night")
FILE_TEST(rollout, "rollout")
FILE_TEST(shared_parts, "shared-parts")
FILE_TEST(two_files, "two-files")
FILE_TEST(variables, "variables")
FILE_TEST(wait_for_db, "wait-for-db")
