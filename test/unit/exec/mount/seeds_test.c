/* seeds_test.c - what a seed does to the files of a host. */
#include "exec/mount/seeds.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "test/t.h"

struct host {
	struct arena a;
	const char *root, *path;
};

static struct host
host_new(void)
{
	struct host h = { 0 };

	h.root = mkdtemp(arena_strdup(&h.a, "/tmp/swarm-seeds.XXXXXX"));
	OK(h.root != NULL);
	h.path = arena_printf(&h.a, "%s/projects/shop/conf", h.root);
	return h;
}

static void
host_fini(struct host *h)
{
	struct err e;

	EQ(fs_remove_tree(h->root, &e), 0);
	arena_fini(&h->a);
}

/* Reads "a=1 d d/b=2": files, and folders without "=". */
static struct parcel
seed_of(struct host *h, const char *text)
{
	struct parcel p = { 0 };
	char *rest = arena_strdup(&h->a, text), *word;

	*array_push(&p.files, &h->a) =
		(struct parcel_file){ "", PARCEL_FOLDER, 0755,
				      .is_users = true };
	while ((word = strsep(&rest, " ")) != NULL) {
		const char *name = strsep(&word, "=");

		*array_push(&p.files, &h->a) = (struct parcel_file){
			arena_printf(&h->a, "/%s", name),
			word != NULL ? PARCEL_FILE : PARCEL_FOLDER, 0755,
			.data = { (const uint8_t *)word,
				  word != NULL ? strlen(word) : 0 },
			.is_users = true
		};
	}
	return p;
}

/* Returns the conflict that the host has foretold. */
static const char *
sow(struct host *h, const char *text)
{
	const struct parcel p = seed_of(h, text);
	const struct parcel digests = seed_digests(&p, &h->a);
	const char *conflict =
		seeds_compare(h->root, h->path, &digests, &h->a).conflict;
	const struct user_ids user = { geteuid(), .gid = getegid() };
	struct err e;

	EQ(seeds_write(&(struct order){ .root = h->root }, h->path, &p, &user,
		       &e),
	   0);
	return str_or(conflict, "");
}

static const char *
at(struct host *h, const char *name)
{
	return arena_printf(&h->a, "%s/%s", h->path, name);
}

static void
put(struct host *h, const char *name, const char *text)
{
	struct err e;

	EQ(fs_write(at(h, name), text, strlen(text), 0644, &e), 0);
}

static const char *
get(struct host *h, const char *name)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err e;

	return fs_read(at(h, name), 100, &text, &e) < 0
		       ? "-"
		       : arena_strdup(&h->a, buf_cstr(&text));
}

T(files_follow_the_seed_beside_those_of_a_container)
{
	owned(host_fini) struct host h = host_new();
	struct stat before, after;

	EQ_STR(sow(&h, "a=long d d/b=2 k=4"), "");
	put(&h, "d/log", "mine");
	EQ(stat(at(&h, "a"), &before), 0);
	EQ_STR(sow(&h, "a=3 c= k k/x=5"), "");
	EQ_STR(get(&h, "a"), "3");
	EQ_STR(get(&h, "c"), "");
	EQ_STR(get(&h, "k/x"), "5");
	EQ_STR(get(&h, "d/b"), "-");
	EQ_STR(get(&h, "d/log"), "mine");
	EQ(stat(at(&h, "a"), &after), 0);
	EQ(before.st_ino, after.st_ino);
}

T(nothing_is_written_after_a_container_has_changed_a_file)
{
	owned(host_fini) struct host h = host_new();

	EQ_STR(sow(&h, "a=1 db=empty"), "");
	put(&h, "db", "rows");
	EQ_STR(sow(&h, "a=1 db=empty"), "/db");
	EQ_STR(sow(&h, "a=2 db=empty wal=x"), "/db");
	EQ_STR(sow(&h, "a=2"), "/db");
	EQ_STR(get(&h, "a"), "1");
	EQ_STR(get(&h, "db"), "rows");
	EQ_STR(get(&h, "wal"), "-");
	EQ_STR(sow(&h, "a=2 db=rows"), ""); /* the user has fetched it */
	EQ_STR(get(&h, "a"), "2");
	EQ(unlink(at(&h, "a")), 0);
	EQ_STR(sow(&h, "a=3 db=rows"), "/a");
	EQ_STR(get(&h, "a"), "-");
}

T(files_that_no_seed_has_made_stay)
{
	owned(host_fini) struct host h = host_new();
	struct err e;

	EQ(fs_mkdirs(h.path, 0755, &e), 0);
	put(&h, "db", "rows");
	EQ_STR(sow(&h, "db=test wal=x"), "/db");
	EQ_STR(get(&h, "db"), "rows");
	EQ_STR(get(&h, "wal"), "-");
}

T(a_removed_folder_begins_anew)
{
	owned(host_fini) struct host h = host_new();
	struct err e;

	EQ_STR(sow(&h, "a=1"), "");
	EQ(fs_remove_tree(h.path, &e), 0);
	EQ_STR(sow(&h, "a=1"), "");
	EQ_STR(get(&h, "a"), "1");
}

T(no_link_is_followed_and_no_pipe_is_opened)
{
	owned(host_fini) struct host h = host_new();

	EQ_STR(sow(&h, "a=1 d"), "");
	put(&h, "../other", "1");
	EQ(rmdir(at(&h, "d")), 0);
	EQ(symlink("..", at(&h, "d")), 0);
	EQ_STR(sow(&h, "a=1 d d/x=2"), "/d");
	EQ_STR(get(&h, "../x"), "-");
	EQ(unlink(at(&h, "a")), 0);
	EQ(symlink("../other", at(&h, "a")), 0);
	EQ_STR(sow(&h, "a=2"), "/a");
	EQ_STR(get(&h, "../other"), "1");
	EQ(unlink(at(&h, "a")), 0);
	EQ(mkfifo(at(&h, "a"), 0600), 0);
	EQ_STR(sow(&h, "a=2"), "/a");
}
