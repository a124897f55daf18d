/* cmd_top.c - swarm top, swarm stats: the processes and resource usage of
 * containers. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "net/cli/container/container.h"
#include "net/cli/format.h"
#include "net/cli/cluster/top_view.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

/* ---- top ------------------------------------------------------------- */

static void
put_line(struct buf *out, const json_t *cells)
{
	const json_t *cell;
	size_t i;

	json_array_foreach(cells, i, cell)
	{
		buf_printf(out, "%s%s", i > 0 ? "\t" : "",
			   str_or(json_string_value(cell), ""));
	}
	buf_putc(out, '\n');
}

static int
cmd_top(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf text = { 0 };
	owned(buf_fini) struct buf out = { 0 };
	json_t *answer = NULL, *row;
	const char *id;
	struct err e;
	size_t i;
	int rc;

	if (p->args.count == 0)
		return cluster_top(cli);
	rc = container_named(cli, p->args.v[0], &id, &e);
	if (rc == 0)
		rc = cli_get(cli,
			     arena_printf(&cli->arena, "/containers/%s/top",
					  cli_escape(cli, id)),
			     &answer, &e);
	if (rc < 0)
		return cli_fail_err(cli, &e);
	put_line(&text, json_object_get(answer, "Titles"));
	json_array_foreach(json_object_get(answer, "Processes"), i, row)
	{
		put_line(&text, row);
	}
	tabs_align(text.p, text.len, &out);
	cli_put(cli->out, buf_cstr(&out));
	json_decref(answer);
	return CLI_OK;
}

/* ---- stats ----------------------------------------------------------- */

static const struct column columns[] = {
	{ "Container", "", NULL, COLUMN_EXTRA },
	{ "ID", "CONTAINER ID", NULL, 0 },
	{ "Name", "NAME", NULL, 0 },
	{ "CPUPerc", "CPU %", NULL, 0 },
	{ "MemUsage", "MEM USAGE / LIMIT", NULL, 0 },
	{ "MemPerc", "MEM %", NULL, 0 },
	{ "NetIO", "NET I/O", NULL, 0 },
	{ "BlockIO", "BLOCK I/O", NULL, 0 },
	{ "PIDs", "PIDS", NULL, 0 },
};

struct seen { /* a container, and its last sample */
	const char *ref, *id;
	json_t *last;
};

static int
read_sample(struct cli *cli, const char *id, json_t **ret, struct err *e)
{
	return cli_get(
		cli,
		cli_path(cli,
			 arena_printf(&cli->arena, "/containers/%s/stats",
				      cli_escape(cli, id)),
			 &(struct params){ .stream = NO, .one_shot = true }),
		ret, e);
}

/* The part of one processor that it used between two samples. */
static const char *
text_cpu(struct arena *a, const json_t *before, const json_t *now)
{
	static const char used[] = "cpu_stats.cpu_usage.total_usage";
	static const char all[] = "cpu_stats.system_cpu_usage";
	double part = (double)(tree_i64(now, used) - tree_i64(before, used));
	double whole = (double)(tree_i64(now, all) - tree_i64(before, all));

	if (whole <= 0)
		return "0.00%";
	return arena_printf(
		a, "%.2f%%",
		part / whole * 100 *
			(double)tree_i64(now, "cpu_stats.online_cpus"));
}

static const char *
text_pair(struct arena *a, uint64_t x, uint64_t y)
{
	char left[TIME_TEXT_MAX], right[TIME_TEXT_MAX];

	size_human(x, left);
	size_human(y, right);
	return arena_printf(a, "%s / %s", left, right);
}

/* Without the cache that the kernel can drop at any time. */
static int64_t
memory_of(const json_t *now)
{
	int64_t cache = tree_i64(now, "memory_stats.stats.inactive_file") +
			tree_i64(now, "memory_stats.stats.total_inactive_file");
	int64_t usage = tree_i64(now, "memory_stats.usage");

	return usage > cache ? usage - cache : usage;
}

static void
fill_memory(struct arena *a, const json_t *now, const char **cell)
{
	int64_t limit = tree_i64(now, "memory_stats.limit");
	int64_t used = memory_of(now);
	char left[TIME_TEXT_MAX], right[TIME_TEXT_MAX];

	size_human_binary((uint64_t)used, left);
	size_human_binary((uint64_t)limit, right);
	cell[4] = arena_printf(a, "%s / %s", left, right);
	cell[5] = arena_printf(a, "%.2f%%",
			       limit > 0 ? (double)used / (double)limit * 100
					 : 0);
}

static void
fill_io(struct arena *a, const json_t *now, const char **cell)
{
	const json_t *disk =
		tree_get(now, "blkio_stats.io_service_bytes_recursive");
	uint64_t rx = 0, tx = 0;
	const char *name;
	json_t *device;

	json_object_foreach(tree_get(now, "networks"), name, device)
	{
		rx += (uint64_t)tree_i64(device, "rx_bytes");
		tx += (uint64_t)tree_i64(device, "tx_bytes");
	}
	cell[6] = text_pair(a, rx, tx);
	cell[7] = text_pair(
		a, (uint64_t)tree_i64(json_array_get(disk, 0), "value"),
		(uint64_t)tree_i64(json_array_get(disk, 1), "value"));
}

static void
fill(struct cli *cli, const struct seen *s, const json_t *now,
     const char **cell)
{
	struct arena *a = &cli->arena;
	const char *name = tree_str(now, "name");

	cell[0] = s->ref;
	cell[1] = short_id(a, s->id);
	cell[2] = arena_strdup(a, *name == '/' ? name + 1 : name);
	cell[3] = text_cpu(a, s->last, now);
	fill_memory(a, now, cell);
	fill_io(a, now, cell);
	cell[8] = arena_printf(a, "%lld",
			       (long long)tree_i64(now, "pids_stats.current"));
}

/* Prints the next sample of all containers, and keeps it. One that has ended is
 * left out. */
static int
show(struct cli *cli, const struct parsed *p, struct seen *v, size_t count)
{
	struct table t;
	struct err e;
	int rc;

	table_init(&t, cli, columns, ARRAY_LEN(columns));
	for (size_t i = 0; i < count; i++) {
		json_t *now = NULL;

		if (read_sample(cli, v[i].id, &now, &e) < 0)
			continue;
		fill(cli, &v[i], now, table_row(&t));
		json_decref(v[i].last);
		v[i].last = now;
	}
	if (cli->out_tty && !flag_bool(p, "no-stream"))
		fputs("\x1b[H\x1b[J", cli->out); /* from the top */
	rc = table_print(&t, flag_str(p, "format"), false);
	(void)fflush(cli->out);
	table_fini(&t);
	return rc;
}

/* Without arguments: the running containers of this host. */
static int
choose(struct cli *cli, const struct strings *refs, struct seen **ret,
       size_t *ret_count, struct err *e)
{
	LIST_OF(struct seen) all = { 0 };
	struct strings ids = { 0 };
	json_t *here = NULL;
	int rc = refs->count == 0 ? cli_get(cli, "/containers/json", &here, e)
				  : 0;

	for (size_t i = 0; i < json_array_size(here); i++) {
		const char *id = arena_strdup(
			&cli->arena, tree_str(json_array_get(here, i), "Id"));

		*array_push(&all, &cli->arena) = (struct seen){ id, .id = id };
	}
	json_decref(here);
	for (uint32_t i = 0; rc == 0 && i < refs->count; i++) {
		rc = containers_named(cli, refs->v[i], &ids, e);
		for (uint32_t k = all.count; k < ids.count; k++)
			*array_push(&all, &cli->arena) =
				(struct seen){ refs->v[i], .id = ids.v[k] };
	}
	*ret = all.v;
	*ret_count = all.count;
	return rc;
}

static int
cmd_stats(struct cli *cli, const struct parsed *p)
{
	const struct timespec pause = { .tv_sec = 1 };
	bool once = flag_bool(p, "no-stream");
	struct seen *v = NULL;
	size_t count = 0;
	struct err e;
	int rc = choose(cli, &p->args, &v, &count, &e);

	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = read_sample(cli, v[i].id, &v[i].last, &e);
	if (rc < 0)
		cli_fail_err(cli, &e);
	do {
		if (rc == 0 && count > 0)
			(void)nanosleep(&pause, NULL);
		if (rc == 0)
			rc = show(cli, p, v, count);
	} while (rc == 0 && !once && count > 0 && !ferror(cli->out));
	for (size_t i = 0; i < count; i++)
		json_decref(v[i].last);
	return rc < 0 ? CLI_FAILED : rc;
}

const struct command top_commands[] = {
	{ "top", "container top", "[CONTAINER]",
	  "Show a live cluster view, or a container's processes",
	  "swarm top web.1", NO_FLAGS, 0, 1, 0, cmd_top },
	{ "stats", "container stats", "[OPTIONS] [CONTAINER|SERVICE...]",
	  "Show the CPU, memory, network and disk use of containers",
	  "swarm stats --no-stream web.1",
	  FLAGS(LATER("all", 'a', FLAG_BOOL), LIST_FORMAT,
		FLAG("no-stream", 0, FLAG_BOOL,
		     "Print one sample and exit (default one per second)"),
		LATER("no-trunc", 0, FLAG_BOOL)),
	  0, ARGS_MANY, 0, cmd_stats },
	{ 0 },
};
