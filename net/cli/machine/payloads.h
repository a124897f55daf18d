/* payloads.h - the files of swarm that a command can install on new hosts. */
#ifndef NET_CLI_MACHINE_PAYLOADS_H
#define NET_CLI_MACHINE_PAYLOADS_H

#include "core/base/sha256.h"
#include "net/cli/command.h"

#define PAYLOADS_MAX 8	    /* values of --package */
#define PAYLOADS_SIBLINGS 2 /* swarm-amd64 and swarm-arm64 */

struct payload {
	const char *name;   /* of the file, without its directory */
	const char *arch;   /* as uname -m prints it */
	const char *suffix; /* by which install.sh knows its kind */
	bool needs_apt;
	struct buf content;
	char digest[2 * SHA256_LEN + 1];
};

/* A host gets the first one that fits it. */
struct payloads {
	struct payload v[PAYLOADS_MAX + 1 + PAYLOADS_SIBLINGS];
	size_t count;
};

/* Reads the files of --package, then this program, then its siblings. all
 * starts as { 0 }, and needs payloads_fini() after a failure, too. */
int payloads_read(struct cli *cli, const struct parsed *p, struct payloads *all,
		  struct err *e);
void payloads_fini(struct payloads *all);

#endif
