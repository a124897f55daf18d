/*
 * upgrade.c - a user who upgrades an application and its database. The
 * application may migrate slowly, and exits while the database is starting.
 * Both refuse data that a newer version has touched. The rules:
 *
 *  upgrade   If the new version would have become ready when left alone, the
 *            stack is up in the end.
 *  database  A broken application leaves the database running.
 */
#include "core/base/str.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/protocol/stack.h"
#include "test/sim/deploy/deploy.h"
#include "test/sim/record.h"

#define START_MAX_S 150
#define BACKOFF_MAX_S 60
#define EXIT_US (US_PER_S / 2)

enum role { ROLE_DB = 1, ROLE_APP, ROLES };
static const char *const names[ROLES] = {
	[ROLE_DB] = RECORD_STACK "_db", [ROLE_APP] = RECORD_STACK "_app"
};

struct upgrade {
	struct {
		uint64_t format;  /* the newest version that has started */
		uint64_t start_s; /* of version 2 */
		uint64_t ready_us;
		bool is_checked;
		bool listens_early;
	} of[ROLES];
	bool declares_dependency, is_broken;
};

/* ---- containers ---------------------------------------------------------- */

void
upgrade_note_task(struct container *c, const struct task *t)
{
	c->upgrade_role = (int)deploy_variable(&t->spec, 'R');
	c->upgrade_version = deploy_variable(&t->spec, 'U');
}

void
upgrade_begin_run(struct world *w, struct container *c)
{
	struct upgrade *u = w->upgrade;
	const int role = c->upgrade_role;
	const bool is_new = c->upgrade_version == 2;

	if (role == 0)
		return;
	c->conduct = CONDUCT_WORKS;
	c->exit_us = UINT64_MAX;
	c->ready_us = w->us + (is_new ? u->of[role].start_s * US_PER_S : 0);
	c->listens_us = u->of[role].listens_early ? 0 : c->ready_us;
	if (c->upgrade_version < u->of[role].format ||
	    (role == ROLE_APP && is_new && u->is_broken)) {
		c->conduct = CONDUCT_EXITS;
	} else {
		u->of[role].format = c->upgrade_version;
		if (role == ROLE_APP && w->us < u->of[ROLE_DB].ready_us)
			c->conduct = CONDUCT_EXITS;
	}
	if (c->conduct == CONDUCT_EXITS) {
		c->exit_us = w->us + EXIT_US;
		c->ready_us = UINT64_MAX;
	}
	u->of[role].ready_us = c->ready_us;
}

/* ---- the user ------------------------------------------------------------ */

/* A volume on a file server needs no model of the hosts' disks. */
static const char *
service(struct world *w, enum role role, int version)
{
	const struct upgrade *u = w->upgrade;

	return FORMAT(
		w,
		"{\"RollsBack\":true,\"Spec\":{\"Name\":\"%s\",\"Labels\":{"
		"\"" STACK_LABEL "\":\"" RECORD_STACK
		"\",\"" STACK_MEANING_LABEL
		"\":\"compose\"%s},\"TaskTemplate\":{\"ContainerSpec\":{"
		"\"Image\":\"img:%d\",\"Env\":[\"R=%d\",\"U=%d\"]%s%s}}}}",
		names[role],
		role == ROLE_APP && u->declares_dependency
			? ",\"" STACK_DEPENDS_LABEL "\":\"db:service_started\""
			: "",
		role == ROLE_DB ? version : 0, (int)role, version,
		u->of[role].is_checked
			? ",\"Healthcheck\":{\"Test\":[\"CMD\",\"x\"],"
			  "\"Interval\":1000000000,\"Retries\":2}"
			: "",
		role == ROLE_DB
			? ",\"Mounts\":[{\"Type\":\"volume\",\"Source\":\"rec_"
			  "rows\",\"Target\":\"/d\",\"VolumeOptions\":{"
			  "\"DriverConfig\":{\"Name\":\"local\",\"Options\":{"
			  "\"type\":\"nfs\",\"o\":\"addr=192.0.2.1\","
			  "\"device\":\":/rows\"}}}}]"
			: "");
}

static bool
deploy(struct world *w, int db, int app, unsigned phases)
{
	const char *first = service(w, ROLE_DB, db);
	const char *second = service(w, ROLE_APP, app);

	record_send(
		w,
		(struct question){ OP_STACK_DEPLOY,
				   .body = FORMAT(w,
						  "{\"Name\":\"" RECORD_STACK
						  "\",\"Services\":[%s,%s]}",
						  first, second) },
		true);
	return record_see_through(w, phases);
}

static bool
is_up(struct world *w, enum role role)
{
	return record_running_task(w, names[role]) != NULL &&
	       w->upgrade->of[role].ready_us <= w->us;
}

static void
choose(struct world *w, struct upgrade *u)
{
	for (int role = ROLE_DB; role < ROLES; role++) {
		u->of[role].start_s =
			dice(w, 3) == 0 ? 0 : dice(w, START_MAX_S);
		u->of[role].is_checked = dice(w, 2) == 0;
		u->of[role].listens_early = dice(w, 2) == 0;
	}
	u->declares_dependency = dice(w, 2) == 0;
	u->is_broken = dice(w, 3) == 0;
}

/* A service without a health check may still be starting after the verdict. */
static void
expect_up(struct world *w)
{
	const bool is_broken = w->upgrade->is_broken;

	for (int s = 0; s < 2 * START_MAX_S + BACKOFF_MAX_S; s += 5)
		if (!user_wait(w, 5) ||
		    (is_up(w, ROLE_DB) && (is_broken || is_up(w, ROLE_APP))))
			return;
	world_fail(w, is_broken
			      ? "database: it is down after a rollback"
			      : "upgrade: the stack is down, although the new "
				"version is good");
}

void
upgrade_trial(struct world *w)
{
	w->upgrade = arena_alloc(&w->arena, sizeof(*w->upgrade));
	choose(w, w->upgrade);
	if (!deploy(w, 1, 1, 0) ||
	    !deploy(w, dice(w, 4) == 0 ? 1 : 2, 2, dice(w, 2) == 0 ? 0 : ~0U))
		return;
	expect_up(w);
	record_take_down(w, true);
	(void)record_see_through(w, 0);
}
