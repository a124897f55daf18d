/* strays.c - see strays.h. */
#include "core/protect/strays.h"

#include <string.h>

#include "core/agent/agent.h"
#include "core/api/feature_node.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/fields.h"

/* The pause is short after the start of a task, and then doubles. */
#define PAUSE_MIN_MS 4000
#define PAUSE_MAX_MS 60000
#define PAUSE_FACTOR 100 /* of the time that the last search took */
#define SEARCH_MAX_MS 6000
#define FOLDER_LEN_MAX 200
#define PLAIN_CHARS                                                            \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/._-+@"

/* clang-format off */
#define THIS struct stray_task
LOCAL_TYPE(stray_task, "StrayTask",
	STRING(id, "ID", 1, 0),
	STRINGS(folders, "Folders", 2, 0));
#undef THIS

#define THIS struct strays
LOCAL_TYPE(strays, "Strays",
	STRING(root, "Root", 1, 0),
	LIST(tasks, "Tasks", 2, 0, stray_task));
#undef THIS
/* clang-format on */

const struct call_kind strays_call = { "find-databases", &strays_type,
				       &strays_type, 120 };

/* ---- names --------------------------------------------------------------- */

/* The system and libraries have databases that they can make again. A folder
 * becomes part of advised commands, so its name must be plain. */
bool
strays_may_be_in(const char *folder)
{
	static const char *const system[] = { "/etc",
					      "/run",
					      "/usr/lib",
					      "/usr/share",
					      "/usr/local/lib",
					      "/var/lib/dnf",
					      "/var/lib/postfix",
					      "/var/lib/rpm",
					      "/var/run",
					      "/var/spool" };
	static const char *const ends[] = { "/tmp",	     "/temp",
					    "cache",	     "cache__",
					    "/node_modules", "/site-packages",
					    "/.pki",	     "/.mozilla",
					    "/chromium",     "/google-chrome" };

	for (size_t i = 0; i < ARRAY_LEN(system); i++)
		if (str_eq(folder, system[i]))
			return false;
	for (size_t i = 0; i < ARRAY_LEN(ends); i++)
		if (str_ends(folder, ends[i]))
			return false;
	return strlen(folder) <= FOLDER_LEN_MAX &&
	       folder[strspn(folder, PLAIN_CHARS)] == '\0';
}

bool
strays_is_database(const char *file)
{
	static const char *const ends[] = { ".db",	 ".sqlite",
					    ".sqlite3",	 ".duckdb",
					    "/data.mdb", "/postmaster.opts",
					    "/ibdata1",	 "/WiredTiger" };
	const char *name = strrchr(file, '/');

	for (size_t i = 0; i < ARRAY_LEN(ends); i++)
		if (str_ends(file, ends[i]))
			return strstr(name, "cache") == NULL &&
			       !str_starts(name, "/celerybeat");
	return false;
}

/* ---- the search ---------------------------------------------------------- */

struct searcher {
	uint64_t call;	 /* the ID of the open one, or 0 */
	uint64_t starts; /* see agent_protected_starts() */
	uint64_t due_ms; /* 0: there is no such task */
	uint64_t began_ms, rested_ms, pause_ms;
};

static uint64_t
searcher_deadline(const struct feature_node *n)
{
	const struct searcher *s = n->self;

	if (s->due_ms == 0 || s->call != 0 || !n->is_member ||
	    !n->has_containers || n->agent == NULL || n->stops)
		return UINT64_MAX;
	return max_u64(s->due_ms, s->rested_ms);
}

static void
search(struct feature_node *n, struct searcher *s)
{
	const struct agent_tasks here = agent_protected(n->agent, n->arena);
	struct strays *ask = arena_alloc(n->arena, sizeof(*ask));

	s->due_ms = 0;
	if (here.count == 0)
		return;
	ask->root = n->root_dir;
	for (size_t i = 0; i < here.count; i++)
		array_push(&ask->tasks, n->arena)->id =
			arena_strdup(n->arena, here.v[i]->head.id);
	s->began_ms = n->now.mono_ms;
	s->pause_ms = min_u64(2 * s->pause_ms, PAUSE_MAX_MS);
	s->due_ms = n->now.mono_ms + s->pause_ms;
	s->call = rand_next(n->rand_state) | 1;
	n->call(n->node,
		&(struct call_order){ &strays_call, s->call, ask, "the disk" });
}

static void
searcher_step(struct feature_node *n)
{
	const uint64_t starts =
		n->agent != NULL ? agent_protected_starts(n->agent) : 0;
	struct searcher *s = n->self;

	if (s->starts != starts) {
		s->starts = starts;
		s->pause_ms = PAUSE_MIN_MS;
		s->due_ms = min_u64(s->due_ms ?: UINT64_MAX,
				    n->now.mono_ms + PAUSE_MIN_MS);
	}
	if (searcher_deadline(n) <= n->now.mono_ms)
		search(n, s);
}

static void
searcher_take_result(struct feature_node *n, const struct call_result *r)
{
	const struct strays *found = r->record;
	struct searcher *s = n->self;

	if (r->kind != &strays_call || r->id != s->call)
		return;
	s->call = 0;
	s->rested_ms = n->now.mono_ms +
		       PAUSE_FACTOR * min_u64(n->now.mono_ms - s->began_ms,
					      SEARCH_MAX_MS);
	for (uint32_t i = 0;
	     found != NULL && n->agent != NULL && i < found->tasks.count; i++)
		agent_strays(n->agent, found->tasks.v[i].id,
			     &found->tasks.v[i].folders, n->now);
}

const struct feature_part strays_part = {
	.size = sizeof(struct searcher),
	.step = searcher_step,
	.deadline = searcher_deadline,
	.take_result = searcher_take_result,
};
