/* supply.c - see supply.h. */
#include "net/daemon/supply.h"

#include <errno.h>

#include "core/base/mem.h"
#include "exec/mount/secret_files.h"
#include "net/daemon/daemon.h"
#include "core/base/str.h"
#include "net/daemon/local_images.h"
#include "net/daemon/image_load.h"
#include "core/model/disk_space.h"
#include "exec/host/host.h"
#include "exec/image/image.h"

struct task_pull {
	struct list link;
	struct daemon *d;
	uint64_t id;
	struct image_load *load;
	struct pull_progress progress;
	struct err why;
};

static void
report(struct daemon *d, enum supply_event event, uint64_t id, const char *text)
{
	inbox_add(&d->inbox, EVENT_SUPPLY,
		  .supply = &(struct supply_report){ event, id, text });
}

static void
on_report(void *ctx, const struct image_report *r)
{
	struct task_pull *p = ctx;

	if (r->news == NEWS_FAILED)
		(void)err_set(&p->why, -EIO, "%s", str_or(r->text, ""));
	else if (pull_progress_add(&p->progress, r))
		report(p->d, SUPPLY_PROGRESS, p->id, p->progress.text);
}

static void
on_ended(void *ctx, bool loaded)
{
	struct task_pull *p = ctx;

	report(p->d, loaded ? SUPPLY_DONE : SUPPLY_FAILED, p->id, p->why.msg);
	list_remove(&p->link);
	pull_progress_fini(&p->progress);
	mem_free(p);
}

static uint64_t
room_for_pull(const struct daemon *d, const struct supply_order *o)
{
	struct disk_space disk;

	if (!host_disk_space(images_path(d->images), &disk))
		return 0;
	return max_u64(o->is_optional ? disk_share(&disk, 0).free_bytes
				      : disk_room(&disk),
		       1);
}

static void
pull(struct daemon *d, const struct supply_order *o)
{
	struct task_pull *p = mem_new(sizeof(*p));
	const struct image_load_config config = {
		.order = { .pulls = true, .bytes_max = room_for_pull(d, o) },
		.pull = { .image = o->name, .auth = o->auth, .for_task = true },
		.report = on_report,
		.ended = on_ended,
		.ctx = p,
	};

	p->d = d;
	p->id = o->id;
	list_append(&d->supply, &p->link);
	if (image_load_start(d, &config, &p->load, &p->why) < 0)
		on_ended(p, false);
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
		list_each_of (struct task_pull, p, &d->supply)
			if (p->id == o->id)
				image_load_cancel(p->load);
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
	case SUPPLY_DROP:
		local_images_drop(d, o);
		return;
	case SUPPLY_COLLECT:
		local_images_collect(d, o);
		return;
	}
}
