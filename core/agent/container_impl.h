/* container_impl.h - shared by container*.c, private to them. */
#ifndef CORE_AGENT_CONTAINER_IMPL_H
#define CORE_AGENT_CONTAINER_IMPL_H

#include "core/agent/agent_impl.h"
#include "core/base/json.h"

/* ---- container.c -------------------------------------------------------- */

bool container_is_shown(const struct local_task *lt);
bool container_is_running(const struct local_task *lt);
/* "running", "exited" ... */
const char *container_state(const struct local_task *lt);
/* Docker lists a container that is about to restart as running. */
bool container_is_listed(const struct local_task *lt);
int64_t container_created_at(const struct local_task *lt);
const struct container_spec *container_spec_of(const struct local_task *lt);
const struct runner_image *container_image_of(const struct local_task *lt);
/* Finds a container by its name, its ID, or a unique prefix of its ID. Returns
 * NULL if there is none. */
const struct local_task *container_find(const struct agent *a, const char *ref);
/* Writes one element of GET /containers/json. */
void container_put_row(struct json *w, const struct agent *a,
		       const struct local_task *lt, const struct request *r,
		       struct now now);
/* Writes null for an empty list, as Docker does. */
void container_put_strings(struct json *w, const char *key,
			   const struct strings *s);
/* Writes {"message":...} and returns status. */
int container_refuse(struct buf *body, int status, const char *message);

/* ---- container_host.c --------------------------------------------------- */

void container_put_host_config(struct json *w, const struct local_task *lt);

/* ---- container_list.c --------------------------------------------------- */

/* Describes the container of a task that runs on another node, using only the
 * tables. Returns false if t is no such task. ret borrows from t and arena. */
bool container_of_remote(const struct agent *a, const struct task *t,
			 struct arena *arena, struct local_task *ret);

/* ---- container_net.c ---------------------------------------------------- */

/* "host" ... */
const char *container_network_mode(const struct local_task *lt);
/* Returns the network that the container was created with, as in HostConfig. */
const char *container_network_given(const struct local_task *lt);
void container_put_networks(struct json *w, const struct agent *a,
			    const struct local_task *lt);
/* network: a name, or an ID or prefix of it. */
bool container_is_on(const struct agent *a, const struct local_task *lt,
		     const char *network);
void container_put_ports(struct json *w, const struct local_task *lt);
/* "key":{"80/tcp":[{"HostIp":"0.0.0.0","HostPort":"8080"}]} */
void container_put_bindings(struct json *w, const struct local_task *lt,
			    const char *key);
/* The address on the network "bridge", if it is only there. */
void container_put_address(struct json *w, const struct agent *a,
			   const struct local_task *lt);

/* Parses "80", "80/udp" or "8000-8100/tcp". Returns false for anything else. */
struct port_range {
	uint64_t first, last;
	const char *protocol; /* borrowed from the text, or "tcp" */
};
bool port_range_read(const char *text, struct port_range *ret);
enum port_side { PORT_PUBLISHED, PORT_EXPOSED };
/* Returns true if one of the ports that docker ps shows is in range. */
bool container_has_port(const struct local_task *lt, enum port_side side,
			const struct port_range *range);

#endif
