/* volume.c - GET /swarm/volumes: the volumes of all nodes, as the nodes
 * have reported them to this leader. */
#include <string.h>

#include "core/base/json.h"
#include "core/base/str.h"
#include "core/api/control_impl.h"
#include "core/manager/controllers_impl.h"

static void
put_volumes(struct json *w, const struct sched_node *n)
{
	for (size_t at = 0; at < n->volumes.len;
	     at += strlen(n->volumes.p + at) + 1) {
		json_open(w, '{');
		json_put_str(w, "Name", n->volumes.p + at);
		json_put_str(w, "Driver", "local");
		json_put_str(w, "Scope", "local");
		json_put_str(w, "NodeID", n->id);
		json_put_str(w, "Node",
			     str_or(n->object->description.hostname, n->id));
		json_close(w, '}');
	}
}

void
control_volume_list(struct control *c)
{
	const struct controllers *m = c->env->controllers;
	struct json w = { .out = &c->ret->body };

	json_open(&w, '{');
	json_key(&w, "Volumes");
	json_open(&w, '[');
	for (size_t i = 0; m != NULL && i < m->nodes.count; i++)
		if (m->nodes.v[i]->object != NULL)
			put_volumes(&w, m->nodes.v[i]);
	json_close(&w, ']');
	json_close(&w, '}');
	c->ret->status = 200;
}
