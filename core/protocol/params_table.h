/*
 * params_table.h - the name and the kind of each parameter; only for params.c.
 * Names are sent between nodes and stored in queued requests, so they never
 * change. No operation takes two members with the same name.
 */
#ifndef CORE_PROTOCOL_PARAMS_TABLE_H
#define CORE_PROTOCOL_PARAMS_TABLE_H

#include "core/protocol/params.h"

enum param_kind {
	PARAM_FLAG, /* as in Docker: true unless it is 0, no, false or none */
	PARAM_TRISTATE, /* the same, but absent differs from false */
	PARAM_SWITCH,	/* a tristate that is false if it is empty */
	/* Only the words of Go's strconv.ParseBool(), so that a typing error
	 * never decides whether a token is rotated. */
	PARAM_STRICT,
	PARAM_DRY, /* strict, and found under any spelling of its name */
	PARAM_TEXT,
	PARAM_NUMBER,
	PARAM_SIGNED,
	PARAM_LIST, /* separated by commas, or repeated */
	PARAM_LINES,
	PARAM_PREFIX, /* all parameters whose names begin with this one */
};

#define TYPE_FLAG bool
#define TYPE_TRISTATE int
#define TYPE_SWITCH int
#define TYPE_STRICT bool
#define TYPE_DRY bool
#define TYPE_TEXT const char *
#define TYPE_NUMBER struct opt_u64
#define TYPE_SIGNED struct opt_i64
#define TYPE_LIST struct strings
#define TYPE_LINES struct strings
#define TYPE_PREFIX struct kvs

/* clang-format off */
/* Does not compile unless the member has the type of its kind. */
#define ROW(kind, member, name) \
	{ name, PARAM_##kind, \
	  _Generic(((struct params *)0)->member, TYPE_##kind: PARAM(member)) }

static const struct param {
	char name[25]; /* not a pointer, which would need a relocation */
	uint8_t kind;  /* enum param_kind */
	uint16_t member;
} params_table[] = {
	ROW(LIST, accept, "accept"),
	ROW(FLAG, accept_changes, "accept-changes"),
	ROW(TEXT, addr, "addr"),
	ROW(FLAG, all, "all"),
	ROW(FLAG, announce, "announce"),
	ROW(FLAG, answer, "answer"),
	ROW(FLAG, ask, "ask"),
	ROW(NUMBER, asked_ns, "asked"),
	ROW(FLAG, back, "back"),
	ROW(NUMBER, base, "base"),
	ROW(FLAG, brief, "brief"),
	ROW(FLAG, bring_back, "bringBack"),
	ROW(TEXT, caller_login, "caller-login"),
	ROW(NUMBER, caller_role, "caller-role"),
	ROW(TEXT, caller_source, "caller-source"),
	ROW(FLAG, cancel, "cancel"),
	ROW(FLAG, careful, "careful"),
	ROW(LINES, changes, "changes"),
	ROW(FLAG, cluster, "cluster"),
	ROW(FLAG, complete, "complete"),
	ROW(TEXT, condition, "condition"),
	ROW(FLAG, connect, "connect"),
	ROW(FLAG, copy_owner, "copyUIDGID"),
	ROW(TRISTATE, needs_current, "current"),
	ROW(TEXT, data_from, "data-from"),
	ROW(LIST, data_of, "data-of"),
	ROW(NUMBER, data_path_port, "dataPathPort"),
	ROW(FLAG, deleted, "deleted"),
	ROW(FLAG, detach, "detach"),
	ROW(FLAG, detached, "detached"),
	ROW(TEXT, detach_keys, "detachKeys"),
	ROW(FLAG, details, "details"),
	ROW(FLAG, docker_socket, "dockerSocket"),
	/* Both are sent, since a promotion in 0.7.0 only knows this one. */
	ROW(DRY, dry_run, "dry"),
	ROW(DRY, dry_run, "dry-run"),
	ROW(FLAG, earlier, "earlier"),
	ROW(FLAG, encryption, "encryption"),
	ROW(NUMBER, epoch, "epoch"),
	ROW(TEXT, expect, "expect"),
	ROW(TEXT, expected, "expected"),
	ROW(TEXT, expires, "expires"),
	ROW(FLAG, fill, "fill"),
	ROW(TEXT, filters, "filters"),
	ROW(TEXT, finished, "finished"),
	ROW(FLAG, follow, "follow"),
	ROW(FLAG, follow_tag, "follow-tag"),
	ROW(FLAG, force, "force"),
	ROW(FLAG, forget, "forget"),
	ROW(FLAG, frames, "frames"),
	ROW(FLAG, from_docker, "from-docker"),
	ROW(TEXT, from_image, "fromImage"),
	ROW(TEXT, from_src, "fromSrc"),
	ROW(FLAG, gather, "gather"),
	ROW(NUMBER, lines, "h"),
	ROW(FLAG, images, "images"),
	ROW(STRICT, insert_defaults, "insertDefaults"),
	ROW(FLAG, keep_services, "keep-services"),
	ROW(TRISTATE, keep_volumes, "keepVolumes"),
	ROW(NUMBER, known, "known"),
	ROW(SIGNED, limit, "limit"),
	ROW(FLAG, marks_end, "marksEnd"),
	ROW(TEXT, message, "message"),
	ROW(TEXT, name, "name"),
	ROW(LIST, names, "names"),
	ROW(TEXT, node, "node"),
	ROW(FLAG, keep_types, "noOverwriteDirNonDir"),
	ROW(TEXT, on, "on"),
	ROW(FLAG, one_off, "one-off"),
	ROW(FLAG, one_shot, "one-shot"),
	ROW(LIST, only, "only"),
	ROW(TEXT, options, "options"),
	ROW(FLAG, ordered, "ordered"),
	ROW(TEXT, path, "path"),
	ROW(TEXT, pin_failure, "pin-failure"),
	ROW(PREFIX, pins, "pin:"),
	ROW(TEXT, platform, "platform"),
	ROW(TEXT, point, "point"),
	ROW(NUMBER, port, "port"),
	ROW(FLAG, production, "production"),
	ROW(STRICT, prune, "prune"),
	ROW(TEXT, ps_args, "ps_args"),
	ROW(FLAG, purge, "purge"),
	ROW(FLAG, queue, "queue"),
	ROW(NUMBER, queue_timeout_ns, "queue-timeout"),
	ROW(FLAG, quiet, "quiet"),
	ROW(TEXT, record, "record"),
	ROW(TEXT, registry_auth_from, "registryAuthFrom"),
	ROW(FLAG, removed, "removed"),
	ROW(LIST, replace, "replace"),
	ROW(TEXT, repo, "repo"),
	ROW(FLAG, report, "report"),
	ROW(TEXT, restart, "restart"),
	ROW(FLAG, restored, "restored"),
	ROW(FLAG, resumed, "resumed"),
	ROW(TEXT, retries, "retries"),
	ROW(FLAG, auto_remove, "rm"),
	ROW(TEXT, rollback, "rollback"),
	ROW(STRICT, rotate_manager_token, "rotateManagerToken"),
	ROW(STRICT, rotate_unlock_key, "rotateManagerUnlockKey"),
	ROW(STRICT, rotate_worker_token, "rotateWorkerToken"),
	ROW(TEXT, backup_run, "run"),
	ROW(FLAG, for_run, "run"),
	ROW(TEXT, scope, "scope"),
	ROW(TEXT, service, "service"),
	ROW(LIST, services, "services"),
	ROW(FLAG, shared_ties, "shared-ties"),
	ROW(TEXT, signal, "signal"),
	ROW(TEXT, since, "since"),
	ROW(NUMBER, since_index, "since"),
	ROW(NUMBER, since_version, "sinceVersion"),
	ROW(FLAG, size, "size"),
	ROW(TRISTATE, snapshot, "snapshot"),
	ROW(TEXT, stack, "stack"),
	ROW(TEXT, start, "start"),
	ROW(STRICT, status, "status"),
	ROW(FLAG, err, "stderr"),
	ROW(FLAG, in, "stdin"),
	ROW(FLAG, out, "stdout"),
	ROW(SWITCH, stream, "stream"),
	ROW(FLAG, strict, "strict"),
	ROW(FLAG, summary, "summary"),
	ROW(FLAG, system, "system"),
	ROW(SIGNED, timeout_s, "t"),
	ROW(TEXT, tag, "tag"),
	ROW(TEXT, tail, "tail"),
	ROW(TEXT, task, "task"),
	ROW(FLAG, this_run, "thisRun"),
	ROW(FLAG, timestamps, "timestamps"),
	ROW(TEXT, to, "to"),
	ROW(LIST, types, "type"),
	ROW(TEXT, until, "until"),
	ROW(FLAG, usage, "usage"),
	ROW(FLAG, drop_volumes, "v"),
	ROW(FLAG, variables, "variables"),
	ROW(STRICT, verbose, "verbose"),
	ROW(NUMBER, version, "version"),
	ROW(FLAG, volumes, "volumes"),
	ROW(NUMBER, columns, "w"),
	ROW(NUMBER, wait_ms, "wait"),
	ROW(FLAG, waits, "wait"),
	ROW(FLAG, warn, "warn"),
	ROW(LIST, zones, "zones"),
};
/* clang-format on */

#endif
