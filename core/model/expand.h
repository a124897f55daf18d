/*
 * expand.h - expands templates in a task's spec such as {{.Service.Name}},
 * {{.Task.Slot}} and {{.Node.Hostname}}. As in Docker, the values of
 * environment variables, the hostname, sources and targets of mounts, and the
 * labels and driver options of volumes may contain them.
 */
#ifndef CORE_MODEL_EXPAND_H
#define CORE_MODEL_EXPAND_H

#include "core/model/objects.h"

#define EXPAND_MAX 65536 /* maximum size of an expanded string, in bytes */

/* Each may be NULL and then expands to nothing. */
struct expand_names {
	const char *service_id, *service_name;
	struct kvs service_labels;
	const char *node_id, *node_hostname, *node_os, *node_arch;
	const char *task_id, *task_name;
	const char *task_slot;	 /* the number; for slot 0 the node's ID */
	const char *unnamed_key; /* as in struct service; not for templates */
};
extern const struct type expand_names_type;

/* Returns text itself if it has no template, otherwise a string allocated in
 * a. */
int expand_text(const char *text, const struct expand_names *n, struct arena *a,
		const char **ret, struct err *e);

/* Appends the expansion of a secret or config, which may also use the functions
 * of sources (core/template/template.h). */
struct template_sources;
int expand_content(const char *text, const struct expand_names *n,
		   const struct template_sources *sources, struct buf *out,
		   struct err *e);

/* Checks the syntax of such a template, without expanding it. */
int expand_check(const struct bytes *data, struct err *e);
/* Template errors quote the template. This removes everything but the position
 * from e. */
int expand_hide_text(int r, struct err *e);

/* Expands all fields of s that may have templates, in place; strings are
 * allocated in a. Without names this only checks the templates. */
int expand_container(struct container_spec *s, const struct expand_names *n,
		     struct arena *a, struct err *e);

#endif
