/* about.c - see about.h. */
#include "exec/log/about.h"

#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "core/base/base.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "exec/log/files.h"
#include "exec/os/clock.h"

#define FACILITY_DAEMON 3

/* ---- the tag ------------------------------------------------------------- */

static int
expand_tag(const struct order *o, const struct driver *d, struct arena *a,
	   struct log_about *about, struct err *e)
{
	struct log_tag_facts facts = {
		.id = about->id,
		.name = about->name,
		.image = about->image,
		.image_id = about->image_id,
		.hostname = about->hostname,
		.command = about->command,
		.created_ns = about->created_ns,
		.env = strings_copy(&o->spec.container->env, a),
		.labels = o->labels,
		.extra = about->extra,
	};
	char path[PATH_MAX];

	log_files_path(o->root, o->task_id, path);
	facts.log_path = path;
	for (uint32_t i = 0; i < o->image.env.count; i++)
		strings_add(&facts.env, a, o->image.env.v[i]);
	(void)order_argv(o, a, &facts.argv, e); /* the task fails later */
	return log_driver_tag(d, &facts, a, &about->tag, e);
}

/* ---- labels and variables ------------------------------------------------ */

static const char *
variable(const struct order *o, const char *name)
{
	const struct strings *lists[] = { &o->spec.container->env,
					  &o->image.env };
	size_t len = strlen(name);

	for (size_t k = 0; k < ARRAY_LEN(lists); k++)
		for (uint32_t i = 0; i < lists[k]->count; i++)
			if (strncmp(lists[k]->v[i], name, len) == 0 &&
			    lists[k]->v[i][len] == '=')
				return lists[k]->v[i] + len + 1;
	return NULL;
}

static const char *
label(const struct order *o, const char *name)
{
	return kvs_get(&o->labels, name);
}

/* names: "a,b" */
static void
choose(const struct order *o, const char *names,
       const char *(*find)(const struct order *o, const char *name),
       struct arena *a, struct kvs *ret)
{
	for (const char *p = str_or(names, ""); *p != '\0';) {
		size_t len = strcspn(p, ",");
		const char *name = arena_strndup(a, p, len);
		const char *value = find(o, name);

		if (value != NULL)
			*ret = kvs_with(ret, a, name, value);
		p += len + (p[len] == ',');
	}
}

int
log_about_read(const struct order *o, const struct driver *d, struct arena *a,
	       struct log_about *ret, struct err *e)
{
	const char *facility = log_option(d, "syslog-facility");
	struct strings argv;
	struct utsname host;

	(void)uname(&host); /* cannot fail */
	*ret = (struct log_about){
		.id = str_or(o->container_id, ""),
		.name = str_or(o->name, ""),
		.image = str_or(o->spec.container->image, ""),
		.image_id = str_or(o->image.id, ""),
		.hostname = arena_strdup(a, host.nodename),
		.created_ns = clock_wall_ns(),
		.facility = str_empty(facility) ? FACILITY_DAEMON
						: log_facility(facility),
		.format = arena_strdup(a, log_option(d, "syslog-format")),
		.packing =
			arena_strdup(a, log_option(d, "gelf-compression-type")),
		.nanoseconds =
			log_option_is_set(d, "fluentd-sub-second-precision"),
		.command = "",
	};
	if (order_argv(o, a, &argv, e) == 0)
		for (uint32_t i = 0; i < argv.count; i++)
			ret->command =
				arena_printf(a, "%s%s%s", ret->command,
					     i > 0 ? " " : "", argv.v[i]);
	choose(o, log_option(d, "labels"), label, a, &ret->extra);
	choose(o, log_option(d, "env"), variable, a, &ret->extra);
	return expand_tag(o, d, a, ret, e);
}
