/* routes.c - see routes.h; and swarm route ls. Docker has neither. */
#include "net/cli/service/routes.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/service/route_wait.h"
#include "net/cli/tree.h"

/* ---- flags --------------------------------------------------------------- */

#define AT(member) offsetof(struct route_spec, member)
static const struct route_key {
	const char *name;
	enum { TEXT, TEXTS, BOOL, WORD, PAIR, BYTES, DURATION, NUMBER } kind;
	size_t offset;
	const struct enum_names *words;
} keys[] = {
	{ "allow", TEXTS, AT(allow), NULL },
	{ "compress", BOOL, AT(compress), NULL },
	{ "deny", TEXTS, AT(deny), NULL },
	{ "error-page", PAIR, AT(error_pages), NULL },
	{ "forward", TEXT, AT(forward), NULL },
	{ "forward-header", TEXTS, AT(forward_headers), NULL },
	{ "header", PAIR, AT(headers), NULL },
	{ "keep-password", BOOL, AT(keeps_password), NULL },
	{ "max-body", BYTES, AT(max_body_bytes), NULL },
	{ "protocol", WORD, AT(protocol), &route_protocol_names },
	{ "proxy-protocol", BOOL, AT(proxy_protocol), NULL },
	{ "rate-limit", TEXT, AT(rate_limit), NULL },
	{ "redirect", TEXT, AT(redirect), NULL },
	{ "redirect-status", NUMBER, AT(redirect_status), NULL },
	{ "request-header", PAIR, AT(request_headers), NULL },
	{ "sticky", BOOL, AT(sticky), NULL },
	{ "strip", BOOL, AT(strip), NULL },
	{ "timeout", DURATION, AT(timeout_ns), NULL },
	{ "tls", WORD, AT(tls), &route_tls_names },
	{ "users", TEXT, AT(users), NULL },
};

static int
set_pair(const char *text, struct arena *a, struct kvs *to, struct err *e)
{
	const char *colon = strchr(text, ':');

	if (colon == NULL)
		return err_set(e, -EINVAL, "want NAME:VALUE");
	*to = kvs_with(to, a, arena_strndup(a, text, (size_t)(colon - text)),
		       colon + 1 + strspn(colon + 1, " "));
	return 0;
}

static int
set_value(const struct route_key *k, const char *text, struct arena *a,
	  void *to, struct err *e)
{
	if (str_empty(text) && k->kind != BOOL)
		return err_set(e, -EINVAL, "the value is missing");
	switch (k->kind) {
	case TEXT:
		*(const char **)to = text;
		break;
	case TEXTS:
		strings_add(to, a, text);
		break;
	case BOOL:
		return text_to_bool(str_or(text, "true"), to, e);
	case WORD:
		*(int *)to = enum_from_name(k->words, text);
		return *(int *)to > 0
			       ? 0
			       : err_set(e, -EINVAL,
					 "unknown value: see swarm-route(8)");
	case PAIR:
		return set_pair(text, a, to, e);
	case BYTES:
		return text_to_bytes(text, to, e);
	case DURATION:
		return text_to_duration(text, to, e);
	case NUMBER:
		return str_to_u64(text, to)
			       ? 0
			       : err_set(e, -EINVAL, "want a number");
	}
	return 0;
}

static int
set_field(const char *field, struct arena *a, struct route_spec *r,
	  struct err *e)
{
	const char *value, *name = field_key(field, a, &value);

	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		if (str_eq(name, keys[i].name))
			return set_value(&keys[i], value, a,
					 (char *)r + keys[i].offset, e) < 0
				       ? err_wrap(e, -EINVAL, "%s", name)
				       : 0;
	return err_set(e, -EINVAL, "unknown key %s: see swarm-route(8)", name);
}

/* Reads HOST[/PATH][:PORT][,KEY[=VALUE]...]. */
static int
read_route(const char *text, struct arena *a, struct route_spec *ret,
	   struct err *e)
{
	struct strings fields = { 0 };
	int r = text_to_fields(text, a, &fields, e);

	*ret = (struct route_spec){ 0 };
	for (uint32_t i = 0; r == 0 && i < fields.count; i++)
		r = (i == 0 ? route_read : set_field)(fields.v[i], a, ret, e);
	route_normalize(ret, a);
	return r < 0 ? err_wrap(e, -EINVAL, "route %.100s", text) : 0;
}

static struct route_spec *
find(const struct route_specs *all, const struct route_spec *r)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (route_has_name_of(&all->v[i], r))
			return &all->v[i];
	return NULL;
}

/* Returns the key of an access rule that only the old route has, or NULL. */
static const char *
dropped_rule(const struct route_spec *old, const struct route_spec *r)
{
	if ((old->allow.count > 0 || old->allows_cluster) &&
	    r->allow.count == 0 && !r->allows_cluster)
		return "allow";
	if (old->deny.count > 0 && r->deny.count == 0)
		return "deny";
	if (!str_empty(old->users) && str_empty(r->users))
		return "users";
	return !str_empty(old->forward) && str_empty(r->forward) ? "forward"
								 : NULL;
}

int
routes_edit(struct service_spec *s, const struct strings *rm,
	    const struct strings *add, struct arena *a, struct err *e)
{
	struct route_specs had = routes_of(s->endpoint), all = { 0 };
	struct route_spec r, *at;

	for (uint32_t i = 0; i < rm->count; i++) {
		if (read_route(rm->v[i], a, &r, e) < 0)
			return -EINVAL;
		if ((at = find(&had, &r)) == NULL)
			return err_set(e, -EINVAL,
				       "the service has no route %.100s",
				       route_name(&r, a));
		at->host = NULL;
	}
	for (uint32_t i = 0; i < had.count; i++)
		if (had.v[i].host != NULL)
			*array_push(&all, a) = had.v[i];
	for (uint32_t i = 0; i < add->count; i++) {
		if (read_route(add->v[i], a, &r, e) < 0)
			return -EINVAL;
		at = find(&all, &r);
		if (at != NULL && dropped_rule(at, &r) != NULL)
			return err_set(e, -EINVAL,
				       "the route %.100s would lose its access "
				       "rule \"%s\": repeat that key, or also "
				       "pass --route-rm to drop it",
				       route_name(&r, a), dropped_rule(at, &r));
		*(at != NULL ? at : array_push(&all, a)) = r;
	}
	if (s->endpoint == NULL && all.count > 0)
		s->endpoint = arena_alloc(a, sizeof(*s->endpoint));
	if (s->endpoint != NULL)
		s->endpoint->routes = all;
	return 0;
}

/* ---- output -------------------------------------------------------------- */

void
routes_print(struct cli *cli, const struct service_spec *s)
{
	struct route_specs all = routes_of(s->endpoint);

	for (uint32_t i = 0; i < all.count; i++)
		cli_put(cli->out,
			arena_printf(&cli->arena, "%s: %s\n", s->name,
				     route_url(&all.v[i], &cli->arena)));
}

enum {
	URL,
	SERVICE,
	TARGET,
	TASKS,
	PROXIES,
	CERT,
	STATE,
	REASON,
	REQUESTS,
	ERRORS,
	LATENCY,
	MAINTENANCE
};

static const struct column columns[] = {
	[URL] = { "URL", "URL", NULL, 0 },
	[SERVICE] = { "Service", "SERVICE", NULL, 0 },
	[TARGET] = { "Target", "TARGET", NULL, 0 },
	[TASKS] = { "Tasks", "TASKS", NULL, 0 },
	[PROXIES] = { "Proxies", "PROXIES", NULL, 0 },
	[CERT] = { "Certificate", "CERTIFICATE", NULL, 0 },
	[STATE] = { "State", "STATE", NULL, 0 },
	[REASON] = { "Reason", "REASON", NULL, 0 },
	[REQUESTS] = { "Requests", "REQUESTS/H", NULL, 0 },
	[ERRORS] = { "Errors", "5XX/H", NULL, 0 },
	[LATENCY] = { "Latency", "LATENCY", NULL, 0 },
	[MAINTENANCE] = { "Maintenance", "MAINTENANCE", NULL, COLUMN_EXTRA },
};

static const char *
number_of(struct table *t, const json_t *row, const char *path)
{
	return arena_printf(&t->cli->arena, "%lld",
			    (long long)tree_i64(row, path));
}

static void
add_route(struct table *t, const json_t *row)
{
	const char **cell = table_row(t);

	for (size_t i = 0; i < ARRAY_LEN(columns); i++)
		cell[i] = i == TASKS || i == PROXIES
				  ? number_of(t, row, columns[i].field)
				  : tree_str(row, columns[i].field);
	cell[MAINTENANCE] = tree_str(row, "Maintenance.Name");
	if (tree_bool(row, "Counted")) {
		cell[REQUESTS] = number_of(t, row, "Requests");
		cell[ERRORS] = number_of(t, row, "Errors");
	}
	if (tree_i64(row, "Requests") > 0)
		cell[LATENCY] = arena_printf(&t->cli->arena, "%sms",
					     number_of(t, row, "LatencyMs"));
	cell[TARGET] = str_or(arena_printf(&t->cli->arena, "%s%s",
					   tree_str(row, "Spec.Redirect"),
					   tree_str(row, "Spec.RedirectPath")),
			      number_of(t, row, "Spec.Port"));
}

static int
cmd_route_ls(struct cli *cli, const struct parsed *p)
{
	const struct table_source s = { "/routes", columns, ARRAY_LEN(columns),
					add_route, URL };

	return table_list(cli, p, &s);
}

/* ---- maintenance --------------------------------------------------------- */

static int
send_maintenance(struct cli *cli, const char *site, const char *method,
		 const char *path, const char *body)
{
	owned(buf_fini) struct buf answer = { 0 };
	struct err e;

	if (cli_ask(cli, method, path, body, &answer, &e) != 0)
		return cli_fail_err(cli, &e);
	return route_wait_rules(cli, NULL, site);
}

static int
cmd_maintenance_on(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf body = { 0 };
	const struct route_maintenance m = {
		.name = p->args.v[0],
		.allow = flag_fields(p, "allow", &cli->arena),
		.page = flag_str(p, "page"),
		.retry_after_ns = flag_ns(p, "retry-after"),
	};

	model_json_write(&route_maintenance_type, &m, &body);
	return send_maintenance(cli, m.name, "POST", "/routes/maintenance",
				buf_cstr(&body));
}

static int
cmd_maintenance_off(struct cli *cli, const struct parsed *p)
{
	return send_maintenance(
		cli, p->args.v[0], "DELETE",
		cli_path(cli, "/routes/maintenance",
			 &(struct params){ .name = p->args.v[0] }),
		NULL);
}

static const struct flag maintenance_flags[] = {
	FLAG("allow", 0, FLAG_LIST,
	     "Addresses and subnets that can still reach the service"),
	FLAG("page", 0, FLAG_STRING,
	     "Config that contains the HTML page (default a plain page)"),
	PRESET("retry-after", 0, FLAG_DURATION, "5m",
	       "Value of the Retry-After header, for clients and search "
	       "engines"),
};

static const struct flag route_ls_flags[] = {
	TYPED("filter", 'f', FLAG_LIST, "filter",
	      "Filter by host=PREFIX, service=PREFIX or "
	      "state=ready|partial|down|maintenance",
	      filter_check),
	LIST_FORMAT,
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the URLs"),
};

const struct command routes_commands[] = {
	GROUP("route", "Manage the HTTPS routes to services", "swarm route ls"),
	{ "route ls", "route list", "[OPTIONS]",
	  "List the routes, their state and any errors",
	  "swarm route ls --filter state=down", FLAG_ARRAY(route_ls_flags), 0,
	  0, 0, cmd_route_ls },
	GROUP("route maintenance", "Show a maintenance page instead of a site",
	      "swarm route maintenance on shop.example.com"),
	{ "route maintenance off", NULL, "HOST[/PATH]",
	  "Turn maintenance mode off",
	  "swarm route maintenance off shop.example.com", NO_FLAGS, 1, 1, 0,
	  cmd_maintenance_off },
	{ "route maintenance on", NULL, "[OPTIONS] HOST[/PATH]",
	  "Serve a maintenance page with status 503",
	  "swarm route maintenance on --allow 192.0.2.7 shop.example.com",
	  FLAG_ARRAY(maintenance_flags), 1, 1, 0, cmd_maintenance_on },
	{ 0 },
};
