/*
 * copies.c - commands that clone the stack's volumes, deploy and remove a
 * preview, and take the last deployment back. Each copy must have the files of
 * its snapshot. The rules of data/data.h check the source.
 */
#include "core/model/naming.h"
#include "core/point/points.h"
#include "core/protocol/action.h"
#include "test/sim/point/point.h"

#define PREVIEW "try"
#define TRIAL_S 30

static void
init(struct world *w)
{
	(void)w; /* the records are those of point_model */
}

static void
send(struct world *w, const struct question *q)
{
	world_trace(w, "user: %s %s %s", op_action(q->op),
		    q->query_count > 0 ? q->query[0].value : "",
		    str_or(q->body, ""));
	(void)ask(admin_leader(w), q);
}

/* Returns the name of a point, or "" for the present data. */
static const char *
some_time(struct world *w)
{
	const struct point *p = dice(w, 2) == 0 ? point_some(w) : NULL;

	return p != NULL ? point_name(p, &w->arena) : "";
}

static void
clone_to(struct world *w, const char *to, const char *point)
{
	const char *name = services_source(w, services_some(w));

	send(w, &(struct question){ OP_VOLUME_CLONE,
				    .query = { { "name", name },
					       { "to", to },
					       { "point", point } },
				    .query_count = 3 });
}

static void
clone_volume(struct world *w)
{
	const char *to = FORMAT(w, "clone%d", (int)dice(w, 4));

	clone_to(w, to, some_time(w));
}

/* It has no replicas, because only the source's containers are simulated. */
static const char *
twin_text(struct world *w, const struct data_service *d)
{
	const char *mounts = "";

	for (int i = 0; i < MOUNTS_MAX && d->sources[i] != NULL; i++)
		mounts = FORMAT(w,
				"%s%s{\"Type\":\"volume\",\"Source\":\"" PREVIEW
				"_%s\",\"Target\":\"/%d\"}",
				mounts, i > 0 ? "," : "", d->sources[i], i);
	return FORMAT(
		w,
		"{\"Spec\":{\"Name\":\"" PREVIEW "_%s\",\"Labels\":{"
		"\"" STACK_LABEL "\":\"" PREVIEW "\"%s},\"Mode\":{"
		"\"Replicated\":{\"Replicas\":0}},\"TaskTemplate\":{"
		"\"ContainerSpec\":{\"Image\":\"img:0\",\"Mounts\":[%s]}}}}",
		d->name, features_mode_label(w->seed), mounts);
}

static void
deploy_preview(struct world *w)
{
	const char *time = some_time(w);
	const char *from =
		FORMAT(w, POINT_STACK "%s%s", *time != '\0' ? "@" : "", time);
	const char *body =
		FORMAT(w, "{\"Name\":\"" PREVIEW "\",\"Services\":[%s]}",
		       twin_text(w, services_some(w)));

	send(w,
	     &(struct question){ OP_STACK_DEPLOY,
				 PREVIEW,
				 { { "data-from", from }, { "expires", "5s" } },
				 .query_count = sim_has(w, WITH_LEVELS) ? 2 : 1,
				 .body = body });
}

static void
remove_preview(struct world *w)
{
	send(w, &(struct question){ OP_STACK_REMOVE,
				    PREVIEW,
				    { { "volumes", "true" } },
				    .query_count = 1 });
}

static void
undo_change(struct world *w)
{
	send(w, &(struct question){ OP_STACK_RESTORE, .target = POINT_STACK });
}

/* Asks for the progress of a copy, or else for the points. */
static void
look(struct world *w)
{
	const struct state *st = user_tables(w);
	const size_t count = state_count(st, OBJECT_FILL);
	const struct fill *f =
		count > 0 ? state_at(st, OBJECT_FILL, dice(w, count)) : NULL;

	user_send(w, f != NULL ? OP_FILL_INSPECT : OP_POINT_LIST,
		  f != NULL ? data_keep(w, f->head.id) : NULL, NULL);
	if (sim_has(w, WITH_LEVELS))
		user_send(w, OP_STACK_RISKS, POINT_STACK, NULL);
}

/* Nothing writes to a copy. */
static void
check_item(struct host *h, const struct fill_item *item)
{
	const struct files *want = point_files_of(h->w, &item->from);
	const struct copy *c = copies_live(h, item->name);

	if (want == NULL || c == NULL || !str_eq(c->fact.id, item->volume_id))
		return;
	h->w->points->copies++;
	if (c->files.lineage != want->lineage ||
	    c->files.writes != want->writes || c->files.torn)
		world_fail(h->w,
			   "copy: %s has other files than the snapshot of %s",
			   item->name, item->from.name);
}

void
point_check_copy(struct world *w, const struct fill *f)
{
	for (uint32_t i = 0; i < f->items.count; i++)
		for (int k = 0; k < w->host_count; k++)
			check_item(&w->hosts[k], &f->items.v[i]);
}

/* A clock that was ahead may have dated its last change. */
static const char *
rest(struct world *w)
{
	const int64_t due_ns =
		host_now(admin_leader(w)).wall_ns - 10 * NS_PER_S;
	bool is_due = sim_has(w, WITH_LEVELS) &&
		      controllers_has_stack(user_tables(w), PREVIEW);

	state_each (struct stack_entry, e, user_tables(w), OBJECT_ENTRY)
		is_due &= e->head.created_at < due_ns;
	state_each (struct service, s, user_tables(w), OBJECT_SERVICE)
		is_due &= s->head.updated_at < due_ns;
	return is_due ? "the preview has not expired" : NULL;
}

/* Without faults, a clone that has begun is made. */
static void
trial(struct world *w)
{
	const uint64_t had = w->points->copies;
	bool has_begun = false;

	clone_to(w, "last", "");
	for (int i = 0; i < TRIAL_S && w->points->copies == had; i++) {
		if (!user_wait(w, 1))
			return;
		state_each (struct fill, f, user_tables(w), OBJECT_FILL)
			has_begun |= f->items.count > 0 &&
				     str_eq(f->items.v[0].name, "last");
	}
	if (has_begun && w->points->copies == had)
		world_fail(w, "copy: a clone fails without a fault");
}

static void (*const commands[])(struct world *w) = {
	clone_volume,	clone_volume,	deploy_preview,
	deploy_preview, deploy_preview, remove_preview,
	undo_change,	look,		NULL
};

const struct model copy_model = {
	WITH_COPIES,	  init,		commands,
	.every_ms = 1500, .rest = rest, .trial = trial
};
