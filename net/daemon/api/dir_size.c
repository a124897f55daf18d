/* dir_size.c - see dir_size.h. */
#include "net/daemon/api/dir_size.h"

#include "core/agent/agent.h"
#include "core/base/mem.h"
#include "exec/mount/volumes_remove.h"
#include "net/daemon/api/background.h"
#include "net/daemon/daemon.h"
#include "exec/image/image.h"

struct measure {
	struct strings dirs;
	int64_t *sizes; /* in the order of dirs */
	dir_size_done done;
	void *ctx;
};

static void
count(void *arg)
{
	struct measure *m = arg;

	for (uint32_t i = 0; i < m->dirs.count; i++)
		m->sizes[i] = volumes_measure(m->dirs.v[i]).size_bytes;
}

static void
end(void *arg)
{
	struct measure *m = arg;

	m->done(m->ctx, m->sizes);
	mem_free(m->sizes);
	mem_free(m);
}

void
dir_size_measure(struct daemon *d, const struct strings *dirs,
		 dir_size_done done, void *ctx)
{
	struct measure *m = mem_new(sizeof(*m));

	*m = (struct measure){ .dirs = *dirs, .done = done };
	m->ctx = ctx;
	m->sizes = mem_new_array(dirs->count + 1u, sizeof(*m->sizes));
	background_run(d, count, end, m);
}

const char *
dir_size_container(const char *root, const char *task_id, struct arena *a)
{
	return arena_printf(a, "%s/containers/%s/upper", root, task_id);
}

/* ---- requests for containers -------------------------------------------- */

struct sized {
	struct daemon *d;
	struct arena arena;
	struct request request;
	struct container_uses containers;
};

static int64_t
image_size(struct daemon *d, const struct container_use *c, struct arena *a)
{
	struct image_config image;
	struct err e;

	if (c->image_id == NULL ||
	    images_find(d->images, c->image_id, a, &image, &e) < 0)
		return 0; /* it was removed */
	return image.size;
}

struct container_sizes
dir_size_result(struct daemon *d, const struct container_uses *of,
		const int64_t *sizes, struct arena *a)
{
	struct container_sizes ret = {
		.v = arena_array(a, of->count, sizeof(*ret.v)),
	};

	for (; ret.count < of->count; ret.count++) {
		const struct container_use *c = &of->v[ret.count];
		int64_t own = sizes[ret.count];

		ret.v[ret.count] =
			(struct container_size){ c->task_id, own,
						 own + image_size(d, c, a) };
	}
	return ret;
}

static void
on_sized(void *ctx, const int64_t *sizes)
{
	struct sized *s = ctx;

	s->request.sizes =
		dir_size_result(s->d, &s->containers, sizes, &s->arena);
	inbox_add(&s->d->inbox, EVENT_REQUEST, .request = &s->request);
	arena_fini(&s->arena);
	mem_free(s);
}

void
dir_size_first(struct daemon *d, const struct request *r)
{
	struct sized *s = mem_new(sizeof(*s));
	struct strings dirs = { 0 };

	s->d = d;
	arena_init(&s->arena);
	request_copy(r, &s->arena, &s->request);
	node_container_uses(d->node, &s->arena, &s->containers);
	dirs.v = arena_array(&s->arena, s->containers.count + 1u,
			     sizeof(*dirs.v));
	for (; dirs.count < s->containers.count; dirs.count++)
		dirs.v[dirs.count] = dir_size_container(
			d->options.root, s->containers.v[dirs.count].task_id,
			&s->arena);
	dir_size_measure(d, &dirs, on_sized, s);
}
