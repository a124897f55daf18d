/* prepare_system.c - the mounts that only system tasks get; see
 * core/protocol/system_task.h. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/protocol/system_task.h"
#include "exec/mount/volumes_copies.h"
#include "exec/mount/volumes_dir.h"
#include "exec/os/fs.h"
#include "exec/runner/api_socket.h"
#include "exec/runner/prepare_impl.h"

bool
prepare_is_system_mount(const struct work *w, uint32_t at)
{
	const struct mount *m = &w->order.spec.container->mounts.v[at];

	return !str_empty(w->order.system) && m->type == MOUNT_BIND &&
	       *str_or(m->source, "/") != '/';
}

static int
invalid(struct err *e)
{
	return err_set(e, -EINVAL, "the system task has an invalid mount");
}

static int
give_api(struct work *w, const char *number, const char **ret, struct err *e)
{
	const char *name = API_SOCKET_NAME;
	uint64_t op;

	if (!str_to_u64(number, &op) || w->api_fd >= 0)
		return invalid(e);
	if (op != 0)
		name = arena_printf(&w->arena, API_ONLY_PREFIX "%s", number);
	*ret = arena_printf(&w->arena, "%s/%s", w->p->dir, name);
	w->api_fd = api_socket_make(w->p->dir, name, w->p->run, e);
	return w->api_fd < 0 ? w->api_fd : 0;
}

static int
give_cache(struct work *w, const char **ret, struct err *e)
{
	int r;

	if (strpbrk(w->order.system, "./") != NULL)
		return invalid(e);
	*ret = arena_printf(&w->arena, "%s/cache/%s", w->order.root,
			    w->order.system);
	r = fs_mkdirs(*ret, 0700, e);
	return r < 0 ? r : selinux_label_dir(*ret, w->selinux.shared, e);
}

static int
give_text(struct work *w, const char *text, const char **ret, struct err *e)
{
	const char *dir = arena_printf(&w->arena, "%s/text", w->p->dir);
	int r = fs_mkdirs(dir, 0700, e);

	*ret = arena_printf(&w->arena, "%s/file", dir);
	if (r == 0)
		r = selinux_label_dir(dir, w->selinux.shared, e);
	return r < 0 ? r : fs_write(*ret, text, strlen(text), 0444, e);
}

/* An incoming copy is created. Any other copy must be the one that the leader
 * specified. */
static int
give_copy(struct work *w, const char *json, const char **ret, struct err *e)
{
	const char *dir = arena_printf(&w->arena, "%s/volumes", w->order.root);
	struct volume_fact want, has;
	const char *entry;

	if (model_json_read(&volume_fact_type, json, strlen(json), &w->arena,
			    &want, e) < 0 ||
	    want.role == 0 || str_empty(want.name) || str_empty(want.id) ||
	    str_empty(want.move))
		return invalid(e);
	entry = copies_path("", &want, &w->arena) + 1;
	if (strchr(entry, '/') != NULL)
		return invalid(e);
	*ret = arena_printf(
		&w->arena, "%s/%s%s", dir, entry,
		want.role == COPY_INCOMING && want.complete ? "" : "/_data");
	if (want.role == COPY_INCOMING)
		return fs_mkdirs(dir, 0700, e)
			       ?: volume_dir_make_data(
					  copies_path(dir, &want, &w->arena),
					  e);
	if (!copies_read(dir, entry, &w->arena, &has) ||
	    !volume_fact_is(&has, want.id, want.epoch) ||
	    (want.role == COPY_STILL &&
	     !(has.complete && str_eq(has.move, want.move))))
		return err_set(e, -ESTALE,
			       "the node no longer has this copy of %s",
			       want.name);
	return 0;
}

int
prepare_system_mount(struct work *w, uint32_t at, struct err *e)
{
	const char *source = w->order.spec.container->mounts.v[at].source;

	if (str_starts(source, SYSTEM_SOURCE_API))
		return give_api(w, source + strlen(SYSTEM_SOURCE_API),
				&w->sources[at], e);
	if (str_starts(source, SYSTEM_SOURCE_TEXT))
		return give_text(w, source + strlen(SYSTEM_SOURCE_TEXT),
				 &w->sources[at], e);
	if (str_starts(source, SYSTEM_SOURCE_COPY))
		return give_copy(w, source + strlen(SYSTEM_SOURCE_COPY),
				 &w->sources[at], e);
	return str_eq(source, SYSTEM_SOURCE_CACHE)
		       ? give_cache(w, &w->sources[at], e)
		       : invalid(e);
}
