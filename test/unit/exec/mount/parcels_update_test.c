/* parcels_update_test.c - a read-only copy follows its parcel, and nothing
 * outside of it changes. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/mount/parcels.h"
#include "exec/os/fs.h"
#include "test/t.h"

static char dir[] = "/tmp/swarm-parcels-XXXXXX";

static struct parcel_file
entry(const char *path, enum parcel_kind kind, const char *text)
{
	return (struct parcel_file){
		path,	  kind,
		0755,	  getuid(),
		getgid(), .data = { (const uint8_t *)text, strlen(text) }
	};
}

static int
update(struct parcel_file *v, uint32_t count, const char *mount_point)
{
	const struct parcel p = { .files = { v, count } };
	own_fd int home = open(dir, O_PATH | O_CLOEXEC);
	own_fd int top = openat(home, "copy", O_PATH | O_CLOEXEC);
	struct err e;
	const int r = parcels_update(
		&(struct parcels_update){
			&p,
			.mount_points = { &mount_point, mount_point != NULL } },
		top, &e);

	EQ(fchdir(home), 0);
	return r;
}

static void
begin(void)
{
	struct err e;

	OK(mkdtemp(dir) != NULL);
	EQ(chdir(dir), 0);
	EQ(mkdir("copy", 0755), 0);
	EQ(fs_mkdirs("outside/kept", 0755, &e), 0);
}

static void
end(void)
{
	struct err e;

	OK(fs_exists("outside/kept"));
	EQ(fs_remove_tree(dir, &e), 0);
}

T(entries_change_their_kind_and_unchanged_ones_stay)
{
	struct parcel_file first[] = { entry("", PARCEL_FOLDER, ""),
				       entry("/same", PARCEL_FILE, "1"),
				       entry("/a", PARCEL_LINK, "../outside"),
				       entry("/m", PARCEL_FOLDER, ""),
				       entry("/old", PARCEL_FILE, "1") };
	struct parcel_file next[] = { first[0], first[1],
				      entry("/a", PARCEL_FOLDER, ""),
				      entry("/a/new", PARCEL_FILE, "2") };
	struct stat was, is;

	begin();
	EQ(update(first, ARRAY_LEN(first), NULL), 0);
	EQ(stat("copy/same", &was), 0);
	EQ(update(next, ARRAY_LEN(next), "/m"), 0);
	EQ(stat("copy/same", &is), 0);
	EQ(is.st_ino, was.st_ino);
	OK(fs_exists("copy/a/new") && !fs_exists("outside/new"));
	OK(fs_exists("copy/m") && !fs_exists("copy/old"));
	end();
}

T(a_path_that_is_a_link_and_a_folder_is_refused)
{
	struct parcel_file all[] = { entry("", PARCEL_FOLDER, ""),
				     entry("/a", PARCEL_LINK, "../outside"),
				     entry("/a", PARCEL_FOLDER, "") };

	begin();
	OK(update(all, ARRAY_LEN(all), NULL) < 0);
	end();
}
