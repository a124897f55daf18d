/* moved_files.c - see moved_files.h. */
#include "net/cli/stack/moved_files.h"

#include <sys/stat.h>

#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/model/stack/protect.h"
#include "core/protocol/volume/unnamed.h"

static int64_t
mtime_of(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0
		       ? st.st_mtim.tv_sec * NS_PER_S + st.st_mtim.tv_nsec
		       : 0;
}

static void
add_files(const struct container_spec *was, const struct container_spec *is,
	  struct arena *a, struct moved_files *to)
{
	for (uint32_t i = 0; was != NULL && i < was->mounts.count; i++) {
		const struct mount *m = &was->mounts.v[i];
		const struct mount *next =
			unnamed_mount_at(is, str_or(m->target, ""));

		if (m->type == MOUNT_BIND && !str_empty(m->source) &&
		    next != NULL && path_volume_mounted(next) == PATH_FILE)
			*array_push(to, a) =
				(struct moved_file){ arena_strdup(a, m->source),
						     mtime_of(m->source) };
	}
}

struct moved_files
moved_files_find(const struct stack_files *f, struct arena *a)
{
	struct moved_files ret = { 0 };

	for (uint32_t i = 0; i < f->stack.services.count; i++) {
		const struct service_spec *is = &f->stack.services.v[i].spec;
		const struct service_spec *was =
			deployed_service(&f->in.project->deployed, is->name);

		if (was != NULL)
			add_files(was->task.container, is->task.container, a,
				  &ret);
	}
	return ret;
}

/* The next deployment finds the file changed, and uploads it. */
int
moved_files_check(struct cli *cli, const struct moved_files *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (mtime_of(all->v[i].path) != all->v[i].mtime_ns)
			return cli_fail(
				cli,
				"the stack is deployed, but %s changed after "
				"it was copied to its volume: deploy again to "
				"copy that change",
				cli_clean(&cli->arena,
					  shell_word_show(&cli->arena,
							  all->v[i].path)));
	return CLI_OK;
}
