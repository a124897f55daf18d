/* install.c - prepares a host by the functions of install.sh; see install.h. */
#include "net/cli/machine/install.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/base/shell_word.h"
#include "core/protocol/finding.h"
#include "net/cli/lines.h"
#include "net/cli/machine/firewall.h"
#include "net/cli/machine/root_shell.h"
#include "net/cli/machine/transcript.h"
#include "net/cli/tree.h"

/* Leaves *ret as it is if the host has swarm. */
static int
choose_package(struct machine *m, const struct payloads *all,
	       const struct payload **ret)
{
	int has_apt, r = root_shell_test(m, "has swarm");
	const char *arch;

	if (r != 0)
		return r < 0 ? r : 0;
	has_apt = root_shell_test(m, "has apt-get");
	r = has_apt < 0 ? has_apt : root_shell_run(m, "uname -m");
	if (r < 0)
		return r;
	arch = transcript_last_line(&m->output);
	for (size_t i = 0; i < all->count; i++)
		if (str_eq(all->v[i].arch, arch) &&
		    (has_apt || !all->v[i].needs_apt)) {
			*ret = &all->v[i];
			return 0;
		}
	return err_set(&m->e, -ENOEXEC,
		       "the host's architecture is %.40s: pass a matching %s "
		       "of swarm with --package",
		       arch,
		       has_apt ? ".deb, .tar.gz or binary"
			       : ".tar.gz or binary");
}

static int
install_runtime(struct machine *m)
{
	int r = root_shell_test(m, "has_runtime");

	if (r != 0)
		return r < 0 ? r : 0;
	fleet_show(m, "installing a container runtime");
	r = root_shell_run(m, "install_runtime");
	if (r < 0)
		return err_wrap(&m->e, r, "cannot install runc or crun");
	r = root_shell_test(m, "has runc");
	if (r < 0)
		return r;
	fleet_note(m, r ? "installed runc" : "installed crun");
	return 0;
}

static int
install_package(struct machine *m, const struct payload *p)
{
	int r;

	fleet_show(m, "installing swarm");
	r = root_shell_upload(m, p->suffix, &p->content);
	if (r == 0)
		r = root_shell_run(m, "install_file %s", p->digest);
	if (r < 0)
		return err_wrap(&m->e, r, "cannot install %s", p->name);
	fleet_note(m, arena_printf(&m->arena, "installed %s", p->name));
	return 0;
}

static int
start(struct machine *m)
{
	int r = root_shell_test(m, "answers");

	if (r != 0)
		return r < 0 ? r : 0;
	fleet_show(m, "starting the daemon");
	r = root_shell_run(m, "start_daemon");
	if (r < 0)
		return err_wrap(&m->e, r, "cannot start the daemon");
	if (m->changes == NULL)
		fleet_note(m, "started the daemon");
	return 0;
}

int
install_daemon(struct machine *m, const struct payloads *all)
{
	const struct payload *package = NULL;
	int r = root_shell_open(m);

	if (r == 0)
		r = root_shell_run(m, "check_host");
	if (r == 0)
		r = choose_package(m, all, &package);
	if (r == 0)
		r = install_runtime(m);
	if (r == 0 && package != NULL)
		r = install_package(m, package);
	return r < 0 ? r : start(m);
}

int
install_get_info(struct machine *m, json_t **info)
{
	int r = root_shell_run(m, "swarm info --format json");

	if (r < 0)
		return r;
	json_decref(*info);
	*info = json_loads(transcript_last_line(&m->output), 0, NULL);
	if (tree_get(*info, "Swarm") == NULL)
		return err_set(&m->e, -EPROTO,
			       "cannot read what \"swarm info\" prints there");
	if (str_eq(tree_str(*info, "Swarm.LocalNodeState"), "locked"))
		return err_set(&m->e, -EEXIST,
			       "the host is a locked manager: run \"swarm "
			       "unlock\" there");
	return 0;
}

bool
install_is_member(const json_t *info)
{
	return !str_eq(tree_str(info, "Swarm.LocalNodeState"), "inactive");
}

struct examination {
	struct machine *m;
	bool is_firewall;
	const char *forward_text; /* FINDING_FORWARD_REJECTS; or NULL */
};

static int
on_finding(void *ctx, json_t *line, struct err *e)
{
	struct examination *x = ctx;

	if (!str_eq(tree_str(line, "Level"), "problem"))
		return 0;
	if (tree_i64(line, "Finding") == FINDING_FORWARD_REJECTS) {
		x->forward_text =
			cli_clean(&x->m->arena, tree_str(line, "Text"));
		return 0;
	}
	x->is_firewall = str_eq(tree_str(line, "Check"), "firewall");
	x->m->is_blocked = str_eq(tree_str(line, "Check"), "tcp");
	return err_set(e, -ECANCELED, "%.230s. %.200s (or use --skip-checks)",
		       tree_str(line, "Text"), tree_str(line, "Advice"));
}

/* The doctor's advice has only the rules for its finding, and not the ports
 * that the host will need as a node. */
static void
advise_on_firewall(struct machine *m, uint64_t data_port)
{
	const char *commands = NULL;
	const struct err was = m->e;

	if (firewall_commands(m, data_port, &commands) < 0 || commands == NULL)
		m->e = was;
	else
		(void)err_set(&m->e, -ECANCELED,
			      "its firewall blocks the cluster: repeat this "
			      "with --open-firewall, or run there as root: %s",
			      commands);
}

/* A final rule that rejects all is proof of a fault only with firewalld. Other
 * rule sets may accept the tasks' packets earlier, by their addresses. */
static int
judge_forwarding(struct machine *m, const char *text, uint64_t data_port)
{
	const int r =
		root_shell_test(m, "[ \"$(active_firewall)\" = firewalld ]");

	if (r > 0) {
		(void)err_set(&m->e, -ECANCELED, "%s", text);
		advise_on_firewall(m, data_port);
		return -ECANCELED;
	}
	if (r == 0)
		fleet_warn(m,
			   arena_printf(&m->arena,
					"%s. Containers may be unable to reach "
					"anything outside the host. To open "
					"iptables, repeat this command with "
					"--open-firewall.",
					text));
	return r;
}

int
install_examine(struct machine *m, const char *manager_addr, uint64_t data_port)
{
	struct examination x = { .m = m };
	owned(lines_fini) struct lines findings = { .object = on_finding,
						    .ctx = &x };
	struct err problem;
	int r;

	fleet_show(m, "checking the host");
	r = root_shell_run(m, "swarm doctor --format json %s",
			   manager_addr != NULL
				   ? shell_word_quote(&m->arena, manager_addr)
				   : "");
	if (r == -ECHILD && lines_add(&findings, m->output.p, m->output.len,
				      &problem) == -ECANCELED)
		m->e = problem;
	else if (r == -ECHILD && x.forward_text != NULL)
		return judge_forwarding(m, x.forward_text, data_port);
	if (x.is_firewall)
		advise_on_firewall(m, data_port);
	return r;
}

int
install_route_source(struct machine *m, const char *ip, const char **ret)
{
	const int r = root_shell_run(m, "route_source %s",
				     shell_word_quote(&m->arena, ip));

	*ret = cli_clean(&m->arena,
			 r == 0 ? transcript_last_line(&m->output) : "");
	return r;
}

int
install_admit_user(struct machine *m)
{
	int r = root_shell_run(m, "admit_user");
	const char *group = transcript_last_line(&m->output);

	if (r < 0)
		return err_wrap(&m->e, r,
				"cannot give the user access to the daemon");
	if (str_empty(group))
		return 0;
	fleet_note(m, arena_printf(&m->arena,
				   "added the user to the group %.40s", group));
	ssh_stop_sharing(&m->ssh);
	return 0;
}
