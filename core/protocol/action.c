/* action.c - see action.h. */
#include "core/protocol/action.h"

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/impact.h"

/* The operations that are audited. */
static const char *const actions[OP_END] = {
	[OP_AUTH] = "login",
	[OP_SWARM_INIT] = "init",
	[OP_SWARM_JOIN] = "join",
	[OP_SWARM_LEAVE] = "leave",
	[OP_SWARM_UPDATE] = "cluster update",
	[OP_SWARM_UNLOCK] = "unlock",
	[OP_SWARM_UNLOCK_KEY] = "unlock-key",
	[OP_TOKEN_CREATE] = "join-token",
	[OP_NODE_UPDATE] = "node update",
	[OP_NODE_REMOVE] = "node rm",
	[OP_SERVICE_CREATE] = "service create",
	[OP_SERVICE_UPDATE] = "service update",
	[OP_SERVICE_REMOVE] = "service rm",
	[OP_SERVICE_REBALANCE] = "service rebalance",
	[OP_SERVICE_RUN] = "service run",
	[OP_NETWORK_CREATE] = "network create",
	[OP_NETWORK_REMOVE] = "network rm",
	[OP_NETWORK_PRUNE] = "network prune",
	[OP_NETWORK_CONNECT] = "network connect",
	[OP_NETWORK_DISCONNECT] = "network disconnect",
	[OP_REGISTRY_ADD] = "registry add",
	[OP_REGISTRY_TRUST] = "registry trust",
	[OP_REGISTRY_REMOVE] = "registry rm",
	[OP_CERT_ADD] = "cert add",
	[OP_CERT_RENEW] = "cert renew",
	[OP_CERT_REMOVE] = "cert rm",
	[OP_ROLLOUT_UPGRADE] = "upgrade",
	[OP_ROLLOUT_BACK] = "upgrade rollback",
	[OP_ROLLOUT_REBOOT] = "reboot",
	[OP_ROLLOUT_FINISH] = "upgrade finish",
	[OP_ADDRESS_CREATE] = "address create",
	[OP_ADDRESS_MOVE] = "address move",
	[OP_ADDRESS_REMOVE] = "address rm",
	[OP_DNS_SET] = "dns set",
	[OP_DNS_REMOVE] = "dns off",
	[OP_SYSTEM_IMAGE_UPDATE] = "system-image update",
	[OP_ROUTE_MAINTENANCE_ON] = "maintenance on",
	[OP_ROUTE_MAINTENANCE_OFF] = "maintenance off",
	[OP_RECEIVER_ADD] = "notify add",
	[OP_RECEIVER_REMOVE] = "notify rm",
	[OP_RECEIVER_TEST] = "notify test",
	[OP_BACKUP_KEY] = "backup key",
	[OP_BACKUP_KEY_SET] = "backup key set",
	[OP_BACKUP_CREATE] = "backup create",
	[OP_BACKUP_UPLOAD] = "backup upload",
	[OP_TARGET_SET] = "backup target set",
	[OP_TARGET_REMOVE] = "backup target rm",
	[OP_BACKUP_JOB_NEW] = "backup job",
	[OP_BACKUP_JOB_CANCEL] = "backup job cancel",
	[OP_HOLD_END] = "hold end",
	[OP_SECRET_CREATE] = "secret create",
	[OP_SECRET_UPDATE] = "secret update",
	[OP_SECRET_REMOVE] = "secret rm",
	[OP_CONFIG_CREATE] = "config create",
	[OP_CONFIG_UPDATE] = "config update",
	[OP_CONFIG_REMOVE] = "config rm",
	[OP_STACK_DEPLOY] = "stack deploy",
	[OP_STACK_ROLLBACK] = "stack rollback",
	[OP_STACK_RESTORE] = "stack rollback --with-data",
	[OP_STACK_REMOVE] = "stack rm",
	[OP_STACK_CANCEL] = "stack cancel",
	[OP_STACK_STOP] = "stack stop",
	[OP_STACK_START] = "stack start",
	[OP_STACK_RESTART] = "stack restart",
	[OP_STACK_RUN] = "stack run",
	[OP_POINT_CREATE] = "stack point create",
	[OP_POINT_REMOVE] = "stack point rm",
	[OP_FILL_CANCEL] = "stack rollback --cancel",
	[OP_DRILL_START] = "backup drill",
	[OP_DRILL_CANCEL] = "backup drill --cancel",
	[OP_IMAGE_LOAD] = "image load",
	[OP_IMAGE_PULL] = "image pull",
	[OP_IMAGE_IMPORT] = "image import",
	[OP_IMAGE_TAG] = "image tag",
	[OP_IMAGE_SAVE] = "image save",
	[OP_IMAGE_PUSH] = "image push",
	[OP_IMAGE_REMOVE] = "image rm",
	[OP_IMAGE_PRUNE] = "image prune",
	[OP_VOLUME_CREATE] = "volume create",
	[OP_VOLUME_REMOVE] = "volume rm",
	[OP_VOLUME_PRUNE] = "volume prune",
	[OP_VOLUME_EXPORT] = "volume export",
	[OP_SERVICE_LAYERS] = "service recover",
	[OP_VOLUME_IMPORT] = "volume import",
	[OP_VOLUME_CLONE] = "volume clone",
	[OP_VOLUME_MOVE] = "volume move",
	[OP_VOLUME_ABANDON] = "volume abandon",
	[OP_VOLUME_PROMOTE] = "volume promote",
	[OP_VOLUME_UNDELETE] = "volume undelete",
	[OP_VOLUME_DISCARD] = "volume discard",
	[OP_MIGRATION] = "volume migration",
	[OP_TASK_CREATE] = "run",
	[OP_TASK_REMOVE] = "task rm",
	[OP_CONTAINER_CREATE] = "container create",
	[OP_CONTAINER_START] = "start",
	[OP_CONTAINER_STOP] = "stop",
	[OP_CONTAINER_RESTART] = "restart",
	[OP_CONTAINER_KILL] = "kill",
	[OP_CONTAINER_PAUSE] = "pause",
	[OP_CONTAINER_UNPAUSE] = "unpause",
	[OP_CONTAINER_RENAME] = "rename",
	[OP_CONTAINER_UPDATE] = "container update",
	[OP_CONTAINER_REMOVE] = "rm",
	[OP_CONTAINER_PRUNE] = "container prune",
	[OP_CONTAINER_ATTACH] = "attach",
	[OP_CONTAINER_FORWARD] = "forward",
	[OP_CONTAINER_EXPORT] = "export",
	[OP_ARCHIVE_READ] = "cp from",
	[OP_ARCHIVE_WRITE] = "cp to",
	[OP_EXEC_CREATE] = "exec",
	[OP_USER_ADD] = "user add",
	[OP_USER_REMOVE] = "user rm",
	[OP_USER_UPDATE] = "user update",
	[OP_PROBLEM_ACKNOWLEDGE] = "problems --acknowledge",
};

/* The operations that only read, and that a role may be refused. */
static const char *const readings[OP_END] = {
	[OP_SWARM_INSPECT] = "cluster inspect",
	[OP_VOLUME_LIST] = "volume ls",
	[OP_VOLUME_INSPECT] = "volume inspect",
	[OP_SECRET_LIST] = "secret ls",
	[OP_SECRET_INSPECT] = "secret inspect",
	[OP_CONFIG_LIST] = "config ls",
	[OP_CONFIG_INSPECT] = "config inspect",
	[OP_SERVICE_INSPECT] = "service inspect",
	[OP_SERVICE_LOGS] = "service logs",
	[OP_STACK_LOGS] = "stack logs",
	[OP_STACK_RISKS] = "status",
	[OP_APPLICATION_LIST] = "status",
	[OP_STACK_PROGRESS] = "stack deploy",
	[OP_STACK_HISTORY] = "stack history",
	[OP_CONTAINER_INSPECT] = "inspect",
	[OP_CONTAINER_LOGS] = "logs",
	[OP_ROUTE_LOGS] = "route logs",
	[OP_IMAGE_LIST] = "image ls",
	[OP_IMAGE_INSPECT] = "image inspect",
	[OP_REGISTRY_LIST] = "registry ls",
	[OP_USER_LIST] = "user ls",
	[OP_AUDIT_LIST] = "audit",
	[OP_SYSTEM_DF] = "system df",
};

bool
op_is_audited(enum op op)
{
	return (size_t)op < ARRAY_LEN(actions) && actions[op] != NULL;
}

const char *
op_action(enum op op)
{
	if ((size_t)op < ARRAY_LEN(readings) && readings[op] != NULL)
		return readings[op];
	return op_is_audited(op) ? actions[op]
				 : op_row(op)->routes[0] ?: "this request";
}

bool
action_is_async(enum op op)
{
	const struct op_row *row = op_row(op);

	return row->at == OP_AT_FILES || row->at == OP_AT_UPLOAD ||
	       row->at == OP_AT_PULL || row->at == OP_AT_SEND ||
	       row->starts_work;
}

const char *
action_object(const struct request *r)
{
	if (r->op == OP_IMAGE_LOAD) /* its name is that of a file */
		return "";
	return str_or(r->target,
		      str_or(r->params.name, str_or(r->params.from_image, "")));
}

struct said {
	const char *message, *name;
};
/* clang-format off */
#define THIS struct said
LOCAL_TYPE(said, "Answer",
	STRING(message, "message", 1, 0),
	STRING(name, "Name", 2, 0));
#undef THIS
/* clang-format on */

const char *
action_message(struct bytes answer, struct arena *a)
{
	struct said said = { 0 };
	struct err ignored;

	if (answer.len > 0) /* a failure leaves it empty */
		(void)model_json_read(&said_type, (const char *)answer.p,
				      answer.len, a, &said, &ignored);
	return str_or(said.message, "");
}

static enum audit_result
result_of(const struct request *r, int status)
{
	if (status == 401 || status == 403)
		return AUDIT_REFUSED;
	if (status == 0 || (status >= 503 && op_has_receipt(r->op)))
		return AUDIT_UNKNOWN;
	if (status >= 400)
		return AUDIT_FAILED;
	return action_is_async(r->op) ? AUDIT_STARTED : AUDIT_DONE;
}

static bool
asks_to_wait(struct bytes answer, struct arena *a)
{
	struct impact_refusal r;
	struct err ignored;

	return answer.len > 0 &&
	       model_json_read(&impact_refusal_type, (const char *)answer.p,
			       answer.len, a, &r, &ignored) == 0 &&
	       impacts_verdict(&r.impacts) == IMPACT_WAITS;
}

/* The messages of core/api/rights have no values. Others may quote any. */
bool
action_record(const struct request *r, int status, struct bytes answer,
	      struct arena *a, struct audit_record *ret)
{
	const enum audit_result result = result_of(r, status);
	const bool has_reason =
		result == AUDIT_REFUSED &&
		(status == 403 ? r->role != 0 : r->user_id != NULL) &&
		r->op != OP_AUTH && op_row(r->op)->at != OP_AT_PULL;
	const bool has_tokens = r->op == OP_SWARM_INSPECT && status == 200 &&
				r->user_id != NULL;
	struct said said = { 0 };
	struct err ignored;

	if (str_empty(r->source) ||
	    (!has_reason && !has_tokens &&
	     (!op_is_audited(r->op) || r->head || r->params.dry_run)))
		return false;
	/* A command that waits for a job repeats its request twice a second. */
	if (status == 409 && r->params.asked_ns.set && asks_to_wait(answer, a))
		return false;
	/* The client then looks for the service behind a profile. */
	if (status == 404 && r->op == OP_STACK_RUN)
		return false;
	if (answer.len > 0 && (has_reason || r->op == OP_VOLUME_CREATE))
		(void)model_json_read(&said_type, (const char *)answer.p,
				      answer.len, a, &said, &ignored);
	ret->user = str_or(r->login, "unknown");
	ret->source = r->source;
	ret->action = op_action(r->op);
	ret->object = str_or(action_object(r), said.name);
	ret->result = result;
	if (has_reason)
		ret->detail = said.message;
	else if (has_tokens)
		ret->detail = "with the join tokens";
	else if (status >= 400)
		ret->detail = arena_printf(a, "HTTP status %d", status);
	else if (r->op == OP_ARCHIVE_READ || r->op == OP_ARCHIVE_WRITE)
		ret->detail = r->params.path;
	return true;
}
