/* ps.c - swarm compose ps and port. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "net/cli/compose/replica.h"
#include "net/cli/format.h"

#define COMMAND_WIDTH 20

/* clang-format off */
enum {
	ID, NAME, IMAGE, COMMAND, SERVICE, AGE, STATUS, PORTS, CREATED,
	EXIT_CODE, HEALTH, LABELS, MOUNTS, NAMES, NETWORKS, NODE, PROJECT,
	PUBLISHERS, STATE,
};
/* clang-format on */

static const struct column columns[] = {
	[ID] = { "ID", "CONTAINER ID", NULL, COLUMN_EXTRA },
	[NAME] = { "Name", "NAME", NULL, 0 },
	[IMAGE] = { "Image", "IMAGE", NULL, 0 },
	[COMMAND] = { "Command", "COMMAND", NULL, 0 },
	[SERVICE] = { "Service", "SERVICE", NULL, 0 },
	[AGE] = { "RunningFor", "CREATED", NULL, 0 },
	[STATUS] = { "Status", "STATUS", NULL, 0 },
	[PORTS] = { "Ports", "PORTS", NULL, 0 },
	[CREATED] = { "CreatedAt", "CREATED AT", NULL, COLUMN_EXTRA },
	[EXIT_CODE] = { "ExitCode", "EXIT CODE", NULL,
			COLUMN_EXTRA | COLUMN_JSON },
	[HEALTH] = { "Health", "HEALTH", NULL, COLUMN_EXTRA },
	[LABELS] = { "Labels", "LABELS", NULL, COLUMN_EXTRA },
	[MOUNTS] = { "Mounts", "MOUNTS", NULL, COLUMN_EXTRA },
	[NAMES] = { "Names", "NAMES", NULL, COLUMN_EXTRA },
	[NETWORKS] = { "Networks", "NETWORKS", NULL, COLUMN_EXTRA },
	[NODE] = { "NodeID", "NODE ID", NULL, COLUMN_EXTRA },
	[PROJECT] = { "Project", "PROJECT", NULL, COLUMN_EXTRA },
	[PUBLISHERS] = { "Publishers", "PUBLISHERS", NULL,
			 COLUMN_EXTRA | COLUMN_JSON },
	[STATE] = { "State", "STATE", NULL, COLUMN_EXTRA },
};

/* ---- ports --------------------------------------------------------------- */

static void
add_publisher(json_t *to, const char *address, uint64_t target,
	      uint64_t published, const char *protocol)
{
	(void)json_array_append_new(
		to, json_pack("{s:s, s:I, s:I, s:s}", "URL",
			      str_or(address, "0.0.0.0"), "TargetPort",
			      (json_int_t)target, "PublishedPort",
			      (json_int_t)published, "Protocol",
			      str_or(protocol, "tcp")));
}

/* Returns the ports of the routing mesh, and those of the task's host. */
static json_t *
publishers_of(const struct verb *v, const struct replica *r)
{
	const struct service_spec *spec = verb_spec(v, r->service);
	const json_t *own = tree_get(r->task, "Status.PortStatus.Ports");
	json_t *ret = json_array();
	const struct endpoint *all;

	if (spec == NULL || r->is_one_off || !replica_runs(r))
		return ret;
	all = &container_of(spec, struct service, spec)->endpoint;
	for (uint32_t i = 0; i < all->ports.count; i++) {
		const struct port_config *p = &all->ports.v[i];

		if (p->publish_mode != PUBLISH_HOST)
			add_publisher(
				ret, p->host_ip, p->target_port,
				p->published_port,
				enum_name(&port_protocol_names, p->protocol));
	}
	for (size_t i = 0; i < json_array_size(own); i++) {
		const json_t *p = json_array_get(own, i);

		add_publisher(ret, tree_str(p, "HostIP"),
			      (uint64_t)tree_i64(p, "TargetPort"),
			      (uint64_t)tree_i64(p, "PublishedPort"),
			      tree_str(p, "Protocol"));
	}
	return ret;
}

static const char *
address_of(const json_t *publisher, struct arena *a)
{
	const char *ip = tree_str(publisher, "URL");
	const bool is_v6 = strchr(ip, ':') != NULL;

	return arena_printf(a, "%s%s%s:%lld", is_v6 ? "[" : "", ip,
			    is_v6 ? "]" : "",
			    (long long)tree_i64(publisher, "PublishedPort"));
}

static void
put_ports(const struct verb *v, const struct replica *r, const char **cell)
{
	json_auto_t *all = publishers_of(v, r);
	struct arena *a = &v->cli->arena;
	char *text = json_dumps(all, JSON_COMPACT);

	cell[PUBLISHERS] = arena_strdup(a, str_or(text, "[]"));
	free(text);
	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *p = json_array_get(all, i);

		cell[PORTS] = arena_printf(a, "%s%s%s->%lld/%s",
					   i > 0 ? cell[PORTS] : "",
					   i > 0 ? ", " : "", address_of(p, a),
					   (long long)tree_i64(p, "TargetPort"),
					   tree_str(p, "Protocol"));
	}
}

static int
cmd_port(struct cli *cli, const struct parsed *p)
{
	owned(replicas_fini) struct replicas all = { 0 };
	owned(verb_fini) struct verb v = { 0 };
	const char *protocol = text_lower(flag_str(p, "protocol"), &cli->arena);
	json_auto_t *ports = NULL;
	const struct replica *r;
	int64_t port;

	if (!str_to_i64(p->args.v[1], &port))
		return cli_fail(cli, "invalid port: %s", p->args.v[1]);
	if (verb_open(&v, cli, p, (struct strings){ p->args.v, 1 }) < 0 ||
	    replicas_ask(&v, &v.named, &all) < 0 ||
	    (r = replicas_choose(&v, &all, p->args.v[0])) == NULL)
		return verb_fail(&v);
	ports = publishers_of(&v, r);
	for (size_t i = 0; i < json_array_size(ports); i++) {
		const json_t *it = json_array_get(ports, i);

		if (tree_i64(it, "TargetPort") != port ||
		    !str_eq(tree_str(it, "Protocol"), protocol))
			continue;
		fprintf(cli->out, "%s\n",
			cli_clean(&cli->arena, address_of(it, &cli->arena)));
		return CLI_OK;
	}
	return cli_fail(cli, "no port %lld/%s for container %s",
			(long long)port, protocol, r->name);
}

/* ---- ps ------------------------------------------------------------------ */

/* Joins the strings of a list, or this member of each of its objects. */
static const char *
joined(const json_t *list, const char *member, const char *joint,
       struct arena *a)
{
	const char *ret = "";

	for (size_t i = 0; i < json_array_size(list); i++)
		ret = arena_printf(a, "%s%s%s", ret, i > 0 ? joint : "",
				   tree_str(json_array_get(list, i), member));
	return ret;
}

static const char *
status_of(const struct verb *v, const struct replica *r, const json_t *it,
	  const char **cell)
{
	const int64_t at = tree_time(r->task, "Status.Timestamp");
	const int64_t started = tree_time(it, "State.StartedAt") ?: at;
	struct arena *a = &v->cli->arena;
	char age[TIME_TEXT_MAX];

	if (str_eq(r->state, "dead"))
		return "Unknown (its node is down)";
	if (str_eq(r->state, "created"))
		return "Created";
	if (!replica_runs(r))
		return arena_printf(a, "%s (%s) %s", text_title(a, r->state),
				    cell[EXIT_CODE], text_ago(v->cli, at));
	duration_human(v->cli->clock_ns(v->cli) - started, age);
	if (str_eq(cell[STATE], "paused"))
		return arena_printf(a, "Up %s (Paused)", age);
	if (str_eq(cell[HEALTH], "starting"))
		return arena_printf(a, "Up %s (health: starting)", age);
	return *cell[HEALTH] != '\0'
		       ? arena_printf(a, "Up %s (%s)", age, cell[HEALTH])
		       : arena_printf(a, "Up %s", age);
}

static void
put_settings(const struct verb *v, const struct replica *r, const json_t *it,
	     const char **cell)
{
	const json_t *spec = tree_get(r->task, "Spec.ContainerSpec");
	const bool is_cut = !flag_bool(v->p, "no-trunc");
	struct arena *a = &v->cli->arena;
	const char *command = text_trim(
		arena_printf(a, "%s %s", tree_str(it, "Path"),
			     joined(tree_get(it ?: spec, "Args"), "", " ", a)),
		a);

	cell[IMAGE] = text_image(a, tree_str(spec, "Image"));
	cell[COMMAND] = arena_printf(
		a, "\"%s\"",
		is_cut ? text_ellipsis(a, command, COMMAND_WIDTH) : command);
	cell[LABELS] = tree_pairs(a, tree_get(it, "Config.Labels")
					     ?: tree_get(spec, "Labels"));
	cell[MOUNTS] = joined(tree_get(spec, "Mounts"), "Source", ",", a);
	cell[NETWORKS] = joined(tree_get(r->task, "NetworksAttachments"),
				"Network.Spec.Name", ",", a);
}

static void
add_row(struct verb *v, const struct replica *r, const json_t *it,
	struct table *t)
{
	const int64_t created = tree_time(r->task, "CreatedAt");
	struct arena *a = &v->cli->arena;
	const char **cell = table_row(t);
	char at[TIME_TEXT_MAX];

	cell[ID] = flag_bool(v->p, "no-trunc") || flag_bool(v->p, "quiet")
			   ? r->id
			   : short_id(a, r->id);
	cell[NAME] = cell[NAMES] = r->name;
	cell[SERVICE] = r->service;
	cell[PROJECT] = v->name;
	cell[NODE] = tree_str(r->task, "NodeID");
	cell[AGE] = text_ago(v->cli, created);
	time_format(created, at);
	cell[CREATED] = arena_printf(a, "%.10s %.8s +0000 UTC", at, at + 11);
	cell[STATE] = tree_bool(it, "State.Paused") ? "paused" : r->state;
	cell[HEALTH] = arena_strdup(
		a, replica_runs(r) ? tree_str(it, "State.Health.Status") : "");
	cell[EXIT_CODE] =
		arena_printf(a, "%d",
			     str_eq(r->state, "restarting")
				     ? (int)tree_i64(it, "State.ExitCode")
				     : replica_task_status(r->task));
	cell[STATUS] = status_of(v, r, it, cell);
	put_settings(v, r, it, cell);
	put_ports(v, r, cell);
}

static int
read_states(struct verb *v, struct strings *ret)
{
	const char *filter = flag_str(v->p, "filter");

	*ret = *flag_list(v->p, "status");
	if (str_starts(filter, "status="))
		strings_add(ret, &v->cli->arena, filter + strlen("status="));
	else if (*filter != '\0')
		return err_set(&v->e, -EINVAL,
			       "--filter takes only status=STATE");
	return 0;
}

static bool
is_listed(const struct verb *v, const char *state, const struct strings *states)
{
	if (states->count > 0)
		return strings_has(states, state);
	return flag_bool(v->p, "all") ||
	       !(str_eq(state, "exited") || str_eq(state, "created"));
}

static int
print_rows(struct verb *v, struct table *t)
{
	struct strings services = { 0 };

	if (!flag_bool(v->p, "services") || flag_bool(v->p, "quiet"))
		return table_print(t,
				   flag_bool(v->p, "quiet")
					   ? ""
					   : flag_str(v->p, "format"),
				   flag_bool(v->p, "quiet"));
	for (size_t i = 0; i < t->count; i++)
		strings_add(&services, &v->cli->arena, t->rows[i][SERVICE]);
	verb_put_lines(v, services);
	return CLI_OK;
}

/* What the inspected replicas share with others of the same spec. */
struct sample {
	const json_t *spec;
	json_t *command; /* NULL: each one has to be inspected */
};

/* Only the node knows a container's health, and its labels. */
static json_t *
describe(struct verb *v, const struct replicas *all, const struct replica *r,
	 struct sample *last)
{
	const json_t *spec = tree_get(r->task, "Spec.ContainerSpec");
	json_t *it;

	if (last->command != NULL && json_equal(spec, last->spec) &&
	    replica_runs(r) && !replica_needs_inspection(all, r))
		return json_incref(last->command);
	it = replica_inspect(v, r);
	json_decref(last->command);
	*last = (struct sample){ .spec = spec };
	if (tree_bool(it, "State.Running") &&
	    tree_get(it, "State.Health") == NULL &&
	    *flag_str(v->p, "format") == '\0')
		last->command = json_pack("{s:O, s:O}", "Path",
					  json_object_get(it, "Path"), "Args",
					  json_object_get(it, "Args"));
	return it;
}

static int
cmd_ps(struct cli *cli, const struct parsed *p)
{
	owned(replicas_fini) struct replicas all = { 0 };
	owned(verb_fini) struct verb v = { 0 };
	struct sample last = { 0 };
	struct strings states;
	struct table t;
	int rc;

	if (verb_open(&v, cli, p, p->args) < 0 ||
	    read_states(&v, &states) < 0 ||
	    replicas_ask(&v,
			 v.named.count > 0 || flag_bool(p, "orphans")
				 ? &v.named
				 : &v.active,
			 &all) < 0)
		return verb_fail(&v);
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	for (uint32_t i = 0; i < all.count; i++) {
		const struct replica *r = &all.v[i];
		json_auto_t *it = describe(&v, &all, r, &last);

		if ((!r->is_one_off || flag_bool(p, "all")) &&
		    (*r->id != '\0' || !flag_bool(p, "quiet")) &&
		    is_listed(&v,
			      tree_bool(it, "State.Paused") ? "paused"
							    : r->state,
			      &states))
			add_row(&v, r, it, &t);
	}
	json_decref(last.command);
	rc = print_rows(&v, &t);
	table_fini(&t);
	return rc;
}

const struct command compose_ps_commands[] = {
	{ "compose ps", NULL, "[OPTIONS] [SERVICE...]",
	  "List the project's containers on all nodes",
	  "swarm compose ps --services --status running",
	  FLAGS(FLAG("all", 'a', FLAG_BOOL,
		     "Include stopped containers, and one-off containers "
		     "created by run"),
		FLAG("filter", 0, FLAG_STRING, "Filter by status=STATE"),
		LIST_FORMAT, NO_TRUNC("IDs and commands"),
		PRESET("orphans", 0, FLAG_BOOL, "true",
		       "Include services that are no longer in the compose "
		       "files"),
		IDS_ONLY,
		FLAG("services", 0, FLAG_BOOL,
		     "Print only the names of the services"),
		FLAG("status", 0, FLAG_LIST,
		     "List only containers that are \"created\", \"running\", "
		     "\"paused\", \"restarting\", \"exited\" or \"dead\"")),
	  0, ARGS_MANY, 0, cmd_ps },
	{ "compose port", NULL, "[OPTIONS] SERVICE PORT",
	  "Print the address at which a service's port is published",
	  "swarm compose port web 80",
	  FLAGS(REPLICA_INDEX, PRESET("protocol", 0, FLAG_STRING, "tcp",
				      "Either \"tcp\" or \"udp\"")),
	  2, 2, 0, cmd_port },
	{ 0 },
};
