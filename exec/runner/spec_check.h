/* spec_check.h - checks a task specification before it reaches a host. */
#ifndef EXEC_RUNNER_SPEC_CHECK_H
#define EXEC_RUNNER_SPEC_CHECK_H

#include "core/model/objects.h"

/* Checks the stop signal and the log options. Fails with -EINVAL. Does not
 * check the capabilities: another host's kernel may have more than this one. */
int spec_check(const struct task_spec *t, struct err *e);

#endif
