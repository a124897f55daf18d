/* params_test.c - the parameters of every operation, and its dry run. */
#include "core/protocol/params.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/protocol/action.h"
#include "core/protocol/params_table.h"
#include "core/protocol/request.h"
#include "test/t.h"

static struct arena arena;
static struct err e;

/* Routes "METHOD PATH" with the target x and a query. */
static int
route(const char *line, const char *query, struct request *ret)
{
	const char *path = strchr(line, ' ') + 1, *id = strchrnul(path, '{');

	return request_route(
		arena_strndup(&arena, line, path - 1 - line),
		arena_printf(&arena, "%.*s%s%s?%s", (int)(id - path), path,
			     *id ? "x" : "", *id ? strchr(id, '}') + 1 : "",
			     query),
		&arena, ret, &e);
}

static struct request
routed(const char *line, const char *query)
{
	struct request r;

	EQ(route(line, query, &r), 0);
	return r;
}

static const char *
wire_text(const struct request *r)
{
	const struct kvs query = request_wire_query(r, &arena);
	const char *text = "";

	for (uint32_t i = 0; i < query.count; i++)
		text = arena_printf(&arena, "%s%s%s=%s", text, i > 0 ? "&" : "",
				    query.v[i].key, query.v[i].value);
	return text;
}

/* ---- dry runs ------------------------------------------------------------ */

static const char *const spellings[] = { "dry-run", "dryRun", "dry", "dry_run",
					 "DRYRUN" };

/* This list is independent of the table of operations. */
static bool
has_dry_run(enum op op)
{
	return op == OP_STACK_DEPLOY || op == OP_STACK_ROLLBACK ||
	       op == OP_STACK_RESTORE || op == OP_SERVICE_REBALANCE ||
	       op == OP_VOLUME_PROMOTE || op == OP_ROLLOUT_UPGRADE;
}

static bool
is_audited(struct request r)
{
	struct audit_record record;

	r.source = "socket";
	return action_record(&r, 200, (struct bytes){ 0 }, &arena, &record);
}

static void
check_dry_run(enum op op, const char *line, const char *name)
{
	const char *query = arena_printf(&arena, "%s=true", name);
	const bool reads = op_row(op)->changes == OP_CHANGES_NOTHING &&
			   str_starts(op_row(op)->routes[0], "GET ");
	const int expected = has_dry_run(op) || reads ? 0 : -EINVAL;
	struct request plain = routed(line, ""), r = plain;

	EQ(plain.op, op);
	EQ(request_add_form(&r, query, &arena, &e), expected);
	EQ(route(line, query, &r), expected);
	if (expected == 0) {
		EQ(r.params.dry_run, has_dry_run(op));
		EQ(is_audited(r), is_audited(plain) && !has_dry_run(op));
	}
	r = routed(line, arena_printf(&arena, "%s=false", name));
	OK(!r.params.dry_run);
	EQ(is_audited(r), is_audited(plain));
	if (reads)
		return;
	EQ(route(line, name, &r), -EINVAL);
	EQ(route(line, arena_printf(&arena, "%s=All", name), &r), -EINVAL);
	EQ(route(line, arena_printf(&arena, "%s=0&%s", name, query), &r),
	   -EINVAL);
}

T(each_route_has_a_dry_run_or_refuses_it_or_only_reads)
{
	for (enum op op = 1; op < OP_END; op++) {
		const struct op_row *row = op_row(op);

		for (size_t i = 0; i < OP_ROUTES_MAX && row->routes[i]; i++) {
			T_ROW(row->routes[i]);
			for (size_t k = 0; k < ARRAY_LEN(spellings); k++)
				check_dry_run(op, row->routes[i], spellings[k]);
		}
	}
	arena_fini(&arena);
}

/* A manager of 0.7.0 passes on what it has not checked. */
T(each_change_from_another_node_has_a_dry_run_or_refuses_it)
{
	for (enum op op = 1; op < OP_END; op++) {
		for (size_t k = 0; k < ARRAY_LEN(spellings); k++) {
			struct kv dry = { spellings[k], "1" };
			struct request r = { .op = op };

			if (op_row(op)->changes <= OP_CHANGES_NOTHING)
				continue;
			EQ(request_set_query(&r, (struct kvs){ &dry, 1 },
					     &arena, &e),
			   has_dry_run(op) ? 0 : -EINVAL);
			EQ(r.params.dry_run, has_dry_run(op));
		}
	}
	arena_fini(&arena);
}

T(one_spelling_of_a_dry_run_does_not_cancel_another)
{
	OK(routed("POST /stacks/x/deploy", "dry=1&dryRun=0").params.dry_run);
	arena_fini(&arena);
}

T(a_dry_run_is_passed_on_in_the_spellings_of_the_previous_release)
{
	const struct request r = routed("POST /stacks/x/deploy", "dryRun=1");

	EQ_STR(wire_text(&r), "dry=true&dry-run=true&dryRun=1");
	arena_fini(&arena);
}

/* ---- the table ----------------------------------------------------------- */

static const struct param *
row_of(uint16_t member)
{
	for (size_t i = 0; i < ARRAY_LEN(params_table); i++)
		if (params_table[i].member == member)
			return &params_table[i];
	return NULL;
}

T(each_declared_parameter_has_a_name_of_its_own)
{
	for (enum op op = 1; op < OP_END; op++) {
		for (const uint16_t *p = op_row(op)->params; p && *p; p++) {
			OK(row_of(*p) != NULL);
			T_ROW(row_of(*p)->name);
			for (const uint16_t *q = p + 1; *q != 0; q++)
				OK(!str_eq(row_of(*p)->name, row_of(*q)->name));
		}
	}
}

static void
check_round_trip(const struct param *p, enum op op)
{
	static const char *const samples[] = {
		[PARAM_FLAG] = "true",	  [PARAM_TRISTATE] = "false",
		[PARAM_SWITCH] = "false", [PARAM_STRICT] = "true",
		[PARAM_DRY] = "true",	  [PARAM_TEXT] = "a b",
		[PARAM_NUMBER] = "0",	  [PARAM_SIGNED] = "-1",
		[PARAM_LIST] = "a,b",	  [PARAM_LINES] = "a,\nb",
		[PARAM_PREFIX] = "x",
	};
	struct arena first = { 0 };
	struct kv given = { arena_strdup(&first, p->name),
			    arena_strdup(&first, samples[p->kind]) };
	struct request r = { .op = op }, copy;
	struct kvs sent;

	EQ(request_set_query(&r, (struct kvs){ &given, 1 }, &first, &e), 0);
	request_copy(&r, &arena, &copy);
	arena_wipe(&first);
	copy.raw_query = (struct kvs){ 0 };
	sent = request_wire_query(&copy, &arena);
	EQ(sent.count, p->kind == PARAM_DRY ? 2 : 1);
	EQ_STR(kvs_get(&sent, p->name), samples[p->kind]);
}

T(each_parameter_is_used_and_survives_a_copy_and_the_wire)
{
	for (size_t i = 0; i < ARRAY_LEN(params_table); i++) {
		const struct param *p = &params_table[i];
		unsigned users = 0;

		T_ROW(p->name);
		OK(p->name[sizeof(p->name) - 1] == '\0');
		for (enum op op = 1; op < OP_END; op++) {
			if (!params_is_declared(op, p->member))
				continue;
			check_round_trip(p, op);
			users++;
		}
		OK(users > 0);
	}
	arena_fini(&arena);
}

/* ---- values -------------------------------------------------------------- */

/* These two would skip the restore point, and the audit record. */
T(an_undeclared_parameter_has_no_effect)
{
	OK(!routed("POST /stacks/x/deploy", "rollback=previous")
		    .params.rollback);
	OK(!routed("POST /stacks/x/deploy", "warn=true").params.warn);
	OK(!routed("GET /networks", "verbose=x").params.verbose);
	arena_fini(&arena);
}

T(a_flag_is_true_unless_it_says_no)
{
	static const char *const no[] = { "", "0", "no", "False", "none" };

	for (size_t i = 0; i < ARRAY_LEN(no); i++)
		OK(!routed("DELETE /nodes/x",
			   arena_printf(&arena, "force=%s", no[i]))
			    .params.force);
	OK(routed("DELETE /nodes/x", "force=yes").params.force);
	OK(routed("POST /swarm/update", "rotateWorkerToken=T")
		   .params.rotate_worker_token);
	OK(!routed("POST /swarm/update", "rotateWorkerToken=F")
		    .params.rotate_worker_token);
	arena_fini(&arena);
}

T(an_empty_value_is_absent_except_where_docker_reads_it_as_false)
{
	EQ(routed("POST /stacks/x/deploy", "snapshot=").params.snapshot, UNSET);
	EQ(routed("GET /containers/x/stats", "stream=").params.stream, NO);
	EQ(routed("GET /containers/x/stats", "").params.stream, UNSET);
	arena_fini(&arena);
}

/* A typing error must not rotate a token, or select all services. */
T(invalid_values_are_refused)
{
	static const char *const rows[][3] = {
		{ "POST /swarm/update", "rotateManagerToken=none",
		  "rotateManagerToken: none: want true or false" },
		{ "POST /swarm/update", "rotateManagerUnlockKey=yes",
		  "rotateManagerUnlockKey: yes: want true or false" },
		{ "GET /services", "status=x",
		  "status: x: want true or false" },
		{ "GET /services/a", "insertDefaults=x",
		  "insertDefaults: x: want true or false" },
		{ "GET /networks/a", "verbose=x",
		  "verbose: x: want true or false" },
		{ "POST /stacks/a/stop", "t=1s", "t: 1s: want a number" },
		{ "POST /stacks/a/stop", "services=,",
		  "services: ,: want a list" },
		{ "POST /nodes/a/update", "version=-1",
		  "version: -1: want a number" },
	};
	struct request r;

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		EQ(route(rows[i][0], rows[i][1], &r), -EINVAL);
		EQ_STR(e.msg, arena_printf(&arena, "invalid value for %s",
					   rows[i][2]));
	}
	arena_fini(&arena);
}

T(only_lists_may_be_repeated)
{
	struct request r = routed("POST /stacks/x/stop",
				  "services=a,b&t=1&services=c&t=2");

	EQ(r.params.services.count, 3);
	EQ_STR(r.params.services.v[2], "c");
	EQ(r.params.timeout_s.v, 1);
	r = routed("POST /images/create", "fromSrc=-&changes=a,b&changes=c");
	EQ(r.params.changes.count, 2);
	EQ_STR(r.params.changes.v[0], "a,b");
	arena_fini(&arena);
}

T(the_wire_keeps_what_has_not_changed)
{
	struct request r =
		routed("POST /stacks/x/deploy", "prune=1&later=x&asked=5&t=3");

	EQ_STR(wire_text(&r), "asked=5&later=x&prune=1&t=3");
	r.params.asked_ns.set = false;
	r.params.timeout_s.v = 4;
	r.params.message = "m";
	EQ_STR(wire_text(&r), "later=x&message=m&prune=1&t=4");
	arena_fini(&arena);
}
