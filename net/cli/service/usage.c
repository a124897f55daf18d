/* usage.c - swarm service usage: adds up the last hour of all nodes. */
#include "core/agent/usage_history.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

static const char *
cpu_text(struct arena *a, int64_t milli)
{
	return arena_printf(a, "%.1f%%", (double)milli / 10);
}

static const char *
memory_text(struct arena *a, int64_t bytes)
{
	char text[TIME_TEXT_MAX];

	size_human_binary((uint64_t)bytes, text);
	return arena_strdup(a, text);
}

static const struct measure {
	const char *key, *title;
	const char *(*text)(struct arena *a, int64_t v);
	int64_t scale_min; /* keeps the graph of an idle service flat */
} measures[] = {
	{ "MilliCPUs", "CPU", cpu_text, 50 },
	{ "MemoryBytes", "Memory", memory_text, 1 },
};

static json_t *
empty_sum(void)
{
	json_t *sum = json_pack("{s:[]}", "Missing");

	for (size_t i = 0; i < ARRAY_LEN(measures); i++) {
		json_t *points = json_array();

		while (json_array_size(points) < USAGE_MINUTES)
			json_array_append_new(points, json_null());
		tree_set(sum, measures[i].key, points);
	}
	return sum;
}

/* The bounds keep the sums of any node's numbers from overflowing. */
static void
add_points(json_t *sum, const json_t *points)
{
	for (size_t i = 0; i < USAGE_MINUTES; i++) {
		const json_t *p = json_array_get(points, i);
		const int64_t v = json_integer_value(p);
		const int64_t before =
			json_integer_value(json_array_get(sum, i));

		if (json_is_integer(p) && v >= 0 && v < INT64_C(1) << 44)
			json_array_set_new(sum, i, json_integer(before + v));
	}
}

static void
add_node(struct cli *cli, const char *service, const json_t *node, json_t *sum)
{
	const char *path =
		cli_path(cli,
			 arena_printf(&cli->arena, "/services/%s/usage",
				      cli_escape(cli, service)),
			 &(struct params){ .node = tree_str(node, "ID") });
	json_t *part = NULL;
	struct err e;

	if (!str_eq(tree_str(node, "Status.State"), "ready") ||
	    cli_get(cli, path, &part, &e) < 0) {
		json_array_append_new(
			tree_get(sum, "Missing"),
			json_string(tree_str(node, "Description.Hostname")));
		return;
	}
	for (size_t i = 0; i < ARRAY_LEN(measures); i++)
		add_points(tree_get(sum, measures[i].key),
			   tree_get(part, measures[i].key));
	json_decref(part);
}

static void
print_graph(struct cli *cli, const struct measure *m, const json_t *points)
{
	static const char *const bars[] = { "▁", "▂", "▃", "▄",
					    "▅", "▆", "▇", "█" };
	const json_t *now = json_array_get(points, USAGE_MINUTES - 1);
	uint64_t peak = 0, scale;

	for (size_t i = 0; i < USAGE_MINUTES; i++)
		peak = max_u64(peak, (uint64_t)json_integer_value(
					     json_array_get(points, i)));
	scale = max_u64(peak, (uint64_t)m->scale_min);
	fprintf(cli->out,
		"%s: %s now, %s at peak\n"
		"-1h ",
		m->title, m->text(&cli->arena, json_integer_value(now)),
		m->text(&cli->arena, (int64_t)peak));
	for (size_t i = 0; i < USAGE_MINUTES; i++) {
		const json_t *p = json_array_get(points, i);
		const uint64_t v = (uint64_t)json_integer_value(p);

		fputs(json_is_null(p) ? "."
				      : bars[v * (ARRAY_LEN(bars) - 1) / scale],
		      cli->out);
	}
	fputs(" now\n", cli->out);
}

static void
print_sum(struct cli *cli, const json_t *sum, const char *format)
{
	const json_t *missing = tree_get(sum, "Missing");

	if (!str_empty(format)) {
		(void)json_dumpf(sum, cli->out,
				 JSON_COMPACT); /* see cli_flush() */
		fputc('\n', cli->out);
		return;
	}
	for (size_t i = 0; i < ARRAY_LEN(measures); i++)
		print_graph(cli, &measures[i], tree_get(sum, measures[i].key));
	for (size_t i = 0; i < json_array_size(missing); i++)
		fprintf(cli->err, "%s is not included: it is not responding.\n",
			cli_clean(&cli->arena, json_string_value(json_array_get(
						       missing, i))));
}

static int
cmd_service_usage(struct cli *cli, const struct parsed *p)
{
	const char *format = flag_str(p, "format");
	const char *path = arena_printf(&cli->arena, "/services/%s",
					cli_escape(cli, p->args.v[0]));
	json_auto_t *service = NULL;
	json_auto_t *nodes = NULL;
	json_auto_t *sum = empty_sum();
	struct err e;

	if (!str_empty(format) && !str_eq(format, "json"))
		return cli_fail(cli, "invalid format %s: want json", format);
	if (cli_get(cli, path, &service, &e) < 0 ||
	    cli_get(cli, "/nodes", &nodes, &e) < 0)
		return cli_fail_err(cli, &e);
	for (size_t i = 0; i < json_array_size(nodes); i++)
		add_node(cli, tree_str(service, "Spec.Name"),
			 json_array_get(nodes, i), sum);
	print_sum(cli, sum, format);
	return CLI_OK;
}

const struct command usage_commands[] = {
	{ "service usage", NULL, "[OPTIONS] SERVICE",
	  "Graph a service's CPU and memory use over the last hour",
	  "swarm service usage web",
	  FLAGS(FLAG("format", 0, FLAG_STRING,
		     "Print the numbers as json (default graphs)")),
	  1, 1, 0, cmd_service_usage },
	{ 0 },
};
