/*
 * check.c - whether this program has what a request for a new
 * network asks for. An overlay network spans the swarm; one with the driver
 * bridge, which Docker's API makes by default, has the containers of the host
 * that was asked.
 */
#include "core/api/control_impl.h"
#include "core/api/network/network.h"
#include "core/base/str.h"

#define LABELS_MAX 1000
#define OPTIONS_MAX 100
#define BRIDGE_OPTION "com.docker.network.bridge."

static bool
has_name(struct control *c, const struct network_body *b)
{
	return !str_empty(b->name) ||
	       control_refuse(c, 400,
			      "invalid name: a network name is required");
}

/* Only a request for a single network, not for a stack, can refer to the
 * client's own host. */
static bool
driver_is_fine(struct control *c, const struct network_body *b)
{
	static const char *const others[] = { "bridge", "macvlan", "ipvlan",
					      "host",	"null",	   "none" };
	const char *driver = str_or(b->driver, "bridge");

	if (str_eq(driver, "overlay") && !control_asker_manages(c))
		return control_refuse(c, 503,
				      "this node is a worker: create swarm "
				      "networks on a manager");
	if (str_eq(driver, "overlay") ||
	    (str_eq(driver, "bridge") && c->r->op == OP_NETWORK_CREATE))
		return true;
	for (size_t i = 0; i < ARRAY_LEN(others); i++) {
		if (!str_eq(driver, others[i]))
			continue;
		control_error(c->ret, 501,
			      "networks of the driver \"%s\" are not "
			      "supported%s: use the driver overlay",
			      driver,
			      str_eq(driver, "bridge")
				      ? " in a stack, whose services can run "
					"on all nodes"
				      : "");
		return false;
	}
	control_error(c->ret, 404, "plugin \"%s\" not found", driver);
	return false;
}

/* Accepts the options of Docker's bridges whose value is how networks work here
 * anyway, and those that have no meaning here. */
static bool
bridge_options_are_fine(struct control *c, const struct network_body *b)
{
	static const struct kv same[] = {
		{ BRIDGE_OPTION "default_bridge", "false" },
		{ BRIDGE_OPTION "enable_icc", "true" },
		{ BRIDGE_OPTION "enable_ip_masquerade", "true" },
		{ BRIDGE_OPTION "host_binding_ipv4", "0.0.0.0" },
	};

	for (uint32_t i = 0; i < b->options.count; i++) {
		const struct kv *x = &b->options.v[i];
		bool fine = !str_starts(x->key, BRIDGE_OPTION) ||
			    str_eq(x->key, BRIDGE_OPTION "name");

		for (size_t k = 0; k < ARRAY_LEN(same) && !fine; k++)
			fine = str_eq(x->key, same[k].key) &&
			       str_eq(x->value, same[k].value);
		if (fine)
			continue;
		control_error(c->ret, 501,
			      "option %s=%.60s of a bridge network is not "
			      "supported",
			      x->key, str_or(x->value, ""));
		return false;
	}
	return true;
}

static bool
ipam_is_fine(struct control *c, const struct network_body *b)
{
	const struct ipam_body *p = &b->ipam;

	if (!str_empty(p->driver) && !str_eq(p->driver, "default")) {
		control_rpc_error(
			c->ret, RPC_INVALID_ARGUMENT,
			"error during lookup of plugin %s: the swarm assigns "
			"addresses itself (--ipam-driver default)",
			p->driver);
		return false;
	}
	if (p->options.count > 0)
		return control_refuse(c, 501, "--ipam-opt is not supported");
	if (b->enable_ipv6)
		return control_refuse(
			c, 501, "--ipv6: IPv6 networks are not supported yet");
	if (b->enable_ipv4 == NO)
		return control_refuse(
			c, 501,
			"--ipv4=false: networks without IPv4 addresses "
			"are not supported");
	if (p->configs.count > 1)
		return control_refuse(
			c, 501,
			"more than one subnet in a network is not "
			"supported: give one, as large as /16, or create "
			"several networks");
	return true;
}

static bool
kind_is_fine(struct control *c, const struct network_body *b)
{
	if (b->config_only)
		return control_refuse(c, 501, "--config-only is not supported");
	if (!str_empty(b->config_from.network))
		return control_refuse(c, 501, "--config-from is not supported");
	if (str_eq(b->driver, "overlay") && !str_empty(b->scope) &&
	    !str_eq(b->scope, "swarm"))
		return control_refuse(
			c, 400,
			"cannot downgrade network scope for overlay "
			"networks");
	if (!str_eq(b->driver, "overlay") &&
	    (b->ingress || str_eq(b->scope, "swarm")))
		return control_refuse(
			c, 501,
			"a bridge network exists on one host only: use the "
			"overlay driver for a swarm network");
	if (b->ingress && (b->attachable || b->internal)) {
		control_rpc_error(c->ret, RPC_INVALID_ARGUMENT,
				  "ingress network cannot be %s",
				  b->attachable ? "attachable" : "internal");
		return false;
	}
	if (b->labels.count > LABELS_MAX || b->options.count > OPTIONS_MAX)
		return control_refuse(c, 400, "too many labels or options");
	return true;
}

bool
control_network_supported(struct control *c, const struct network_body *b)
{
	return has_name(c, b) && driver_is_fine(c, b) && kind_is_fine(c, b) &&
	       bridge_options_are_fine(c, b) && ipam_is_fine(c, b);
}
