/* dial.c - connects to the daemon that --host names. */
#include <errno.h>

#include "core/base/str.h"
#include "net/cli/command.h"
#include "net/cli/machine/contexts.h"
#include "net/cli/ssh.h"

static int
dial(void *ctx, const char *host, struct err *e)
{
	const struct cli *cli = ctx;

	if (cli->connect != NULL)
		return cli->connect(e);
	if (cli->context != NULL)
		return contexts_connect(cli, e);
	if (str_starts(host, SSH_SCHEME))
		return ssh_connect(host, e);
	if (str_starts(host, "tcp://") && cli->hooks != NULL &&
	    cli->hooks->dial_tcp != NULL)
		return cli->hooks->dial_tcp(host, cli->tls, e);
	return err_set(e, -EINVAL,
		       "The host \"%.200s\" is invalid: want "
		       "unix:///PATH/TO/swarm.sock, ssh://[USER@]HOST or "
		       "tcp://HOST:PORT.",
		       host);
}

int
cli_client(struct cli *cli, struct http_client **ret, struct err *e)
{
	return http_client_new(cli->host, &(struct http_dial){ dial, cli }, ret,
			       e);
}

int
cli_connect(struct cli *cli, struct err *e)
{
	struct http_client *c;
	int r = cli_client(cli, &c, e);

	if (r < 0)
		return r;
	r = http_client_connect(c, e);
	if (r == 0)
		r = http_client_take(c);
	http_client_free(c);
	return r;
}
