/* route_wait.c - see route_wait.h. The leader judges each route. */
#include "net/cli/service/route_wait.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/proxy/proxy.h"
#include "net/cli/tree.h"

/* For a fault to pass, such as a certificate that is still being ordered. */
#define FILTERED_MAX 16 /* services in one URL */
#define SETTLE_NS (5 * NS_PER_S)
#define SAY_NS (2 * NS_PER_S)
/* The proxies' image may have to be pulled. */
#define WAIT_NS (300 * NS_PER_S)

/* Returns the first route that has this verdict, or NULL. */
static const json_t *
find(const struct route_wait *r, const json_t *list,
     const struct strings *services, const char *verdict)
{
	const char *field = services != NULL ? "Verdict" : "Rules";
	const json_t *row, *first = NULL;
	size_t i;

	json_array_foreach(list, i, row)
	{
		if (!str_eq(tree_str(row, field), verdict) ||
		    (services != NULL &&
		     !strings_has(services, tree_str(row, "Service"))) ||
		    (r->users != NULL &&
		     !str_eq(tree_str(row, "Spec.Users"), r->users)))
			continue;
		if (r->site == NULL || str_ends(tree_str(row, "URL"), r->site))
			return row;
		first = first != NULL ? first : row;
	}
	return first;
}

static const char *
line_of(struct cli *cli, const json_t *row)
{
	return cli_clean(&cli->arena, arena_printf(&cli->arena, "%s: %s",
						   tree_str(row, "URL"),
						   tree_str(row, "Reason")));
}

static void
print_once(struct route_wait *r, struct wait *w, const char *line)
{
	if (w->now_ns - r->began_ns < SAY_NS || str_eq(line, r->said))
		return;
	r->said = arena_strdup(&w->kept, line);
	fprintf(w->cli->err, "waiting for %s\n", line);
}

static int
judge(struct route_wait *r, struct wait *w, const json_t *list,
      const struct strings *services)
{
	const json_t *failed = find(r, list, services, ROUTE_FAILS);
	const json_t *waits = find(r, list, services, ROUTE_WAITS);
	const json_t *warns = find(r, list, services, ROUTE_WARNS);
	const bool is_late = w->is_late || w->now_ns - r->began_ns >= WAIT_NS;

	if (failed == NULL || r->failed_ns == 0)
		r->failed_ns = failed != NULL ? w->now_ns : 0;
	if (failed != NULL ? is_late || w->now_ns - r->failed_ns >= SETTLE_NS
			   : is_late && waits != NULL)
		return cli_fail(
			w->cli,
			"the change was applied, but a route does not work: "
			"%s; see: swarm problems",
			line_of(w->cli, failed != NULL ? failed : waits));
	if (waits != NULL)
		print_once(r, w, line_of(w->cli, waits));
	if (failed != NULL || waits != NULL ||
	    (warns != NULL && !is_late && w->now_ns - r->began_ns < SETTLE_NS))
		return WAIT_RUNNING;
	if (warns != NULL)
		fprintf(w->cli->err, "Warning: %s\n", line_of(w->cli, warns));
	return CLI_OK;
}

/* The filter spares the leader the routes of all other services. */
static const char *
path_for(struct cli *cli, const struct strings *services)
{
	struct strings rows = { 0 };
	const char *filters;
	struct err e;

	if (services == NULL || services->count > FILTERED_MAX)
		return "/routes";
	for (uint32_t i = 0; i < services->count; i++)
		*array_push(&rows, &cli->arena) =
			arena_printf(&cli->arena, "service=%s", services->v[i]);
	return cli_filters(cli, &rows, &filters, &e) == 0
		       ? cli_path(cli, "/routes",
				  &(struct params){ .filters = filters })
		       : "/routes";
}

int
route_wait_poll(struct route_wait *r, struct wait *w,
		const struct strings *services, struct err *e)
{
	json_t *list = NULL;
	int rc;

	if (services != NULL && services->count == 0)
		return CLI_OK;
	if (r->began_ns == 0)
		r->began_ns = w->now_ns;
	rc = cli_get(w->cli, path_for(w->cli, services), &list, e);
	if (rc == 0)
		rc = judge(r, w, list, services);
	json_decref(list);
	return rc;
}

struct rules_wait {
	struct wait wait;
	struct route_wait routes;
};

static int
poll_rules(struct wait *w, struct err *e)
{
	return route_wait_poll(
		&container_of(w, struct rules_wait, wait)->routes, w, NULL, e);
}

int
route_wait_rules(struct cli *cli, const char *users, const char *site)
{
	struct rules_wait w = { .wait = { cli, poll_rules,
					  .see = "swarm route ls" },
				.routes = { .users = users, .site = site } };

	return wait_run(&w.wait, WAIT_BY_SIGNAL);
}
