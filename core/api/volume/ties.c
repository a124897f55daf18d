/* ties.c - explains what ties a service to which node, and why. */
#include "core/api/volume/volume.h"
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/stay.h"
#include "core/manager/homes/together.h"
#include "core/model/naming.h"
#include "core/manager/homes/folder.h"
#include "core/model/follower.h"

#define NODES_MAX 5 /* in one sentence */

/* Returns the homes of what the slots of s have claimed by src, or "". */
static const char *
homes_of(struct homes_view *v, const struct service *s, const struct tie *t)
{
	struct volumes all = homes_all(v);
	struct strings hosts = { 0 };
	const char *text = "";

	if (t->volume != NULL && !str_empty(t->volume->node_id))
		strings_add(&hosts, &v->arena, t->volume->hostname);
	for (uint32_t i = 0; i < all.count && stay_replicas(s) > 1; i++) {
		const struct volume_object *o = all.v[i];

		for (uint32_t k = 0; k < o->claims.count; k++)
			if (!str_empty(o->node_id) &&
			    claim_current(v, o, &o->claims.v[k]) == s &&
			    str_eq(claim_source(v, o, &o->claims.v[k])->text,
				   t->src->text))
				strings_add(&hosts, &v->arena, o->hostname);
	}
	for (uint32_t i = 0; i < hosts.count && i <= NODES_MAX; i++)
		text = arena_printf(&v->arena, "%s%s%s", text,
				    i > 0 ? ", " : "",
				    i < NODES_MAX ? hosts.v[i] : "...");
	return text;
}

/* Returns the node of a task that has none yet, or "" if it is free. */
static const char *
first_host(struct homes_view *v, const struct stay *st)
{
	const struct node_object *n = folder_project_node(v, st->s);

	if (st->anchor != NULL)
		return st->anchor->hostname;
	for (uint32_t i = 0; i < st->ties.count && n != NULL; i++)
		if (st->ties.v[i].src->in_project)
			return node_name(n);
	return "";
}

/* These share one sentence. */
static bool
is_own_folder(struct homes_view *v, const struct stay *st, const struct tie *t)
{
	return t->src->folder && !t->src->per_slot &&
	       stay_sharer(v, st->s, t->src) == NULL;
}

/* more: the number of further folders that the sentence is about. */
static const char *
tie_text(struct homes_view *v, const struct stay *st, const struct tie *t,
	 unsigned more)
{
	const struct service *s = st->s, *sharer = stay_sharer(v, s, t->src);
	const char *hosts = homes_of(v, s, t);
	owned(buf_fini) struct buf text = { 0 };

	if (*hosts == '\0')
		hosts = first_host(v, st);
	buf_printf(&text, "%s is pinned to %s by %s", s->spec.name,
		   str_or(hosts, "the node where it starts"),
		   stay_word(t->src->per_node ? t->src->text
					      : source_name(t->src, s, 1, NULL,
							    &v->arena),
			     &v->arena));
	if (t->src->per_slot && stay_replicas(s) > 1)
		buf_puts(&text, " and those of its other replicas");
	if (more > 0)
		buf_printf(&text, " and %u more", more);
	if (sharer != NULL)
		buf_printf(&text, ", which it shares with %s",
			   sharer->spec.name);
	if (stay_is_spread(v, s, t->src))
		buf_puts(&text, "; replicas on different nodes have different "
				"data");
	if (t->src->folder && !t->src->in_project &&
	    !homes_asks_for(v->m, t->src->text))
		buf_puts(&text, ", unless that is on a file server");
	return arena_strdup(&v->arena, buf_cstr(&text));
}

static bool
is_tie(const struct stay *st, const struct source *src)
{
	for (uint32_t i = 0; i < st->ties.count; i++)
		if (st->ties.v[i].src == src)
			return true;
	return false;
}

static void
add_held(struct homes_view *v, const struct stay *st, struct arena *a,
	 struct strings *to)
{
	const struct tie *folder = NULL;
	unsigned more = 0;

	for (uint32_t i = 0; i < st->ties.count; i++) {
		const struct tie *t = &st->ties.v[i];

		if (!is_own_folder(v, st, t))
			*array_push(to, a) =
				arena_strdup(a, tie_text(v, st, t, 0));
		else if (folder == NULL)
			folder = t;
		else
			more++;
	}
	if (folder != NULL)
		*array_push(to, a) =
			arena_strdup(a, tie_text(v, st, folder, more));
}

static void
add_neighbours(struct homes_view *v, const struct service *s, struct arena *a,
	       struct strings *to)
{
	const char *owner = follower_owner(&s->spec.task);
	const char *together = together_text(v, s, a);

	if (owner != NULL)
		*array_push(to, a) =
			arena_printf(a,
				     "%s runs on the same node as %s, whose "
				     "network it shares",
				     s->spec.name, owner);
	if (together != NULL)
		*array_push(to, a) = together;
}

void
control_shared_ties(struct homes_view *v, const struct service *s,
		    struct arena *a, struct strings *to)
{
	struct stay st = { s, &s->spec.task, .slot = 1 };

	if (state_count(v->state, OBJECT_NODE) < 2)
		return;
	stay_find(v, &st);
	for (uint32_t i = 0; i < st.ties.count; i++) {
		const struct tie *t = &st.ties.v[i];

		if (stay_sharer(v, s, t->src) != NULL) {
			*array_push(to, a) =
				arena_strdup(a, tie_text(v, &st, t, 0));
			break;
		}
	}
	add_neighbours(v, s, a, to);
}

void
control_ties(struct homes_view *v, const struct service *s, struct arena *a,
	     struct strings *to)
{
	struct stay st = { s, &s->spec.task, .slot = 1 };

	stay_find(v, &st);
	add_held(v, &st, a, to);
	for (uint32_t i = 0; i < st.sources.count; i++) {
		const struct source *src = &st.sources.v[i];

		if (src->device ||
		    (src->must_exist && src->may_tie && !is_tie(&st, src)))
			*array_push(to, a) = arena_printf(
				a, "%s can only run on nodes that have %s",
				s->spec.name, src->text);
	}
	add_neighbours(v, s, a, to);
	if (st.why != NULL)
		*array_push(to, a) =
			arena_printf(a, "%s waits: %s", s->spec.name, st.why);
}

void
control_service_ties(struct control *c)
{
	const struct service *s = control_find(c, OBJECT_SERVICE, c->r->target);
	struct json w = { .out = &c->ret->body };
	struct strings all = { 0 };
	struct homes_view v;

	if (s == NULL)
		return;
	control_view(c->env, &v);
	control_ties(&v, s, c->a, &all);
	homes_view_end(&v, NULL);
	strings_json(&w, &all);
	control_reply_text(c, "\n");
}
