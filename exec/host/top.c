/* top.c - lists the processes of a container as "ps -ef" does; see
 * cgroup_read.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/host/cgroup_read.h"
#include "exec/os/fs.h"
#include "exec/os/clock.h"

#define TEXT_MAX 65536
#define PASSWD_MAX (2U << 20)

static void
read_proc(const char *pid, const char *name, struct buf *ret)
{
	char path[64];
	struct err e;

	buf_clear(ret);
	(void)snprintf(path, sizeof(path), "/proc/%.20s/%s", pid, name);
	(void)fs_read(path, TEXT_MAX, ret, &e);
}

/* Writes the host's name of a user, or the number. */
static void
put_user(struct json *w, struct buf *passwd, unsigned uid)
{
	char wanted[24], name[64];
	const char *at = buf_cstr(passwd);

	(void)snprintf(wanted, sizeof(wanted), ":%u:", uid);
	for (; at != NULL && *at != '\0'; at = strchr(at, '\n')) {
		const char *colon, *second;

		at += *at == '\n';
		colon = strchr(at, ':');
		second = colon != NULL ? strchr(colon + 1, ':') : NULL;
		if (second == NULL)
			break;
		if (!str_starts(second, wanted))
			continue;
		(void)snprintf(name, sizeof(name), "%.*s", (int)(colon - at),
			       at);
		json_str(w, name);
		return;
	}
	(void)snprintf(name, sizeof(name), "%u", uid);
	json_str(w, name);
}

/* The fields of /proc/PID/stat after the name, which may have blanks and
 * brackets; [0] is the third. */
#define STAT_PARENT 1
#define STAT_TTY 4
#define STAT_USER 11
#define STAT_KERNEL 12
#define STAT_START 19
#define STAT_FIELDS 20

static bool
read_stat(const char *pid, long long ret[STAT_FIELDS])
{
	owned(buf_fini) struct buf text = { 0 };
	const char *at;

	read_proc(pid, "stat", &text);
	at = strrchr(buf_cstr(&text), ')');
	if (at == NULL || strlen(at) < 4)
		return false;
	at += 3; /* the state is a letter */
	ret[0] = 0;
	for (int i = 1; i < STAT_FIELDS; i++) {
		char *end;

		ret[i] = strtoll(at, &end, 10);
		at = end;
	}
	return true;
}

static void
put_start(struct json *w, long long ticks)
{
	time_t now = clock_wall_ns() / NS_PER_S;
	time_t at = now - (time_t)(clock_mono_ms() / 1000) +
		    ticks / sysconf(_SC_CLK_TCK);
	struct tm tm;
	char text[16];

	(void)localtime_r(&at, &tm);
	(void)strftime(text, sizeof(text), now - at < 86400 ? "%H:%M" : "%b%d",
		       &tm);
	json_str(w, text);
}

static void
put_time(struct json *w, long long ticks)
{
	long long s = ticks / sysconf(_SC_CLK_TCK);
	char text[32];

	(void)snprintf(text, sizeof(text), "%02lld:%02lld:%02lld", s / 3600,
		       s / 60 % 60, s % 60);
	json_str(w, text);
}

/* Arguments end with NUL; a process without any is a thread of the kernel. */
static void
put_command(struct json *w, const char *pid)
{
	owned(buf_fini) struct buf text = { 0 };

	read_proc(pid, "cmdline", &text);
	while (text.len > 0 && text.p[text.len - 1] == '\0')
		text.len--;
	for (size_t i = 0; i < text.len; i++)
		if (text.p[i] == '\0')
			text.p[i] = ' ';
	if (text.len == 0)
		read_proc(pid, "comm", &text);
	json_str(w, buf_cstr(&text));
}

static void
put_process(struct json *w, struct buf *passwd, const char *pid)
{
	long long v[STAT_FIELDS];
	char path[64], text[24];
	struct stat st;

	(void)snprintf(path, sizeof(path), "/proc/%.20s", pid);
	if (stat(path, &st) < 0 || !read_stat(pid, v))
		return; /* it has just ended */
	json_open(w, '[');
	put_user(w, passwd, st.st_uid);
	json_str(w, pid);
	(void)snprintf(text, sizeof(text), "%lld", v[STAT_PARENT]);
	json_str(w, text);
	json_str(w, "0");
	put_start(w, v[STAT_START]);
	if (v[STAT_TTY] == 0)
		(void)snprintf(text, sizeof(text), "?");
	else
		(void)snprintf(text, sizeof(text), "pts/%lld",
			       v[STAT_TTY] & 0xff);
	json_str(w, text);
	put_time(w, v[STAT_USER] + v[STAT_KERNEL]);
	put_command(w, pid);
	json_close(w, ']');
}

void
top_put(const char *task_dir, struct json *w)
{
	static const char *const titles[] = { "UID",   "PID", "PPID", "C",
					      "STIME", "TTY", "TIME", "CMD" };
	static const struct cgroup_file procs = { "cgroup.procs", "pids",
						  "cgroup.procs" };
	owned(buf_fini) struct buf pids = { 0 };
	owned(buf_fini) struct buf passwd = { 0 };
	struct err e;
	char *at;

	(void)fs_read("/etc/passwd", PASSWD_MAX, &passwd, &e);
	(void)cgroup_read(task_dir, &procs, &pids);
	json_open(w, '{');
	json_put_open(w, "Titles", '[');
	for (size_t i = 0; i < ARRAY_LEN(titles); i++)
		json_str(w, titles[i]);
	json_close(w, ']');
	json_put_open(w, "Processes", '[');
	at = (char *)(uintptr_t)buf_cstr(&pids);
	while (*at != '\0') {
		char *end = at + strspn(at, "0123456789");
		bool last = *end == '\0';

		*end = '\0';
		if (end > at)
			put_process(w, &passwd, at);
		at = last ? end : end + 1;
	}
	json_close(w, ']');
	json_close(w, '}');
}
