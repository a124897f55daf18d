/* volume_receiver.c - fetches one round: of a move or a standby from another
 * node, or of a still copy from a process on this one. It also compares an old
 * copy with its successor. */
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/disk_space.h"
#include "core/model/reason/reason.h"
#include "core/protocol/volume/tracking.h"
#include "core/protocol/volume/verbs.h"
#include "exec/copier/mirror/mirror.h"
#include "exec/copier/mirror/scrub.h"
#include "exec/copier/mirror/verify.h"
#include "exec/copier/room.h"
#include "exec/host/host.h"
#include "exec/mount/lineage_file.h"
#include "exec/mount/volumes_copies.h"
#include "exec/mount/volumes_dir.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/child.h"
#include "exec/os/confine.h"
#include "exec/os/fs.h"
#include "exec/os/message.h"
#include "exec/os/subvolume.h"
#include "net/daemon/child/volume_link.h"
#include "net/remote/peer_client.h"
#include "net/remote/peer_server.h"
#include "exec/copier/copier.h"
#include "exec/mount/manifest.h"

#define ANSWER_MS 15000
#define UNANSWERED_MS 60000 /* by the source's kernel */

struct round {
	const char *run;
	const struct volume_job *job;
	const struct volume_order *o;
	struct peer_client peer;
	struct stream stream;
	bool broke; /* the stream has failed */
	int dir;
	/* For each order: its copy here before the round, and the source's
	 * lineage. */
	struct volume_fact *had;
	const char **lineages;
	struct arena arena;
};

static ssize_t
read_some(void *ctx, void *p, size_t cap)
{
	struct round *w = ctx;
	ssize_t n = stream_read(&w->stream, p, cap);

	w->broke |= n <= 0;
	return n;
}

static int
write_all(void *ctx, const void *p, size_t len)
{
	struct round *w = ctx;
	int r = stream_write(&w->stream, p, len);

	w->broke |= r < 0;
	return r;
}

static void
on_progress(void *ctx, const struct copier_progress *p)
{
	const struct round *w = ctx;

	(void)message_send(
		MESSAGE_FD, &volume_result_type,
		&(struct volume_result){ RESULT_PROGRESS, w->job->id,
					 .done_bytes = p->bytes_done,
					 .total_bytes = p->bytes_total });
}

static int
connect_to_source(struct round *w, struct err *e)
{
	const struct peer_address to = { w->o->peer, w->o->addr,
					 PEER_SERVER_VOLUME };
	int r;

	if (w->job->has_tunnel) {
		w->stream.fd = CHILD_OUT;
		return 0;
	}
	r = peer_client_open(&w->peer, &w->job->identity, &to, &w->stream, e);
	w->broke = r < 0;
	if (r == 0)
		(void)setsockopt(w->stream.fd, IPPROTO_TCP, TCP_USER_TIMEOUT,
				 &(int){ UNANSWERED_MS }, sizeof(int));
	return r;
}

static enum volume_purpose
purpose_of(const struct volume_job *job, const struct volume_order *o)
{
	if (job->only_looks)
		return ASK_FOR_LOOK;
	if (o->verb == VOLUME_COMPARE)
		return ASK_FOR_COMPARISON;
	return o->verb == VOLUME_STANDBY ? ASK_FOR_STANDBY : ASK_FOR_MOVE;
}

static int
ask(struct round *w, struct err *e)
{
	const uint32_t count = w->job->orders.all.count;
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < count; i++) {
		const struct volume_order *o = &w->o[i];
		struct volume_ask q = { .is_last = o->last,
					.purpose =
						(uint8_t)purpose_of(w->job, o),
					.has_next = i + 1 < count };

		if (!str_empty(o->move))
			memcpy(q.move, o->move, ID_LEN);
		memcpy(q.id, o->id, ID_LEN);
		memcpy(q.epoch, &o->epoch, sizeof(q.epoch));
		r = write_all(w, &q, sizeof(q));
	}
	return r < 0 ? stream_explain(&w->stream, r, e) : 0;
}

/* Returns the volume's description in *ret. */
static int
hear(struct round *w, const char **ret, struct err *e)
{
	uint8_t head[5] = { 0 };
	size_t len;
	char *text;
	int r;

	w->stream.silence_ms = ANSWER_MS;
	r = stream_read_all(&w->stream, head, sizeof(head));
	len = (size_t)head[2] << 16 | (size_t)head[3] << 8 | head[4];
	if (head[1] != 0 || len > VOLUME_DESCRIPTION_MAX)
		return err_set(e, -EPROTO, "the source's response is too long");
	*ret = text = arena_alloc(&w->arena, len + 1);
	if (r == 0)
		r = stream_read_all(&w->stream, text, len);
	w->stream.silence_ms = -1;
	w->broke = r < 0 || head[0] == VOLUME_NOT_YET;
	if (r < 0)
		return stream_explain(&w->stream, r, e);
	if (head[0] != VOLUME_GRANTED)
		return err_set(e, -EACCES, "the source refuses: %.200s", text);
	return 0;
}

/* Options would mount something on this host, so they are not taken. */
static int
describe(struct round *w, const struct volume_order *o, int dir, struct err *e)
{
	owned(buf_fini) struct buf out = { 0 }, had = { 0 };
	const char *text = "";
	struct volume_preface p;
	int r = hear(w, &text, e);

	if (r < 0 || str_empty(text)) /* a folder has none */
		return r;
	r = model_json_read(&volume_preface_type, text, strlen(text), &w->arena,
			    &p, e);
	if (r < 0)
		return err_wrap(e, r, "the source's description");
	if (!tracking_may_sync(o, p.lineage, &w->had[o - w->o]))
		return err_because(
			e, REASON_STANDBY_IS_AHEAD,
			err_set(e, -ESTALE,
				"the standby has writes that the home lacks"));
	w->lineages[o - w->o] = p.lineage;
	model_json_write(&volume_type,
			 &(struct volume){ p.description.created_at, "local",
					   p.description.labels,
					   .name = o->name },
			 &out);
	if (fs_read_at(dir, VOLUME_DESCRIPTION, out.len, &had, e) == 0 &&
	    str_eq(buf_cstr(&had), buf_cstr(&out)))
		return 0;
	return fs_write_synced_at(dir, VOLUME_DESCRIPTION, out.p, out.len, e);
}

/* The lineage is written only after the data, so that a copy never claims
 * writes that it does not have. */
static int
take_lineage(struct round *w, size_t at, int dir, struct err *e)
{
	const char *had = lineage_file_read(dir, ".", &w->arena);

	return lineage_file_change(dir, ".", &had, w->lineages[at], e);
}

/* ---- a move -------------------------------------------------------------- */

static int
complete(struct round *w, struct err *e)
{
	return take_lineage(w, 0, w->dir, e) ?: copies_complete(w->dir, e);
}

static int
run_move(struct round *w, const char *dir, struct volume_result *ret,
	 struct err *e)
{
	struct copier_receiver config = { .stream = { read_some, write_all, w },
					  .final = w->o->last,
					  .checks = w->job->check == CHECK_ALL,
					  .progress = on_progress,
					  .ctx = w };
	struct copier_result result = { 0 };
	int r = connect_to_source(w, e);

	if (r < 0)
		return r;
	config.dir = w->dir = copies_open_incoming(dir, w->o, e);
	r = w->dir < 0 ? w->dir : confine_volume_receiver(w->dir, e);
	if (r == 0)
		r = ask(w, e);
	if (r == 0)
		r = describe(w, w->o, w->dir, e);
	if (r == 0)
		r = copier_receive(&config, &result, e);
	ret->total_bytes = result.bytes_total;
	ret->differed_bytes = result.bytes_differed;
	return r == 0 && w->o->last ? complete(w, e) : r;
}

/* ---- standbys and still copies ------------------------------------------- */

static void
on_bytes(void *ctx, uint64_t bytes)
{
	on_progress(ctx, &(struct copier_progress){ .bytes_done = bytes });
}

/* The sender exits when this process does. */
static int
fork_sender(struct round *w, const char *dir, struct err *e)
{
	int ends[2];
	pid_t pid = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0
			    ? -1
			    : fork();

	if (pid < 0)
		return err_set(e, -errno, "cannot start a process: %s",
			       strerror(errno));
	w->stream.fd = ends[pid == 0];
	(void)close(ends[pid != 0]);
	if (pid == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
		_exit(volume_send_still(dir, w->run, &w->job->orders,
					&w->stream) < 0);
	}
	return 0;
}

static void
read_standby(struct round *w, const char *dir, size_t at)
{
	const struct volume_fact f = { COPY_STANDBY, .id = w->o[at].id };

	/* It is there: this process has locked it. */
	(void)copies_read(dir, copies_path("", &f, &w->arena) + 1, &w->arena,
			  &w->had[at]);
}

static int
watch_standby(int dir)
{
	own_fd int data = openat(
		dir, "_data", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	return data < 0 ? 0
			: volume_watch(dir, data,
				       mirror_copy_wants_watcher(dir));
}

static int
open_mirrors(struct round *w, const char *dir, struct mirror_receiver *c,
	     struct err *e)
{
	int r = 0;

	if (c->count > MIRROR_VOLUMES_MAX)
		return err_set(
			e, -E2BIG,
			"at most " TEXT_OF(
				MIRROR_VOLUMES_MAX) " volumes can be copied at "
						    "the same point in time");
	for (size_t i = 0; r >= 0 && i < c->count; i++) {
		r = c->dirs[i] = copies_open_mirror(dir, &w->o[i], e);
		if (r >= 0 && !c->in_place)
			read_standby(w, dir, i);
		c->label = copies_label(c->label, str_or(w->o[i].id, ""),
					w->o[i].epoch, &w->arena);
	}
	if (r >= 0)
		r = c->in_place ? fork_sender(w, dir, e)
				: connect_to_source(w, e);
	if (r == 0)
		r = mirror_prepare(c, e);
	for (size_t i = 0; r == 0 && !c->in_place && i < c->count; i++)
		c->watchers[i] = watch_standby(c->dirs[i]);
	return r < 0 ? r : confine_mirror_receiver(c->dirs, c->count, e);
}

static void
report_copy(struct round *w, size_t at, int dir, const struct mirror_method *m,
	    struct volume_report *to)
{
	struct arena *a = &w->arena;

	if (w->job->only_looks)
		*array_push(&to->facts, a) = (struct volume_fact){
			COPY_STANDBY, .id = w->o[at].id,
			.as_of = mirror_state_of(dir, a).as_of,
			.lineage = lineage_file_read(dir, ".", a)
		};
	else
		*array_push(&to->standbys, a) = (struct standby_status){
			w->o[at].id, .checked_at = scrub_checked_at(dir),
			.damage = scrub_damage(dir, a), .method = m->method,
			.method_why = arena_strdup(a, m->why)
		};
}

static int
run_mirror(struct round *w, const char *dir, struct volume_result *ret,
	   struct err *e)
{
	const bool is_still = w->job->kind == JOB_STILL;
	struct mirror_receiver c = { .count = w->job->orders.all.count,
				     .stream = { read_some, write_all, w },
				     .label = "",
				     .in_place = is_still,
				     .is_behind = is_still || w->job->is_behind,
				     .only_looks = w->job->only_looks,
				     .check = (enum volume_check)w->job->check,
				     .every_ms = w->o->every_ms,
				     .progress = on_bytes,
				     .ctx = w };
	struct mirror_result result = { 0 };
	int r = open_mirrors(w, dir, &c, e);
	const bool is_open = r == 0;

	if (r == 0 && !is_still)
		r = ask(w, e);
	for (size_t i = 0; r == 0 && i < c.count; i++)
		r = describe(w, &w->o[i], c.dirs[i], e);
	if (r == 0)
		r = mirror_receive(&c, &result, e);
	for (size_t i = 0; r == 0 && i < c.count; i++)
		r = take_lineage(w, i, c.dirs[i], e);
	for (size_t i = 0; r == 0 && i < c.count; i++)
		if (w->o[i].role == COPY_POINT)
			r = manifest_write(c.dirs[i], e);
	for (size_t i = 0; r == 0 && i < c.count; i++)
		if (is_still || w->o[i].last)
			r = copies_seal(c.dirs[i], str_or(w->o[i].move, ""), e);
	ret->differed_bytes = result.bytes_differed;
	ret->pause_ms = result.pause_ms;
	ret->is_checked = result.is_checked;
	ret->is_at_rest = result.is_at_rest;
	ret->has_changed = result.has_changed;
	ret->was_repaired = result.was_repaired;
	for (size_t i = 0; is_open && i < c.count; i++)
		report_copy(w, i, c.dirs[i], &result.methods[i], &ret->report);
	return r;
}

/* ---- a comparison -------------------------------------------------------- */

static int
run_comparison(struct round *w, const char *dir, struct volume_result *ret,
	       struct err *e)
{
	const struct volume_fact named = { w->o->role, .id = w->o->was_id,
					   .epoch = w->o->was_epoch };
	const struct copier_stream stream = { read_some, write_all, w };
	const char *description;
	int r;

	if (!order_is_valid(w->o) || str_empty(named.id))
		return err_set(e, -EINVAL, "the leader's order is invalid");
	r = connect_to_source(w, e);
	if (r < 0)
		return r;
	w->dir = open(copies_path(dir, &named, &w->arena),
		      O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (w->dir < 0)
		return err_set(e, -errno, "cannot open the copy: %s",
			       strerror(errno));
	(void)setpriority(PRIO_PROCESS, 0, VOLUME_BACKGROUND_NICE);
	r = confine_volume_receiver(w->dir, e) ?: ask(w, e);
	r = r ?: hear(w, &description, e);
	return r
		       ?: verify_copy(w->dir, &stream, &w->arena,
				      array_push(&ret->report.facts, &w->arena),
				      e);
}

int
volume_receive(const char *dir, const char *run, const struct volume_job *job,
	       struct volume_result *ret, struct err *e)
{
	static struct round w; /* the process ends after it */
	int r;

	w.run = run;
	w.job = job;
	w.o = &job->orders.all.v[0];
	w.had = arena_array(&w.arena, job->orders.all.count, sizeof(*w.had));
	w.lineages = arena_array(&w.arena, job->orders.all.count,
				 sizeof(*w.lineages));
	w.stream = (struct stream){ -1, MESSAGE_FD, PEER_CONNECT_MS, NULL };
	if (job->kind == JOB_COMPARE)
		r = run_comparison(&w, dir, ret, e);
	else if (job->kind == JOB_RECEIVE)
		r = run_move(&w, dir, ret, e);
	else
		r = run_mirror(&w, dir, ret, e);
	ret->again = w.broke || r == -EBUSY ||
		     (r == -EREMOTE && (e->reason == REASON_PAUSE_BROKEN ||
					e->reason == REASON_STILL_BUSY));
	if (r < 0 && job->kind == JOB_RECEIVE)
		return err_wrap(e, r, "volume %s", str_or(w.o->name, ""));
	return r;
}

/* ---- a snapshot for an export -------------------------------------------- */

/* A disk that is nearly full takes no new tasks, and loses its kept layers. So
 * the copy must not bring it there. */
static int
check_room(const char *dir, const char *source, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	own_fd int from = open(source, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	own_fd int to = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	char size[TIME_TEXT_MAX];
	struct disk_space disk;
	struct tree_measure m;

	if (from < 0 || to < 0 || subvolume_can_snapshot(from, to))
		return 0;
	m = volumes_measure(arena_printf(&a, "%s/.", source));
	if (room_check(to, m.disk_bytes, m.inodes, e) < 0)
		return -ENOSPC;
	if (!host_disk_space(dir, &disk) || disk_is_short(&disk))
		return 0;
	disk.free_bytes -= min_u64(m.disk_bytes, disk.free_bytes);
	size_human(m.disk_bytes, size);
	if (!disk_is_short(&disk))
		return 0;
	return err_because(e, REASON_NEEDS_ROOM,
			   err_set(e, -ENOSPC,
				   "a copy of %s would nearly fill the disk; "
				   "make room there",
				   size));
}

int
volume_snapshot(const char *dir, const char *run, struct volume_job job,
		struct volume_result *ret, struct err *e)
{
	job.kind = JOB_STILL;
	return check_room(dir, job.orders.all.v[0].name, e)
		       ?: volume_receive(dir, run, &job, ret, e);
}
