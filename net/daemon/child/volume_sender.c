/*
 * volume_sender.c - "swarm volume-sender DIR RUN" serves one round of a move or
 * a standby to the node at CHILD_OUT. Its order lists what the leader offers to
 * that node. After status 0, the connection can serve another round.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/protocol/volume/tracking.h"
#include "core/protocol/volume/verbs.h"
#include "core/protocol/volume/write_tracking.h"
#include "exec/copier/mirror/mirror.h"
#include "exec/copier/mirror/verify.h"
#include "exec/copier/tracker/verdict.h"
#include "exec/mount/lineage_file.h"
#include "exec/mount/volumes_copies.h"
#include "exec/mount/volumes_dir.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/child.h"
#include "exec/os/confine.h"
#include "exec/os/fs.h"
#include "exec/os/message.h"
#include "net/daemon/child/child.h"
#include "net/daemon/child/volume_link.h"
#include "exec/copier/copier.h"
#include "exec/os/subvolume.h"
#include "net/tls/stream.h"

#define ASK_MS 10000
#define SOCKET_BYTES (1 << 20)

/* clang-format off */
#define THIS struct volume_preface
TYPE(volume_preface, "VolumePreface",
	EMBED(description, "description", 1, volume, volume_type),
	STRING(lineage, "Lineage", 2, OMIT));
#undef THIS
/* clang-format on */

static ssize_t
read_some(void *ctx, void *p, size_t cap)
{
	return stream_read(ctx, p, cap);
}

static int
write_all(void *ctx, const void *p, size_t len)
{
	return stream_write(ctx, p, len);
}

static int
answer(struct stream *s, enum volume_verdict verdict, const char *text)
{
	size_t len = min_u64(strlen(text), VOLUME_DESCRIPTION_MAX);
	const uint8_t head[] = { (uint8_t)verdict, 0, (uint8_t)(len >> 16),
				 (uint8_t)(len >> 8), (uint8_t)len };
	int r = stream_write(s, head, sizeof(head));

	return r < 0 ? r : stream_write(s, text, len);
}

static bool
is_id(const char *id, const char asked[ID_LEN])
{
	return id_valid(str_or(id, "")) && memcmp(id, asked, ID_LEN) == 0;
}

static bool
is_for_standby(const struct volume_ask *ask)
{
	return ask->purpose == ASK_FOR_STANDBY || ask->purpose == ASK_FOR_LOOK;
}

/* An offer for a standby has a limit for the pause. */
static bool
serves(const struct volume_order *o, const struct volume_ask *ask)
{
	const bool has_epoch =
		memcmp(ask->epoch, &o->was_epoch, sizeof(ask->epoch)) == 0;

	if (ask->purpose == ASK_FOR_COMPARISON)
		return has_epoch;
	if (is_for_standby(ask))
		return has_epoch && o->pause_ms > 0 &&
		       (!ask->is_last || is_id(o->move, ask->move));
	return ask->purpose == ASK_FOR_MOVE && is_id(o->move, ask->move);
}

static const struct volume_order *
offer_for(const struct volume_orders *offers, const struct volume_ask *ask)
{
	for (uint32_t i = 0; i < offers->all.count; i++) {
		const struct volume_order *o = &offers->all.v[i];

		if (is_id(o->was_id, ask->id) &&
		    id_valid(str_or(o->peer, "")) && serves(o, ask))
			return o;
	}
	return NULL;
}

static int
open_dir(const char *path, struct err *e)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd >= 0 ? fd
		       : err_set(e, -errno, "cannot open %s: %s", path,
				 strerror(errno));
}

/* ---- a round ------------------------------------------------------------- */

struct round {
	const char *dir, *run;
	const struct volume_order *orders[MIRROR_VOLUMES_MAX];
	const struct volume_orders *job;
	struct stream *stream;
	struct mirror_sender config;
	struct tracker_link tracker;
	struct pausing pausing;
	struct buf descriptions[MIRROR_VOLUMES_MAX];
	bool only_looks; /* so it copies nothing, and the lineages stay */
	bool is_synced;	 /* a standby's round has ended without an error */
	struct err e;
};

/* The node's next report then has the problem. */
static void
on_missed(void *ctx)
{
	(void)ctx;
	(void)message_send(MESSAGE_FD, &volume_result_type,
			   &(struct volume_result){ .kind = RESULT_STALE });
}

/* The process ends after it. */
static struct round *
round_new(const char *dir, const char *run, const struct volume_orders *job,
	  struct stream *s)
{
	struct round *w = mem_new(sizeof(*w));

	w->dir = dir;
	w->run = run;
	w->job = job;
	w->stream = s;
	w->config =
		(struct mirror_sender){ .stream = { read_some, write_all, s },
					.pause = volume_pause,
					.resume = volume_resume,
					.missed = on_missed,
					.ctx = &w->pausing };
	return w;
}

/* Returns a descriptor of the data. A read-only disk can still be read, with
 * its existing lineage. */
static int
open_offer(struct round *w, const struct volume_order *o, bool last,
	   struct buf *ret_preface)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *name = str_or(o->name, "");
	const char *path = arena_printf(&a, "%s/%s", w->dir, name);
	own_fd int turn = volume_dir_lock(w->dir, &w->e);
	struct volume_preface p;
	struct volume_fact f;

	if (turn < 0 || !copies_read(w->dir, name, &a, &f) ||
	    !volume_fact_is(&f, o->was_id, o->was_epoch) ||
	    f.role != COPY_LIVE || f.kind != VOLUME_PLAIN || f.is_replaced)
		return err_set(&w->e, -ENOENT, "the volume is no longer there");
	if (last && !str_eq(f.move, o->move))
		return err_set(&w->e, -EBUSY, "the volume may still be in use");
	p = (struct volume_preface){ volume_dir_read(path, name, &a),
				     f.lineage };
	(void)lineage_file_change(
		AT_FDCWD, path, &p.lineage,
		tracking_step(w->job, &f,
			      w->only_looks ? LINEAGE_OPENED : LINEAGE_COPIED,
			      &a),
		&w->e);
	model_json_write(&volume_preface_type, &p, ret_preface);
	return open_dir(arena_printf(&a, "%s/_data", path), &w->e);
}

/* path is that of the live copy, or of the copy that is being created on this
 * host. */
static int
open_catalog(struct round *w, size_t i, const char *path, const char *peer)
{
	own_fd int copy = open_dir(path, &w->e);

	if (copy >= 0 && subvolume_can_snapshot(w->config.data[i], copy))
		w->config.ways[i] = w->config.is_local ? MIRROR_AS_SNAPSHOT
						       : MIRROR_BY_SNAPSHOTS;
	if (copy < 0 || w->config.ways[i] == MIRROR_AS_SNAPSHOT)
		return fs_take(&copy);
	path = arena_printf(&w->pausing.arena, "%s/" COPY_CATALOG "%s", path,
			    peer);
	return fs_mkdir_at(AT_FDCWD, path, 0700, &w->e) < 0
		       ? -EIO
		       : open_dir(path, &w->e);
}

/* The catalog is in the directory of a copy. NULL: it needs none. */
static int
add_volume(struct round *w, const struct volume_order *o, bool last,
	   const struct volume_fact *copy)
{
	const size_t i = w->config.count++;
	struct arena *a = &w->pausing.arena;

	w->orders[i] = arena_dup(a, o, sizeof(*o));
	array_push(&w->pausing.names.facts, a)->name = o->name;
	w->config.limit_ms = max_u64(w->config.limit_ms, o->pause_ms);
	w->config.data[i] =
		o->verb == VOLUME_STILL && str_starts(str_or(o->name, ""), "/")
			? open_dir(o->name, &w->e)
			: open_offer(w, o, last, &w->descriptions[i]);
	if (w->config.data[i] < 0 || copy == NULL)
		return w->config.data[i];
	w->config.catalogs[i] =
		open_catalog(w, i, copies_path(w->dir, copy, a), o->peer);
	w->config.is_last |= last;
	if (w->config.catalogs[i] >= 0 &&
	    w->config.ways[i] == MIRROR_BY_CATALOG)
		w->config.watchers[i] =
			volume_watch(w->config.catalogs[i], w->config.data[i],
				     mirror_wants_watcher(w->config.catalogs[i],
							  w->config.data[i]));
	return w->config.catalogs[i];
}

/* The tracker watches the file system of the directory of volumes. */
static bool
is_on_ext4(int data, int dir)
{
	struct stat ours, theirs;
	struct statfs fs;

	return fstatfs(data, &fs) == 0 && fs.f_type == EXT4_SUPER_MAGIC &&
	       fstat(data, &ours) == 0 && fstat(dir, &theirs) == 0 &&
	       ours.st_dev == theirs.st_dev;
}

/* The snapshot of an export is in a scratch directory below it. */
static int
open_volumes(struct round *w)
{
	const bool is_scratch = volumes_is_garbage(strrchr(w->dir, '/') + 1);

	return open_dir(
		is_scratch ? arena_printf(&w->pausing.arena, "%s/..", w->dir)
			   : w->dir,
		&w->e);
}

static void
prepare_tracking(struct round *w)
{
	own_fd int dir = open_volumes(w);
	struct mirror_sender *c = &w->config;
	bool is_wanted = false;

	c->has_missed = verdict_read(dir).missed[0] != '\0';
	for (size_t i = 0; i < c->count; i++) {
		const struct volume_order *o = w->orders[i];

		c->trackings[i] = (struct mirror_tracking){
			o->name,
			write_tracking_obstacle(o, is_on_ext4(c->data[i], dir),
						c->has_missed),
			write_tracking_budget_ms(o), o->every_ms,
			.verifies = c->is_local
		};
		is_wanted |= c->trackings[i].obstacle == NULL &&
			     mirror_may_need_tracker(c->catalogs[i]);
	}
	if (is_wanted)
		w->tracker = volume_link_tracker(w->run, dir,
						 !c->is_local && !c->is_last);
	else if (c->has_missed || !w->orders[0]->may_track)
		volume_stop_tracker(w->run);
	c->tracker = w->tracker.fd;
}

static int
send_round(struct round *w, bool mirrors)
{
	const struct mirror_sender *c = &w->config;
	int r;

	if (mirrors)
		prepare_tracking(w);
	r = mirrors ? confine_mirror_sender(c->data, c->catalogs, c->count,
					    &w->e)
		    : confine_volume_sender(c->data[0], &w->e);

	if (r < 0)
		return answer(w->stream, VOLUME_REFUSED, w->e.msg);
	w->stream->silence_ms = -1;
	for (size_t i = 0; r == 0 && i < c->count; i++)
		r = answer(w->stream, VOLUME_GRANTED,
			   buf_cstr(&w->descriptions[i]));
	if (r < 0)
		return r;
	if (!mirrors)
		return copier_send(
			&(struct copier_sender){ c->data[0],
						 .stream = c->stream },
			&w->e);
	r = mirror_send(c, &w->e);
	volume_unlink_tracker(w->tracker);
	w->is_synced = r == 0;
	return r;
}

/* Returns their number. Only standbys have several volumes in a round. */
static int
read_asks(struct stream *s, struct volume_ask ret[MIRROR_VOLUMES_MAX])
{
	for (int i = 0; i < MIRROR_VOLUMES_MAX; i++) {
		int r = stream_read_all(s, &ret[i], sizeof(*ret));

		if (r < 0 ||
		    (!is_for_standby(&ret[i]) && (i > 0 || ret[i].has_next)))
			return r < 0 ? r : -EPROTO;
		if (!ret[i].has_next)
			return i + 1;
	}
	return -E2BIG;
}

static int
serve_comparison(struct round *w, const struct volume_order *o)
{
	struct arena *a = &w->pausing.arena;
	const struct volume_fact named = { o->role, o->name, o->was_id,
					   .epoch = o->was_epoch };
	struct volume_fact f;
	int data;

	if (!order_is_valid(o) ||
	    !copies_read(w->dir, copies_path("", &named, a) + 1, a, &f) ||
	    !volume_fact_is(&f, o->was_id, o->was_epoch) || f.is_replaced)
		return answer(w->stream, VOLUME_REFUSED,
			      "the copy is no longer there");
	data = open_dir(arena_printf(a, "%s/_data", copies_path(w->dir, &f, a)),
			&w->e);
	(void)setpriority(PRIO_PROCESS, 0, VOLUME_BACKGROUND_NICE);
	if (data < 0 || confine_volume_sender(data, &w->e) < 0)
		return answer(w->stream, VOLUME_REFUSED, w->e.msg);
	w->stream->silence_ms = -1;
	return answer(w->stream, VOLUME_GRANTED, "")
		       ?: verify_serve(data, &w->config.stream, &w->e);
}

static int
serve(struct round *w)
{
	struct volume_ask asks[MIRROR_VOLUMES_MAX];
	const int count = read_asks(w->stream, asks);

	for (int i = 0; i < count; i++) {
		const struct volume_order *o = offer_for(w->job, &asks[i]);
		struct volume_fact live = { .role = COPY_LIVE };

		if (o == NULL)
			return answer(
				w->stream, VOLUME_NOT_YET,
				"the leader has not offered this volume to the "
				"node that asks");
		if (asks[i].purpose == ASK_FOR_COMPARISON)
			return serve_comparison(w, o);
		live.name = o->name;
		w->only_looks = asks[i].purpose == ASK_FOR_LOOK;
		if (add_volume(w, o, asks[i].is_last,
			       is_for_standby(&asks[i]) ? &live : NULL) < 0)
			return answer(w->stream, VOLUME_REFUSED, w->e.msg);
	}
	return count < 0 ? count : send_round(w, is_for_standby(&asks[0]));
}

int
volume_send_still(const char *dir, const char *run,
		  const struct volume_orders *orders, struct stream *s)
{
	struct round *w = round_new(dir, run, orders, s);
	int r = confine_close_dirs(-1, &w->e);

	w->config.is_local = true;
	for (uint32_t i = 0; r >= 0 && i < orders->all.count; i++) {
		struct volume_order o = orders->all.v[i];
		const struct volume_fact copy = { volume_order_mirror(&o),
						  .id = o.id };

		if (copy.role == COPY_STILL) {
			o.was_id = o.id;
			o.was_epoch = o.epoch;
		}
		o.peer = COPY_HERE;
		r = add_volume(w, &o, false, &copy);
	}
	return r < 0 ? answer(s, VOLUME_REFUSED, w->e.msg)
		     : send_round(w, true);
}

/* The receiver reports what fails. */
int
child_volume_sender(int argc, char **argv)
{
	struct stream s = { CHILD_OUT, MESSAGE_FD, ASK_MS, NULL };
	struct volume_orders offers;
	struct round *w;
	struct arena a = { 0 };
	struct err e;

	if (argc != 3 || message_receive(MESSAGE_FD, &volume_orders_type, &a,
					 &offers, &e) < 0)
		return 2;
	(void)setsockopt(CHILD_OUT, SOL_SOCKET, SO_SNDBUFFORCE,
			 &(int){ SOCKET_BYTES }, sizeof(int));
	w = round_new(argv[1], argv[2], &offers, &s);
	/* The files that exit handlers need are out of reach. */
	_exit(serve(w) < 0 || !w->is_synced);
}
