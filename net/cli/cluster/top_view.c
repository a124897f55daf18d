/* top_view.c - see top_view.h. */
#include "net/cli/cluster/top_view.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "net/cli/command.h"
#include "net/cli/tree.h"

#define COLUMNS_MAX 6
#define GAP 2	      /* blanks between columns */
#define SMALL 10      /* lines: a lower terminal shows one pane only */
#define CELL_MIN 3    /* columns that a narrow terminal leaves */
#define FRAME_LINES 2 /* the first and the last one */
#define KEYS "q quit  enter details  / filter  tab next list  s sort  r reverse"
#define DETAIL_KEYS "q quit  esc back  arrows scroll"

struct row {
	const char *cell[COLUMNS_MAX];
	double key[COLUMNS_MAX]; /* sorts before the text; larger ones first */
	const char *type, *id;	 /* of its subject */
	bool alarm;
	bool hidden; /* says nothing */
};

struct rows {
	struct row *v;
	size_t count, all; /* all: before the filter */
	size_t width[COLUMNS_MAX];
};

struct pane {
	const char *list; /* in the data */
	const char *titles[COLUMNS_MAX];
	void (*fill)(struct arena *a, const json_t *item, struct row *r);
};

/* ---- text on a terminal ------------------------------------------------- */

static const struct span {
	uint32_t first, last;
	size_t width;
} spans[] = {
	{ 0x300, 0x36f, 0 },	 { 0x200b, 0x200f, 0 },	  { 0x202a, 0x202e, 0 },
	{ 0x2060, 0x2069, 0 },	 { 0xfe00, 0xfe0f, 0 },	  { 0x1100, 0x115f, 2 },
	{ 0x2e80, 0xa4cf, 2 },	 { 0xac00, 0xd7a3, 2 },	  { 0xf900, 0xfaff, 2 },
	{ 0xfe30, 0xfe6f, 2 },	 { 0xff00, 0xff60, 2 },	  { 0xffe0, 0xffe6, 2 },
	{ 0x1f300, 0x1faff, 2 }, { 0x20000, 0x3fffd, 2 },
};

/* Returns the number of bytes of a character of valid UTF-8. */
static size_t
take_char(const char *s, size_t *ret_width)
{
	unsigned char c = (unsigned char)*s;
	size_t len = c < 0x80 ? 1 : c < 0xe0 ? 2 : c < 0xf0 ? 3 : 4;
	uint32_t code = len == 1 ? c : c & (0x7fU >> len);

	for (size_t i = 1; i < len && s[i] != '\0'; i++)
		code = code << 6 | ((unsigned char)s[i] & 0x3f);
	*ret_width = 1;
	for (size_t i = 0; i < ARRAY_LEN(spans); i++)
		if (code >= spans[i].first && code <= spans[i].last)
			*ret_width = spans[i].width;
	return min_u64(len, strlen(s));
}

static size_t
text_width(const char *s)
{
	size_t sum = 0, width;

	for (; *s != '\0'; sum += width)
		s += take_char(s, &width);
	return sum;
}

/* Returns the text on one line, without characters that control a terminal or
 * take no room: some of those change the direction of what follows. */
static const char *
plain(struct arena *a, const char *s)
{
	char *copy = arena_strdup(a, cli_clean(a, s)), *to = copy;
	size_t width;

	for (const char *at = copy; *at != '\0';) {
		size_t len = take_char(at, &width);

		if (*at == '\n' || *at == '\t')
			*to++ = ' ';
		else if (width > 0) {
			memmove(to, at, len);
			to += len;
		}
		at += len;
	}
	*to = '\0';
	return copy;
}

/* Writes the text as wide as given, cut or followed by blanks. */
static void
put_text(struct buf *out, const char *s, size_t width)
{
	size_t one, len;

	for (; *s != '\0'; s += len, width -= one) {
		len = take_char(s, &one);
		if (one > width)
			break;
		buf_put(out, s, len);
	}
	for (; width > 0; width--)
		buf_putc(out, ' ');
}

/* ---- the lists ---------------------------------------------------------- */

static void
fill_problem(struct arena *a, const json_t *problem, struct row *r)
{
	(void)a;
	r->type = tree_str(problem, "Type");
	r->id = tree_str(problem, "ID");
	r->cell[0] = tree_str(problem, "Kind");
	r->cell[1] = str_or(tree_str(problem, "ShownName"),
			    tree_str(problem, "Name"));
	r->cell[2] = tree_str(problem, "Cause");
	r->alarm = true;
}

static const char *
host_state(struct arena *a, const json_t *node)
{
	const char *wanted = tree_str(node, "Spec.Availability");

	if (str_eq(wanted, "active") || str_empty(wanted))
		return tree_str(node, "Status.State");
	return arena_printf(a, "%s, %s", tree_str(node, "Status.State"),
			    wanted);
}

static void
fill_host(struct arena *a, const json_t *node, struct row *r)
{
	int64_t cpu = tree_i64(node, "Usage.CPUPermille");
	int64_t used = tree_i64(node, "Usage.MemoryBytes");
	char left[TIME_TEXT_MAX], all[TIME_TEXT_MAX];

	r->type = "node";
	r->id = tree_str(node, "ID");
	r->cell[0] = tree_str(node, "Description.Hostname");
	r->cell[1] = tree_bool(node, "ManagerStatus.Leader")
			     ? "leader"
			     : tree_str(node, "Spec.Role");
	r->cell[2] = host_state(a, node);
	r->alarm = !str_eq(tree_str(node, "Status.State"), "ready");
	if (tree_get(node, "Usage") == NULL)
		return;
	size_human_binary((uint64_t)used, left);
	size_human_binary(
		(uint64_t)tree_i64(node, "Description.Resources.MemoryBytes"),
		all);
	r->cell[3] = arena_printf(a, "%lld.%lld%%", (long long)cpu / 10,
				  (long long)cpu % 10);
	r->cell[4] = arena_printf(a, "%s / %s", left, all);
	r->cell[5] = arena_printf(a, "%lld",
				  (long long)tree_i64(node, "Usage.Tasks"));
	r->key[3] = (double)cpu;
	r->key[4] = (double)used;
	r->key[5] = (double)tree_i64(node, "Usage.Tasks");
}

/* A job may have fewer tasks than it has places, and completes. */
static int64_t
missing_tasks(const json_t *service)
{
	int64_t missing = tree_i64(service, "ServiceStatus.DesiredTasks") -
			  tree_i64(service, "ServiceStatus.RunningTasks");
	enum mode mode = tree_mode(service);

	if (mode == MODE_REPLICATED || mode == MODE_GLOBAL)
		return missing;
	return tree_i64(service, "ServiceStatus.RunningTasks") == 0 &&
			       !tree_job_is_done(service)
		       ? missing
		       : 0;
}

static void
fill_service(struct arena *a, const json_t *service, struct row *r)
{
	int64_t missing = missing_tasks(service);

	r->type = "service";
	r->id = tree_str(service, "ID");
	r->cell[0] = tree_str(service, "Spec.Name");
	r->cell[1] = text_replicas(a, service);
	r->cell[2] = tree_str(service, "UpdateStatus.State");
	r->cell[3] = text_image(
		a, tree_str(service, "Spec.TaskTemplate.ContainerSpec.Image"));
	r->key[1] = (double)missing;
	r->alarm = missing > 0 || strstr(r->cell[2], "paused") != NULL;
}

static void
fill_event(struct arena *a, const json_t *event, struct row *r)
{
	json_t *said = tree_get(event, "Actor.Attributes"), *value;
	char when[TIME_TEXT_MAX];
	struct buf text = { 0 };
	const char *key;

	r->type = tree_str(event, "Type");
	r->id = tree_str(event, "Actor.ID");
	time_format_fixed(tree_i64(event, "timeNano"), when);
	r->cell[0] = arena_strndup(a, when + strlen("2026-01-01T"),
				   strlen("00:00:00"));
	r->cell[1] = arena_printf(a, "%s %s", tree_str(event, "Type"),
				  tree_str(event, "Action"));
	r->cell[2] = tree_str(event, "Actor.Attributes.name");
	json_object_foreach(said, key, value) if (!str_eq(key, "name") &&
						  !str_eq(key, "node") &&
						  !str_eq(key, "service") &&
						  !str_eq(key, "replaced"))
		buf_printf(&text, "%s%s=%s", text.len > 0 ? ", " : "", key,
			   str_or(json_string_value(value), ""));
	r->cell[3] = arena_strdup(a, buf_cstr(&text));
	r->key[0] = (double)tree_i64(event, "timeNano");
	r->alarm = str_eq(tree_str(event, "Action"), "fail");
	/* Most updates of nodes only store their address or networks. */
	r->hidden =
		text.len == 0 && str_eq(tree_str(event, "Action"), "update");
	buf_fini(&text);
}

static const struct pane panes[TOP_PANES] = {
	[TOP_PROBLEMS] = { "problems",
			   { "PROBLEM", "OF", "CAUSE" },
			   fill_problem },
	[TOP_HOSTS] = { "nodes",
			{ "HOST", "ROLE", "STATE", "CPU", "MEMORY", "TASKS" },
			fill_host },
	[TOP_SERVICES] = { "services",
			   { "SERVICE", "REPLICAS", "UPDATE", "IMAGE" },
			   fill_service },
	[TOP_EVENTS] = { "events",
			 { "TIME (UTC)", "EVENT", "OF", "DETAILS" },
			 fill_event },
};

static size_t
column_count(enum top_pane pane)
{
	size_t count = 0;

	while (count < COLUMNS_MAX && panes[pane].titles[count] != NULL)
		count++;
	return count;
}

static size_t
list_size(const struct top_view *v, enum top_pane pane)
{
	return json_array_size(json_object_get(v->data, panes[pane].list));
}

/* The problems take no room while there are none. */
static enum top_pane
first_pane(const struct top_view *v)
{
	return list_size(v, TOP_PROBLEMS) > 0 ? TOP_PROBLEMS : TOP_HOSTS;
}

static bool
has_text(const struct row *r, const char *wanted)
{
	if (*wanted == '\0')
		return true;
	for (size_t i = 0; i < COLUMNS_MAX; i++)
		if (strcasestr(r->cell[i], wanted) != NULL)
			return true;
	return false;
}

static int
compare(const void *x, const void *y, void *ctx)
{
	const struct row *a = x, *b = y;
	const struct top_order *o = ctx;
	size_t i = o->column;
	int r = (a->key[i] < b->key[i]) - (a->key[i] > b->key[i]);

	if (r == 0)
		r = strcmp(a->cell[i], b->cell[i]);
	if (r == 0)
		r = strcmp(a->cell[0], b->cell[0]);
	return o->reverse ? -r : r;
}

static struct rows
make_rows(const struct top_view *v, enum top_pane pane, struct arena *a)
{
	const json_t *list = json_object_get(v->data, panes[pane].list), *item;
	struct rows rows = { .all = json_array_size(list) };
	size_t i;

	rows.v = arena_array(a, rows.all + 1, sizeof(*rows.v));
	json_array_foreach(list, i, item)
	{
		struct row *r = &rows.v[rows.count];

		*r = (struct row){ 0 };
		panes[pane].fill(a, item, r);
		for (size_t k = 0; k < COLUMNS_MAX; k++)
			r->cell[k] = plain(a, str_or(r->cell[k], ""));
		rows.count += !r->hidden && has_text(r, v->filter);
	}
	qsort_r(rows.v, rows.count, sizeof(*rows.v), compare,
		(void *)(uintptr_t)&v->order[pane]);
	return rows;
}

/* ---- drawing ------------------------------------------------------------ */

/* Columns are as wide as their longest cell. If the total is too wide, the
 * widest columns shrink. */
static void
fit_columns(const struct top_view *v, enum top_pane pane, struct rows *rows)
{
	size_t count = column_count(pane), sum = GAP * (count - 1), widest;

	for (size_t k = 0; k < count; k++) {
		rows->width[k] = strlen(panes[pane].titles[k]) + 1;
		for (size_t i = 0; i < rows->count; i++)
			rows->width[k] = max_u64(
				rows->width[k], text_width(rows->v[i].cell[k]));
		sum += rows->width[k];
	}
	for (; sum > (size_t)v->width; sum--) {
		widest = 0;
		for (size_t k = 1; k < count; k++)
			if (rows->width[k] >= rows->width[widest])
				widest = k;
		if (rows->width[widest] <= CELL_MIN)
			return;
		rows->width[widest]--;
	}
}

/* Ends a line that is no wider than the terminal. */
static void
put_line(const struct top_view *v, struct buf *out, const char *mark,
	 const char *text)
{
	struct buf line = { 0 };

	put_text(&line, text, (size_t)v->width);
	if (v->height == 0) /* omit trailing blanks */
		while (line.len > 0 && line.p[line.len - 1] == ' ')
			line.len--;
	if (v->height > 0 && *mark != '\0')
		buf_printf(out, "%s%s" TOP_PLAIN, mark, buf_cstr(&line));
	else
		buf_puts(out, buf_cstr(&line));
	buf_putc(out, '\n');
	buf_fini(&line);
}

static void
put_cells(const struct top_view *v, struct buf *out, const char *mark,
	  const char *const *cells, const struct rows *rows, size_t count)
{
	struct buf line = { 0 };

	for (size_t k = 0; k < count; k++) {
		put_text(&line, cells[k], rows->width[k]);
		if (k + 1 < count)
			buf_printf(&line, "%*s", GAP, "");
	}
	put_line(v, out, mark, buf_cstr(&line));
	buf_fini(&line);
}

static void
put_titles(const struct top_view *v, enum top_pane pane,
	   const struct rows *rows, struct arena *a, struct buf *out)
{
	const char *titles[COLUMNS_MAX] = { 0 };
	size_t count = column_count(pane);

	for (size_t k = 0; k < count; k++)
		titles[k] =
			v->height > 0 && k == v->order[pane].column
				? arena_printf(a, "%s*", panes[pane].titles[k])
				: panes[pane].titles[k];
	put_cells(v, out, pane == v->pane ? TOP_CHOSEN : TOP_TITLE, titles,
		  rows, count);
}

static void
put_pane(struct top_view *v, enum top_pane pane, struct rows *rows,
	 size_t lines, struct arena *a, struct buf *out)
{
	size_t *first = &v->order[pane].first, *cursor = &v->order[pane].cursor;

	*cursor = min_u64(*cursor, rows->count > 0 ? rows->count - 1 : 0);
	*first = min_u64(*first, *cursor);
	if (*cursor >= *first + lines)
		*first = *cursor + 1 - lines;
	*first = min_u64(*first, rows->count > lines ? rows->count - lines : 0);
	fit_columns(v, pane, rows);
	put_titles(v, pane, rows, a, out);
	for (size_t i = *first; i < rows->count && i < *first + lines; i++)
		put_cells(v, out,
			  arena_printf(
				  a, "%s%s", rows->v[i].alarm ? TOP_ALARM : "",
				  pane == v->pane && i == *cursor ? TOP_CURSOR
								  : ""),
			  rows->v[i].cell, rows, column_count(pane));
}

/* Shares the lines out: the same part for each list, and what one does not need
 * for the others. */
static void
share_lines(const struct top_view *v, const struct rows rows[TOP_PANES],
	    size_t ret[TOP_PANES])
{
	size_t count = TOP_PANES - first_pane(v);
	size_t left = (size_t)v->height - FRAME_LINES - count;
	size_t part = left / count;

	for (size_t i = 0; i < TOP_PANES; i++) {
		ret[i] = min_u64(rows[i].count, part);
		left -= ret[i];
	}
	for (size_t i = 0; i < TOP_PANES; i++) {
		size_t more = min_u64(rows[i].count - ret[i], left);

		ret[i] += more;
		left -= more;
	}
}

static void
put_panes(struct top_view *v, struct arena *a, struct buf *out)
{
	struct rows rows[TOP_PANES];
	size_t lines[TOP_PANES];
	int first = (int)first_pane(v);

	if ((int)v->pane < first)
		v->pane = (enum top_pane)first;
	for (int i = 0; i < TOP_PANES; i++) {
		rows[i] = make_rows(v, (enum top_pane)i, a);
		lines[i] = rows[i].count;
	}
	if (v->height > 0 && v->height < SMALL) {
		put_pane(v, v->pane, &rows[v->pane],
			 (size_t)(v->height - FRAME_LINES - 1), a, out);
		return;
	}
	if (v->height > 0)
		share_lines(v, rows, lines);
	for (int i = first; i < TOP_PANES; i++) {
		if (v->height == 0 && i > first)
			buf_putc(out, '\n');
		put_pane(v, (enum top_pane)i, &rows[i], lines[i], a, out);
	}
}

static bool
is_open(const struct top_view *v)
{
	return v->open.type[0] != '\0';
}

/* Returns what follows the part of s that fits on a line. */
static const char *
after_line(const struct top_view *v, const char *s)
{
	size_t sum = 0, width;

	for (size_t len; *s != '\0'; s += len, sum += width) {
		len = take_char(s, &width);
		if (sum > 0 && sum + width > (size_t)v->width)
			break;
	}
	return s;
}

/* Wraps the details, and writes up to room lines. Returns how many there are.
 */
static size_t
put_wrapped(const struct top_view *v, size_t room, struct arena *a,
	    struct buf *out)
{
	const json_t *lines = tree_get(v->data, "details.lines");
	size_t count = 0;

	for (size_t i = 0; i < json_array_size(lines); i++) {
		const json_t *line = json_array_get(lines, i);
		const char *s = plain(a, tree_str(line, "text"));
		const char *mark = tree_bool(line, "title") ? TOP_TITLE : "";

		if (tree_bool(line, "alarm"))
			mark = TOP_ALARM;
		do {
			if (count >= v->open_first &&
			    count < v->open_first + room)
				put_line(v, out, mark, s);
			count++;
			s = after_line(v, s);
		} while (*s != '\0');
	}
	return count;
}

static void
put_details(struct top_view *v, struct arena *a, struct buf *out)
{
	const size_t room = (size_t)v->height - FRAME_LINES;
	const size_t count = put_wrapped(v, 0, a, out);

	v->open_first = min_u64(v->open_first, count > room ? count - room : 0);
	if (str_eq(tree_str(v->data, "details.id"), v->open.id))
		put_wrapped(v, room, a, out);
	else
		put_line(v, out, "", "Loading ...");
}

static size_t
count_alarms(const struct top_view *v, enum top_pane pane, struct arena *a)
{
	struct top_view all = { .data = v->data };
	struct rows rows = make_rows(&all, pane, a);
	size_t count = 0;

	for (size_t i = 0; i < rows.count; i++)
		count += rows.v[i].alarm;
	return count;
}

/* "3, all ready", or "3, 1 not ready" */
static const char *
summary(const struct top_view *v, enum top_pane pane, const char *fine,
	const char *alarm, struct arena *a)
{
	size_t all = list_size(v, pane);
	size_t alarms = count_alarms(v, pane, a);

	if (alarms == 0)
		return arena_printf(a, "%zu, all %s", all, fine);
	return arena_printf(a, "%zu, %zu %s", all, alarms, alarm);
}

static const char *
problem_summary(const struct top_view *v, struct arena *a)
{
	size_t count = list_size(v, TOP_PROBLEMS);

	if (!json_is_array(json_object_get(v->data, panes[TOP_PROBLEMS].list)))
		return "unknown";
	return count == 0
		       ? "none"
		       : arena_printf(a, "%zu, see \"swarm problems\"", count);
}

static void
put_summary(const struct top_view *v, struct arena *a, struct buf *out)
{
	put_line(v, out, "",
		 arena_printf(
			 a, "Hosts: %s   Services: %s   Problems: %s",
			 summary(v, TOP_HOSTS, "ready", "not ready", a),
			 summary(v, TOP_SERVICES, "complete", "incomplete", a),
			 problem_summary(v, a)));
}

static void
put_last_line(const struct top_view *v, struct arena *a, struct buf *out)
{
	const char *error = tree_str(v->data, "error");

	if (v->typing)
		put_line(v, out, "", arena_printf(a, "filter: %s_", v->filter));
	else if (*error != '\0')
		put_line(v, out, TOP_ALARM, plain(a, error));
	else if (is_open(v))
		put_line(v, out, "", DETAIL_KEYS);
	else if (v->filter[0] != '\0')
		put_line(v, out, "",
			 arena_printf(a, "only \"%s\" (esc: all)  " KEYS,
				      v->filter));
	else
		put_line(v, out, "", KEYS);
}

static size_t
count_lines(const struct buf *b)
{
	size_t count = 0;

	for (size_t i = 0; i < b->len; i++)
		count += b->p[i] == '\n';
	return count;
}

void
top_view_draw(struct top_view *v, struct buf *out)
{
	owned(arena_fini) struct arena a = { 0 };
	struct buf body = { 0 };

	if (v->height != 1)
		put_summary(v, &a, &body);
	if (v->height == 0)
		buf_putc(&body, '\n');
	if (is_open(v) && v->height > FRAME_LINES)
		put_details(v, &a, &body);
	else if (v->height == 0 || v->height > FRAME_LINES)
		put_panes(v, &a, &body);
	if (v->height > 0) {
		for (size_t n = count_lines(&body); n + 1 < (size_t)v->height;
		     n++)
			buf_putc(&body, '\n');
		put_last_line(v, &a, &body);
	}
	buf_put(out, buf_cstr(&body), body.len);
	buf_fini(&body);
}

/* ---- keys --------------------------------------------------------------- */

size_t
top_key_read(const char *p, size_t len, int *ret)
{
	static const struct {
		const char *bytes;
		int key;
	} keys[] = {
		{ "\x1b[A", TOP_KEY_UP },
		{ "\x1b[B", TOP_KEY_DOWN },
		{ "\x1bOA", TOP_KEY_UP },
		{ "\x1bOB", TOP_KEY_DOWN },
		{ "\x1b[5~", TOP_KEY_PAGE_UP },
		{ "\x1b[6~", TOP_KEY_PAGE_DOWN },
		{ "\x1b[H", TOP_KEY_HOME },
		{ "\x1b[F", TOP_KEY_END },
		{ "\x1b[1~", TOP_KEY_HOME },
		{ "\x1b[4~", TOP_KEY_END },
		{ "\x1bOH", TOP_KEY_HOME },
		{ "\x1bOF", TOP_KEY_END },
	};
	size_t end = 2;

	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		if (len >= strlen(keys[i].bytes) &&
		    memcmp(p, keys[i].bytes, strlen(keys[i].bytes)) == 0) {
			*ret = keys[i].key;
			return strlen(keys[i].bytes);
		}
	*ret = (unsigned char)*p;
	if (*p != '\x1b')
		return 1;
	*ret = TOP_KEY_ESCAPE;
	if (len == 1 || (p[1] != '[' && p[1] != 'O'))
		return 1;
	/* Another special key: its last byte is a letter or "~". */
	*ret = 0;
	while (end < len && (unsigned char)p[end] < '@')
		end++;
	return min_u64(end + 1, len);
}

static void
type(struct top_view *v, int key)
{
	size_t len = strlen(v->filter);

	if (key == '\n' || key == '\r') {
		v->typing = false;
	} else if (key == TOP_KEY_ESCAPE) {
		v->typing = false;
		v->filter[0] = '\0';
	} else if ((key == '\b' || key == 0x7f) && len > 0) {
		v->filter[len - 1] = '\0';
	} else if (key >= ' ' && key < 0x7f && len + 1 < sizeof(v->filter)) {
		v->filter[len] = (char)key;
		v->filter[len + 1] = '\0';
	}
}

/* Ignores keys that do not move. */
static void
scroll(size_t *at, size_t page, int key)
{
	if (key == TOP_KEY_UP || key == 'k')
		*at -= *at > 0;
	else if (key == TOP_KEY_DOWN || key == 'j')
		*at += 1;
	else if (key == TOP_KEY_PAGE_UP)
		*at -= min_u64(*at, page);
	else if (key == TOP_KEY_PAGE_DOWN)
		*at += page;
	else if (key == TOP_KEY_HOME)
		*at = 0;
	else if (key == TOP_KEY_END)
		*at = INT32_MAX; /* corrected when it is drawn */
}

static void
open_row(struct top_view *v)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct rows rows = make_rows(v, v->pane, &a);
	const struct row *r;

	if (rows.count == 0)
		return;
	r = &rows.v[min_u64(v->order[v->pane].cursor, rows.count - 1)];
	(void)snprintf(v->open.type, sizeof(v->open.type), "%s", r->type);
	(void)snprintf(v->open.id, sizeof(v->open.id), "%s", r->id);
	v->open_first = 0;
}

static void
pane_key(struct top_view *v, int key)
{
	struct top_order *o = &v->order[v->pane];

	switch (key) {
	case '\n':
	case '\r':
		open_row(v);
		break;
	case '/':
		v->typing = true;
		break;
	case TOP_KEY_ESCAPE:
		v->filter[0] = '\0';
		break;
	case '\t':
		v->pane = v->pane + 1 < TOP_PANES ? v->pane + 1 : first_pane(v);
		break;
	case 's':
		o->column = (o->column + 1) % column_count(v->pane);
		break;
	case 'r':
		o->reverse = !o->reverse;
		break;
	default:
		scroll(&o->cursor, (size_t)(v->height / TOP_PANES + 1), key);
		break;
	}
}

bool
top_view_key(struct top_view *v, int key)
{
	if (v->typing)
		type(v, key);
	else if (key == 'q')
		return false;
	else if (!is_open(v))
		pane_key(v, key);
	else if (key == TOP_KEY_ESCAPE || key == '\n' || key == '\r')
		v->open = (struct top_subject){ 0 };
	else
		scroll(&v->open_first, (size_t)v->height / 2 + 1, key);
	return true;
}
