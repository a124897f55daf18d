/*
 * cluster.h - functions shared by the commands that manage the swarm itself
 * (init, join, join-token, unlock-key, update, ca) and by the daemon's flags.
 */
#ifndef NET_CLI_CLUSTER_CLUSTER_H
#define NET_CLI_CLUSTER_CLUSTER_H

#include <jansson.h>

#include "net/cli/command.h"

#define CLUSTER_PORT "2377"
#define CLUSTER_LISTEN_ADDR "0.0.0.0:" CLUSTER_PORT

/* ---- requests -------------------------------------------------------- */

/* Sends a POST. Starts a daemon first if none is running. */
int cluster_ask_started(struct cli *cli, const char *path, const char *body,
			struct buf *answer, struct err *e);
/* Runs "swarm init" on the daemon of cli->host. Returns enum cli_exit. */
int cluster_create(struct cli *cli, const struct parsed *p);
/* Gets the node object of the manager that answers. */
int cluster_get_self(struct cli *cli, json_t **ret, struct err *e);
/* Changes a cluster's spec according to the given flags of init and update. */
int cluster_edit(const struct parsed *p, json_t *spec, struct err *e);
/* The same without --external-ca. */
void cluster_edit_settings(const struct parsed *p, json_t *spec);
/* ca_flags.c. The first replaces the spec's external CAs by those of the flag.
 */
int cluster_edit_external(const struct parsed *p, json_t *spec, struct err *e);
int cluster_read_pem(const char *path, struct arena *a, const char **ret,
		     struct err *e);
/* Sends the Spec of swarm, as returned by GET /swarm. params may be NULL. */
int cluster_update(struct cli *cli, const json_t *swarm,
		   const struct params *params, struct err *e);

/* The parameters with which a node joins or creates a cluster. "" means
 * unset. */
struct join_options {
	/* In any form that text_to_node_addr() accepts. */
	const char *listen_addr;
	const char *advertise_addr, *data_path_addr;
	const char *availability;
	bool witness;
};
/* Create the bodies of POST /swarm/init and /swarm/join. The caller owns the
 * tree that the first function returns and may add to it. */
json_t *cluster_init_body(const struct join_options *options, struct arena *a);
const char *cluster_join_body(const struct join_options *options,
			      const struct strings *addrs, const char *token,
			      struct arena *a);
/* Returns the tree as text, in a, and releases the tree. */
const char *cluster_dump(json_t *tree, struct arena *a);

/* ---- tokens ---------------------------------------------------------- */

#define TOKEN_TEXT_MAX 4096 /* bytes of a file that contains a token or key */

/*
 * Returns the join token from --token, --token-file ("-": stdin) or the
 * environment variable SWARM_TOKEN, which is then removed. The token is in a;
 * it is "" if none is given. Fails with -EINVAL if both flags are given or the
 * file contains no token.
 */
int cluster_token(const struct parsed *p, int in_fd, struct arena *a,
		  const char **ret, struct err *e);

/* Prints the command to join as role "worker" or "manager". node_id is that of
 * a manager. */
int cluster_put_join(struct cli *cli, const char *node_id, const char *role,
		     struct err *e);
/* The same with a given token, and a manager's node object. */
void cluster_put_command(struct cli *cli, const char *role, const char *token,
			 const json_t *manager);
/* Prints the unlock key with an explanation, or nothing if key is "". */
void cluster_put_unlock_key(struct cli *cli, const char *key);
/* Returns the key in the cli's arena, or "" if autolock is off. */
int cluster_get_unlock_key(struct cli *cli, const char **ret, struct err *e);

/* ---- text conversion (pure) ------------------------------------------ */

/* Converts "1.2.3.4", ":5" or "eth0:6" to HOST:PORT. The defaults are 0.0.0.0
 * and 2377. */
const char *text_to_node_addr(const char *s, struct arena *a);
/* Converts "ACTIVE" to "active". Fails with -EINVAL unless it is a valid
 * availability. */
int text_to_availability(const char *s, const char **ret, struct err *e);

/* Check values of flags, for the flag tables. */
int node_addr_check(const char *s, struct err *e);
int pools_check(const char *s, struct err *e); /* CIDRs separated by commas */
int u32_check(const char *s, struct err *e);

/* "init USER@HOST" and "join-token" with limits; in the folder machine. */
int cmd_init_install(struct cli *cli, const struct parsed *p);
int cmd_join_token_limited(struct cli *cli, const struct parsed *p);

/* Makes the cluster resolve the image of "proxy" or "backup" again. */
int cluster_update_image(struct cli *cli, const char *name, struct err *e);

#endif
