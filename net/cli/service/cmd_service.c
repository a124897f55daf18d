/* cmd_service.c - swarm service ls, ps, inspect, scale, rollback, rm. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/model/objects.h"
#include "core/model/port.h"
#include "net/cli/format.h"
#include "net/cli/pretty.h"
#include "net/cli/rows.h"
#include "net/cli/service/flags.h"
#include "net/cli/service/progress.h"
#include "net/cli/service/edit.h"
#include "net/cli/service/task.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"

#define IMAGE "Spec.TaskTemplate.ContainerSpec.Image"
#define JOB "Spec.Mode.ReplicatedJob."

static const struct column columns[] = {
	{ "ID", "ID", "id", 0 },
	{ "Name", "NAME", "name", 0 },
	{ "Mode", "MODE", "mode", 0 },
	{ "Replicas", "REPLICAS", "replicas", 0 },
	{ "Image", "IMAGE", "image", 0 },
	{ "Ports", "PORTS", "ports", 0 },
};

/* ---- ls -------------------------------------------------------------- */

static const char *
mode_cell(const json_t *service)
{
	static const char *const cells[] = {
		[MODE_REPLICATED] = "replicated",
		[MODE_GLOBAL] = "global",
		[MODE_REPLICATED_JOB] = "replicated job",
		[MODE_GLOBAL_JOB] = "global job",
	};

	return cells[tree_mode(service)];
}

/* Consecutive ports, shown as one range: "*:80-82->80-82/tcp". */
struct port_run {
	int64_t pub, pub_end, target, target_end;
	const char *protocol, *address;
};

static void
put_run(const struct port_run *r, struct buf *b)
{
	if (r->pub == 0)
		return;
	buf_printf(b, "%s%s:%lld", b->len ? ", " : "", r->address,
		   (long long)r->pub);
	if (r->pub_end > r->pub)
		buf_printf(b, "-%lld", (long long)r->pub_end);
	buf_printf(b, "->%lld", (long long)r->target);
	if (r->target_end > r->target)
		buf_printf(b, "-%lld", (long long)r->target_end);
	buf_printf(b, "/%s", r->protocol);
}

static bool
follows(const struct port_run *r, const struct port_run *p)
{
	int64_t pub = p->pub - r->pub_end, target = p->target - r->target_end;
	bool range = r->target_end != r->target;

	return r->pub != 0 && str_eq(p->protocol, r->protocol) &&
	       str_eq(p->address, r->address) && pub >= 0 && pub <= 1 &&
	       target >= 0 && target <= 1 &&
	       !(range && p->target <= r->target_end);
}

static int
cmp_ports(const void *x, const void *y)
{
	const json_t *a = *(json_t *const *)x, *b = *(json_t *const *)y;
	int d = strcmp(tree_str(a, "Protocol"), tree_str(b, "Protocol"));
	int64_t pa = tree_i64(a, "PublishedPort"),
		pb = tree_i64(b, "PublishedPort");

	if (d == 0)
		d = strcmp(tree_str(a, "HostIP"), tree_str(b, "HostIP"));
	return d != 0 ? d : (pa > pb) - (pa < pb);
}

static const char *
ports_cell(struct arena *a, const json_t *service)
{
	struct port_run run = { 0 };
	struct buf b = { 0 };
	const char *text;
	size_t count;
	json_t **ports = tree_sorted(tree_get(service, "Endpoint.Ports"),
				     &count, cmp_ports);

	for (size_t i = 0; i < count; i++) {
		const char *mode = tree_str(ports[i], "PublishMode");
		struct port_run p = {
			.pub = tree_i64(ports[i], "PublishedPort"),
			.target = tree_i64(ports[i], "TargetPort"),
			.protocol =
				str_or(tree_str(ports[i], "Protocol"), "tcp"),
			.address = port_address_text(
				tree_str(ports[i], "HostIP"), a),
		};

		if (!str_eq(str_or(mode, "ingress"), "ingress"))
			continue;
		p.pub_end = p.pub;
		p.target_end = p.target;
		if (follows(&run, &p)) {
			run.pub_end = p.pub;
			run.target_end = p.target;
			continue;
		}
		put_run(&run, &b);
		run = p;
	}
	put_run(&run, &b);
	text = arena_strdup(a, buf_cstr(&b));
	buf_fini(&b);
	mem_free(ports);
	return text;
}

static void
add_service(void *ctx, const json_t *service)
{
	struct table *t = ctx;
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);

	cell[0] = short_id(a, tree_str(service, "ID"));
	cell[1] = arena_strdup(a, tree_str(service, "Spec.Name"));
	cell[2] = arena_strdup(a, mode_cell(service));
	cell[3] = text_replicas(a, service);
	cell[4] = arena_strdup(a, text_image(a, tree_str(service, IMAGE)));
	cell[5] = ports_cell(a, service);
}

/* Docker's "0/1 (1/1 completed)" looks like a missing replica. */
static void
add_for_status(void *ctx, const json_t *service)
{
	struct table *t = ctx;
	const char **cell;

	add_service(t, service);
	cell = t->rows[t->count - 1];
	if (!mode_is_job(tree_mode(service)) ||
	    tree_get(service, "StoppedAt") != NULL ||
	    tree_i64(service, "ServiceStatus.RunningTasks") > 0)
		return;
	if (json_object_get(tree_get(service, "Spec.Labels"), LABEL_SCHEDULE))
		cell[3] = "scheduled";
	else if (tree_job_is_done(service))
		cell[3] = "completed";
}

static int
print_services(struct cli *cli, const struct parsed *p,
	       const struct strings *rows,
	       void (*add)(void *ctx, const json_t *service))
{
	const char *filters = NULL;
	struct err e = { 0 };
	struct table t;
	int rc = cli_filters(cli, rows, &filters, &e);

	table_init(&t, cli, columns, ARRAY_LEN(columns));
	if (rc == 0)
		rc = cli_get_each(cli,
				  cli_path(cli, "/services",
					   &(struct params){
						   .status = true,
						   .summary = true,
						   .filters = filters,
					   }),
				  add, &t, &e);
	if (rc != 0) {
		rc = cli_fail_err(cli, &e);
	} else if (t.count == 0 && str_eq(p->command->path, "stack services")) {
		fprintf(cli->err, "Nothing found in stack: %s\n",
			cli_clean(&cli->arena, p->args.v[0]));
	} else {
		table_sort(&t, 1);
		rc = table_print(&t, flag_str(p, "format"),
				 flag_bool(p, "quiet"));
	}
	table_fini(&t);
	return rc;
}

int
services_print(struct cli *cli, const struct parsed *p,
	       const struct strings *rows)
{
	return print_services(cli, p, rows, add_service);
}

int
services_print_status(struct cli *cli, const struct parsed *p,
		      const struct strings *rows)
{
	return print_services(cli, p, rows, add_for_status);
}

static int
cmd_service_ls(struct cli *cli, const struct parsed *p)
{
	return services_print(cli, p, flag_list(p, "filter"));
}

/* ---- ps -------------------------------------------------------------- */

/* Finds the ID of a service; *ret_id is valid as long as names. */
static int
find_service(struct cli *cli, const char *ref, struct names *names,
	     const char **ret_id, struct err *e)
{
	json_t *service = NULL;
	int rc = cli_get(
		cli,
		arena_printf(&cli->arena, "/services/%s", cli_escape(cli, ref)),
		&service, e);

	if (rc == -ENOENT)
		return err_set(e, rc, "no such service: %s", ref);
	if (rc == -EINVAL)
		return err_set(e, rc,
			       "multiple services found with provided prefix: "
			       "%s",
			       ref);
	if (rc != 0)
		return rc;
	names_add_service(names, service);
	*ret_id = tree_str(service, "ID");
	json_decref(service);
	return 0;
}

/* On stderr, so that the output stays a table. */
static void
put_ties(struct cli *cli, const char *id)
{
	json_t *all = NULL;
	struct err e;

	(void)fflush(cli->out);
	/* The table is complete without these notes. */
	(void)cli_get(cli, arena_printf(&cli->arena, "/services/%s/ties", id),
		      &all, &e);
	for (size_t i = 0; i < json_array_size(all); i++)
		fprintf(cli->err, "%s\n",
			cli_clean(&cli->arena,
				  str_or(json_string_value(
						 json_array_get(all, i)),
					 "")));
	json_decref(all);
}

static int
cmd_service_ps(struct cli *cli, const struct parsed *p)
{
	struct names names = { .cli = cli };
	struct strings ids = { 0 };
	struct buf errors = { 0 };
	const char *filters = NULL;
	struct err e = { 0 };
	int rc;

	ids.v = arena_array(&cli->arena, p->args.count, sizeof(*ids.v));
	for (uint32_t i = 0; i < p->args.count; i++) {
		rc = find_service(cli, p->args.v[i], &names, &ids.v[ids.count],
				  &e);
		if (rc == 0)
			ids.count++;
		else
			buf_printf(&errors, "%s%s", errors.len ? "\n" : "",
				   e.msg);
	}
	rc = cli_filters(
		cli, filters_with(cli, flag_list(p, "filter"), "service", &ids),
		&filters, &e);
	if (rc != 0)
		rc = cli_fail_err(cli, &e);
	else if (ids.count > 0)
		rc = tasks_print(cli, p, filters, &names);
	for (uint32_t i = 0; i < ids.count && rc == CLI_OK; i++)
		if (!flag_bool(p, "quiet") && !flag_given(p, "format"))
			put_ties(cli, ids.v[i]);
	if (errors.len > 0)
		rc = cli_fail(cli, "%s", buf_cstr(&errors));
	buf_fini(&errors);
	names_fini(&names);
	return rc;
}

/* ---- inspect --------------------------------------------------------- */

static int
get_service(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	const char *path = cli_path(
		cli,
		arena_printf(&cli->arena, "/services/%s", cli_escape(cli, ref)),
		&(struct params){ .insert_defaults = true });
	int rc = cli_ask(cli, "GET", path, NULL, ret, e);

	if (rc == -ENOENT)
		return err_set(e, rc, "Error: no such service: %s", ref);
	return rc;
}

static int
cmd_service_inspect(struct cli *cli, const struct parsed *p)
{
	if (flag_bool(p, "pretty")) {
		if (flag_given(p, "format"))
			return cli_fail(cli, "--format is incompatible with "
					     "human friendly format");
		return pretty_print(cli, &p->args, get_service, pretty_service);
	}
	return inspect_print(cli, &p->args, flag_str(p, "format"),
			     &service_type, get_service);
}

/* ---- scale, rollback ------------------------------------------------- */

/* Sends the service back as an update. params may be NULL. */
static int
post_service(struct cli *cli, const json_t *service,
	     const struct params *params, struct buf *ret_body, struct err *e)
{
	const char *path =
		cli_path(cli,
			 arena_printf(&cli->arena, "/services/%s/update",
				      cli_escape(cli, tree_str(service, "ID"))),
			 &(struct params){ .version = tree_version(service) });
	char *body = json_dumps(tree_get(service, "Spec"),
				JSON_COMPACT | JSON_REAL_PRECISION(15));
	int rc;

	if (body == NULL)
		return err_set(e, -EPROTO,
			       "the daemon returned a service without a spec");
	rc = cli_ask(cli, "POST", cli_path(cli, path, params), body, ret_body,
		     e);
	free(body); /* allocated by jansson */
	return rc;
}

static int
update_service(struct cli *cli, const json_t *service,
	       const struct params *params, struct err *e)
{
	owned(buf_fini) struct buf answer = { 0 };
	const int rc = post_service(cli, service, params, &answer, e);
	json_auto_t *tree = rc == 0 && answer.len > 0
				    ? json_loadb(answer.p, answer.len, 0, NULL)
				    : NULL;

	cli_put_warnings(cli, tree);
	return rc;
}

static int
read_service(struct cli *cli, const char *ref, json_t **ret, struct err *e)
{
	return cli_get(
		cli,
		arena_printf(&cli->arena, "/services/%s", cli_escape(cli, ref)),
		ret, e);
}

static int
set_replicas(json_t *service, uint64_t replicas, struct err *e)
{
	json_t *count = json_integer((json_int_t)replicas);

	switch (tree_mode(service)) {
	case MODE_REPLICATED:
		tree_set(service, "Spec.Mode.Replicated.Replicas", count);
		return 0;
	case MODE_REPLICATED_JOB:
		if (tree_i64(service, JOB "MaxConcurrent") ==
		    tree_i64(service, JOB "TotalCompletions"))
			tree_set(service, JOB "MaxConcurrent",
				 json_integer((json_int_t)replicas));
		tree_set(service, JOB "TotalCompletions", count);
		return 0;
	case MODE_GLOBAL:
	case MODE_GLOBAL_JOB:
		break;
	}
	json_decref(count);
	return err_set(e, -EINVAL,
		       "scale can only be used with replicated or "
		       "replicated-job mode");
}

/* *ret_id is "" if scaling failed. */
static int
scale_once(struct cli *cli, const char *ref, uint64_t replicas,
	   const char **ret_id, struct err *e)
{
	json_t *service = NULL;
	int rc = read_service(cli, ref, &service, e);

	if (rc == 0)
		rc = set_replicas(service, replicas, e);
	if (rc == 0)
		rc = update_service(cli, service, NULL, e);
	if (rc == 0) {
		fprintf(cli->out, "%s scaled to %llu\n",
			cli_clean(&cli->arena, ref),
			(unsigned long long)replicas);
		*ret_id = arena_strdup(&cli->arena, tree_str(service, "ID"));
	}
	json_decref(service);
	return rc;
}

static int
scale_one(struct cli *cli, const char *ref, uint64_t replicas,
	  const char **ret_id, struct err *e)
{
	int rc = scale_once(cli, ref, replicas, ret_id, e);

	for (int i = 1; rc < 0 && i < EDIT_TRIES_MAX && edit_lost_race(e); i++)
		rc = scale_once(cli, ref, replicas, ret_id, e);
	return rc;
}

static int
bad_specifier(struct cli *cli, const char *arg)
{
	return cli_fail(cli,
			"invalid scale specifier '%s': expected "
			"SERVICE=REPLICAS, such as web=3",
			arg);
}

static void
add_error(struct buf *errors, const char *who, const struct err *e)
{
	buf_printf(errors, "%s%s: %s", errors->len ? "\n" : "", who, e->msg);
}

/* Scales as many services as possible, and collects the errors. */
static void
scale_all(struct cli *cli, const struct strings *args, struct strings *ids,
	  struct buf *errors)
{
	for (uint32_t i = 0; i < args->count; i++) {
		const char *equals = strchr(args->v[i], '='), *id = "";
		char *ref = arena_strndup(&cli->arena, args->v[i],
					  (size_t)(equals - args->v[i]));
		struct err e = { 0 }, why = { 0 };
		uint64_t n = 0;
		int rc = text_to_u64(equals + 1, &n, &why);

		if (rc != 0)
			rc = err_set(&e, rc,
				     "invalid replicas value %.60s: %.200s",
				     equals + 1, why.msg);
		else
			rc = scale_one(cli, ref, n, &id, &e);
		if (rc != 0)
			add_error(errors, ref, &e);
		else
			ids->v[ids->count++] = id;
	}
}

static int
cmd_service_scale(struct cli *cli, const struct parsed *p)
{
	struct strings ids = { 0 };
	struct buf errors = { 0 };
	int rc = CLI_OK;

	for (uint32_t i = 0; i < p->args.count; i++) {
		const char *equals = strchr(p->args.v[i], '=');

		if (equals == NULL || equals == p->args.v[i] ||
		    equals[1] == '\0')
			return bad_specifier(cli, p->args.v[i]);
	}
	ids.v = arena_array(&cli->arena, p->args.count, sizeof(*ids.v));
	scale_all(cli, &p->args, &ids, &errors);
	if (errors.len > 0)
		rc = cli_fail(cli, "%s", buf_cstr(&errors));
	for (uint32_t i = 0; !flag_bool(p, "detach") && i < ids.count; i++)
		if (progress_wait(cli, ids.v[i], PROGRESS_SHOW, rc) != CLI_OK)
			rc = CLI_FAILED;
	buf_fini(&errors);
	return rc;
}

static int
preview_rollback(struct cli *cli, const struct parsed *p, const json_t *service,
		 struct stack_answer *ret, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	const int r = post_service(cli, service,
				   &(struct params){
					   .rollback = "preview",
					   .expect = flag_str(p, "expect"),
				   },
				   &body, e);

	if (r < 0)
		return r;
	return stack_read_answer(cli, &body, ret, e)
		       ?: stack_check_plan(p, ret, e);
}

static int
cmd_service_rollback(struct cli *cli, const struct parsed *p)
{
	const bool dry_run = flag_bool(p, "dry-run");
	const char *ref = p->args.v[0];
	struct stack_answer preview = { 0 };
	json_auto_t *service = NULL;
	struct err e = { 0 };
	int rc = read_service(cli, ref, &service, &e);

	if (rc == 0 && (dry_run || flag_given(p, "expect")))
		rc = preview_rollback(cli, p, service, &preview, &e);
	if (rc == 0 && !dry_run)
		rc = update_service(cli, service,
				    &(struct params){
					    .rollback = "previous",
					    .expect = flag_str(p, "expect"),
				    },
				    &e);
	if (edit_rollback_error(cli, ref, rc, &e) != 0)
		return cli_fail_err(cli, &e);
	for (uint32_t i = 0; dry_run && i < preview.changes.count; i++)
		stack_put_difference(cli, &preview.changes.v[i]);
	if (dry_run)
		return stack_put_plan(cli, &preview);
	fprintf(cli->out, "%s\n", cli_clean(&cli->arena, ref));
	return progress_follow(cli, p, tree_str(service, "ID"), CLI_OK);
}

/* ---- rm -------------------------------------------------------------- */

static int
cmd_service_rm(struct cli *cli, const struct parsed *p)
{
	return cli_remove_each(cli, &p->args, "/services");
}

const struct command service_commands[] = {
	GROUP("service", "Manage services",
	      "swarm service create --name web -p 8080:80 swarm/whoami"),
	{ "service inspect", NULL, "[OPTIONS] SERVICE [SERVICE...]",
	  "Print the settings of services and the state of their update",
	  "swarm service inspect --pretty web", FLAGS(INSPECT_FORMAT, PRETTY),
	  1, ARGS_MANY, 0, cmd_service_inspect },
	{ "service ls", "service list", "[OPTIONS]",
	  "List the services with their replicas and ports",
	  "swarm service ls --format '{{.Name}} {{.Replicas}}'",
	  FLAGS(FILTER('f', SERVICE_KEYS), LIST_FORMAT, IDS_ONLY), 0, 0, 0,
	  cmd_service_ls },
	{ "service ps", NULL, "[OPTIONS] SERVICE [SERVICE...]",
	  "Show where tasks run, and why earlier ones stopped",
	  "swarm service ps --no-trunc web",
	  FLAGS(TASK_LIST_FLAGS("id, name, label, node and desired-state")), 1,
	  ARGS_MANY, 0, cmd_service_ps },
	{ "service rm", "service remove", "SERVICE [SERVICE...]",
	  "Remove services and stop their tasks; named volumes are kept",
	  "swarm service rm web", NO_FLAGS, 1, ARGS_MANY, 0, cmd_service_rm },
	{ "service rollback", NULL, "[OPTIONS] SERVICE",
	  "Undo the last update of a service", "swarm service rollback web",
	  FLAGS(SERVICE_CHANGE_FLAGS, SHOW_VALUES,
		FLAG("dry-run", 0, FLAG_BOOL,
		     "Only show what would change, and exit with 2"),
		EXPECT_FLAG, NO_PROGRESS),
	  1, 1, 0, cmd_service_rollback },
	{ "service scale", NULL, "SERVICE=REPLICAS [SERVICE=REPLICAS...]",
	  "Set the number of replicas of services", "swarm service scale web=5",
	  FLAGS(SERVICE_CHANGE_FLAGS), 1, ARGS_MANY, 0, cmd_service_scale },
	{ 0 },
};
