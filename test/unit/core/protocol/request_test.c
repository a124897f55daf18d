/* request_test.c - tables of routes, queries and filters, and their meaning. */
#include "core/protocol/request.h"

#include <errno.h>

#include "test/t.h"

static int
route(const char *method, const char *path, struct arena *a, struct request *r,
      struct err *e)
{
	memset(r, 0, sizeof(*r));
	memset(e, 0, sizeof(*e));
	return request_route(method, path, a, r, e);
}

T(routes_find_their_operation)
{
	static const struct {
		const char *method, *path;
		enum op op;
		const char *target;
	} rows[] = {
		{ "GET", "/_ping", OP_PING, "" },
		{ "HEAD", "/v1.50/_ping", OP_PING, "" },
		{ "GET", "/v1.24/version", OP_VERSION, "" },
		{ "GET", "/info?x", OP_INFO, "" },
		{ "GET", "/swarm", OP_SWARM_INSPECT, "" },
		{ "POST", "/swarm/init", OP_SWARM_INIT, "" },
		{ "POST", "/swarm/leave?force=1", OP_SWARM_LEAVE, "" },
		{ "GET", "/swarm/unlockkey", OP_SWARM_UNLOCK_KEY, "" },
		{ "GET", "/nodes", OP_NODE_LIST, "" },
		{ "GET", "/nodes/abc", OP_NODE_INSPECT, "abc" },
		{ "DELETE", "/nodes/abc?force=1", OP_NODE_REMOVE, "abc" },
		{ "POST", "/nodes/abc/update?version=4", OP_NODE_UPDATE,
		  "abc" },
		{ "POST", "/v1.50/services/create", OP_SERVICE_CREATE, "" },
		{ "GET", "/services/web%2Dx", OP_SERVICE_INSPECT, "web-x" },
		{ "GET", "/services/a+b", OP_SERVICE_INSPECT, "a+b" },
		{ "POST", "/services/web/update", OP_SERVICE_UPDATE, "web" },
		{ "POST", "/services/web/rebalance?dryRun=1",
		  OP_SERVICE_REBALANCE, "web" },
		{ "GET", "/services/web/logs", OP_SERVICE_LOGS, "web" },
		{ "GET", "/tasks/t/logs", OP_TASK_LOGS, "t" },
		{ "GET", "/networks/", OP_NETWORK_LIST, "" },
		{ "GET", "/networks/host", OP_NETWORK_INSPECT, "host" },
		{ "GET", "/containers/json", OP_CONTAINER_LIST, "" },
		{ "GET", "/containers/ab/json", OP_CONTAINER_INSPECT, "ab" },
		{ "GET", "/images/json", OP_IMAGE_LIST, "" },
		{ "GET", "/images/a/b:c@sha256:00/json", OP_IMAGE_INSPECT,
		  "a/b:c@sha256:00" },
		{ "GET", "/images/a%2Fb/json", OP_IMAGE_INSPECT, "a/b" },
		{ "DELETE", "/images/h:5000/a/b", OP_IMAGE_REMOVE,
		  "h:5000/a/b" },
		{ "GET", "/distribution/docker.io/library/x/json",
		  OP_DISTRIBUTION, "docker.io/library/x" },
		{ "POST", "/networks/create", OP_NETWORK_CREATE, "" },
		{ "POST", "/networks/prune", OP_NETWORK_PRUNE, "" },
		{ "DELETE", "/networks/web", OP_NETWORK_REMOVE, "web" },
		{ "POST", "/networks/web/connect", OP_NETWORK_CONNECT, "web" },
		{ "POST", "/images/create?fromImage=x", OP_IMAGE_PULL, "" },
		{ "POST", "/images/create?fromSrc=-", OP_IMAGE_IMPORT, "" },
		{ "POST", "/build", OP_NOT_SUPPORTED, "building images" },
		{ "GET", "/images/search", OP_NOT_SUPPORTED,
		  "searching registries" },
	};
	struct arena a;
	struct request r;
	struct err e;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].path);
		EQ(route(rows[i].method, rows[i].path, &a, &r, &e), 0);
		EQ(r.op, rows[i].op);
		EQ_STR(r.target, rows[i].target);
	}
	arena_fini(&a);
}

T(unknown_routes_are_refused_with_dockers_message)
{
	static const struct {
		const char *method, *path;
		int code;
		const char *msg;
	} rows[] = {
		{ "GET", "/", -ENOENT, "page not found" },
		{ "GET", "", -ENOENT, "page not found" },
		{ "GET", "/nodes/", -ENOENT, "page not found" },
		{ "GET", "/nodes/a/b", -ENOENT, "page not found" },
		{ "PUT", "/nodes", -ENOENT, "page not found" },
		{ "GET", "/services/create/", -ENOENT, "page not found" },
		{ "GET", "/images//", -ENOENT, "page not found" },
		/* "docker inspect X" tries other kinds of objects only after a
		 * 404 */
		{ "GET", "/plugins/x/json", -ENOENT, "page not found" },
		{ "GET", "/v1.50", -ENOENT, "page not found" },
		{ "GET", "/v1x/info", -ENOENT, "page not found" },
		{ "GET", "/v1./info", -ENOENT, "page not found" },
		{ "GET", "/v1.20/info", -EINVAL,
		  "client version 1.20 is too old. Minimum supported API "
		  "version is 1.24, please upgrade your client to a newer "
		  "version" },
		{ "GET", "/v1.99/info", -EINVAL,
		  "client version 1.99 is too new. Maximum supported API "
		  "version is 1.50" },
		{ "GET", "/v2.0/info", -EINVAL,
		  "client version 2.0 is too new. Maximum supported API "
		  "version is 1.50" },
		{ "GET", "/nodes/%", -EINVAL,
		  "invalid URL escape in the path" },
		{ "GET", "/nodes/%4", -EINVAL,
		  "invalid URL escape in the path" },
		{ "GET", "/nodes/%zz", -EINVAL,
		  "invalid URL escape in the path" },
		{ "GET", "/nodes/%00", -EINVAL,
		  "invalid URL escape in the path" },
		{ "GET", "/nodes?a=%f", -EINVAL,
		  "invalid URL escape in the query" },
	};
	struct arena a;
	struct request r;
	struct err e;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].path);
		EQ(route(rows[i].method, rows[i].path, &a, &r, &e),
		   rows[i].code);
		EQ_STR(e.msg, rows[i].msg);
		EQ(r.op, 0);
	}
	arena_fini(&a);
}

T(the_query_is_decoded_and_its_first_value_counts)
{
	struct arena a;
	struct request r;
	struct err e;

	arena_init(&a);
	EQ(route("GET", "/v1.41/events?until=x+y%26&a=1&until=2&&since&d=", &a,
		 &r, &e),
	   0);
	EQ(r.api_minor, 41);
	EQ(r.raw_query.count, 4);
	EQ_STR(r.raw_query.v[0].key, "a");
	EQ_STR(r.params.until, "x y&");
	OK(r.params.since == NULL);
	arena_fini(&a);
}

/* As "curl -d force=1" sends them. */
T(a_form_adds_and_overrides_parameters)
{
	struct arena a;
	struct request r;
	struct err e;

	arena_init(&a);
	EQ(route("POST", "/swarm/leave?force=0&announce=1", &a, &r, &e), 0);
	EQ(request_add_form(&r, "force=1&y=a+b", &a, &e), 0);
	OK(r.params.force && r.params.announce);
	EQ_STR(kvs_get(&r.raw_query, "y"), "a b");
	EQ(request_add_form(&r, "x=%zz", &a, &e), -EINVAL);
	arena_fini(&a);
}

T(too_many_query_parameters_are_refused)
{
	char path[512] = "/info?";
	struct arena a;
	struct request r;
	struct err e;

	arena_init(&a);
	for (int i = 0; i < REQUEST_QUERY_MAX; i++)
		snprintf(path + strlen(path), 8, "k%d&", i);
	EQ(route("GET", path, &a, &r, &e), 0);
	EQ(r.raw_query.count, REQUEST_QUERY_MAX);
	snprintf(path + strlen(path), 8, "more");
	EQ(route("GET", path, &a, &r, &e), -EINVAL);
	EQ_STR(e.msg, "too many query parameters: at most 32");
	arena_fini(&a);
}

static const char *const allowed[] = { "id", "name", "label", NULL };

T(filters_are_read_in_both_forms)
{
	static const char *const rows[] = {
		"{\"name\":{\"a\":true,\"b\":true,\"c\":false},\"id\":{}}",
		"{\"name\":[\"a\",\"b\"]}",
	};
	struct arena a;
	struct filters f;
	struct err e;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i]);
		EQ(filters_read(rows[i], allowed, &a, &f, &e), 0);
		EQ(filters_get(&f, "name")->count, 2);
		OK(!filters_get(&f, "id"));
		OK(filters_match(&f, "name", "a"));
		OK(filters_match(&f, "name", "b"));
		OK(!filters_match(&f, "name", "c"));
		OK(!filters_match(&f, "name", NULL));
		OK(filters_match(&f, "id", "whatever"));
	}
	EQ(filters_read("", allowed, &a, &f, &e), 0);
	EQ(f.count, 0);
	EQ(filters_read(NULL, allowed, &a, &f, &e), 0);
	arena_fini(&a);
}

T(bad_filters_are_refused)
{
	static const struct {
		const char *json, *msg;
	} rows[] = {
		{ "{\"x\":[]}", "invalid filter 'x'" },
		{ "[]", "invalid filter: want an object" },
		{ "{\"id\":1}", "invalid filter: want {\"value\":true}" },
		{ "{\"id\":[1]}", "invalid filter: want strings" },
		{ "{\"id\":{\"a\":1}}", "invalid filter: want true after 'a'" },
	};
	struct arena a;
	struct filters f;
	struct err e;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].json);
		EQ(filters_read(rows[i].json, allowed, &a, &f, &e), -EINVAL);
		EQ_STR(e.msg, rows[i].msg);
	}
	EQ(filters_read("{\"id\":", allowed, &a, &f, &e), -EINVAL);
	arena_fini(&a);
}

T(all_label_filters_must_match)
{
	static struct kv v[] = { { "a", "1" }, { "b", "" } };
	static const struct kvs labels = { v, 2 };
	static const struct {
		const char *json;
		bool holds;
	} rows[] = {
		{ "{}", true },
		{ "{\"label\":[\"a\"]}", true },
		{ "{\"label\":[\"a=1\",\"b\"]}", true },
		{ "{\"label\":[\"b=\"]}", true },
		{ "{\"label\":[\"a=1\",\"c\"]}", false },
		{ "{\"label\":[\"a=2\"]}", false },
		{ "{\"label\":[\"a=\"]}", false },
		{ "{\"label\":[\"\"]}", false },
	};
	struct arena a;
	struct filters f;
	struct err e;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].json);
		EQ(filters_read(rows[i].json, allowed, &a, &f, &e), 0);
		EQ(filters_match_labels(&f, "label", &labels), rows[i].holds);
	}
	arena_fini(&a);
}

T(a_key_has_1_to_128_of_a_few_characters)
{
	char key[REQUEST_KEY_MAX + 2];

	OK(request_key_valid("a"));
	OK(request_key_valid("A-Z_09-az"));
	OK(!request_key_valid(""));
	OK(!request_key_valid("a b"));
	OK(!request_key_valid("a\n"));
	OK(!request_key_valid("\xc3\xa9"));
	memset(key, 'k', sizeof(key));
	key[REQUEST_KEY_MAX] = '\0';
	OK(request_key_valid(key));
	key[REQUEST_KEY_MAX] = 'k';
	key[REQUEST_KEY_MAX + 1] = '\0';
	OK(!request_key_valid(key));
}
