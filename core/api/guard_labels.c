/* guard_labels.c - see guard_labels.h. */
#include "core/api/guard_labels.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/protocol/socket_scope.h"

#define TYPOS_MAX 2

enum place { ON_SERVICE, ON_CONTAINER };
static const char *const places[] = {
	[ON_SERVICE] = "the service (deploy.labels, or --label)",
	[ON_CONTAINER] = "the container (labels, or --container-label)",
};

static const struct guard {
	const char *label;
	enum place place;
	bool takes_port;
} guards[] = {
	{ LABEL_SOCKET, ON_CONTAINER, false },
	{ LABEL_ALLOW, ON_SERVICE, true },
};

static const struct kvs *
labels_at(const struct service_spec *spec, enum place place)
{
	static const struct kvs none;

	if (spec == NULL || spec->task.container == NULL)
		return &none;
	return place == ON_SERVICE ? &spec->labels
				   : &spec->task.container->labels;
}

static int
check_label(const struct service_spec *spec, const struct kv *label,
	    enum place place, const struct guard *g, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *dot = strrchr(label->key, '.');
	const char *port =
		g->takes_port && dot != NULL && dot[1] >= '0' && dot[1] <= '9'
			? dot
			: "";
	const char *name = arena_strndup(&a, label->key,
					 strlen(label->key) - strlen(port));
	const char *meant, *value;

	if (str_typos(name, g->label, TYPOS_MAX + 1) > TYPOS_MAX)
		return 0;
	meant = arena_printf(&a, "%s%s", g->label, port);
	value = kvs_get(labels_at(spec, g->place), meant);
	if (value == NULL || !str_eq(value, label->value))
		return err_set(
			e, -EINVAL,
			"the label %.80s would not restrict access here: set "
			"%.80s on %s",
			label->key, meant, places[g->place]);
	if (str_eq(label->key, LABEL_SOCKET) && place == g->place &&
	    !str_eq(value, SOCKET_READ) && !str_eq(value, SOCKET_LOGS) &&
	    !str_eq(value, SOCKET_OWN) && !str_eq(value, SOCKET_DOCKER))
		return err_set(e, -EINVAL,
			       "the label " LABEL_SOCKET
			       " would not restrict access with this value: "
			       "use " SOCKET_READ " or " SOCKET_LOGS
			       ", or for full access " SOCKET_OWN
			       " or " SOCKET_DOCKER);
	return 0;
}

static int
check_place(const struct service_spec *from, const struct service_spec *spec,
	    enum place place, struct err *e)
{
	const struct kvs *all = labels_at(spec, place);
	struct err ignored;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct kv *label = &all->v[i];
		const char *was = kvs_get(labels_at(from, place), label->key);

		for (size_t k = 0; k < ARRAY_LEN(guards); k++)
			if (check_label(spec, label, place, &guards[k], e) <
				    0 &&
			    !(was != NULL && str_eq(was, label->value) &&
			      check_label(from, label, place, &guards[k],
					  &ignored) < 0))
				return -EINVAL;
	}
	return 0;
}

int
guard_labels_check(const struct service_spec *from,
		   const struct service_spec *spec, struct err *e)
{
	return check_place(from, spec, ON_SERVICE, e)
		       ?: check_place(from, spec, ON_CONTAINER, e);
}
