/*
 * op.h - the operations of the API. Each is one row: its routes, who answers,
 * what it changes, whether it goes to the leader, whether it works while the
 * node is locked, and which part of the program has its handler. Every layer
 * reads that row; none keeps a list of its own. "A new API operation" in
 * man/internals/recipes.md says how to add one. An operation is for admins
 * unless op_least_role() of core/api/rights/rights.h says otherwise.
 */
#ifndef CORE_PROTOCOL_OP_H
#define CORE_PROTOCOL_OP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/codec/release.h"

/*
 * Managers of different versions send these numbers to each other, and stored
 * receipts were computed from them (core/api/receipt.c). So a number never
 * changes, and the number of a removed operation is never reused. A new
 * operation takes the next free number.
 */
enum op {
	OP_PING = 1,
	OP_VERSION = 2,
	OP_INFO = 3,
	OP_EVENTS = 4,
	OP_AUTH = 5,
	OP_SYSTEM_DF = 6,
	OP_SWARM_INSPECT = 7,
	OP_SWARM_INIT = 8,
	OP_SWARM_LEAVE = 9,
	OP_SWARM_UPDATE = 10,
	OP_SWARM_JOIN = 11,
	OP_SWARM_UNLOCK_KEY = 12,
	OP_NODE_LIST = 13,
	OP_NODE_INSPECT = 14,
	OP_NODE_UPDATE = 15,
	OP_NODE_REMOVE = 16,
	OP_SERVICE_LIST = 17,
	OP_SERVICE_CREATE = 18,
	OP_SERVICE_INSPECT = 19,
	OP_SERVICE_UPDATE = 20,
	OP_SERVICE_REMOVE = 21,
	OP_SERVICE_REBALANCE = 22,
	OP_SERVICE_LOGS = 23,
	OP_TASK_LIST = 24,
	OP_TASK_INSPECT = 25,
	OP_TASK_LOGS = 26,
	OP_NETWORK_LIST = 27,
	OP_NETWORK_INSPECT = 28,
	OP_SECRET_LIST = 29,
	OP_CONFIG_LIST = 30,
	OP_CONTAINER_LIST = 31,
	OP_CONTAINER_INSPECT = 32,
	OP_CONTAINER_LOGS = 33,
	OP_IMAGE_LIST = 34,
	OP_IMAGE_INSPECT = 35,
	OP_IMAGE_LOAD = 36,
	OP_IMAGE_REMOVE = 37,
	OP_IMAGE_PRUNE = 38,
	OP_DISTRIBUTION = 39,
	OP_NOT_SUPPORTED = 40, /* the request's target says which */
	OP_SWARM_UNLOCK = 41,
	OP_NETWORK_CREATE = 42,
	OP_NETWORK_REMOVE = 43,
	OP_NETWORK_PRUNE = 44,
	OP_SWARM_DOCTOR = 45,
	OP_NETWORK_CONNECT = 46,
	OP_NETWORK_DISCONNECT = 47,
	OP_VOLUME_LIST = 48,
	OP_VOLUME_INSPECT = 49,
	OP_VOLUME_REMOVE = 50,
	OP_IMAGE_PULL = 51,
	/* Where a pull on this host gets an image: core/protocol/sharing.h. It
	 * has no route, because only the daemon asks. */
	OP_IMAGE_SOURCES = 52,
	OP_IMAGE_HISTORY = 53,
	OP_IMAGE_TAG = 54,
	OP_IMAGE_SAVE = 55,
	OP_IMAGE_PUSH = 56,
	OP_REGISTRY_LIST = 57,
	OP_REGISTRY_ADD = 58,
	OP_REGISTRY_REMOVE = 59,
	OP_SECRET_INSPECT = 60,
	OP_SECRET_CREATE = 61,
	OP_SECRET_UPDATE = 62,
	OP_SECRET_REMOVE = 63,
	OP_CONFIG_INSPECT = 64,
	OP_CONFIG_CREATE = 65,
	OP_CONFIG_UPDATE = 66,
	OP_CONFIG_REMOVE = 67,
	/* The content of a secret or config, for a task of this node. It has no
	 * route, because only the daemon asks. */
	OP_CONTENT = 68,
	OP_STACK_DEPLOY = 69, /* core/protocol/stack.h */
	OP_STACK_REMOVE = 70,
	OP_VOLUME_CREATE = 71,
	OP_VOLUME_PRUNE = 72,
	OP_SWARM_VOLUMES = 73, /* the volumes of all nodes */
	OP_EXEC_CREATE = 74,
	OP_EXEC_START = 75,
	OP_EXEC_RESIZE = 76,
	OP_EXEC_INSPECT = 77,
	OP_CONTAINER_TOP = 78,
	OP_CONTAINER_KILL = 79,
	OP_CONTAINER_STOP = 80,
	OP_CONTAINER_RESTART = 81,
	OP_CONTAINER_START = 82,
	OP_CONTAINER_WAIT = 83,
	OP_CONTAINER_STATS = 84,
	OP_CONTAINER_PRUNE = 85,
	OP_PLUGIN_LIST = 86,
	OP_CONTAINER_FORWARD = 87, /* to a port of a container; not Docker's */
	OP_METRICS = 88,	   /* for Prometheus */
	OP_SWARM_OVERVIEW = 89,	   /* for the page, net/ui */
	OP_ARCHIVE_READ = 90,	   /* files of a container */
	OP_ARCHIVE_WRITE = 91,
	OP_CONTAINER_EXPORT = 92,
	OP_CONTAINER_CHANGES = 93,
	OP_CONTAINER_CREATE = 94,
	OP_CONTAINER_REMOVE = 95,
	OP_CONTAINER_ATTACH = 96,
	OP_CONTAINER_RESIZE = 97,
	OP_TASK_CREATE = 98, /* a container without a service, on any node */
	OP_TASK_REMOVE = 99,
	OP_BUILD_PRUNE = 100,  /* a part of "docker system prune" */
	OP_IMAGE_IMPORT = 101, /* POST /images/create?fromSrc= */
	OP_CONTAINER_RENAME = 102,
	OP_CONTAINER_PAUSE = 103,
	OP_CONTAINER_UNPAUSE = 104,
	OP_CONTAINER_UPDATE = 105,
	OP_SWARM_PROBLEMS = 106, /* core/api/problems/problems.h */
	/* core/api/volume */
	OP_VOLUME_MOVE = 107,
	OP_VOLUME_ABANDON = 108,
	OP_VOLUME_PROMOTE = 109,
	OP_VOLUME_DISCARD = 110, /* a former copy */
	OP_MOVE_INSPECT = 111,
	OP_NODE_DRAIN = 112, /* the progress of a drain */
	OP_SERVICE_TIES = 113,
	OP_VOLUME_EXPORT = 114,
	OP_VOLUME_IMPORT = 115,
	OP_STACK_LOGS = 116,
	OP_STACK_ROLLBACK = 117,
	OP_REGISTRY_TRUST = 118,
	OP_SERVICE_RUN = 119,
	OP_SERVICE_RUNS = 120,
	OP_RECEIVER_LIST = 121,
	OP_RECEIVER_ADD = 122,
	OP_RECEIVER_REMOVE = 123,
	OP_RECEIVER_TEST = 124,
	/* core/backup */
	OP_BACKUP_KEY = 125,
	OP_BACKUP_KEY_SET = 126,
	OP_BACKUP_CREATE = 127,
	OP_BACKUP_UPLOAD = 128,
	OP_HOLD_INSPECT = 129,
	OP_HOLD_END = 130,
	OP_TARGET_INSPECT = 131,
	OP_TARGET_SET = 132,
	OP_TARGET_REMOVE = 133,
	OP_BACKUP_JOB_LIST = 134,
	OP_BACKUP_JOB_NEW = 135,
	OP_BACKUP_JOB_CANCEL = 136,
	/* core/cert */
	OP_CERT_LIST = 137,
	OP_CERT_ROOT = 138,
	OP_CERT_INSPECT = 139,
	OP_CERT_ADD = 140,
	OP_CERT_RENEW = 141,
	OP_CERT_REMOVE = 142,
	/* core/floating */
	OP_ADDRESS_LIST = 143,
	OP_ADDRESS_CREATE = 144,
	OP_ADDRESS_INSPECT = 145,
	OP_ADDRESS_MOVE = 146,
	OP_ADDRESS_REMOVE = 147,
	/* core/proxy/problems.c */
	OP_ROUTE_LIST = 148,
	/* core/api/ca.c */
	OP_TOKEN_CREATE = 149,
	/* core/rollout */
	OP_ROLLOUT_INSPECT = 150,
	OP_ROLLOUT_UPGRADE = 151,
	OP_ROLLOUT_BACK = 152,
	OP_ROLLOUT_REBOOT = 153,
	OP_ROLLOUT_FINISH = 154,
	/* core/node/request/watch.c */
	OP_WATCH = 155,
	/* net/daemon/host_usage.c */
	OP_SERVICE_USAGE = 156,
	/* core/api/volume */
	OP_VOLUME_UNDELETE = 157,
	OP_DATA_LIST = 158,
	OP_DATA_WARNINGS = 159,
	/* core/api/problems/promises.c */
	OP_PROMISE_LIST = 160,
	/* core/proxy/maintenance.c */
	OP_ROUTE_MAINTENANCE_ON = 161,
	OP_ROUTE_MAINTENANCE_OFF = 162,
	/* core/node/request/watch.c */
	OP_ROUTE_LOGS = 163,
	/* core/system_image */
	OP_SYSTEM_IMAGE_LIST = 164,
	OP_SYSTEM_IMAGE_UPDATE = 165,
	/* core/history */
	OP_STACK_HISTORY = 166,
	/* core/point */
	OP_POINT_LIST = 167,
	OP_POINT_CREATE = 168,
	OP_POINT_REMOVE = 169,
	OP_STACK_RESTORE = 170,
	OP_VOLUME_CLONE = 171,
	OP_FILL_INSPECT = 172,
	OP_FILL_CANCEL = 173,
	/* core/drill */
	OP_DRILL_LIST = 174,
	OP_DRILL_START = 175,
	OP_DRILL_CANCEL = 176,
	/* net/daemon/api/files.c */
	OP_MIGRATION = 177,
	/* exec/mount/volumes_api.c */
	OP_FOLDER_COMPARE = 178,
	/* core/api/stack */
	OP_STACK_STOP = 179,
	OP_STACK_START = 180,
	OP_STACK_RESTART = 181,
	OP_STACK_RUN = 182,
	/* core/user */
	OP_USER_LIST = 183,
	OP_USER_ADD = 184,
	OP_USER_REMOVE = 185,
	OP_USER_LOGINS = 186,
	OP_USER_SELF = 187,
	/* core/audit. The second has no route, because only daemons ask. */
	OP_AUDIT_LIST = 188,
	OP_AUDIT_ADD = 189,
	OP_PROBLEM_ACKNOWLEDGE = 190,
	OP_USER_UPDATE = 191,
	/* core/images. The first has no route, because only managers ask. */
	OP_IMAGE_RECORD = 192,
	OP_IMAGE_COPIES = 193,
	/* core/protect */
	OP_STACK_RISKS = 194,
	/* core/history */
	OP_STACK_PROGRESS = 195,
	OP_STACK_CANCEL = 196,
	/* net/daemon/api/files.c */
	OP_SERVICE_LAYERS = 197,
	/* core/public_dns */
	OP_DNS_INSPECT = 198,
	OP_DNS_NAMES = 199,
	OP_DNS_SET = 200,
	OP_DNS_REMOVE = 201,
	/* core/protect */
	OP_APPLICATION_LIST = 202,
	OP_END /* one more than the last operation */
};

/* The part of the program that has the handler. */
enum op_at {
	OP_AT_CONTROL = 1, /* core/api/control.c */
	OP_AT_NODE,	   /* core/node/request/request.c */
	OP_AT_IMAGES,	   /* exec/image/answer.c */
	OP_AT_VOLUMES,	   /* exec/mount/volumes_api.c */
	/* In net/daemon/api: */
	OP_AT_USAGE,
	OP_AT_UPLOAD, /* while the body still arrives */
	OP_AT_PULL,
	OP_AT_REGISTRY,
	OP_AT_SEND,
	OP_AT_EXEC,
	OP_AT_CONTAINER,
	OP_AT_METRICS,
	OP_AT_FILES,
	OP_AT_SERVER, /* net/http/conn.c */
};

/* The node that answers. */
enum op_by {
	OP_BY_ASKED = 1, /* the node that got the request, in a swarm or not */
	OP_BY_LEADER,	 /* the leader; a node that is not a manager refuses */
	/* The leader; a node that is not a manager answers for itself. */
	OP_BY_LEADER_OR_ASKED,
};

enum op_changes {
	OP_CHANGES_NOTHING = 1,
	OP_CHANGES_HOST, /* this host, or its membership in a swarm */
	/* The replicated tables. It gets a key and leaves a receipt, so that it
	 * takes effect once, even if it is sent again after a failover. */
	OP_CHANGES_SWARM,
};

/* How the request reaches the leader from another node. */
enum op_forward {
	OP_FORWARD_NEVER = 1,
	OP_FORWARD_REQUEST, /* a manager sends MESSAGE_REQUEST, and passes the
			     * answer on */
	OP_FORWARD_ATTACH,  /* any node sends MESSAGE_ATTACH, and answers when
			     * its own part is done */
};

/* A change that uses networks, secrets or configs, and one that removes or
 * replaces them, must wait for each other. */
enum op_parts {
	OP_USES_PARTS = 1,
	OP_REMOVES_PARTS = 2,
	OP_USES_AND_REMOVES_PARTS = 3, /* waits for all of them */
};

/* The kind of the target, if the API of the container's node must answer. */
enum op_about {
	OP_ABOUT_CONTAINER = 1,
	OP_ABOUT_EXEC, /* a command in a container */
	OP_ABOUT_NODE, /* something on the node in the parameter "node" */
};

#define OP_ROUTES_MAX 3

struct op_row {
	/* "GET /nodes/{id}": {id} is one segment of the path, {name} is one or
	 * more, as the names of images have slashes. */
	const char *routes[OP_ROUTES_MAX];
	enum op_at at;
	enum op_by by;
	enum op_changes changes;
	enum op_forward forward;
	bool when_locked; /* works while the node's store is locked */

	/* Rarely set: */
	bool reads_json;   /* the body is JSON, not a form */
	bool enters_swarm; /* makes this node a member: init, join */
	/* A worker sends it to the leader as MESSAGE_ATTACH, because it may be
	 * about this host only. */
	bool from_workers;
	bool raw_body; /* the handler takes the connection and reads the body */
	bool streams;  /* the answer may last until the client disconnects */
	bool sees_managers; /* the handler needs control_env's members */
	bool leaderless;    /* a manager without a leader answers itself */
	bool starts_work;   /* a success only means that the work has begun */
	bool takes_specs;   /* the body has new specs of services */
	bool revises_stack; /* a deployment, or a rollback of any kind */
	bool removes_services;
	bool gathers_logs; /* of tasks on any node */
	bool adds_image;   /* to this host, after its response has begun */
	bool on_configs;   /* it shares its handler with that for secrets */
	enum op_parts parts;
	enum op_about about;
	/* Set if the previous release lacks it: core/manager/upgrade.h. */
	enum swarm_release since;
	/* The members of struct params that it takes, ending with 0; or NULL.
	 * params_is_declared() adds those of whole classes of operations. */
	const uint16_t *params;
};

/* Never NULL: the row of an unknown number has nothing set. */
const struct op_row *op_row(enum op op);

/* Returns whether the operation has no effect at all, unlike sending a test
 * alert, for example. */
bool op_only_reads(enum op op);

static inline bool
op_is_for_leader(enum op op)
{
	return op_row(op)->forward == OP_FORWARD_REQUEST;
}

/* Returns whether the operation leaves a receipt and so takes effect once. */
static inline bool
op_has_receipt(enum op op)
{
	return op_row(op)->changes == OP_CHANGES_SWARM;
}

struct op_match {
	enum op op;
	const char *arg; /* the part of the path that matches {id} or {name}, or
			    NULL */
	size_t arg_len;
	const char *refused; /* OP_NOT_SUPPORTED: "creating secrets" */
};
/* Finds the operation of a method and a path of len bytes, without version and
 * query. Returns false if there is none. */
bool op_find(const char *method, const char *path, size_t len,
	     struct op_match *ret);

#endif
