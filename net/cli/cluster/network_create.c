/* network_create.c - swarm network create: converts flags to a request. */
#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "core/base/ip.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/rows.h"
#include "net/cli/service/text.h"
#include "net/cli/tree.h"

/* Returns whether the address, or the start of the CIDR, is in the subnet. */
static bool
is_within(const char *subnet, const char *text)
{
	struct ip_net outer, inner;
	struct ip ip;

	if (!ip_net_parse(subnet, &outer))
		return false;
	if (ip_net_parse(text, &inner))
		ip = inner.ip;
	else if (!ip_parse(text, &ip))
		return false;
	return ip_net_contains(&outer, &ip);
}

/* Returns the configuration whose subnet contains the address or CIDR, or
 * NULL. */
static json_t *
config_of(json_t *configs, const char *text)
{
	for (size_t i = 0; i < json_array_size(configs); i++) {
		json_t *c = json_array_get(configs, i);

		if (is_within(tree_str(c, "Subnet"), text))
			return c;
	}
	return NULL;
}

/* Sets key in the configuration that each row belongs to. what is the name of
 * the setting in Docker's messages, key the one in the API. */
static int
put_each(json_t *configs, const struct strings *rows, const char *what,
	 const char *key, struct err *e)
{
	for (uint32_t i = 0; i < rows->count; i++) {
		json_t *c = config_of(configs, rows->v[i]);

		if (c == NULL)
			return err_set(e, -EINVAL,
				       "no matching subnet for %s %.100s", what,
				       rows->v[i]);
		if (*tree_str(c, key) != '\0')
			return err_set(e, -EINVAL,
				       "cannot configure multiple %ss (%.60s, "
				       "%.60s) on the same subnet (%.60s)",
				       what, rows->v[i], tree_str(c, key),
				       tree_str(c, "Subnet"));
		tree_set(c, key, json_string(rows->v[i]));
	}
	return 0;
}

/* Adds NAME=ADDRESS rows. A name may contain dots, so tree_set() cannot be
 * used. */
static int
put_auxiliary(json_t *configs, const struct strings *rows, struct arena *a,
	      struct err *e)
{
	for (uint32_t i = 0; i < rows->count; i++) {
		size_t len = strcspn(rows->v[i], "=");
		const char *address = rows->v[i] + len;
		json_t *c, *aux;

		address += *address == '=';
		c = config_of(configs, address);
		if (c == NULL)
			return err_set(e, -EINVAL,
				       "no matching subnet for aux-address "
				       "%.100s",
				       address);
		aux = tree_get(c, "AuxiliaryAddresses");
		if (aux == NULL) {
			aux = json_object();
			tree_set(c, "AuxiliaryAddresses", aux);
		}
		json_object_set_new(aux, arena_strndup(a, rows->v[i], len),
				    json_string(address));
	}
	return 0;
}

static int
put_ipam(const struct parsed *p, json_t *body, struct arena *a, struct err *e)
{
	struct strings subnets = flag_fields(p, "subnet", a);
	struct strings gateways = flag_fields(p, "gateway", a);
	struct strings ranges = flag_fields(p, "ip-range", a);
	json_t *configs = json_array();
	int r;

	tree_set(body, "IPAM.Driver", json_string(flag_str(p, "ipam-driver")));
	tree_set(body, "IPAM.Options",
		 tree_of_pairs(flag_list(p, "ipam-opt"), a));
	tree_set(body, "IPAM.Config", configs);
	if (subnets.count < ranges.count || subnets.count < gateways.count)
		return err_set(e, -EINVAL,
			       "every ip-range or gateway must have a "
			       "corresponding subnet");
	for (uint32_t i = 0; i < subnets.count; i++)
		json_array_append_new(
			configs, json_pack("{s:s}", "Subnet", subnets.v[i]));
	r = put_each(configs, &ranges, "range", "IPRange", e);
	if (r == 0)
		r = put_each(configs, &gateways, "gateway", "Gateway", e);
	if (r == 0)
		r = put_auxiliary(configs, flag_list(p, "aux-address"), a, e);
	return r;
}

static int
create_body(const struct parsed *p, struct arena *a, const char **ret,
	    struct err *e)
{
	json_t *body = json_object();
	int r = put_ipam(p, body, a, e);

	if (r < 0) {
		json_decref(body);
		return r;
	}
	tree_set(body, "Name", json_string(p->args.v[0]));
	tree_set(body, "Driver", json_string(flag_str(p, "driver")));
	tree_set(body, "Scope", json_string(flag_str(p, "scope")));
	tree_set(body, "Internal", json_boolean(flag_bool(p, "internal")));
	tree_set(body, "Attachable", json_boolean(flag_bool(p, "attachable")));
	tree_set(body, "Ingress", json_boolean(flag_bool(p, "ingress")));
	tree_set(body, "Options", tree_of_pairs(flag_list(p, "opt"), a));
	tree_set(body, "Labels", tree_of_pairs(flag_list(p, "label"), a));
	*ret = cluster_dump(body, a);
	return 0;
}

static int
cmd_network_create(struct cli *cli, const struct parsed *p)
{
	struct buf answer = { 0 };
	const char *body = "", *id = NULL;
	struct err e = { 0 };
	json_t *tree;
	int rc = create_body(p, &cli->arena, &body, &e);

	if (rc == 0)
		rc = cli_ask(cli, "POST", "/networks/create", body, &answer,
			     &e);
	if (rc == 0) {
		tree = json_loadb(answer.len ? answer.p : "", answer.len, 0,
				  NULL);
		id = cli_clean(&cli->arena, tree_str(tree, "Id"));
		if (*tree_str(tree, "Warning") != '\0')
			fprintf(cli->err, "WARNING: %s\n",
				cli_clean(&cli->arena,
					  tree_str(tree, "Warning")));
		json_decref(tree);
	}
	buf_fini(&answer);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	fprintf(cli->out, "%s\n", id);
	return CLI_OK;
}

static const struct flag create_flags[] = {
	FLAG("attachable", 0, FLAG_BOOL,
	     "Allow 'swarm network connect' and 'docker run' to use this "
	     "network"),
	TYPED("aux-address", 0, FLAG_LIST, "map",
	      "Never assign this address, given as NAME=ADDRESS", pair_check),
	LATER("config-from", 0, FLAG_STRING),
	LATER("config-only", 0, FLAG_BOOL),
	PRESET("driver", 'd', FLAG_STRING, "overlay",
	       "\"overlay\" spans all nodes; \"bridge\" is only for standalone "
	       "containers on this node"),
	TYPED("gateway", 0, FLAG_LIST, NULL,
	      "Address to reserve as the gateway (default the subnet's first)",
	      fields_check),
	FLAG("ingress", 0, FLAG_BOOL,
	     "Use this network for published ports; remove the current one "
	     "first"),
	FLAG("internal", 0, FLAG_BOOL,
	     "Block access to the outside through this network"),
	TYPED("ip-range", 0, FLAG_LIST, NULL,
	      "Assign addresses only from this part of --subnet (default all "
	      "of it)",
	      fields_check),
	PRESET("ipam-driver", 0, FLAG_STRING, "default",
	       "Only the default is supported: the managers assign all "
	       "addresses"),
	LATER("ipam-opt", 0, FLAG_LIST),
	LATER("ipv4", 0, FLAG_BOOL),
	LATER("ipv6", 0, FLAG_BOOL),
	TYPED("label", 0, FLAG_LIST, NULL, "Set the label KEY=VALUE",
	      label_check),
	TYPED("opt", 'o', FLAG_LIST, "map",
	      "encrypted turns on IPsec between nodes; "
	      "com.docker.network.driver.mtu=N sets the MTU in bytes",
	      pair_check),
	FLAG("scope", 0, FLAG_STRING,
	     "Accepted for compatibility; the driver determines the scope"),
	TYPED("subnet", 0, FLAG_LIST, NULL,
	      "IPv4 subnet, from /16 to /29, such as 10.50.0.0/24 (default a "
	      "free one of the cluster's pool)",
	      fields_check),
};

const struct command network_create_commands[] = {
	{ "network create", NULL, "[OPTIONS] NETWORK",
	  "Create a network in which services find each other by name",
	  "swarm network create --opt encrypted backend",
	  FLAG_ARRAY(create_flags), 1, 1, 0, cmd_network_create },
	{ 0 },
};
