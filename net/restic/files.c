/* files.c - gets the state or an image from the daemon, and gives them back. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/api/state_backup.h"
#include "core/base/base64.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/protocol/system_task.h"
#include "exec/os/fs.h"
#include "net/http/client.h"
#include "net/restic/run.h"

#define LINE_BYTES 6144 /* in base64, that is one part of a log */

struct transfer {
	int fd;
	int code; /* of the last write */
	struct buf answer;
};

const char *
restic_file_name(const struct restic *r)
{
	return r->order.kind == BACKUP_OF_STATE ? "cluster.backup"
						: "image.tar";
}

static int
file_failed(int code, struct err *e)
{
	return err_set(e, code, "cannot use a temporary file on the node: %s",
		       strerror(-code));
}

int
restic_file_new(struct err *e)
{
	char path[] = "/tmp/swarm-XXXXXX";
	int fd = mkostemp(path, O_CLOEXEC);

	if (fd < 0)
		return file_failed(-errno, e);
	(void)unlink(path); /* or else it is removed with the container */
	return fd;
}

static bool
write_piece(void *ctx, const void *p, size_t len)
{
	struct transfer *t = ctx;

	t->code = fs_write_all(t->fd, p, len);
	return t->code == 0;
}

static ssize_t
read_piece(void *ctx, void *p, size_t cap)
{
	ssize_t n = read(((struct transfer *)ctx)->fd, p, cap);

	return n < 0 ? -errno : n;
}

static int
refused(const char *answer, int code, struct err *e)
{
	return err_set(e, code, "the node's daemon answers %.*s",
		       (int)min_u64(strcspn(answer, "\r\n"), ERR_MSG_MAX),
		       answer);
}

static int
ask(struct transfer *t, struct http_exchange x, struct err *e)
{
	struct http_client *c = NULL;
	int status = http_client_new("unix://" SYSTEM_SOCKET, NULL, &c, e);

	x.ctx = t;
	buf_clear(&t->answer);
	if (status == 0)
		status = http_exchange(c, &x, &t->answer, e);
	http_client_free(c);
	if (t->code < 0)
		return file_failed(t->code, e);
	if (status < 0 || status == 200)
		return status < 0 ? status : 0;
	return refused(buf_cstr(&t->answer), status == 404 ? -ENOENT : -EPROTO,
		       e);
}

static int
get_state(struct restic *r, struct transfer *t, struct err *e)
{
	struct backup_data file = { 0 };
	int code = ask(
		t, (struct http_exchange){ "POST", .path = "/backups/create" },
		e);

	if (code == 0)
		code = model_json_read(&backup_data_type, t->answer.p,
				       t->answer.len, &r->arena, &file, e);
	if (code == 0 && !write_piece(t, file.data.p, file.data.len))
		return file_failed(t->code, e);
	return code;
}

/* The image is requested by the digest that its service names, so that it has
 * that digest again after a restore. The archive has the tag, too, unless that
 * was removed. */
static int
get_image(struct restic *r, struct transfer *t, struct err *e)
{
	struct http_exchange x = { "GET", .piece = write_piece };
	const char *tag, *exact;
	struct image_ref ref;
	int code =
		image_ref_parse(str_or(r->order.image, ""), &r->arena, &ref, e);

	if (code < 0)
		return code;
	tag = arena_printf(&r->arena, "%s/%s:%s", ref.domain, ref.path,
			   str_or(ref.tag, "latest"));
	exact = arena_printf(&r->arena, "/images/get?names=%s%s%s", tag,
			     ref.digest != NULL ? "@" : "",
			     str_or(ref.digest, ""));
	x.path = arena_printf(&r->arena, "%s&names=%s", exact, tag);
	code = ask(t, x, e);
	x.path = exact;
	return code == -ENOENT ? ask(t, x, e) : code;
}

int
restic_file_get(struct restic *r, int fd, struct err *e)
{
	struct transfer t = { .fd = fd };
	int code = r->order.kind == BACKUP_OF_STATE ? get_state(r, &t, e)
						    : get_image(r, &t, e);

	buf_fini(&t.answer);
	return code;
}

/* The state is encrypted, so it may appear in a log. */
static int
print_state(struct transfer *t, struct err *e)
{
	char piece[LINE_BYTES];
	ssize_t n;

	while ((n = read_piece(t, piece, sizeof(piece))) > 0) {
		buf_clear(&t->answer);
		base64_put(&t->answer, piece, (size_t)n);
		printf(BACKUP_SAYS_DATA "%s\n", buf_cstr(&t->answer));
	}
	return n < 0 ? file_failed((int)n, e) : 0;
}

/* An error after the answer's head is a line of its body. */
static int
load_image(struct transfer *t, struct err *e)
{
	int code = ask(t,
		       (struct http_exchange){
			       "POST", "/images/load?quiet=1&restored=1",
			       "application/x-tar", .upload = read_piece },
		       e);
	const char *why = strstr(buf_cstr(&t->answer), "\"error\":");

	return code == 0 && why != NULL ? refused(why, -EIO, e) : code;
}

int
restic_file_put(struct restic *r, int fd, struct err *e)
{
	struct transfer t = { .fd = fd };
	int code;

	if (lseek(fd, 0, SEEK_SET) < 0)
		return file_failed(-errno, e);
	code = r->order.kind == BACKUP_OF_STATE ? print_state(&t, e)
						: load_image(&t, e);
	buf_fini(&t.answer);
	return code;
}
