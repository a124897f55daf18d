/* hook.c - see hook.h. */
#include "core/manager/system/hook.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/system/system.h"
#include "core/model/naming.h"

#define LIMIT_NS (60 * NS_PER_S * HOOK_MINUTES_MAX)
#define MEMORY_BYTES (INT64_C(512) << 20)
#define WORD_MIN 8 /* shorter words of a secret are not looked for */
#define BETWEEN_WORDS " \t\r\n=:,\"'"

static const struct content_owner *
secret_of(const struct state *s, const struct hook *h)
{
	return state_named(s, OBJECT_SECRET, str_or(h->secret, ""));
}

int
hook_check(const struct state *s, const struct hook *h, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct image_ref ref;

	if (image_ref_parse(str_or(h->image, ""), &a, &ref, e) < 0)
		return err_wrap(e, -EINVAL, "the hook's image");
	if (!str_empty(h->secret) && secret_of(s, h) == NULL)
		return err_set(e, -ENOENT,
			       "the hook's secret does not exist: use a name "
			       "from \"swarm secret ls\"");
	return 0;
}

/* Nodes expand templates in the environment. */
static struct strings
as_text(const struct strings *env, struct arena *a)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < env->count; i++) {
		owned(buf_fini) struct buf text = { 0 };

		for (const char *c = env->v[i]; *c != '\0'; c++)
			if (*c == '{')
				buf_puts(&text, "{{\"{\"}}");
			else
				buf_putc(&text, *c);
		*array_push(&ret, a) = arena_strdup(a, buf_cstr(&text));
	}
	return ret;
}

int
hook_start(struct plan *p, const struct hook_call *call,
	   const char **ret_task_id, struct err *e)
{
	const struct content_owner *o = secret_of(p->m->state, call->hook);
	struct content_file file = { HOOK_SECRET_PATH, "0", "0", 0444 };
	struct system_task s = {
		.feature = call->feature,
		.node_id = str_or(call->node_id, p->m->node_id),
		.container = { .image = call->hook->image,
			       .command = call->command,
			       .args = call->args,
			       .env = as_text(&call->env, &p->arena) },
		.memory_bytes = MEMORY_BYTES,
	};
	int r = hook_check(p->m->state, call->hook, e);

	if (r < 0)
		return r;
	if (o != NULL)
		*array_add(&s.container.secrets, &p->arena) =
			(struct content_ref){ &file, .id = o->head.id,
					      .name = o->spec.name,
					      .content = o->content };
	*ret_task_id = system_start(p, &s);
	return 0;
}

/* The reason goes into notifications, and "sh -x" prints tokens. */
static bool
may_quote_secret(const struct state *s, const struct task *t, const char *line)
{
	owned(arena_wipe) struct arena a = { 0 };
	const struct container_spec *c = t->spec.container;
	const struct content *secret;
	const char *word;

	if (c->secrets.count == 0)
		return false;
	secret = state_get(s, OBJECT_CONTENT, c->secrets.v[0].content);
	if (secret == NULL || secret->data.len == 0)
		return secret == NULL;
	word = arena_strndup(&a, (const char *)secret->data.p,
			     secret->data.len);
	while (*word != '\0') {
		size_t len = strcspn(word, BETWEEN_WORDS);

		if (len >= WORD_MIN &&
		    strstr(line, arena_strndup(&a, word, len)) != NULL)
			return true;
		word += len + strspn(word + len, BETWEEN_WORDS);
	}
	return false;
}

static const char *
explain(struct plan *p, const struct task *t)
{
	const struct strings *lines = &t->status.last_lines;
	const char *why = task_reason(str_or(t->status.err, "it was stopped"));
	const char *last = lines->count > 0 ? lines->v[lines->count - 1] : "";

	if (str_empty(last) || may_quote_secret(p->m->state, t, last))
		return arena_printf(&p->arena, "the hook failed: %s", why);
	return arena_printf(&p->arena, "the hook failed: %s: %s", why, last);
}

const char *
hook_outcome(struct controllers *m, struct plan *p, const char *task_id)
{
	const struct task *t = state_get(m->state, OBJECT_TASK, task_id);
	const struct node_object *n;
	bool is_late;

	if (t == NULL)
		return "the hook's task is gone";
	if (t->status.state == TASK_COMPLETE)
		return "";
	is_late = llabs(p->now.wall_ns - t->head.created_at) >= LIMIT_NS;
	if (is_late && t->status.state == TASK_SHUTDOWN)
		return arena_printf(&p->arena,
				    "the hook did not finish within %d minutes",
				    HOOK_MINUTES_MAX);
	if (task_state_ended(t->status.state))
		return explain(p, t);
	n = state_get(m->state, OBJECT_NODE, t->node_id);
	if (n == NULL || n->status.state == NODE_DOWN) {
		plan_desire(p, plan_track(p, t), TASK_SHUTDOWN);
		return "the node that ran the hook went down";
	}
	if (is_late)
		plan_desire(p, plan_track(p, t), TASK_SHUTDOWN);
	else
		plan_wake_at(p, t->head.created_at + LIMIT_NS);
	return NULL;
}
