/* warnings.c - see warnings.h. */
#include "net/cli/volume/warnings.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/port.h"
#include "core/model/stack/behavior.h"
#include "core/model/text.h"
#include "core/protocol/volume/unnamed.h"
#include "net/cli/tree.h"

static bool
has_mounts(const struct service_spec *s)
{
	return s->task.container != NULL && s->task.container->mounts.count > 0;
}

/* Returns NULL after a failure. */
static json_t *
get(struct cli *cli, const char *path)
{
	json_t *tree = NULL;
	struct err ignored;

	return cli_get(cli, path, &tree, &ignored) == 0 ? tree : NULL;
}

/* An image that no registry has is pinned by its ID. */
static json_t *
get_image(struct cli *cli, const char *ref)
{
	json_t *image =
		get(cli, arena_printf(&cli->arena, "/images/%s/json", ref));
	const char *at = strchr(ref, '@');

	if (image != NULL || at == NULL)
		return image;
	return get(cli, arena_printf(&cli->arena, "/images/%s/json", at + 1));
}

static void
put(struct cli *cli, const char *text)
{
	(void)fflush(cli->out);
	if (text != NULL)
		fprintf(cli->err, "%s\n", cli_clean(&cli->arena, text));
}

void
warnings_print(struct cli *cli, const struct service *s,
	       const struct strings *said)
{
	if (has_mounts(&s->spec) || endpoint_has_ports(s->spec.endpoint) ||
	    behavior_has(&s->spec.labels, BEHAVIOR_REPORTS_UNSAVED_FILES))
		warnings_print_by_id(cli, s->head.id, said);
}

void
warnings_print_by_id(struct cli *cli, const char *service_id,
		     const struct strings *said)
{
	json_t *all =
		get(cli, arena_printf(&cli->arena, "/services/%s/warnings",
				      service_id));

	for (size_t i = 0; i < json_array_size(all); i++) {
		const char *text = json_string_value(json_array_get(all, i));

		if (said == NULL || !strings_has(said, text))
			put(cli, text);
	}
	json_decref(all);
}

void
warnings_print_of_image(struct cli *cli, const struct service_spec *s)
{
	struct arena *a = &cli->arena;
	json_t *image, *unused;
	const char *path;

	if (!has_mounts(s))
		return;
	image = get_image(cli, str_or(s->task.container->image, ""));
	json_object_foreach(tree_get(image, "Config.Volumes"), path, unused)
	{
		put(cli, unnamed_hidden_text(
				 s, str_or(path_clean(path, a), "/"), a));
	}
	json_decref(image);
}
