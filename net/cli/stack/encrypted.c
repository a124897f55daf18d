/* encrypted.c - see encrypted.h. */
#include "net/cli/stack/encrypted.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/lines.h"
#include "net/cli/tree.h"

#define OPTION "encrypted"

static bool
becomes_encrypted(struct cli *cli, const struct network_body *n)
{
	json_auto_t *now = NULL;
	struct err ignored;

	if (kvs_get(&n->options, OPTION) == NULL)
		return false;
	(void)cli_get(cli,
		      arena_printf(&cli->arena, "/networks/%s",
				   cli_escape(cli, n->name)),
		      &now, &ignored); /* or it is new */
	return tree_get(now, "Options." OPTION) == NULL;
}

static bool
uses(const struct service_spec *spec, const char *network)
{
	for (uint32_t i = 0; i < spec->task.networks.count; i++)
		if (str_eq(spec->task.networks.v[i].target, network))
			return true;
	return false;
}

struct search {
	struct cli *cli;
	const char *network;
	struct strings node_ids; /* nodes that run tasks which will use it */
};

static void
add_node(void *ctx, const json_t *task)
{
	struct search *s = ctx;
	struct arena *a = &s->cli->arena;

	if (str_eq(tree_str(task, "Status.State"), "running"))
		strings_add(&s->node_ids, a,
			    arena_strdup(a, tree_str(task, "NodeID")));
}

static void
add_nodes_of(struct search *s, const char *service)
{
	const char *row = arena_printf(&s->cli->arena, "service=%s", service);
	const char *filters;
	struct err ignored;

	/* A new service has no tasks. */
	if (cli_filters(s->cli, &(struct strings){ &row, 1 }, &filters,
			&ignored) == 0)
		(void)cli_get_each(
			s->cli,
			cli_path(s->cli, "/tasks",
				 &(struct params){ .filters = filters }),
			add_node, s, &ignored);
}

static int
on_finding(void *ctx, json_t *line, struct err *e)
{
	const struct search *s = ctx;

	if (!tree_bool(line, "PreventsEncryption") ||
	    !strings_has(&s->node_ids, tree_str(line, "NodeID")))
		return 0;
	return err_set(e, -ENOTSUP,
		       "nothing was deployed: encrypting the network %.64s "
		       "would stop its services, because %.220s. Remove the "
		       "option \"" OPTION "\", or see \"swarm doctor "
		       "--encryption\"",
		       s->network, tree_str(line, "Text"));
}

static int
ask_doctor(struct search *s, struct err *e)
{
	owned(lines_fini) struct lines lines = { .object = on_finding,
						 .ctx = s };
	owned(buf_fini) struct buf body = { 0 };
	struct err why;

	if (cli_ask(s->cli, "GET", "/swarm/doctor", NULL, &body, &why) == 0)
		return lines_add(&lines, buf_cstr(&body), body.len, e);
	cli_put(s->cli->err,
		arena_printf(&s->cli->arena,
			     "warning: could not check whether the hosts can "
			     "encrypt the network %s: %s\n",
			     s->network, why.msg));
	return 0;
}

int
encrypted_check_hosts(struct cli *cli, const struct stack *stack, struct err *e)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < stack->networks.count; i++) {
		struct search s = { cli, .network = stack->networks.v[i].name };

		if (!becomes_encrypted(cli, &stack->networks.v[i]))
			continue;
		for (uint32_t k = 0; k < stack->services.count; k++)
			if (uses(&stack->services.v[k].spec, s.network))
				add_nodes_of(&s,
					     stack->services.v[k].spec.name);
		r = s.node_ids.count > 0 ? ask_doctor(&s, e) : 0;
	}
	return r;
}
