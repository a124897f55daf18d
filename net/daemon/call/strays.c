/* strays.c - searches the containers' own files for core/protect/strays.h. */
#include "core/protect/strays.h"

#include <fts.h>
#include <string.h>
#include <sys/stat.h>

#include "core/codec/strings.h"
#include "net/daemon/api/dir_size.h"
#include "net/daemon/call/calls.h"

#define ENTRIES_MAX 100000 /* of one container */

/* A mounted file leaves an empty one. */
static bool
has_data(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0;
}

static void
search(const char *dir, struct strings *to, struct arena *a)
{
	char *paths[] = { (char *)dir, NULL };
	FTS *tree = fts_open(paths,
			     FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT | FTS_XDEV,
			     NULL);
	FTSENT *it;

	if (tree == NULL)
		return;
	for (unsigned n = 0; n < ENTRIES_MAX && to->count < STRAYS_MAX &&
			     (it = fts_read(tree)) != NULL;
	     n++) {
		const char *path = it->fts_path + strlen(dir);

		if (it->fts_info == FTS_D && !strays_may_be_in(path))
			(void)fts_set(tree, it, FTS_SKIP);
		else if (strays_is_database(path) && has_data(it->fts_path))
			strings_add(to, a,
				    arena_strndup(
					    a, path,
					    (size_t)(strrchr(path, '/') - path)
						    ?: 1));
	}
	(void)fts_close(tree); /* cannot fail after reading */
}

int
strays_run(const struct call_run *x, struct err *e)
{
	struct strays *found = x->result;

	(void)e;
	*found = *(const struct strays *)x->request;
	for (uint32_t i = 0; i < found->tasks.count; i++) {
		struct stray_task *t = &found->tasks.v[i];

		search(dir_size_container(found->root, t->id, x->a),
		       &t->folders, x->a);
	}
	return 0;
}
