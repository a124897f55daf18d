/* event_emit.c - see event_emit.h. */
#include "net/daemon/api/event_emit.h"

#include <string.h>

#include "core/base/str.h"
#include "core/protocol/api_event.h"
#include "exec/image/name.h"
#include "exec/image/image.h"
#include "net/daemon/daemon.h"

void
event_emit_container(struct daemon *d, const char *container_id,
		     const char *action, const struct kvs *attributes)
{
	const struct api_event n = {
		.type = "container",
		.action = action,
		.actor = { container_id, *attributes },
	};

	inbox_add(&d->inbox, EVENT_API_EVENT, .api_event = &n);
}

/* id: what the event is about, NULL: the image; name: NULL: the same. */
static void
report_image(struct daemon *d, const char *action, const char *image_id,
	     const char *id, const char *name, const struct kvs *labels)
{
	owned(arena_fini) struct arena a = { 0 };
	struct api_event n = { .type = "image",
			       .action = action,
			       .actor = { str_or(id, image_id), *labels } };

	api_event_put(&n, &a, "name", str_or(name, n.actor.id));
	api_event_about(&n, &a, "image", image_id);
	inbox_add(&d->inbox, EVENT_API_EVENT, .api_event = &n);
}

/* ref finds the image. */
static void
event_emit_image(struct daemon *d, const char *action, const char *id,
		 const char *name, const char *ref)
{
	owned(arena_fini) struct arena a = { 0 };
	struct image_config image;
	struct err ignored;

	/* It may have been removed meanwhile. */
	if (images_find(d->images, ref, &a, &image, &ignored) == 0)
		report_image(d, action, image.id, id, name, &image.labels);
}

static void
on_lost(void *ctx, const char *action, const char *id, const struct kvs *labels)
{
	report_image(ctx, action, id, NULL, NULL, labels);
}

void
event_emit_open(struct daemon *d)
{
	images_on_lost(d->images, on_lost, d);
}

void
event_emit_tag(struct daemon *d, const struct request *r)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *tag = str_or(r->params.tag, "");
	const char *name =
		arena_printf(&a, "%s%s%s", str_or(r->params.repo, ""),
			     *tag == '\0' ? "" : ":", tag);

	event_emit_image(d, "tag", NULL, name_familiar(name, &a), name);
}

static const char *
without_tag(const char *name, struct arena *a)
{
	const char *path = strrchr(name, '/');

	path = path != NULL ? path : name;
	return arena_strndup(a, name,
			     (size_t)(path - name) + strcspn(path, ":@"));
}

void
event_emit_transfer(struct daemon *d, const char *action, const char *image)
{
	owned(arena_fini) struct arena a = { 0 };
	struct image_ref ref;
	struct err ignored;
	const char *name;

	if (image_ref_parse(image, &a, &ref, &ignored) < 0)
		return;
	name = name_familiar(image, &a);
	event_emit_image(d, action, name, without_tag(name, &a), image);
}

void
event_emit_load(struct daemon *d, const char *action,
		const struct strings *images)
{
	for (uint32_t i = 0; i < images->count; i++)
		event_emit_image(d, action, NULL, NULL, images->v[i]);
}
