/*
 * supply.c - pulls that are slow and fail, the secrets in a host's memory, and
 * a disk that fills up with images. Whatever a running task needs must stay.
 */
#include <stdio.h>
#include <string.h>

#include "core/agent/spare_images.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/node/node_impl.h"
#include "test/sim/backup/hooks.h"
#include "test/sim/sim.h"
#include "core/model/naming.h"

#define PULL_STEPS 4 /* on average, each with a report */

static uint64_t
key_of(int image)
{
	char name[40];

	snprintf(name, sizeof(name), "docker.io/library/img:%d", image);
	return image_key(name);
}

/* ---- work that takes time ------------------------------------------------ */

static void on_work(struct world *w, void *ctx, uint64_t arg);

static void
continue_later(struct host *h, const struct supply_work *x)
{
	uint64_t most_ms = h->w->calm || x->image < 0 ? 50 : 2500;

	world_at(h->w, h, h->w->us + 100 + dice(h->w, most_ms * US_PER_MS),
		 on_work, h,
		 h->daemon * CONTENTS_MAX + (uint64_t)(x - h->supply));
}

static void
on_work(struct world *w, void *ctx, uint64_t arg)
{
	struct host *h = ctx;
	struct supply_work *x = &h->supply[arg % CONTENTS_MAX];
	struct supply_report r = { SUPPLY_DONE, x->id, NULL };
	char text[40];

	if (h->daemon != arg / CONTENTS_MAX || h->node == NULL)
		return;
	snprintf(text, sizeof(text), "%d of 3 MB", (int)dice(w, 3));
	if (x->failed || (x->cancelled && dice(w, 2) == 0)) {
		r = (struct supply_report){ SUPPLY_FAILED, x->id, "refused" };
	} else if (x->image >= 0 && dice(w, PULL_STEPS) != 0) {
		r = (struct supply_report){ SUPPLY_PROGRESS, x->id, text };
		continue_later(h, x);
	} else if (x->image >= 0) {
		h->has_image[x->image] = true;
		host_poke(h, EVENT_IMAGES);
	}
	if (r.event != SUPPLY_PROGRESS)
		x->id = 0;
	host_give(h, &(struct event){ .type = EVENT_SUPPLY, .supply = &r });
}

/* Returns false if the work is going to fail. */
static bool
begin_work(struct host *h, const struct supply_order *o, int image)
{
	for (size_t i = 0; i < ARRAY_LEN(h->supply); i++) {
		struct supply_work *x = &h->supply[i];

		if (x->id != 0)
			continue;
		*x = (struct supply_work){ o->id, image, false, chance(h->w, 4),
					   image_key(o->name) };
		x->failed |= h->w->deploys != NULL && image == MISSING_IMAGE;
		continue_later(h, x);
		return !x->failed;
	}
	world_fail(h->w, "%s: too much work for its supply", h->name);
	return false;
}

/* ---- images -------------------------------------------------------------- */

const struct bytes *
supply_given(const struct host *h, uint64_t keys[GIVEN_MAX], struct bytes *ret)
{
	size_t count = 0;

	if (h->has_loaded)
		keys[count++] = image_key(LOADED_IMAGE);
	if (h->w->backups != NULL && h->has_image[UNPUBLISHED_IMAGE])
		keys[count++] = key_of(UNPUBLISHED_IMAGE);
	for (size_t i = 0; i < count; i++)
		keys[count + i] = image_key_loaded(keys[i]);
	count *= 2;
	/* Backups export pulled images, too. */
	for (int i = 0; h->w->backups != NULL && i < IMAGES; i++)
		if (h->has_image[i] && i != UNPUBLISHED_IMAGE)
			keys[count++] = key_of(i);
	*ret = (struct bytes){ (uint8_t *)keys, count * sizeof(*keys) };
	return ret;
}

static void
pull(struct host *h, const struct supply_order *o)
{
	const char *known = strstr(o->name, "img:");
	int running = 0;

	if (known == NULL) {
		world_fail(h->w, "%s pulls %s, which no setting names", h->name,
			   o->name);
		return;
	}
	for (size_t i = 0; i < ARRAY_LEN(h->supply); i++) {
		const struct supply_work *x = &h->supply[i];

		if (x->id == 0 || x->image < 0)
			continue;
		if (++running == SUPPLY_PULLS_MAX)
			world_fail(h->w, "%s: too many pulls at once", h->name);
		if (x->key == image_key(o->name) && !x->cancelled)
			world_fail(h->w, "%s pulls %s twice", h->name, o->name);
	}
	(void)begin_work(h, o, known[strlen("img:")] - '0');
}

static void
cancel(struct host *h, const struct supply_order *o)
{
	for (size_t i = 0; i < ARRAY_LEN(h->supply); i++)
		h->supply[i].cancelled |= h->supply[i].id == o->id;
}

/* A container that the agent still counts on. */
static bool
is_live(const struct host *h, const struct container *c)
{
	const struct task_status *s =
		h->node->agent != NULL
			? agent_status(h->node->agent, c->task_id)
			: NULL;

	return c->phase == RUNNER_PHASE_RUNNING && c->guest == 0 && s != NULL &&
	       !task_state_ended(s->state);
}

/* Here only a collection removes a copy, so one must always be left. */
static void
collect_loaded(struct host *h, const struct spare_rule *rule)
{
	uint64_t key = image_key(LOADED_IMAGE);
	struct local_image it = { LOADED_IMAGE, &key, 1, .loaded = true };

	if (!h->has_loaded || spare_images_choose(rule, &it, 1) == 0)
		return;
	h->has_loaded = false;
	for (int i = 0; i < h->w->host_count; i++)
		if (h->w->hosts[i].has_loaded)
			return;
	world_fail(h->w,
		   "last image: %s removes the last copy of a loaded image",
		   h->name);
}

static void
collect(struct host *h, const struct supply_order *o)
{
	static const char *const ids[IMAGES] = { "img:0", "img:1", "img:2",
						 "img:3", "img:4", "img:5" };
	/* Except in rare races, the leader's list alone keeps the image. */
	const struct bytes needed = { o->data.p, planted_bug == BUG_SPARE
							 ? 0
							 : o->data.len };
	const struct spare_rule rule = { needed, o->used,
					 host_now(h).wall_ns / NS_PER_S,
					 .elsewhere = o->elsewhere };
	struct local_image v[IMAGES];
	uint64_t keys[IMAGES];
	size_t count = 0;

	for (int i = 0; i < IMAGES; i++) {
		keys[i] = key_of(i);
		if (h->has_image[i])
			v[count++] = (struct local_image){
				ids[i], &keys[i], 1,
				.used_s = h->image_used_s[i]
			};
	}
	count = spare_images_choose(&rule, v, count);
	for (size_t i = 0; i < count; i++) {
		int image = (int)(v[i].keys - keys);

		h->has_image[image] = false;
		for (size_t k = 0; k < h->container_count; k++)
			if (h->containers[k].image == image &&
			    is_live(h, &h->containers[k]))
				world_fail(h->w,
					   "image in use: %s removes %s, which "
					   "%s uses",
					   h->name, v[i].id,
					   h->containers[k].task_id);
	}
	collect_loaded(h, &rule);
	host_poke(h, EVENT_IMAGES);
}

void
supply_disturb(struct host *h)
{
	if (dice(h->w, 2) == 0) {
		h->has_image[dice(h->w, IMAGES)] = false;
		host_poke(h, EVENT_IMAGES);
		return;
	}
	for (int i = 0; i < IMAGES; i++) /* as if hours had passed */
		h->image_used_s[i] -= (int64_t)dice(h->w, 4) * 3600;
	host_poke(h, EVENT_DISK_USED);
	/* Disks fill together, as after a large image was deployed. */
	for (int i = dice(h->w, 4) == 0 ? h->w->host_count : 0; i > 0; i--)
		host_poke(&h->w->hosts[i - 1], EVENT_DISK_USED);
}

/* ---- contents ------------------------------------------------------------ */

bool
supply_has_content(const struct host *h, const char *id)
{
	for (size_t i = 0; i < CONTENTS_MAX; i++)
		if (str_eq(h->contents[i], id))
			return true;
	return false;
}

static void
keep(struct host *h, const struct supply_order *o)
{
	struct object *c = NULL;
	struct err e;
	size_t i = 0;

	if (object_unpack(OBJECT_CONTENT, o->data.p, o->data.len, (void **)&c,
			  &e) < 0 ||
	    !str_eq(c->id, o->name))
		world_fail(h->w, "%s keeps wrong data as %s", h->name, o->name);
	program_note_content(h->w, (const struct content *)c);
	object_unref(c);
	if (!begin_work(h, o, -1) || supply_has_content(h, o->name))
		return;
	while (i < CONTENTS_MAX && h->contents[i][0] != '\0')
		i++;
	if (i == CONTENTS_MAX)
		world_fail(h->w, "%s never removes its contents", h->name);
	else
		snprintf(h->contents[i], sizeof(h->contents[i]), "%s", o->name);
}

/* A host without managers needs the content to start its task again. */
static void
tidy(struct host *h, const struct supply_order *o)
{
	for (size_t i = 0; i < h->container_count; i++) {
		const struct container *c = &h->containers[i];

		if (c->content[0] != '\0' && is_live(h, c) &&
		    !strings_has(&o->used, c->content))
			world_fail(h->w,
				   "secret in use: %s removes the secret of %s",
				   h->name, c->task_id);
	}
	for (size_t i = 0; i < CONTENTS_MAX; i++)
		if (!strings_has(&o->used, h->contents[i]))
			h->contents[i][0] = '\0';
}

/* ---- all ----------------------------------------------------------------- */

void
supply_take(struct host *h, const struct supply_order *o)
{
	static void (*const acts[])(struct host *,
				    const struct supply_order *) = {
		[SUPPLY_PULL] = pull,	    [SUPPLY_CANCEL] = cancel,
		[SUPPLY_KEEP] = keep,	    [SUPPLY_TIDY] = tidy,
		[SUPPLY_COLLECT] = collect,
	};

	world_trace(h->w, "%s: supply %d of %s", h->name, o->verb,
		    str_or(o->name, "all"));
	acts[o->verb](h, o);
}

const char *
supply_rest(const struct host *h, char *why, size_t size)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct node_supply *s = &h->node->supply;
	struct strings used = { 0 };

	if (h->node->agent != NULL)
		agent_contents(h->node->agent, &a, &used);
	snprintf(why, size, "%s still pulls or fetches", h->name);
	if (!list_empty(&s->waits) || !list_empty(&s->pulls) ||
	    !list_empty(&s->fetches))
		return why;
	snprintf(why, size, "%s keeps a secret that no task uses", h->name);
	for (size_t i = 0; i < CONTENTS_MAX; i++)
		if (h->contents[i][0] != '\0' &&
		    !strings_has(&used, h->contents[i]))
			return why;
	return NULL;
}
