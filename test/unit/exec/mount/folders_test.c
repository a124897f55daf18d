/* folders_test.c - when a survey accepts another directory at a folder's path.
 */
#include "exec/mount/folders.h"

#include <stdlib.h>

#include "exec/os/fs.h"
#include "test/t.h"

struct folder {
	struct arena arena;
	const char *root;
	struct tracked tracked;
};

static struct path_fact
survey(struct folder *f, bool is_in_use)
{
	struct path_fact p = { .path = f->tracked.name, .exists = true };
	const struct volume_orders job = { .tracked = { &f->tracked, 1 } };
	struct volume_report r = { .paths = { &p, 1 } };

	f->tracked.is_in_use = is_in_use;
	folders_follow(f->root, &job, &f->arena, &r);
	f->tracked.activity = p.activity;
	return p;
}

static void
shell(struct folder *f, const char *script)
{
	EQ(system(arena_printf(&f->arena, "cd %s && %s", f->root, script)), 0);
}

static void
survey_and_swap(struct folder *f)
{
	f->root = mkdtemp(arena_strdup(&f->arena, "/tmp/swarm-folders.XXXXXX"));
	OK(f->root != NULL);
	f->tracked =
		(struct tracked){ arena_printf(&f->arena, "%s/data", f->root),
				  "id", .epoch = 1 };
	shell(f, "mkdir data && touch data/a");
	EQ(survey(f, false).swapped_in, 0);
	shell(f, "mv data old && mkdir data && touch data/a data/b");
}

static void
folder_fini(struct folder *f)
{
	struct err e;

	EQ(fs_remove_tree(f->root, &e), 0);
	arena_fini(&f->arena);
}

T(a_survey_that_was_ordered_before_the_task_started_hides_no_swap)
{
	struct folder f = { 0 };

	survey_and_swap(&f);
	EQ(survey(&f, false).replaced_in, 0);
	EQ(survey(&f, true).swapped_in, 1);
	EQ(survey(&f, true).swapped_in, 1);
	folder_fini(&f);
}

T(a_directory_that_is_swapped_while_no_task_runs_is_accepted)
{
	struct folder f = { 0 };

	survey_and_swap(&f);
	EQ(survey(&f, false).replaced_in, 0);
	EQ(survey(&f, false).replaced_in, 0);
	EQ(survey(&f, true).swapped_in, 0);
	folder_fini(&f);
}
