/* seeds.h - a host with one folder that gets seeds. */
#ifndef TEST_UNIT_EXEC_MOUNT_SEEDS_H
#define TEST_UNIT_EXEC_MOUNT_SEEDS_H

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/protocol/volume/merge.h"
#include "exec/mount/seeds.h"
#include "exec/os/fs.h"
#include "test/t.h"

struct host {
	struct arena a;
	const char *root, *path;
	struct parcel_notes notes; /* of the next seed */
	uint64_t origin;	   /* of its files */
};

/* In memory, syncs cost nothing. */
static struct host
host_new(void)
{
	struct host h = { .origin = PARCEL_ORIGIN_GIT };

	h.root = mkdtemp(arena_strdup(&h.a, "/dev/shm/swarm-seeds.XXXXXX"))
			 ?: mkdtemp(arena_strdup(&h.a,
						 "/tmp/swarm-seeds.XXXXXX"));
	OK(h.root != NULL);
	h.path = arena_printf(&h.a, "%s/projects/shop/conf", h.root);
	return h;
}

static void
host_fini(struct host *h)
{
	struct err e;

	EQ(fs_remove_tree(h->root, &e), 0);
	arena_fini(&h->a);
}

/* Reads "a=1 d d/b=2": files, and folders without "=". */
static struct parcel
seed_of(struct host *h, const char *text)
{
	struct parcel p = { .notes = h->notes };
	char *rest = arena_strdup(&h->a, text), *word;

	*array_push(&p.files, &h->a) =
		(struct parcel_file){ "", PARCEL_FOLDER, 0755, .is_users = true,
				      .origin = h->origin };
	while ((word = strsep(&rest, " ")) != NULL && *word != '\0') {
		const char *name = strsep(&word, "=");

		*array_push(&p.files, &h->a) = (struct parcel_file){
			arena_printf(&h->a, "/%s", name),
			word != NULL ? PARCEL_FILE : PARCEL_FOLDER,
			0755,
			.data = { (const uint8_t *)word,
				  word != NULL ? strlen(word) : 0 },
			.is_users = true,
			.origin = h->origin
		};
	}
	return p;
}

/* Returns the conflict, which the host must have foretold; or "". */
static inline const char *
seed_files(struct host *h, struct parcel p)
{
	const struct parcel digests = seed_digests(&p, &h->a);
	struct seeds_job j = { &(struct order){ .root = h->root },
			       &p,
			       { geteuid(), .gid = getegid() },
			       .a = &h->a };
	owned(buf_fini) struct buf packed = { 0 };
	struct seed_answer reported;
	struct err e;

	parcel_pack(&digests, &packed);
	EQ(seeds_answer(h->root,
			&(struct seed_question){
				h->path, .digests = { (uint8_t *)packed.p,
						      packed.len } },
			&h->a, &reported, &e),
	   0);
	p.notes.serial = ++h->notes.serial;
	EQ(seeds_write(&j, h->path, &e), 0);
	EQ_STR(str_or(j.conflict, ""), str_or(reported.conflict, ""));
	return str_or(j.conflict, "");
}

static inline const char *
apply_seed(struct host *h, const char *text)
{
	return seed_files(h, seed_of(h, text));
}

static inline struct seed_answer
ask(struct host *h, const struct parcel *files, bool wants_record)
{
	owned(buf_fini) struct buf packed = { 0 };
	struct seed_question q = { h->path, .wants_record = wants_record };
	struct seed_answer ret;
	struct err e;

	parcel_pack(files, &packed);
	q.files = (struct bytes){ (uint8_t *)packed.p, packed.len };
	EQ(seeds_answer(h->root, &q, &h->a, &ret, &e), 0);
	return ret;
}

/* Runs the merge in advance, as the client does, and leaves its notes in h.
 * With resolves, the user has passed --accept keep:conflicts. */
static inline struct merge
foresee(struct host *h, const char *text, bool resolves)
{
	const struct parcel files = seed_of(h, text);
	struct parcel last, next = seed_digests(&files, &h->a);
	struct merge m;
	struct err e;

	EQ(parcel_unpack(ask(h, &next, true).record, &h->a, &last, &e), 0);
	seed_sort(&last, &h->a);
	seed_sort(&next, &h->a);
	next.notes.is_partial = true;
	m = merge_begin(&last, &next, &h->a);
	for (uint32_t i = 0; i < m.items.count; i++) {
		struct merge_item *x = &m.items.v[i];
		struct parcel_file f =
			x->next != NULL
				? *x->next
				: (struct parcel_file){ .path = x->path };

		if (x->is_asked)
			x->seen = ask(h, &(struct parcel){ .files = { &f, 1 } },
				      false)
					  .seen.p[0];
	}
	merge_decide(&m, &h->a);
	if (resolves && m.conflicts.count > 0 && merge_resolve(&m, &h->a))
		m.notes.choice++;
	m.notes.is_partial = m.withheld.count > 0;
	h->notes = m.notes;
	return m;
}

static inline const char *
at(struct host *h, const char *name)
{
	return arena_printf(&h->a, "%s/%s", h->path, name);
}

static void
put(struct host *h, const char *name, const char *text)
{
	char *folder = arena_strdup(&h->a, at(h, name));
	struct err e;

	*strrchr(folder, '/') = '\0';
	EQ(fs_mkdirs(folder, 0755, &e), 0);
	EQ(fs_write(at(h, name), text, strlen(text), 0644, &e), 0);
}

static inline const char *
get(struct host *h, const char *name)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err e;

	return fs_read(at(h, name), 100, &text, &e) < 0
		       ? "-"
		       : arena_strdup(&h->a, buf_cstr(&text));
}

#endif
