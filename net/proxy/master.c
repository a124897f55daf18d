/* master.c - see master.h. No link in the container is followed. */
#include "net/proxy/master.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/proxy/proxy.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/tls/cert.h"
#include "net/tls/pem.h"

#define ANSWER_MAX (32U << 20)
#define ANSWER_S 5
#define RELOAD_MS 60000
#define RELOAD_STEP_MS 10

/* Returns the process's directory in /proc, or -1. The PID may belong to
 * another process by now. */
static int
open_process(const char *task_id, int64_t pid)
{
	owned(buf_fini) struct buf cgroups = { 0 };
	own_fd int process = -1;
	struct err ignored;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%lld", (long long)pid);
	process = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (process < 0 ||
	    fs_read_at(process, "cgroup", FS_FILE_MAX, &cgroups, &ignored) <
		    0 ||
	    strstr(buf_cstr(&cgroups), task_id) == NULL)
		return -1;
	return fs_take(&process);
}

int
master_open(const char *task_id, int64_t pid, struct err *e)
{
	own_fd int process = open_process(task_id, pid);
	const int dir = process < 0 ? -1
				    : openat(process, "root" PROXY_DIR,
					     O_RDONLY | O_DIRECTORY |
						     O_NOFOLLOW | O_CLOEXEC);

	return dir >= 0 ? dir : err_set(e, -ESRCH, "its container has exited");
}

/* The container ends with its first process. */
void
master_kill(const char *task_id, int64_t pid)
{
	own_fd int process = open_process(task_id, pid);

	if (process >= 0)
		(void)syscall(SYS_pidfd_send_signal, process, SIGKILL, NULL, 0);
}

/* A master that is just starting must not find half a file. */
static int
write_file(int dir, const char *name, const char *text, struct err *e)
{
	own_fd int fd = -1;
	int r;

	(void)unlinkat(dir, "new", 0); /* left by a failure, if at all */
	fd = openat(dir, "new", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	r = fd < 0 ? -errno : fs_write_all(fd, text, strlen(text));
	if (r == 0 && renameat(dir, "new", dir, name) < 0)
		r = -errno;
	return r < 0 ? err_set(e, r, "cannot write %s: %s", name, strerror(-r))
		     : 0;
}

/* The certificate names no site, and its issuer is not trusted by anyone. */
static int
write_nameless(int dir, struct err *e)
{
	owned(buf_fini) struct buf root = { 0 }, der = { .secret = true },
				   pem = { .secret = true };
	owned(cert_key_wipe) struct cert_key key;
	const struct cert_site site = { &key, PROXY_CHECK_HOST,
					clock_wall_ns() };
	int r;

	cert_key_make(&key);
	cert_make_site_root(&key, "swarm proxy", (struct strings){ 0 },
			    site.now_ns, &root);
	r = cert_sign_site(&key, buf_cstr(&root), &site, &pem, e);
	cert_key_write(&key, &der);
	pem_put("EC PRIVATE KEY", der.p, der.len, &pem);
	return r ?: write_file(dir, PROXY_NAMELESS, buf_cstr(&pem), e);
}

int
master_write_all(int dir, const struct proxy_table *t,
		 const struct proxy_host *h, struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	const struct kvs files = proxy_files(t, h, &a);
	int r = proxy_takes_nameless(t) ? write_nameless(dir, e) : 0;

	for (uint32_t i = 0; r == 0 && i < t->certs.count; i++)
		r = write_file(dir, t->certs.v[i]->file,
			       proxy_cert_pem(t->certs.v[i], &a), e);
	for (uint32_t i = 0; r == 0 && i < files.count; i++)
		r = write_file(dir, files.v[i].key, files.v[i].value, e);
	return r;
}

void
master_remove_keys(int dir, const struct proxy_table *t)
{
	for (uint32_t i = 0; i < t->certs.count; i++)
		(void)unlinkat(dir, t->certs.v[i]->file,
			       0); /* if it is there */
}

int
master_dial(int dir, const char *name)
{
	const struct timeval limit = { .tv_sec = ANSWER_S };
	own_fd int file = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	own_fd int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_un to = { .sun_family = AF_UNIX };

	snprintf(to.sun_path, sizeof(to.sun_path), "/proc/self/fd/%d", file);
	if (file < 0 || fd < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) <
		    0 ||
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) <
		    0 ||
	    connect(fd, (struct sockaddr *)&to, sizeof(to)) < 0)
		return -1;
	return fs_take(&fd);
}

const char *
master_ask(int dir, struct arena *a, const char *fmt, ...)
{
	owned(buf_fini) struct buf answer = { 0 };
	own_fd int fd = master_dial(dir, PROXY_MASTER);
	struct err ignored;
	const char *line;
	va_list ap;

	va_start(ap, fmt);
	line = arena_printf(a, "%s\n", arena_vprintf(a, fmt, ap));
	va_end(ap);
	if (fd < 0 ||
	    send(fd, line, strlen(line), MSG_NOSIGNAL) !=
		    (ssize_t)strlen(line) ||
	    shutdown(fd, SHUT_WR) < 0 ||
	    fs_read_fd(fd, ANSWER_MAX, &answer, &ignored) < 0)
		return MASTER_SILENT;
	return arena_strdup(a, buf_cstr(&answer));
}

/* Before 2.7, "reload" has no answer, and the socket is closed meanwhile. */
bool
master_reload(int dir, const char *mark)
{
	owned(arena_fini) struct arena a = { 0 };
	uint64_t until_ms = clock_mono_ms() + RELOAD_MS;

	/* Tells the worker that its stop is a reload; see haproxy.cfg. The
	 * command is experimental in 2.6. */
	(void)master_ask(
		dir, &a,
		"experimental-mode on; @1 set var proc.replaced bool(1)");
	(void)master_ask(dir, &a, "reload");
	while (clock_mono_ms() < until_ms) {
		const char *info = master_ask(dir, &a, "@1 show info");

		if (strstr(info, "\nPid: ") != NULL)
			return strstr(info, mark) != NULL;
		if (faccessat(dir, "../proc/1", F_OK, 0) < 0)
			break; /* the container has ended */
		(void)poll(NULL, 0, RELOAD_STEP_MS);
	}
	return false;
}

/* Returns the PIDs of the workers, the current one first. A line of "show proc"
 * begins with a PID and the kind of the process. */
static struct strings
list_workers(int dir, struct arena *a)
{
	const char *at = master_ask(dir, a, "show proc");
	struct strings ret = { 0 };

	while ((at = strchr(at, '\n')) != NULL) {
		size_t len = strspn(++at, "0123456789");

		if (len > 0 &&
		    str_starts(at + len + strspn(at + len, " "), "worker"))
			*array_push(&ret, a) = arena_strndup(a, at, len);
	}
	return ret;
}

bool
master_requests(int dir, struct buf *ret)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct strings workers = list_workers(dir, &a);

	ret->max = ANSWER_MAX;
	for (uint32_t i = 0; !ret->full && i < workers.count; i++) {
		const char *list =
			master_ask(dir, &a, "@!%s show sess", workers.v[i]);

		if (str_eq(list, MASTER_SILENT))
			return false;
		buf_puts(ret, list);
	}
	return workers.count > 0 && !ret->full;
}

/* A line of "show sess" has " be=BACKEND srv=SERVER ". */
static struct strings
backends_with(const char *sessions, const char *server, struct arena *a)
{
	const char *mark = arena_printf(a, " srv=%s ", server);
	struct strings ret = { 0 };

	for (const char *at = sessions; (at = strstr(at, " be=")) != NULL;) {
		const size_t len = strcspn(at += strlen(" be="), " \n;");

		if (str_starts(at + len, mark))
			strings_add(&ret, a, arena_strndup(a, at, len));
	}
	return ret;
}

void
master_cut(int dir, const char *server)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct strings workers = list_workers(dir, &a);

	for (uint32_t i = 0; i < workers.count; i++) {
		const struct strings backends = backends_with(
			master_ask(dir, &a, "@!%s show sess", workers.v[i]),
			server, &a);

		for (uint32_t k = 0; k < backends.count; k++)
			(void)master_ask(dir, &a,
					 "@!%s shutdown sessions server %s/%s",
					 workers.v[i], backends.v[k], server);
	}
}

bool
master_has_stray(int dir)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct strings workers = list_workers(dir, &a);
	size_t accepting = 0;

	for (uint32_t i = 0; workers.count > 1 && i < workers.count; i++)
		accepting += strstr(master_ask(dir, &a, "@!%s show info",
					       workers.v[i]),
				    "\nStopping: 0") != NULL;
	return accepting > 1;
}
