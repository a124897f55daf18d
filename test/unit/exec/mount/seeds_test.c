/* seeds_test.c - what a seed does to the files of a host. */
#include "test/unit/exec/mount/seeds.h"

#include <stdio.h>
#include <sys/stat.h>

#include "exec/mount/folders.h"

T(files_follow_the_seed_beside_those_of_a_container)
{
	owned(host_fini) struct host h = host_new();
	struct stat before, after;

	EQ_STR(apply_seed(&h, "a=long k=4"), "");
	EQ_STR(apply_seed(&h, "a=long d d/b=2 k=4"), "");
	put(&h, "d/log", "mine");
	EQ(stat(at(&h, "a"), &before), 0);
	EQ_STR(apply_seed(&h, "a=3 c= k k/x=5"), "");
	EQ_STR(get(&h, "a"), "3");
	EQ_STR(get(&h, "c"), "");
	EQ_STR(get(&h, "k/x"), "5");
	EQ_STR(get(&h, "d/b"), "-");
	EQ_STR(get(&h, "d/log"), "mine");
	EQ(stat(at(&h, "a"), &after), 0);
	EQ(before.st_ino, after.st_ino);
}

T(only_a_file_that_both_have_changed_stops_the_merge)
{
	owned(host_fini) struct host h = host_new();

	EQ_STR(apply_seed(&h, "a=1 db=empty"), "");
	put(&h, "db", "rows");
	EQ_STR(apply_seed(&h, "a=2 db=empty"), "");
	EQ_STR(apply_seed(&h, "a=3 db=test more=x"), "/db");
	EQ_STR(apply_seed(&h, "a=3"), "/db");
	EQ_STR(get(&h, "a"), "2");
	EQ_STR(get(&h, "db"), "rows");
	EQ_STR(get(&h, "more"), "-");
	EQ_STR(apply_seed(&h, "a=3 db=rows"), ""); /* the user has fetched it */
	EQ_STR(get(&h, "a"), "3");
	EQ(unlink(at(&h, "a")), 0);
	EQ_STR(apply_seed(&h, "a=3 db=rows"), "");
	EQ_STR(apply_seed(&h, "a=4 db=rows"), "/a");
	EQ_STR(get(&h, "a"), "-");
}

T(a_database_and_its_journal_are_one_file)
{
	owned(host_fini) struct host h = host_new();

	EQ_STR(apply_seed(&h, "db=1"), "");
	put(&h, "db-wal", ""); /* it has only been read */
	EQ_STR(apply_seed(&h, "db=2"), "");
	put(&h, "db-wal", "rows");
	EQ_STR(apply_seed(&h, "db=3"), "/db");
	put(&h, "db", "rows");
	EQ(unlink(at(&h, "db-wal")), 0);
	EQ_STR(apply_seed(&h, "db=2 db-wal=test"), "/db-wal");
}

T(a_choice_to_keep_a_path_outlasts_a_rollback)
{
	owned(host_fini) struct host h = host_new();
	const char *kept[] = { "/users", "/data" };

	EQ_STR(apply_seed(&h, "a=1 users=ann data data/t=1"), "");
	put(&h, "users", "bob");
	h.notes = (struct parcel_notes){ { kept, 2 },
					 1,
					 .serial = h.notes.serial };
	EQ_STR(apply_seed(&h, "a=2 users=eve data data/u=2"), "");
	h.notes = (struct parcel_notes){ .serial = h.notes.serial };
	EQ_STR(apply_seed(&h, "a=1 users=ann data data/t=3"), "");
	EQ_STR(get(&h, "a"), "1");
	EQ_STR(get(&h, "users"), "bob");
	EQ_STR(get(&h, "data/t"), "1");
	EQ_STR(get(&h, "data/u"), "-");
	h.notes.choice = 2;
	EQ_STR(apply_seed(&h, "a=1 users=eve data data/t=3"), "/users");
}

T(a_checkout_without_the_data_deletes_none_of_it)
{
	owned(host_fini) struct host h = host_new();
	const char *all = "a=1 old old/x=1 up up/.gitkeep= up/photo=1";

	EQ_STR(apply_seed(&h, all), "");
	put(&h, "up/2027/new", "mine");
	EQ_STR(apply_seed(&h, "a=2 up up/.gitkeep= new new/x=1"), "");
	EQ_STR(get(&h, "up/photo"), "1");
	EQ_STR(get(&h, "old/x"), "-");
	EQ_STR(apply_seed(&h, ""), "");
	EQ_STR(get(&h, "a"), "2");
	put(&h, "new/cache", "mine");
	put(&h, "up/photo", "mine");
	EQ_STR(apply_seed(&h, all),
	       ""); /* a rollback removes what came later */
	EQ_STR(get(&h, "new/x"), "-");
	EQ_STR(get(&h, "new/cache"), "mine");
	EQ_STR(get(&h, "up/photo"), "mine");
}

T(an_untracked_file_stays_even_if_a_client_of_0_7_claims_it)
{
	owned(host_fini) struct host h = host_new();

	h.notes.checkout = h.origin = 7;
	EQ_STR(apply_seed(&h, "a=1 up up/keep=1 up/photo=1"), "");
	EQ_STR(apply_seed(&h, "a=2 up up/keep=1"), "");
	EQ_STR(get(&h, "up/photo"), "1");
}

T(a_journal_is_kept_or_deleted_with_its_database)
{
	owned(host_fini) struct host h = host_new();

	h.origin = PARCEL_ORIGIN_UNTRACKED;
	EQ_STR(apply_seed(&h, "a=1 db=1 db-wal=1"), "");
	EQ_STR(apply_seed(&h, "a=2 db=1"), "");
	EQ_STR(get(&h, "db-wal"), "1");
	EQ_STR(apply_seed(&h, "a=2 db=2"), "");
	EQ_STR(get(&h, "db-wal"), "-");
}

T(a_replacement_happens_once_and_takes_the_journal_along)
{
	owned(host_fini) struct host h = host_new();
	const char *replaced[] = { "/db" };

	EQ_STR(apply_seed(&h, "a=1"), "");
	put(&h, "db", "own");
	put(&h, "db-wal", "own");
	EQ_STR(apply_seed(&h, "a=2 db=mine"), "/db");
	h.notes.replaced = (struct strings){ replaced, 1 };
	h.notes.choice++;
	EQ_STR(apply_seed(&h, "a=2 db=mine"), "");
	EQ_STR(get(&h, "db"), "mine");
	EQ_STR(get(&h, "db-wal"), "-");
	put(&h, "db", "rows");
	EQ_STR(apply_seed(&h, "a=2 db=other"), "/db");
}

T(a_folder_that_becomes_a_file_keeps_its_untracked_files)
{
	owned(host_fini) struct host h = host_new();

	h.origin = PARCEL_ORIGIN_UNTRACKED;
	EQ_STR(apply_seed(&h, "d d/e d/e/a=1"), "");
	EQ_STR(apply_seed(&h, "d=2"), "");
	EQ_STR(get(&h, "d.replaced-1/e/a"), "1");
	EQ_STR(apply_seed(&h, "d=3"), "");
}

T(a_resolved_conflict_lets_no_other_file_of_its_scope_change)
{
	owned(host_fini) struct host h = host_new();
	const char *first = "a=1 db db/control=1 db/t=1";

	EQ_STR(apply_seed(&h, first), "");
	put(&h, "db/control", "own");
	EQ(foresee(&h, "a=1 db db/control=2 db/t=2", true).conflicts.count, 1);
	EQ(foresee(&h, "a=1 db db/t=1", true).conflicts.count, 1);
	EQ(foresee(&h, "a=2 db db/control=2 db/t=1", true).conflicts.count, 1);
	h.notes.is_project = true;
	EQ(foresee(&h, "a=2 db db/control=2 db/t=1", true).conflicts.count, 0);
	EQ_STR(apply_seed(&h, "a=2 db db/control=2 db/t=1"), "");
	EQ_STR(apply_seed(&h, "a=3 db db/control=3 db/t=1"), "");
	EQ_STR(get(&h, "a"), "3");
	EQ_STR(apply_seed(&h, "a=3 db db/control=4 db/t=4"), "/db/control");
	EQ_STR(get(&h, "db/control"), "own");
	EQ_STR(get(&h, "db/t"), "1");
}

T(a_checkout_with_part_of_a_database_deletes_none_of_it)
{
	owned(host_fini) struct host h = host_new();
	const char *part = "a=1 db db/control=1 db/log=1";
	struct merge m;

	EQ_STR(apply_seed(&h,
			  "a=1 page=1 empty db db/control=1 db/log=1 db/t=1"),
	       "");
	put(&h, "db/control", "own");
	put(&h, "db/log", "own");
	m = foresee(&h, part, false);
	EQ(m.withheld.count, 1);
	EQ_STR(m.withheld.v[0], "/db/t");
	EQ_STR(apply_seed(&h, part), "");
	EQ_STR(get(&h, "db/t"), "1");
	EQ_STR(get(&h, "page"), "-");
	OK(fs_exists(at(&h, "empty")));
	EQ(unlink(at(&h, "db/t")), 0); /* the user means it */
	EQ(foresee(&h, part, false).withheld.count, 0);
	EQ_STR(apply_seed(&h, "a=1 db db/control=1 db/log=1 db/bad=2"), "");
	EQ_STR(apply_seed(&h, part), ""); /* a rollback */
	EQ_STR(get(&h, "db/bad"), "-");
}

T(hard_links_arrive_and_one_name_can_change_alone)
{
	owned(host_fini) struct host h = host_new();
	struct parcel p = seed_of(&h, "z=1 d d/a=1 other=1");
	struct stat x, y;

	p.files.v[1].inode = p.files.v[3].inode = 1;
	EQ_STR(seed_files(&h, p), "");
	EQ(stat(at(&h, "z"), &x), 0);
	EQ(stat(at(&h, "d/a"), &y), 0);
	OK(x.st_ino == y.st_ino && x.st_nlink == 2);
	p.files.v[1].data.p = (const uint8_t *)"2";
	EQ_STR(seed_files(&h, p), "");
	EQ_STR(get(&h, "z"), "2");
	EQ_STR(get(&h, "d/a"), "1");
}

T(a_program_is_setuid_only_for_its_own_owner)
{
	owned(host_fini) struct host h = host_new();
	struct parcel p = seed_of(&h, "own=1 moved=1");
	struct stat st;

	p.files.v[1].mode = p.files.v[2].mode = 06755;
	p.files.v[1].is_users = false;
	p.files.v[1].uid = geteuid();
	p.files.v[1].gid = getegid();
	EQ_STR(seed_files(&h, p), "");
	EQ(stat(at(&h, "own"), &st), 0);
	EQ(st.st_mode & 07777, 06755);
	EQ(stat(at(&h, "moved"), &st), 0);
	EQ(st.st_mode & 07777, 0755);
	p.files.v[1].mode = 0755;
	EQ_STR(seed_files(&h, p), "");
	EQ(stat(at(&h, "own"), &st), 0);
	EQ(st.st_mode & 07777, 0755);
}

T(the_first_copy_has_modes_and_times_and_a_change_is_newer)
{
	owned(host_fini) struct host h = host_new();
	struct parcel p = seed_of(&h, "d d/a=1");
	struct stat st;
	struct err e;

	EQ(fs_mkdirs(h.path, 0755, &e), 0);
	for (uint32_t i = 0; i < p.files.count; i++) {
		p.files.v[i].mode = 01777;
		p.files.v[i].mtime_ns = 1000 * NS_PER_S;
	}
	EQ_STR(seed_files(&h, p), "");
	for (uint32_t i = 0; i < p.files.count; i++) {
		EQ(stat(at(&h, p.files.v[i].path), &st), 0);
		EQ(st.st_mode & 07777, i < 2 ? 01777 : 0777);
		EQ(st.st_mtime, 1000);
	}
	p.files.v[2].data.p = (const uint8_t *)"2";
	EQ_STR(seed_files(&h, p), "");
	EQ(stat(at(&h, "d/a"), &st), 0);
	OK(st.st_mtime > 1000);
}

T(a_folder_with_files_of_a_container_makes_way_for_a_file)
{
	owned(host_fini) struct host h = host_new();

	EQ_STR(apply_seed(&h, "d d/a=1"), "");
	put(&h, "d/own", "mine");
	EQ_STR(apply_seed(&h, "d=2"), "");
	EQ_STR(get(&h, "d"), "2");
	EQ_STR(get(&h, "d.replaced-1/own"), "mine");
}

T(a_file_that_cannot_be_staged_changes_nothing)
{
	owned(host_fini) struct host h = host_new();
	struct parcel p = seed_of(&h, "a=2 z=2");
	struct seeds_job j = { &(struct order){ .root = h.root },
			       &p,
			       { geteuid(), .gid = getegid() },
			       .a = &h.a };
	struct err e;

	EQ_STR(apply_seed(&h, "a=1 b=1"), "");
	p.files.v[2].source = "/nonexistent";
	OK(seeds_write(&j, h.path, &e) < 0);
	EQ_STR(get(&h, "a"), "1");
	EQ_STR(get(&h, "b"), "1");
}

T(an_interrupted_merge_is_completed_or_undone)
{
	for (int undoes = 0; undoes < 2; undoes++) {
		owned(host_fini) struct host h = host_new();
		const char *dir = folders_record(h.root, h.path, &h.a);
		const char *record = arena_printf(&h.a, "%s/seed", dir);
		const char *first = arena_printf(&h.a, "%s/first", dir);

		EQ_STR(apply_seed(&h, "a=1 b=1 c=1"), "");
		EQ(link(record, first), 0);
		EQ_STR(apply_seed(&h, "a=2 b=2 d=2"), "");
		EQ(rename(record, arena_printf(&h.a, "%s/.swarm-intent", dir)),
		   0);
		EQ(rename(first, record), 0);
		put(&h, "b", "1");
		EQ_STR(apply_seed(&h, undoes ? "a=1 b=1 c=1" : "a=2 b=2 d=2"),
		       "");
		EQ_STR(arena_printf(&h.a, "%s%s%s%s", get(&h, "a"),
				    get(&h, "b"), get(&h, "c"), get(&h, "d")),
		       undoes ? "111-" : "22-2");
	}
}

T(files_that_no_seed_has_made_stay)
{
	owned(host_fini) struct host h = host_new();
	struct err e;

	EQ(fs_mkdirs(h.path, 0755, &e), 0);
	put(&h, "db", "rows");
	EQ_STR(apply_seed(&h, "db=test wal=x"), "/db");
	EQ_STR(get(&h, "db"), "rows");
	EQ_STR(get(&h, "wal"), "-");
}

T(a_removed_folder_starts_over)
{
	owned(host_fini) struct host h = host_new();
	struct err e;

	EQ_STR(apply_seed(&h, "a=1"), "");
	EQ(fs_remove_tree(h.path, &e), 0);
	EQ_STR(apply_seed(&h, "a=1"), "");
	EQ_STR(get(&h, "a"), "1");
}

T(no_link_is_followed_and_no_pipe_is_opened)
{
	owned(host_fini) struct host h = host_new();

	EQ_STR(apply_seed(&h, "a=1 d"), "");
	put(&h, "../other", "1");
	EQ(rmdir(at(&h, "d")), 0);
	EQ(symlink("..", at(&h, "d")), 0);
	EQ_STR(apply_seed(&h, "a=1 d d/x=2"), "/d");
	EQ_STR(get(&h, "../x"), "-");
	EQ(unlink(at(&h, "a")), 0);
	EQ(symlink("../other", at(&h, "a")), 0);
	EQ_STR(apply_seed(&h, "a=2 d"), "/a");
	EQ_STR(get(&h, "../other"), "1");
	EQ(unlink(at(&h, "a")), 0);
	EQ(mkfifo(at(&h, "a"), 0600), 0);
	EQ_STR(apply_seed(&h, "a=2"), "/a");
}
