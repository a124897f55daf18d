/* expand.c - see expand.h. */
#include "core/model/expand.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/template/template.h"

/* clang-format off */
#define THIS struct expand_names
TYPE(expand_names, "ExpandNames",
	STRING(service_id, "ServiceID", 1, OMIT),
	STRING(service_name, "ServiceName", 2, OMIT),
	KVS(service_labels, "ServiceLabels", 3, OMIT),
	STRING(node_id, "NodeID", 4, OMIT),
	STRING(node_hostname, "NodeHostname", 5, OMIT),
	STRING(node_os, "NodeOS", 6, OMIT),
	STRING(node_arch, "NodeArchitecture", 7, OMIT),
	STRING(task_id, "TaskID", 8, OMIT),
	STRING(task_name, "TaskName", 9, OMIT),
	STRING(task_slot, "TaskSlot", 10, OMIT),
	STRING(unnamed_key, "UnnamedKey", 11, OMIT));
#undef THIS
/* clang-format on */

static void
drop_template(struct template **t)
{
	template_free(*t);
}

static void
drop_json(json_t **j)
{
	json_decref(*j);
}

static void
set(json_t *o, const char *key, const char *value)
{
	(void)json_object_set_new(o, key, json_string(str_or(value, "")));
}

static json_t *
names_tree(const struct expand_names *n)
{
	json_t *service = json_object(), *labels = json_object();
	json_t *node = json_object(), *platform = json_object();
	json_t *task = json_object(), *top = json_object();

	for (uint32_t i = 0; i < n->service_labels.count; i++)
		set(labels, n->service_labels.v[i].key,
		    n->service_labels.v[i].value);
	set(service, "ID", n->service_id);
	set(service, "Name", n->service_name);
	(void)json_object_set_new(service, "Labels", labels);
	set(platform, "OS", n->node_os);
	set(platform, "Architecture", n->node_arch);
	set(node, "ID", n->node_id);
	set(node, "Hostname", n->node_hostname);
	(void)json_object_set_new(node, "Platform", platform);
	set(task, "ID", n->task_id);
	set(task, "Name", n->task_name);
	set(task, "Slot", n->task_slot);
	(void)json_object_set_new(top, "Service", service);
	(void)json_object_set_new(top, "Node", node);
	(void)json_object_set_new(top, "Task", task);
	return top;
}

int
expand_check(const struct bytes *data, struct err *e)
{
	struct template *t = NULL;
	char *text;
	int r;

	if (data->len > 0 && memchr(data->p, 0, data->len) != NULL)
		return err_set(e, -EINVAL,
			       "a template cannot contain NUL bytes");
	text = mem_new(data->len + 1);
	if (data->len > 0)
		memcpy(text, data->p, data->len);
	r = template_parse(text, &t, e);
	template_free(t);
	mem_wipe(text, data->len);
	mem_free(text);
	return r;
}

int
expand_hide_text(int r, struct err *e)
{
	unsigned line = 0, column = 0;

	(void)sscanf(e->msg, "template: :%u:%u", &line, &column);
	return err_set(e, r, "its template is invalid in line %u, column %u",
		       line, column);
}

int
expand_content(const char *text, const struct expand_names *n,
	       const struct template_sources *sources, struct buf *out,
	       struct err *e)
{
	owned(drop_template) struct template *t = NULL;
	owned(drop_json) json_t *tree = NULL;
	int r = template_parse(text, &t, e);

	if (r < 0)
		return r;
	template_define(t, sources);
	tree = names_tree(n);
	r = template_run(t, tree, TEMPLATE_STRICT, out, e);
	if (r == 0 && out->full)
		r = err_set(e, -EINVAL, "it expands to more than %zu bytes",
			    out->max);
	return r;
}

int
expand_text(const char *text, const struct expand_names *n, struct arena *a,
	    const char **ret, struct err *e)
{
	owned(buf_fini) struct buf out = { .max = EXPAND_MAX };
	int r;

	if (text == NULL || strstr(text, "{{") == NULL) {
		*ret = text;
		return 0;
	}
	r = expand_content(text, n, NULL, &out, e);
	if (r < 0)
		return out.full ? err_wrap(e, r, "\"%.80s\"", text) : r;
	*ret = arena_strndup(a, out.p != NULL ? out.p : "", out.len);
	return 0;
}

/* Expands the value only; the name of the variable is not a template. */
static int
expand_env(const char **entry, const struct expand_names *n, struct arena *a,
	   struct err *e)
{
	const char *eq = strchr(*entry, '='), *value;
	int r;

	if (eq == NULL)
		return 0;
	r = expand_text(eq + 1, n, a, &value, e);
	if (r < 0)
		return err_wrap(e, r, "expanding env failed");
	if (value != eq + 1)
		*entry = arena_printf(a, "%.*s%s", (int)(eq + 1 - *entry),
				      *entry, value);
	return 0;
}

static int
expand_values(struct kvs *map, const struct expand_names *n, struct arena *a,
	      struct err *e)
{
	struct kv *v = arena_array(a, map->count, sizeof(*v));
	int r = 0;

	for (uint32_t i = 0; i < map->count && r == 0; i++) {
		v[i].key = map->v[i].key;
		r = expand_text(map->v[i].value, n, a, &v[i].value, e);
	}
	map->v = v;
	return r;
}

/* Replaces the options by a copy: the caller may have copied only the mount. */
static int
expand_volume(struct volume_options **options, const struct expand_names *n,
	      struct arena *a, struct err *e)
{
	struct volume_options *v = arena_dup(a, *options, sizeof(*v));
	int r = expand_values(&v->labels, n, a, e);

	*options = v;
	if (r < 0)
		return err_wrap(e, r, "expanding volume labels failed");
	if (v->driver == NULL)
		return 0;
	v->driver = arena_dup(a, v->driver, sizeof(*v->driver));
	r = expand_values(&v->driver->options, n, a, e);
	return r < 0 ? err_wrap(e, r, "expanding volume driver options failed")
		     : 0;
}

static int
expand_mount(struct mount *m, const struct expand_names *n, struct arena *a,
	     struct err *e)
{
	int r = expand_text(m->source, n, a, &m->source, e);

	if (r < 0)
		return err_wrap(e, r, "expanding mount source failed");
	r = expand_text(m->target, n, a, &m->target, e);
	if (r < 0)
		return err_wrap(e, r, "expanding mount target failed");
	return m->volume != NULL ? expand_volume(&m->volume, n, a, e) : 0;
}

int
expand_container(struct container_spec *s, const struct expand_names *n,
		 struct arena *a, struct err *e)
{
	enum { KERNEL_HOSTNAME_MAX = 64 };
	const char *pattern = s->hostname;
	int r = expand_text(pattern, n, a, &s->hostname, e);

	if (r < 0)
		return err_wrap(e, r, "expanding hostname failed");
	if (strlen(str_or(s->hostname, "")) > KERNEL_HOSTNAME_MAX &&
	    strstr(pattern, "{{") != NULL)
		return err_set(e, -EINVAL,
			       "the host name %.100s has more than %d "
			       "characters: shorten its template",
			       s->hostname, KERNEL_HOSTNAME_MAX);
	for (uint32_t i = 0; i < s->env.count && r == 0; i++)
		r = expand_env(&s->env.v[i], n, a, e);
	for (uint32_t i = 0; i < s->mounts.count && r == 0; i++)
		r = expand_mount(&s->mounts.v[i], n, a, e);
	return r;
}
