/*
 * logs.c - swarm logs, service logs, route logs: prints log frames as they
 * arrive, each line preceded by the name of its task. Log messages are printed
 * unchanged, including colours, as Docker does; only the names are cleaned of
 * control characters.
 */
#include <errno.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/cli/container/container.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/service/log_details.h"
#include "net/cli/service/logs_impl.h"
#include "net/cli/tree.h"
#include "net/cli/time_flag.h"
#include "core/protocol/log_frame.h"

#define FRAME_MAX 16777216	/* bytes of a frame */
#define TASKS_MAX 65536		/* with cached names */
#define LINE_MAX_BYTES 16777216 /* of a line whose parts are joined */

/* ---- names of tasks -------------------------------------------------- */

static const char *
name_of(struct logs *l, const struct details *d)
{
	struct arena *a = &l->cli->arena;
	const char *dot = d->slot != NULL ? strrchr(d->slot, '.') : NULL;
	json_t *task = NULL;
	struct err e;
	int64_t slot = 0;

	if (dot != NULL)
		return l->names.cli != NULL
			       ? arena_strdup(a, d->slot)
			       : arena_printf(a, "%s%s", d->service_id, dot);
	/* A removed task still has log lines; show them with slot 0. */
	if (cli_get(l->cli,
		    arena_printf(a, "/tasks/%s",
				 cli_escape(l->cli, d->task_id)),
		    &task, &e) == 0)
		slot = tree_i64(task, "Slot");
	json_decref(task);
	return arena_printf(a, "%s.%lld",
			    names_service(&l->names, d->service_id),
			    (long long)slot);
}

static unsigned
digits_of(const char *name)
{
	const char *dot = strrchr(name, '.');

	return dot != NULL ? (unsigned)strlen(dot + 1) : 0;
}

static const char *
make_prefix(struct logs *l, const struct details *d)
{
	struct arena *a = &l->cli->arena;
	const char *name = name_of(l, d);
	unsigned width = digits_of(name);
	unsigned pad = l->slot_width > width ? l->slot_width - width : 0;

	if (l->name_width > strlen(name))
		pad = (unsigned)(l->name_width - strlen(name));
	if (!l->no_task_ids)
		name = arena_printf(a, "%s.%s", name,
				    l->no_trunc ? d->task_id
						: short_id(a, d->task_id));
	return cli_clean(a, arena_printf(a, "%s@%s%*s    | ", name,
					 names_node(&l->names, d->node_id),
					 (int)pad, ""));
}

static void
name_as_compose(struct logs *l, const struct details *d, struct speaker *s)
{
	const struct project_logs *o = l->project;
	struct arena *a = &l->cli->arena;
	char *name = arena_strdup(a, name_of(l, d));
	char *dot = strrchr(name, '.');
	uint64_t slot = 0;

	if (dot != NULL) {
		(void)str_to_u64(dot + 1, &slot);
		*dot = '\0';
	}
	slot = max_u64(slot, 1);
	s->is_muted = o->index != 0 && o->index != slot;
	if (str_starts(name, o->stack) && name[strlen(o->stack)] == '_')
		name += strlen(o->stack) + 1;
	name = arena_printf(a, "%s-%llu", name, (unsigned long long)slot);
	if (o->has_prefix)
		s->prefix =
			cli_clean(a, arena_printf(a, "%-*s  | ",
						  (int)(l->name_width -
							strlen(o->stack) - 1),
						  name));
}

/* The search begins with the newest: a job may have had thousands of runs. */
static struct speaker *
speaker_of(struct logs *l, const struct details *d)
{
	struct arena *a = &l->cli->arena;
	struct speaker *s;

	for (size_t i = l->speaker_count; i > 0; i--) {
		s = &l->speakers[i - 1];
		if (str_eq(s->task_id, d->task_id) &&
		    str_eq(s->node_id, d->node_id))
			return s;
	}
	if (l->speaker_count == TASKS_MAX)
		return &l->anybody;
	l->speakers = mem_grow(l->speakers, l->speaker_count, &l->speaker_cap,
			       sizeof(*l->speakers));
	s = &l->speakers[l->speaker_count++];
	*s = (struct speaker){ .task_id = arena_strdup(a, d->task_id) };
	s->node_id = arena_strdup(a, d->node_id);
	s->replica = l->held != NULL ? name_of(l, d) : "";
	if (str_ends(s->replica, ".0"))
		s->replica = arena_printf(a, "%s %s", s->replica, d->node_id);
	if (l->project != NULL)
		name_as_compose(l, d, s);
	else if (l->site != NULL)
		s->prefix = names_node(&l->names, d->node_id);
	else if (!l->raw)
		s->prefix = make_prefix(l, d);
	return s;
}

/* ---- lines ----------------------------------------------------------- */

struct span {
	const char *p;
	size_t len;
};

/* Moves the next word and its blank from *text to *ret. Returns false if there
 * is no blank. */
static bool
take_word(struct span *text, struct span *ret)
{
	const char *blank = memchr(text->p, ' ', text->len);

	if (blank == NULL)
		return false;
	*ret = (struct span){ text->p, (size_t)(blank + 1 - text->p) };
	text->p += ret->len;
	text->len -= ret->len;
	return true;
}

/* Sets l->speaker and l->others. Most lines have the details of the last. */
static void
hear(struct logs *l, struct span details)
{
	owned(buf_fini) struct buf text = { 0 };
	struct details d;

	if (details.len == 0) {
		l->speaker = &l->anybody;
		return;
	}
	if (details.len == l->heard.len &&
	    memcmp(details.p, l->heard.p, details.len) == 0)
		return;
	buf_clear(&l->heard);
	buf_put(&l->heard, details.p, details.len);
	buf_put(&text, details.p, details.len - 1);
	buf_putc(&text, '\0');
	log_details_read(text.p, &d);
	l->speaker = speaker_of(l, &d);
	buf_fini(&l->others);
	l->others = d.others;
}

static void
put_head(struct logs *l, struct span time, struct span details, struct buf *out)
{
	owned(arena_fini) struct arena a = { 0 };

	if (l->project != NULL)
		buf_puts(out, str_or(l->speaker->prefix, ""));
	if (l->timestamps)
		buf_puts(out,
			 cli_clean(&a, arena_strndup(&a, time.p, time.len)));
	if (l->project == NULL)
		buf_puts(out, str_or(l->speaker->prefix, ""));
	if (l->details && l->raw)
		buf_put(out, details.p, details.len);
	else if (l->details)
		buf_printf(out, "%s ", cli_clean(&a, buf_cstr(&l->others)));
}

/* The last line of a task may be missing its newline, but a prefix begins a
 * line. */
static void
print_line(struct logs *l, struct buf *line, bool err)
{
	FILE *to = err && l->project == NULL ? l->cli->err : l->cli->out;

	if (line->len == 0)
		return;
	/* Both streams may go to the same pipe, but only stdout is buffered:
	 * flush to keep the order. */
	if (to != l->last && l->last != NULL)
		(void)fflush(l->last);
	l->last = to;
	if (!l->raw && line->p[line->len - 1] != '\n')
		buf_putc(line, '\n');
	fwrite(line->p, 1, line->len, to);
	buf_fini(line);
}

static void
end_line(struct logs *l, struct buf *line, bool err)
{
	struct speaker *s = l->speaker;

	s->seen++;
	if (s->is_muted) {
		buf_fini(line);
	} else if (l->held != NULL && s != &l->anybody) {
		log_tail_hold(l->held, s->replica,
			      (struct held_line){ (size_t)(s - l->speakers),
						  NULL, *line, err });
		*line = (struct buf){ 0 };
	} else if (s->skips > 0) {
		s->skips--;
		buf_fini(line);
	} else {
		print_line(l, line, err);
	}
}

static bool
has_details(const struct logs *l)
{
	return l->details || l->by_task;
}

/* The parts of a long line wait for the last one: lines of other tasks may come
 * between them. */
static int
put_line(struct logs *l, bool err, struct span text)
{
	struct span time = { "", 0 }, details = { "", 0 };
	struct buf *line;

	if ((l->timestamps && !take_word(&text, &time)) ||
	    (has_details(l) && !take_word(&text, &details)))
		return err_set(l->e, -EPROTO, "invalid context in log message");
	hear(l, details);
	if (l->site != NULL) {
		owned(arena_fini) struct arena a = { 0 };

		site_log_put(l->site, arena_strndup(&a, time.p, time.len),
			     str_or(l->speaker->prefix, ""),
			     arena_strndup(&a, text.p, text.len));
		return 0;
	}
	line = &l->speaker->lines[err];
	if (line->len == 0)
		put_head(l, time, details, line);
	buf_put(line, text.p, text.len);
	if (text.len < LOG_PART_MIN || text.p[text.len - 1] == '\n' ||
	    line->len >= LINE_MAX_BYTES)
		end_line(l, line, err);
	return 0;
}

static void
print_rest(struct logs *l, struct speaker *s)
{
	print_line(l, &s->lines[0], false);
	print_line(l, &s->lines[1], true);
}

static int
put_frame(struct logs *l, unsigned stream, const char *payload, size_t len)
{
	if (stream == OUTPUT_ERROR)
		return err_set(l->e, -EPROTO, "Error grabbing logs: %.*s",
			       (int)min_u64(len, 300), payload);
	return put_line(l, stream == OUTPUT_STDERR,
			(struct span){ payload, len });
}

/* Handles all complete frames. */
static int
take_frames(struct logs *l)
{
	size_t at = 0;
	int rc = 0;

	while (rc == 0 && l->in.len - at >= OUTPUT_HEAD) {
		const char *head = l->in.p + at;
		uint32_t len = output_head_len(head);

		if ((uint8_t)head[0] > OUTPUT_ERROR || len > FRAME_MAX)
			return err_set(l->e, -EPROTO,
				       "The daemon's log stream is garbled: "
				       "a frame of stream %u with %u bytes.",
				       (unsigned)(uint8_t)head[0],
				       (unsigned)len);
		if (l->in.len - at - OUTPUT_HEAD < len)
			break;
		rc = put_frame(l, (uint8_t)head[0], head + OUTPUT_HEAD, len);
		at += OUTPUT_HEAD + len;
	}
	buf_drop(&l->in, at);
	return rc;
}

static bool
on_piece(void *ctx, const void *p, size_t len)
{
	struct logs *l = ctx;

	l->got |= len > 0;
	if (l->unframed) {
		fwrite(p, 1, len, l->cli->out);
	} else {
		buf_put(&l->in, p, len);
		l->rc = take_frames(l);
	}
	if (l->rc == 0)
		l->rc = cli_flush(l->cli, l->e);
	return l->rc == 0;
}

/* ---- the command ----------------------------------------------------- */

unsigned
logs_width_of(int64_t n)
{
	unsigned width = 1;

	for (; n >= 10; n /= 10)
		width++;
	return width;
}

/* Finds the service or task that ref names, and reads its properties. */
static int
find_target(struct logs *l, const char *ref, const char **ret_path)
{
	struct cli *cli = l->cli;
	const char *id = cli_escape(cli, ref);
	json_t *tree = NULL;
	const char *path = arena_printf(&cli->arena, "/services/%s", id);
	int rc = cli_get(cli, path, &tree, l->e);

	l->of_service = rc == 0;
	if (rc == 0) {
		if (l->names.cli != NULL)
			names_add_service(&l->names, tree);
		l->tty = tree_bool(tree, "Spec.TaskTemplate.ContainerSpec.TTY");
		l->slot_width = logs_width_of(
			tree_i64(tree, "Spec.Mode.Replicated.Replicas"));
	} else if (rc == -ENOENT) {
		if (task_named(cli, ref, &id, l->e) == 0)
			id = cli_escape(cli, id);
		path = arena_printf(&cli->arena, "/tasks/%s", id);
		rc = cli_get(cli, path, &tree, l->e);
		if (rc == -ENOENT)
			return err_set(l->e, rc, "no such task or service: %s",
				       ref);
		l->tty = tree_bool(tree, "Spec.ContainerSpec.TTY");
		l->slot_width = logs_width_of(tree_i64(tree, "Slot"));
	}
	json_decref(tree);
	if (rc == 0 && l->tty && !l->raw)
		return err_set(l->e, -EINVAL,
			       "tty service logs only supported with --raw");
	*ret_path = arena_printf(&cli->arena, "%s/logs", path);
	return rc;
}

int
logs_stream(struct logs *l, const char *path)
{
	struct buf body = { 0 };
	struct http_exchange x = { .method = "GET",
				   .piece = on_piece,
				   .ctx = l,
				   .reader = fileno(l->cli->out) };
	int rc;

	if (l->project != NULL && l->project->stop_fd > 0 && l->follows)
		x.reader = l->project->stop_fd;
	x.path = cli_path(l->cli, path,
			  &(struct params){
				  .out = true,
				  .err = true,
				  .since = l->since,
				  .until = l->until,
				  .timestamps = l->timestamps,
				  .follow = l->follows && l->held == NULL &&
					    !site_log_holds(l->site),
				  .tail = l->tail,
				  .details = has_details(l),
				  .removed = l->of_service,
				  .earlier = l->earlier,
				  .services = l->services,
				  .frames = l->tty && l->by_task,
			  });
	rc = cli_exchange(l->cli, &x, &body, l->e);
	buf_fini(&body);
	return l->rc != 0 ? l->rc : rc;
}

/* Before it follows, a first stream only counts what to skip of ended tasks. */
static int
stream_tail(struct logs *l, const char *path)
{
	owned(log_tail_fini) struct log_tail t = { 0 };
	const bool follows = l->follows;
	int rc;

	if (!l->of_service || !str_to_u64(l->tail, &t.wanted) ||
	    t.wanted == 0 || t.wanted > LOG_TAIL_MAX)
		return logs_stream(l, path);
	l->held = &t;
	rc = logs_stream(l, path);
	l->held = NULL;
	for (uint32_t i = 0; i < t.lines.count; i++)
		if (!log_tail_keeps(&t, &t.lines.v[i]))
			l->speakers[t.lines.v[i].speaker].skips++;
		else if (!follows)
			print_line(l, &t.lines.v[i].text,
				   t.lines.v[i].is_error);
	if (!follows)
		return rc;
	l->rc = 0;
	buf_clear(&l->in);
	return logs_stream(l, path);
}

int
logs_stream_on(struct logs *l, const struct parsed *p, const char *path)
{
	int rc = time_flag_param(l->cli, "since", flag_str(p, "since"),
				 &l->since, l->e);

	if (rc == 0)
		rc = time_flag_param(l->cli, "until", flag_str(p, "until"),
				     &l->until, l->e);
	if (rc != 0)
		return rc;
	l->tail = l->site != NULL ? "all" : flag_str(p, "tail");
	l->follows = flag_bool(p, "follow");
	return stream_tail(l, path);
}

/* No service has this name now, but the nodes may have kept logs of one. If
 * they have none, the error in l->e is kept. */
static int
stream_removed(struct logs *l, const struct parsed *p, const char *name)
{
	const struct err unknown = *l->e;
	int rc;

	l->of_service = true;
	rc = logs_stream_on(l, p,
			    arena_printf(&l->cli->arena, "/services/%s/logs",
					 cli_escape(l->cli, name)));
	if (l->got || (rc != 0 && rc != -ENOENT))
		return rc;
	*l->e = unknown;
	return -ENOENT;
}

int
logs_end(struct logs *l, int rc)
{
	for (size_t i = 0; i < l->speaker_count; i++)
		print_rest(l, &l->speakers[i]);
	print_rest(l, &l->anybody);
	names_fini(&l->names);
	mem_free(l->speakers);
	buf_fini(&l->heard);
	buf_fini(&l->others);
	buf_fini(&l->in);
	return rc == 0 ? CLI_OK : cli_fail_err(l->cli, l->e);
}

struct logs
logs_of_tasks(struct cli *cli, const struct parsed *p, struct err *e)
{
	struct logs l = { .cli = cli,
			  .raw = flag_bool(p, "raw"),
			  .timestamps = flag_bool(p, "timestamps"),
			  .details = flag_bool(p, "details"),
			  .no_trunc = flag_bool(p, "no-trunc"),
			  .no_task_ids = flag_bool(p, "no-task-ids"),
			  .by_task = true,
			  .e = e };

	if (!l.raw && !flag_bool(p, "no-resolve"))
		l.names.cli = cli;
	return l;
}

static int
cmd_service_logs(struct cli *cli, const struct parsed *p)
{
	struct err e = { 0 };
	struct logs l = logs_of_tasks(cli, p, &e);
	const char *path = NULL;
	int rc;

	l.earlier = flag_bool(p, "earlier");
	rc = find_target(&l, p->args.v[0], &path);
	if (rc == 0)
		rc = logs_stream_on(&l, p, path);
	else if (rc == -ENOENT)
		rc = stream_removed(&l, p, p->args.v[0]);
	return logs_end(&l, rc);
}

/* ---- a site ---------------------------------------------------------- */

/* A proxy has one log for all sites. So the last lines of one are found by
 * reading all, and a second stream follows the log from there. */
static int
cmd_route_logs(struct cli *cli, const struct parsed *p)
{
	owned(site_log_fini) struct site_log site = { 0 };
	struct err e = { 0 };
	struct logs l = { .cli = cli,
			  .names = { .cli = cli },
			  .timestamps = true,
			  .by_task = true,
			  .site = &site,
			  .e = &e };
	int rc = site_log_init(&site, cli, p, &e);

	if (rc == 0)
		rc = logs_stream_on(&l, p, "/routes/logs");
	if (!site_log_release(&site) || !flag_bool(p, "follow") || rc != 0)
		return logs_end(&l, rc);
	rc = cli_flush(cli, &e);
	if (rc == 0 && site.newest[0] != '\0')
		rc = time_flag_param(cli, "since", site.newest, &l.since, &e);
	return logs_end(&l, rc == 0 ? logs_stream(&l, "/routes/logs") : rc);
}

/* ---- a container ----------------------------------------------------- */

/* Finds a container. Its lines are printed without a prefix. */
static int
find_container(struct logs *l, const char *ref, const char **ret_path)
{
	const char *path = arena_printf(&l->cli->arena, "/containers/%s",
					cli_escape(l->cli, ref));
	json_t *tree = NULL;
	int rc = cli_get(l->cli, arena_printf(&l->cli->arena, "%s/json", path),
			 &tree, l->e);

	if (rc != 0)
		return rc;
	l->raw = true;
	l->by_task = false;
	l->unframed = tree_bool(tree, "Config.Tty");
	json_decref(tree);
	*ret_path = arena_printf(&l->cli->arena, "%s/logs", path);
	return 0;
}

static int
cmd_logs(struct cli *cli, const struct parsed *p)
{
	const char *path = NULL, *ref = p->args.v[0];
	struct err e = { 0 };
	struct logs l = { .cli = cli,
			  .names = { .cli = cli },
			  .timestamps = flag_bool(p, "timestamps"),
			  .details = flag_bool(p, "details"),
			  .by_task = true,
			  .e = &e };
	int rc = container_ref_is_service(cli, ref)
			 ? -ENOENT
			 : find_container(&l, ref, &path);

	if (rc == -ENOENT) {
		rc = find_target(&l, ref, &path);
		if (rc == -ENOENT)
			err_set(&e, rc,
				"no such container, service or task: %s", ref);
	}
	if (rc == 0)
		rc = logs_stream_on(&l, p, path);
	else if (rc == -ENOENT)
		rc = stream_removed(&l, p, ref);
	return logs_end(&l, rc);
}

const struct command logs_commands[] = {
	{ "route logs", NULL, "[OPTIONS] HOST[/PATH]",
	  "Print the requests for a site, from all nodes",
	  "swarm route logs --follow --tail 20 shop.example.com",
	  FLAGS(FLAG("follow", 'f', FLAG_BOOL,
		     "Keep printing new requests until interrupted"),
		FLAG("since", 0, FLAG_STRING, "Start at this time" TIME_FORMS),
		PRESET("tail", 'n', FLAG_STRING, "all",
		       "Start with the last N requests"),
		FLAG("until", 0, FLAG_STRING,
		     "Stop at this time, in the same format as --since")),
	  1, 1, 0, cmd_route_logs },
	{ "service logs", NULL, "[OPTIONS] SERVICE|TASK",
	  "Print the output of a service's tasks, from all nodes",
	  "swarm service logs --follow --tail 20 web",
	  FLAGS(FLAG("earlier", 0, FLAG_BOOL,
		     "Include removed services that had the same name"),
		LOG_FLAGS, LOG_PREFIX_FLAGS),
	  1, 1, 0, cmd_service_logs },
	{ "logs", "container logs", "[OPTIONS] CONTAINER|SERVICE|TASK",
	  "Print the output of a container, service or task",
	  "swarm logs --follow --since 10m web",
	  FLAGS(LOG_FLAGS, FLAG("details", 0, FLAG_BOOL,
				"Prefix each line of a container with the IDs "
				"of its node, service and task")),
	  1, 1, 0, cmd_logs },
	{ 0 },
};
