/* cmd_registry.c - swarm registry add, ls, rm: logins for the whole swarm. */
#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/cli/format.h"
#include "net/cli/image/login.h"
#include "net/cli/tree.h"

/* The login is checked first, so that tasks do not find out much later. */
int
cmd_registry_add(struct cli *cli, const struct parsed *p)
{
	struct registry_auth login = { 0 };
	struct buf body = { 0 }, answer = { 0 };
	struct err e = { 0 };
	int r = login_read(cli, p, &login, &e);

	login.server = registry_host(p->args.v[0], &cli->arena);
	model_json_write(&registry_auth_type, &login, &body);
	if (r == 0)
		r = cli_ask(cli, "POST", "/auth", buf_cstr(&body), &answer, &e);
	buf_clear(&answer);
	if (r == 0)
		r = cli_ask(cli, "POST", "/registries/create", buf_cstr(&body),
			    &answer, &e);
	mem_wipe(body.p, body.len);
	buf_fini(&body);
	buf_fini(&answer);
	if (r != 0)
		return cli_fail_err(cli, &e);
	fprintf(cli->out, "%s\n", cli_clean(&cli->arena, login.server));
	return CLI_OK;
}

static const struct column columns[] = {
	{ "", "REGISTRY", NULL, COLUMN_EXTRA | COLUMN_SHOWN }, /* for -q */
	{ "Registry", "REGISTRY", "host", 0 },
	{ "Username", "USERNAME", NULL, 0 },
};

int
cmd_registry_ls(struct cli *cli, const struct parsed *p)
{
	json_t *list = NULL, *row;
	struct err e = { 0 };
	struct table t;
	size_t i;
	int rc = cli_get(cli, "/registries", &list, &e);

	if (rc != 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	json_array_foreach(list, i, row)
	{
		const char **cell = table_row(&t);

		cell[0] = cell[1] = tree_str(row, "Host");
		cell[2] = tree_str(row, "Username");
	}
	rc = table_print(&t, flag_str(p, "format"), flag_bool(p, "quiet"));
	table_fini(&t);
	json_decref(list);
	return rc;
}

int
cmd_registry_rm(struct cli *cli, const struct parsed *p)
{
	return cli_remove_each(cli, &p->args, "/registries");
}
