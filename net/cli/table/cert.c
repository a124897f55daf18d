/* cert.c - the commands and flags of "swarm cert". */
#include "net/cli/table/rows.h"

#define NO_WAIT                                                                \
	FLAG("detach", 'd', FLAG_BOOL, "Do not wait for the certificate")

static const struct flag add_flags[] = {
	TYPED("cert", 0, FLAG_STRING, "file",
	      "Your own certificate, followed by its chain, as PEM", NULL),
	NO_WAIT,
	FLAG("internal", 0, FLAG_BOOL,
	     "Get it from the cluster's own CA, even for a public name"),
	TYPED("key", 0, FLAG_STRING, "file",
	      "The key of --cert, as PEM; - is standard input", NULL),
};

static const struct flag inspect_flags[] = { INSPECT_FORMAT };

static const struct flag ls_flags[] = {
	FILTER('f', "name, source and state"),
	LIST_FORMAT,
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the names"),
};

static const struct flag renew_flags[] = { NO_WAIT };

static const struct flag rm_flags[] = {
	FLAG("force", 'f', FLAG_BOOL, "Remove it even if a service uses it"),
};

static const struct command rows[] = {
	GROUP("cert", "Manage the certificates of host names", "swarm cert ls"),
	{ "cert add", NULL, "[OPTIONS] HOST",
	  "Add or replace your own certificate, or have the cluster get one",
	  "swarm cert add --cert chain.pem --key key.pem shop.example.com",
	  FLAGS(add_flags), 1, 1, 0, cmd_cert_add },
	{ "cert inspect", NULL, "[OPTIONS] NAME [NAME...]",
	  "Show certificates with their chains, but without their keys",
	  "swarm cert inspect shop.example.com", FLAGS(inspect_flags), 1,
	  ARGS_MANY, 0, cmd_cert_inspect },
	{ "cert ls", "cert list", "[OPTIONS]",
	  "List the certificates, and why one is missing",
	  "swarm cert ls --filter state=failed", FLAGS(ls_flags), 0, 0, 0,
	  cmd_cert_ls },
	{ "cert renew", NULL, "[OPTIONS] NAME",
	  "Get a new certificate now, and show why that fails",
	  "swarm cert renew shop.example.com", FLAGS(renew_flags), 1, 1, 0,
	  cmd_cert_renew },
	{ "cert rm", "cert remove", "[OPTIONS] NAME [NAME...]",
	  "Remove certificates and their keys", "swarm cert rm old.example.com",
	  FLAGS(rm_flags), 1, ARGS_MANY, 0, cmd_cert_rm },
	{ "cert root", NULL, "",
	  "Print the root of the cluster's CA for local names",
	  "swarm cert root", NO_FLAGS, 0, 0, 0, cmd_cert_root },
};

const struct command_table cert_table = TABLE(rows);
