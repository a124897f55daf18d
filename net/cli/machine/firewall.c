/* firewall.c - see firewall.h. */
#include "net/cli/machine/firewall.h"

#include "core/base/str.h"
#include "core/model/objects.h"
#include "net/cli/machine/root_shell.h"
#include "net/cli/machine/transcript.h"

#define UFW                                                                    \
	"ufw allow 2377,7946/tcp && ufw allow 7946/udp && ufw allow %u/udp "   \
	"&& "                                                                  \
	"ufw allow proto esp from any && ufw route allow in on swarm0 && "     \
	"ufw route allow out on swarm0"
/* A reload would drop the rules that the user has not made permanent. */
#define FIREWALLD                                                              \
	"sh -ec 'for p in \"\" --permanent; do firewall-cmd $p "               \
	"--add-port=2377/tcp --add-port=7946/tcp --add-port=7946/udp "         \
	"--add-port=%u/udp; firewall-cmd $p --add-protocol=esp; "              \
	"firewall-cmd $p --zone=trusted --add-interface=swarm0; done'"

int
firewall_commands(struct machine *m, uint64_t data_port, const char **ret)
{
	const unsigned port = (unsigned)(data_port ?: DATA_PATH_PORT);
	const int r = root_shell_run(m, "active_firewall");
	const char *name = transcript_last_line(&m->output);

	if (r < 0)
		return r;
	*ret = NULL;
	if (str_eq(name, "ufw"))
		*ret = arena_printf(&m->arena, UFW, port);
	if (str_eq(name, "firewalld"))
		*ret = arena_printf(&m->arena, FIREWALLD, port);
	return 0;
}

int
firewall_open(struct machine *m, uint64_t data_port)
{
	const char *commands;
	int r = firewall_commands(m, data_port, &commands);

	if (r < 0 || commands == NULL)
		return r;
	fleet_show(m, "opening the firewall");
	r = root_shell_run(m, "%s", commands);
	if (r < 0)
		return err_wrap(&m->e, r, "cannot open the firewall");
	fleet_note(m, "opened the firewall");
	return 0;
}
