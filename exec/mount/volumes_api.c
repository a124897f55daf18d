/* volumes_api.c - see volumes_api.h. */
#include "exec/mount/volumes_api.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/reason/old.h"
#include "core/protocol/volume.h"
#include "core/protocol/volume/protection.h"
#include "exec/os/fs.h"
#include "exec/image/image_reply.h"
#include "core/model/text.h"
#include "exec/mount/seeds.h"
#include "exec/mount/volumes_dir.h"
#include "exec/mount/volumes_remove.h"
#include "core/base/id.h"
#include "exec/os/random.h"
#include "exec/mount/volumes_copies.h"
#include "core/model/stack/protect.h"

#define VOLUMES_MAX 100000 /* maximal number in a list */

static const char *
dir_of(const char *root, const char *name, struct arena *a)
{
	return arena_printf(a, "%s/volumes/%s", root, name);
}

static struct volume
read_volume(const char *root, const char *name, struct arena *a)
{
	return volume_dir_read(dir_of(root, name, a), name, a);
}

static void
put_volume(const char *root, struct volume v, struct arena *a, struct json *w)
{
	struct buf text = { 0 };

	v.mountpoint = arena_printf(a, "%s/_data", dir_of(root, v.name, a));
	v.scope = "local";
	model_json_write(&volume_type, &v, &text);
	json_raw(w, buf_cstr(&text));
	buf_fini(&text);
}

/* ---- list ---------------------------------------------------------------- */

static bool
name_matches(const struct strings *parts, const char *name)
{
	if (parts == NULL || parts->count == 0)
		return true;
	for (uint32_t i = 0; i < parts->count; i++)
		if (strstr(name, parts->v[i]) != NULL)
			return true;
	return false;
}

/* A volume that stores a project's path stands for a bind mount, which Docker
 * never prunes. */
static bool
is_dangling(const struct volume *v, const struct kvs *used)
{
	return kvs_get(used, v->name) == NULL && path_volume_kind(v->name) == 0;
}

static bool
is_selected(const struct filters *f, const struct volume *v,
	    const struct kvs *used)
{
	const struct strings *dangling = filters_get(f, "dangling");

	if (!name_matches(filters_get(f, "name"), v->name) ||
	    !filters_match(f, "driver", "local") ||
	    !filters_match_labels(f, "label", &v->labels))
		return false;
	return dangling == NULL || dangling->count == 0 ||
	       image_reply_bool(dangling->v[0]) == is_dangling(v, used);
}

static int
by_name(const void *x, const void *y)
{
	return str_cmp_natural(*(const char *const *)x,
			       *(const char *const *)y);
}

struct strings
volumes_names(const char *root, struct arena *a)
{
	DIR *dir = opendir(arena_printf(a, "%s/volumes", root));
	const char **v = NULL;
	struct strings names = { 0 };
	size_t count = 0, cap = 0;
	struct dirent *d;

	while (dir != NULL && count < VOLUMES_MAX &&
	       (d = readdir(dir)) != NULL) {
		if (!volume_name_valid(d->d_name))
			continue;
		v = mem_grow(v, count, &cap, sizeof(*v));
		v[count++] = arena_strdup(a, d->d_name);
	}
	if (dir != NULL)
		closedir(dir);
	if (count > 0) {
		qsort(v, count, sizeof(*v), by_name);
		names.v = arena_dup(a, v, count * sizeof(*v));
		names.count = (uint32_t)count;
	}
	mem_free(v);
	return names;
}

static int
list(const struct volumes_host *h, const struct request *r, struct arena *a,
     struct buf *body)
{
	static const char *const allowed[] = { "dangling", "driver", "label",
					       "name", NULL };

	struct json w = { .out = body };
	struct filters f = { 0 };
	struct strings names;
	struct err e;

	if (filters_read(r->params.filters, allowed, a, &f, &e) < 0)
		return image_reply_error(body, -EINVAL, e.msg);
	names = volumes_names(h->root, a);
	json_open(&w, '{');
	json_put_open(&w, "Volumes", '[');
	for (uint32_t i = 0; i < names.count; i++) {
		struct volume v = read_volume(h->root, names.v[i], a);

		if (is_selected(&f, &v, &h->used))
			put_volume(h->root, v, a, &w);
	}
	json_close(&w, ']');
	json_key(&w, "Warnings");
	json_nil(&w);
	json_close(&w, '}');
	buf_putc(body, '\n');
	return 200;
}

/* ---- remove and prune ---------------------------------------------------- */

static bool
is_anonymous(const struct volume *v)
{
	return kvs_get(&v->labels, VOLUME_ANONYMOUS) != NULL;
}

struct removal {
	bool purges; /* the user asks for the space */
	/* From take_out(): */
	struct volume_fact copy; /* a former one if the data is kept */
	const char *gone;	 /* otherwise its directory, until the sweep */
};

static int
keep_as_former(const char *all, const char *dir, struct volume_fact *f,
	       struct arena *a, struct err *e)
{
	f->role = COPY_FORMER;
	if (rename(dir, copies_path(all, f, a)) == 0)
		return 0;
	return err_set(e, -errno,
		       "cannot keep volume %s for a day: %s; \"swarm volume rm "
		       "--purge %s\" deletes it immediately",
		       f->name, strerror(errno), f->name);
}

/* Takes the volume out of the list, and unmounts what a killed task may have
 * left mounted on it. */
static int
take_out(const struct volumes_host *h, const struct volume *v, struct arena *a,
	 struct removal *w, struct err *e)
{
	const char *all = arena_printf(a, "%s/volumes", h->root);
	const char *dir = dir_of(h->root, v->name, a);
	struct volume_fact *f = &w->copy;
	const bool known = copies_read(all, v->name, a, f) && h->is_member;
	const bool is_protected = known && f->kind == VOLUME_PLAIN &&
				  !str_empty(f->id) &&
				  h->is_protected(h->ctx, v->name);

	if (!str_empty(f->move) && h->is_member)
		return err_set(e, -EBUSY,
			       "remove %s: volume is moving to another node",
			       v->name);
	if (kvs_get(&v->options, "device") != NULL)
		volume_unmount(dir);
	if (is_protected || (known && !is_anonymous(v)))
		copies_note_deleted(all, f);
	if (is_protected && !w->purges)
		return keep_as_former(all, dir, f, a, e);
	f->role = COPY_DELETED;
	return volume_set_aside(dir, a, &w->gone, e);
}

/* Docker's clients expect no body, so only the parameter "report" gets one. */
static int
remove_volume(const struct volumes_host *h, const struct request *r,
	      struct arena *a, struct buf *body)
{
	struct removal w = { .purges = r->params.purge };
	struct volume v = read_volume(h->root, r->target, a);
	const char *users = kvs_get(&h->used, v.name);
	struct err e;
	int code;

	if (users != NULL)
		return image_reply_error(
			body, -EBUSY,
			arena_printf(a, "remove %s: " VOLUME_IN_USE "%s]",
				     v.name, users));
	code = take_out(h, &v, a, &w, &e);
	if (code < 0)
		return image_reply_error(body, code, e.msg);
	code = volumes_sync_removals(h->root, &e);
	h->changed(h->ctx, &w.copy);
	volumes_sweep(h->root);
	if (code < 0)
		return image_reply_error(body, code, e.msg);
	if (w.copy.role != COPY_FORMER || !r->params.report)
		return 204;
	buf_puts(body, "{\"Kept\":true}\n");
	return 200;
}

/* Returns whether the filters ask for volumes with a name, too, as clients
 * before API version 1.42 always do. */
static int
wants_all(const struct request *r, const struct filters *f, bool *ret,
	  struct err *e)
{
	const struct strings *all = filters_get(f, "all");
	const char *value = all != NULL ? all->v[0] : "0";

	*ret = r->api_minor < 42 || str_eq(value, "1") || str_eq(value, "true");
	if (*ret || str_eq(value, "0") || str_eq(value, "false"))
		return 0;
	return err_set(e, -EINVAL, "invalid filter 'all=[%.80s]'", value);
}

static void
note_pruned(const struct volumes_host *h, const struct removal *w,
	    struct arena *a, struct volumes_pruned *to)
{
	*array_push(&to->names, a) = w->copy.name;
	if (w->copy.role != COPY_FORMER) {
		*array_push(&to->paths, a) = w->gone;
		return;
	}
	*array_push(&to->kept, a) = w->copy.name;
	h->changed(h->ctx, &w->copy);
}

static bool
may_prune(const struct volumes_host *h, const struct volume *v, bool all)
{
	return is_dangling(v, &h->used) && v->options.count == 0 &&
	       (is_anonymous(v) || (all && !h->is_needed(h->ctx, v->name)));
}

bool
volumes_prune_frees(const struct volumes_host *h, const char *name,
		    struct arena *a)
{
	const struct volume v = read_volume(h->root, name, a);

	return may_prune(h, &v, true) &&
	       !(h->is_member && h->is_protected(h->ctx, name));
}

int
volumes_prune(const struct volumes_host *h, const struct request *r,
	      struct arena *a, struct volumes_pruned *ret, struct err *e)
{
	static const char *const allowed[] = { "all", "label", "label!", NULL };
	struct strings names = volumes_names(h->root, a);
	struct volumes_pruned p = { 0 };
	struct filters f;
	bool all = false;
	int code = filters_read(r->params.filters, allowed, a, &f, e);

	if (code == 0)
		code = wants_all(r, &f, &all, e);
	for (uint32_t i = 0; code == 0 && i < names.count; i++) {
		struct volume v = read_volume(h->root, names.v[i], a);
		struct removal w = { .purges = r->params.purge };

		if (may_prune(h, &v, all) &&
		    filters_prune_labels(&f, &v.labels) &&
		    take_out(h, &v, a, &w, e) == 0)
			note_pruned(h, &w, a, &p);
	}
	if (p.names.count > 0)
		code = volumes_sync_removals(h->root, e);
	if (code == 0)
		*ret = p;
	else if (p.names.count > 0)
		volumes_sweep(h->root);
	return code;
}

/* ---- create -------------------------------------------------------------- */

static const char *
random_name(struct arena *a)
{
	char *name = arena_alloc(a, CONTAINER_ID_LEN + 1);

	random_hex(name, CONTAINER_ID_LEN + 1);
	return name;
}

/* As in Docker, an existing volume is the answer, whatever its options are. */
static int
create_volume(const struct volumes_host *h, struct volume_body *b,
	      struct arena *a, struct err *e)
{
	struct volume v = { .labels = b->labels, .options = b->options };
	int r = 0;

	if (str_empty(b->name)) {
		b->name = random_name(a);
		v.labels = kvs_with(&v.labels, a, VOLUME_ANONYMOUS, "");
	}
	v.name = b->name;
	r = volume_check_name(v.name, e);
	if (r == 0)
		r = volume_check_driver(b->driver, e);
	if (r == 0)
		r = volume_check_options(&v.options, e);
	if (r == 0)
		r = protection_check(&v.labels, &v.options, e);
	if (r < 0)
		return err_wrap(e, r, "create %.255s", v.name);
	/* The volume may be on another host. A container that needs it here
	 * creates it. */
	if (v.options.count == 0 && h->is_of_stack != NULL &&
	    h->is_of_stack(h->ctx, &v.labels))
		return 0;
	r = volume_dir_make(dir_of(h->root, v.name, a), &v, e);
	if (r == 0) /* the leader's order makes none */
		r = volume_dir_describe(dir_of(h->root, v.name, a), &v, e);
	return r;
}

static void
announce(const struct volumes_host *h, const char *name, struct arena *a)
{
	struct volume_fact f;

	if (copies_read(arena_printf(a, "%s/volumes", h->root), name, a, &f))
		h->changed(h->ctx, &f);
}

static int
create(const struct volumes_host *h, const struct request *r, struct arena *a,
       struct buf *body)
{
	struct json w = { .out = body };
	struct volume_body b;
	struct err e;
	int code =
		model_json_read(&volume_body_type, str_or(r->body, "{}"),
				r->body != NULL ? r->body_len : 2, a, &b, &e);

	if (code == 0)
		code = create_volume(h, &b, a, &e);
	if (code < 0)
		return image_reply_error(body, code, e.msg);
	announce(h, b.name, a);
	put_volume(h->root, read_volume(h->root, b.name, a), a, &w);
	buf_putc(body, '\n');
	return 201;
}

/* ---- requests ------------------------------------------------------------ */

static bool
is_there(const char *root, const char *name, struct arena *a)
{
	return volume_name_valid(name) &&
	       fs_exists(arena_printf(a, "%s/volumes/%s", root, name));
}

static int
not_there(const char *name, struct arena *a, struct buf *body)
{
	return image_reply_error(
		body, -ENOENT,
		arena_printf(a, "get %.255s: no such volume", name));
}

static int
inspect(const struct volumes_host *h, const struct request *r, struct arena *a,
	struct buf *body)
{
	struct json w = { .out = body };

	if (!is_there(h->root, r->target, a))
		return not_there(r->target, a, body);
	put_volume(h->root, read_volume(h->root, r->target, a), a, &w);
	buf_putc(body, '\n');
	return 200;
}

static int
remove_named(const struct volumes_host *h, const struct request *r,
	     struct arena *a, struct buf *body)
{
	if (is_there(h->root, r->target, a))
		return remove_volume(h, r, a, body);
	if (r->params.force)
		return 204;
	return not_there(r->target, a, body);
}

static int
find_plain(const struct volumes_host *h, const char *name, struct arena *a,
	   const char **ret, struct err *e)
{
	if (!is_there(h->root, name, a))
		return err_set(e, -ENOENT, "get %.255s: no such volume", name);
	if (read_volume(h->root, name, a).options.count > 0)
		return err_set(e, -EINVAL,
			       "volume %s mounts external storage: copy the "
			       "files at their source",
			       name);
	*ret = dir_of(h->root, name, a);
	return 0;
}

int
volumes_for_archive(const struct volumes_host *h, const struct request *r,
		    struct arena *a, struct volume_import *ret, struct err *e)
{
	const char *name = r->target, *users = kvs_get(&h->used, name);
	int code;

	*ret = (struct volume_import){ .lock = -1 };
	if (r->op == OP_MIGRATION && str_eq(name, VOLUME_NONE))
		return 0;
	if (r->op == OP_VOLUME_EXPORT && str_eq(name, VOLUME_NONE)) {
		ret->dir = arena_printf(a, "%s/projects", h->root);
		return 0;
	}
	if (r->op == OP_VOLUME_EXPORT ||
	    (r->op == OP_MIGRATION && !r->params.fill))
		return find_plain(h, name, a, &ret->dir, e);
	if (h->is_mounted(h->ctx, name))
		return err_set(e, -EBUSY,
			       "volume %s is in use by %.200s: stop that first",
			       name, str_or(users, "a container"));
	ret->created = !is_there(h->root, name, a);
	code = create_volume(h, &(struct volume_body){ .name = name }, a, e);
	if (code == 0)
		code = find_plain(h, name, a, &ret->dir, e);
	if (code == 0)
		code = volume_import_begin(ret, e);
	if (code == 0)
		announce(h, name, a);
	return code;
}

static int
compare_folder(const struct volumes_host *h, const struct request *r,
	       struct arena *a, struct buf *body)
{
	struct json w = { .out = body };
	struct seed_question q;
	struct seed_answer found;
	struct err e;

	if (model_json_read(&seed_question_type, str_or(r->body, ""),
			    r->body_len, a, &q, &e) < 0)
		return image_reply_error(body, -EINVAL, e.msg);
	if (!str_starts(str_or(q.path, ""), "/") &&
	    (path_volume_kind(q.path) == 0 ||
	     volume_check_name(q.path, &e) < 0))
		return image_reply_error(body, -EINVAL, "Path is not absolute");
	q.path = path_clean(q.path, a) ?: q.path;
	if (seeds_answer(h->root, &q, a, &found, &e) < 0)
		return image_reply_error(body, -EINVAL, e.msg);
	if (found.merges) {
		model_json_write(&seed_answer_type, &found, body);
		return 200;
	}
	json_open(&w, '{');
	if (found.conflict != NULL)
		json_put_str(&w, "Conflict", found.conflict);
	json_close(&w, '}');
	buf_putc(body, '\n');
	return 200;
}

/* The handlers of operations at OP_AT_VOLUMES; see volumes_prune() for the
 * other one. */
static int (*const handlers[OP_END])(const struct volumes_host *h,
				     const struct request *r, struct arena *a,
				     struct buf *body) = {
	[OP_VOLUME_LIST] = list,
	[OP_VOLUME_INSPECT] = inspect,
	[OP_VOLUME_REMOVE] = remove_named,
	[OP_VOLUME_CREATE] = create,
	[OP_FOLDER_COMPARE] = compare_folder,
};

int
volumes_answer(const struct volumes_host *h, const struct request *r,
	       struct buf *body)
{
	struct arena a;
	int status;

	check(handlers[r->op] != NULL);
	arena_init(&a);
	status = handlers[r->op](h, r, &a, body);
	arena_fini(&a);
	return status;
}
