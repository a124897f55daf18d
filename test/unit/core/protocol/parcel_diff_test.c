/* parcel_diff_test.c - which changes of a bundle only add files. */
#include "core/protocol/volume/parcel_diff.h"

#include <string.h>

#include "test/t.h"

/* Each word is a file with its name as its content, or "NAME=CONTENT". */
static struct bytes
bundle(struct parcel p, const char *const *words, struct arena *a)
{
	owned(buf_fini) struct buf packed = { 0 };

	*array_push(&p.files, a) =
		(struct parcel_file){ "", .kind = PARCEL_FOLDER };
	for (; *words != NULL; words++)
		*array_push(&p.files, a) = (struct parcel_file){
			arena_strndup(a, *words, strcspn(*words, "=")),
			PARCEL_FILE,
			.data = { (const uint8_t *)*words, strlen(*words) }
		};
	parcel_pack(&p, &packed);
	return (struct bytes){ arena_dup(a, packed.p, packed.len), packed.len };
}

T(only_new_files_count_as_additions)
{
	static const struct {
		const char *from[3], *to[3];
		bool only_adds;
	} rows[] = {
		{ { "/a" }, { "/a", "/b" }, true },
		{ { NULL }, { "/a" }, true },
		{ { "/a" }, { "/a" }, false },
		{ { "/a" }, { "/a=2", "/b" }, false },
		{ { "/a" }, { "/b" }, false },
	};
	owned(arena_fini) struct arena a = { 0 };
	const struct parcel plain = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct parcel_diff d =
			parcel_diff(bundle(plain, rows[i].from, &a),
				    bundle(plain, rows[i].to, &a),
				    &(struct strings){ 0 }, &a);

		OK(d.fits_in_place);
		EQ(d.only_adds, rows[i].only_adds);
	}
}

T(a_seed_after_a_conflict_may_change_other_files)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct parcel seed = { .is_seed = true };
	const struct parcel stuck = { .notes.has_conflict = true,
				      .is_seed = true };
	const struct bytes to =
		bundle(seed, (const char *[]){ "/a", NULL }, &a);
	const char *none[] = { NULL };

	OK(parcel_diff(bundle(seed, none, &a), to, &(struct strings){ 0 }, &a)
		   .only_adds);
	OK(!parcel_diff(bundle(stuck, none, &a), to, &(struct strings){ 0 }, &a)
		    .only_adds);
}

T(the_client_speaks_only_for_the_next_version_of_a_large_seed)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *none[] = { NULL }, *added = "/new";
	struct parcel seed = { .image = "files.invalid/x", .is_seed = true };
	const struct bytes from = bundle(seed, none, &a);

	for (seed.notes.serial = 0; seed.notes.serial <= 2; seed.notes.serial++)
		EQ(parcel_diff(from, bundle(seed, none, &a),
			       &(struct strings){ &added, 1 }, &a)
			   .only_adds,
		   seed.notes.serial == 1);
}
