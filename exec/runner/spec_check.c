/* spec_check.c - see spec_check.h. */
#include "exec/runner/spec_check.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/model/log_limits.h"
#include "exec/os/signals.h"

int
spec_check(const struct task_spec *t, struct err *e)
{
	const struct container_spec *c = t->container;

	if (log_limits_check(t->log_driver, e) < 0)
		return -EINVAL;
	if (c == NULL)
		return 0;
	if (!str_empty(c->stop_signal) && signal_number(c->stop_signal) < 0)
		return err_set(e, -EINVAL,
			       "there is no signal \"%.40s\": signals are "
			       "SIGTERM, SIGINT, SIGQUIT and the like, or "
			       "numbers",
			       c->stop_signal);
	return 0;
}
