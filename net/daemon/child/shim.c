/* shim.c - gives the supervisor of a container what it needs of net/. */
#include "exec/runner/runner.h"
#include "net/daemon/child/child.h"
#include "net/egress/egress.h"
#include "net/netlink/netns.h"
#include "net/socket/address.h"
#include "net/socket/resolve.h"

static int
resolve_address(const char *host, struct arena *a, const char **ret,
		struct err *e)
{
	char text[IP_TEXT_MAX];
	struct resolve_files files;
	struct resolved found;
	int r;

	resolve_open(&files);
	r = resolve_host(&files, host, -1, &found, e);
	resolve_close(&files);
	if (r < 0)
		return r;
	ip_format(&found.ips[0], text);
	*ret = arena_strdup(a, text);
	return 0;
}

int
child_shim(int argc, char **argv)
{
	static const struct net_hooks net = { egress_attach, egress_loopback,
					      resolve_address, netns_of,
					      egress_unplug };

	return shim_main(argc, argv, &net);
}
