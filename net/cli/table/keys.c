/* keys.c - the commands for the cluster's root certificate and unlock key. */
#include "net/cli/table/rows.h"

static const struct flag ca_flags[] = {
	TYPED("ca-cert", 0, FLAG_STRING, "pem-file",
	      "With --rotate: the new root certificate (default a generated "
	      "one)",
	      NULL),
	TYPED("ca-key", 0, FLAG_STRING, "pem-file", "Private key of --ca-cert",
	      NULL),
	CERT_EXPIRY,
	DETACH("all nodes have new certificates"),
	LATER("external-ca", 0, FLAG_LIST),
	NO_PROGRESS,
	FLAG("rotate", 0, FLAG_BOOL,
	     "Replace the root, the certificates of all nodes and the join "
	     "tokens"),
};

static const struct flag unlock_key_flags[] = {
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the key"),
	FLAG("rotate", 0, FLAG_BOOL,
	     "Replace the key first; a manager that is down still needs the "
	     "old one"),
};

static const struct command rows[] = {
	{ "ca", NULL, "[OPTIONS]",
	  "Print or replace the cluster's root certificate",
	  "swarm ca --rotate", FLAGS(ca_flags), 0, 0, 0, cmd_ca },
	{ "unlock", NULL, "", "Give a locked manager its key after a restart",
	  "swarm unlock <unlock-key.txt", NO_FLAGS, 0, 0, 0, cmd_unlock },
	{ "unlock-key", NULL, "[OPTIONS]",
	  "Print or replace the key that unlocks managers",
	  "swarm unlock-key --quiet >unlock-key.txt", FLAGS(unlock_key_flags),
	  0, 0, 0, cmd_unlock_key },
};

const struct command_table keys_table = TABLE(rows);
