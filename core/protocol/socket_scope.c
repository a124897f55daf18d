/* socket_scope.c - see socket_scope.h. */
#include "core/protocol/socket_scope.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"

bool
socket_is_meant(const struct container_spec *c)
{
	const char *label = kvs_get(&c->labels, LABEL_SOCKET);
	bool is_named = false;

	if (label != NULL)
		return str_eq(label, SOCKET_OWN);
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const char *source = str_or(c->mounts.v[i].source, "");

		is_named |= str_ends(source, "/docker.sock") ||
			    str_ends(source, "/swarm.sock");
	}
	return is_named || (c->host != NULL && c->host->privileged);
}
