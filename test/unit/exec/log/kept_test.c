/* kept_test.c - the files of logs whose tasks have ended. */
#include "core/model/stack/log_excerpt.h"
#include "exec/log/kept.h"

#include <ev.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/node/node.h"
#include "exec/log/files.h"
#include "exec/log/logs.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "test/t.h"

#define SERVICE_ID "sssssssssssssssssssssssss"

static char root[32];
static struct err e;

static void
begin(void)
{
	snprintf(root, sizeof(root), "/tmp/swarm-kept-XXXXXX");
	OK(mkdtemp(root) != NULL);
}

static struct kept_log
task(int number)
{
	struct kept_log k = { SERVICE_ID, .slot = 1 };

	snprintf(k.task_id, sizeof(k.task_id), "%025d", number);
	return k;
}

static struct log_writer *
open_log(int number, struct log_limits limits)
{
	struct kept_log k = task(number);
	struct log_writer *w;
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/containers/%s", root, k.task_id);
	EQ(fs_mkdirs(path, 0700, &e), 0);
	log_files_path(root, k.task_id, path);
	EQ(log_writer_open(path, &limits, &w, &e), 0);
	return w;
}

/* Each line is its own time. */
static void
write_log(int number, struct log_limits limits, int first, int step, int last)
{
	struct log_writer *w = open_log(number, limits);
	char line[16];

	for (int i = first; i <= last; i += step)
		EQ(log_writer_put(w, "stdout", line,
				  snprintf(line, sizeof(line), "%d\n", i), i),
		   0);
	log_writer_close(w);
}

static void
keep(int number)
{
	struct kept_log k = task(number);

	EQ(kept_add(root, "web", &k, &e), 0);
}

static bool
on_piece(void *ctx, const void *p, size_t len, bool ended)
{
	(void)ended;
	buf_put(ctx, p, len);
	return true;
}

/* Checks that the stream has exactly the lines from first to last. The task
 * with the number 0 is in the tables. */
static void
reads(struct log_options options, int first, int last)
{
	owned(buf_fini) struct buf got = { 0 }, want = { 0 };
	struct kept_log live = task(0);
	const struct log_source source = { live.task_id, .ended = true };
	const struct log_stream_config config = {
		root,
		ev_loop_new(0),
		.raw = true,
		.piece = on_piece,
		.ctx = &got,
		.past = &(struct log_past){ { (const char *[]){ "web" }, 1 },
					    .node_id = "node" },
	};
	struct log_stream *s;

	options.out = true;
	EQ(log_stream_open(&config, &options, &source, 1, &s, &e), 0);
	ev_run(config.loop, 0);
	ev_loop_destroy(config.loop);
	for (int i = first; i <= last; i++)
		buf_printf(&want, "%d\n", i);
	EQ_STR(buf_cstr(&got), buf_cstr(&want));
}

T(kept_logs_and_others_are_read_in_the_order_of_their_lines)
{
	const struct log_limits rotated = { 1000, 100, true };

	begin();
	write_log(1, rotated, 1, 2, 199);
	write_log(2, rotated, 2, 2, 200);
	write_log(0, rotated, 501, 1, 510);
	write_log(3, rotated, 1, 1, 0); /* it said nothing */
	for (int i = 201; i <= 500; i++)
		write_log(i, rotated, i, 1, i);
	for (int i = 1; i <= 500; i++)
		keep(i);
	keep(1); /* again, as after a crash */
	reads((struct log_options){ .tail = -1 }, 1, 510);
	reads((struct log_options){ .tail = -1, .since_ns = 150 }, 150, 510);
	reads((struct log_options){ .tail = -1, .until_ns = 7 }, 1, 7);
	reads((struct log_options){ .tail = 10 }, 491, 510);
	keep(0); /* its container was pruned */
	reads((struct log_options){ .tail = 3 }, 508, 510);
	EQ(fs_remove_tree(root, &e), 0);
}

T(the_end_of_a_log_is_found_across_its_files)
{
	struct kept_log k = task(1);
	struct log_reader *r;
	struct log_line line;
	char path[PATH_MAX];
	uint64_t each;

	begin();
	write_log(1, (struct log_limits){ 1000, 100, false }, 101, 2, 199);
	each = log_files_size(root, k.task_id) / 50;
	log_files_path(root, k.task_id, path);
	for (uint64_t bytes = 0; bytes < 55 * each; bytes += each / 2) {
		uint64_t count = 0;

		EQ(log_reader_open_last(path, bytes, &r, &e), 0);
		while (log_reader_next(r, &line))
			count++;
		EQ(count, min_u64(bytes / each, 50));
		log_reader_close(r);
	}
	OK(log_files_drop_rotated(root, k.task_id) > 2000);
	OK(log_files_size(root, k.task_id) <= 1000);
	EQ(fs_remove_tree(root, &e), 0);
}

T(expired_logs_leave_nothing_behind)
{
	const struct disk_space disk = { 1 << 30, .free_bytes = 1 << 30 };
	int64_t now_s = clock_wall_ns() / NS_PER_S;

	begin();
	write_log(1, (struct log_limits){ 0 }, 1, 1, 3);
	keep(1);
	EQ(kept_expire(root, &disk, now_s + KEPT_LOG_AGE_S - 9), 0);
	reads((struct log_options){ .tail = -1 }, 1, 3);
	OK(kept_expire(root, &disk, now_s + KEPT_LOG_AGE_S + 99) > 0);
	OK(!kept_any(root));
	EQ(fs_remove_tree(root, &e), 0);
}

T(a_check_for_expired_logs_writes_no_access_time)
{
	static const char *const names[] = { "logs", "logs/web" };
	const struct timespec old[2] = { { .tv_sec = 1 }, { .tv_sec = 1 } };
	const struct disk_space disk = { 1 << 30, .free_bytes = 1 << 30 };
	own_fd int dir = -1;
	struct stat st;

	begin();
	write_log(1, (struct log_limits){ 0 }, 1, 1, 3);
	keep(1);
	dir = open(root, O_PATH | O_CLOEXEC);
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		EQ(utimensat(dir, names[i], old, 0), 0);
		EQ(kept_expire(root, &disk, clock_wall_ns() / NS_PER_S), 0);
		EQ(fstatat(dir, names[i], &st, 0), 0);
		EQ(st.st_atim.tv_sec, 1);
	}
	EQ(fs_remove_tree(root, &e), 0);
}

T(last_lines_are_few_short_and_text)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf text = { 0 };
	struct kept_log k = task(1);
	struct log_writer *w;
	struct strings lines;

	begin();
	EQ(log_files_last_lines(root, k.task_id, &a).count, 0);
	write_log(1, (struct log_limits){ 0 }, 1, 1, 20);
	buf_put(&text, "a\0b\r\nx", 6);
	for (int i = 0; i < 200; i++)
		buf_puts(&text, "\xc3\xa4");
	w = open_log(1, (struct log_limits){ 0 });
	EQ(log_writer_put(w, "stderr", text.p, text.len, 21), 0);
	log_writer_close(w);
	lines = log_files_last_lines(root, k.task_id, &a);
	EQ(lines.count, LOG_EXCERPT_ENTRIES);
	EQ_STR(lines.v[0], "13");
	EQ_STR(lines.v[8], "a b");
	EQ(strlen(lines.v[9]), LOG_LAST_LINE_MAX - 1);
	EQ(fs_remove_tree(root, &e), 0);
}

T(a_full_disk_loses_lines_but_damages_none)
{
	static char page[4096];
	char ballast[64], big[6000];
	struct kept_log k = task(0);
	struct log_writer *w;
	int fd;

	t_needs_root();
	begin();
	EQ(mount("none", root, "tmpfs", 0, "size=1m"), 0);
	w = open_log(0, (struct log_limits){ 0 });
	EQ(log_writer_put(w, "stdout", "1\n", 2, 1), 0);
	snprintf(ballast, sizeof(ballast), "%s/ballast", root);
	fd = open(ballast, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	while (write(fd, page, sizeof(page)) > 0)
		;
	close(fd);
	memset(big, 'x', sizeof(big));
	big[sizeof(big) - 1] = '\n';
	OK(log_writer_put(w, "stdout", big, sizeof(big), 1) < 0);
	OK(kept_add(root, "web", &k, &e) < 0 && !kept_any(root));
	unlink(ballast);
	EQ(log_writer_put(w, "stdout", "2\n", 2, 2), 0);
	log_writer_close(w);
	reads((struct log_options){ .tail = -1 }, 1, 2);
	umount2(root, MNT_DETACH);
	rmdir(root);
}
