/*
 * puller.c - the process that pulls, a child of the loader; see puller.h. The
 * loader may write files but has no network, the child has the network but no
 * files.
 */
#include "exec/image/load/puller.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "exec/archive/digest.h"
#include "exec/image/load/spool.h"
#include "exec/image/name.h"
#include "exec/os/confine.h"
#include "exec/image/index.h"
#include "exec/image/load/loader_impl.h"
#include "exec/archive/tar_split_files.h"
#include "exec/os/fs.h"
#include "exec/os/message.h"

#define PIPE_SIZE (1 << 20)

static void
list_layers(int dir, const struct image_index *index, struct arena *a,
	    struct strings *ret)
{
	ret->v = arena_array(a, index->layers.count, sizeof(*ret->v));
	/* Without its record, a layer is needed again; see loader.c. */
	for (uint32_t i = 0; i < index->layers.count; i++)
		if (tar_split_files_exist(dir, index->layers.v[i].id))
			ret->v[ret->count++] = index->layers.v[i].id;
}

/* A text that cannot be read comes from the registry. */
static void
add_text(int dir, const char *digest, struct arena *a, struct strings *ret)
{
	const char *hex = digest_hex_part(digest);
	owned(buf_fini) struct buf text = { 0 };
	struct err ignored;

	if (hex != NULL &&
	    fs_read_at(dir, arena_printf(a, "blobs/sha256/%s", hex),
		       SPOOL_TEXT_MAX, &text, &ignored) == 0)
		strings_add(ret, a, arena_strdup(a, buf_cstr(&text)));
}

/* Finds the texts of the image that has the order's name on this host. */
static void
list_known(int dir, const struct image_index *index, struct arena *a,
	   struct pull_order *o)
{
	struct image_ref ref;
	struct err ignored;
	const char *name;

	if (image_ref_parse(str_or(o->image, ""), a, &ref, &ignored) < 0)
		return;
	name = ref.digest != NULL ? name_digested(&ref, ref.digest, a)
				  : name_tagged(&ref, a);
	for (uint32_t i = 0; i < index->images.count; i++) {
		const struct image_record *r = &index->images.v[i];

		if (!strings_has(&r->tags, name) &&
		    !strings_has(&r->meant, name) &&
		    !strings_has(&r->digests, name))
			continue;
		add_text(dir, r->id, a, &o->known);
		add_text(dir, r->manifest_digest, a, &o->known);
		for (uint32_t k = 0; k < r->digests.count; k++)
			add_text(dir,
				 str_or(strchr(r->digests.v[k], '@'), "@") + 1,
				 a, &o->known);
	}
}

/* The data that is read before the process is confined. It is freed when the
 * process ends. */
struct prepared {
	void *source;
	struct arena a;
	struct strings have; /* the layers on this host */
};

static int
prepare(const struct puller *s, int dir, struct prepared *ret, struct err *e)
{
	own_fd int nowhere = -1;
	struct image_index index;
	struct pull_order order;
	int r = message_receive(MESSAGE_FD, &pull_order_type, &ret->a, &order,
				e);

	if (r == 0)
		r = index_read(dir, &ret->a, &index, e);
	if (r == 0) {
		list_layers(dir, &index, &ret->a, &ret->have);
		list_known(dir, &index, &ret->a, &order);
		r = s->open(&order, MESSAGE_FD, &ret->source, e);
	}
	if (r == 0)
		r = confine_open_nowhere(dir, "tmp", &nowhere, e);
	(void)close(dir);
	return r < 0 ? r : confine_source(nowhere, e);
}

static int
pull(const struct puller *s, int dir, const int out_fds[PULLER_PIPES],
     struct err *e)
{
	struct prepared p = { 0 };
	int r = prepare(s, dir, &p, e);

	return r < 0 ? r : s->write(p.source, &p.have, out_fds, MESSAGE_FD, e);
}

/* Returns dockerd's HTTP status for this error. */
static unsigned
status_of(int code)
{
	switch (code) {
	case -EINVAL:
		return 400;
	case -EACCES:
		return 401;
	case -ENOENT:
		return 404;
	default: /* errno values, not one of our enums */
		return 500;
	}
}

void
puller_report_failure(unsigned status, const struct err *e)
{
	const struct image_report r = { .news = NEWS_FAILED,
					.text = e->msg,
					.status = status };

	(void)message_send(MESSAGE_FD, &image_report_type, &r);
}

int
puller_query(const struct puller *s, int dir)
{
	owned(buf_fini) struct buf answer = { 0 };
	struct prepared p = { 0 };
	struct err e = { 0 };
	int r = prepare(s, dir, &p, &e);

	if (r == 0)
		r = s->ask(p.source, &answer, &e);
	if (r == 0)
		return message_send(
			MESSAGE_FD, &image_report_type,
			&(struct image_report){ .news = NEWS_ANSWER,
						.text = buf_cstr(&answer) });
	puller_report_failure(status_of(r), &e);
	return r;
}

static void
run_child(const struct puller *s, int dir, const int out_fds[PULLER_PIPES])
{
	struct err e = { 0 };
	int r;

	/* The loader's end also closes the pipe, but a silent registry would
	 * hide that for a while. */
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	r = pull(s, dir, out_fds, &e);
	if (r < 0 && r != -ECANCELED)
		puller_report_failure(r == -ENOENT || r == -EACCES ? 404 : 500,
				      &e);
	/* Closes the pipes last: the loader then finds the archives truncated.
	 */
	_exit(r == 0 ? 0 : r == -ECANCELED ? 2 : 1);
}

static void
close_all(const int fds[PULLER_PIPES])
{
	for (int i = 0; i < PULLER_PIPES; i++)
		if (fds[i] >= 0)
			(void)close(fds[i]);
}

static int
open_pipes(int ret_in[PULLER_PIPES], int ret_out[PULLER_PIPES], struct err *e)
{
	for (int i = 0; i < PULLER_PIPES; i++)
		ret_in[i] = ret_out[i] = -1;
	for (int i = 0; i < PULLER_PIPES; i++) {
		int fds[2];

		if (pipe2(fds, O_CLOEXEC) < 0)
			return err_set(e, -errno, "cannot make a pipe: %s",
				       strerror(errno));
		ret_in[i] = fds[0];
		ret_out[i] = fds[1];
		/* Larger ones save switches between the processes, but are not
		 * needed. */
		(void)fcntl(fds[0], F_SETPIPE_SZ, PIPE_SIZE);
	}
	return 0;
}

int
puller_start(const struct puller *s, int dir, pid_t *ret_pid,
	     int ret_fds[PULLER_PIPES], struct err *e)
{
	int in[PULLER_PIPES], out[PULLER_PIPES];
	int r = open_pipes(in, out, e);
	pid_t pid = r < 0 ? -1 : fork();

	if (pid == 0) {
		close_all(in);
		run_child(s, dir, out);
	}
	if (r == 0 && pid < 0)
		r = err_set(e, -errno, "cannot start a process: %s",
			    strerror(errno));
	close_all(out);
	if (r < 0) {
		close_all(in);
		return r;
	}
	*ret_pid = pid;
	memcpy(ret_fds, in, sizeof(in));
	return 0;
}

bool
puller_failed(pid_t pid, struct err *e)
{
	int status;

	while (waitpid(pid, &status, 0) < 0)
		if (errno != EINTR)
			return false;
	if (WIFSIGNALED(status))
		(void)err_set(e, -EIO,
			      "the process that pulls was killed by "
			      "signal %d",
			      WTERMSIG(status));
	return WIFEXITED(status) && WEXITSTATUS(status) == 1;
}
