/* closed_copy.c - see closed_copy.h. */
#include "core/point/closed_copy.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/cert_labels.h"
#include "core/model/drill.h"
#include "core/model/naming.h"
#include "core/model/secret_data.h"
#include "core/model/text.h"

#define NETWORK "default"

/* ---- networks ------------------------------------------------------------ */

struct kvs
closed_copy_label(const struct closed_copy *w, const struct kvs *labels)
{
	return kvs_with(labels, w->a, STACK_LABEL, w->name);
}

static const char *
need_network(struct closed_copy *w, const char *real_name)
{
	const char *name = data_rename(real_name, w->source, w->name, w->a);

	strings_add(&w->networks, w->a, name);
	return name;
}

/* Other services may address it by its full name, or by its container's
 * name. */
static void
attach(struct closed_copy *w, struct task_spec *t,
       const struct service_spec *real, struct network_attachment_config at)
{
	const char *container =
		kvs_get(&real->task.container->labels, LABEL_CONTAINER_NAME);

	for (uint32_t i = 0; i < t->networks.count; i++)
		if (str_eq(t->networks.v[i].target, at.target))
			return;
	at.address = at.virtual_ip = NULL;
	at.aliases = strings_copy(&at.aliases, w->a);
	strings_add(&at.aliases, w->a, real->name);
	if (!str_empty(container))
		strings_add(&at.aliases, w->a, container);
	*array_push(&t->networks, w->a) = at;
}

static const struct network *
find_network(const struct closed_copy *w, const char *id)
{
	for (uint32_t i = 0; w->was != NULL && i < w->was->networks.count; i++)
		if (str_eq(w->was->networks.v[i].head.id, id))
			return &w->was->networks.v[i];
	return state_get(w->state, OBJECT_NETWORK, str_or(id, ""));
}

static void
close_networks(struct closed_copy *w, struct task_spec *t,
	       const struct service_spec *real)
{
	const struct task_spec was = *t;

	t->networks.v = NULL;
	t->networks.count = 0;
	for (uint32_t i = 0; i < was.networks.count; i++) {
		struct network_attachment_config at = was.networks.v[i];
		const struct network *n = find_network(w, at.target);

		if (n != NULL && str_eq(n->driver, "null")) {
			if (!str_empty(at.service))
				at.service = data_rename(at.service, w->source,
							 w->name, w->a);
			*array_push(&t->networks, w->a) = at;
			continue;
		}
		if (n != NULL && !str_eq(n->driver, "overlay"))
			at = (struct network_attachment_config){ 0 };
		at.target = need_network(
			w, n != NULL && str_eq(n->driver, "overlay") ? n->name
								     : NETWORK);
		attach(w, t, real, at);
	}
	if (t->networks.count == 0)
		attach(w, t, real,
		       (struct network_attachment_config){
			       .target = need_network(w, NETWORK) });
}

/* ---- data ---------------------------------------------------------------- */

static const struct copied_volume *
volume_at(const struct closed_copy *w, const char *service, const char *target)
{
	for (uint32_t i = 0; i < w->volumes.count; i++) {
		const struct snapshot *s = w->volumes.v[i].of;

		for (uint32_t k = 0; k < s->uses.count; k++)
			if (str_eq(s->uses.v[k].service, service) &&
			    s->uses.v[k].slot <= 1 &&
			    str_eq(path_clean(str_or(s->uses.v[k].target, ""),
					      w->a),
				   path_clean(target, w->a)))
				return &w->volumes.v[i];
	}
	return NULL;
}

/* Returns the restored folder that contains the path, or NULL. */
static const struct copied_volume *
folder_with(const struct closed_copy *w, const char *path)
{
	for (uint32_t i = 0; i < w->volumes.count; i++)
		if (str_starts(path, arena_printf(w->a, "%s/",
						  w->volumes.v[i].of->name)))
			return &w->volumes.v[i];
	return NULL;
}

/* Returns false if the copy omits the mount. Anything that it would write
 * to a host, or to a volume that was not restored, is discarded with its
 * task. */
static bool
close_mount(struct closed_copy *w, const struct service_spec *real,
	    struct mount *m)
{
	const char *source = str_or(m->source, "");
	const struct copied_volume *x = volume_at(w, real->name, m->target);
	const char *part = m->volume != NULL ? m->volume->subpath : NULL;

	if (m->type == MOUNT_BIND && str_ends(source, ".sock"))
		return false;
	if (x == NULL && m->type == MOUNT_BIND &&
	    (x = folder_with(w, source)) != NULL)
		part = source + strlen(x->of->name) + 1;
	if (x == NULL && (m->read_only || m->type == MOUNT_TMPFS))
		return true;
	if (x == NULL && m->type == MOUNT_BIND) {
		m->read_only = true;
		return true;
	}
	*m = (struct mount){ MOUNT_VOLUME, x != NULL ? x->name : NULL,
			     m->target, .read_only = m->read_only };
	if (x != NULL && !str_empty(part))
		m->volume = arena_dup(
			w->a, &(struct volume_options){ .subpath = part },
			sizeof(*m->volume));
	return true;
}

static bool
has_mount_at(const struct container_spec *c, const char *path, struct arena *a)
{
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (str_eq(path_clean(c->mounts.v[i].target, a), path))
			return true;
	return false;
}

static void
close_mounts(struct closed_copy *w, struct container_spec *c,
	     const struct service_spec *real, const struct strings *unnamed)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < unnamed->count; i++)
		if (!has_mount_at(c, unnamed->v[i], w->a))
			*array_add(&c->mounts, w->a) =
				(struct mount){ MOUNT_VOLUME,
						.target = unnamed->v[i] };
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (close_mount(w, real, &c->mounts.v[i]))
			c->mounts.v[kept++] = c->mounts.v[i];
	c->mounts.count = kept;
}

/* ---- services ------------------------------------------------------------ */

static void
run_once(struct closed_copy *w, struct service_spec *spec)
{
	const bool is_job = mode_is_job(mode_of(spec));
	const bool is_off =
		mode_of(spec) == MODE_REPLICATED && service_replicas(spec) == 0;

	spec->mode = (struct service_mode){ 0 };
	if (is_job) {
		spec->mode.replicated_job =
			arena_alloc(w->a, sizeof(struct replicated_job_mode));
	} else {
		spec->mode.replicated =
			arena_alloc(w->a, sizeof(struct replicated_mode));
		spec->mode.replicated->replicas =
			(struct opt_u64){ true, !is_off };
	}
}

/* Of swarm's settings, only these stay. */
static struct kvs
labels_for(const struct closed_copy *w, const struct kvs *real)
{
	static const char *const kept[] = { LABEL_DRILL_CHECK, LABEL_CERTS,
					    STACK_MEANING_LABEL,
					    STACK_DEPENDS_LABEL };
	struct kvs ret = closed_copy_label(w, &(struct kvs){ 0 });

	for (size_t i = 0; i < ARRAY_LEN(kept); i++)
		if (kvs_get(real, kept[i]) != NULL)
			ret = kvs_with(&ret, w->a, kept[i],
				       kvs_get(real, kept[i]));
	return kvs_with(&ret, w->a, LABEL_EPHEMERAL, "all");
}

/* Without the real labels, no proxy that reads them sends it a request. */
void
closed_copy_service(struct closed_copy *w, const struct service_spec *real,
		    const struct strings *unnamed, struct service_spec *spec)
{
	const struct host_config *h = host_config_of(real->task.container);
	struct container_spec *c;

	model_copy(&service_spec_type, real, w->a, spec);
	c = spec->task.container;
	spec->name = data_rename(real->name, w->source, w->name, w->a);
	spec->labels = labels_for(w, &real->labels);
	if (spec->endpoint != NULL)
		*spec->endpoint =
			(struct endpoint_spec){ .mode = spec->endpoint->mode };
	spec->task.log_driver =
		arena_dup(w->a, &(struct driver){ .name = "json-file" },
			  sizeof(struct driver));
	c->labels = closed_copy_label(w, &(struct kvs){ 0 });
	c->labels =
		kvs_with(&c->labels, w->a, LABEL_FILES,
			 kvs_get(&real->task.container->labels, LABEL_FILES));
	c->host = arena_dup(
		w->a, &(struct host_config){ .cpuset_cpus = h->cpuset_cpus },
		sizeof(*c->host));
	close_mounts(w, c, real, unnamed);
	close_networks(w, &spec->task, real);
	run_once(w, spec);
	preview_unprotect(spec, w->a);
}
