/*
 * params.h - the query parameters of the API, decoded. Pure.
 *
 * Each operation lists the members that it takes in its row (op.c). The others
 * stay zero whatever the client sends, so code that serves many operations can
 * read any member. An empty value counts as absent, and an absent text is NULL.
 * params.c has the names on the wire; swarm-api(7) describes their effects.
 */
#ifndef CORE_PROTOCOL_PARAMS_H
#define CORE_PROTOCOL_PARAMS_H

#include "core/codec/type.h"
#include "core/protocol/op.h"

struct params {
	/* The caller, if a manager passes the request on to a node. */
	const char *caller_login, *caller_source;
	struct opt_u64 caller_role;

	/* The risks of a change: core/api/impact/impact.h. */
	struct strings accept;
	struct opt_u64 asked_ns;
	bool ask, careful, strict;
	bool dry_run, force;

	/* Names of other objects, and the version that the client has read. */
	const char *name, *node, *service, *stack, *task;
	struct strings services;
	struct opt_u64 version;

	/* Lists and details. */
	const char *filters, *scope, *backup_run;
	struct strings types, zones, replace;
	struct opt_i64 limit;
	bool all, cluster, system, size, status, summary, usage, verbose;
	bool insert_defaults, variables, images, gather, back;

	/* Logs, events and requests that wait for news. */
	const char *since, *until, *tail, *record;
	struct opt_u64 since_version, since_index, known, wait_ms;
	bool in, out, err; /* the standard streams */
	bool follow, timestamps, details, frames, resumed, removed, earlier;
	bool waits, brief, answer;

	/* The cluster and its nodes. */
	const char *addr;
	struct opt_u64 data_path_port;
	int keep_volumes; /* enum tristate */
	bool rotate_worker_token, rotate_manager_token, rotate_unlock_key;
	bool docker_socket, announce, warn, bring_back, accept_changes;
	bool encryption, production, connect, detached;

	/* Services, secrets and stacks. */
	const char *message, *rollback, *expect, *registry_auth_from;
	const char *start, *data_from, *expires;
	struct strings only, data_of;
	struct opt_u64 base, queue_timeout_ns;
	struct opt_i64 timeout_s;
	int snapshot; /* enum tristate */
	bool complete, forget, prune, from_docker, keep_services, shared_ties;
	bool queue, ordered, volumes;

	/* The digests that tags mean: core/model/image/pin.h. */
	struct kvs pins;
	const char *pin_failure, *expected;
	int needs_current; /* enum tristate */

	/* Containers and one-off tasks. */
	const char *platform, *restart, *retries, *options, *signal;
	const char *condition, *finished, *detach_keys, *ps_args, *path;
	struct opt_u64 lines, columns, port;
	int stream; /* enum tristate */
	bool auto_remove, detach, for_run, one_off, follow_tag, drop_volumes;
	bool this_run, marks_end, one_shot, copy_owner, keep_types;

	/* Images. */
	const char *from_image, *from_src, *repo, *tag;
	struct strings names, changes;
	bool quiet, restored;

	/* Volumes and restore points. */
	const char *on, *to, *point;
	struct opt_u64 epoch;
	bool cancel, deleted, purge, report, fill;
};

/* Names a member in op_row.params. */
#define PARAM(member) ((uint16_t)(offsetof(struct params, member) + 1))

/* Returns whether the operation takes the parameter, such as PARAM(force). */
bool params_is_declared(enum op op, uint16_t param);

/*
 * Decodes the parameters that op takes, and ignores other names, as Docker
 * does. ret points into query and a. Fails with -EINVAL for an invalid value,
 * and for a dry run of an operation that has effects and cannot omit them.
 */
int params_decode(enum op op, const struct kvs *query, struct arena *a,
		  struct params *ret, struct err *e);

/* Returns query, changed in the parameters that differ between from and to. The
 * result points into query and a. */
struct kvs params_encode(const struct kvs *query, const struct params *from,
			 const struct params *to, struct arena *a);

/* Makes a deep copy in a. */
void params_copy(const struct params *p, struct arena *a, struct params *ret);

/* Returns the separator that joins the values of a name if it is repeated, or
 * NULL if only its first value counts. */
const char *params_separator(const char *name);

/* Returns whether an update of a service asks for a rollback or its preview. */
bool params_roll_back(const struct params *p);

#endif
