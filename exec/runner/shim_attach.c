/*
 * shim_attach.c - clients that are attached to the container. Each gets a copy
 * of the output, through a socket that keeps the pieces apart, and the
 * descriptor of the input, which it writes to directly. While one does not
 * read, the container's output waits, as with Docker; so a pipe gets all of it.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <termios.h>
#include <unistd.h>

#include "exec/os/fs.h"
#include "exec/os/pass_fd.h"
#include "exec/runner/shim_impl.h"

static void
drop(struct shim_client *c)
{
	fs_closep(&c->out[0]);
	fs_closep(&c->out[1]);
	c->late[0] = c->late[1] = false;
}

/* ---- new clients --------------------------------------------------------- */

/* The input of a terminal is the terminal. */
static int
input_of(const struct shim *s)
{
	return s->tty ? s->streams[0] : s->stdin_fd;
}

void
shim_attach_answer(struct shim *s, int conn, const char *why)
{
	static struct shim_event v;
	int in = why[0] == '\0' ? input_of(s) : -1;

	memset(&v, 0, SHIM_EVENT_HEAD);
	v.magic = SHIM_MAGIC;
	v.type = SHIM_ATTACHED;
	v.state = s->state;
	if (why[0] != '\0')
		v.text_len =
			(uint32_t)snprintf(v.text, sizeof(v.text), "%s", why) +
			1;
	(void)fd_send(conn, &v, SHIM_EVENT_HEAD + v.text_len, &in, in >= 0);
}

/* While the container is being prepared, its input does not exist yet. */
void
shim_attach(struct shim *s, int conn, int *fds)
{
	struct shim_client *c = s->clients;

	while (c < s->clients + SHIM_CLIENTS_MAX && c->out[0] >= 0)
		c++;
	if (c == s->clients + SHIM_CLIENTS_MAX || fds[0] < 0 || fds[1] < 0) {
		shim_attach_answer(s, conn,
				   "other clients are attached already");
		return;
	}
	c->out[0] = fs_take(&fds[0]);
	c->out[1] = fs_take(&fds[1]);
	if (s->state.phase == SHIM_PREPARING)
		c->asked = conn;
	else
		shim_attach_answer(s, conn, "");
}

void
shim_attach_created(struct shim *s)
{
	for (int i = 0; i < SHIM_CLIENTS_MAX; i++) {
		int conn = s->clients[i].asked;

		s->clients[i].asked = -1;
		if (conn >= 0)
			shim_attach_answer(s, conn, "");
	}
}

/* ---- output -------------------------------------------------------------- */

/* Returns false if the client has to read first. */
static bool
pass_on(struct shim_client *c, int stream, const char *p, size_t len)
{
	ssize_t n = send(c->out[stream], p, len, MSG_DONTWAIT | MSG_NOSIGNAL);

	if (n >= 0)
		return true;
	if (errno == EAGAIN || errno == ENOBUFS || errno == EINTR)
		return false;
	drop(c);
	return true;
}

void
shim_attach_note(struct shim *s, const char *p, size_t len)
{
	for (int i = 0; i < SHIM_CLIENTS_MAX && len > 0; i++)
		if (s->clients[i].out[0] >= 0)
			(void)pass_on(&s->clients[i], 1, p, len);
}

bool
shim_attach_put(struct shim *s, int stream, const char *p, size_t len)
{
	bool late = false;

	for (int i = 0; i < SHIM_CLIENTS_MAX; i++) {
		struct shim_client *c = &s->clients[i];

		c->late[stream] = c->out[0] >= 0 && !pass_on(c, stream, p, len);
		late |= c->late[stream];
	}
	return !late;
}

bool
shim_attach_again(struct shim *s, int stream, const char *p, size_t len)
{
	bool late = false;

	for (int i = 0; i < SHIM_CLIENTS_MAX; i++) {
		struct shim_client *c = &s->clients[i];

		c->late[stream] =
			c->late[stream] && !pass_on(c, stream, p, len);
		late |= c->late[stream];
	}
	return !late;
}

void
shim_attach_make_room(struct shim *s)
{
	for (int i = 0; i < SHIM_CLIENTS_MAX; i++)
		for (int k = 0; k < 2 && s->clients[i].out[k] >= 0; k++)
			/* On failure, the client has ten seconds to read. */
			(void)setsockopt(s->clients[i].out[k], SOL_SOCKET,
					 SO_SNDBUFFORCE,
					 &(int){ SHIM_REST_BYTES },
					 sizeof(int));
}

static bool
is_late(const struct shim_client *c)
{
	return c->late[0] || c->late[1];
}

bool
shim_attach_is_late(const struct shim *s)
{
	for (int i = 0; i < SHIM_CLIENTS_MAX; i++)
		if (is_late(&s->clients[i]))
			return true;
	return false;
}

void
shim_attach_drop(struct shim *s, bool only_late)
{
	for (int i = 0; i < SHIM_CLIENTS_MAX; i++)
		if (!only_late || is_late(&s->clients[i]))
			drop(&s->clients[i]);
}

/* ---- the terminal -------------------------------------------------------- */

void
shim_attach_size(struct shim *s, const char *size)
{
	struct winsize w = { 0 };

	if (s->tty && s->streams[0] >= 0 &&
	    sscanf(size, "%hu %hu", &w.ws_row, &w.ws_col) == 2)
		(void)ioctl(s->streams[0], TIOCSWINSZ, &w);
}
