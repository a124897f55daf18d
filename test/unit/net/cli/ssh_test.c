/* ssh_test.c - addresses, and the messages when a program called ssh
 * fails. test_remote_api.py has a real one. */
#include "net/cli/ssh.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "test/t.h"

T(an_address_has_the_parts_that_ssh_takes)
{
	static const struct {
		const char *text, *user, *host, *port, *path;
	} rows[] = {
		{ "ssh://box", NULL, "box", NULL, NULL },
		{ "ssh://box/", NULL, "box", NULL, NULL },
		{ "ssh://ann@box.example:2222", "ann", "box.example", "2222",
		  NULL },
		{ "ssh://box/run/x.sock", NULL, "box", NULL, "/run/x.sock" },
		{ "ssh://a@[fe80::1%eth0]:22/s", "a", "fe80::1%eth0", "22",
		  "/s" },
		{ "ssh://a@b@box", "a@b", "box", NULL, NULL },
	};
	static const char *const refused[] = {
		"ssh://",	   "ssh:///run/x",    "ssh://-oProxyCommand=x",
		"ssh://-x@box",	   "ssh://@box",      "ssh://a:secret@box",
		"ssh://box:",	   "ssh://box:0",     "ssh://box:65536",
		"ssh://box:ssh",   "ssh://box/a b",   "ssh://box/$(x)",
		"ssh://box/a;b",   "ssh://box/a'b",   "ssh://b\nox",
		"ssh://[::1]x:22", "ssh://box:22:23",
	};
	struct ssh_address to;
	struct arena a;
	struct err e;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].text);
		EQ(ssh_address_read(rows[i].text, &a, &to, &e), 0);
		OK(str_eq(to.user, rows[i].user));
		EQ_STR(to.host, rows[i].host);
		OK(str_eq(to.port, rows[i].port));
		OK(str_eq(to.path, rows[i].path));
	}
	for (size_t i = 0; i < ARRAY_LEN(refused); i++) {
		T_ROW(refused[i]);
		EQ(ssh_address_read(refused[i], &a, &to, &e), -EINVAL);
	}
	arena_fini(&a);
}

T(users_learn_why_there_is_no_connection)
{
	static const struct {
		const char *script, *why;
	} rows[] = {
		{ "echo Warning >&2; echo Permission denied. >&2; exit 255",
		  "Cannot connect to ssh://box; ssh reports: Permission "
		  "denied." },
		{ "echo ssh: connect to host box: Timeout >&2; exit 255",
		  "Cannot connect to ssh://box; ssh reports: connect to host "
		  "box: Timeout." },
		{ "exit 255", "Cannot connect to ssh://box; ssh reports: the "
			      "connection ended." },
		{ "echo sh: swarm: not found >&2; exit 127",
		  "\"swarm\" was not found on box: install it there, in the "
		  "PATH of non-interactive ssh commands." },
		{ "printf 'No daemon.\\r\\n\\n' >&2; exit 1",
		  "On box: No daemon." },
		{ "echo Welcome; echo to box; cat",
		  "box printed \"Welcome\" before swarm's response: shell "
		  "startup files must not print anything in non-interactive "
		  "ssh sessions." },
		{ NULL, "Cannot start ssh: the program "
			"ssh is not installed here." },
	};
	char dir[] = "/tmp/ssh-XXXXXX", path[64], *before = getenv("PATH");
	struct err e;

	if (T_THREADS_SANITIZED)
		T_SKIP("no-sanitizer",
		       "ThreadSanitizer turns vfork(2) into fork(2)");
	OK(mkdtemp(dir) != NULL);
	snprintf(path, sizeof(path), "%s/ssh", dir);
	before = before != NULL ? strdup(before) : NULL;
	OK(setenv("PATH", dir, 1) == 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		FILE *f = rows[i].script != NULL ? fopen(path, "w") : NULL;

		T_ROW(rows[i].why);
		if (f != NULL)
			fprintf(f, "#!/bin/sh\nPATH=/bin:/usr/bin\n%s\n",
				rows[i].script);
		OK(f == NULL ? unlink(path) == 0
			     : fclose(f) == 0 && chmod(path, 0755) == 0);
		OK(ssh_connect("ssh://box", &e) < 0);
		EQ_STR(e.msg, rows[i].why);
	}
	OK(before == NULL || setenv("PATH", before, 1) == 0);
	free(before);
	OK(rmdir(dir) == 0);
}
