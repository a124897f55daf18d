/* socket_scope.c - see socket_scope.h. */
#include "core/protocol/socket_scope.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"

static bool
names_socket(const struct mount *m)
{
	const char *source = str_or(m->source, "");

	return str_ends(source, "/docker.sock") ||
	       str_ends(source, "/swarm.sock");
}

/* Only a host knows its run directory; this is the default one. */
static bool
names_run_directory(const struct mount *m)
{
	return str_ends(str_or(m->source, ""), "/run/swarm");
}

static bool
has_socket_mount(const struct container_spec *c, bool read_only)
{
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (c->mounts.v[i].read_only == read_only &&
		    (names_socket(&c->mounts.v[i]) ||
		     names_run_directory(&c->mounts.v[i])))
			return true;
	return false;
}

bool
socket_is_mounted_writable(const struct container_spec *c)
{
	return kvs_get(&c->labels, LABEL_SOCKET) == NULL &&
	       has_socket_mount(c, false);
}

bool
socket_is_mounted_read_only(const struct container_spec *c)
{
	return kvs_get(&c->labels, LABEL_SOCKET) == NULL &&
	       has_socket_mount(c, true) && !has_socket_mount(c, false);
}

enum socket_rights
socket_rights_of(const struct container_spec *c, const struct mount *m,
		 bool is_writer)
{
	const char *label = kvs_get(&c->labels, LABEL_SOCKET);

	if (str_eq(label, SOCKET_READ))
		return SOCKET_READS;
	if (str_eq(label, SOCKET_LOGS))
		return SOCKET_READS_LOGS;
	return str_eq(label, SOCKET_OWN) || is_writer || !m->read_only ||
			       has_socket_mount(c, false)
		       ? SOCKET_WRITES
		       : SOCKET_READS_LOGS;
}

bool
socket_is_meant(const struct container_spec *c, bool is_writer)
{
	const char *label = kvs_get(&c->labels, LABEL_SOCKET);

	if (label != NULL)
		return str_eq(label, SOCKET_OWN);
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (names_socket(&c->mounts.v[i]) &&
		    socket_rights_of(c, &c->mounts.v[i], is_writer) ==
			    SOCKET_WRITES)
			return true;
	return c->host != NULL && c->host->privileged;
}
