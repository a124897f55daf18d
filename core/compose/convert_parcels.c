/* convert_parcels.c - makes secrets of the project's files that travel. */
#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/compose/home.h"
#include "core/model/secret_data.h"

/* Of all parcels: they are a part of the stack's one transaction. */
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
		how == AS_SEED ? "-seed" : "");

	for (char *at = name; *at != '\0'; at++)
		if (!isalnum((unsigned char)*at) && strchr("-_.", *at) == NULL)
			*at = '-';
	return name;
}

bool
binds_has_travelled(const struct project *p, const struct bind *b,
		    enum delivery how)
{
	const struct container_spec *c = b->old ? b->old->task.container : NULL;

	for (uint32_t i = 0; c != NULL && i < c->secrets.count; i++)
		if (str_eq(c->secrets.v[i].name, parcel_name(p, b, how)))
			return true;
	return false;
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
	if (files->is_large || packed.len >= SECRET_BYTES_MAX)
		return err_set(e, -EFBIG, "it has more than 500 kB or %d files",
			       PARCEL_SMALL_FILES_MAX);
	if (files->image == NULL &&
	    p->travel_bytes + packed.len > TRAVEL_BYTES_MAX)
		return err_set(e, -EFBIG,
			       "a stack takes at most %u MB of files",
			       TRAVEL_BYTES_MAX >> 20);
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
	if (p->site.make_image == NULL || p->site.copies_folders)
		return false;
	if (binds_has_travelled(p, b, how) ||
	    (p->site.is_archive && !p->as_compose))
		return true;
	if (p->as_compose && p->c->level >= PROTECT_ON &&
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
	return bytes > p->site.room
		       ? err_set(e, -ENOSPC,
				 "this host lacks the room for a copy")
		       : 0;
}

/* Returns the files of the secret with this name, which it adds once; or NULL.
 */
static const struct parcel *
parcel_for(struct project *p, const struct bind *b, enum delivery how,
	   struct err *e)
{
	const char *name = parcel_name(p, b, how);
	struct parcel_file top = { "", .kind = PARCEL_FOLDER };
	struct parcel files;
	struct packed *to;

	for (uint32_t i = 0; i < p->parcels.count; i++)
		if (str_eq(p->parcels.v[i].name, name))
			return &p->parcels.v[i].files;
	if (p->site.gather(p->site.ctx, b->path, p->c->a, &files, e) < 0)
		return NULL;
	files.is_seed = how == AS_SEED;
	if (pack(p, name, &files, e) < 0 &&
	    (!may_be_large(p, b, how) ||
	     (!binds_has_travelled(p, b, how) &&
	      binds_check_room(p, &files, e) < 0) ||
	     p->site.make_image(p->site.ctx, b->path, name, &files, e) < 0 ||
	     pack(p, name,
		  &(struct parcel){
			  { &top, 1 }, files.image, .is_seed = files.is_seed },
		  e) < 0))
		return NULL;
	to = array_push(&p->parcels, p->c->a);
	*to = (struct packed){ name, files };
	return &to->files;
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

int
binds_deliver(struct project *p, const struct bind *b, enum delivery how,
	      struct parcel *ret, struct err *e)
{
	struct convert *c = p->c;
	const char *name = parcel_name(p, b, how);
	struct content_file file = { b->m->target, "0", "0", 0444 };
	const struct parcel *files = parcel_for(p, b, how, e);

	if (files == NULL)
		return -EINVAL;
	*ret = *files;
	if (files->image != NULL)
		name_image(b->s->task.container, files->image, c->a);
	*array_add(&b->s->task.container->secrets, c->a) = (struct content_ref){
		.file = arena_dup(c->a, &file, sizeof(file)), .name = name
	};
	return 0;
}

bool
binds_have_seed(const struct project *p, const struct bind *b)
{
	for (uint32_t i = 0; i < p->site.deployed.count; i++) {
		struct bind other = *b;

		other.old = &p->site.deployed.v[i].spec;
		if (binds_has_travelled(p, &other, AS_SEED))
			return true;
	}
	return false;
}

int
binds_refuse(const struct project *p, const struct bind *b, const char *why)
{
	return cursor_fail(
		&b->place, p->c->e,
		"%s cannot be copied, because %s: correct that, or go on "
		"without its files by --accept " SITE_SKIP_FILES,
		b->shown, why);
}
