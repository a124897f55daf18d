/* tls_flags.c - see tls_flags.h. */
#include "net/cli/tls_flags.h"

#include <stdlib.h>

#include "core/base/str.h"

static const char *
path_of(const struct parsed *p, const char *flag, const char *name,
	struct arena *a)
{
	const char *dir = getenv("DOCKER_CERT_PATH");

	if (flag_given(p, flag))
		return flag_str(p, flag);
	if (str_empty(dir))
		dir = arena_printf(a, "%s/.docker", str_or(getenv("HOME"), ""));
	return arena_printf(a, "%s/%s", dir, name);
}

const struct tls_files *
tls_flags(const struct parsed *p, struct arena *a)
{
	bool verify = flag_given(p, "tlsverify")
			      ? flag_bool(p, "tlsverify")
			      : !str_empty(getenv("DOCKER_TLS_VERIFY"));
	struct tls_files *f;

	if (!verify)
		return NULL;
	f = arena_alloc(a, sizeof(*f));
	*f = (struct tls_files){
		.ca = path_of(p, "tlscacert", "ca.pem", a),
		.cert = path_of(p, "tlscert", "cert.pem", a),
		.key = path_of(p, "tlskey", "key.pem", a),
	};
	return f;
}
