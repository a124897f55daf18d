/* supply.c - carries out the node's orders for secrets, configs and images. */

#include "net/daemon/daemon.h"
#include "core/base/mem.h"
#include "core/protocol/registry.h"
#include "exec/image/load/load_lines.h"
#include "exec/mount/secret_files.h"
#include "exec/os/log.h"

struct task_pull {
	struct list link;
	struct daemon *d;
	uint64_t id;
	char *image;
	struct upload *upload;
	struct load_lines lines;
};

static void
report(struct daemon *d, enum supply_event event, uint64_t id, const char *text)
{
	inbox_add_supply(&d->inbox, &(struct supply_report){ event, id, text });
}

static void
pull_free(struct task_pull *p)
{
	list_remove(&p->link);
	load_lines_fini(&p->lines);
	mem_free(p->image);
	mem_free(p);
}

static void
on_lines(void *ctx, const void *piece, size_t len)
{
	struct task_pull *p = ctx;
	char text[LOAD_TEXT_MAX];

	load_lines_take(&p->lines, piece, len);
	load_lines_text(&p->lines, text);
	if (*text != '\0')
		report(p->d, SUPPLY_PROGRESS, p->id, text);
}

static void
on_resume(void *ctx)
{
	(void)ctx; /* an order fits into the pipe, or follows by itself */
}

static void
on_ended(void *ctx, bool loaded)
{
	struct task_pull *p = ctx;
	struct daemon *d = p->d;
	struct err e;

	if (loaded && images_reload(d->images, &e) < 0)
		log_print(LOG_ERROR, "image pull: %s", e.msg);
	if (loaded) {
		tell_images(d);
		event_emit_pull(d, p->image);
	}
	room_measure(d);
	report(d, loaded ? SUPPLY_DONE : SUPPLY_FAILED, p->id, p->lines.error);
	pull_free(p);
}

static void
pull(struct daemon *d, const struct supply_order *o)
{
	const struct pull_order order = { .image = o->name,
					  .auth = o->auth,
					  .node = share_identity(d),
					  .for_task = true,
					  .hosts = d->options.hosts };
	owned(buf_fini) struct buf text = { .secret = true };
	struct task_pull *p = mem_new(sizeof(*p));
	struct upload_config config = {
		.loop = d->loop,
		.images = d->images,
		.load = { .self = d->self },
		.helper = share_helper(d),
		.lines = on_lines,
		.resume = on_resume,
		.ended = on_ended,
		.ctx = p,
	};
	struct err e;

	*p = (struct task_pull){ .d = d, .id = o->id };
	p->image = mem_strdup(o->name);
	list_append(&d->pulls, &p->link);
	model_json_write(&pull_order_type, &order, &text);
	config.load.pull = buf_cstr(&text);
	if (upload_start(&config, &p->upload, &e) == 0)
		return;
	report(d, SUPPLY_FAILED, o->id, e.msg);
	pull_free(p);
}

void
supply_carry_out(struct daemon *d, const struct supply_order *o)
{
	struct err e;

	switch (o->verb) {
	case SUPPLY_PULL:
		pull(d, o);
		return;
	case SUPPLY_CANCEL:
		list_each (it, &d->pulls) {
			struct task_pull *p =
				container_of(it, struct task_pull, link);

			if (p->id == o->id)
				upload_abandon(p->upload);
		}
		return;
	case SUPPLY_KEEP:
		if (secret_files_keep(d->options.run, o->name, o->data, &e) < 0)
			report(d, SUPPLY_FAILED, o->id, e.msg);
		else
			report(d, SUPPLY_DONE, o->id, NULL);
		return;
	case SUPPLY_TIDY:
		secret_files_tidy(d->options.run, &o->used);
		return;
	case SUPPLY_COLLECT:
		room_make(d, o);
		return;
	}
}

void
supply_close(struct daemon *d)
{
	list_each_safe (it, tmp, &d->pulls)
		pull_free(container_of(it, struct task_pull, link));
}
