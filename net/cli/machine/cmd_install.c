/* cmd_install.c - swarm init --install: installs swarm on a host over ssh,
 * creates a cluster there, and makes that the current context. */
#include <errno.h>
#include <stdlib.h>

#include "core/base/str.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/machine/contexts.h"
#include "net/cli/machine/firewall.h"
#include "net/cli/machine/install.h"
#include "net/cli/tree.h"

struct first_host {
	const struct parsed *p;
	struct payloads payloads;
	const char *name; /* without user and port */
	bool is_member;	  /* of a cluster that this computer remembers */
};

static int
check_remembered(struct machine *m, const json_t *info)
{
	owned(contexts_fini) struct contexts c = { 0 };
	int r = contexts_read(&c, &m->e);

	if (r < 0 ||
	    contexts_name_of(&c, tree_str(info, "Swarm.Cluster.ID")) != NULL)
		return r;
	return err_set(&m->e, -EEXIST,
		       "the host already belongs to a cluster: connect to it "
		       "with \"swarm context create NAME MANAGER\", or run "
		       "\"swarm leave\" there");
}

static int
prepare(struct machine *m, void *ctx)
{
	struct first_host *first = ctx;
	json_auto_t *info = NULL;
	int r = install_daemon(m, &first->payloads);
	uint64_t data_port;

	if (r == 0)
		r = install_get_info(m, &info);
	if (r < 0)
		return r;
	first->name = m->ssh.to.host;
	first->is_member = install_is_member(info);
	data_port =
		first->is_member
			? (uint64_t)tree_i64(info, "Swarm.Cluster.DataPathPort")
			: flag_u64(first->p, "data-path-port");
	if (first->is_member)
		r = check_remembered(m, info);
	if (r == 0 && flag_bool(first->p, "open-firewall"))
		r = firewall_open(m, data_port);
	if (r == 0 && !first->is_member && !flag_bool(first->p, "skip-checks"))
		r = install_examine(m, NULL, data_port);
	return r < 0 ? r : install_admit_user(m);
}

/* A restored cluster keeps its context. A new one is named after the host. */
static const char *
choose_name(struct contexts *c, const char *cluster_id, const char *host)
{
	const char *name = contexts_name_of(c, cluster_id);

	if (name != NULL)
		return name;
	name = host;
	for (unsigned n = 2; json_object_get(c->all, name) != NULL ||
			     str_eq(name, CONTEXT_DEFAULT);
	     n++)
		name = arena_printf(&c->arena, "%s-%u", host, n);
	return name;
}

static int
remember(struct cli *cli, const char *host, struct err *e)
{
	owned(contexts_fini) struct contexts c = { 0 };
	json_auto_t *info = NULL;
	int r = cli_get(cli, "/info", &info, e);
	const char *name, *id = tree_str(info, "Swarm.Cluster.ID");
	json_t *context;

	if (r == 0 && str_empty(id))
		return err_set(e, -EINVAL, "%s is not a manager", host);
	if (r == 0)
		r = contexts_edit(&c, e);
	if (r < 0)
		return r;
	name = choose_name(&c, id, host);
	context = contexts_put(&c, name, id);
	contexts_put_host(context, cli->host, info);
	contexts_prefer(context, cli->host);
	tree_set(c.file, "Current", json_string(name));
	r = contexts_save(&c, e);
	if (r < 0)
		return r;
	fprintf(cli->out,
		"Commands on this computer now go to this cluster (context "
		"%s).\nTo add hosts: swarm node add [--manager] USER@HOST...\n",
		name);
	if (cli->host_is_named ||
	    !str_eq(str_or(getenv("SWARM_CONTEXT"), name), name))
		fputs(CONTEXT_OVERRIDDEN, cli->err);
	return 0;
}

/* Finds what would fail later, before the host is changed. */
static int
check_here(const struct parsed *p, struct err *e)
{
	owned(contexts_fini) struct contexts c = { 0 };

	if (flag_given(p, "host") || flag_given(p, "force-new-cluster"))
		return err_set(e, -EINVAL,
			       "--install cannot be used with --host or "
			       "--force-new-cluster");
	return contexts_edit(&c, e);
}

int
cmd_init_install(struct cli *cli, const struct parsed *p)
{
	const char *host = flag_str(p, "install");
	struct first_host first = { .p = p };
	struct err e;
	int rc = check_here(p, &e);

	if (rc == 0)
		rc = payloads_read(cli, p, &first.payloads, &e);
	if (rc == 0)
		rc = fleet_run(cli, &(struct strings){ &host, 1 },
			       &(struct fleet_work){ prepare, .ctx = &first });
	payloads_fini(&first.payloads);
	if (rc != CLI_OK)
		return rc < 0 ? cli_fail_err(cli, &e) : rc;
	cli->host = ssh_url(host, &cli->arena);
	if (!first.is_member)
		rc = cluster_create(cli, p);
	else if (flag_given(p, "restore"))
		return cli_fail(
			cli,
			"nothing was restored: %s already belongs to a cluster",
			host);
	/* A restore can fail after it has created the cluster. */
	if (remember(cli, first.name, &e) < 0 && rc == CLI_OK)
		return cli_fail_err(cli, &e);
	return rc;
}
