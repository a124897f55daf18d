/* daemon_flags.h - the options of "swarm daemon". */
#ifndef NET_CLI_DAEMON_FLAGS_H
#define NET_CLI_DAEMON_FLAGS_H

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/protocol/tcp_api.h"
#include "core/model/objects.h"
#include "core/protocol/registry.h"
#include "core/protocol/request.h"

#define DAEMON_ROOT "/var/lib/swarm" /* the defaults */
#define DAEMON_RUN "/run/swarm"

struct daemon_options {
	const char *root;
	const char *run;
	const char *socket;	     /* path */
	bool docker_socket;	     /* let Docker's clients find it */
	struct strings tcp;	     /* "tcp://127.0.0.1:2376" */
	const struct tls_files *tls; /* for tcp; NULL: without TLS */
	const char *hostname;	     /* "": the host's */
	const char *runtime;	     /* "": search for it */
	const char *log_level;	     /* "info" */
	const char *load_balancer;   /* "auto", "ipvs" or "nftables" */
	const char *metrics_addr;    /* "127.0.0.1:9323"; "": none */
	struct registry_hosts hosts;
	LIST_OF(struct generic_resource) generic; /* of this node */
	struct host_policy *policy; /* NULL: everything is allowed */
	bool allows_upgrade, allows_reboot;
	const char *reboot_command; /* "": the default */
	struct strings cdi_folders;
	/* Request for --init or --join, to be handled first; or NULL. */
	const struct request *first;
	bool force_new_cluster;
	bool shares_machine; /* with other nodes, which need ports, too */
};

/*
 * Parses the flags; argv[0] is "daemon". All of *ret is in a. Returns -1 on
 * success. Otherwise returns the exit code for the program, after printing the
 * help or an error.
 */
int daemon_flags_read(int argc, char **argv, struct arena *a,
		      struct daemon_options *ret);

#endif
