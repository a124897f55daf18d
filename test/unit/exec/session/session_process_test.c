/* session_process_test.c - how a command differs from the container's health
 * checks. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/session/session_impl.h"
#include "test/t.h"

#define PROBE                                                                  \
	"{\"terminal\":false,\"user\":{\"uid\":0,\"gid\":0},\"env\":"          \
	"[\"A=1\",\"HOME=/root\"],\"cwd\":\"/srv\",\"capabilities\":"          \
	"{\"bounding\":[\"CAP_KILL\"],\"effective\":[\"CAP_KILL\"],"           \
	"\"permitted\":[\"CAP_KILL\"]},\"args\":"

static void
write_file(const char *dir, const char *name, const char *text)
{
	char path[80];
	struct err e;

	snprintf(path, sizeof(path), "%s/etc/%s", dir, name);
	EQ(fs_write(path, text, strlen(text), 0644, &e), 0);
}

static const char *words[] = { "ls", "-l" };

T(a_command_is_the_containers_process_with_changes)
{
	static const char *more[] = { "A=2", "B=3" };
	static const struct {
		const char *name;
		struct exec_config c;
		const char *has[4];
		const char *missing;
	} rows[] = {
		{ "as it is",
		  { 0 },
		  { "\"args\":[\"ls\",\"-l\"]", "\"cwd\":\"/srv\"",
		    "\"env\":[\"A=1\",\"HOME=/root\"]", "\"terminal\":false" },
		  "TERM" },
		{ "a terminal",
		  { .tty = true },
		  { "\"terminal\":true", "\"TERM=xterm\"" },
		  "\"terminal\":false" },
		{ "more",
		  { .env = { more, 2 }, .working_dir = "/tmp" },
		  { "\"env\":[\"A=2\",\"HOME=/root\",\"B=3\"]",
		    "\"cwd\":\"/tmp\"" },
		  "A=1" },
		{ "another user",
		  { .user = "ann" },
		  { "\"uid\":7,\"gid\":8", "[8,12]", "HOME=/home/ann",
		    "{\"bounding\":[\"CAP_KILL\"]}" },
		  "effective" },
		{ "privileged",
		  { .privileged = true },
		  { "CAP_SYS_ADMIN" },
		  "apparmor" },
	};
	char dir[] = "/tmp/inside-test-XXXXXX", etc[40];
	struct exec_container in = { PROBE,
				     -1,
				     { (const char *[]){ "12" }, 1 } };
	own_fd int root_fd = -1;
	struct err e;

	OK(mkdtemp(dir) != NULL);
	snprintf(etc, sizeof(etc), "%s/etc", dir);
	EQ(fs_mkdirs(etc, 0755, &e), 0);
	write_file(dir, "passwd",
		   "root:x:0:0::/root:/bin/sh\nann:x:7:8::/home/ann:/bin/sh\n");
	write_file(dir, "group", "root:x:0:\n");
	in.root_fd = root_fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct exec_config c = rows[i].c;
		struct buf out = { 0 };

		/* It gets only the capabilities that this process may have. */
		if (c.privileged && !t_is_root())
			continue;
		T_ROW(rows[i].name);
		c.cmd = (struct strings){ words, ARRAY_LEN(words) };
		EQ(exec_session_process(&in, &c, &out, &e), 0);
		for (int k = 0; k < 4 && rows[i].has[k] != NULL; k++)
			OK(strstr(buf_cstr(&out), rows[i].has[k]) != NULL);
		OK(strstr(buf_cstr(&out), rows[i].missing) == NULL);
		buf_fini(&out);
	}
	EQ(exec_session_process(&in, &(struct exec_config){ .user = "bob" },
				&(struct buf){ 0 }, &e),
	   -EINVAL);
	EQ(fs_remove_tree(dir, &e), 0);
}
