/* lexicon.c - see lexicon.h. */
#include "core/manager/system/lexicon.h"

#include "core/base/embed.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"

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

int
lexicon_start(struct plan *p, const struct lexicon_call *call,
	      const char **ret_task_id, struct err *e)
{
	const char *command[] = { "sh", "-c", lexicon_script, "lexicon" };
	/* Lexicon downloads the list of public suffixes, but has a copy. */
	const char *env[] = { "SWARM_TTL=" TEXT_OF(DNS_TTL_S),
			      "TLDEXTRACT_CACHE_TIMEOUT=2" };
	struct hook_call hook = { call->feature, &call->provider->hook,
				  .env = { env, ARRAY_LEN(env) },
				  .command = { command, ARRAY_LEN(command) } };
	struct arena *a = &p->arena;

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
