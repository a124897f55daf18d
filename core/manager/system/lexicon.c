/* lexicon.c - see lexicon.h. */
#include "core/manager/system/lexicon.h"

#include <errno.h>

#include "core/base/embed.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/model/proxy/dns_api.h"

EMBED_TEXT(lexicon_script, "core/manager/system/lexicon.sh")

static const char *
with_blanks(const struct strings *values, struct arena *a)
{
	const char *ret = "";

	for (uint32_t i = 0; i < values->count; i++)
		ret = arena_printf(a, "%s%s%s", ret, i > 0 ? " " : "",
				   values->v[i]);
	return ret;
}

/* An earlier release accepted any provider. */
static struct strings
environment_for(const char *provider, struct arena *a)
{
	static const struct dns_api other = { .at_once = 1 };
	const struct dns_api *api = dns_api_named(provider) ?: &other;
	const char *all[] = {
		arena_printf(a, "SWARM_TTL=%d", DNS_TTL_S),
		arena_printf(a, "SWARM_AT_ONCE=%u", api->at_once),
		arena_printf(a, "SWARM_APEX=%s", str_or(api->apex, "")),
		arena_printf(a, "SWARM_ASTERISK=%s", str_or(api->asterisk, "")),
		api->keeps_ttl ? "SWARM_KEEPS_TTL=1" : "SWARM_KEEPS_TTL=",
		/* Lexicon downloads the list of public suffixes, but has a
		   copy. */
		"TLDEXTRACT_CACHE_TIMEOUT=2",
	};

	return (struct strings){ arena_dup(a, all, sizeof(all)),
				 ARRAY_LEN(all) };
}

static bool
can_run(const struct node_object *n, const struct hook *h)
{
	return !str_eq(h->image, DNS_IMAGE_DEFAULT) ||
	       str_eq(str_or(n->description.platform.architecture,
			     DNS_IMAGE_ARCHITECTURE),
		      DNS_IMAGE_ARCHITECTURE);
}

/* Returns NULL if there is none. Only managers get the credentials. */
static const char *
node_for(const struct controllers *m, const struct hook *h)
{
	const struct node_object *leader =
		state_get(m->state, OBJECT_NODE, m->node_id);

	if (leader == NULL || can_run(leader, h))
		return m->node_id;
	state_each (struct node_object, n, m->state, OBJECT_NODE)
		if (n->spec.role == ROLE_MANAGER &&
		    n->status.state == NODE_READY && can_run(n, h))
			return n->head.id;
	return NULL;
}

int
lexicon_start(struct plan *p, const struct lexicon_call *call,
	      const char **ret_task_id, struct err *e)
{
	struct arena *a = &p->arena;
	const char *command[] = { "sh", "-c", lexicon_script, "lexicon" };
	struct hook_call hook = {
		call->feature, &call->provider->hook,
		.env = environment_for(call->provider->name, a),
		.command = { command, ARRAY_LEN(command) },
		.node_id = node_for(p->m, &call->provider->hook)
	};

	if (hook.node_id == NULL)
		return err_set(e, -ENOEXEC,
			       "Lexicon's default image only runs "
			       "on " DNS_IMAGE_ARCHITECTURE
			       ", and no such manager is up: run \"swarm dns "
			       "set\" with an --image for your managers");

	*array_push(&hook.args, a) = call->provider->name;
	*array_push(&hook.args, a) = call->zone;
	for (uint32_t i = 0; i < call->changes.count; i++) {
		const struct lexicon_change *c = &call->changes.v[i];

		*array_push(&hook.args, a) = c->type;
		*array_push(&hook.args, a) = c->name;
		*array_push(&hook.args, a) = with_blanks(&c->add, a);
		*array_push(&hook.args, a) = with_blanks(&c->remove, a);
		*array_push(&hook.args, a) = with_blanks(&c->keep, a);
	}
	return hook_start(p, &hook, ret_task_id, e);
}

bool
lexicon_is_busy(const struct state *s)
{
	const struct task_span all = state_tasks_of_service(s, "");

	for (size_t i = 0; i < all.count; i++)
		if ((str_eq(all.v[i]->system, LEXICON_FOR_RECORDS) ||
		     str_eq(all.v[i]->system, LEXICON_FOR_ACME)) &&
		    all.v[i]->desired_state == TASK_COMPLETE &&
		    !task_state_ended(all.v[i]->status.state))
			return true;
	return false;
}
