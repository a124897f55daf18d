/* exposure.c - see exposure.h. */
#include "net/cli/stack/exposure.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/host/encryption.h"
#include "core/model/naming.h"
#include "core/model/port.h"
#include "core/model/proxy/proxy.h"
#include "net/cli/tree.h"

#define TITLE "Open to the Internet"

static void
see_node(void *ctx, const json_t *node)
{
	*(bool *)ctx |= ip_text_is_public(tree_str(node, "Status.Addr"));
}

/* A user who may not list the nodes learns the address of the manager. */
static bool
has_public_node(struct cli *cli)
{
	json_auto_t *info = NULL;
	struct err ignored;
	bool ret = false;

	if (cli_get_each(cli, "/nodes", see_node, &ret, &ignored) == 0)
		return ret;
	return cli_get(cli, "/info", &info, &ignored) == 0 &&
	       ip_text_is_public(tree_str(info, "Swarm.NodeAddr"));
}

static const char *
protocol_of(const struct port_config *p)
{
	if (port_protocol(p) == PROTO_TCP)
		return "tcp";
	return port_protocol(p) == PROTO_UDP ? "udp" : "sctp";
}

static const char *
short_name(const char *stack, const char *service, struct arena *a)
{
	const char *prefix = arena_printf(a, "%s_", stack);

	return service + (str_starts(service, prefix) ? strlen(prefix) : 0);
}

/* ---- the question -------------------------------------------------------- */

static bool
needs_consent(const struct port_config *p)
{
	return str_empty(p->host_ip) && p->allow.count == 0 &&
	       p->published_port != PROXY_HTTP_PORT &&
	       p->published_port != PROXY_HTTPS_PORT;
}

static bool
admits_all(const json_t *port)
{
	const json_t *allow = tree_get(port, "Allow");
	struct ip_net net;

	for (size_t i = 0; i < json_array_size(allow); i++)
		if (port_subnet(
			    str_or(json_string_value(json_array_get(allow, i)),
				   ""),
			    &net) &&
		    net.bits == (ip_is_v4(&net.ip) ? 96 : 0))
			return true;
	return json_array_size(allow) == 0;
}

static bool
is_at_public_address(const json_t *port)
{
	struct ip_net net;

	return !port_address(tree_str(port, "HostIP"), &net) ||
	       ip_is_public(&net.ip);
}

static bool
is_open_already(const json_t *service, const struct port_config *p)
{
	const json_t *ports = tree_get(service, "Spec.EndpointSpec.Ports");

	for (size_t i = 0; i < json_array_size(ports); i++) {
		const json_t *now = json_array_get(ports, i);

		if ((uint64_t)tree_i64(now, "PublishedPort") ==
			    p->published_port &&
		    (uint64_t)tree_i64(now, "TargetPort") == p->target_port &&
		    str_eq(str_or(tree_str(now, "Protocol"), "tcp"),
			   protocol_of(p)) &&
		    is_at_public_address(now) && admits_all(now))
			return true;
	}
	return false;
}

static void
describe(struct buf *to, const char *service, const struct port_config *p,
	 struct arena *a)
{
	const unsigned target = (unsigned)p->target_port;
	const char *protocol = protocol_of(p);
	const char *number = arena_printf(a, "%u", (unsigned)p->published_port);
	const bool is_tcp = port_protocol(p) == PROTO_TCP;
	const bool is_any = p->published_port == 0;

	buf_printf(to,
		   "%s would open %s%s to the whole Internet, bypassing the "
		   "hosts' own firewalls. Other services reach it without a "
		   "published port. In its \"ports\", write one of these "
		   "instead:\n",
		   service, is_any ? "a random port" : "port ",
		   is_any ? "" : arena_printf(a, "%s/%s", number, protocol));
	buf_printf(to, "  - \"127.0.0.1:%s:%u%s%s\"  # only from the hosts\n",
		   is_any ? "" : number, target, is_tcp ? "" : "/",
		   is_tcp ? "" : protocol);
	buf_printf(to,
		   "  - {target: %u, %s%s%sx-allow: [0.0.0.0/0, \"::/0\"]}  # "
		   "from everywhere, or name subnets\n",
		   target,
		   is_any ? "" : arena_printf(a, "published: %s, ", number),
		   is_tcp ? "" : arena_printf(a, "protocol: %s, ", protocol),
		   p->publish_mode == PUBLISH_HOST ? "mode: host, " : "");
}

static void
describe_service(struct cli *cli, const char *stack,
		 const struct service_spec *spec, struct buf *to)
{
	json_auto_t *now = NULL;
	struct err ignored;

	(void)cli_get(cli,
		      arena_printf(&cli->arena, "/services/%s",
				   cli_escape(cli, spec->name)),
		      &now, &ignored); /* or it is new */
	for (uint32_t i = 0; i < spec->endpoint->ports.count; i++) {
		const struct port_config *p = &spec->endpoint->ports.v[i];

		if (needs_consent(p) && !is_open_already(now, p))
			describe(to, short_name(stack, spec->name, &cli->arena),
				 p, &cli->arena);
	}
}

static bool
may_need_consent(const struct service_spec *spec)
{
	for (uint32_t i = 0;
	     spec->endpoint != NULL && i < spec->endpoint->ports.count; i++)
		if (needs_consent(&spec->endpoint->ports.v[i]))
			return true;
	return false;
}

int
exposure_confirm(struct cli *cli, struct strings only, const struct stack *s,
		 struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };

	for (uint32_t i = 0; i < s->services.count; i++) {
		const struct service_spec *spec = &s->services.v[i].spec;

		if (may_need_consent(spec) &&
		    (only.count == 0 || strings_has(&only, spec->name) ||
		     strings_has(&only,
				 short_name(s->name, spec->name, &cli->arena))))
			describe_service(cli, s->name, spec, &text);
	}
	if (text.len == 0 || !has_public_node(cli))
		return 0;
	cli_put(cli->err, buf_cstr(&text));
	if (cli->in_tty && cli->out_tty &&
	    cli_confirm(cli, "If you continue, anyone on the Internet can "
			     "connect."))
		return 0;
	return err_set(e, -ECANCELED,
		       "nothing was deployed, because it would open ports to "
		       "the Internet");
}

/* ---- the summary --------------------------------------------------------- */

struct listing {
	struct arena *a;
	const char *stack;
	struct buf text;
	bool has_routes;
};

static void
list_service(void *ctx, const json_t *service)
{
	struct listing *l = ctx;
	const json_t *ports = tree_get(service, "Endpoint.Ports");

	l->has_routes |=
		json_array_size(tree_get(service, "Spec.EndpointSpec.Routes")) >
		0;
	for (size_t i = 0; i < json_array_size(ports); i++) {
		const json_t *p = json_array_get(ports, i);
		const long long number = tree_i64(p, "PublishedPort");

		if (is_at_public_address(p) && admits_all(p))
			buf_printf(&l->text, ", %s/%s (%s)",
				   number != 0
					   ? arena_printf(l->a, "%lld", number)
					   : "random",
				   str_or(tree_str(p, "Protocol"), "tcp"),
				   short_name(l->stack,
					      tree_str(service, "Spec.Name"),
					      l->a));
	}
}

void
exposure_print(struct cli *cli, const char *stack, int title_width)
{
	const char *row =
		arena_printf(&cli->arena, "label=" STACK_LABEL "=%s", stack);
	struct listing l = { &cli->arena, .stack = stack };
	const char *filters;
	struct err ignored;

	if (has_public_node(cli) &&
	    cli_filters(cli, &(struct strings){ &row, 1 }, &filters,
			&ignored) == 0 &&
	    cli_get_each(cli,
			 cli_path(cli, "/services",
				  &(struct params){ .filters = filters }),
			 list_service, &l, &ignored) == 0) {
		if (l.has_routes)
			buf_puts(&l.text, ", 80/tcp and 443/tcp (routes)");
		cli_put(cli->out,
			arena_printf(&cli->arena, "%-*s%s\n", title_width,
				     TITLE,
				     l.text.len > 0
					     ? buf_cstr(&l.text) + strlen(", ")
					     : "no ports"));
	}
	buf_fini(&l.text);
}
