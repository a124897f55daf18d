/*
 * files.c - requests to copy files from and to containers and volumes. Each has
 * a process of its own, so no data pass through the daemon.
 */
#include <stdlib.h>
#include <string.h>

#include "core/agent/agent.h"
#include "core/base/str.h"
#include "core/protocol/exec.h"
#include "exec/image/image.h"
#include "exec/mount/allowed.h"
#include "exec/mount/volumes_import.h"
#include "exec/os/fs.h"
#include "net/daemon/api/api.h"

static int
outer_first(const void *x, const void *y)
{
	size_t a = strlen(((const struct mount *)x)->target);
	size_t b = strlen(((const struct mount *)y)->target);

	return (a > b) - (a < b);
}

static struct files_left *
files_left_of(struct daemon *d, const struct task *t, struct arena *a)
{
	const struct container_spec *spec = t->spec.container;
	struct files_left *left = arena_alloc(a, sizeof(*left));
	struct container_files files;
	struct image_config image;
	struct err ignored;

	node_container_files(d->node, t->head.id, a, &files);
	if (images_find(d->images, str_or(files.image_id, ""), a, &image,
			&ignored) < 0)
		return NULL;
	if (files.bind_count > 0)
		qsort(files.binds, files.bind_count, sizeof(*files.binds),
		      outer_first);
	*left = (struct files_left){
		.dir = arena_printf(a, "%s/containers/%s", d->options.root,
				    t->head.id),
		.layers = image.layers,
		.user = str_or(spec->user, image.user),
		.read_only = spec->read_only,
		.binds = { files.binds, files.bind_count },
	};
	return left;
}

static void
add_anonymous(struct daemon *d, const char *task_id, struct arena *a,
	      struct kvs *to)
{
	struct container_files files;

	node_container_files(d->node, task_id, a, &files);
	for (uint32_t i = 0; i < files.anonymous.count; i++)
		*to = kvs_with(to, a,
			       arena_printf(a, "%s/%s", task_id,
					    files.anonymous.v[i].key),
			       files.anonymous.v[i].value);
}

static bool
find_layers(struct daemon *d, const struct request *r, struct arena *a,
	    struct files_order *o)
{
	struct container_uses all;

	if (!api_is_for_here(d, r))
		return false;
	o->root = d->options.root;
	o->task_id = arena_strdup(a, str_or(r->params.task, ""));
	node_container_uses(d->node, a, &all);
	for (uint32_t i = 0; i < all.count; i++) {
		struct strings *to =
			all.v[i].pid != 0 ? &o->running : &o->ended;

		if (!str_eq(all.v[i].service, r->target))
			continue;
		*array_push(to, a) = arena_strdup(a, all.v[i].task_id);
		add_anonymous(d, all.v[i].task_id, a, &o->anonymous);
	}
	return true;
}

void
api_files(struct daemon *d, const struct request *r)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf typed = { 0 };
	const char *path = arena_strdup(&a, str_or(r->params.path, ""));
	struct files_order o = {
		.run = d->options.run,
		.op = r->op,
		.container = arena_strdup(&a, r->target),
		.path = { (const uint8_t *)path, strlen(path) },
		.head = r->head,
		.sets_owner = r->params.copy_owner,
		.keeps_types = r->params.keep_types,
		.body_len = r->raw_len,
	};
	struct volume_import volume = { .lock = -1 };
	struct container_found c = { 0 };
	int client;

	_Static_assert(REQUEST_CHUNKED == HTTP_CHUNKED, "the same length");
	if (r->op == OP_SERVICE_LAYERS ? !find_layers(d, r, &a, &o)
	    : op_row(r->op)->about == OP_ABOUT_NODE
		    ? !api_volume_archive(d, r, &a, &volume)
		    : !api_find_container(d, r, &c))
		return;
	o.volume = volume.dir;
	o.created = volume.created;
	o.fills = volume.lock >= 0;
	if (r->op == OP_MIGRATION && volume.dir == NULL &&
	    allowed_is_limited(d->options.policy))
		o.refusal = "the daemon's --allow-bind forbids that: copy the "
			    "files yourself";
	if (c.task != NULL)
		o.task_id = c.task->head.id;
	client = http_take_away(d->http, r->id, &typed);
	if (c.task != NULL && !c.runs)
		o.left = files_left_of(d, c.task, &a);
	o.typed = (struct bytes){ (const uint8_t *)typed.p, typed.len };
	if (r->op == OP_VOLUME_EXPORT) {
		api_export(d, &o, client);
		return;
	}
	api_hand_over(d,
		      (struct child_config){
			      .command = "container-files",
			      .order_type = &files_order_type,
			      .order = &o,
			      .extra_fd = volume.lock < 0 ? 0 : volume.lock },
		      client);
	fs_closep(&volume.lock);
}
