/* op_test.c - every operation has a row, and the columns of each row agree. */
#include "core/protocol/op.h"

#include "core/base/base.h"
#include "test/t.h"

static bool
begins(const char *s, const char *with)
{
	return strncmp(s, with, strlen(with)) == 0;
}

/* Other managers send these numbers, and stored receipts were made from them.
 * Add new operations at the end; never move a line. */
T(numbers_never_change)
{
	static const char *const routes[] = {
		"GET /_ping",
		"GET /version",
		"GET /info",
		"GET /events",
		"POST /auth",
		"GET /system/df",
		"GET /swarm",
		"POST /swarm/init",
		"POST /swarm/leave",
		"POST /swarm/update",
		"POST /swarm/join",
		"GET /swarm/unlockkey",
		"GET /nodes",
		"GET /nodes/{id}",
		"POST /nodes/{id}/update",
		"DELETE /nodes/{id}",
		"GET /services",
		"POST /services/create",
		"GET /services/{id}",
		"POST /services/{id}/update",
		"DELETE /services/{id}",
		"POST /services/{id}/rebalance",
		"GET /services/{id}/logs",
		"GET /tasks",
		"GET /tasks/{id}",
		"GET /tasks/{id}/logs",
		"GET /networks",
		"GET /networks/{id}",
		"GET /secrets",
		"GET /configs",
		"GET /containers/json",
		"GET /containers/{id}/json",
		"GET /containers/{id}/logs",
		"GET /images/json",
		"GET /images/{name}/json",
		"POST /images/load",
		"DELETE /images/{name}",
		"POST /images/prune",
		"GET /distribution/{name}/json",
		NULL, /* OP_NOT_SUPPORTED */
		"POST /swarm/unlock",
		"POST /networks/create",
		"DELETE /networks/{id}",
		"POST /networks/prune",
		"GET /swarm/doctor",
		"POST /networks/{id}/connect",
		"POST /networks/{id}/disconnect",
		"GET /volumes",
		"GET /volumes/{id}",
		"DELETE /volumes/{id}",
		"POST /images/create",
		NULL, /* OP_IMAGE_SOURCES */
		"GET /images/{name}/history",
		"POST /images/{name}/tag",
		"GET /images/get",
		"POST /images/{name}/push",
		"GET /registries",
		"POST /registries/create",
		"DELETE /registries/{id}",
		"GET /secrets/{id}",
		"POST /secrets/create",
		"POST /secrets/{id}/update",
		"DELETE /secrets/{id}",
		"GET /configs/{id}",
		"POST /configs/create",
		"POST /configs/{id}/update",
		"DELETE /configs/{id}",
		NULL, /* OP_CONTENT */
		"POST /stacks/{id}/deploy",
		"DELETE /stacks/{id}",
		"POST /volumes/create",
		"POST /volumes/prune",
		"GET /swarm/volumes",
		"POST /containers/{id}/exec",
		"POST /exec/{id}/start",
		"POST /exec/{id}/resize",
		"GET /exec/{id}/json",
		"GET /containers/{id}/top",
		"POST /containers/{id}/kill",
		"POST /containers/{id}/stop",
		"POST /containers/{id}/restart",
		"POST /containers/{id}/start",
		"POST /containers/{id}/wait",
		"GET /containers/{id}/stats",
		"POST /containers/prune",
		"GET /plugins",
		"POST /containers/{id}/forward",
		"GET /metrics",
		"GET /swarm/overview",
		"GET /containers/{id}/archive",
		"PUT /containers/{id}/archive",
		"GET /containers/{id}/export",
		"GET /containers/{id}/changes",
		"POST /containers/create",
		"DELETE /containers/{id}",
		"POST /containers/{id}/attach",
		"POST /containers/{id}/resize",
		"POST /tasks/create",
		"DELETE /tasks/{id}",
		"POST /build/prune",
		NULL, /* that of a pull */
		"POST /containers/{id}/rename",
		"POST /containers/{id}/pause",
		"POST /containers/{id}/unpause",
		"POST /containers/{id}/update",
		"GET /swarm/problems",
		"POST /swarm/volumes/move",
		"POST /swarm/volumes/abandon",
		"POST /swarm/volumes/promote",
		"POST /swarm/volumes/discard",
		"GET /swarm/moves/{id}",
		"GET /nodes/{id}/drain",
		"GET /services/{id}/ties",
		"GET /volumes/{id}/export",
		"PUT /volumes/{id}/import",
		"GET /stacks/{id}/logs",
		"POST /stacks/{id}/rollback",
		"POST /registries/trust",
		"POST /services/{id}/run",
		"GET /services/{id}/runs",
		"GET /receivers",
		"POST /receivers/create",
		"DELETE /receivers/{id}",
		"POST /receivers/{id}/test",
		"GET /backups/key",
		"POST /backups/key",
		"POST /backups/create",
		"POST /backups/upload",
		"GET /swarm/hold",
		"DELETE /swarm/hold",
		"GET /backups/target",
		"POST /backups/target",
		"DELETE /backups/target",
		"GET /backups/jobs",
		"POST /backups/jobs",
		"DELETE /backups/jobs/{id}",
		"GET /certs",
		"GET /swarm/local-ca",
		"GET /certs/{id}",
		"POST /certs/create",
		"POST /certs/{id}/renew",
		"DELETE /certs/{id}",
		"GET /addresses",
		"POST /addresses/create",
		"GET /addresses/{id}",
		"POST /addresses/{id}/move",
		"DELETE /addresses/{id}",
		"GET /routes",
		"POST /swarm/tokens",
		"GET /rollouts/{id}",
		"POST /rollouts/upgrade",
		"POST /rollouts/upgrade/rollback",
		"POST /rollouts/reboot",
		"POST /rollouts/{id}/finish",
		"GET /watch",
		"GET /services/{id}/usage",
		"POST /swarm/volumes/undelete",
		"GET /swarm/data",
		"GET /services/{id}/warnings",
		"GET /swarm/promises",
		"POST /routes/maintenance",
		"DELETE /routes/maintenance",
		"GET /routes/logs",
		"GET /swarm/images",
		"POST /swarm/images/{id}/update",
		"GET /stacks/{id}/history",
		"GET /points",
		"POST /stacks/{id}/points",
		"DELETE /points/{id}",
		"POST /stacks/{id}/restore",
		"POST /swarm/volumes/clone",
		"GET /fills/{id}",
		"DELETE /fills/{id}",
		"GET /drills",
		"POST /stacks/{id}/drill",
		"DELETE /stacks/{id}/drill",
		"POST /volumes/{id}/migration",
		"POST /swarm/folders/compare",
		"POST /stacks/{id}/stop",
		"POST /stacks/{id}/start",
		"POST /stacks/{id}/restart",
		"POST /stacks/{id}/run",
		"GET /users",
		"POST /users/create",
		"DELETE /users/{id}",
		"GET /swarm/logins",
		"GET /swarm/user",
		"GET /swarm/audit",
		NULL, /* OP_AUDIT_ADD */
		"POST /swarm/problems/acknowledge",
		"POST /users/{id}/update",
		NULL, /* OP_IMAGE_RECORD */
		"GET /swarm/image-copies",
		"GET /stacks/{id}/risks",
		"GET /stacks/{id}/progress",
		"DELETE /stacks/{id}/queue",
		"GET /services/{id}/layers",
		"GET /swarm/dns",
		"GET /swarm/dns/names",
		"POST /swarm/dns",
		"DELETE /swarm/dns",
		"GET /swarm/applications",
	};

	for (size_t i = 0; i < ARRAY_LEN(routes); i++)
		EQ_STR(op_row((enum op)(i + 1))->routes[0], routes[i]);
	EQ(OP_END, ARRAY_LEN(routes) + 1);
}

/* Replaces the part in braces by "x". */
static enum op
find_example(const char *route)
{
	struct op_match m = { 0 };
	const char *path = strchr(route, ' ') + 1;
	const char *open = strchr(path, '{');
	char method[16], example[100];

	snprintf(method, sizeof(method), "%.*s", (int)(path - 1 - route),
		 route);
	if (open == NULL)
		snprintf(example, sizeof(example), "%s", path);
	else
		snprintf(example, sizeof(example), "%.*sx%s",
			 (int)(open - path), path, strchr(path, '}') + 1);
	OK(op_find(method, example, strlen(example), &m));
	OK((m.arg != NULL) == (open != NULL));
	return m.op;
}

T(each_route_finds_its_operation)
{
	for (enum op op = 1; op < OP_END; op++) {
		const struct op_row *row = op_row(op);

		for (size_t i = 0; i < OP_ROUTES_MAX && row->routes[i]; i++) {
			T_ROW(row->routes[i]);
			EQ(find_example(row->routes[i]), op);
		}
	}
}

static void
check_change(enum op op, const struct op_row *row)
{
	const char *route = row->routes[0];

	/* These only try out a registry or a receiver, or read all secrets. */
	if (op != OP_AUTH && op != OP_RECEIVER_TEST && op != OP_BACKUP_CREATE)
		EQ(row->changes == OP_CHANGES_NOTHING, begins(route, "GET "));
	if (row->changes == OP_CHANGES_SWARM) {
		OK(row->forward != OP_FORWARD_NEVER);
		OK(!row->when_locked);
	}
	if (row->reads_json)
		OK(begins(route, "POST "));
	if (row->parts != 0)
		EQ(row->changes, OP_CHANGES_SWARM);
}

static void
check_place(const struct op_row *row)
{
	EQ(row->by != OP_BY_ASKED, row->forward == OP_FORWARD_REQUEST);
	if (row->by == OP_BY_LEADER)
		OK(!row->when_locked);
	if (row->sees_managers)
		EQ(row->by, OP_BY_LEADER);
	/* The node does not see these requests, so it can neither forward nor
	 * refuse them. */
	if (row->at != OP_AT_CONTROL && row->at != OP_AT_NODE) {
		EQ(row->by, OP_BY_ASKED);
		EQ(row->forward, OP_FORWARD_NEVER);
		OK(row->when_locked);
	}
}

T(the_columns_of_a_row_agree)
{
	for (enum op op = 1; op < OP_END; op++) {
		const struct op_row *row = op_row(op);

		if (op == OP_NOT_SUPPORTED || op == OP_IMAGE_SOURCES ||
		    op == OP_CONTENT || op == OP_IMAGE_IMPORT ||
		    op == OP_AUDIT_ADD || op == OP_IMAGE_RECORD)
			continue;
		OK(row->routes[0] != NULL);
		T_ROW(row->routes[0]);
		OK(row->at != 0 && row->by != 0);
		OK(row->changes != 0 && row->forward != 0);
		check_change(op, row);
		check_place(row);
	}
}

/* A newer manager may send an unknown number. */
T(an_unknown_number_has_an_empty_row)
{
	static const int numbers[] = { 0, -1, OP_END, 1 << 30 };

	for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
		const struct op_row *row = op_row((enum op)numbers[i]);

		OK(row->routes[0] == NULL && row->at == 0 && row->by == 0);
		OK(row->forward == 0 && !row->when_locked);
	}
}
