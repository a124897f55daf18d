/*
 * op.c - the table of the API's operations, and finding an operation by its
 * path.
 */
#include "core/protocol/op.h"

#include <string.h>

#include "core/base/base.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/protocol/params.h"

/* clang-format off */
#define ROUTES(...) .routes = { __VA_ARGS__ }
#define ROW(part, who, what, how, locked) \
	.at = OP_AT_##part, .by = OP_BY_##who, .changes = OP_CHANGES_##what, \
	.forward = OP_FORWARD_##how, .when_locked = locked
#define WORKS true
#define REFUSED false
#define JSON .reads_json = true
#define ENTERS_SWARM .enters_swarm = true
#define STREAMS .streams = true
#define RAW_BODY .raw_body = true
#define SEES_MANAGERS .sees_managers = true
#define LEADERLESS .leaderless = true
#define FROM_WORKERS .from_workers = true
#define STARTS_WORK .starts_work = true
#define TAKES_SPECS .takes_specs = true
#define REVISES_STACK .revises_stack = true
#define REMOVES_SERVICES .removes_services = true
#define GATHERS_LOGS .gathers_logs = true
#define ADDS_IMAGE .adds_image = true
#define ON_CONFIGS .on_configs = true
#define PARTS(what) .parts = OP_##what##_PARTS
#define ABOUT(what) .about = OP_ABOUT_##what
#define PARAMS(...) .params = (const uint16_t[]){ __VA_ARGS__, 0 }
#define P PARAM

#define LOG_PARAMS P(out), P(err), P(follow), P(timestamps), P(details), \
	P(since), P(until), P(tail), P(frames), P(resumed)
#define PIN_PARAMS P(pins), P(pin_failure), P(needs_current)
#define REVISION_PARAMS P(dry_run), P(message), P(queue), P(queue_timeout_ns)
#define COPY_PARAMS P(name), P(on), P(epoch)

/* ROW(handler, who answers, what changes, how it is forwarded, when locked) */
static const struct op_row rows[] = {
	[OP_PING] = {
		/* OPTIONS applies to every path. The server distinguishes it
		 * from a ping by the method. */
		ROUTES("GET /_ping", "HEAD /_ping", "OPTIONS /{name}"),
		ROW(SERVER, ASKED, NOTHING, NEVER, WORKS) },
	[OP_VERSION] = { ROUTES("GET /version"),
		ROW(CONTROL, ASKED, NOTHING, NEVER, WORKS) },
	[OP_INFO] = { ROUTES("GET /info"),
		ROW(CONTROL, ASKED, NOTHING, NEVER, WORKS) },
	[OP_EVENTS] = { ROUTES("GET /events"),
		ROW(NODE, ASKED, NOTHING, NEVER, WORKS), STREAMS,
		PARAMS(P(filters), P(since), P(until), P(cluster)) },
	[OP_WATCH] = { ROUTES("GET /watch"),
		ROW(NODE, ASKED, NOTHING, NEVER, REFUSED), STREAMS,
		PARAMS(P(filters), P(since), P(until), P(cluster),
		       P(since_version)) },
	[OP_METRICS] = { ROUTES("GET /metrics"),
		ROW(METRICS, ASKED, NOTHING, NEVER, WORKS) },
	[OP_SYSTEM_DF] = { ROUTES("GET /system/df"),
		ROW(USAGE, ASKED, NOTHING, NEVER, WORKS), ABOUT(NODE),
		PARAMS(P(types), P(usage)) },
	[OP_AUTH] = { ROUTES("POST /auth"),
		ROW(REGISTRY, ASKED, NOTHING, NEVER, WORKS), JSON },

	[OP_SWARM_INSPECT] = { ROUTES("GET /swarm"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_SWARM_INIT] = { ROUTES("POST /swarm/init"),
		ROW(NODE, ASKED, HOST, NEVER, REFUSED), JSON, ENTERS_SWARM,
		PARAMS(P(docker_socket)) },
	[OP_SWARM_JOIN] = { ROUTES("POST /swarm/join"),
		ROW(NODE, ASKED, HOST, NEVER, REFUSED), JSON, ENTERS_SWARM,
		PARAMS(P(docker_socket)) },
	[OP_SWARM_LEAVE] = { ROUTES("POST /swarm/leave"),
		ROW(NODE, ASKED, HOST, NEVER, WORKS),
		PARAMS(P(force), P(announce)) },
	[OP_SWARM_UPDATE] = { ROUTES("POST /swarm/update"),
		ROW(NODE, LEADER, SWARM, REQUEST, REFUSED), JSON,
		PARAMS(P(version), P(data_path_port), P(rotate_worker_token),
		       P(rotate_manager_token), P(rotate_unlock_key)) },
	[OP_SWARM_UNLOCK_KEY] = { ROUTES("GET /swarm/unlockkey"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_SWARM_UNLOCK] = { ROUTES("POST /swarm/unlock"),
		ROW(NODE, ASKED, HOST, NEVER, WORKS), JSON },
	[OP_SWARM_DOCTOR] = { ROUTES("GET /swarm/doctor"),
		ROW(NODE, LEADER_OR_ASKED, NOTHING, REQUEST, WORKS),
		PARAMS(P(addr), P(node), P(production), P(encryption)) },

	[OP_SWARM_OVERVIEW] = { ROUTES("GET /swarm/overview"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		SEES_MANAGERS,
		PARAMS(P(since_index), P(known), P(waits), P(usage)) },
	[OP_PROBLEM_ACKNOWLEDGE] = { ROUTES("POST /swarm/problems/acknowledge"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(P(name)) },
	[OP_SWARM_PROBLEMS] = { ROUTES("GET /swarm/problems"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		SEES_MANAGERS, LEADERLESS,
		PARAMS(P(filters)) },
	[OP_PROMISE_LIST] = { ROUTES("GET /swarm/promises"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		SEES_MANAGERS,
		PARAMS(P(filters)) },

	[OP_NODE_LIST] = { ROUTES("GET /nodes"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		SEES_MANAGERS,
		PARAMS(P(filters), P(usage)) },
	[OP_NODE_INSPECT] = { ROUTES("GET /nodes/{id}"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		SEES_MANAGERS,
		PARAMS(P(usage)) },
	[OP_NODE_UPDATE] = { ROUTES("POST /nodes/{id}/update"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		SEES_MANAGERS,
		PARAMS(P(version), P(keep_volumes), P(bring_back)) },
	[OP_NODE_REMOVE] = { ROUTES("DELETE /nodes/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(P(force), P(warn), P(announce)) },

	[OP_SERVICE_LIST] = { ROUTES("GET /services"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters), P(status), P(summary)) },
	[OP_SERVICE_CREATE] = { ROUTES("POST /services/create"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		PARTS(USES), TAKES_SPECS,
		PARAMS(PIN_PARAMS, P(snapshot)) },
	[OP_SERVICE_INSPECT] = { ROUTES("GET /services/{id}"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(insert_defaults)) },
	[OP_SERVICE_UPDATE] = { ROUTES("POST /services/{id}/update"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		PARTS(USES), TAKES_SPECS,
		PARAMS(PIN_PARAMS, P(version), P(rollback), P(expect),
		       P(registry_auth_from), P(complete), P(snapshot)) },
	[OP_SERVICE_REMOVE] = { ROUTES("DELETE /services/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		REMOVES_SERVICES },
	[OP_SERVICE_REBALANCE] = { ROUTES("POST /services/{id}/rebalance"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(P(dry_run)) },
	[OP_SERVICE_RUN] = { ROUTES("POST /services/{id}/run"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), STARTS_WORK },
	[OP_SERVICE_RUNS] = { ROUTES("GET /services/{id}/runs"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_SERVICE_USAGE] = { ROUTES("GET /services/{id}/usage"),
		ROW(METRICS, ASKED, NOTHING, NEVER, WORKS), ABOUT(NODE) },
	[OP_SERVICE_LOGS] = { ROUTES("GET /services/{id}/logs"),
		ROW(NODE, LEADER, NOTHING, REQUEST, REFUSED), STREAMS,
		GATHERS_LOGS,
		PARAMS(LOG_PARAMS, P(removed), P(earlier)) },

	[OP_TASK_LIST] = { ROUTES("GET /tasks"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_TASK_INSPECT] = { ROUTES("GET /tasks/{id}"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_TASK_LOGS] = { ROUTES("GET /tasks/{id}/logs"),
		ROW(NODE, LEADER, NOTHING, REQUEST, REFUSED), STREAMS,
		GATHERS_LOGS,
		PARAMS(LOG_PARAMS) },

	[OP_NETWORK_LIST] = { ROUTES("GET /networks", "GET /networks/"),
		ROW(CONTROL, LEADER_OR_ASKED, NOTHING, REQUEST, WORKS),
		FROM_WORKERS,
		PARAMS(P(filters), P(scope)) },
	[OP_NETWORK_INSPECT] = { ROUTES("GET /networks/{id}"),
		ROW(CONTROL, LEADER_OR_ASKED, NOTHING, REQUEST, WORKS),
		FROM_WORKERS,
		PARAMS(P(verbose), P(scope)) },
	[OP_NETWORK_CREATE] = { ROUTES("POST /networks/create"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		FROM_WORKERS },
	[OP_NETWORK_REMOVE] = { ROUTES("DELETE /networks/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARTS(REMOVES),
		FROM_WORKERS },
	[OP_NETWORK_PRUNE] = { ROUTES("POST /networks/prune"),
		ROW(CONTROL, LEADER_OR_ASKED, SWARM, REQUEST, REFUSED),
		PARTS(REMOVES),
		FROM_WORKERS,
		PARAMS(P(filters)) },
	[OP_NETWORK_CONNECT] = { ROUTES("POST /networks/{id}/connect"),
		ROW(NODE, ASKED, SWARM, ATTACH, REFUSED), JSON,
		PARTS(USES),
		PARAMS(P(task)) },
	[OP_NETWORK_DISCONNECT] = { ROUTES("POST /networks/{id}/disconnect"),
		ROW(NODE, ASKED, SWARM, ATTACH, REFUSED), JSON,
		PARAMS(P(task)) },

	[OP_REGISTRY_LIST] = { ROUTES("GET /registries"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_REGISTRY_ADD] = { ROUTES("POST /registries/create"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON },
	[OP_REGISTRY_TRUST] = { ROUTES("POST /registries/trust"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON },
	[OP_REGISTRY_REMOVE] = { ROUTES("DELETE /registries/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },

	[OP_CERT_LIST] = { ROUTES("GET /certs"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_CERT_ROOT] = { ROUTES("GET /swarm/local-ca"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_CERT_INSPECT] = { ROUTES("GET /certs/{id}"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_CERT_ADD] = { ROUTES("POST /certs/create"),
		ROW(NODE, LEADER, SWARM, REQUEST, REFUSED), JSON },
	[OP_CERT_RENEW] = { ROUTES("POST /certs/{id}/renew"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },
	[OP_CERT_REMOVE] = { ROUTES("DELETE /certs/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(P(force)) },

	[OP_ROLLOUT_INSPECT] = { ROUTES("GET /rollouts/{id}"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_ROLLOUT_UPGRADE] = { ROUTES("POST /rollouts/upgrade"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		STARTS_WORK,
		PARAMS(P(dry_run)) },
	[OP_ROLLOUT_BACK] = { ROUTES("POST /rollouts/upgrade/rollback"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), STARTS_WORK },
	[OP_ROLLOUT_REBOOT] = { ROUTES("POST /rollouts/reboot"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		SEES_MANAGERS, STARTS_WORK },
	[OP_ROLLOUT_FINISH] = { ROUTES("POST /rollouts/{id}/finish"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(P(force), P(accept_changes)) },

	[OP_ADDRESS_LIST] = { ROUTES("GET /addresses"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_ADDRESS_CREATE] = { ROUTES("POST /addresses/create"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON },
	[OP_ADDRESS_INSPECT] = { ROUTES("GET /addresses/{id}"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_ADDRESS_MOVE] = { ROUTES("POST /addresses/{id}/move"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(P(node)) },
	[OP_ADDRESS_REMOVE] = { ROUTES("DELETE /addresses/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },

	[OP_SYSTEM_IMAGE_LIST] = { ROUTES("GET /swarm/images"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_SYSTEM_IMAGE_UPDATE] = { ROUTES("POST /swarm/images/{id}/update"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(PIN_PARAMS) },
	[OP_DNS_INSPECT] = { ROUTES("GET /swarm/dns"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_DNS_NAMES] = { ROUTES("GET /swarm/dns/names"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters), P(zones), P(replace)) },
	[OP_DNS_SET] = { ROUTES("POST /swarm/dns"), JSON,
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },
	[OP_DNS_REMOVE] = { ROUTES("DELETE /swarm/dns"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },
	[OP_ROUTE_LIST] = { ROUTES("GET /routes"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_ROUTE_MAINTENANCE_ON] = { ROUTES("POST /routes/maintenance"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON },
	[OP_ROUTE_MAINTENANCE_OFF] = { ROUTES("DELETE /routes/maintenance"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(P(name)) },
	[OP_ROUTE_LOGS] = { ROUTES("GET /routes/logs"),
		ROW(NODE, LEADER, NOTHING, REQUEST, REFUSED), STREAMS,
		GATHERS_LOGS,
		PARAMS(LOG_PARAMS, P(removed)) },
	[OP_RECEIVER_LIST] = { ROUTES("GET /receivers"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_RECEIVER_ADD] = { ROUTES("POST /receivers/create"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON },
	[OP_RECEIVER_REMOVE] = { ROUTES("DELETE /receivers/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },
	[OP_RECEIVER_TEST] = { ROUTES("POST /receivers/{id}/test"),
		ROW(NODE, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(connect)) },

	[OP_USER_LIST] = { ROUTES("GET /users"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_USER_ADD] = { ROUTES("POST /users/create"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON },
	[OP_USER_UPDATE] = { ROUTES("POST /users/{id}/update"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON },
	[OP_USER_REMOVE] = { ROUTES("DELETE /users/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },
	[OP_USER_LOGINS] = { ROUTES("GET /swarm/logins"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_USER_SELF] = { ROUTES("GET /swarm/user"),
		ROW(CONTROL, ASKED, NOTHING, NEVER, WORKS) },
	[OP_AUDIT_LIST] = { ROUTES("GET /swarm/audit"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters), P(since), P(until)) },
	[OP_IMAGE_RECORD] = {
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON },
	[OP_IMAGE_COPIES] = { ROUTES("GET /swarm/image-copies"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_AUDIT_ADD] = {
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		FROM_WORKERS },

	[OP_TOKEN_CREATE] = { ROUTES("POST /swarm/tokens"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON },

	[OP_BACKUP_KEY] = { ROUTES("GET /backups/key"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_BACKUP_KEY_SET] = { ROUTES("POST /backups/key"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON },
	/* No GET, which a read-only proxy would let through. */
	[OP_BACKUP_CREATE] = { ROUTES("POST /backups/create"),
		ROW(NODE, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_BACKUP_UPLOAD] = { ROUTES("POST /backups/upload"),
		ROW(NODE, ASKED, HOST, NEVER, REFUSED), JSON },
	[OP_TARGET_INSPECT] = { ROUTES("GET /backups/target"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_TARGET_SET] = { ROUTES("POST /backups/target"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON },
	[OP_TARGET_REMOVE] = { ROUTES("DELETE /backups/target"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },
	[OP_BACKUP_JOB_LIST] = { ROUTES("GET /backups/jobs"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(backup_run)) },
	[OP_BACKUP_JOB_NEW] = { ROUTES("POST /backups/jobs"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		STARTS_WORK,
		PARAMS(P(detached)) },
	[OP_BACKUP_JOB_CANCEL] = { ROUTES("DELETE /backups/jobs/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },
	[OP_HOLD_INSPECT] = { ROUTES("GET /swarm/hold"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_HOLD_END] = { ROUTES("DELETE /swarm/hold"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },

	[OP_SECRET_LIST] = { ROUTES("GET /secrets"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_CONFIG_LIST] = { ROUTES("GET /configs"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED), ON_CONFIGS,
		PARAMS(P(filters)) },

	[OP_SECRET_INSPECT] = { ROUTES("GET /secrets/{id}"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_SECRET_CREATE] = { ROUTES("POST /secrets/create"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON },
	[OP_SECRET_UPDATE] = { ROUTES("POST /secrets/{id}/update"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		PARTS(REMOVES),
		PARAMS(P(version), P(forget)) },
	[OP_SECRET_REMOVE] = { ROUTES("DELETE /secrets/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARTS(REMOVES) },
	[OP_CONFIG_INSPECT] = { ROUTES("GET /configs/{id}"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED), ON_CONFIGS },
	[OP_CONFIG_CREATE] = { ROUTES("POST /configs/create"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		ON_CONFIGS },
	[OP_CONFIG_UPDATE] = { ROUTES("POST /configs/{id}/update"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		PARTS(REMOVES), ON_CONFIGS,
		PARAMS(P(version), P(forget)) },
	[OP_CONFIG_REMOVE] = { ROUTES("DELETE /configs/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARTS(REMOVES), ON_CONFIGS },
	[OP_CONTENT] = {
		ROW(NODE, ASKED, NOTHING, ATTACH, REFUSED) },

	[OP_STACK_DEPLOY] = { ROUTES("POST /stacks/{id}/deploy"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		PARTS(USES_AND_REMOVES), TAKES_SPECS, REVISES_STACK,
		PARAMS(REVISION_PARAMS, PIN_PARAMS, P(base), P(prune), P(only),
		       P(keep_services), P(start), P(timeout_s), P(snapshot),
		       P(data_from), P(expires), P(from_docker),
		       P(shared_ties)) },
	[OP_STACK_LOGS] = { ROUTES("GET /stacks/{id}/logs"),
		ROW(NODE, LEADER, NOTHING, REQUEST, REFUSED), STREAMS,
		GATHERS_LOGS,
		PARAMS(LOG_PARAMS, P(removed), P(earlier), P(services)) },
	[OP_STACK_ROLLBACK] = { ROUTES("POST /stacks/{id}/rollback"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARTS(USES_AND_REMOVES), REVISES_STACK,
		PARAMS(REVISION_PARAMS, P(to), P(expect)) },
	[OP_STACK_RISKS] = { ROUTES("GET /stacks/{id}/risks"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(data_from), P(images), P(gather)) },
	[OP_APPLICATION_LIST] = { ROUTES("GET /swarm/applications"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		SEES_MANAGERS,
		PARAMS(P(name)) },
	[OP_STACK_HISTORY] = { ROUTES("GET /stacks/{id}/history"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters), P(variables)) },
	[OP_STACK_PROGRESS] = { ROUTES("GET /stacks/{id}/progress"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(record), P(since), P(wait_ms), P(brief), P(answer)) },
	[OP_STACK_CANCEL] = { ROUTES("DELETE /stacks/{id}/queue"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(P(record)) },
	[OP_STACK_STOP] = { ROUTES("POST /stacks/{id}/stop"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(P(services), P(timeout_s)) },
	[OP_STACK_START] = { ROUTES("POST /stacks/{id}/start"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), STARTS_WORK,
		PARAMS(P(services), P(timeout_s), P(all)) },
	[OP_STACK_RESTART] = { ROUTES("POST /stacks/{id}/restart"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), STARTS_WORK,
		PARAMS(P(services), P(timeout_s), P(all)) },
	[OP_STACK_RUN] = { ROUTES("POST /stacks/{id}/run"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		PARTS(USES), STARTS_WORK,
		PARAMS(P(service), P(name), P(options), P(follow_tag)) },
	[OP_STACK_REMOVE] = { ROUTES("DELETE /stacks/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARTS(USES_AND_REMOVES), REMOVES_SERVICES,
		PARAMS(P(ordered), P(volumes), P(message)) },

	[OP_POINT_LIST] = { ROUTES("GET /points"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_POINT_CREATE] = { ROUTES("POST /stacks/{id}/points"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), STARTS_WORK,
		PARAMS(P(message)) },
	[OP_POINT_REMOVE] = { ROUTES("DELETE /points/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },
	[OP_STACK_RESTORE] = { ROUTES("POST /stacks/{id}/restore"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		STARTS_WORK, REVISES_STACK,
		PARAMS(REVISION_PARAMS, P(to), P(expect), P(data_of),
		       P(data_from)) },
	[OP_VOLUME_CLONE] = { ROUTES("POST /swarm/volumes/clone"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), STARTS_WORK,
		PARAMS(P(name), P(on), P(to), P(point)) },
	[OP_FILL_INSPECT] = { ROUTES("GET /fills/{id}"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_FILL_CANCEL] = { ROUTES("DELETE /fills/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },
	[OP_DRILL_LIST] = { ROUTES("GET /drills"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_DRILL_START] = { ROUTES("POST /stacks/{id}/drill"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), STARTS_WORK },
	[OP_DRILL_CANCEL] = { ROUTES("DELETE /stacks/{id}/drill"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },

	[OP_CONTAINER_LIST] = { ROUTES("GET /containers/json"),
		ROW(NODE, ASKED, NOTHING, NEVER, WORKS),
		PARAMS(P(filters), P(all), P(limit), P(size), P(system),
		       P(cluster)) },
	[OP_CONTAINER_INSPECT] = { ROUTES("GET /containers/{id}/json"),
		ROW(NODE, ASKED, NOTHING, NEVER, WORKS),
		ABOUT(CONTAINER),
		PARAMS(P(size)) },
	[OP_CONTAINER_LOGS] = { ROUTES("GET /containers/{id}/logs"),
		ROW(NODE, ASKED, NOTHING, NEVER, WORKS), STREAMS,
		ABOUT(CONTAINER),
		PARAMS(LOG_PARAMS) },

	[OP_IMAGE_LIST] = { ROUTES("GET /images/json"),
		ROW(IMAGES, ASKED, NOTHING, NEVER, WORKS),
		PARAMS(P(filters), P(all)) },
	[OP_IMAGE_INSPECT] = { ROUTES("GET /images/{name}/json"),
		ROW(IMAGES, ASKED, NOTHING, NEVER, WORKS) },
	[OP_IMAGE_LOAD] = { ROUTES("POST /images/load"),
		ROW(UPLOAD, ASKED, HOST, NEVER, WORKS), ADDS_IMAGE,
		PARAMS(P(name), P(quiet), P(restored)) },
	[OP_IMAGE_PULL] = { ROUTES("POST /images/create"),
		ROW(PULL, ASKED, HOST, NEVER, WORKS), ADDS_IMAGE,
		PARAMS(P(from_image), P(from_src), P(tag), P(platform)) },
	[OP_IMAGE_IMPORT] = {
		ROW(UPLOAD, ASKED, HOST, NEVER, WORKS), ADDS_IMAGE,
		PARAMS(P(from_src), P(repo), P(tag), P(platform), P(message),
		       P(changes), P(name), P(quiet), P(restored)) },
	[OP_IMAGE_HISTORY] = { ROUTES("GET /images/{name}/history"),
		ROW(IMAGES, ASKED, NOTHING, NEVER, WORKS) },
	[OP_IMAGE_TAG] = { ROUTES("POST /images/{name}/tag"),
		ROW(IMAGES, ASKED, HOST, NEVER, WORKS),
		PARAMS(P(repo), P(tag)) },
	[OP_IMAGE_SAVE] = { ROUTES("GET /images/get", "GET /images/{name}/get"),
		ROW(SEND, ASKED, NOTHING, NEVER, WORKS), STREAMS,
		PARAMS(P(names)) },
	[OP_IMAGE_PUSH] = { ROUTES("POST /images/{name}/push"),
		ROW(SEND, ASKED, HOST, NEVER, WORKS),
		PARAMS(P(tag)) },
	[OP_IMAGE_REMOVE] = { ROUTES("DELETE /images/{name}"),
		ROW(IMAGES, ASKED, HOST, NEVER, WORKS),
		PARAMS(P(force)) },
	[OP_IMAGE_PRUNE] = { ROUTES("POST /images/prune"),
		ROW(IMAGES, ASKED, HOST, NEVER, WORKS),
		PARAMS(P(filters)) },
	[OP_DISTRIBUTION] = { ROUTES("GET /distribution/{name}/json"),
		ROW(REGISTRY, ASKED, NOTHING, NEVER, WORKS),
		PARAMS(P(service), P(stack), P(expected), P(needs_current)) },

	[OP_VOLUME_LIST] = { ROUTES("GET /volumes"),
		ROW(VOLUMES, ASKED, NOTHING, NEVER, WORKS),
		PARAMS(P(filters), P(node)) },
	[OP_VOLUME_INSPECT] = {
		ROUTES("GET /volumes/{id}", "GET /swarm/volumes/{id}"),
		ROW(VOLUMES, ASKED, NOTHING, NEVER, WORKS), ABOUT(NODE) },
	[OP_VOLUME_REMOVE] = {
		ROUTES("DELETE /volumes/{id}", "DELETE /swarm/volumes/{id}"),
		ROW(VOLUMES, ASKED, HOST, NEVER, WORKS), ABOUT(NODE),
		PARAMS(P(force), P(purge), P(report)) },
	[OP_VOLUME_EXPORT] = { ROUTES("GET /volumes/{id}/export"),
		ROW(FILES, ASKED, NOTHING, NEVER, WORKS), ABOUT(NODE),
		PARAMS(P(path)) },
	[OP_SERVICE_LAYERS] = { ROUTES("GET /services/{id}/layers"),
		ROW(FILES, ASKED, NOTHING, NEVER, WORKS), ABOUT(NODE),
		PARAMS(P(task)) },
	[OP_VOLUME_IMPORT] = { ROUTES("PUT /volumes/{id}/import"),
		ROW(FILES, ASKED, HOST, NEVER, WORKS), RAW_BODY,
		ABOUT(NODE),
		PARAMS(P(path), P(copy_owner), P(keep_types)) },
	[OP_MIGRATION] = { ROUTES("POST /volumes/{id}/migration"),
		ROW(FILES, ASKED, HOST, NEVER, WORKS), ABOUT(NODE),
		PARAMS(P(path), P(fill)) },
	/* It reveals information about any file on the host, so it is treated
	 * as a change. */
	[OP_FOLDER_COMPARE] = { ROUTES("POST /swarm/folders/compare"),
		ROW(VOLUMES, ASKED, HOST, NEVER, WORKS), JSON, ABOUT(NODE) },
	[OP_VOLUME_CREATE] = { ROUTES("POST /volumes/create"),
		ROW(VOLUMES, ASKED, HOST, NEVER, WORKS), JSON,
		PARAMS(P(node)) },
	[OP_VOLUME_PRUNE] = { ROUTES("POST /volumes/prune"),
		ROW(VOLUMES, ASKED, HOST, NEVER, WORKS),
		PARAMS(P(filters), P(purge)) },
	[OP_SWARM_VOLUMES] = { ROUTES("GET /swarm/volumes"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(name)) },
	[OP_VOLUME_MOVE] = { ROUTES("POST /swarm/volumes/move"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), STARTS_WORK,
		PARAMS(COPY_PARAMS, P(to), P(cancel)) },
	[OP_VOLUME_ABANDON] = { ROUTES("POST /swarm/volumes/abandon"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(COPY_PARAMS) },
	[OP_VOLUME_PROMOTE] = { ROUTES("POST /swarm/volumes/promote"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(COPY_PARAMS, P(deleted), P(dry_run)) },
	[OP_VOLUME_UNDELETE] = { ROUTES("POST /swarm/volumes/undelete"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(COPY_PARAMS) },
	[OP_DATA_LIST] = { ROUTES("GET /swarm/data"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(filters)) },
	[OP_DATA_WARNINGS] = { ROUTES("GET /services/{id}/warnings"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_VOLUME_DISCARD] = { ROUTES("POST /swarm/volumes/discard"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED),
		PARAMS(COPY_PARAMS, P(deleted)) },
	[OP_MOVE_INSPECT] = { ROUTES("GET /swarm/moves/{id}"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },
	[OP_NODE_DRAIN] = { ROUTES("GET /nodes/{id}/drain"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED),
		PARAMS(P(back)) },
	[OP_SERVICE_TIES] = { ROUTES("GET /services/{id}/ties"),
		ROW(CONTROL, LEADER, NOTHING, REQUEST, REFUSED) },

	[OP_CONTAINER_TOP] = { ROUTES("GET /containers/{id}/top"),
		ROW(CONTAINER, ASKED, NOTHING, NEVER, WORKS),
		ABOUT(CONTAINER),
		PARAMS(P(ps_args)) },
	[OP_CONTAINER_STATS] = { ROUTES("GET /containers/{id}/stats"),
		ROW(CONTAINER, ASKED, NOTHING, NEVER, WORKS), STREAMS,
		ABOUT(CONTAINER),
		PARAMS(P(stream), P(one_shot)) },
	[OP_CONTAINER_KILL] = { ROUTES("POST /containers/{id}/kill"),
		ROW(NODE, ASKED, HOST, NEVER, WORKS), ABOUT(CONTAINER),
		PARAMS(P(signal)) },
	[OP_CONTAINER_PAUSE] = { ROUTES("POST /containers/{id}/pause"),
		ROW(NODE, ASKED, HOST, NEVER, WORKS), ABOUT(CONTAINER) },
	[OP_CONTAINER_UNPAUSE] = { ROUTES("POST /containers/{id}/unpause"),
		ROW(NODE, ASKED, HOST, NEVER, WORKS), ABOUT(CONTAINER) },
	[OP_CONTAINER_STOP] = { ROUTES("POST /containers/{id}/stop"),
		ROW(NODE, ASKED, HOST, NEVER, WORKS), ABOUT(CONTAINER),
		PARAMS(P(signal), P(timeout_s)) },
	[OP_CONTAINER_RESTART] = { ROUTES("POST /containers/{id}/restart"),
		ROW(NODE, ASKED, HOST, NEVER, WORKS), ABOUT(CONTAINER),
		PARAMS(P(signal), P(timeout_s)) },
	[OP_CONTAINER_START] = { ROUTES("POST /containers/{id}/start"),
		ROW(NODE, ASKED, HOST, NEVER, WORKS), ABOUT(CONTAINER) },
	[OP_CONTAINER_WAIT] = { ROUTES("POST /containers/{id}/wait"),
		ROW(NODE, ASKED, HOST, NEVER, WORKS), STREAMS,
		ABOUT(CONTAINER),
		PARAMS(P(condition), P(finished)) },
	[OP_CONTAINER_FORWARD] = { ROUTES("POST /containers/{id}/forward"),
		ROW(CONTAINER, ASKED, HOST, NEVER, WORKS), ABOUT(CONTAINER),
		STARTS_WORK,
		PARAMS(P(port)) },
	[OP_ARCHIVE_READ] = {
		ROUTES("GET /containers/{id}/archive",
		       "HEAD /containers/{id}/archive"),
		ROW(FILES, ASKED, NOTHING, NEVER, WORKS), ABOUT(CONTAINER),
		PARAMS(P(path)) },
	[OP_ARCHIVE_WRITE] = { ROUTES("PUT /containers/{id}/archive"),
		ROW(FILES, ASKED, HOST, NEVER, WORKS), RAW_BODY,
		ABOUT(CONTAINER),
		PARAMS(P(path), P(copy_owner), P(keep_types)) },
	[OP_CONTAINER_EXPORT] = { ROUTES("GET /containers/{id}/export"),
		ROW(FILES, ASKED, NOTHING, NEVER, WORKS), ABOUT(CONTAINER) },
	[OP_CONTAINER_CHANGES] = { ROUTES("GET /containers/{id}/changes"),
		ROW(FILES, ASKED, NOTHING, NEVER, WORKS), ABOUT(CONTAINER) },
	[OP_CONTAINER_CREATE] = { ROUTES("POST /containers/create"),
		ROW(NODE, ASKED, SWARM, ATTACH, REFUSED), JSON, PARTS(USES),
		PARAMS(P(name), P(platform)) },
	[OP_CONTAINER_REMOVE] = { ROUTES("DELETE /containers/{id}"),
		ROW(NODE, ASKED, SWARM, ATTACH, REFUSED), ABOUT(CONTAINER),
		PARAMS(P(force), P(drop_volumes)) },
	[OP_CONTAINER_RENAME] = { ROUTES("POST /containers/{id}/rename"),
		ROW(NODE, ASKED, SWARM, ATTACH, REFUSED), ABOUT(CONTAINER),
		PARAMS(P(name)) },
	[OP_CONTAINER_UPDATE] = { ROUTES("POST /containers/{id}/update"),
		ROW(NODE, ASKED, SWARM, ATTACH, REFUSED), JSON,
		ABOUT(CONTAINER) },
	[OP_CONTAINER_ATTACH] = { ROUTES("POST /containers/{id}/attach"),
		ROW(CONTAINER, ASKED, HOST, NEVER, WORKS), ABOUT(CONTAINER),
		STARTS_WORK,
		PARAMS(P(stream), P(in), P(out), P(err), P(detach_keys),
		       P(this_run), P(marks_end)) },
	[OP_CONTAINER_RESIZE] = { ROUTES("POST /containers/{id}/resize"),
		ROW(CONTAINER, ASKED, HOST, NEVER, WORKS), ABOUT(CONTAINER),
		PARAMS(P(lines), P(columns)) },
	[OP_TASK_CREATE] = { ROUTES("POST /tasks/create"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED), JSON,
		PARTS(USES), STARTS_WORK,
		PARAMS(PIN_PARAMS, P(name), P(auto_remove), P(detach),
		       P(for_run), P(restart), P(retries), P(one_off),
		       P(options)) },
	[OP_TASK_REMOVE] = { ROUTES("DELETE /tasks/{id}"),
		ROW(CONTROL, LEADER, SWARM, REQUEST, REFUSED) },
	[OP_CONTAINER_PRUNE] = { ROUTES("POST /containers/prune"),
		ROW(NODE, ASKED, HOST, NEVER, WORKS),
		PARAMS(P(filters)) },
	[OP_BUILD_PRUNE] = { ROUTES("POST /build/prune"),
		ROW(CONTAINER, ASKED, HOST, NEVER, WORKS) },
	[OP_PLUGIN_LIST] = { ROUTES("GET /plugins"),
		ROW(CONTAINER, ASKED, NOTHING, NEVER, WORKS) },

	[OP_EXEC_CREATE] = { ROUTES("POST /containers/{id}/exec"),
		ROW(EXEC, ASKED, HOST, NEVER, WORKS), JSON, ABOUT(CONTAINER),
		STARTS_WORK },
	[OP_EXEC_START] = { ROUTES("POST /exec/{id}/start"),
		ROW(EXEC, ASKED, HOST, NEVER, WORKS), JSON, ABOUT(EXEC) },
	[OP_EXEC_RESIZE] = { ROUTES("POST /exec/{id}/resize"),
		ROW(EXEC, ASKED, HOST, NEVER, WORKS), ABOUT(EXEC),
		PARAMS(P(lines), P(columns)) },
	[OP_EXEC_INSPECT] = { ROUTES("GET /exec/{id}/json"),
		ROW(EXEC, ASKED, NOTHING, NEVER, WORKS), ABOUT(EXEC) },

	[OP_IMAGE_SOURCES] = {
		ROW(NODE, ASKED, NOTHING, ATTACH, REFUSED) },

	/* Its routes are in refusals[]. */
	[OP_NOT_SUPPORTED] = {
		ROW(CONTROL, ASKED, NOTHING, NEVER, WORKS) },
};
_Static_assert(ARRAY_LEN(rows) == OP_END, "the last operation has no row");
/* clang-format on */

/* Docker's routes that are refused with a reason instead of a 404. */
static const struct refusal {
	const char *route, *what;
} refusals[] = {
	{ "POST /commit", "making images of containers" },
	{ "POST /build", "building images" },
	{ "GET /images/search", "searching registries" },
};

const struct op_row *
op_row(enum op op)
{
	static const struct op_row none;

	return (size_t)op < ARRAY_LEN(rows) ? &rows[op] : &none;
}

bool
op_only_reads(enum op op)
{
	const struct op_row *row = op_row(op);

	return row->changes == OP_CHANGES_NOTHING &&
	       (row->routes[0] == NULL || str_starts(row->routes[0], "GET "));
}

/* Returns whether the path matches. ret gets the part that matches the
 * braces. */
static bool
match_path(const char *pattern, const char *path, size_t len,
	   struct op_match *ret)
{
	const char *open = strchr(pattern, '{');
	const char *close, *tail;
	size_t head_len, tail_len;
	bool many;

	if (!open)
		return strlen(pattern) == len && !memcmp(pattern, path, len);
	close = strchr(open, '}');
	check(close);
	tail = close + 1;
	many = open[1] == 'n';
	head_len = (size_t)(open - pattern);
	tail_len = strlen(tail);
	if (len <= head_len + tail_len ||
	    memcmp(path, pattern, head_len) != 0 ||
	    memcmp(path + len - tail_len, tail, tail_len) != 0)
		return false;
	ret->arg = path + head_len;
	ret->arg_len = len - head_len - tail_len;
	return many || !memchr(ret->arg, '/', ret->arg_len);
}

static bool
match(const char *route, const char *method, const char *path, size_t len,
      struct op_match *ret)
{
	size_t method_len = strlen(method);

	*ret = (struct op_match){ 0 };
	return !strncmp(route, method, method_len) &&
	       route[method_len] == ' ' &&
	       match_path(route + method_len + 1, path, len, ret);
}

static bool
match_row(const struct op_row *row, const char *method, const char *path,
	  size_t len, struct op_match *ret)
{
	for (size_t i = 0; i < OP_ROUTES_MAX && row->routes[i] != NULL; i++)
		if (match(row->routes[i], method, path, len, ret))
			return true;
	return false;
}

bool
op_find(const char *method, const char *path, size_t len, struct op_match *ret)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		if (!match_row(&rows[i], method, path, len, ret))
			continue;
		ret->op = (enum op)i;
		return true;
	}
	for (size_t i = 0; i < ARRAY_LEN(refusals); i++) {
		if (!match(refusals[i].route, method, path, len, ret))
			continue;
		ret->op = OP_NOT_SUPPORTED;
		ret->refused = refusals[i].what;
		return true;
	}
	return false;
}
