/* seed.c - see seed.h. */
#include "core/protocol/volume/seed.h"

#include <string.h>
#include <stdlib.h>

#include "core/base/sha256.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/base/check.h"
#include "core/codec/strings.h"

/* clang-format off */
#define THIS struct seed_question
TYPE(seed_question, "SeedQuestion",
	STRING(path, "Path", 1, 0),
	BYTES(digests, "Digests", 2, 0),
	BOOL(wants_record, "WantsRecord", 3, OMIT),
	BYTES(files, "Files", 4, OMIT));
#undef THIS

/* Conflict is missing here, because it can be present and empty. */
#define THIS struct seed_answer
TYPE(seed_answer, "SeedAnswer",
	BOOL(merges, "Merges", 1, OMIT),
	BYTES(record, "Record", 2, OMIT),
	BOOL(has_files, "HasFiles", 3, OMIT),
	BYTES(seen, "Seen", 4, OMIT),
	BOOL(knows_origins, "KnowsOrigins", 5, OMIT));
#undef THIS
/* clang-format on */

struct parcel_file
seed_digest(const struct parcel_file *f, struct arena *a)
{
	uint8_t *digest = arena_alloc(a, SHA256_LEN);
	struct parcel_file ret = *f;
	struct sha256 s;

	if (f->size > 0)
		return ret;
	sha256_init(&s);
	if (f->data.len > 0)
		sha256_put(&s, f->data.p, f->data.len);
	sha256_get(&s, digest);
	ret.data = (struct bytes){ digest, SHA256_LEN };
	return ret;
}

struct parcel
seed_digests(const struct parcel *p, struct arena *a)
{
	struct parcel ret = { .notes = p->notes };

	for (uint32_t i = 0; i < p->files.count; i++)
		*array_push(&ret.files, a) = seed_digest(&p->files.v[i], a);
	return ret;
}

static int
by_path(const void *x, const void *y)
{
	return strcmp((*(const struct parcel_file *const *)x)->path,
		      (*(const struct parcel_file *const *)y)->path);
}

void
seed_sort(struct parcel *p, struct arena *a)
{
	p->sorted = arena_array(a, p->files.count + 1, sizeof(void *));
	for (uint32_t i = 0; i < p->files.count; i++)
		p->sorted[i] = &p->files.v[i];
	qsort(p->sorted, p->files.count, sizeof(void *), by_path);
}

const struct parcel_file *
seed_find(const struct parcel *p, const char *path)
{
	const struct parcel_file *key = &(struct parcel_file){ .path = path };
	const struct parcel_file *const *found;

	check(p->sorted != NULL);
	found = bsearch(&key, p->sorted, p->files.count, sizeof(void *),
			by_path);
	return found != NULL ? *found : NULL;
}

bool
seed_same(const struct parcel_file *x, const struct parcel_file *y)
{
	if (x == NULL || y == NULL)
		return x == y;
	return x->kind == y->kind && x->data.len == y->data.len &&
	       (x->data.len == 0 ||
		memcmp(x->data.p, y->data.p, x->data.len) == 0);
}

/* No usual umask lets everybody write, so a user has chosen such a mode. */
uint64_t
seed_plain_mode(const struct parcel_file *f)
{
	const uint64_t mode = (f->mode & 0100) != 0 ? 0755 : 0644;

	if (!f->is_users && f->kind == PARCEL_FILE)
		return f->mode & 06777;
	if (!f->is_users || (f->kind != PARCEL_LINK && (f->mode & 02) != 0))
		return f->mode & 0777;
	return (f->mode & 044) != 0 ? mode : mode & 0700;
}

void
seed_inherit(struct parcel *p, const struct parcel *record)
{
	for (uint32_t i = 0; i < p->files.count; i++) {
		struct parcel_file *f = &p->files.v[i];
		const struct parcel_file *was = seed_find(record, f->path);

		if (was != NULL && was->kind != f->kind)
			was = NULL;
		f->mtime_ns = was != NULL ? was->mtime_ns : 0;
		f->inode = was != NULL ? was->inode : 0;
		f->mode = seed_plain_mode(f);
		if (was != NULL && seed_plain_mode(was) == f->mode)
			f->mode = was->mode;
	}
}

/* The files of a large seed have not been read yet, so this misses an edit that
 * keeps the size. */
static bool
is_edited(const struct parcel_file *f, const struct parcel_file *was,
	  struct arena *a)
{
	const struct parcel_file digest = seed_digest(f, a);

	return was == NULL ||
	       (f->size > 0 ? f->size != was->size : !seed_same(&digest, was));
}

void
seed_inherit_origins(struct parcel *p, const struct parcel *record,
		     struct arena *a)
{
	bool is_changed = false;

	for (uint32_t i = 0; i < p->files.count && !is_changed; i++) {
		const struct parcel_file *f = &p->files.v[i];
		const struct parcel_file *was = seed_find(record, f->path);

		is_changed = is_edited(f, was, a) ||
			     (p->has_git && f->kind != PARCEL_FOLDER &&
			      was->origin == PARCEL_ORIGIN_GIT &&
			      f->origin != PARCEL_ORIGIN_GIT);
	}
	for (uint32_t i = 0; i < p->files.count; i++) {
		struct parcel_file *f = &p->files.v[i];
		const struct parcel_file *was = seed_find(record, f->path);

		if (was == NULL)
			continue;
		if (!is_changed ||
		    (f->origin != PARCEL_ORIGIN_GIT && was->origin != 0 &&
		     !(p->has_git && was->origin == PARCEL_ORIGIN_GIT) &&
		     !is_edited(f, was, a)))
			f->origin = was->origin;
	}
}

bool
seed_is_related(const struct parcel *seed, const struct parcel *record)
{
	return seed->files.count > 0 && record->files.count > 0 &&
	       seed->files.v[0].mtime_ns == record->files.v[0].mtime_ns;
}

/* ---- bystanders ---------------------------------------------------------- */

static const char *
bystander(const char *service, uint64_t serial, struct arena *a)
{
	return arena_printf(a, "%s@%llu", service, (unsigned long long)serial);
}

/* Returns the entry of a bystander that has not caught up, or NULL. */
static const char *
find_bystander(const struct parcel_notes *record, const char *service)
{
	for (uint32_t i = 0; i < record->bystanders.count; i++) {
		const char *entry = record->bystanders.v[i];

		if (str_starts(entry, service) &&
		    entry[strlen(service)] == '@' &&
		    !strings_has(&record->caught_up, service))
			return entry;
	}
	return NULL;
}

struct strings
seed_bystanders(const struct parcel_notes *record,
		const struct strings *services, struct arena *a)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < services->count; i++)
		*array_push(&ret, a) =
			find_bystander(record, services->v[i])
				?: bystander(services->v[i], record->serial, a);
	return ret;
}

bool
seed_is_superseded(const struct parcel *seed, const struct parcel *record,
		   const char *service, struct arena *a)
{
	return seed_is_related(seed, record) &&
	       str_eq(find_bystander(&record->notes, service),
		      bystander(service, seed->notes.serial, a));
}

void
seed_catch_up(struct parcel_notes *record, const char *service, struct arena *a)
{
	if (find_bystander(record, service) != NULL)
		strings_add(&record->caught_up, a, service);
}

/* ---- names --------------------------------------------------------------- */

bool
seed_is_placeholder(const char *name)
{
	return str_starts(name, ".git") || str_eq(name, ".keep");
}

bool
seed_is_own_name(const char *name)
{
	return str_starts(name, SEED_RECORD) || str_starts(name, SEED_STAGE) ||
	       str_starts(name, SEED_BACKUP) || str_eq(name, SEED_INTENT) ||
	       str_eq(name, SEED_DRAFT);
}
