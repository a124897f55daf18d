/*
 * contexts.h - the clusters that a user's computer remembers, in the file
 * swarm/contexts.json below $XDG_CONFIG_HOME or ~/.config. It has no secret:
 *
 *   {"Current": NAME, "Contexts": {NAME: {"ClusterID": ID, "Hosts": [
 *       {"Address": "ssh://me@first", "NodeID": ID, "Hostname": "first"}]}}}
 *
 * Hosts are in the order in which they are tried. Workers come last, and are
 * tried because they may have been promoted.
 */
#ifndef NET_CLI_MACHINE_CONTEXTS_H
#define NET_CLI_MACHINE_CONTEXTS_H

#include <jansson.h>

#include "net/cli/command.h"

#define CONTEXT_DEFAULT "default" /* the daemon of this computer */
#define CONTEXT_OVERRIDDEN                                                     \
	"warning: SWARM_SOCKET, SWARM_HOST or SWARM_CONTEXT overrides this "   \
	"context\n"

struct contexts {
	struct arena arena;
	const char *path;
	json_t *file;
	json_t *all; /* the member "Contexts" */
	int lock_fd; /* 0: not locked */
};

/* Returns the user's configuration directory, or NULL without a home. */
const char *contexts_folder(struct arena *a);

/* c starts as { 0 }, and needs contexts_fini() after a failure, too. A missing
 * file is an empty one. contexts_edit() locks out other writers until
 * contexts_fini(). */
int contexts_read(struct contexts *c, struct err *e);
int contexts_edit(struct contexts *c, struct err *e);
int contexts_save(struct contexts *c, struct err *e);
void contexts_fini(struct contexts *c);

/* *ret is borrowed. Fails with -EINVAL if there is no such context. */
int contexts_find(const struct contexts *c, const char *name, json_t **ret,
		  struct err *e);
/* Returns the name of a context of this cluster, or NULL. */
const char *contexts_name_of(const struct contexts *c, const char *cluster_id);
/* Returns the context of this name, after adding it if it is missing. */
json_t *contexts_put(struct contexts *c, const char *name,
		     const char *cluster_id);
/* Adds or updates a host; info is its answer to GET /info. */
void contexts_put_host(json_t *context, const char *address,
		       const json_t *info);
/* Moves a host to the front. */
void contexts_prefer(json_t *context, const char *address);
/* Drops the hosts of cli->context that are no nodes any more, and moves workers
 * to the end. Does nothing if that fails, or without a context. */
void contexts_refresh(struct cli *cli);

/* ---- contexts_dial.c ---- */

/* Sets cli->context and cli->host for a command. name is that of --context, or
 * NULL; without it, a host that is set already stays. */
int contexts_choose(struct cli *cli, const struct command *command,
		    const char *name, struct err *e);
/* Returns a socket to a manager of cli->context, and moves that manager to the
 * front of the list. A host that has joined another cluster is never used. */
int contexts_connect(const struct cli *cli, struct err *e);
/* Returns a socket to one host, and its answer to GET /info. */
int contexts_greet(const char *address, json_t **ret_info, struct err *e);

#endif
