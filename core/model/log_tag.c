/* log_tag.c - the tag of a log driver, with the fields that Docker's has; see
 * log_driver.h. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/log_driver.h"
#include "core/template/template.h"

/* A method in Docker, whose argument can only be nil. Here it is a field. */
#define EXTRA ".ExtraAttributes"
#define NIL " nil"

static const char *
short_id(const char *id, struct arena *a)
{
	const char *colon = strchr(id, ':'); /* sha256:... */

	return arena_printf(a, "%.12s", colon != NULL ? colon + 1 : id);
}

static void
put_map(json_t *to, const char *key, const struct kvs *m)
{
	json_t *map = json_object();

	for (uint32_t i = 0; i < m->count; i++)
		(void)json_object_set_new(
			map, m->v[i].key,
			json_string(str_or(m->v[i].value, "")));
	(void)json_object_set_new(to, key, map);
}

static void
put_list(json_t *to, const char *key, const struct strings *s, uint32_t first)
{
	json_t *list = json_array();

	for (uint32_t i = first; i < s->count; i++)
		(void)json_array_append_new(list, json_string(s->v[i]));
	(void)json_object_set_new(to, key, list);
}

static json_t *
data_of(const struct driver *d, const struct log_tag_facts *f, struct arena *a)
{
	char created[TIME_TEXT_MAX];
	const struct kv texts[] = {
		{ "ID", short_id(f->id, a) },
		{ "FullID", f->id },
		{ "Name", f->name },
		{ "ImageID", short_id(f->image_id, a) },
		{ "ImageFullID", f->image_id },
		{ "ImageName", f->image },
		{ "DaemonName", "swarm" },
		{ "Hostname", f->hostname },
		{ "Command", f->command },
		{ "LogPath", f->log_path },
		{ "ContainerID", f->id },
		{ "ContainerName", arena_printf(a, "/%s", f->name) },
		{ "ContainerImageID", f->image_id },
		{ "ContainerImageName", f->image },
		{ "ContainerCreated", created },
		{ "ContainerEntrypoint",
		  f->argv.count > 0 ? f->argv.v[0] : "" },
	};
	json_t *data = json_object();

	time_format(f->created_ns, created);
	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		(void)json_object_set_new(data, texts[i].key,
					  json_string(texts[i].value));
	put_list(data, "ContainerArgs", &f->argv, 1);
	put_list(data, "ContainerEnv", &f->env, 0);
	put_map(data, "ContainerLabels", &f->labels);
	put_map(data, "ExtraAttributes", &f->extra);
	put_map(data, "Config", &d->options);
	return data;
}

static int
parse(const struct driver *d, struct template **ret, struct err *e)
{
	const char *tag = str_or(log_option(d, "tag"), "{{.ID}}"), *at;
	owned(buf_fini) struct buf text = { 0 };

	while ((at = strstr(tag, EXTRA NIL)) != NULL) {
		buf_put(&text, tag, (size_t)(at - tag) + strlen(EXTRA));
		tag = at + strlen(EXTRA NIL);
	}
	buf_puts(&text, tag);
	return template_parse(buf_cstr(&text), ret, e);
}

int
log_driver_tag(const struct driver *d, const struct log_tag_facts *f,
	       struct arena *a, const char **ret, struct err *e)
{
	owned(buf_fini) struct buf out = { 0 };
	json_t *data = data_of(d, f, a);
	struct template *t = NULL;
	int r = parse(d, &t, e);

	if (r == 0)
		r = template_run(t, data, TEMPLATE_TYPED, &out, e);
	if (r == 0)
		*ret = arena_strdup(a, buf_cstr(&out));
	template_free(t);
	json_decref(data);
	return r < 0 ? err_wrap(e, r, "invalid log option tag") : 0;
}

/* Other errors, such as an index out of range, depend on the container. */
int
log_driver_check_tag(const struct driver *d, struct err *e)
{
	static const struct log_tag_facts none = {
		.id = "",
		.name = "",
		.image = "",
		.image_id = "",
		.hostname = "",
		.command = "",
		.log_path = "",
	};
	owned(arena_fini) struct arena a = { 0 };
	struct template *t = NULL;
	bool parses = parse(d, &t, e) == 0;
	const char *ignored;
	int r = log_driver_tag(d, &none, &a, &ignored, e);

	template_free(t);
	return r == 0 || (parses && strstr(e->msg, "no entry for key") == NULL)
		       ? 0
		       : -EINVAL;
}
