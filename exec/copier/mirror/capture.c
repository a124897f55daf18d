/*
 * capture.c - compares the names of a volume with its catalog, and makes the
 * patch. In a pause the patch goes to a file.
 */
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/copier/mirror/capture_impl.h"
#include "exec/copier/room.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define WALK_EVERY_MS (UINT64_C(3600) * 1000) /* at least */
#define WALK_SHARE 500 /* a watched volume is walked for 1/500 of the time */

int
capture_check_pause(struct capture *c)
{
	if (c->out != c->spool)
		return 0;
	if (clock_mono_ms() > c->c.until_ms)
		return err_set(c->e, -ETIMEDOUT,
			       "the time allowed for the pause ran out");
	if (wire_bytes(c->spool) < c->room_until)
		return 0;
	c->room_until += MIRROR_ROOM_BYTES;
	return room_check(c->spool_fd, MIRROR_ROOM_BYTES, 0, c->e);
}

int
capture_put(struct capture *c, struct copier_record record)
{
	return wire_send(c->out, &record, c->e);
}

int
capture_note(struct capture *c, const char *path, struct catalog_row row)
{
	row.is_linked |= c->is_linked;
	return catalog_fail(catalog_put(&c->next, path, row), c->e) ?: 1;
}

int
capture_keep(struct capture *c, const char *path, struct catalog_row old)
{
	old.is_linked |= c->is_linked;
	return catalog_fail(catalog_keep(&c->next, c->c.catalog, path, old),
			    c->e)
		       ?: 1;
}

static uint64_t
sure_stamp(const struct inode *n)
{
	return n->settled ? n->stamp : 0;
}

/* ---- names --------------------------------------------------------------- */

static int
take_link(struct capture *c, const struct walk_entry *n, uint64_t stamp)
{
	int r = backlog_put_text(&c->links, n->path)
			?: backlog_put_text(&c->links, n->first);

	c->touched = true;
	return catalog_fail(r, c->e)
		       ?: capture_note(c, n->path,
				       (struct catalog_row){ CATALOG_LINK,
							     .stamp = stamp });
}

static int
take_changed(struct capture *c, const struct walk_entry *n,
	     struct catalog_row old)
{
	owned(arena_fini) struct arena a = { 0 };
	struct file f = { n->path, .old = old };
	int r = origin_read(&c->walk.origin, subpath_name(n->path), n->path, &a,
			    &f.inode);

	if (c->c.pass == PASS_LOOK)
		return err_set(c->e, -EAGAIN, MIRROR_NOT_AT_REST);
	c->changes++;
	if (r == 0 && (f.inode.number != n->inode.number ||
		       ((f.inode.mode ^ n->inode.mode) & S_IFMT) != 0))
		r = -ENOENT;
	if (r < 0)
		return origin_is_gone(r) ? walk_fail(&c->walk, n->path, r) : r;
	if (n->first != NULL)
		return take_link(c, n, sure_stamp(&f.inode));
	if (S_ISREG(f.inode.mode))
		return capture_regular(c, &f);
	c->touched = true;
	f.row = (struct catalog_row){ CATALOG_SPECIAL,
				      .stamp = sure_stamp(&f.inode) };
	r = capture_put(c, (struct copier_record){ COPIER_FILE,
						   bytes_of_string(n->path),
						   &f.inode, .fresh = true });
	return r ?: capture_note(c, n->path, f.row);
}

/* It gets its stamp when it is listed. */
static int
take_dir(struct capture *c, const char *path, struct catalog_row old)
{
	int r = 0;

	if (old.kind != CATALOG_DIR) {
		c->touched = true;
		r = capture_put(c, (struct copier_record){
					   COPIER_MKDIR,
					   .path = bytes_of_string(path) });
	}
	return r
		       ?: capture_note(
				  c, path,
				  (struct catalog_row){ .kind = CATALOG_DIR });
}

/* Each patch has all hard links, since their first name may get a new file. */
static int
take_entry(struct capture *c, const struct walk_entry *n,
	   struct catalog_row old)
{
	if (S_ISDIR(n->inode.mode))
		return take_dir(c, n->path, old);
	if (old.stamp != n->inode.stamp ||
	    (old.kind == CATALOG_LINK) != (n->first != NULL))
		return take_changed(c, n, old);
	if (n->first != NULL)
		return take_link(c, n, old.stamp);
	return capture_enrol(c, n, old) ?: capture_keep(c, n->path, old);
}

/* A directory that changes may list a name twice. */
static int
on_entry(struct walk *w, const struct walk_entry *n)
{
	struct capture *c = container_of(w, struct capture, walk);
	struct catalog_row old = { 0 }, twice;
	int r = catalog_get(&c->next, n->path, &twice)
			?: catalog_get(c->c.catalog, n->path, &old);

	if (r < 0 || twice.kind != 0)
		return catalog_fail(r, c->e);
	if (twice.stamp != 0) /* the copy's file has moved to another name */
		old = (struct catalog_row){ 0 };
	c->is_linked = !S_ISDIR(n->inode.mode) && n->inode.links > 1;
	r = capture_check_pause(c) ?: take_entry(c, n, old);
	c->is_linked = false;
	c->found_again += r > 0 && old.kind != 0;
	if (r == 0) /* a lease on a file ends without an event */
		watch_add(c->c.watch, WATCH_NAME, n->path);
	return r;
}

static int
on_listed(struct walk *w, const char *path, struct inode *dir)
{
	struct capture *c = container_of(w, struct capture, walk);
	const struct copier_record record = { COPIER_FILE,
					      bytes_of_string(path),
					      .inode = dir };
	const struct catalog_row row = { CATALOG_DIR,
					 .stamp = sure_stamp(dir) };
	struct catalog_row old;
	int r = catalog_get(c->c.catalog, path, &old);

	c->found_again += *path == '\0' && old.kind != 0;
	c->changes += old.stamp != dir->stamp;
	if (r == 0 && (c->touched || old.stamp != dir->stamp))
		r = backlog_put(&c->dirs, &copier_record_type, &record);
	c->touched = false;
	return catalog_fail(r ?: catalog_put(&c->next, path, row), c->e);
}

/* ---- only some names ----------------------------------------------------- */

/* A name counts as absent if this pass has not found its directory. */
static int
visit_name(struct capture *c, const char *path)
{
	owned(buf_fini) struct buf parent = { 0 };
	struct walk_entry n = { .path = path };
	struct catalog_row above, old = { 0 };
	int r;

	buf_put(&parent, path, subpath_parent_len(path));
	r = catalog_get(&c->next, buf_cstr(&parent), &above)
		    ?: catalog_get(c->c.catalog, path, &old);
	if (r < 0)
		return catalog_fail(r, c->e);
	if (parent.len == 0 || above.kind == CATALOG_DIR)
		r = walk_look(&c->walk, path, &n.inode);
	if (r > 0)
		r = on_entry(&c->walk, &n);
	if (r < 0 || old.kind != CATALOG_DIR || S_ISDIR(n.inode.mode))
		return r < 0 ? r : 0;
	return catalog_fail(shortlist_replace(&c->list, path), c->e);
}

static int
visit_dir(struct capture *c, const char *path)
{
	owned(arena_fini) struct arena a = { 0 };
	struct catalog_row row;
	struct inode dir;
	int r = catalog_get(&c->next, path, &row);

	if (r < 0 || (*path != '\0' && row.kind != CATALOG_DIR))
		return catalog_fail(r, c->e);
	r = workdir_enter(&c->walk.origin.workdir, path)
		    ?: origin_read(&c->walk.origin, ".", path, &a, &dir);
	c->touched = true;
	return r < 0 ? walk_fail(&c->walk, path, r)
		     : on_listed(&c->walk, path, &dir);
}

static int
visit_list(struct capture *c, int (*visit)(struct capture *c, const char *path),
	   bool with_root)
{
	owned(buf_fini) struct buf path = { 0 };
	int r = 0;

	for (uint64_t at = 0; r == 0 && at < backlog_len(&c->list.names);) {
		r = catalog_fail(backlog_get_text(&c->list.names, &at, &path),
				 c->e);
		if (r == 0 && (with_root || path.len > 0))
			r = visit(c, buf_cstr(&path));
	}
	return r;
}

/* Decides whether the watcher's names will do. */
static int
choose_names(struct capture *c)
{
	const struct catalog *l = c->c.catalog;
	struct watch *w = c->c.watch;
	const bool is_due =
		c->c.pass == PASS_THOROUGH ||
		(c->c.pass == PASS_QUICK && !c->c.is_eager &&
		 (catalog_is_untidy(l) || l->walk_due_ms <= clock_mono_ms()));
	int r = 0;

	c->has_list = !w->is_all && !is_due;
	if (c->has_list)
		r = shortlist_make(&c->list, w, c->c.data, c->c.catalog, c->e);
	c->is_short = r > 0;
	buf_clear(&w->entries);
	w->is_all = w->fd <= 0;
	return r < 0 ? r : 0;
}

static enum catalog_extent
extent_of(const struct capture *c)
{
	if (c->is_short)
		return CATALOG_SOME;
	if (c->c.pass == PASS_LOOK)
		return CATALOG_LOOK;
	return c->c.pass == PASS_PAUSED ? CATALOG_ALL : CATALOG_TIDY;
}

int
capture_read(struct capture *c)
{
	const bool paused = c->c.pass == PASS_PAUSED;
	int *const fds[] = { &c->links.fd, &c->dirs.fd,	 &c->ranges.fd,
			     &c->spool_fd, &c->fresh.fd, &c->edits.fd };
	const bool may_track = c->c.marking->round->client.fd > 0;
	const struct copier_stream file = wire_file(&c->spool_fd);
	const int scratch =
		c->c.pass == PASS_LOOK ? BACKLOG_MEMORY : c->c.catalog->dir;
	const uint64_t began_ms = clock_mono_ms();
	int r = choose_names(c);

	if (r < 0)
		return r;
	r = catalog_follow(&c->next, c->c.catalog, extent_of(c));
	c->has_next = true;
	for (size_t i = 0; r >= 0 && i < ARRAY_LEN(fds) - (may_track ? 0 : 2);
	     i++)
		r = *fds[i] = backlog_scratch(scratch);
	if (r < 0)
		return catalog_fail(r, c->e);
	if (paused) {
		c->out = c->spool = wire_new(&file, "file of the last changes");
		wire_pack(c->spool, WIRE_PACK_NEVER);
	}
	if (c->is_short)
		return visit_list(c, visit_name, false)
			       ?: visit_list(c, visit_dir, true);
	r = walk_run(&c->walk, scratch);
	c->c.catalog->walk_due_ms = c->next.walk_due_ms =
		began_ms + min_u64((clock_mono_ms() - began_ms) * WALK_SHARE,
				   WALK_EVERY_MS);
	return r;
}

/* ---- the rest of the patch ----------------------------------------------- */

static int
put_spool(struct capture *c)
{
	int r;

	if (c->spool == NULL)
		return 0;
	r = wire_flush(c->spool, c->e);
	c->out = c->c.wire;
	(void)lseek(c->spool_fd, 0, SEEK_SET); /* cannot fail */
	if (r == 0)
		r = wire_forward(c->out, c->spool, c->e);
	fs_closep(&c->spool_fd);
	return r;
}

static int
put_links(struct capture *c)
{
	owned(buf_fini) struct buf path = { 0 }, first = { 0 };
	struct copier_record record = { .kind = COPIER_LINK };
	int r = 0;

	for (uint64_t at = 0; r == 0 && at < backlog_len(&c->links);) {
		r = backlog_get_text(&c->links, &at, &path)
			    ?: backlog_get_text(&c->links, &at, &first);
		record.path = bytes_of_string(buf_cstr(&path));
		record.payload = bytes_of_string(buf_cstr(&first));
		r = catalog_fail(r, c->e) ?: capture_put(c, record);
	}
	return r;
}

/* After a short pass, the next catalog gets a row without a kind for the name.
 * Its stamp keeps it from being removed twice. */
static int
put_removal(struct capture *c, const char *path)
{
	struct catalog_row old = { 0 }, now;
	int r = catalog_get(&c->next, path, &now);

	if (r == 0 && now.kind == 0)
		r = catalog_get(c->c.catalog, path, &old);
	if (r < 0 || now.kind != 0 || old.kind == 0 || now.stamp != 0)
		return catalog_fail(r, c->e);
	c->changes++;
	if (c->walk.origin.can_clone && old.kind == CATALOG_FILE)
		shadow_remove(&c->next, path);
	if (c->is_short)
		r = catalog_put(&c->next, path, CATALOG_REMOVED);
	return catalog_fail(r, c->e)
		       ?: capture_put(c,
				      (struct copier_record){
					      COPIER_REMOVE,
					      .path = bytes_of_string(path) });
}

static int
put_removals(struct capture *c)
{
	owned(buf_fini) struct buf path = { 0 };
	struct catalog *old = c->c.catalog;
	const bool may_have_some =
		c->is_short
			? c->list.has_replaced
			: c->found_again < old->rows.count + old->newer.count;
	int r = c->is_short ? visit_list(c, put_removal, false) : 0;

	for (uint64_t at = 0;
	     r == 0 && may_have_some && at < backlog_len(&old->names);) {
		r = backlog_get_text(&old->names, &at, &path);
		if (r == 0)
			r = c->is_short ? shortlist_is_replaced(&c->list,
								buf_cstr(&path))
					: 1;
		r = r > 0 ? put_removal(c, buf_cstr(&path))
			  : catalog_fail(r, c->e);
	}
	return r;
}

static int
put_dirs(struct capture *c)
{
	int r = 0;

	for (uint64_t at = 0; r == 0 && at < backlog_len(&c->dirs);) {
		owned(arena_fini) struct arena a = { 0 };
		struct copier_record record = { 0 };

		r = backlog_get(&c->dirs, &copier_record_type, &at, &a,
				&record);
		r = catalog_fail(r, c->e) ?: capture_put(c, record);
	}
	return r;
}

/* Without changes the old catalog stays, and the disk has nothing to write. */
int
capture_finish(struct capture *c, uint64_t *ret_changes)
{
	int r = put_spool(c) ?: capture_finish_deferred(c);

	r = r ?: capture_remove_parked(c) ?: put_removals(c);
	r = r
		    ?: catalog_fail(catalog_take_edits(c->c.catalog, &c->edits),
				    c->e);
	*ret_changes = c->changes;
	if (r < 0 || c->changes == 0)
		return r;
	if (c->is_short) {
		r = catalog_fail(catalog_take_in(c->c.catalog, &c->next), c->e);
	} else {
		catalog_replace(c->c.catalog, &c->next);
		c->has_next = false;
	}
	return r ?: put_links(c) ?: put_dirs(c);
}

struct capture *
capture_new(const struct capture_config *config, struct err *e)
{
	struct capture *c = mem_new(sizeof(*c));

	c->c = *config;
	c->walk = (struct walk){ .secret = &c->next.secret,
				 .entry = on_entry,
				 .listed = on_listed,
				 .is_strict = config->pass == PASS_PAUSED };
	origin_init(&c->walk.origin, config->data, config->settle_ms, e);
	c->walk.origin.can_clone &= config->may_clone;
	c->out = config->wire;
	c->links.fd = c->dirs.fd = c->ranges.fd = c->spool_fd = -1;
	c->moved.fd = c->moved_names.fd = c->fresh.fd = c->edits.fd = -1;
	c->room_until = MIRROR_ROOM_BYTES;
	c->e = e;
	return c;
}

void
capture_free(struct capture *c)
{
	for (uint32_t i = 0; i < c->deferred.count; i++)
		fs_closep(&c->deferred.v[i].shadow.fd);
	if (c->has_list)
		shortlist_fini(&c->list);
	if (c->has_next)
		catalog_fini(&c->next);
	wire_free(c->spool);
	fs_closep(&c->spool_fd);
	backlog_fini(&c->links);
	backlog_fini(&c->dirs);
	backlog_fini(&c->ranges);
	backlog_fini(&c->fresh);
	backlog_fini(&c->edits);
	disk_map_close(&c->moved);
	backlog_fini(&c->moved_names);
	workdir_fini(&c->walk.origin.workdir);
	arena_fini(&c->arena);
	mem_free(c);
}
