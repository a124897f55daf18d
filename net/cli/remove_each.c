/* remove_each.c - "rm" of objects that need no further parameters. */
#include <string.h>

#include "core/base/buf.h"
#include "net/cli/command.h"

int
cli_remove_each(struct cli *cli, const struct strings *refs, const char *path)
{
	owned(buf_fini) struct buf errors = { 0 };
	int len = (int)strcspn(path, "?");

	for (uint32_t i = 0; i < refs->count; i++) {
		const char *ref = refs->v[i];
		struct buf body = { 0 };
		struct err e = { 0 };

		if (cli_ask(cli, "DELETE",
			    arena_printf(&cli->arena, "%.*s/%s%s", len, path,
					 cli_escape(cli, ref), path + len),
			    NULL, &body, &e) == 0)
			fprintf(cli->out, "%s\n", cli_clean(&cli->arena, ref));
		else
			buf_printf(&errors, "%s%s", errors.len ? "\n" : "",
				   e.msg);
		buf_fini(&body);
	}
	return errors.len > 0 ? cli_fail(cli, "%s", buf_cstr(&errors)) : CLI_OK;
}
