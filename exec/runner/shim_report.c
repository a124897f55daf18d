/* shim_report.c - sends the shim's events to the connected daemons. */
#include <stdio.h>
#include <string.h>

#include "exec/os/fs.h"
#include "exec/os/pass_fd.h"
#include "exec/runner/shim_impl.h"

void
shim_close_conn(struct shim *s, int *fd)
{
	for (int i = 0; i < SHIM_CLIENTS_MAX; i++)
		if (s->clients[i].asked == *fd)
			s->clients[i].asked = -1;
	fs_closep(fd);
}

/* The daemon gets the API socket with each state and keeps the first one. */
static int
send_to(const struct shim *s, int conn, const struct shim_event *v)
{
	return fd_send(conn, v, SHIM_EVENT_HEAD + v->text_len, &s->api_fd,
		       v->type == SHIM_STATE && s->api_fd >= 0);
}

void
shim_send(struct shim *s, const struct shim_event *v)
{
	for (int i = 0; i < SHIM_CONNS_MAX; i++)
		if (s->conns[i] >= 0 && send_to(s, s->conns[i], v) < 0)
			/* the daemon will connect again */
			shim_close_conn(s, &s->conns[i]);
}

static void
state_event(const struct shim *s, struct shim_event *v)
{
	memset(v, 0, SHIM_EVENT_HEAD);
	v->magic = SHIM_MAGIC;
	v->type = SHIM_STATE;
	v->state = s->state;
}

void
shim_report_state(struct shim *s)
{
	static struct shim_event v;
	struct err e;

	/* write the file first: the next daemon must find what was reported */
	if (shim_state_write(s->dir, &s->state, &e) < 0)
		fprintf(stderr, "task %s: %s\n", s->id, e.msg);
	state_event(s, &v);
	shim_send(s, &v);
}

void
shim_report_event(struct shim *s, enum shim_event_type type, uint64_t probe_id,
		  int64_t code)
{
	static struct shim_event v;

	state_event(s, &v);
	v.type = type;
	v.probe_id = probe_id;
	v.probe_code = code;
	shim_send(s, &v);
}

void
shim_greet(const struct shim *s, int conn)
{
	static struct shim_event v;

	state_event(s, &v);
	(void)send_to(s, conn, &v); /* reading finds a closed connection */
}

void
shim_keep_dns(struct shim *s, int fds[2])
{
	for (int i = 0; i < 2; i++) {
		fs_closep(&s->dns_fds[i]);
		s->dns_fds[i] = fs_take(&fds[i]);
	}
}

void
shim_give_dns(const struct shim *s, int conn)
{
	struct shim_event v;

	state_event(s, &v);
	v.type = SHIM_DNS;
	/* Without an answer, the daemon opens new sockets. */
	(void)fd_send(conn, &v, SHIM_EVENT_HEAD, s->dns_fds,
		      s->dns_fds[1] >= 0 ? 2 : 0);
}
