/* site_log.c - see site_log.h. */
#include "net/cli/service/site_log.h"

#include <errno.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/proxy/proxy.h"
#include "net/cli/tree.h"

#define TAIL_MAX 1000000

static int
check_site(struct site_log *s, struct err *e)
{
	json_t *rows = NULL;
	bool found = false;
	int rc = cli_get(s->cli, "/routes", &rows, e);

	for (size_t i = 0; i < json_array_size(rows); i++)
		found |= route_host_matches(
			tree_str(json_array_get(rows, i), "Spec.Host"),
			s->site.host);
	json_decref(rows);
	if (rc != 0 || found)
		return rc;
	return err_set(e, -ENOENT,
		       "no route has the host %.100s: see \"swarm route ls\"",
		       s->site.host);
}

/* An empty log must not look as if there had been no visitors. */
static int
report_level(struct cli *cli, struct err *e)
{
	json_auto_t *self = NULL;
	json_t *cluster = NULL;
	const bool is_deployer = cli_get(cli, "/swarm/user", &self, e) == 0 &&
				 str_eq(tree_str(self, "Role"), "deployer");
	int rc = is_deployer ? 0 : cli_get(cli, "/swarm", &cluster, e);
	const char *level = json_string_value(json_object_get(
		tree_get(cluster, "Spec.Labels"), LABEL_PROXY_LOG));

	if (is_deployer)
		fputs("The proxies log only requests that fail or are "
		      "rejected, unless an admin has set --proxy-log all.\n",
		      cli->err);
	else if (rc == 0 && !str_eq(level, "all"))
		fputs("The proxies log only requests that fail or are "
		      "rejected. To log all requests from now on: swarm update "
		      "--proxy-log all\n",
		      cli->err);
	json_decref(cluster);
	return rc;
}

int
site_log_init(struct site_log *s, struct cli *cli, const struct parsed *p,
	      struct err *e)
{
	const char *tail = flag_str(p, "tail"), *name = p->args.v[0];
	int rc;

	*s = (struct site_log){ .cli = cli };
	if (strstr(name, "://") != NULL) /* as "route ls" prints it */
		name = strstr(name, "://") + strlen("://");
	if (route_read(name, &cli->arena, &s->site, e) < 0 || s->site.port != 0)
		return err_set(
			e, -EINVAL,
			"invalid route \"%.100s\": want HOST or HOST/PATH",
			name);
	if (!str_eq(tail, "all") &&
	    (!str_to_u64(tail, &s->held_cap) || s->held_cap > TAIL_MAX))
		return err_set(e, -EINVAL,
			       "invalid --tail: want all, or a number up to %d",
			       TAIL_MAX);
	if (!str_eq(tail, "all"))
		s->held = mem_new((s->held_cap + 1) * sizeof(*s->held));
	rc = check_site(s, e);
	return rc != 0 ? rc : report_level(cli, e);
}

void
site_log_fini(struct site_log *s)
{
	for (uint64_t i = 0; s->held != NULL && i < s->held_cap; i++)
		mem_free(s->held[i]);
	mem_free(s->held);
	s->held = NULL;
}

static bool
is_of_site(const struct site_log *s, const char *line, struct arena *a)
{
	struct route_spec asked;

	return route_of_log_line(line, a, &asked) &&
	       route_host_matches(s->site.host, asked.host) &&
	       route_path_within(asked.path, s->site.path);
}

void
site_log_put(struct site_log *s, const char *time, const char *node,
	     const char *line)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *text;
	bool is_new;

	time = arena_strndup(&a, time, strcspn(time, " "));
	is_new = strcmp(time, s->newest) > 0;
	if (s->held != NULL && is_new)
		snprintf(s->newest, sizeof(s->newest), "%s", time);
	if (!is_of_site(s, line, &a))
		return;
	text = cli_clean(&a, arena_printf(&a, "%s %s %.*s", time, node,
					  (int)strcspn(line, "\n"), line));
	if (s->held == NULL && is_new) {
		fprintf(s->cli->out, "%s\n", text);
	} else if (s->held != NULL && s->held_cap > 0) {
		char **at = &s->held[s->held_count++ % s->held_cap];

		mem_free(*at);
		*at = mem_strdup(text);
	}
}

bool
site_log_holds(const struct site_log *s)
{
	return s != NULL && s->held != NULL;
}

bool
site_log_release(struct site_log *s)
{
	if (s->held == NULL)
		return false;
	for (uint64_t i = s->held_count - min_u64(s->held_count, s->held_cap);
	     i < s->held_count; i++)
		fprintf(s->cli->out, "%s\n", s->held[i % s->held_cap]);
	site_log_fini(s);
	return true;
}
