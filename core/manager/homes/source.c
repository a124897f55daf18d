/* source.c - see source.h. */
#include "core/manager/homes/source.h"

#include <string.h>

#include "core/base/str.h"
#include "core/model/backup_policy.h"
#include "core/model/expand.h"
#include "core/model/naming.h"
#include "core/model/text.h"
#include "core/protocol/overview.h"
#include "core/protocol/volume.h"
#include "core/protocol/volume/protection.h"
#include "core/protocol/volume/unnamed.h"
#include "core/protocol/volume/untie.h"
#include "core/model/stack/protect.h"

/* Paths that belong to a host's system, including everything below them. Each
 * host has its own, and no service keeps its data there. */
static const char *const system_paths[] = {
	"/bin",
	"/boot",
	"/dev",
	"/etc/ca-certificates",
	"/etc/group",
	"/etc/hostname",
	"/etc/hosts",
	"/etc/localtime",
	"/etc/machine-id",
	"/etc/os-release",
	"/etc/passwd",
	"/etc/pki",
	"/etc/resolv.conf",
	"/etc/ssl/certs",
	"/etc/timezone",
	"/lib",
	"/lib64",
	"/proc",
	"/run",
	"/sbin",
	"/sys",
	"/tmp/.X11-unix",
	"/usr/bin",
	"/usr/lib",
	"/usr/local/bin",
	"/usr/sbin",
	"/usr/share/fonts",
	"/usr/share/zoneinfo",
	"/var/lib/docker/containers",
	"/var/lib/swarm/containers",
	"/var/log",
	"/var/run",
};
/* System directories whose contents are not system paths. */
static const char *const system_folders[] = {
	"/",
	"/etc",
	"/var/lib/docker",
	"/var/lib/docker/volumes",
	"/var/lib/swarm",
	"/var/lib/swarm/volumes",
};

static bool
is_system(const char *path)
{
	for (size_t i = 0; i < ARRAY_LEN(system_paths); i++)
		if (path_is_within(path, system_paths[i]))
			return true;
	for (size_t i = 0; i < ARRAY_LEN(system_folders); i++)
		if (str_eq(path, system_folders[i]))
			return true;
	return str_ends(path, ".sock");
}

/* Returns whether a system path is within this one, as in /usr. */
static bool
contains_system(const char *path)
{
	for (size_t i = 0; i < ARRAY_LEN(system_paths); i++)
		if (path_is_within(system_paths[i], path))
			return true;
	return false;
}

bool
source_overlaps(const char *x, const char *y)
{
	return path_is_within(x, y) || path_is_within(y, x);
}

/* ---- labels -------------------------------------------------------------- */

bool
source_writes_shared(const struct kvs *labels)
{
	return str_eq(kvs_get(labels, LABEL_SHARED_WRITES), "true");
}

/* ---- sources ------------------------------------------------------------- */

static bool
has_template(const char *text, const char *field)
{
	const char *begin = strstr(text, "{{");

	return begin != NULL && strstr(begin, field) != NULL;
}

/* A volume whose options mount a path of its host is that path. */
static void
read_volume(const struct mount *m, struct arena *a, struct source *ret)
{
	const struct driver *d = m->volume != NULL ? m->volume->driver : NULL;
	const char *path;

	ret->text = m->source;
	if (m->volume != NULL)
		ret->labels =
			protection_merge(ret->labels, &m->volume->labels, a);
	if (d == NULL || d->options.count == 0)
		return;
	ret->options = &d->options;
	if (volume_kind_of(&d->options) == VOLUME_SHARED) {
		ret->may_tie = false;
		return;
	}
	path = path_clean(str_or(kvs_get(&d->options, "device"), ""), a);
	if (path == NULL)
		return;
	ret->text = path;
	ret->folder = ret->must_exist = true;
	ret->may_tie = !is_system(path) || str_starts(path, "/dev/");
}

static bool
read_mount(const struct mount *m, struct arena *a, struct source *ret)
{
	*ret = (struct source){ .writes = !m->read_only,
				.may_tie = true,
				.target = path_clean(str_or(m->target, ""), a),
				.subpath = m->volume != NULL
						   ? m->volume->subpath
						   : NULL };
	if (str_empty(m->source))
		return false;
	if (m->type == MOUNT_VOLUME) {
		read_volume(m, a, ret);
	} else if (m->type == MOUNT_BIND) {
		ret->text = path_clean(m->source, a);
		ret->folder = true;
		ret->is_made = m->bind != NULL && m->bind->create_mountpoint;
		ret->must_exist = !ret->is_made && !path_is_given(m->source);
		ret->may_tie = ret->text != NULL && !is_system(ret->text);
	}
	if (ret->text == NULL)
		return false;
	ret->per_slot = has_template(ret->text, ".Slot");
	ret->per_node = has_template(ret->text, ".Node");
	return !has_template(ret->text, ".Task.ID") &&
	       !has_template(ret->text, ".Task.Name");
}

static void
add(struct sources *all, const struct source *src, struct arena *a)
{
	for (uint32_t i = 0; i < all->count; i++) {
		struct source *had = &all->v[i];

		if (!str_eq(had->text, src->text))
			continue;
		had->writes |= src->writes;
		had->must_exist |= src->must_exist;
		had->device |= src->device;
		had->may_tie |= src->may_tie;
		had->in_project |= src->in_project;
		had->labels = protection_merge(had->labels, &src->labels, a);
		return;
	}
	*array_push(all, a) = *src;
}

static void
add_device(struct sources *all, const char *path, struct arena *a)
{
	struct source src = { .text = path_clean(str_or(path, ""), a),
			      .folder = true,
			      .device = true,
			      .must_exist = true };

	if (src.text != NULL) /* a CDI name is in the node's description */
		add(all, &src, a);
}

static void
add_devices(struct sources *all, const struct host_config *h, struct arena *a)
{
	for (uint32_t i = 0; i < h->devices.count; i++)
		add_device(all, h->devices.v[i].source, a);
	for (int k = 0; k < DISK_SETTING_COUNT; k++)
		for (uint32_t i = 0; i < h->disks[k].count; i++)
			add_device(all, h->disks[k].v[i].path, a);
}

/* It is protected as the volume of which it hides a part. */
static void
add_unnamed(struct sources *all, const struct service *s, const struct mount *m,
	    const char *path, struct arena *a)
{
	struct source src = { .text = unnamed_name_in(s, "{{.Task.Slot}}", path,
						      a),
			      .writes = true,
			      .may_tie = true,
			      .per_slot = true,
			      .unnamed = path,
			      .target = path };

	if ((m != NULL && !unnamed_is_data(m)) ||
	    unnamed_is_ephemeral(&s->spec.labels, path))
		return;
	if (m == NULL)
		m = unnamed_hidden_mount(&s->spec, path);
	if (m != NULL && m->volume != NULL)
		src.labels =
			protection_merge(src.labels, &m->volume->labels, a);
	src.labels = backup_inherit(src.labels, &s->spec.labels, a);
	src.labels = protect_inherit(src.labels, &s->spec.labels, a);
	add(all, &src, a);
}

struct sources
sources_of(const struct service *s, const struct task_spec *spec,
	   struct arena *a)
{
	static const struct kvs none;
	const struct kvs *labels = s != NULL ? &s->spec.labels : &none;
	const struct container_spec *c = spec->container;
	const char *project = kvs_get(labels, LABEL_PROJECT_FOLDER);
	struct sources all = { 0 };

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++) {
		struct source src;

		if (!read_mount(&c->mounts.v[i], a, &src))
			continue;
		if (untie_names(labels, &c->mounts.v[i], a))
			src.may_tie = src.is_made = false;
		src.in_project = src.may_tie && !str_empty(project) &&
				 path_is_within(src.text, project);
		src.labels = backup_inherit(src.labels, labels, a);
		/* Other folders of a host may have any size, and any owner. */
		if (src.may_tie &&
		    (!src.folder || (src.in_project && src.writes)))
			src.labels = protect_inherit(src.labels, labels, a);
		add(&all, &src, a);
	}
	for (uint32_t i = 0; s != NULL && i < s->unnamed.count; i++)
		add_unnamed(&all, s, unnamed_mount_at(c, s->unnamed.v[i]),
			    s->unnamed.v[i], a);
	add_devices(&all, host_config_of(c), a);
	return all;
}

bool
sources_any(const struct service *s, const struct task_spec *spec)
{
	const struct container_spec *c = spec->container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (!str_empty(c->mounts.v[i].source))
			return true;
	return (s != NULL && s->unnamed.count > 0) ||
	       host_config_names_devices(host_config_of(c));
}

const char *
source_name(const struct source *src, const struct service *s, uint64_t slot,
	    const struct node_object *n, struct arena *a)
{
	static const struct node_object nowhere;
	struct expand_names names;
	const char *name;
	struct err e;

	if (s == NULL || strstr(src->text, "{{") == NULL)
		return src->text;
	n = n != NULL ? n : &nowhere;
	names = (struct expand_names){
		.service_id = s->head.id,
		.service_name = s->spec.name,
		.service_labels = s->spec.labels,
		.node_id = n->head.id,
		.node_hostname = n->description.hostname,
		.node_os = n->description.platform.os,
		.node_arch = n->description.platform.architecture,
		.task_slot = slot == 0 ? n->head.id
				       : arena_printf(a, "%llu",
						      (unsigned long long)slot),
	};
	/* The node rejects a task whose template fails. */
	return expand_text(src->text, &names, a, &name, &e) == 0 ? name
								 : src->text;
}

static bool
is_memory(const struct kvs *options)
{
	const char *type = kvs_get(options, "type");

	return str_eq(type, "tmpfs") || str_eq(type, "ramfs");
}

bool
source_needs_backup(const struct source *src, const struct kvs *labels,
		    struct arena *a)
{
	const struct mount m = { .source = src->text, .target = src->target };

	if (src->device || str_eq(kvs_get(&src->labels, LABEL_BACKUP), "off") ||
	    untie_list_names(kvs_get(labels, LABEL_EPHEMERAL), &m, a))
		return false;
	if (!src->folder)
		return src->options == NULL || !is_memory(src->options);
	/* Each host has its own system paths, and its own untied files. */
	return src->writes ? src->may_tie || untie_names(labels, &m, a)
			   : src->may_tie && !contains_system(src->text);
}
