/* web_client.c - see web_client.h. */
#include "net/daemon/call/web_client.h"

#include "exec/os/confine.h"
#include "exec/os/message.h"
#include "net/tls/cert_files.h"

int
web_client_open(struct dial_config *dial, const char *run, struct arena *a,
		struct err *e)
{
	const struct proxy_variables variables = proxy_environment();
	struct proxies *proxies = arena_alloc(a, sizeof(*proxies));
	int r = proxies_read(&variables, a, proxies, e);

	dial->proxies = proxies;
	dial->stop_fd = MESSAGE_FD;
	resolve_open(&dial->files);
	cert_files_add_host(&dial->authorities);
	return r < 0 ? r : confine_client(run, e);
}

void
web_client_close(struct dial_config *dial)
{
	authorities_close(&dial->authorities);
	resolve_close(&dial->files);
}
