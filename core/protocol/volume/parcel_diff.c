/* parcel_diff.c - see parcel_diff.h. */
#include "core/protocol/volume/parcel_diff.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/protocol/volume/seed.h"

static struct strings
missing_in(const struct parcel *other, const struct parcel *p, struct arena *a)
{
	bool *has_entries =
		arena_array(a, p->files.count, sizeof(*has_entries));
	struct strings ret = { 0 };

	for (uint32_t i = 1; i < p->files.count; i++) {
		const char *path = p->files.v[i].path;
		const char *folder = arena_strndup(
			a, path, (size_t)(strrchr(path, '/') - path));

		has_entries[seed_find(p, folder) - p->files.v] = true;
	}
	for (uint32_t i = 1; i < p->files.count; i++)
		if (!has_entries[i] &&
		    seed_find(other, p->files.v[i].path) == NULL)
			*array_push(&ret, a) =
				arena_strdup(a, p->files.v[i].path);
	return ret;
}

static struct strings
changed_in(const struct parcel *was, const struct parcel *is, struct arena *a)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < is->files.count; i++) {
		const struct parcel_file *y = &is->files.v[i];
		const struct parcel_file *x = seed_find(was, y->path);

		if (x != NULL && (!seed_same(x, y) || x->mode != y->mode ||
				  x->uid != y->uid || x->gid != y->gid))
			*array_push(&ret, a) = arena_strdup(a, y->path);
	}
	return ret;
}

/* After a conflict or a choice of the user, a merge may write files that both
 * seeds have. */
static bool
merges_alike(const struct parcel_notes *x, const struct parcel_notes *y)
{
	return !x->has_conflict && !y->has_conflict && x->choice == y->choice;
}

struct parcel_diff
parcel_diff(struct bytes from, struct bytes to, const struct strings *added,
	    struct arena *a)
{
	owned(arena_wipe) struct arena own = { 0 };
	struct parcel_diff d = { 0 };
	struct parcel was, is;
	struct err ignored;

	if (parcel_unpack(from, &own, &was, &ignored) < 0 ||
	    parcel_unpack(to, &own, &is, &ignored) < 0 ||
	    was.is_seed != is.is_seed ||
	    str_empty(was.image) != str_empty(is.image))
		return d;
	seed_sort(&was, &own);
	seed_sort(&is, &own);
	d.fits_in_place = was.files.v[0].kind == is.files.v[0].kind;
	if (str_empty(is.image)) {
		d.added = missing_in(&was, &is, a);
		d.removed = missing_in(&is, &was, a);
		d.changed = changed_in(&was, &is, a);
	} else {
		d.old_image = arena_strdup(a, was.image);
		d.new_image = arena_strdup(a, is.image);
		if (is.is_seed && is.notes.serial == was.notes.serial + 1)
			d.added = strings_copy(added, a);
	}
	d.only_adds = d.added.count > 0 && d.removed.count == 0 &&
		      d.changed.count == 0 &&
		      merges_alike(&was.notes, &is.notes);
	return d;
}
