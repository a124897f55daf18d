/* err.h - an error message for a failed operation, without heap memory. */
#ifndef CORE_BASE_ERR_H
#define CORE_BASE_ERR_H

#include "core/base/base.h"

#define ERR_MSG_MAX 480
#define ERR_UNSUPPORTED                                                        \
	2 /* REASON_NOT_SUPPORTED, for code below core/model                   \
	   */

struct err {
	char msg[ERR_MSG_MAX];
	/* An enum reason, for callers that must tell failures apart. err_set()
	 * clears it, and err_wrap() keeps it. */
	int reason;
};

/*
 * Both return code, a negative errno, so that a failure is one line: return
 * err_set(...). err_wrap() turns "inner" into "outer: inner". Messages that are
 * too long are truncated at the end.
 */
int err_set(struct err *e, int code, const char *fmt, ...) printf_like(3, 4);
int err_wrap(struct err *e, int code, const char *fmt, ...) printf_like(3, 4);

#endif
