/* host_network_test.c - networks that only one host has, as requests see
 * them. */
#include "test/unit/core/api/world.h"

#define WORKER "node00000000000000000000b"
#define CREATE "/networks/create"

/* The next requests come from the clients of another node. */
static void
ask_from(struct world *w, const char *node_id)
{
	w->env.node_id = node_id;
}

T(each_host_has_its_own_names)
{
	static const struct ask_row first[] = {
		{ "POST", CREATE, "{\"Name\":\"shop\"}", 201, "Id" },
		{ "POST", CREATE, "{\"Name\":\"shop\"}", 409,
		  "network with name shop already exists" },
		{ "GET", "/networks/shop", NULL, 200,
		  "\"Scope\":\"local\",\"Driver\":\"bridge\"" },
		{ "POST", "/containers/create",
		  "{\"Image\":\"x\",\"HostConfig\":{\"NetworkMode\":"
		  "\"shop\"}}",
		  200, "" },
		{ "POST", "/services/create",
		  WEB_SPEC(",\"Networks\":[{\"Target\":\"shop\"}]"), 403,
		  "network shop cannot be used with services" },
		{ "DELETE", "/networks/shop", NULL, 400,
		  "is in use by container" },
	};
	static const struct ask_row second[] = {
		{ "GET", "/networks/shop", NULL, 404, "not found" },
		{ "GET", "/networks?filters={\"driver\":[\"bridge\"]}", NULL,
		  200, "[{\"Name\":\"bridge\"" },
		{ "POST", CREATE, "{\"Name\":\"shop\",\"Driver\":\"bridge\"}",
		  201, "Id" },
		{ "DELETE", "/networks/shop", NULL, 204, "" },
	};
	struct world w;

	world_init(&w);
	ask_rows(&w, first, ARRAY_LEN(first));
	ask_from(&w, WORKER);
	ask_rows(&w, second, ARRAY_LEN(second));
	ask_from(&w, WORLD_NODE);
	EQ(ask(&w, "GET", "/networks/shop", NULL), 200);
	world_close(&w);
}

T(what_a_bridge_here_cannot_do_is_refused)
{
	static const struct ask_row rows[] = {
		{ "POST", CREATE,
		  "{\"Name\":\"a\",\"Options\":{\"com.docker.network.bridge."
		  "enable_icc\":\"false\"}}",
		  501, "enable_icc=false of a bridge network" },
		{ "POST", CREATE,
		  "{\"Name\":\"a\",\"Options\":{\"com.docker.network.bridge."
		  "enable_icc\":\"true\"}}",
		  201, "Id" },
		{ "POST", CREATE, "{\"Name\":\"b\",\"Scope\":\"swarm\"}", 501,
		  "exists on one host" },
		{ "POST", CREATE, "{\"Name\":\"b\",\"Ingress\":true}", 501,
		  "exists on one host" },
		{ "POST", CREATE, "{\"Name\":\"b\",\"Driver\":\"macvlan\"}",
		  501, "networks of the driver" },
	};
	struct world w;

	world_init(&w);
	ask_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}
