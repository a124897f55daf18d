/* cmd_image.c - swarm image ls, inspect, rm, prune. See also
 * image_*.c. */
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

#define NONE "<none>"

/* --digests shows the DIGEST column; otherwise only templates can use it. */
#define IMAGE_COLUMNS(digest_marks)                                            \
	{                                                                      \
		{ "ID", "IMAGE ID", NULL, COLUMN_EXTRA },                      \
			{ "Repository", "REPOSITORY", NULL, 0 },               \
			{ "Tag", "TAG", NULL, 0 },                             \
			{ "Digest", "DIGEST", NULL, digest_marks },            \
			{ "", "IMAGE ID", NULL, COLUMN_SHOWN },                \
			{ "CreatedSince", "CREATED", NULL, 0 },                \
			{ "Size", "SIZE", NULL, 0 },                           \
			{ "CreatedAt", "CREATED AT", NULL, COLUMN_EXTRA },     \
			{ "Containers", "CONTAINERS", NULL, COLUMN_EXTRA },    \
			{ "SharedSize", "SHARED SIZE", NULL, COLUMN_EXTRA },   \
			{ "UniqueSize", "UNIQUE SIZE", NULL, COLUMN_EXTRA },   \
			{ "VirtualSize", "SIZE", NULL, COLUMN_EXTRA },         \
	}
static const struct column plain_columns[] = IMAGE_COLUMNS(COLUMN_EXTRA);
static const struct column digest_columns[] = IMAGE_COLUMNS(0);

struct listing {
	struct table *table;
	bool no_trunc;
};

/* Sets the cells that only the disk usage has. */
static void
put_shares(struct arena *a, const json_t *image, const char **cell)
{
	int64_t shared = tree_i64(image, "SharedSize");

	cell[8] = cell[9] = cell[10] = "N/A";
	if (shared < 0)
		return;
	cell[8] = arena_printf(a, "%lld",
			       (long long)tree_i64(image, "Containers"));
	cell[9] = text_bytes(a, shared);
	cell[10] = text_bytes(a, tree_i64(image, "Size") - shared);
}

static void
add_row(struct listing *l, const json_t *image, const char *repository,
	const char *tag, const char *digest)
{
	struct cli *cli = l->table->cli;
	struct arena *a = &cli->arena;
	const char **cell = table_row(l->table);
	const char *id = tree_str(image, "Id");
	int64_t created = tree_i64(image, "Created");
	char at[TIME_TEXT_MAX];

	cell[0] = cell[4] = l->no_trunc ? id : short_id(a, id);
	cell[1] = repository;
	cell[2] = tag;
	cell[3] = digest;
	cell[5] = created > 0 && created < INT64_MAX / NS_PER_S
			  ? text_ago(cli, created * NS_PER_S)
			  : "N/A";
	cell[6] = text_size(a, tree_i64(image, "Size"));
	cell[11] = text_bytes(a, tree_i64(image, "Size"));
	put_shares(a, image, cell);
	if (created <= 0 || created >= INT64_MAX / NS_PER_S)
		return;
	time_format(created * NS_PER_S, at);
	cell[7] = arena_printf(a, "%.10s %.8s +0000 UTC", at, at + 11);
}

/* Returns the tag with its colon. In "host:5000/app:tag" this is the last
 * colon, provided that no slash follows. */
static const char *
tag_of(const char *name)
{
	const char *colon = strrchr(name, ':');

	return colon != NULL && strchr(colon, '/') == NULL ? colon : NULL;
}

/* Returns the image's digest in this repository, or <none>. */
static const char *
digest_of(const json_t *image, const char *repository)
{
	const json_t *list = tree_get(image, "RepoDigests");
	size_t len = strlen(repository);

	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *d =
			str_or(json_string_value(json_array_get(list, i)), "");

		if (strncmp(d, repository, len) == 0 && d[len] == '@')
			return d + len + 1;
	}
	return NONE;
}

static void
add_image(struct listing *l, const json_t *image)
{
	struct arena *a = &l->table->cli->arena;
	const json_t *tags = tree_get(image, "RepoTags");
	const json_t *digests = tree_get(image, "RepoDigests");
	size_t rows = 0;

	/* Nodes pull the images of services by digest. */
	if (json_array_size(tags) == 0)
		tags = tree_get(image, "PulledFor");
	for (size_t i = 0; i < json_array_size(tags); i++) {
		const char *name =
			str_or(json_string_value(json_array_get(tags, i)), "");
		const char *tag = tag_of(name), *repository;

		if (tag == NULL)
			continue;
		repository = arena_strndup(a, name, (size_t)(tag - name));
		add_row(l, image, repository, tag + 1,
			digest_of(image, repository));
		rows++;
	}
	for (size_t i = 0; rows == 0 && i < json_array_size(digests); i++) {
		const char *name = str_or(
			json_string_value(json_array_get(digests, i)), "");
		const char *at = strchr(name, '@');

		if (at == NULL)
			continue;
		add_row(l, image, arena_strndup(a, name, (size_t)(at - name)),
			NONE, at + 1);
		rows++;
	}
	if (rows == 0)
		add_row(l, image, NONE, NONE, NONE);
}

/* Returns the filters parameter, with REPOSITORY[:TAG] added as a filter. */
static int
image_filters(struct cli *cli, const struct parsed *p, const char **ret,
	      struct err *e)
{
	const struct strings *rows = flag_list(p, "filter");
	struct strings all = { 0 };

	all.v = arena_array(&cli->arena, rows->count + 1u, sizeof(*all.v));
	for (uint32_t i = 0; i < rows->count; i++)
		all.v[all.count++] = rows->v[i];
	if (p->args.count > 0)
		all.v[all.count++] =
			arena_printf(&cli->arena, "reference=%s", p->args.v[0]);
	return cli_filters(cli, &all, ret, e);
}

static int
print_images(struct cli *cli, const json_t *list, const struct column *columns,
	     const char *format, bool no_trunc, bool quiet)
{
	struct table t;
	struct listing l = { &t, no_trunc };
	int rc;

	table_init(&t, cli, columns, ARRAY_LEN(plain_columns));
	for (size_t i = 0; i < json_array_size(list); i++)
		add_image(&l, json_array_get(list, i));
	rc = table_print(&t, format, quiet);
	table_fini(&t);
	return rc;
}

int
images_print(struct cli *cli, const json_t *list, const char *format)
{
	return print_images(cli, list, plain_columns, format, false, false);
}

static int
cmd_image_ls(struct cli *cli, const struct parsed *p)
{
	const struct column *columns =
		flag_bool(p, "digests") ? digest_columns : plain_columns;
	json_t *images = NULL;
	const char *filters = NULL;
	struct err e = { 0 };
	int rc = image_filters(cli, p, &filters, &e);

	if (rc == 0)
		rc = cli_get(
			cli,
			cli_path(cli, "/images/json",
				 &(struct params){ .all = flag_bool(p, "all"),
						   .filters = filters }),
			&images, &e);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	rc = print_images(cli, images, columns, flag_str(p, "format"),
			  flag_bool(p, "no-trunc"), flag_bool(p, "quiet"));
	json_decref(images);
	return rc;
}

/* ---- inspect --------------------------------------------------------- */

static int
get_image(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	return cli_ask(cli, "GET",
		       arena_printf(&cli->arena, "/images/%s/json",
				    cli_escape(cli, ref)),
		       NULL, ret, e);
}

static int
cmd_image_inspect(struct cli *cli, const struct parsed *p)
{
	return inspect_print(cli, &p->args, flag_str(p, "format"), NULL,
			     get_image);
}

/* ---- rm, prune ------------------------------------------------------- */

struct words {
	const char *untagged, *deleted;
};

static void
put_deletions(struct cli *cli, const json_t *list, const struct words *words)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *d = json_array_get(list, i);
		const char *untagged = tree_str(d, "Untagged");
		const char *deleted = tree_str(d, "Deleted");

		fputs(*deleted ? words->deleted : words->untagged, cli->out);
		cli_put(cli->out, *deleted ? deleted : untagged);
		fputc('\n', cli->out);
	}
}

static int
remove_image(struct cli *cli, const struct parsed *p, const char *ref,
	     struct err *e)
{
	static const struct words words = { "Untagged: ", "Deleted: " };
	const char *path =
		arena_printf(&cli->arena, "/images/%s", cli_escape(cli, ref));
	struct buf body = { 0 };
	int rc = cli_ask(
		cli, "DELETE",
		cli_path(cli, path,
			 &(struct params){ .force = flag_bool(p, "force") }),
		NULL, &body, e);

	if (rc == 0 && body.len > 0) {
		json_t *list = json_loadb(body.p, body.len, 0, NULL);

		put_deletions(cli, list, &words);
		json_decref(list);
	}
	buf_fini(&body);
	return rc;
}

static int
cmd_image_rm(struct cli *cli, const struct parsed *p)
{
	struct buf errors = { 0 };
	int rc = CLI_OK;

	for (uint32_t i = 0; i < p->args.count; i++) {
		struct err e = { 0 };

		if (remove_image(cli, p, p->args.v[i], &e) != 0)
			buf_printf(&errors, "%s%s", errors.len ? "\n" : "",
				   e.msg);
	}
	if (errors.len > 0)
		rc = cli_fail(cli, "%s", buf_cstr(&errors));
	buf_fini(&errors);
	return rc;
}

static bool
confirmed(struct cli *cli, bool all)
{
	return cli_confirm(cli, all ? "All images of this node that no "
				      "container uses will be deleted."
				    : "This node's untagged images that no "
				      "container uses will be deleted.");
}

static void
put_pruned(struct cli *cli, const json_t *report)
{
	static const struct words words = { "untagged: ", "deleted: " };
	const json_t *list = tree_get(report, "ImagesDeleted");
	int64_t bytes = tree_i64(report, "SpaceReclaimed");

	if (json_array_size(list) > 0) {
		fputs("Deleted Images:\n", cli->out);
		put_deletions(cli, list, &words);
		fputc('\n', cli->out);
	}
	fprintf(cli->out, "Total reclaimed space: %s\n",
		text_bytes(&cli->arena, bytes));
}

static int
cmd_image_prune(struct cli *cli, const struct parsed *p)
{
	bool all = flag_bool(p, "all");
	const struct strings *rows = flag_list(p, "filter");
	struct strings with = { 0 };
	const char *filters = NULL;
	struct buf body = { 0 };
	struct err e = { 0 };
	int rc;

	with.v = arena_array(&cli->arena, rows->count + 1u, sizeof(*with.v));
	with.v[with.count++] = all ? "dangling=false" : "dangling=true";
	for (uint32_t i = 0; i < rows->count; i++)
		with.v[with.count++] = rows->v[i];
	rc = cli_filters(cli, &with, &filters, &e);
	if (rc == 0 && !flag_bool(p, "force") && !confirmed(cli, all))
		return CLI_OK; /* declining is not an error, as in Docker */
	if (rc == 0)
		rc = cli_ask(cli, "POST",
			     cli_path(cli, "/images/prune",
				      &(struct params){ .filters = filters }),
			     NULL, &body, &e);
	if (rc == 0) {
		json_t *report =
			json_loadb(body.len ? body.p : "", body.len, 0, NULL);

		put_pruned(cli, report);
		cli_put_warnings(cli, report);
		json_decref(report);
	}
	buf_fini(&body);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &e);
}

static const struct flag ls_flags[] = {
	FLAG("all", 'a', FLAG_BOOL,
	     "No effect; there are no intermediate images"),
	FLAG("digests", 0, FLAG_BOOL, "Add the column DIGEST"),
	FILTER('f', "reference, label, dangling, before, since and until"),
	LIST_FORMAT,
	NO_TRUNC("IDs"),
	IDS_ONLY,
	LATER("tree", 0, FLAG_BOOL),
};

static const struct flag rm_flags[] = {
	FLAG("force", 'f', FLAG_BOOL,
	     "For an ID, remove all of its tags; for an image that tasks use, "
	     "remove only the tag"),
	FLAG("no-prune", 0, FLAG_BOOL,
	     "No effect; images have no parents here"),
	LATER("platform", 0, FLAG_LIST),
};

const struct command image_commands[] = {
	GROUP("image", "Pull, load, list and remove the images of this node",
	      "swarm image pull nginx:1.27"),
	{ "image inspect", NULL, "[OPTIONS] IMAGE [IMAGE...]",
	  "Print the settings and layers of images",
	  "swarm image inspect --format '{{.Config.Cmd}}' nginx:1.27",
	  FLAGS(INSPECT_FORMAT, LATER("platform", 0, FLAG_STRING)), 1,
	  ARGS_MANY, 0, cmd_image_inspect },
	{ "image ls", "image list, images", "[OPTIONS] [REPOSITORY[:TAG]]",
	  "List the images that this node has",
	  "swarm image ls --digests nginx", FLAG_ARRAY(ls_flags), 0, 1, 0,
	  cmd_image_ls },
	{ "image prune", NULL, "[OPTIONS]",
	  "Remove this node's untagged images that no task uses",
	  "swarm image prune --all --filter until=168h",
	  FLAGS(FLAG("all", 'a', FLAG_BOOL, "Also remove tagged images"),
		FILTER(0, "until, label, label! and dangling"), DO_NOT_ASK),
	  0, 0, 0, cmd_image_prune },
	{ "image rm", "image remove, rmi", "[OPTIONS] IMAGE [IMAGE...]",
	  "Remove tags; an image is deleted when its last tag is removed",
	  "swarm image rm nginx:1.27", FLAG_ARRAY(rm_flags), 1, ARGS_MANY, 0,
	  cmd_image_rm },
	{ 0 },
};
