/* runs.h - jobs with a schedule, for the commands that create or change one. */
#ifndef NET_CLI_SERVICE_RUNS_H
#define NET_CLI_SERVICE_RUNS_H

#include "core/model/objects.h"
#include "net/cli/command.h"

/* Returns "next runs at A, B, C", or why there are none; in the cli's arena. */
const char *runs_next_text(struct cli *cli, const char *service_id);

#endif
