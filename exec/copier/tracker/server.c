/* server.c - the tracker's process: its clients, and when it exits. See
 * tracker.h. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/copier/tracker/recorder.h"
#include "exec/copier/tracker/verdict.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/pass_fd.h"

#define CLIENTS_MAX 128
#define CLIENT_S 2 /* for the rest of a question, or to take an answer */
/* Without clients. A tracker that refuses also exits then, so the next one
 * repeats the self-test. */
#define IDLE_MS (UINT64_C(15) * 60 * 1000)
#define STAY_MS_MAX (UINT64_C(48) * 3600 * 1000)

/* The places of the descriptors for poll(). */
enum { SIGNALS, REMOVALS, LISTENER, FIRST_CLIENT };

struct server {
	const struct tracker_config *config;
	struct pollfd fds[FIRST_CLIENT + CLIENTS_MAX];
	int dirs[FIRST_CLIENT + CLIENTS_MAX]; /* of the clients */
	size_t count;
	dev_t device;		   /* 0: no client has come yet */
	struct recorder *recorder; /* NULL: see refusal */
	struct err refusal;
	struct tracker_verdict verdict;
	struct tracker_client reply;
	int busy; /* its directory, which is locked unless it waits for clients
		   */
	uint64_t until_ms;
	bool must_exit;
};

static void
refuse_after_miss(struct server *s)
{
	recorder_free(s->recorder);
	s->recorder = NULL;
	err_set(&s->refusal, -EIO, "it has missed a write on this kernel");
}

/* A file system can change without events while it is not mounted. inotify
 * reports an unmount without preventing it. */
static void
start(struct server *s, int dir, dev_t device)
{
	char path[32];

	s->device = device;
	s->verdict = verdict_read(dir);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", dir);
	if (s->verdict.missed[0] != '\0')
		refuse_after_miss(s);
	else if (inotify_add_watch(s->fds[REMOVALS].fd, path, IN_DELETE_SELF) <
		 0)
		err_set(&s->refusal, -errno, "cannot use inotify: %s",
			strerror(errno));
	else
		s->recorder = recorder_new(s->config, dir, &s->refusal);
}

/* ---- questions ----------------------------------------------------------- */

static void
take_verdict(struct server *s, int dir, const struct tracker_question *q)
{
	if (s->verdict.missed[0] != '\0')
		return;
	s->verdict.is_trusted = q->verb == TRACKER_PASSED;
	if (!s->verdict.is_trusted)
		snprintf(s->verdict.missed, sizeof(s->verdict.missed), "%.*s",
			 (int)sizeof(q->text) - 1,
			 q->text[0] != '\0' ? q->text : "?");
	verdict_write(dir, &s->verdict);
	if (!s->verdict.is_trusted)
		refuse_after_miss(s);
}

static void
answer(struct server *s, int dir, const struct tracker_question *q)
{
	struct tracker_answer *a = &s->reply.answer;

	*a = (struct tracker_answer){ 0 };
	buf_clear(&s->reply.bits);
	if (q->verb == TRACKER_PASSED || q->verb == TRACKER_MISSED)
		take_verdict(s, dir, q);
	if (s->recorder == NULL) {
		snprintf(a->refusal, sizeof(a->refusal), "%.*s",
			 (int)sizeof(a->refusal) - 1, s->refusal.msg);
		return;
	}
	if (q->verb == TRACKER_RANGES)
		recorder_answer(s->recorder, dir, q, &s->reply);
	else
		a->session = recorder_check(s->recorder);
	a->is_trusted = s->verdict.is_trusted;
	s->must_exit |= a->session == 0;
	if (q->stay_ms > 0)
		s->until_ms = max_u64(s->until_ms,
				      clock_mono_ms() + IDLE_MS +
					      min_u64(q->stay_ms, STAY_MS_MAX));
}

static bool
send_all(int fd, const void *p, size_t len)
{
	return len == 0 || send(fd, p, len, MSG_NOSIGNAL) == (ssize_t)len;
}

/* Returns false if the client is to be dropped. */
static bool
serve(struct server *s, int fd, int dir)
{
	struct tracker_question q = { .version = TRACKER_VERSION };
	const ssize_t n = recv(fd, &q, sizeof(q), MSG_WAITALL);

	s->must_exit |= q.version != TRACKER_VERSION;
	if (n != sizeof(q) || s->must_exit || q.size > INT64_MAX)
		return false;
	answer(s, dir, &q);
	return !s->must_exit &&
	       send_all(fd, &s->reply.answer, sizeof(s->reply.answer)) &&
	       send_all(fd, s->reply.bits.p, s->reply.bits.len);
}

/* ---- clients ------------------------------------------------------------- */

static bool
limit_waits(int fd)
{
	const struct timeval limit = { .tv_sec = CLIENT_S };

	return setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) ==
		       0 &&
	       setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) ==
		       0;
}

static void
add_client(struct server *s, int *fd, int *dir)
{
	struct stat st;

	if (!limit_waits(*fd) || fstat(*dir, &st) < 0 ||
	    s->count == ARRAY_LEN(s->fds))
		return;
	if (s->device == 0)
		start(s, *dir, st.st_dev);
	s->must_exit |= st.st_dev != s->device;
	s->fds[s->count] = (struct pollfd){ fs_take(fd), POLLIN, 0 };
	s->dirs[s->count++] = fs_take(dir);
}

static void
accept_client(struct server *s)
{
	own_fd int link =
		accept4(s->fds[LISTENER].fd, NULL, NULL, SOCK_CLOEXEC);
	int fds[2] = { -1, -1 };
	size_t count = 0;
	char byte;

	if (link >= 0 && limit_waits(link) &&
	    fd_receive(link, &byte, 1, fds, 2, &count) > 0 && count == 2)
		add_client(s, &fds[0], &fds[1]);
	fs_closep(&fds[0]);
	fs_closep(&fds[1]);
}

static void
drop_client(struct server *s, size_t i)
{
	fs_closep(&s->fds[i].fd);
	fs_closep(&s->dirs[i]);
	s->fds[i] = s->fds[--s->count];
	s->dirs[i] = s->dirs[s->count];
}

static void
turn(struct server *s)
{
	const uint64_t now_ms = clock_mono_ms();
	const bool is_in_use = s->count > FIRST_CLIENT && s->recorder != NULL;
	const int wait_ms = (int)(s->until_ms - min_u64(s->until_ms, now_ms));
	const int ready = poll(s->fds, s->count, is_in_use ? -1 : wait_ms);

	if (ready < 0)
		return;
	(void)flock(s->busy, LOCK_EX); /* see tracker_attach() */
	s->must_exit = (wait_ms == 0 && !is_in_use) ||
		       s->fds[SIGNALS].revents != 0 ||
		       s->fds[REMOVALS].revents != 0;
	for (size_t i = s->count; !s->must_exit && i-- > FIRST_CLIENT;)
		if (s->fds[i].revents != 0 &&
		    !serve(s, s->fds[i].fd, s->dirs[i]))
			drop_client(s, i);
	if (!s->must_exit && s->fds[LISTENER].revents != 0)
		accept_client(s);
	(void)flock(s->busy, LOCK_UN);
}

static int
open_signals(void)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGHUP);
	(void)sigprocmask(SIG_BLOCK, &set, NULL); /* cannot fail */
	return signalfd(-1, &set, SFD_CLOEXEC);
}

void
tracker_run(const struct tracker_config *config)
{
	own_fd int signals = open_signals();
	own_fd int removals = inotify_init1(IN_CLOEXEC);
	own_fd int busy =
		open(config->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct server s = { config,
			    { [SIGNALS] = { signals, POLLIN, 0 },
			      [REMOVALS] = { removals, POLLIN, 0 },
			      [LISTENER] = { config->listener, POLLIN, 0 } },
			    .count = FIRST_CLIENT,
			    .busy = busy,
			    .until_ms = clock_mono_ms() + IDLE_MS };

	s.must_exit = signals < 0 ||
		      inotify_add_watch(removals, config->path, IN_DELETE) < 0;
	while (!s.must_exit)
		turn(&s);
	while (s.count > FIRST_CLIENT)
		drop_client(&s, FIRST_CLIENT);
	recorder_free(s.recorder);
	buf_fini(&s.reply.bits);
}
