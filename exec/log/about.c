/* about.c - see about.h. */
#include "exec/log/about.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "core/base/base.h"
#include "core/base/str.h"
#include "core/template/template.h"
#include "exec/os/clock.h"

#define FACILITY_DAEMON 3

static const char *
short_id(const char *id, struct arena *a)
{
	const char *colon = strchr(id, ':'); /* sha256:... */

	return arena_strndup(a, colon != NULL ? colon + 1 : id, 12);
}

/* ---- the tag ------------------------------------------------------------- */

static int
expand_tag(const char *tag, struct log_about *about, struct arena *a,
	   struct err *e)
{
	json_t *data = json_pack(
		"{s:s,s:s,s:s,s:s,s:s,s:s,s:s}", "ID", short_id(about->id, a),
		"FullID", about->id, "Name", about->name, "ImageID",
		short_id(about->image_id, a), "ImageFullID", about->image_id,
		"ImageName", about->image, "DaemonName", "swarm");
	struct template *t = NULL;
	struct buf out = { 0 };
	int r = template_parse(tag, &t, e);

	if (r == 0)
		r = template_run(t, data, TEMPLATE_STRICT, &out, e);
	if (r == 0)
		about->tag = arena_strdup(a, buf_cstr(&out));
	template_free(t);
	json_decref(data);
	buf_fini(&out);
	return r < 0 ? err_wrap(e, r, "--log-opt tag") : 0;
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
		.command = "",
	};
	if (order_argv(o, a, &argv, e) == 0)
		for (uint32_t i = 0; i < argv.count; i++)
			ret->command =
				arena_printf(a, "%s%s%s", ret->command,
					     i > 0 ? " " : "", argv.v[i]);
	choose(o, log_option(d, "labels"), label, a, &ret->extra);
	choose(o, log_option(d, "env"), variable, a, &ret->extra);
	return expand_tag(str_or(log_option(d, "tag"), "{{.ID}}"), ret, a, e);
}
