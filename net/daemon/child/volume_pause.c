/* volume_pause.c - freezes the writers of a sender's volumes. The daemon
 * selects the writers, and the sender then talks to their shims (SHIM_HOLD). */
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/reason/reason.h"
#include "core/protocol/volume/protection.h"
#include "exec/os/child.h"
#include "exec/os/clock.h"
#include "exec/os/message.h"
#include "exec/runner/shim_proto.h"
#include "net/daemon/child/volume_link.h"

#define ANSWER_MS 1000 /* for a shim, after the pause is over */
#define LOOK_MS 200    /* between two questions for the writers */

static int
broken(struct err *e)
{
	return err_because(e, REASON_PAUSE_BROKEN,
			   err_set(e, -EAGAIN, VOLUME_PAUSE_BROKEN));
}

static int
ask_daemon(struct pausing *p, uint64_t needs_ms, struct volume_pause *ret,
	   struct err *e)
{
	const struct volume_result q = { RESULT_PAUSE, .report = p->names,
					 .pause_ms = needs_ms };

	if (message_send(MESSAGE_FD, &volume_result_type, &q) < 0 ||
	    message_receive(MESSAGE_FD, &volume_pause_type, &p->arena, ret, e) <
		    0)
		return err_set(e, -EAGAIN, "the daemon has ended");
	return str_empty(ret->err)
		       ? 0
		       : err_because(e, (enum reason)ret->reason,
				     err_set(e, -EAGAIN, "%s", ret->err));
}

static int
expired(const struct pausing *p, enum shim_hold_word wanted, struct err *e)
{
	char limit[TIME_TEXT_MAX];

	duration_format((int64_t)p->pause.limit_ms * NS_PER_MS, limit);
	if (wanted == HOLD_HALTED)
		return err_because(
			e, REASON_PAUSE_TOO_SHORT,
			err_set(e, -ETIMEDOUT,
				"the kernel did not pause the tasks within %s, "
				"perhaps because they wait for a slow disk: "
				"raise the label " LABEL_MAX_PAUSE,
				limit));
	return err_because(
		e, REASON_PAUSE_TOO_SHORT,
		err_set(e, -ETIMEDOUT, VOLUME_PAUSE_TOO_SHORT, limit, ""));
}

static int
check_writers(struct pausing *p, struct err *e)
{
	struct volume_pause now = { 0 };
	const int r = ask_daemon(p, 0, &now, e);

	return r == 0 && now.hash != p->pause.hash ? broken(e) : r;
}

/* The other writers are frozen meanwhile, so it must not wait for a shim that
 * has ended without a word. */
static int
hear_one(struct pausing *p, enum shim_hold_word wanted, struct err *e)
{
	const uint64_t until_ms =
		max_u64(p->until_ms, clock_mono_ms()) + ANSWER_MS;
	struct pollfd f = { CHILD_EXTRA, POLLIN, 0 };
	char word = HOLD_BROKEN;

	while (poll(&f, 1, LOOK_MS) != 1) {
		const int r = clock_mono_ms() >= until_ms
				      ? expired(p, wanted, e)
				      : check_writers(p, e);

		if (r < 0)
			return r;
	}
	if (read(f.fd, &word, 1) == 1 && word == HOLD_EXPIRED)
		return expired(p, wanted, e);
	return word == (char)wanted ? 0 : broken(e);
}

static int
hear_all(struct pausing *p, enum shim_hold_word wanted, struct err *e)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < p->pause.tasks.count; i++)
		r = hear_one(p, wanted, e);
	return r;
}

int
volume_pause(void *pausing, uint64_t needs_ms, uint64_t *ret_until_ms,
	     struct err *e)
{
	struct pausing *p = pausing;
	int r = ask_daemon(p, needs_ms, &p->pause, e);

	p->until_ms = p->pause.tasks.count > 0
			      ? clock_mono_ms() + p->pause.limit_ms
			      : UINT64_MAX;
	*ret_until_ms = p->until_ms;
	if (r == 0)
		r = hear_all(p, HOLD_HALTED, e);
	if (r < 0)
		(void)shutdown(CHILD_EXTRA, SHUT_WR);
	return r;
}

int
volume_resume(void *pausing, struct err *e)
{
	struct pausing *p = pausing;

	(void)shutdown(CHILD_EXTRA, SHUT_WR); /* else the pause expires */
	if (clock_mono_ms() > p->until_ms)
		return expired(p, HOLD_KEPT, e);
	return hear_all(p, HOLD_KEPT, e) ?: check_writers(p, e);
}
