/* convert_parcels.c - makes secrets of the project's files that travel. */
#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/home.h"
#include "core/model/secret_data.h"

/* The limit for all parcels together, because they are part of the stack's
 * single transaction. */
#define TRAVEL_BYTES_MAX (2U << 20)

/* "shop_nginx.conf-1a2b3c4d" */
static const char *
parcel_name(const struct project *p, const struct bind *b, enum delivery how)
{
	const char *stack = p->c->stack->name, *last = strrchr(b->tail, '/');
	const char *key = home_contains(b) ? b->tail : b->shown;
	uint64_t h = hash_add(HASH_BEGIN, stack, strlen(stack) + 1);
	char *name = arena_printf(
		p->c->a, "%.*s_%.*s-%08x%s", PARCEL_NAME_PART_MAX, stack,
		PARCEL_NAME_PART_MAX, last != NULL ? last + 1 : "project",
		(unsigned)hash_mix(hash_add(h, key, strlen(key))),
		how == AS_SEED	  ? "-seed"
		: how == AS_EMPTY ? "-empty"
		: how == AS_PART  ? "-part"
				  : "");

	for (char *at = name; *at != '\0'; at++)
		if (!isalnum((unsigned char)*at) && strchr("-_.", *at) == NULL)
			*at = '-';
	return name;
}

static bool
has_parcel(const struct project *p, const struct bind *b, enum delivery how)
{
	const struct container_spec *c = b->old ? b->old->task.container : NULL;

	for (uint32_t i = 0; c != NULL && i < c->secrets.count; i++)
		if (str_eq(c->secrets.v[i].name, parcel_name(p, b, how)))
			return true;
	return false;
}

bool
binds_has_travelled(const struct project *p, const struct bind *b,
		    enum delivery how)
{
	return has_parcel(p, b, how) ||
	       (how == AS_COPY && has_parcel(p, b, AS_PART));
}

static int
check_size(const struct project *p, const struct parcel *files, size_t len,
	   struct err *e)
{
	if (files->is_large || len >= SECRET_BYTES_MAX)
		return err_set(e, -EFBIG, "it has more than 500 kB or %d files",
			       PARCEL_SMALL_FILES_MAX);
	if (files->image == NULL && p->travel_bytes + len > TRAVEL_BYTES_MAX)
		return err_set(e, -EFBIG,
			       "a stack can upload at most %u MB of files",
			       TRAVEL_BYTES_MAX >> 20);
	return 0;
}

/* Adds the files to the stack's secrets. */
static int
pack(struct project *p, const char *name, const struct parcel *files,
     struct err *e)
{
	struct convert *c = p->c;
	owned(buf_fini) struct buf packed = { .secret = true };
	struct content_spec *spec;

	parcel_pack(files, &packed);
	if (check_size(p, files, packed.len, e) < 0)
		return -EFBIG;
	p->travel_bytes += packed.len;
	spec = array_add(&c->stack->secrets, c->a);
	*spec = (struct content_spec){
		name,
		.data = { arena_dup(c->a, packed.p, packed.len), packed.len }
	};
	convert_label(c, &spec->labels);
	return 0;
}

bool
binds_runs_with_folder(const struct bind *b)
{
	const struct container_spec *c = b->old ? b->old->task.container : NULL;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (c->mounts.v[i].type == MOUNT_BIND &&
		    str_eq(c->mounts.v[i].target, b->m->target))
			return true;
	return false;
}

/* Large files that are on a host already stay there, unless the stack is
 * protected: a user may keep them up to date by other means. */
static bool
may_be_large(const struct project *p, const struct bind *b, enum delivery how)
{
	if (p->site.copies_folders)
		return false;
	if (binds_has_travelled(p, b, how) ||
	    (p->site.is_archive && !p->as_compose))
		return true;
	if (behavior_in(p->c->reading->meaning, p->level >= PROTECT_ON,
			BEHAVIOR_PATHS_BECOME_VOLUMES) &&
	    (how == AS_COPY || b->m->type == MOUNT_VOLUME))
		return how == AS_COPY || !binds_runs_with_folder(b);
	return p->as_compose && !home_is_here(p) &&
	       !binds_runs_with_folder(b) && !b->is_recalled;
}

int
binds_check_room(const struct project *p, const struct parcel *files,
		 struct err *e)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < files->files.count; i++)
		bytes += files->files.v[i].size;
	return bytes > p->site.room ? err_set(e, -ENOSPC,
					      "this host does not have enough "
					      "disk space for a copy")
				    : 0;
}

/* ---- what is sent -------------------------------------------------------- */

/* Returns whether another mount of b's service covers the client's path. */
static bool
is_covered(const struct bind *b, const char *path, struct arena *a)
{
	const struct container_spec *c = b->s->task.container;
	const char *own = str_or(path_clean(b->m->target, a), "/");
	const char *inside =
		arena_printf(a, "%s%s", own, path + strlen(b->path));

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const char *target =
			path_clean(str_or(c->mounts.v[i].target, ""), a);

		if (target != NULL && strlen(target) > strlen(own) &&
		    path_is_within(inside, target))
			return true;
	}
	return false;
}

static bool
is_hidden_everywhere(const struct project *p, const char *path)
{
	for (uint32_t i = 0; i < p->binds.count; i++) {
		const struct bind *b = &p->binds.v[i];

		if (path_is_within(b->path, path) ||
		    (path_is_within(path, b->path) &&
		     !is_covered(b, path, p->c->a)))
			return false;
	}
	return true;
}

static bool
has_files_in(const struct parcel *record, const char *below)
{
	for (uint32_t i = 0; record != NULL && i < record->files.count; i++)
		if (path_is_within(record->files.v[i].path, below) &&
		    !str_eq(record->files.v[i].path, below))
			return true;
	return false;
}

/* Adds the directories of top that b's service hides, as "/app/node_modules"
 * does in ".:/app". Files that were sent before are not withdrawn. */
static void
add_hidden(const struct project *p, const char *top, const struct bind *b,
	   struct site_filter *to)
{
	const struct container_spec *c = b->s->task.container;
	struct arena *a = p->c->a;
	const char *own = str_or(path_clean(b->m->target, a), "/");

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const char *target =
			path_clean(str_or(c->mounts.v[i].target, ""), a);
		const char *path;

		if (target == NULL || str_eq(own, "/") ||
		    !path_is_within(target, own))
			continue;
		path = arena_printf(a, "%s%s", b->path, target + strlen(own));
		if (is_hidden_everywhere(p, path) &&
		    !has_files_in(to->record, path + strlen(top)))
			strings_add(&to->emptied, a, path + strlen(top));
	}
}

/* On a host of the cluster, a service may need a socket itself. */
struct site_filter
binds_filter(const struct project *p, const struct bind *b,
	     const struct parcel *record)
{
	struct site_filter ret = { .record = record };

	ret.skips_special = str_empty(p->site.node_id) ||
			    binds_have_seed(p, b) ||
			    binds_has_travelled(p, b, AS_COPY);
	for (uint32_t i = 0; i < p->binds.count; i++)
		if (path_is_within(p->binds.v[i].path, b->path))
			add_hidden(p, b->path, &p->binds.v[i], &ret);
	return ret;
}

/* ---- the secrets --------------------------------------------------------- */

int
binds_prepare(struct project *p, const struct bind *b, enum delivery how,
	      struct parcel *files, struct err *e)
{
	const enum delivery kind = how == AS_PART ? AS_COPY : how;
	owned(buf_fini) struct buf packed = { .secret = true };

	if (!files->is_large)
		parcel_pack(files, &packed);
	if (check_size(p, files, packed.len, e) == 0)
		return 0;
	if (!may_be_large(p, b, kind) || (!binds_has_travelled(p, b, kind) &&
					  binds_check_room(p, files, e) < 0))
		return -EFBIG;
	return p->site.make_image(p->site.ctx, b->path, parcel_name(p, b, how),
				  files, e);
}

static void
name_image(struct container_spec *c, const char *image, struct arena *a)
{
	const char *had = kvs_get(&c->labels, LABEL_FILES);

	if (had == NULL || strstr(had, image) == NULL)
		c->labels = kvs_with(
			&c->labels, a, LABEL_FILES,
			had != NULL ? arena_printf(a, "%s,%s", had, image)
				    : image);
}

bool
binds_attach(struct project *p, const struct bind *b, enum delivery how)
{
	struct convert *c = p->c;
	const char *name = parcel_name(p, b, how);
	struct content_file file = { b->m->target, "0", "0", 0444 };
	const struct packed *found = NULL;

	for (uint32_t i = 0; i < p->parcels.count; i++)
		if (str_eq(p->parcels.v[i].name, name))
			found = &p->parcels.v[i];
	if (found == NULL)
		return false;
	if (found->image != NULL)
		name_image(b->s->task.container, found->image, c->a);
	*array_add(&b->s->task.container->secrets, c->a) = (struct content_ref){
		.file = arena_dup(c->a, &file, sizeof(file)), .name = name
	};
	return true;
}

int
binds_add(struct project *p, const struct bind *b, enum delivery how,
	  const struct parcel *files, struct err *e)
{
	const char *name = parcel_name(p, b, how);
	struct parcel_file top = { "", .kind = PARCEL_FOLDER };
	const struct parcel outer = { { &top, 1 },
				      files->image,
				      files->notes,
				      .is_seed = files->is_seed };

	if (pack(p, name, files->image != NULL ? &outer : files, e) < 0)
		return -EINVAL;
	if (files->skipped != NULL)
		convert_notice(
			p->c, &b->place,
			"sockets, pipes and devices are not copied, such "
			"as %s%s",
			b->shown, files->skipped);
	*array_push(&p->c->stack->bundles, p->c->a) = (struct stack_bundle){
		name, b->shown,
		files->files.count > 0 &&
			files->files.v[0].kind != PARCEL_FOLDER,
		files->image != NULL ? files->added : (struct strings){ 0 }
	};
	*array_push(&p->parcels, p->c->a) =
		(struct packed){ name, files->image };
	(void)binds_attach(p, b, how);
	return 0;
}

/* The owner differs between checkouts, and matters only for such files. */
static bool
has_private_files(const struct parcel *p)
{
	for (uint32_t i = 0; i < p->files.count; i++)
		if (p->files.v[i].is_users && (p->files.v[i].mode & 04) == 0)
			return true;
	return false;
}

static int
deliver_copy(struct project *p, const struct bind *b,
	     const struct site_filter *filter, struct err *e)
{
	const enum delivery how = filter->emptied.count > 0 ? AS_PART : AS_COPY;
	struct parcel_notes notes = { 0 };
	struct parcel files;

	if (binds_attach(p, b, how))
		return 0;
	if (p->site.gather(p->site.ctx, b->path, filter, &files, e) < 0)
		return -EINVAL;
	if (p->as_compose && has_private_files(&files))
		notes = files.notes;
	files.notes = (struct parcel_notes){ 0 }; /* not in an image's index */
	if (binds_prepare(p, b, how, &files, e) < 0)
		return -EINVAL;
	files.notes = notes;
	return binds_add(p, b, how, &files, e);
}

int
binds_deliver(struct project *p, const struct bind *b, enum delivery how,
	      struct err *e)
{
	const struct site_filter filter = binds_filter(p, b, NULL);
	struct parcel_file top = { "", PARCEL_FOLDER, 0755, .is_users = true };

	if (how == AS_EMPTY)
		return binds_attach(p, b, how)
			       ? 0
			       : binds_add(p, b, how,
					   &(struct parcel){
						   .files = { &top, 1 } },
					   e);
	return deliver_copy(p, b, &filter, e);
}

struct strings
binds_seed_users(const struct project *p, const struct bind *b)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < p->site.deployed.count; i++) {
		struct bind other = *b;

		other.old = &p->site.deployed.v[i].spec;
		if (binds_has_travelled(p, &other, AS_SEED))
			*array_push(&ret, p->c->a) = other.old->name;
	}
	return ret;
}

bool
binds_have_seed(const struct project *p, const struct bind *b)
{
	return binds_seed_users(p, b).count > 0;
}

int
binds_refuse(const struct project *p, const struct bind *b, const char *why)
{
	return cursor_fail(
		&b->place, p->c->e,
		"%s cannot be copied, because %s: fix that, or deploy without "
		"its files with --accept " SITE_SKIP_FILES,
		b->shown, why);
}

bool
seeds_carry_mode(const struct project *p, const struct seeding *s)
{
	const struct site_filter filter = {
		.is_exact = true, .emptied = { (const char *[]){ "" }, 1 }
	};
	struct parcel top;
	struct err ignored;

	return (s->f == NULL || binds_have_seed(p, s->b)) &&
	       (s->b->old == NULL || binds_have_seed(p, s->b) ||
		(s->source[0] != '/' && !binds_runs_with_folder(s->b))) &&
	       p->site.look(p->site.ctx, s->b->path) == SIGHT_EMPTY &&
	       p->site.gather(p->site.ctx, s->b->path, &filter, &top,
			      &ignored) == 0 &&
	       (top.files.v[0].uid != 0 || (top.files.v[0].mode & 02) != 0 ||
		(top.notes.uid.v != 0 &&
		 (s->b->old == NULL || binds_have_seed(p, s->b))));
}
