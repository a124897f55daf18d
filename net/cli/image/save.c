/* save.c - swarm image save, export and volume export: write an archive. */
#include "net/cli/container/container.h"
#include "net/cli/output.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"
#include "net/cli/volume/place.h"

/* Repeats the parameter for each image, as Docker's API requires. */
static const char *
path_of(struct cli *cli, const struct strings *images)
{
	const char *path = "/images/get";

	for (uint32_t i = 0; i < images->count; i++)
		path = cli_path(
			cli, path,
			&(struct params){ .names = { &images->v[i], 1 } });
	return path;
}

static int
run_save(struct output *s, const char *path)
{
	struct http_exchange x = {
		.method = "GET",
		.path = path,
		.piece = output_write,
		.ctx = s,
	};
	struct buf body = { 0 };
	struct err e = { 0 };
	int rc = cli_exchange(s->cli, &x, &body, &e);

	buf_fini(&body);
	if (s->rc != 0) /* s->e already has the best message */
		return s->rc;
	if (rc != 0)
		s->e = e;
	return rc;
}

static int
cmd_image_save(struct cli *cli, const struct parsed *p)
{
	struct output s = { .cli = cli,
			    .path = flag_str(p, "output"),
			    .fd = -1 };
	int rc = output_open(&s);

	if (rc == 0)
		rc = run_save(&s, path_of(cli, &p->args));
	rc = output_close(&s, rc);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &s.e);
}

static int
cmd_export(struct cli *cli, const struct parsed *p)
{
	struct output s = { .cli = cli,
			    .path = flag_str(p, "output"),
			    .fd = -1 };
	const char *id;
	int rc = container_named(cli, p->args.v[0], &id, &s.e);

	if (rc == 0)
		rc = output_open(&s);
	if (rc == 0)
		rc = run_save(&s, arena_printf(&cli->arena,
					       "/containers/%s/export", id));
	rc = output_close(&s, rc);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &s.e);
}

static int
cmd_volume_export(struct cli *cli, const struct parsed *p)
{
	struct output s = { .cli = cli,
			    .path = flag_str(p, "output"),
			    .fd = -1 };
	struct volume_place v;
	int rc = volume_find(cli, p->args.v[0], flag_str(p, "on"), CHOOSE_USED,
			     &v, &s.e);

	if (rc == 0)
		rc = output_open(&s);
	if (rc == 0)
		rc = run_save(&s, volume_path(cli, &v, "/export"));
	/* The user may delete the volume next. */
	rc = output_close_synced(&s, rc);
	json_decref(v.row);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &s.e);
}

const struct command save_commands[] = {
	{ "volume export", NULL, "[OPTIONS] VOLUME",
	  "Export the files of a volume as a tar archive",
	  "swarm volume export -o uploads.tar shop_uploads",
	  FLAGS(ON_WHICH, FLAG("output", 'o', FLAG_STRING,
			       "Write to this file (default standard output)")),
	  1, 1, 0, cmd_volume_export },
	{ "export", "container export", "[OPTIONS] CONTAINER",
	  "Export a container's files, without volumes, as a tar archive",
	  "swarm export -o web.tar web.1", FLAGS(OUTPUT), 1, 1, 0, cmd_export },
	{ "image save", "save", "[OPTIONS] IMAGE [IMAGE...]",
	  "Save images to an archive, for 'image load'",
	  "swarm image save -o images.tar nginx:1.27 web:1",
	  FLAGS(OUTPUT, LATER("platform", 0, FLAG_STRING)), 1, ARGS_MANY, 0,
	  cmd_image_save },
	{ 0 },
};
