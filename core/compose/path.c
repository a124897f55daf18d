/* path.c - see path.h. */
#include "core/compose/path.h"

#include <string.h>

#include "core/base/str.h"
#include "core/model/text.h"

const char *
compose_path(const char *folder, const char *home, const char *path,
	     struct arena *a)
{
	if (home != NULL && path[0] == '~' &&
	    (path[1] == '/' || path[1] == '\0'))
		return path_clean(arena_printf(a, "%s%s", home, path + 1), a);
	if (path[0] == '/')
		return path;
	return path_clean(arena_printf(a, "%s/%s", folder, path), a);
}

const char *
compose_folder(const struct compose_input *in, struct arena *a)
{
	const char *first = in->file_count > 0 ? in->files[0] : "-", *path;
	const char *slash;

	if (in->project_folder != NULL)
		return compose_path(in->folder, NULL, in->project_folder, a);
	if (str_eq(first, "-"))
		return in->folder;
	path = compose_path(in->folder, NULL, first, a);
	slash = strrchr(path, '/');
	return slash == path ? "/"
			     : arena_strndup(a, path, (size_t)(slash - path));
}

bool
compose_is_address(const char *context)
{
	return strstr(context, "://") != NULL || str_starts(context, "git@") ||
	       str_starts(context, "github.com/");
}
