/*
 * claimed.c - a deployment succeeds only if each host has got its published
 * ports. Otherwise that host's visitors would reach another program.
 */
#include <string.h>

#include "core/agent/runner.h"
#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/checks/checks_impl.h"

/* A host tries a missing port again every second. */
#define RETRY_NS (3 * NS_PER_S)
#define CONFIRM_NS (5 * NS_PER_S)

/* ---- claims -------------------------------------------------------------- */

static uint64_t
add_text(uint64_t hash, const char *text)
{
	text = str_or(text, "");
	return hash_add(hash, text, strlen(text) + 1);
}

/* A key is the sum of these terms, so the order of the ports does not matter.
 */
static uint64_t
term_of(const char *service, int protocol, uint64_t number, const char *host_ip)
{
	const uint8_t port[] = { (uint8_t)(protocol ?: PROTO_TCP),
				 (uint8_t)(number >> 8), (uint8_t)number };
	const uint64_t hash = add_text(add_text(HASH_BEGIN, service), host_ip);

	return hash_mix(hash_add(hash, port, sizeof(port)));
}

struct port_claims
checks_claims_of(const struct host_port *ports, const char *const *whys,
		 size_t count, struct arena *a)
{
	const char **names =
		arena_array(a, min_u64(count, PORT_CLAIMS_MAX), sizeof(*names));
	struct port_claims ret = { 0 };

	for (size_t i = 0; i < count; i++) {
		const struct host_port *p = &ports[i];
		uint32_t at = 0;

		if (p->task_id != NULL)
			continue;
		while (at < ret.all.count &&
		       !str_eq(names[at], p->service_name))
			at++;
		if (at == PORT_CLAIMS_MAX)
			continue;
		if (at == ret.all.count)
			*array_push(&ret.all, a) = (struct port_claim){ 0 };
		names[at] = p->service_name;
		ret.all.v[at].key += term_of(p->service_name, p->protocol,
					     p->published, p->host_ip);
		if (whys[i] != NULL && ret.all.v[at].why == NULL)
			ret.all.v[at].why = arena_printf(
				a, "%.*s", PORT_CLAIM_WHY_MAX, whys[i]);
	}
	return ret;
}

/* Returns 0 if s has no port in the routing mesh. */
static uint64_t
key_of(const struct service *s)
{
	uint64_t key = 0;

	for (uint32_t i = 0; i < s->endpoint.ports.count; i++) {
		const struct port_config *p = &s->endpoint.ports.v[i];

		if (p->publish_mode != PUBLISH_HOST)
			key += term_of(s->spec.name, p->protocol,
				       p->published_port, p->host_ip);
	}
	return key;
}

/* Returns NULL if the host has not tried these ports yet. */
static const struct port_claim *
find_claim(const struct port_claims *c, uint64_t key)
{
	for (uint32_t i = 0; i < c->all.count; i++)
		if (c->all.v[i].key == key)
			return &c->all.v[i];
	return NULL;
}

/* ---- on the leader ------------------------------------------------------- */

/* Daemons that share a machine compete for each port. All but the first have
 * joined by a loopback address. */
static bool
shares_a_machine(const struct state *s)
{
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (str_starts(str_or(n->status.addr, ""), "127."))
			return state_count(s, OBJECT_NODE) > 1;
	return false;
}

static struct objection
objection_of(const struct node_object *n, const struct port_claims *claims,
	     const struct service *s, struct arena *a)
{
	const uint64_t key = key_of(s);
	const struct port_claim *c = find_claim(claims, key);
	const char *host = str_or(n->description.hostname, n->head.id), *text;

	if (key == 0 || (c != NULL ? str_empty(c->why)
				   : claims->all.count == PORT_CLAIMS_MAX))
		return (struct objection){ 0 };
	if (c == NULL)
		return (struct objection){
			OBJECTION_WARNS,
			arena_printf(a, "%s has not opened the ports of %s yet",
				     host, s->spec.name),
			.max_wait_ns = CONFIRM_NS
		};
	text = arena_printf(a, "%s cannot publish a port of %s: %s", host,
			    s->spec.name, c->why);
	return (struct objection){
		OBJECTION_FAILS, text,
		arena_printf(a, "the change was applied, but %s", text),
		RETRY_NS
	};
}

/* A node of 0.7.0 reports no claims. */
struct objection
claimed_check_deployed(const struct control_env *env,
		       struct object_span services, struct arena *a)
{
	struct objection ret = { 0 };

	if (shares_a_machine(env->state))
		return ret;
	state_each (struct node_object, n, env->state, OBJECT_NODE) {
		const struct checks_report *r =
			checks_report_of(env->controllers, n->head.id);

		if (r == NULL || r->claims == NULL ||
		    n->status.state != NODE_READY || n->attachments.count == 0)
			continue;
		for (size_t i = 0; i < services.count; i++) {
			const struct objection o =
				objection_of(n, r->claims, services.v[i], a);

			if (o.weight > ret.weight)
				ret = o;
		}
	}
	return ret;
}
