/* api_event.c - see api_event.h. */
#include "core/protocol/api_event.h"

#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"

/* clang-format off */
#define THIS struct api_event_actor
LOCAL_TYPE(api_event_actor, "Actor",
	STRING(id, "ID", 1, 0),
	KVS(attributes, "Attributes", 2, 0));
#undef THIS

#define THIS struct api_event
TYPE(api_event, "Message",
	STRING(status, "status", 1, OMIT),
	STRING(short_id, "id", 2, OMIT),
	STRING(from, "from", 3, OMIT),
	STRING(type, "Type", 4, 0),
	STRING(action, "Action", 5, 0),
	STRUCT(actor, "Actor", 6, 0, api_event_actor),
	STRING(scope, "scope", 7, 0),
	I64(time_s, "time", 8, 0),
	I64(time_ns, "timeNano", 9, 0),
	STRINGS(about, "About", 10, INTERNAL));
#undef THIS
/* clang-format on */

void
api_event_put(struct api_event *n, struct arena *a, const char *key,
	      const char *value)
{
	n->actor.attributes =
		kvs_with(&n->actor.attributes, a, key, str_or(value, ""));
}

void
api_event_about(struct api_event *n, struct arena *a, const char *type,
		const char *name)
{
	if (!str_empty(name))
		strings_add(&n->about, a, arena_printf(a, "%s=%s", type, name));
}

void
api_event_finish(struct api_event *n, const char *scope, int64_t wall_ns)
{
	bool of_container = str_eq(n->type, "container");

	n->scope = scope;
	n->time_s = wall_ns / NS_PER_S;
	n->time_ns = wall_ns;
	if (!of_container && !str_eq(n->type, "image"))
		return;
	n->status = n->action;
	n->short_id = n->actor.id;
	if (of_container)
		n->from = kvs_get(&n->actor.attributes, "image");
}

void
api_event_write(const struct api_event *n, struct buf *line)
{
	model_json_write(&api_event_type, n, line);
	buf_putc(line, '\n');
}

/* ---- filters ------------------------------------------------------------ */

struct api_event_filter {
	struct arena arena;
	struct filters filters;
};

/* Filters that select an object by its name or a prefix of its ID. */
static const char *const object_keys[] = { "config", "container", "daemon",
					   "image",  "network",	  "node",
					   "plugin", "secret",	  "service",
					   "volume" };

int
api_event_filter_new(const struct request *r, struct api_event_filter **ret,
		     struct err *e)
{
	struct api_event_filter *f = mem_new(sizeof(*f));
	int rc;

	arena_init(&f->arena);
	/* Like Docker, ignore filters with unknown names. */
	rc = filters_read(r->params.filters, NULL, &f->arena, &f->filters, e);
	if (rc < 0) {
		api_event_filter_free(f);
		return rc;
	}
	*ret = f;
	return 0;
}

void
api_event_filter_free(struct api_event_filter *f)
{
	if (f == NULL)
		return;
	arena_fini(&f->arena);
	mem_free(f);
}

/* The name of an image may omit its tag, but is no prefix otherwise. */
static bool
fits(const char *type, const char *name, const char *wanted)
{
	if (!str_starts(str_or(name, ""), wanted))
		return false;
	name = str_or(name, "") + strlen(wanted);
	return !str_eq(type, "image") || *name == '\0' || *name == ':' ||
	       *name == '@';
}

static bool
is_about(const struct api_event *n, const char *type, const char *wanted)
{
	size_t len = strlen(type);

	if (str_eq(n->type, type) &&
	    (fits(type, n->actor.id, wanted) ||
	     fits(type, kvs_get(&n->actor.attributes, "name"), wanted)))
		return true;
	for (uint32_t i = 0; i < n->about.count; i++)
		if (str_starts(n->about.v[i], type) &&
		    n->about.v[i][len] == '=' &&
		    fits(type, n->about.v[i] + len + 1, wanted))
			return true;
	return false;
}

static bool
object_passes(const struct api_event_filter *f, const char *key,
	      const struct api_event *n)
{
	const struct strings *names = filters_get(&f->filters, key);

	for (uint32_t i = 0; names != NULL && i < names->count; i++)
		if (is_about(n, key, names->v[i]))
			return true;
	return names == NULL;
}

/* "health_status" also selects "health_status: healthy", and "exec_start" the
 * action with its command. */
static bool
action_passes(const struct api_event_filter *f, const char *action)
{
	const struct strings *wanted = filters_get(&f->filters, "event");

	for (uint32_t i = 0; wanted != NULL && i < wanted->count; i++)
		if (str_eq(action, wanted->v[i]) ||
		    (str_starts(action, wanted->v[i]) &&
		     action[strlen(wanted->v[i])] == ':'))
			return true;
	return wanted == NULL;
}

bool
api_event_passes(const struct api_event_filter *f, const struct api_event *n)
{
	if (!filters_match(&f->filters, "type", n->type) ||
	    !action_passes(f, n->action) ||
	    !filters_match(&f->filters, "scope", n->scope) ||
	    !filters_match_labels(&f->filters, "label", &n->actor.attributes))
		return false;
	for (size_t i = 0; i < ARRAY_LEN(object_keys); i++)
		if (!object_passes(f, object_keys[i], n))
			return false;
	return true;
}
