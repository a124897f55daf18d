/* program.c - the containers of hooks and of restic: their orders, mounts and
 * output. */
#include <stdarg.h>
#include <string.h>

#include "core/api/state_backup.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/manager/system/system.h"
#include "test/sim/backup/backup.h"
#include "test/sim/backup/hooks.h"

void
program_note_content(struct world *w, const struct content *c)
{
	struct arena *a;

	if (w->backups == NULL || c == NULL)
		return;
	a = backup_arena(w);
	*array_push(&w->backups->orders, a) =
		(struct order_content){ arena_strdup(a, c->head.id),
					{ arena_dup(a, c->data.p, c->data.len),
					  c->data.len } };
}

/* A host that has lost its record of a task creates it again, although the
 * result of its first run may still be committed. That run counts until the
 * second one begins. */
struct program *
program_of(struct world *w, const char *task_id)
{
	struct program *ret = NULL;

	for (uint32_t i = w->backups->programs.count; i > 0; i--) {
		struct program *p = w->backups->programs.v[i - 1];

		if (!str_eq(p->task_id, task_id))
			continue;
		if (p->began_at != 0)
			return p;
		ret = ret ?: p;
	}
	return ret;
}

static void
note_mount(struct program *p, const struct mount *m, struct arena *a)
{
	const char *source = str_or(m->source, "");
	struct err e;

	if (str_starts(source, SYSTEM_SOURCE_COPY)) {
		source += strlen(SYSTEM_SOURCE_COPY);
		check(model_json_read(&volume_fact_type, source, strlen(source),
				      a, &p->mounts, &e) == 0);
	} else if (str_eq(m->target, BACKUP_DATA)) {
		p->mounts =
			(struct volume_fact){ COPY_LIVE,
					      .name = arena_strdup(a, source) };
	} else if (str_eq(m->target, BACKUP_DIRECTORY)) {
		p->where = TARGET_DIRECTORY;
	}
}

void
program_note_task(struct host *h, struct container *c, const struct task *t)
{
	const struct container_spec *spec = t->spec.container;
	struct backups *b = h->w->backups;
	struct program *p;
	struct arena *a;

	if (!str_eq(t->system, "backup") && !str_eq(t->system, "drill"))
		return;
	a = backup_arena(h->w);
	p = c->program = arena_alloc(a, sizeof(*p));
	*p = (struct program){ h, b->cluster, arena_strdup(a, c->task_id),
			       spec->secrets.count == 0,
			       .where = TARGET_REMOTE };
	*array_push(&b->programs, a) = p;
	if (str_starts(spec->image, SYSTEM_OWN_IMAGE)) {
		c->image = BUILT_IN_IMAGE;
		h->has_image[BUILT_IN_IMAGE] = true;
	}
	for (uint32_t i = 0; i < spec->mounts.count; i++)
		note_mount(p, &spec->mounts.v[i], a);
}

static bool
read_order(struct program *p, const char *content)
{
	const struct backups *b = p->host->w->backups;
	struct err e;

	for (uint32_t i = b->orders.count; i > 0; i--) {
		const struct order_content *c = &b->orders.v[i - 1];

		if (str_eq(c->id, content))
			return model_unpack(&backup_order_type, c->data.p,
					    c->data.len, &b->targets->arena,
					    &p->order, &e) == 0;
	}
	return false;
}

/* As give_copy() of exec/runner. */
static const struct copy *
find_copy(struct host *h, const struct volume_fact *want)
{
	const struct copy *c;

	if (str_empty(want->id))
		return copies_live(h, want->name);
	if (want->role == COPY_INCOMING)
		return copies_incoming(
			h, &(struct volume_order){ .name = want->name,
						   .id = want->id,
						   .epoch = want->epoch,
						   .move = want->move });
	c = copies_find(h, want->role, want->id, want->epoch);
	if (c != NULL && want->role == COPY_STILL &&
	    !str_eq(c->fact.move, want->move))
		return NULL;
	return c;
}

const char *
program_mount(struct container *c)
{
	struct program *p = c->program;
	const struct copy *copy;

	if (!p->is_hook && !read_order(p, c->content))
		return "its order is missing";
	p->target = target_seen(p->host, p->where);
	if (p->mounts.role == 0)
		return NULL;
	copy = find_copy(p->host, &p->mounts);
	if (copy == NULL)
		return "the node no longer has this copy";
	p->inode = copy->inode;
	return NULL;
}

static void
on_state(struct world *w, void *ctx, uint64_t arg, const struct answer *a)
{
	struct program *p = ctx;
	struct backup_data got;
	struct err e;

	(void)arg;
	if (a->status == 200 &&
	    model_json_read(&backup_data_type, a->body, a->len, backup_arena(w),
			    &got, &e) == 0)
		p->state = got.data;
}

static void
ask_state(struct world *w, void *ctx, uint64_t arg)
{
	struct program *p = ctx;

	(void)w, (void)arg;
	if (host_answers(p->host))
		(void)ask(p->host,
			  &(struct question){ OP_BACKUP_CREATE, .fn = on_state,
					      .ctx = p });
}

void
program_begin(struct container *c)
{
	struct program *p = c->program;
	struct world *w = p->host->w;
	struct copy *copy = copies_get(p->host, p->inode);
	const uint64_t most_ms = chance(w, 8) ? 15000 : 1000;

	c->exit_us = w->us + (300 + dice(w, most_ms)) * US_PER_MS;
	p->began_at = host_now(p->host).wall_ns;
	if (copy != NULL)
		p->began = copy->files;
	if (copy != NULL && p->order.verb == BACKUP_RESTORE)
		copy->files.torn = true;
	if (p->order.verb == BACKUP_SAVE && p->order.kind == BACKUP_OF_STATE)
		world_at(w, NULL, w->us, ask_state, p, 0);
}

static bool *
has_ordered_image(const struct program *p)
{
	const char *name = strstr(p->order.image, "img:");

	check(name != NULL);
	return &p->host->has_image[name[strlen("img:")] - '0'];
}

/* With the mode live, the user has accepted that the files change. */
const char *
program_read(struct program *p, struct files *ret)
{
	const struct copy *c = copies_get(p->host, p->inode);

	if (p->order.kind == BACKUP_OF_STATE)
		return p->state.len == 0 ? "the daemon gives no state" : NULL;
	if (p->order.kind == BACKUP_OF_IMAGE)
		return *has_ordered_image(p) ? NULL : "no such image";
	if (c == NULL)
		return "some files could not be read";
	mounts_write(p->host);
	*ret = c->files;
	ret->torn |= !p->order.is_live &&
		     !copies_contain(p->host->w, p->began, c->files);
	return NULL;
}

/* Containers keep using the folder that is renamed. The node keeps a lineage
 * for the path. */
static const char *
make_folder(struct program *p)
{
	struct world *w = p->host->w;
	struct copy *old = copies_live(p->host, DATA_FOLDER);
	const struct volume_fact next = { COPY_LIVE, DATA_FOLDER,
					  .lineage = old != NULL
							     ? old->fact.lineage
							     : NULL };

	if (old != NULL && old->files.lineage != 0 && !p->order.may_replace)
		return "the node has other files at that path";
	if (old != NULL)
		old->fact.name = DATA_FOLDER ".former";
	p->inode = copies_add(p->host, next)->inode;
	rules_turns(w, DATA_FOLDER)->by_user = w->data->index;
	return NULL;
}

/* The writes of a rehearsal do not continue those of the real cluster. */
static struct files
branch(struct data *d, struct files f)
{
	if (f.lineage == 0)
		return f;
	*array_push(&d->lineages, &d->arena) =
		(struct lineage){ f.writes, f.lineage, f.writes };
	f.lineage = d->lineages.count - 1;
	return f;
}

const char *
program_write(struct program *p, const struct stored_backup *s)
{
	const char *why = str_empty(p->order.folder) ? NULL : make_folder(p);
	struct copy *c = copies_get(p->host, p->inode);

	if (p->order.kind == BACKUP_OF_IMAGE) {
		*has_ordered_image(p) = true;
		host_poke(p->host, EVENT_IMAGES);
	}
	if (why != NULL || p->order.kind != BACKUP_OF_VOLUME)
		return why;
	if (c == NULL)
		return "its directory is gone";
	c->files = p->host->w->original != NULL
			   ? branch(p->host->w->data, s->files)
			   : s->files;
	c->fact.complete |= p->order.marks_copy;
	return NULL;
}

void
program_say(struct program *p, const char *fmt, ...)
{
	struct arena *a = backup_arena(p->host->w);
	const char *line;
	va_list ap;

	va_start(ap, fmt);
	line = arena_vprintf(a, fmt, ap);
	va_end(ap);
	*array_push(&p->lines, a) = line;
	world_trace(p->host->w, "%s: restic %.5s: %s: %s", p->host->name,
		    p->task_id, str_or(p->order.repository, "hook"), line);
}

/* The result is lost if the disk has no room for the log. */
int64_t
program_end(const struct container *c)
{
	struct program *p = c->program;
	struct world *w = p->host->w;
	const char *why = NULL;

	if (chance(w, 40))
		return 137;
	if (!p->is_hook)
		why = restic_play(p);
	else if (chance(w, 10))
		why = "the dump has failed";
	if (why != NULL)
		program_say(p, BACKUP_SAYS_ERROR "%s", why);
	if (!p->host->disk_full)
		return why != NULL;
	p->lines.count = 0;
	return 1;
}

struct strings
program_lines(const struct container *c)
{
	return c->program->lines;
}
