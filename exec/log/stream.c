/*
 * stream.c - the reading half of logs.h: merges the logs of several tasks
 * into one response body. It never blocks the loop for long: a turn produces at
 * most PIECES_PER_TURN pieces, and stops while the client is slow.
 * log_stream_open() never calls the piece callback, so the caller knows the
 * stream by the first call.
 */
#include <errno.h>
#include <ev.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "core/base/list.h"
#include "core/base/map.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/node/node.h"
#include "core/protocol/log_frame.h"
#include "exec/log/files.h"
#include "exec/log/kept.h"
#include "exec/log/reader.h"
#include "exec/log/logs.h"
#include "exec/os/fs.h"
#include "core/protocol/http_text.h"

#define PIECE_BYTES 32768
#define PIECES_PER_TURN 8
/* limit for the lines read in a turn, in bytes */
#define READ_PER_TURN_MAX (1U << 20)
#define LINE_COST 128	/* fixed cost of each line, also in bytes */
#define OPEN_COST 32768 /* and of opening a kept log */
/* Kept logs are opened when their first line is due. If more than this many
 * overlap in time, the lines of the others come late. */
#define KEPT_OPEN_MAX 128

struct source {
	struct list link;
	char *task_id;
	struct buf details;	   /* followed by a space; or empty */
	struct log_reader *reader; /* NULL: there is no log yet */
	/* inotify watch of its directory; -1: none */
	int watch;
	bool have; /* line is its next line */
	/* No further line in this turn. If neither have nor dry is set, the
	 * source must still be read. */
	bool dry;
	struct log_line line;
	bool ended; /* its log is complete */
	bool late;  /* joined later: starts with its first line */
	bool kept;  /* its task was removed: it is closed after its last line */
	uint64_t skip; /* lines */
};

struct log_stream {
	struct log_stream_config config;
	char *root;
	struct log_options options;
	struct list sources;
	size_t source_count;
	/* The kept logs to read; those from kept_next on are not open yet. */
	struct kept_list kept;
	size_t kept_next, kept_open;
	struct log_past past;
	struct arena arena; /* has past */
	bool caught_up;
	int inotify; /* -1: do not follow */
	ev_io changed;
	ev_timer again;
	struct buf out;
	int64_t read_left; /* rest of READ_PER_TURN_MAX */
	bool paused;	   /* until log_stream_resume() is called */
	bool in_call;
	bool closed; /* during the callback */
};

static void
source_free(struct log_stream *s, struct source *it)
{
	list_remove(&it->link);
	s->source_count--;
	s->kept_open -= it->kept;
	log_reader_close(it->reader);
	buf_fini(&it->details);
	mem_free(it->task_id);
	mem_free(it);
}

static struct source *
add_source(struct log_stream *s, const struct log_source *from, bool late)
{
	struct source *it = mem_new(sizeof(*it));

	it->task_id = mem_strdup(from->task_id);
	it->watch = -1;
	it->late = late;
	it->ended = from->ended;
	if (s->options.details) {
		log_details_write(&from->details, &it->details);
		buf_putc(&it->details, ' ');
	}
	list_append(&s->sources, &it->link);
	s->source_count++;
	return it;
}

/* Watches the parent directory while the task's directory does not exist. */
static void
watch(struct log_stream *s, struct source *it)
{
	char path[PATH_MAX];

	if (s->inotify < 0 || it->watch >= 0)
		return;
	snprintf(path, sizeof(path), "%s/containers/%s", s->root, it->task_id);
	it->watch = inotify_add_watch(s->inotify, path,
				      IN_MODIFY | IN_CREATE | IN_MOVED_TO);
	if (it->watch >= 0)
		return;
	snprintf(path, sizeof(path), "%s/containers", s->root);
	(void)inotify_add_watch(s->inotify, path, IN_CREATE);
}

static void
open_reader(struct log_stream *s, struct source *it)
{
	char path[PATH_MAX];
	struct err ignored;

	if (it->reader != NULL)
		return;
	watch(s, it); /* first, to not miss a line in between */
	log_files_path(s->root, it->task_id, path);
	/* Fails if the task has no log yet, or the log driver "none". */
	if (!s->options.follow)
		(void)log_reader_open_written(path, s->options.tail,
					      &it->reader, &ignored);
	else
		(void)log_reader_open(path, it->late ? -1 : s->options.tail,
				      &it->reader, &ignored);
}

static bool
is_wanted(const struct log_stream *s, const struct log_line *line)
{
	const struct log_options *o = &s->options;

	if (line->err ? !o->err : !o->out)
		return false;
	if (o->since_ns != 0 && line->time_ns < o->since_ns)
		return false;
	return o->until_ns == 0 || line->time_ns <= o->until_ns;
}

/* Reads up to the next matching line. The limit per turn matters if gigabytes
 * of log have none. */
static void
fetch(struct log_stream *s, struct source *it)
{
	if (it->have || it->dry)
		return;
	open_reader(s, it);
	while (it->reader != NULL && !it->have) {
		if (s->read_left <= 0)
			return;
		if (!log_reader_next(it->reader, &it->line))
			break;
		s->read_left -= (int64_t)it->line.len + LINE_COST;
		if (it->skip > 0)
			it->skip--;
		else
			it->have = is_wanted(s, &it->line);
	}
	it->dry = !it->have;
}

static void
put_frame(struct log_stream *s, const struct source *it)
{
	size_t start = s->out.len;
	static const char head[OUTPUT_HEAD];
	char time[TIME_TEXT_MAX];

	if (!s->config.raw)
		buf_put(&s->out, head, sizeof(head));
	if (s->options.timestamps) {
		time_format_fixed(it->line.time_ns, time);
		buf_puts(&s->out, time);
		buf_putc(&s->out, ' ');
	}
	buf_put(&s->out, it->details.p, it->details.len);
	buf_put(&s->out, it->line.log, it->line.len);
	if (!s->config.raw)
		output_head_write(s->out.p + start,
				  it->line.err ? OUTPUT_STDERR : OUTPUT_STDOUT,
				  s->out.len - start - OUTPUT_HEAD);
}

/*
 * Returns the source with the oldest line; the first one if several are equal.
 * Returns NULL if there is none, or if a source could not be read completely in
 * this turn.
 */
static struct source *
oldest_source(struct log_stream *s)
{
	struct source *best = NULL;

	list_each_safe (it, tmp, &s->sources) {
		struct source *one = container_of(it, struct source, link);

		fetch(s, one);
		if (!one->have && !one->dry)
			return NULL;
		if (!one->have && one->kept)
			source_free(s, one);
		else if (one->have && (best == NULL ||
				       one->line.time_ns < best->line.time_ns))
			best = one;
	}
	return best;
}

/* A log that has expired since it was listed is left out. */
static void
open_kept(struct log_stream *s, const struct kept_log *k)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *service = s->past.services.v[k->service];
	const struct log_source from = {
		.task_id = k->task_id,
		.ended = true,
		.details = log_details(
			&(struct log_origin){ s->past.node_id, k->service_id,
					      k->task_id, service, k->slot },
			&a),
	};
	struct log_reader *reader;
	struct source *it;
	struct err e;

	s->read_left -= OPEN_COST;
	if (kept_open(s->root, service, k, &reader, &e) < 0)
		return;
	it = add_source(s, &from, false);
	it->reader = reader;
	it->skip = k->skip;
	it->kept = true;
	s->kept_open++;
}

/* As oldest_source(), but opens the kept logs whose time has come. */
static struct source *
next_source(struct log_stream *s)
{
	for (;;) {
		struct source *best = oldest_source(s);

		if (s->kept_next == s->kept.count ||
		    s->kept_open == KEPT_OPEN_MAX ||
		    (best != NULL &&
		     best->line.time_ns < s->kept.v[s->kept_next].first_ns))
			return best;
		if (s->read_left <= 0)
			return NULL;
		open_kept(s, &s->kept.v[s->kept_next++]);
	}
}

/* Fills s->out. Returns false if there is no more output for now. */
static bool
fill_piece(struct log_stream *s)
{
	while (s->out.len < PIECE_BYTES) {
		struct source *it = next_source(s);

		if (it == NULL)
			return false;
		put_frame(s, it);
		it->have = false;
	}
	return true;
}

static void
stream_free(struct log_stream *s)
{
	ev_io_stop(s->config.loop, &s->changed);
	ev_timer_stop(s->config.loop, &s->again);
	list_each_safe (it, tmp, &s->sources)
		source_free(s, container_of(it, struct source, link));
	fs_closep(&s->inotify);
	buf_fini(&s->out);
	kept_list_fini(&s->kept);
	arena_fini(&s->arena);
	mem_free(s->root);
	mem_free(s);
}

/* Passes s->out to the client. Returns false if the stream was freed. */
static bool
give(struct log_stream *s, bool ended)
{
	bool room = true;

	s->in_call = true;
	if (s->out.len > 0 || ended)
		room = s->config.piece(s->config.ctx, s->out.p, s->out.len,
				       ended);
	s->in_call = false;
	buf_clear(&s->out);
	s->paused = !room;
	if (!ended && !s->closed)
		return true;
	stream_free(s);
	return false;
}

/* Returns true if no more lines can come: the stream does not follow, its end
 * time has passed, or all its tasks have ended. */
static bool
is_over(struct log_stream *s)
{
	if (s->inotify < 0)
		return true;
	if (s->options.until_ns != 0 &&
	    ev_now(s->config.loop) * 1e9 > (double)s->options.until_ns)
		return true;
	if (s->config.endless)
		return false;
	list_each (it, &s->sources)
		if (!container_of(it, struct source, link)->ended)
			return false;
	return true;
}

static void
drop_ended(struct log_stream *s)
{
	list_each_safe (it, tmp, &s->sources) {
		struct source *one = container_of(it, struct source, link);

		if (one->ended && !one->have && s->config.endless)
			source_free(s, one);
	}
}

static void
soon(struct log_stream *s, double after_s)
{
	ev_timer_stop(s->config.loop, &s->again);
	ev_timer_set(&s->again, after_s, 0.);
	ev_timer_start(s->config.loop, &s->again);
}

/* If the end time is in the future, wakes up then to end the stream. */
static void
await_until(struct log_stream *s)
{
	double left_s =
		(double)s->options.until_ns / 1e9 - ev_now(s->config.loop);

	if (s->options.until_ns != 0 && s->inotify >= 0)
		soon(s, left_s > 0. ? left_s + 0.01 : 0.01);
}

static void
send_caught_up(struct log_stream *s)
{
	if (!s->caught_up && s->config.caught_up != NULL)
		s->config.caught_up(s->config.ctx);
	s->caught_up = true;
	kept_list_fini(&s->kept);
	s->kept_next = 0;
}

static void
pump(struct log_stream *s)
{
	list_each (it, &s->sources)
		container_of(it, struct source, link)->dry = false;
	s->read_left = READ_PER_TURN_MAX;
	for (int i = 0; i < PIECES_PER_TURN && !s->paused; i++) {
		bool more = fill_piece(s);
		bool over = !more && s->read_left > 0 && is_over(s);

		if (!give(s, over))
			return;
		if (s->read_left <= 0)
			break;
		if (!more) {
			send_caught_up(s);
			drop_ended(s);
			await_until(s);
			return;
		}
	}
	if (!s->paused)
		soon(s, 0.);
}

static void
on_again(struct ev_loop *loop, ev_timer *w, int revents)
{
	(void)loop;
	(void)revents;
	pump(container_of(w, struct log_stream, again));
}

static void
on_changed(struct ev_loop *loop, ev_io *w, int revents)
{
	struct log_stream *s = container_of(w, struct log_stream, changed);
	char events[4096];

	(void)loop;
	(void)revents;
	/* The events are ignored: all sources are checked anyway. */
	while (read(s->inotify, events, sizeof(events)) > 0)
		;
	if (!s->paused)
		pump(s);
}

static int
start_following(struct log_stream *s, struct err *e)
{
	s->inotify = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	if (s->inotify < 0)
		return err_set(e, -errno, "cannot follow logs: %s",
			       strerror(errno));
	ev_io_set(&s->changed, s->inotify, EV_READ);
	ev_io_start(s->config.loop, &s->changed);
	return 0;
}

/* Appends the kept logs of one service, except those of the open tasks. */
static void
add_kept(struct log_stream *s, uint32_t service, const struct map *open)
{
	const struct kept_filter filter = { s->options.since_ns,
					    s->options.until_ns,
					    s->options.tail };
	const char *id = s->past.service_id;
	size_t first = s->kept.count, count = first;

	kept_list(s->root, s->past.services.v[service], &s->kept);
	for (size_t i = first; i < s->kept.count; i++) {
		s->kept.v[i].service = service;
		if (map_get(open, s->kept.v[i].task_id) == NULL &&
		    (str_empty(id) || str_eq(id, s->kept.v[i].service_id)))
			s->kept.v[count++] = s->kept.v[i];
	}
	s->kept.count = first;
	if (count > first)
		s->kept.count += kept_logs_select(&filter, s->kept.v + first,
						  count - first);
}

/* A task may be removed at this moment. Its log is opened before the kept ones
 * are listed, so it is found in one place or the other. A task that runs may
 * have a kept log, too: from before its node restarted it without a manager. */
static void
find_kept(struct log_stream *s, const struct log_past *past)
{
	struct map open;

	s->past.services = strings_copy(&past->services, &s->arena);
	s->past.node_id = arena_strdup(&s->arena, past->node_id);
	s->past.service_id = arena_strdup(&s->arena, past->service_id);
	map_init(&open, 0); /* no random seed: managers create the IDs */
	list_each_of (struct source, one, &s->sources) {
		open_reader(s, one);
		if (one->reader != NULL && one->ended &&
		    map_get(&open, one->task_id) == NULL)
			(void)map_put(&open, one->task_id, one);
	}
	for (uint32_t i = 0; i < past->services.count; i++)
		add_kept(s, i, &open);
	kept_logs_sort(s->kept.v, s->kept.count);
	map_fini(&open);
}

int
log_stream_open(const struct log_stream_config *config,
		const struct log_options *options,
		const struct log_source *sources, size_t count,
		struct log_stream **ret, struct err *e)
{
	struct log_stream *s;
	int r = 0;

	if (count > LOG_SOURCES_MAX)
		return err_set(e, -E2BIG,
			       "cannot show the logs of %zu tasks at once "
			       "(limit: %d); request those of a single task",
			       count, LOG_SOURCES_MAX);
	s = mem_new(sizeof(*s));
	s->config = *config;
	s->root = mem_strdup(config->root);
	s->options = *options;
	s->inotify = -1;
	list_init(&s->sources);
	ev_init(&s->changed, on_changed);
	ev_init(&s->again, on_again);
	for (size_t i = 0; i < count; i++)
		(void)add_source(s, &sources[i], false);
	if (options->follow)
		r = start_following(s, e);
	if (r < 0) {
		stream_free(s);
		return r;
	}
	if (config->past != NULL)
		find_kept(s, config->past);
	soon(s, 0.);
	*ret = s;
	return 0;
}

void
log_stream_resume(struct log_stream *s)
{
	if (!s->paused)
		return;
	s->paused = false;
	soon(s, 0.);
}

void
log_stream_add(struct log_stream *s, const struct log_source *source)
{
	list_each (it, &s->sources)
		if (str_eq(container_of(it, struct source, link)->task_id,
			   source->task_id))
			return;
	/* Cannot happen in practice: sources that ended are removed, and no
	 * service has that many tasks running. */
	if (s->source_count >= LOG_SOURCES_MAX)
		return;
	(void)add_source(s, source, true);
	soon(s, 0.);
}

void
log_stream_task_ended(struct log_stream *s, const char *task_id)
{
	list_each_of (struct source, one, &s->sources) {
		if (!str_eq(one->task_id, task_id))
			continue;
		one->ended = true;
		if (!s->paused)
			soon(s, 0.);
	}
}

void
log_stream_no_more(struct log_stream *s)
{
	s->config.endless = false;
	if (!s->paused)
		soon(s, 0.);
}

void
log_stream_close(struct log_stream *s)
{
	if (s == NULL)
		return;
	if (s->in_call)
		s->closed = true;
	else
		stream_free(s);
}
