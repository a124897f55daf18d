/* log_details.h - the details of a log line: "k=v,k=v", URL-encoded. */
#ifndef NET_CLI_SERVICE_LOG_DETAILS_H
#define NET_CLI_SERVICE_LOG_DETAILS_H

#include "core/base/buf.h"

struct details {
	const char *node_id, *service_id, *task_id;
	const char *slot; /* LOG_DETAIL_SLOT; or NULL */
	/* "k=v,k=v" in the original order, which is sorted. */
	struct buf others;
};

/* Modifies text, to which the result points. The caller frees others. */
void log_details_read(char *text, struct details *ret);

#endif
