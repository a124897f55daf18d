/* copy.c - passes the rounds of the copier between two ends; see docker_impl.h.
 */
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <time.h>

#include "core/base/str.h"
#include "exec/os/clock.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/format.h"

#define ROUNDS_MAX 6
#define SHORT_MS 300 /* another round would gain nothing */
#define SHOW_MS 5000

struct relay {
	struct migration *m;
	struct pair *x;
	struct link *ends[2];
	bool is_done[2];
	uint64_t shown_ms;
};

bool
pair_exists(const struct record *r, const char *ours)
{
	for (uint32_t i = 0; i < r->pairs.count; i++)
		if (str_eq(r->pairs.v[i].ours, ours))
			return true;
	return false;
}

const char *
pair_word(const char *name, struct arena *a)
{
	return arena_printf(a, "%s%s", name[0] == '/' ? "" : "volume ",
			    cli_clean(a, name));
}

static void
show(struct relay *r, const struct migration_message *progress, struct arena *a)
{
	if (clock_mono_ms() - r->shown_ms < SHOW_MS)
		return;
	r->shown_ms = clock_mono_ms();
	fprintf(r->m->cli->err, "%s: %s of %s\n", pair_word(r->x->ours, a),
		text_size(a, (int64_t)progress->number),
		text_size(a, (int64_t)progress->total));
}

static int
pass_one(struct relay *r, int from, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct link *other = r->ends[!from];
	struct migration_message got;

	if (migration_read(r->ends[from]->fd, &a, &got, e) < 0)
		return link_failed(r->m, r->ends[from], e);
	if (got.kind == MIGRATION_PROGRESS)
		show(r, &got, &a);
	else if (got.kind != MIGRATION_DATA)
		r->is_done[from] = true;
	else if (migration_write(other->fd, &got, e) < 0 &&
		 (migration_read(other->fd, &a, &got, e) < 0 ||
		  str_empty(got.text))) /* it may have said why it went */
		return link_failed(r->m, other, e);
	else if (!str_empty(got.text))
		from = !from;
	return str_empty(got.text) ? 0
				   : err_set(e, -EREMOTE, "%s: %s",
					     r->ends[from]->whose, got.text);
}

static int
copy_round(struct migration *m, struct pair *x, bool is_final, struct err *e)
{
	const struct migration_message orders[2] = {
		{ .kind = MIGRATION_SEND },
		{ MIGRATION_RECEIVE, .is_final = is_final,
		  .is_file = x->is_file },
	};
	struct relay r = {
		m, x, { &x->from, &x->to }, .shown_ms = clock_mono_ms()
	};
	int code = 0;

	for (int i = 0; code == 0 && i < 2; i++)
		if (migration_write(r.ends[i]->fd, &orders[i], e) < 0)
			code = link_failed(m, r.ends[i], e);
	while (code == 0 && !(r.is_done[0] && r.is_done[1])) {
		struct pollfd fds[2] = { { x->from.fd, POLLIN, 0 },
					 { x->to.fd, POLLIN, 0 } };

		(void)poll(fds, 2, -1); /* revents stay 0 after a signal */
		for (int i = 1; code == 0 && i >= 0; i--)
			if (fds[i].revents != 0)
				code = pass_one(&r, i, e);
	}
	return code < 0 ? err_wrap(e, code, "cannot copy %s",
				   pair_word(x->ours, m->a))
			: 0;
}

static int
copy_all(struct migration *m, bool is_final, struct err *e)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < m->next.pairs.count; i++) {
		struct pair *x = &m->next.pairs.v[i];

		if (x->to.fd > 0 && (is_final || !x->is_file))
			r = copy_round(m, x, is_final, e);
	}
	return r;
}

int
copy_ahead(struct migration *m, struct err *e)
{
	uint64_t last_ms = UINT64_MAX;

	for (unsigned n = 0; n < ROUNDS_MAX; n++) {
		const uint64_t began_ms = clock_mono_ms();
		const int r = copy_all(m, false, e);
		const uint64_t took_ms = clock_mono_ms() - began_ms;

		if (r < 0 || took_ms < SHORT_MS || took_ms > last_ms / 4 * 3)
			return r;
		last_ms = took_ms;
	}
	return 0;
}

int
copy_rest(struct migration *m, struct err *e)
{
	return copy_all(m, true, e);
}

int
copy_commit(struct migration *m, struct err *e)
{
	const time_t now = time(NULL);
	char suffix[32];
	struct tm utc;

	(void)strftime(suffix, sizeof(suffix), ".before-%Y%m%d-%H%M",
		       gmtime_r(&now, &utc));
	for (uint32_t i = 0; i < m->next.pairs.count; i++) {
		struct pair *x = &m->next.pairs.v[i];
		struct migration_message order = { MIGRATION_COMMIT,
						   .text = suffix };
		const int r = x->to.fd > 0 ? link_ask(m, &x->to, &order, e) : 0;
		const char *name = x->to.pid > 0 ? x->theirs : x->ours;

		if (r < 0)
			return err_wrap(e, r, "cannot replace %s",
					pair_word(name, m->a));
		if (order.data.len > 0)
			fprintf(m->cli->err,
				"%s keeps the earlier files of %s as %s%s\n",
				cli_clean(m->a, x->to.whose),
				pair_word(name, m->a),
				name[0] == '/' ? cli_clean(m->a, name)
					       : "_data",
				cli_clean(m->a,
					  arena_strndup(
						  m->a,
						  (const char *)order.data.p,
						  order.data.len)));
		link_close(&x->to);
	}
	return 0;
}

void
copy_close(struct migration *m)
{
	for (uint32_t i = 0; i < m->next.pairs.count; i++) {
		link_close(&m->next.pairs.v[i].from);
		link_close(&m->next.pairs.v[i].to);
	}
}
