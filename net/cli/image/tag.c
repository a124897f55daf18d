/* tag.c - swarm image tag: gives an image another name. */
#include "core/model/naming.h"
#include "net/cli/rows.h"

static int
cmd_image_tag(struct cli *cli, const struct parsed *p)
{
	struct arena *a = &cli->arena;
	struct buf body = { 0 };
	struct image_ref ref;
	struct err e = { 0 };
	int rc = image_ref_parse(p->args.v[1], a, &ref, &e);

	if (rc == 0 && ref.digest != NULL)
		return cli_fail(cli, "refusing to create a tag with a digest "
				     "reference");
	if (rc == 0)
		rc = cli_ask(
			cli, "POST",
			cli_path(cli,
				 arena_printf(a, "/images/%s/tag",
					      cli_escape(cli, p->args.v[0])),
				 &(struct params){
					 .repo = arena_printf(a, "%s/%s",
							      ref.domain,
							      ref.path),
					 .tag = ref.tag }),
			NULL, &body, &e);
	buf_fini(&body);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &e);
}

const struct command tag_commands[] = {
	{ "image tag", "tag", "SOURCE_IMAGE[:TAG] TARGET_IMAGE[:TAG]",
	  "Add a tag to an image",
	  "swarm image tag web:1 registry.example.com/web:1", NO_FLAGS, 2, 2, 0,
	  cmd_image_tag },
	{ 0 },
};
