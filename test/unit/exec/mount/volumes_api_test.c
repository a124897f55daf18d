/* volumes_api_test.c - /volumes with a directory that the test creates. */
#include "exec/mount/volumes_api.h"

#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "exec/os/fs.h"
#include "exec/mount/volumes_dir.h"
#include "test/t.h"
#include "core/base/str.h"

static const struct kv data_used[] = { { "data", "db.1.x" } };
static const struct kvs used = { (struct kv *)data_used, 1 };

static bool
is_needed(void *ctx, const char *name)
{
	(void)ctx;
	return str_eq(name, "needed");
}

static void
on_changed(void *ctx, const struct volume_fact *f)
{
	(void)ctx;
	OK(!str_empty(f->name));
}

#define HOST(root)                                                             \
	(&(struct volumes_host){ root, used, .is_needed = is_needed,           \
				 .changed = on_changed })

static void
make(const char *root, const char *name, const char *facts)
{
	char path[200];
	struct err e;

	snprintf(path, sizeof(path), "%s/volumes/%s/_data/below", root, name);
	EQ(fs_mkdirs(path, 0755, &e), 0);
	snprintf(path, sizeof(path), "%s/volumes/%s/volume.json", root, name);
	if (facts != NULL)
		EQ(fs_write(path, facts, strlen(facts), 0600, &e), 0);
}

/* Returns the status. The response is in *ret_body, allocated in a. */
static int
ask_with(const char *root, const char *method, const char *path,
	 const char *json, struct arena *a, const char **ret_body)
{
	struct buf body = { 0 };
	struct request r;
	struct err e;
	int status;

	EQ(request_route(method, path, a, &r, &e), 0);
	EQ(op_row(r.op)->at, OP_AT_VOLUMES);
	r.body = json;
	r.body_len = json != NULL ? strlen(json) : 0;
	status = volumes_answer(HOST(root), &r, &body);
	*ret_body = arena_strdup(a, buf_cstr(&body));
	buf_fini(&body);
	return status;
}

static int
ask(const char *root, const char *method, const char *path, struct arena *a,
    const char **ret_body)
{
	return ask_with(root, method, path, NULL, a, ret_body);
}

struct row {
	const char *method, *path;
	int status;
	const char *has; /* text that the response must contain */
	const char *missing;
};

static const struct row rows[] = {
	{ "GET", "/volumes", 200, "\"Name\":\"data\"", "~removed" },
	{ "GET", "/volumes", 200, "\"Name\":\"torn\"", "volume.json" },
	{ "GET", "/volumes", 200, "\"Warnings\":null}", NULL },
	{ "GET", "/volumes?filters={\"dangling\":[\"true\"]}", 200, "\"torn\"",
	  "\"data\"" },
	{ "GET", "/volumes?filters={\"dangling\":[\"false\"]}", 200, "\"data\"",
	  "\"torn\"" },
	{ "GET", "/volumes?filters={\"label\":[\"a=b\"]}", 200, "\"data\"",
	  "\"torn\"" },
	{ "GET", "/volumes?filters={\"name\":[\"or\"]}", 200, "\"torn\"",
	  "\"data\"" },
	{ "GET", "/volumes?filters={\"driver\":[\"nfs\"]}", 200,
	  "\"Volumes\":[]", NULL },
	{ "GET", "/volumes?filters={\"zork\":[\"x\"]}", 400, "invalid filter",
	  NULL },
	{ "GET", "/volumes/data", 200,
	  "{\"CreatedAt\":\"2024-01-02T03:04:05Z\",\"Driver\":\"local\","
	  "\"Labels\":{\"a\":\"b\"},\"Mountpoint\":\"/",
	  NULL },
	{ "GET", "/volumes/nope", 404, "get nope: no such volume", NULL },
	{ "GET", "/volumes/..", 404, "no such volume", NULL },
	{ "DELETE", "/volumes/..", 404, "no such volume", NULL },
	{ "DELETE", "/volumes/data?force=1", 409,
	  "remove data: volume is in use - [db.1.x]", NULL },
	{ "DELETE", "/volumes/torn", 204, "", NULL },
	{ "DELETE", "/volumes/torn", 404, "no such volume", NULL },
	{ "DELETE", "/volumes/torn?force=1", 204, "", NULL },
	{ "GET", "/volumes", 200, "\"data\"", "\"torn\"" },
};

/* Waits for the thread that deletes renamed volumes. */
static void
wait_until_removed(const char *root)
{
	time_t end = time(NULL) + 60;
	char path[200];

	snprintf(path, sizeof(path), "%s/volumes/~removed.0", root);
	while (fs_exists(path) && time(NULL) < end)
		sched_yield();
	OK(!fs_exists(path));
}

T(volumes_are_listed_shown_and_removed)
{
	char root[] = "/tmp/swarm-volumes.XXXXXX";
	struct err e;

	OK(mkdtemp(root) != NULL);
	make(root, "data",
	     "{\"Name\":\"data\",\"Driver\":\"local\",\"CreatedAt\":"
	     "\"2024-01-02T03:04:05Z\",\"Labels\":{\"a\":\"b\"}}");
	make(root, "torn", "{\"Name\":");
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *body;
		struct arena a;

		arena_init(&a);
		T_ROW(rows[i].path);
		EQ(ask(root, rows[i].method, rows[i].path, &a, &body),
		   rows[i].status);
		if (strstr(body, rows[i].has) == NULL)
			EQ_STR(body, rows[i].has);
		OK(rows[i].missing == NULL ||
		   strstr(body, rows[i].missing) == NULL);
		arena_fini(&a);
	}
	wait_until_removed(root);
	EQ(fs_remove_tree(root, &e), 0);
}

/* volumes_answer() aborts if there is no handler. Pruning has its own function,
 * because its answer takes a while. */
T(each_operation_at_volumes_has_a_handler)
{
	for (enum op op = 1; op < OP_END; op++) {
		struct request r = { .op = op, .target = "x" };
		struct buf body = { 0 };

		if (op_row(op)->at != OP_AT_VOLUMES || op == OP_VOLUME_PRUNE)
			continue;
		T_ROW(op_row(op)->routes[0]);
		OK(volumes_answer(HOST("/dev/null"), &r, &body) != 0);
		buf_fini(&body);
	}
}

T(a_host_without_volumes_has_an_empty_list)
{
	const char *body;
	struct arena a;

	arena_init(&a);
	EQ(ask("/nowhere", "GET", "/volumes", &a, &body), 200);
	EQ_STR(body, "{\"Volumes\":[],\"Warnings\":null}\n");
	arena_fini(&a);
}

T(volumes_are_created_as_in_docker)
{
	static const struct {
		const char *body;
		int status;
		const char *has;
	} made[] = {
		{ "{\"Name\":\"tmp\",\"DriverOpts\":{\"type\":\"tmpfs\","
		  "\"device\":\"tmpfs\"},\"Labels\":{\"x\":\"y\"}}",
		  201,
		  "\"Name\":\"tmp\",\"Options\":{\"device\":\"tmpfs\","
		  "\"type\":\"tmpfs\"},\"Scope\":\"local\"}" },
		/* it exists and stays as it is */
		{ "{\"Name\":\"tmp\"}", 201, "\"Labels\":{\"x\":\"y\"}" },
		{ "{}", 201,
		  "\"Labels\":{\"com.docker.volume.anonymous\":\"\"}" },
		{ "{\"Name\":\"v2\",\"Driver\":\"nope\"}", 404,
		  "create v2: error looking up volume plugin nope: plugin "
		  "\\\"nope\\\" not found" },
		{ "{\"Name\":\"v2\",\"DriverOpts\":{\"zork\":\"1\"}}", 400,
		  "create v2: invalid option: \\\"zork\\\"" },
		{ "{\"Name\":\"v2\",\"ClusterVolumeSpec\":{\"Group\":\"a\"}}",
		  400, "ClusterVolumeSpec" },
	};
	char root[] = "/tmp/swarm-volumes.XXXXXX";
	struct err e;

	OK(mkdtemp(root) != NULL);
	for (size_t i = 0; i < ARRAY_LEN(made); i++) {
		const char *body;
		struct arena a;

		arena_init(&a);
		T_ROW(made[i].body);
		EQ(ask_with(root, "POST", "/volumes/create", made[i].body, &a,
			    &body),
		   made[i].status);
		if (strstr(body, made[i].has) == NULL)
			EQ_STR(body, made[i].has);
		arena_fini(&a);
	}
	EQ(fs_remove_tree(root, &e), 0);
}

T(prune_takes_unused_volumes)
{
	static const struct {
		const char *filters, *gone; /* the first one, or why */
		uint32_t count;
	} pruned[] = {
		{ "{\"zork\":[\"1\"]}", "invalid filter 'zork'", 0 },
		{ "{\"all\":[\"x\"]}", "invalid filter 'all=[x]'", 0 },
		{ "{\"all\":[\"1\"],\"label\":[\"a\"]}", "mine", 1 },
		{ "", "nameless", 1 },
		{ "", NULL, 0 },
		{ "{\"all\":{\"true\":true}}", "other", 1 },
	};
	char root[] = "/tmp/swarm-volumes.XXXXXX";
	struct err e;

	OK(mkdtemp(root) != NULL);
	make(root, "data", NULL); /* in use */
	make(root, "mine", "{\"Labels\":{\"a\":\"b\"}}");
	make(root, "mounted", "{\"Options\":{\"type\":\"nfs\"}}");
	make(root, "nameless",
	     "{\"Labels\":{\"com.docker.volume.anonymous\":\"\"}}");
	make(root, "other", NULL);
	make(root, "needed", NULL);
	make(root, "shop_data.dir", "{\"Labels\":{\"a\":\"b\"}}");
	make(root, "shop_acme.json.file", NULL);
	for (size_t i = 0; i < ARRAY_LEN(pruned); i++) {

		struct request r = { .params.filters = pruned[i].filters,
				     .api_minor = 50 };
		struct volumes_pruned p = { 0 };
		struct arena a;

		arena_init(&a);
		T_ROW(pruned[i].filters);
		if (volumes_prune(HOST(root), &r, &a, &p, &e) < 0)
			EQ_STR(e.msg, pruned[i].gone);
		EQ(p.names.count, pruned[i].count);
		if (p.names.count > 0) {
			EQ_STR(p.names.v[0], pruned[i].gone);
			OK(fs_exists(p.paths.v[0]));
		}
		arena_fini(&a);
	}
	EQ(fs_remove_tree(root, &e), 0);
}

static int
resolve_nas(const char *host, struct arena *a, const char **ret, struct err *e)
{
	(void)a, (void)e;
	EQ_STR(host, "nas");
	*ret = "10.0.0.9";
	return 0;
}

T(options_of_file_servers_reach_the_kernel)
{
	static const struct {
		const char *type, *device, *o, *data; /* data NULL: refused */
	} mounts[] = {
		{ "cifs", "//nas/s", "password=x,,ro,ro,,vers=3",
		  "password=x,,ro,vers=3,addr=10.0.0.9" },
		{ "cifs", "//nas/s", "password=%x,,,addr=nas",
		  "password=%x,,,addr=10.0.0.9" },
		{ "cifs", "//nas/s", "credentials=/root/c", NULL },
		{ "nfs", ":/p", "addr=nas,_netdev,soft", "addr=10.0.0.9,soft" },
		{ "nfs4", "nas:/p", "rw", "addr=10.0.0.9" },
		{ "nfs", "[fd00::1]:/p", "", "addr=fd00::1" },
	};
	struct err e;

	for (size_t i = 0; i < ARRAY_LEN(mounts); i++) {
		struct kv v[] = { { "device", mounts[i].device },
				  { "o", mounts[i].o },
				  { "type", mounts[i].type } };
		struct volume_mount_call w = { 0 };

		T_ROW(mounts[i].o);
		EQ(volume_mount_read(&(struct kvs){ v, 3 }, resolve_nas, &w,
				     &e),
		   mounts[i].data != NULL ? 0 : -EINVAL);
		EQ_STR(buf_cstr(&w.data),
		       mounts[i].data != NULL ? mounts[i].data : "");
		buf_fini(&w.data);
	}
}
