/* firewall.c - see firewall.h. */
#include "net/cli/machine/firewall.h"

#include "core/base/str.h"
#include "core/model/host/encryption.h"
#include "core/protocol/finding.h"
#include "net/cli/machine/root_shell.h"
#include "net/cli/machine/transcript.h"

/* {1} is the port of VXLAN, and {2} that of encrypted traffic. */
struct firewall_kind {
	const char *name;     /* as install.sh prints it */
	const char *commands; /* for the user to run */
	const char *script;   /* what --open-firewall runs; NULL: commands */
};

/* clang-format off */
static const struct firewall_kind kinds[] = {
	{ "ufw",
	  "ufw allow 2377,7946/tcp && ufw allow 7946,{1},{2}/udp && "
	  "ufw allow proto esp from any && ufw route allow in on swarm0 && "
	  "ufw route allow out on swarm0", NULL },
	/* A reload would drop the rules that the user has not made
	 * permanent. */
	{ "firewalld",
	  "sh -ec 'for p in \"\" --permanent; do firewall-cmd $p "
	  "--add-port=2377/tcp --add-port=7946/tcp --add-port=7946/udp "
	  "--add-port={1}-{2}/udp; firewall-cmd $p --add-protocol=esp; "
	  "firewall-cmd $p --zone=trusted --add-interface=swarm0; done'",
	  NULL },
	{ "iptables",
	  "for r in 'INPUT -p tcp -m multiport --dports 2377,7946' "
	  "'INPUT -p udp -m multiport --dports 7946,{1},{2}' 'INPUT -p esp' "
	  "'FORWARD -i swarm0' 'FORWARD -o swarm0'; do "
	  "iptables -I $r -j ACCEPT; done # and save these rules",
	  "open_iptables {1},{2}" },
};
/* clang-format on */

/* Sets *ret to NULL if no known firewall is on. */
static int
find_kind(struct machine *m, const struct firewall_kind **ret)
{
	const int r = root_shell_run(m, "active_firewall");
	const char *name = transcript_last_line(&m->output);

	*ret = NULL;
	for (size_t i = 0; r == 0 && i < ARRAY_LEN(kinds); i++)
		if (str_eq(name, kinds[i].name))
			*ret = &kinds[i];
	return r;
}

static const char *
with_ports(struct machine *m, const char *text, uint64_t data_port)
{
	const unsigned port = (unsigned)(data_port ?: DATA_PATH_PORT);
	const char *const words[] = { NULL, arena_printf(&m->arena, "%u", port),
				      arena_printf(&m->arena, "%u",
						   encryption_port(port)) };
	owned(buf_fini) struct buf out = { 0 };

	finding_fill(&out, text, words);
	return arena_strdup(&m->arena, buf_cstr(&out));
}

int
firewall_commands(struct machine *m, uint64_t data_port, const char **ret)
{
	const struct firewall_kind *kind;
	const int r = find_kind(m, &kind);

	*ret = kind != NULL ? with_ports(m, kind->commands, data_port) : NULL;
	return r;
}

int
firewall_open(struct machine *m, uint64_t data_port)
{
	const struct firewall_kind *kind;
	int r = find_kind(m, &kind);

	if (r == 0 && kind == NULL)
		fleet_warn(m,
			   "--open-firewall changed nothing, because neither "
			   "ufw, firewalld nor iptables blocks traffic "
			   "there. It cannot open your provider's firewall "
			   "or custom nftables rules.");
	if (r < 0 || kind == NULL)
		return r;
	fleet_show(m, "opening the firewall");
	r = root_shell_run(
		m, "%s",
		with_ports(m, str_or(kind->script, kind->commands), data_port));
	if (r < 0)
		return err_wrap(&m->e, r, "cannot open the firewall");
	if (str_eq(transcript_last_line(&m->output), "unsaved"))
		fleet_warn(m, "the new iptables rules will be lost at the next "
			      "reboot, because no file of saved rules was "
			      "found. Save them, for example with "
			      "\"netfilter-persistent save\".");
	fleet_note(m, "opened the firewall");
	return 0;
}
