/* copy_plan.c - which file becomes which: the rules of "docker cp". */
#include <errno.h>
#include <string.h>

#include "core/base/base64.h"
#include "core/base/str.h"
#include "core/model/text.h"
#include "net/cli/container/copy.h"
#include "net/cli/tree.h"

#define GO_LINK (INT64_C(1) << 27) /* of os.FileMode */
#define GO_DIR (INT64_C(1) << 31)
#define GO_SPECIAL (INT64_C(0x7) << 24 | INT64_C(1) << 21)

/* ---- paths ----------------------------------------------------------- */

/* The contents of a directory, rather than itself. */
static bool
is_dot(const char *path)
{
	return str_eq(path, ".") || str_ends(path, "/.");
}

const char *
copy_absolute(const char *dir, const char *path, struct arena *a)
{
	const char *whole =
		path[0] == '/' ? path : arena_printf(a, "%s/%s", dir, path);
	const char *clean = path_clean(whole, a);
	const char *slash = str_eq(clean, "/") ? "" : "/";

	if (is_dot(path))
		return arena_printf(a, "%s%s.", clean, slash);
	return str_ends(path, "/") ? arena_printf(a, "%s%s", clean, slash)
				   : clean;
}

/* Splits "/a/b/" into "/a" and "b", and "/a/." into "/a" and ".". */
static struct copy_plan
split(const char *path, struct arena *a)
{
	char *dir = arena_strdup(a, path);
	char *slash;

	if (str_ends(dir, "/"))
		dir[strlen(dir) - 1] = '\0';
	slash = strrchr(dir, '/');
	if (slash == NULL) /* the root directory */
		return (struct copy_plan){ "/", "" };
	*slash = '\0';
	return (struct copy_plan){ slash == dir ? "/" : dir, slash + 1 };
}

int
copy_plan(const struct copy_end *from, const struct copy_end *to,
	  struct arena *a, struct copy_plan *ret, struct err *e)
{
	struct copy_plan plan = split(to->path, a);

	if (to->exists && to->is_dir)
		plan = (struct copy_plan){ to->path, split(from->path, a).top };
	else if (to->exists && from->is_dir)
		return err_set(e, -ENOTDIR,
			       "cannot copy directory %s: %s is a file",
			       from->given, to->given);
	else if (!to->exists && !from->is_dir &&
		 (is_dot(to->path) || str_ends(to->path, "/")))
		return err_set(e, -ENOENT, "no such directory: %s", to->given);
	*ret = plan;
	return 0;
}

/* ---- files of the container ------------------------------------------ */

static int
ask(struct copy *c, const char *path, json_t **ret, struct err *e)
{
	owned(buf_fini) struct buf head = { 0 };
	owned(buf_fini) struct buf text = { 0 };
	owned(buf_fini) struct buf ignored = { 0 };
	const struct http_exchange x = {
		.method = "HEAD",
		.path = cli_path(c->cli,
				 arena_printf(&c->cli->arena,
					      "/containers/%s/archive", c->id),
				 &(struct params){ .path = path }),
		.path_stat = &head,
	};
	int rc = cli_exchange(c->cli, &x, &ignored, e);

	if (rc < 0)
		return rc;
	if (base64_read(buf_cstr(&head), head.len, &text))
		*ret = json_loadb(buf_cstr(&text), text.len, 0, NULL);
	return *ret != NULL ? 0
			    : err_set(e, -EPROTO,
				      "the daemon did not report the file type "
				      "of %s",
				      path);
}

int
copy_look(struct copy *c, struct copy_end *end, bool follow, struct err *e)
{
	json_t *stat = NULL;
	int rc = ask(c, end->path, &stat, e);

	if (rc == 0 && follow && (tree_i64(stat, "mode") & GO_LINK) != 0) {
		end->path = arena_strdup(&c->cli->arena,
					 tree_str(stat, "linkTarget"));
		json_decref(stat);
		stat = NULL;
		rc = ask(c, end->path, &stat, e);
	}
	end->exists = rc == 0;
	end->is_dir = rc == 0 && (tree_i64(stat, "mode") & GO_DIR) != 0;
	end->is_special = rc == 0 && (tree_i64(stat, "mode") & GO_SPECIAL) != 0;
	json_decref(stat);
	return rc == -ENOENT ? 0 : rc;
}
