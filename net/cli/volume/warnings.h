/* warnings.h - warns about data that is not where a service appears to have it.
 * All output goes to stderr, and failures are ignored. */
#ifndef NET_CLI_VOLUME_WARNINGS_H
#define NET_CLI_VOLUME_WARNINGS_H

#include "core/model/objects.h"
#include "net/cli/command.h"

/* Prints what the managers know once the tasks run, except the sentences in
 * said, which may be NULL. */
void warnings_print(struct cli *cli, const struct service *s,
		    const struct strings *said);
void warnings_print_by_id(struct cli *cli, const char *service_id,
			  const struct strings *said);
/* For a command that does not wait: looks at the image, if this node has it. */
void warnings_print_of_image(struct cli *cli, const struct service_spec *s);

#endif
