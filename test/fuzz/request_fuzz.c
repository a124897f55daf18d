/*
 * request_fuzz.c - any bytes as "METHOD PATH\nFILTERS": rejected with a
 * message, or routed as a complete request.
 */
#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/protocol/pattern.h"
#include "core/protocol/request.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The leader must accept what a follower has, and never omit a dry run. */
static void
check_wire(const struct request *r, struct arena *a)
{
	struct request copy, arrived = { .op = r->op };
	struct err e;

	request_copy(r, a, &copy);
	check(request_set_query(&arrived, request_wire_query(&copy, a), a,
				&e) == 0);
	check(arrived.params.dry_run == r->params.dry_run);
}

static void
use(struct request *r, struct arena *a)
{
	static const char *const allowed[] = { "id", "label", "name", NULL };
	struct filters f = { 0 };
	struct patterns *names;
	struct err e = { 0 };

	check(r->target && op_row(r->op)->at);
	check(r->raw_query.count <= REQUEST_QUERY_MAX);
	check(r->api_minor >= API_MINOR_MIN && r->api_minor <= API_MINOR_MAX);
	for (uint32_t i = 1; i < r->raw_query.count; i++)
		check(strcmp(r->raw_query.v[i - 1].key, r->raw_query.v[i].key) <
		      0);
	check_wire(r, a);
	if (filters_read(r->params.filters, allowed, a, &f, &e) < 0)
		check(e.msg[0]);
	(void)filters_match(&f, "id", "x");
	names = patterns_new(filters_get(&f, "name"));
	(void)patterns_match(names, "/web.1.k2jh3gk4jhg5k34jh5gk3j4h5");
	patterns_free(names);
	(void)filters_match_labels(&f, "label", &r->raw_query);
	if (request_add_form(r, kvs_get(&r->raw_query, "form") ?: "", a, &e) <
	    0)
		check(e.msg[0]);
	check(r->raw_query.count <= REQUEST_QUERY_MAX);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct arena a;
	struct request r;
	struct err e = { 0 };
	char *method, *path;

	arena_init(&a);
	method = arena_strndup(&a, (const char *)data, size);
	path = strchr(method, ' ');
	if (path) {
		*path++ = '\0';
		if (request_route(method, path, &a, &r, &e) == 0)
			use(&r, &a);
		else
			check(e.msg[0]);
	}
	arena_fini(&a);
	return 0;
}
