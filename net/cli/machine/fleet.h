/*
 * fleet.h - works on several hosts in parallel, on threads, with a line of
 * progress for each. They share the terminal and the cli under one lock.
 */
#ifndef NET_CLI_MACHINE_FLEET_H
#define NET_CLI_MACHINE_FLEET_H

#include "net/cli/command.h"
#include "net/cli/ssh.h"

/* By default, the sshd of a jump host drops logins beyond ten concurrent
 * ones. */
#define FLEET_THREADS_MAX 8
#define FLEET_PASSWORD_MAX 1024

struct fleet;

struct machine {
	struct fleet *fleet;
	struct arena arena; /* for its thread; wiped */
	const char *name;   /* as the user wrote it */
	struct ssh ssh;
	struct buf output;    /* of the last remote command */
	const char *line;     /* of progress */
	const char *changes;  /* the changes made to the host; NULL: nothing */
	const char *password; /* for sudo */
	unsigned password_tries;
	unsigned password_number; /* of the typed password that it tried last */
	const char *node_id;	  /* once it has joined */
	const char *addr;	  /* from which it calls the manager; or NULL */
	const char *private_addr; /* that its data path was given; or NULL */
	bool is_blocked;	  /* it cannot connect to the manager */
	int result;
	struct err e;
};

/* Returns 0, or -errno and m->e. */
typedef int fleet_fn(struct machine *m, void *ctx);

struct fleet_work {
	fleet_fn *each;
	/* Runs when all hosts are done, and may still set their results. It has
	 * exclusive use of the cli, and calls no function of this file but
	 * fleet_note(). May be NULL. */
	void (*finish)(struct cli *cli, struct machine *all, size_t count,
		       void *ctx);
	void *ctx;
};

/* Does the work, and prints why any host failed. An invalid name stops all
 * before they begin. Returns enum cli_exit. */
int fleet_run(struct cli *cli, const struct strings *hosts,
	      const struct fleet_work *work);

void fleet_show(struct machine *m, const char *progress);
/* Notes a change of the host, for its last line. */
void fleet_note(struct machine *m, const char *change);
/* Prints a warning about the host. */
void fleet_warn(struct machine *m, const char *text);

/* Between these, the thread has exclusive use of the cli and the terminal, and
 * must call no other function of this file. */
struct cli *fleet_lock(struct machine *m);
void fleet_unlock(struct machine *m);

/* Returns a password for sudo, in m's arena: the one that was typed last, if
 * this host has not tried it, or a new one. Returns NULL and m->e if the user
 * gives none. */
const char *fleet_password(struct machine *m);

#endif
