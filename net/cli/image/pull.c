/* pull.c - swarm image pull and push: asks the daemon to do it, and
 * prints the progress as Docker does. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "net/cli/image/bar.h"
#include "net/cli/image/credentials.h"
#include "net/cli/image/pull.h"
#include "net/cli/lines.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

struct pull {
	struct cli *cli;
	struct lines lines;
	struct bar bar;
	bool quiet;
	int rc;
	struct err e;
};

static void
print_status(struct pull *p, const json_t *object)
{
	const char *id = tree_str(object, "id");
	FILE *out = p->cli->out;

	bar_close(&p->bar);
	if (*id != '\0') {
		cli_put(out, id);
		fputs(": ", out);
	}
	cli_put(out, tree_str(object, "status"));
	fputc('\n', out);
}

/* Handles one JSON object of the response: a status, progress or an error. */
static int
on_object(void *ctx, json_t *object, struct err *e)
{
	struct pull *p = ctx;
	const char *why = str_or(tree_str(object, "errorDetail.message"),
				 tree_str(object, "error"));

	if (*why != '\0') {
		bar_close(&p->bar);
		return err_set(e, -EPROTO, "%s", why);
	}
	if (p->quiet)
		return 0;
	if (tree_get(object, "progressDetail.total") == NULL)
		print_status(p, object);
	else if (p->cli->out_tty)
		bar_draw(&p->bar, object);
	fflush(p->cli->out);
	return 0;
}

static bool
on_piece(void *ctx, const void *piece, size_t len)
{
	struct pull *p = ctx;

	p->rc = lines_add(&p->lines, piece, len, &p->e);
	return p->rc == 0;
}

/* x has the method and the path. */
static int
run(struct pull *p, const struct image_ref *ref, struct http_exchange *x)
{
	struct buf body = { 0 };
	struct err e = { 0 };
	int rc;

	x->piece = on_piece;
	x->ctx = p;
	x->registry_auth = credentials_for(ref->domain, &p->cli->arena);
	p->lines.object = on_object;
	p->lines.ctx = p;
	rc = cli_exchange(p->cli, x, &body, &e);
	buf_fini(&body);
	if (p->rc != 0) /* p->e already has the best message */
		return p->rc;
	if (rc == 0)
		rc = lines_end(&p->lines, &e);
	bar_close(&p->bar);
	if (rc != 0)
		p->e = e;
	return rc;
}

static int
run_pull(struct pull *p, const struct image_ref *ref)
{
	struct http_exchange x = { .method = "POST" };

	x.path = cli_path(
		p->cli, "/images/create",
		&(struct params){ .from_image =
					  arena_printf(&p->cli->arena, "%s/%s",
						       ref->domain, ref->path),
				  .tag = str_or(ref->digest, ref->tag) });
	return run(p, ref, &x);
}

int
image_pull_quietly(struct cli *cli, const char *name, struct err *e)
{
	struct pull p = { .cli = cli,
			  .bar = { .out = cli->out },
			  .quiet = true };
	struct image_ref ref;
	const int rc = image_ref_parse(name, &cli->arena, &ref, &p.e)
			       ?: run_pull(&p, &ref);

	lines_fini(&p.lines);
	if (rc == 0)
		return 0;
	*e = p.e;
	return -EIO;
}

static int
cmd_image_pull(struct cli *cli, const struct parsed *parsed)
{
	struct pull p = {
		.cli = cli,
		.bar = { .out = cli->out },
		.quiet = flag_bool(parsed, "quiet"),
	};
	struct image_ref ref;
	int rc = image_ref_parse(parsed->args.v[0], &cli->arena, &ref, &p.e);

	if (rc == 0)
		rc = run_pull(&p, &ref);
	lines_fini(&p.lines);
	if (rc != 0)
		return cli_fail_err(cli, &p.e);
	fprintf(cli->out, "%s/%s%c%s\n", ref.domain, ref.path,
		ref.digest != NULL ? '@' : ':', str_or(ref.digest, ref.tag));
	return CLI_OK;
}

/* ---- push ------------------------------------------------------------ */

static bool
names_tag(const char *name)
{
	const char *colon = strrchr(name, ':');

	return colon != NULL && strchr(colon, '/') == NULL;
}

static int
run_push(struct pull *p, const char *name, bool all, struct image_ref *ref)
{
	struct arena *a = &p->cli->arena;
	struct http_exchange x = { .method = "POST" };
	int rc = image_ref_parse(name, a, ref, &p->e);

	if (rc < 0)
		return rc;
	if (ref->digest != NULL)
		return err_set(&p->e, -EINVAL,
			       "cannot push a digest reference");
	if (all && names_tag(name))
		return err_set(&p->e, -EINVAL,
			       "tag can't be used with --all-tags/-a");
	if (!all && !p->quiet && !names_tag(name))
		fprintf(p->cli->out, "Using default tag: %s\n", ref->tag);
	x.path = cli_path(
		p->cli,
		arena_printf(
			a, "/images/%s/push",
			cli_escape(p->cli, arena_printf(a, "%s/%s", ref->domain,
							ref->path))),
		&(struct params){ .tag = all ? NULL : ref->tag });
	return run(p, ref, &x);
}

static int
cmd_image_push(struct cli *cli, const struct parsed *parsed)
{
	bool all = flag_bool(parsed, "all-tags");
	struct pull p = {
		.cli = cli,
		.bar = { .out = cli->out },
		.quiet = flag_bool(parsed, "quiet"),
	};
	struct image_ref ref;
	int rc = run_push(&p, parsed->args.v[0], all, &ref);

	lines_fini(&p.lines);
	if (rc != 0)
		return cli_fail_err(cli, &p.e);
	if (p.quiet)
		fprintf(cli->out, "%s/%s%s%s\n", ref.domain, ref.path,
			all ? "" : ":", all ? "" : ref.tag);
	return CLI_OK;
}

#define NAME_ONLY                                                              \
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the image's full name")

const struct command pull_commands[] = {
	{ "image pull", "pull", "[OPTIONS] NAME[:TAG|@DIGEST]",
	  "Pull an image to this node, using your login",
	  "swarm image pull nginx:1.27",
	  FLAGS(LATER("all-tags", 'a', FLAG_BOOL),
		LATER("disable-content-trust", 0, FLAG_BOOL),
		LATER("platform", 0, FLAG_STRING), NAME_ONLY),
	  1, 1, 0, cmd_image_pull },
	{ "image push", "push", "[OPTIONS] NAME[:TAG]",
	  "Push an image to its registry",
	  "swarm image push registry.example.com/web:1",
	  FLAGS(FLAG("all-tags", 'a', FLAG_BOOL,
		     "Push all tags of NAME that are on this node"),
		LATER("disable-content-trust", 0, FLAG_BOOL),
		LATER("platform", 0, FLAG_STRING), NAME_ONLY),
	  1, 1, 0, cmd_image_push },
	{ 0 },
};
