/* files_test.c - each kind of file and of change arrives, and no more travels
 * than differs. */
#include <xxhash.h>

#include "exec/copier/piece.h"
#include "test/unit/exec/copier/two_hosts.h"

#define IN_SOURCE "cd " SOURCE " && "

static void
make_each_kind(void)
{
	static const char *const names[] = { "file",   "dir",  "link", "fifo",
					     "socket", "null", "disk", "gone" };
	char path[64];

	write_at(SOURCE "/file", 0, 100000, 1);
	sh(IN_SOURCE "mkdir dir && ln -s /etc/passwd link && mkfifo fifo && "
		     "mknod null c 1 3 && mknod disk b 4095 1048575 && "
		     "mknod gone c 0 0 && : >empty");
	EQ(mknod(SOURCE "/socket", S_IFSOCK | 0640, 0), 0);
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		snprintf(path, sizeof(path), SOURCE "/%s", names[i]);
		EQ(lchown(path, 4000000000U, 70 + (gid_t)i), 0);
		EQ(lsetxattr(path, "trusted.overlay.x", "\0\xff", 2, 0), 0);
		EQ(lsetxattr(path, "security.empty", "", 0, 0), 0);
	}
	EQ(set_acl(SOURCE "/fifo", ACCESS_ACL, 5), 0);
	EQ(set_acl(SOURCE "/dir", DEFAULT_ACL, 6), 0);
	EQ(set_capability(SOURCE "/file"), 0);
	EQ(setxattr(SOURCE, "user.\xff", "top", 3, 0), 0);
	sh(IN_SOURCE "chmod 6711 file && chmod 3000 dir && chmod 0 empty && "
		     "ln file dir/file && ln link dir/link && "
		     "ln fifo dir/fifo && chown 999:998 . && chmod 1750 .");
}

T(each_kind_of_file_arrives)
{
	struct round r;

	two_hosts();
	make_each_kind();
	r = exact_round();
	EQ(r.result.files_total, 13);
	EQ(r.result.bytes_total, 100000);
	EQ(r.result.bytes_differed, 100000);
	EQ(exact_round().result.bytes_differed, 0);
	EQ(final_round().result.bytes_differed, 0);
	sh("test \"$(ls b)\" = \"$(printf '_data\\nlost+found')\"");
}

T(an_empty_volume_arrives)
{
	two_hosts_on(NULL, NULL);
	EQ(final_round().result.files_total, 1);
}

static const char *const changes[] = {
	"echo more >>file",
	"truncate -s 20000 file",
	"truncate -s 0 file",
	"truncate -s 1M file",
	"fallocate -p -o 4096 -l 8192 file",
	"fallocate -p -o 0 -l 1M file",
	"cp -p file t && printf x 1<>file && touch -r t file && rm t",
	"head -c 100000 /dev/zero >t && touch -r file t && mv t file",
	"chown -h 1:2 file link null dir .",
	"chmod 644 file fifo dir .",
	"touch -h -d 1960-01-01T00:00:00.123456789 file link dir .",
	"touch -h -d 2400-01-01 file link dir .",
	"ln -sfn /etc/passwe link",
	"rm null && mknod null c 1 5",
	"rm -r dir",
	"rm file",
	"rm -r dir && echo file >dir",
	"rm -r dir && ln -s / dir",
	"rm link && mkdir link && echo x >link/passwd",
	"rm file fifo && mkfifo file && echo x >fifo",
	"mv dir renamed",
	"cp -a file t && echo x >>t && mv t dir/file",
	"cp -a file t && echo x >>t && mv t file",
	"cp -a fifo t && chmod 600 t && mv t fifo",
	"ln -f file empty",
	"ln file 2 && cp -a file t && echo x >>t && ln t 3 && mv t dir/file",
	"rm -rf ./*",
};

T(each_kind_of_change_arrives)
{
	two_hosts();
	for (size_t i = 0; i < ARRAY_LEN(changes); i++) {
		sh("rm -rf " SOURCE " && mkdir " SOURCE);
		make_each_kind();
		exact_round();
		sh(IN_SOURCE "%s", changes[i]);
		fprintf(stderr, "%s\n", changes[i]);
		if (i % 2 == 0)
			exact_round();
		final_round();
	}
}

T(an_access_time_alone_arrives)
{
	two_hosts();
	write_at(SOURCE "/file", 0, MIB, 1);
	exact_round();
	sh("mkdir c && mount --bind a c && "
	   "mount -o remount,bind,strictatime c && cat c/_data/file "
	   ">/dev/null");
	OK(exact_round().sender.disk_read_bytes < MIB / 2);
	OK(exact_round().sender.disk_read_bytes < MIB / 2);
}

T(reading_changes_no_access_time_on_either_side)
{
	two_hosts();
	make_each_kind();
	for (int i = 0; i < 2; i++) {
		sh("for h in a b; do mount -o remount,bind,strictatime $h; "
		   "done");
		good_round((struct round){ .final = true });
		sh("for h in a b; do mount -o remount,bind,noatime $h; done");
		same_tree(SOURCE, COPY);
	}
}

T(attributes_change_and_go)
{
	two_hosts();
	make_each_kind();
	exact_round();
	EQ(lremovexattr(SOURCE "/link", "security.empty"), 0);
	EQ(removexattr(SOURCE "/fifo", ACCESS_ACL), 0);
	EQ(removexattr(SOURCE, "user.\xff"), 0);
	EQ(setxattr(SOURCE "/file", "trusted.overlay.x", "\0\xfe", 2, 0), 0);
	EQ(set_acl(SOURCE "/file", ACCESS_ACL, 7), 0);
	EQ(exact_round().result.bytes_differed, 0);
}

/* Writing and chown() both clear them in the copy. */
T(capabilities_and_set_uid_survive_a_change)
{
	two_hosts();
	make_each_kind();
	exact_round();
	for (int writes = 0; writes < 2; writes++) {
		write_at(SOURCE "/file", 0, 10 * writes, 5);
		EQ(chown(SOURCE "/file", 1, 1), 0);
		EQ(chmod(SOURCE "/file", 06711), 0);
		EQ(set_capability(SOURCE "/file"), 0);
		exact_round();
	}
}

T(new_files_inherit_no_acl_and_no_group)
{
	two_hosts();
	make_each_kind();
	EQ(set_acl("b", DEFAULT_ACL, 9), 0);
	exact_round();
	sh(IN_SOURCE "mkdir d && echo x >f && mkfifo p && mv d f p dir");
	exact_round();
}

T(names_may_have_any_bytes)
{
	char path[sizeof(SOURCE) + NAME_MAX + 1] = SOURCE "/";

	two_hosts();
	for (int c = 1; c < 256; c++) {
		if (c == '/')
			continue;
		memset(path + sizeof(SOURCE), c, NAME_MAX);
		EQ(c % 2 ? mkdir(path, 0755) : symlink(path, path), 0);
	}
	sh(IN_SOURCE "touch ... '~1' _data copier.index ' ' -- -");
	exact_round();
}

/* Returns a descriptor of the deepest directory. */
static int
make_deep(int levels, size_t name_len)
{
	char name[NAME_MAX + 1] = "";
	int dir = open(SOURCE, O_RDONLY | O_CLOEXEC);

	memset(name, 'd', name_len);
	for (int i = 0; i < levels; i++) {
		own_fd int parent = dir;

		EQ(mkdirat(parent, name, 0755), 0);
		dir = openat(parent, name, O_RDONLY | O_CLOEXEC);
	}
	return dir;
}

static void
allow_few_descriptors(void)
{
	EQ(setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 200, 200 }), 0);
}

T(paths_may_be_longer_than_path_max)
{
	int deep;

	two_hosts();
	deep = make_deep(400, 31);
	write_at(SOURCE "/file", 0, 5000, 1);
	EQ(linkat(AT_FDCWD, SOURCE "/file", deep, "link", 0), 0);
	EQ(symlinkat("x", deep, "symbolic"), 0);
	good_round((struct round){ .sender.before = allow_few_descriptors,
				   .receiver.before = allow_few_descriptors });
	same_tree(SOURCE, COPY);
	EQ(unlink(SOURCE "/file"), 0);
	exact_round();
	sh("rm -rf " SOURCE "/*");
	final_round();
}

T(a_path_beyond_the_limit_is_named)
{
	struct round r;

	two_hosts();
	close(make_deep(257, 255));
	r = try_round((struct round){ 0 });
	EQ(r.sender.code, -ENAMETOOLONG);
	OK(strstr(r.receiver.e.msg, "ddd...ddd") != NULL);
	OK(str_ends(r.receiver.e.msg, "its path is longer than 65536 bytes"));
}

T(holes_cost_nothing_and_zeros_stay_data)
{
	struct round r;

	two_hosts();
	write_at(SOURCE "/sparse", 4096, 4096, 1);
	write_at(SOURCE "/sparse", INT64_C(1) << 40, 5, 2);
	EQ(truncate(SOURCE "/sparse", INT64_C(3) << 40), 0);
	sh(IN_SOURCE "head -c 100000 /dev/zero >zeros");
	r = exact_round();
	EQ(r.result.bytes_differed, 2 * 4096 + 100000);
	sh(IN_SOURCE "fallocate -p -o 4096 -l 4096 zeros && "
		     "dd if=/dev/zero of=sparse bs=4096 count=1 conv=notrunc "
		     "status=none");
	exact_round();
	sh("rm b/copier.*");
	EQ(final_round().result.bytes_differed, 0);
}

T(reserved_space_reads_as_zeros)
{
	two_hosts();
	write_at(SOURCE "/wal", 0, MIB, 1);
	exact_round();
	sh(IN_SOURCE "fallocate -z -l 2M wal && printf x 1<>wal");
	good_round((struct round){ .final = true });
	sh("cmp " SOURCE "/wal " COPY "/wal");
}

/* Each subvolume numbers its inodes from the start. */
T_LONG(subvolumes_of_btrfs_become_directories)
{
	two_hosts_on("btrfs", "xfs");
	sh(IN_SOURCE "for v in x y; do btrfs -q subvolume create $v && "
		     "echo $v >$v/f && ln $v/f $v/g; done");
	good_round((struct round){ .final = true });
	sh("diff -r " SOURCE " " COPY " && test " COPY "/y/f -ef " COPY "/y/g");
}

T(only_changed_blocks_travel_and_only_changed_files_are_read)
{
	struct round r;

	two_hosts();
	write_at(SOURCE "/changes", 0, 4 * MIB, 1);
	write_at(SOURCE "/stays", 0, 8 * MIB, 2);
	EQ(link(SOURCE "/stays", SOURCE "/too"), 0);
	exact_round();
	for (int i = 0; i < 3; i++) {
		write_at(SOURCE "/changes", i * MIB + 100, 1, 3);
		r = i < 2 ? exact_round() : final_round();
		EQ(r.result.bytes_differed, 8 * KIB);
		OK(r.result.bytes_on_wire < 32 * KIB);
		OK(r.sender.disk_read_bytes < 5 * MIB);
		OK(r.receiver.disk_read_bytes + 32 * KIB < MIB);
	}
}

/* Each block is a piece, so this file takes two turns. */
T(a_file_may_have_more_pieces_than_a_request)
{
	two_hosts_on("tmpfs", "tmpfs");
	for (off_t i = 0; i < 17000; i++)
		write_at(SOURCE "/file", i * 8192, 1, i);
	exact_round();
	for (int i = 0; i < 2; i++) {
		write_at(SOURCE "/file", (16383 + i) * 8192, 1, 1);
		write_at(SOURCE "/file", (16999 - i) * 8192, 1, 1);
		OK(exact_round().result.bytes_differed <= 2 * 4096);
		sh("rm b/copier.*");
	}
}

T(an_older_copy_needs_only_differences)
{
	two_hosts();
	make_each_kind();
	write_at(SOURCE "/large", 0, 2 * MIB, 1);
	sh("cp -a " SOURCE " b && echo x >" COPY "/extra");
	write_at(COPY "/large", MIB, 1, 2);
	sh("touch -r " SOURCE "/large " COPY "/large");
	EQ(final_round().result.bytes_differed, 8 * KIB);
}

T(a_change_of_the_copy_is_undone)
{
	two_hosts();
	make_each_kind();
	exact_round();
	settle();
	write_at(COPY "/file", 50000, 1, 2);
	sh("touch -r " SOURCE "/file " COPY "/file && ln -sfn x " COPY "/link");
	final_round();
}

T(a_hard_link_from_outside_of_the_copy_keeps_its_content)
{
	two_hosts();
	sh("echo old >" SOURCE "/file");
	exact_round();
	sh("cp -al " COPY " b/snapshot && echo new >" SOURCE "/file");
	exact_round();
	sh("grep -q old b/snapshot/file");
}

/* The files keep their ctime. */
T(swapped_directories_arrive)
{
	two_hosts();
	sh(IN_SOURCE "mkdir x y && echo 1 >x/f && echo 2 >y/f && "
		     "touch -r x/f y/f");
	for (int i = 0; i < 3; i++) {
		exact_round();
		EQ(renameat2(AT_FDCWD, SOURCE "/x", AT_FDCWD, SOURCE "/y",
			     RENAME_EXCHANGE),
		   0);
	}
}

T(many_files_take_several_turns)
{
	char path[64];

	two_hosts();
	for (int i = 0; i < (t_is_thorough() ? 20000 : 2500); i++) {
		snprintf(path, sizeof(path), SOURCE "/%d", i);
		write_at(path, 0, i % 7, i);
	}
	exact_round();
	sh(IN_SOURCE "rm ./*7 && for i in $(seq 300); do ln 1 link$i; done");
	final_round();
}

/* A plain frame would take seconds, so load cannot change the choice. */
T(a_slow_link_gets_compressed_data)
{
	struct round r;

	two_hosts();
	sh("yes | head -c 1M >" SOURCE "/text");
	r = good_round((struct round){ .link_bytes_per_s = 32 * KIB });
	OK(r.result.bytes_on_wire < r.result.bytes_differed / 2);
	same_tree(SOURCE, COPY);
}

T(all_processors_get_the_same_hashes)
{
	static uint64_t words[PIECE_LEN_MAX / 8];
	struct piece_secret s;
	uint64_t seed = 1;

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		words[i] = rand_next(&seed);
	memcpy(&s, words + 7, sizeof(s));
	for (size_t len = 0; len <= sizeof(words); len++) {
		XXH128_hash_t want =
			XXH3_128bits_withSecret(words, len, &s, sizeof(s));

		EQ(piece_hash(&s, words, len).low, want.low64);
		EQ(piece_hash(&s, words, len).high, want.high64);
	}
}
