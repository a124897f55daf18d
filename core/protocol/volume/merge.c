/* merge.c - see merge.h. */
#include "core/protocol/volume/merge.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"

/* Larger files are not read only to learn whether a service writes there. */
#define WATCHED_BYTES_MAX (1U << 20)

/* SQLite's file format appends these to the database's name. */
static const char *const journals[] = { "-wal", "-journal" };

static bool
is_folder(const struct parcel_file *f)
{
	return f != NULL && f->kind == PARCEL_FOLDER;
}

static bool
is_file(const struct parcel_file *f)
{
	return f != NULL && f->kind == PARCEL_FILE;
}

static bool
is_changed(const struct merge_item *x)
{
	return !seed_same(x->last, x->next);
}

static bool
has_new_mode(const struct merge_item *x)
{
	return x->last != NULL && x->next != NULL &&
	       x->next->kind != PARCEL_LINK &&
	       seed_plain_mode(x->last) != seed_plain_mode(x->next);
}

/* ---- the items ----------------------------------------------------------- */

static int
by_path(const void *x, const void *y)
{
	return strcmp(((const struct merge_item *)x)->path,
		      ((const struct merge_item *)y)->path);
}

static struct merge_item *
find(const struct merge *m, const char *path)
{
	return bsearch(&(struct merge_item){ .path = path }, m->items.v,
		       m->items.count, sizeof(*m->items.v), by_path);
}

/* Returns the database's path, or NULL if path is not that of a journal. */
static const char *
database_of(const char *path, struct arena *a)
{
	for (size_t i = 0; i < ARRAY_LEN(journals); i++) {
		const size_t len = strlen(path) - strlen(journals[i]);

		if (str_ends(path, journals[i]) && path[len - 1] != '/' &&
		    path[len - 1] != '.')
			return arena_strndup(a, path, len);
	}
	return NULL;
}

/* Returns a database's path with those of its journals. */
static struct strings
with_journals(const char *base, struct arena *a)
{
	struct strings ret = { 0 };

	*array_push(&ret, a) = base;
	if (*base == '\0' ||
	    strlen(base) + strlen(journals[1]) > PARCEL_PATH_MAX)
		return ret;
	for (size_t i = 0; i < ARRAY_LEN(journals); i++)
		*array_push(&ret, a) =
			arena_printf(a, "%s%s", base, journals[i]);
	return ret;
}

/* Returns the paths that would form one SQLite database with a changed file.
 * A new database has no journal yet, unless it replaces one. */
static struct strings
unit_of(const struct merge_item *x, struct arena *a)
{
	const char *base;

	if (!is_changed(x) || *x->path == '\0' ||
	    !(is_file(x->last) || is_file(x->next)))
		return (struct strings){ 0 };
	base = database_of(x->path, a);
	if (base == NULL && x->last == NULL && !x->is_replaced)
		return (struct strings){ 0 };
	return with_journals(base ?: x->path, a);
}

static void
add_items(struct merge *m, const struct parcel *last, const struct parcel *next,
	  struct arena *a)
{
	for (uint32_t i = 0; i < next->files.count; i++) {
		const struct parcel_file *f = &next->files.v[i];

		*array_push(&m->items, a) =
			(struct merge_item){ f->path, seed_find(last, f->path),
					     .next = f };
	}
	for (uint32_t i = 0; i < last->files.count; i++) {
		const struct parcel_file *f = &last->files.v[i];

		if (seed_find(next, f->path) == NULL)
			*array_push(&m->items, a) =
				(struct merge_item){ f->path, .last = f };
	}
	for (uint32_t i = 0, count = m->items.count; i < count; i++) {
		const bool is_replaced =
			m->is_new_choice &&
			strings_has(&m->notes.replaced, m->items.v[i].path);
		struct strings unit;

		m->items.v[i].is_replaced = is_replaced;
		unit = unit_of(&m->items.v[i], a);
		for (uint32_t k = 0; k < unit.count; k++)
			*array_push(&m->items, a) = (struct merge_item){
				unit.v[k], seed_find(last, unit.v[k]),
				seed_find(next, unit.v[k]), .is_asked = true,
				.is_replaced = is_replaced
			};
	}
}

static void
sort_items(struct merge *m)
{
	uint32_t count = 0;

	qsort(m->items.v, m->items.count, sizeof(*m->items.v), by_path);
	for (uint32_t i = 0; i < m->items.count; i++) {
		const struct merge_item *x = &m->items.v[i];

		if (count > 0 && str_eq(m->items.v[count - 1].path, x->path)) {
			m->items.v[count - 1].is_asked |= x->is_asked;
			m->items.v[count - 1].is_replaced |= x->is_replaced;
		} else {
			m->items.v[count++] = *x;
		}
	}
	m->items.count = count;
}

/* A rollback carries an earlier choice, which must not override a later one. */
static struct parcel_notes
notes_of(const struct parcel *last, const struct parcel *next)
{
	struct parcel_notes ret = next->notes;

	if (next->notes.choice <= last->notes.choice) {
		ret.choice = last->notes.choice;
		ret.kept = last->notes.kept;
		ret.resolved = last->notes.resolved;
		ret.replaced = last->notes.replaced;
	}
	if (next->notes.serial == last->notes.serial)
		ret.caught_up = last->notes.caught_up;
	ret.is_project = last->notes.is_project || next->notes.is_project;
	ret.has_conflict = ret.is_partial = false;
	return ret;
}

static bool
is_lost_original(const struct merge *m, const struct merge_item *x)
{
	return x->last != NULL && x->next == NULL &&
	       (m->is_partial || !x->last->is_later);
}

/* Links the items, and sums up the client's changes. */
static void
link_items(struct merge *m, struct arena *a)
{
	for (uint32_t i = m->items.count; i-- > 0;) {
		struct merge_item *x = &m->items.v[i];
		const char *name = strrchr(x->path, '/');
		const bool was_file = x->last != NULL && !is_folder(x->last);

		x->had_files |= was_file;
		x->loses_files |= x->last != NULL && x->next == NULL;
		x->loses_originals |= was_file && is_lost_original(m, x);
		x->has_edits |=
			x->next != NULL && !is_folder(x->next) && is_changed(x);
		if (name == NULL)
			continue;
		x->parent = find(
			m, arena_strndup(a, x->path, (size_t)(name - x->path)));
		x->parent->had_files |= x->had_files;
		x->parent->loses_files |= x->loses_files;
		x->parent->loses_originals |= x->loses_originals;
		x->parent->has_edits |= x->has_edits;
	}
}

/* Returns whether it matters if a service has changed this unchanged file. */
static bool
is_watched(const struct merge_item *x, struct arena *a)
{
	return x->only_loses && is_file(x->last) && is_file(x->next) &&
	       x->last->size <= WATCHED_BYTES_MAX &&
	       database_of(x->path, a) == NULL;
}

static void
choose_questions(struct merge *m, struct arena *a)
{
	for (uint32_t i = 0; i < m->items.count; i++) {
		struct merge_item *x = &m->items.v[i];

		x->only_loses = x->loses_originals && !x->has_edits;
		if (x->parent != NULL)
			x->only_loses |= x->parent->only_loses;
		else
			x->only_loses &= !m->notes.is_project;
		x->is_asked |=
			is_changed(x) || has_new_mode(x) || is_watched(x, a);
	}
	for (uint32_t i = m->items.count; i-- > 0;) {
		const struct merge_item *x = &m->items.v[i];

		if (x->parent != NULL)
			x->parent->is_asked |= x->is_asked;
	}
}

struct merge
merge_begin(const struct parcel *last, const struct parcel *next,
	    struct arena *a)
{
	struct merge m = { .notes = notes_of(last, next),
			   .is_first = last->files.count <= 1,
			   .is_partial = next->notes.is_partial,
			   .is_related = seed_is_related(next, last) };

	/* Without times, a rollback looks like a client without the record. */
	m.is_related = m.is_related && last->files.v[0].mtime_ns != 0;
	m.is_rollback = m.is_related && next->notes.serial < last->notes.serial;
	m.is_new_choice = next->notes.choice > last->notes.choice;
	add_items(&m, last, next, a);
	sort_items(&m);
	link_items(&m, a);
	choose_questions(&m, a);
	return m;
}

/* ---- the decision -------------------------------------------------------- */

static bool
has_seen(const struct merge_item *x, unsigned bits)
{
	return x->is_asked && (x->seen & bits) != 0;
}

/* A service has changed or created it, or has added files to it. */
static bool
is_written(const struct merge_item *x)
{
	return has_seen(x, SEEN_ADDITIONS) ||
	       (has_seen(x, SEEN_EXISTS) && !has_seen(x, SEEN_AS_LAST));
}

static void
sum_up(struct merge *m, struct arena *a)
{
	for (uint32_t i = 0; i < m->items.count; i++)
		m->items.v[i].rewritten_count = m->items.v[i].lost_count = 0;
	for (uint32_t i = m->items.count; i-- > 0;) {
		struct merge_item *x = &m->items.v[i];

		x->is_written |= is_written(x);
		if (x->parent == NULL)
			continue;
		x->has_files |= x->is_kept;
		x->has_files |= x->next != NULL && !is_folder(x->next) &&
				!seed_is_placeholder(strrchr(x->path, '/') + 1);
		x->parent->rewritten_count +=
			x->rewritten_count > 0 ||
			(!x->is_kept && is_written(x) && is_watched(x, a));
		x->parent->lost_count += !x->is_kept && x->is_written &&
					 x->next == NULL && x->last != NULL;
		x->parent->has_files |= x->has_files;
		x->parent->is_written |= x->is_written;
	}
}

static bool
is_missing_directory(const struct merge_item *x)
{
	if (!is_folder(x->last) || x->has_files || !x->loses_files ||
	    (x->next != NULL && !is_folder(x->next)))
		return false;
	return x->parent == NULL || (x->is_written && !x->last->is_later &&
				     is_folder(x->parent->next));
}

static bool
is_to_be_spared(const struct merge *m, const struct merge_item *x)
{
	if (is_missing_directory(x))
		return true;
	if (x->parent == NULL || !is_folder(x->parent->next) ||
	    !is_lost_original(m, x) || !has_seen(x, SEEN_EXISTS))
		return false;
	return x->parent->may_be_partial ||
	       (!x->had_files && !x->last->is_later);
}

/* For a file that the seed lacks. */
static bool
was_deleted(const struct merge *m, const struct merge_item *x)
{
	if (m->is_related && x->last->added_in > m->notes.serial)
		return true;
	return !m->is_rollback && (x->last->origin == PARCEL_ORIGIN_GIT ||
				   strings_has(&m->notes.deleted, x->path));
}

/* A journal is deleted or kept with its database: either one alone would be
 * damaged. */
static bool
is_absent(const struct merge *m, const struct merge_item *x, struct arena *a)
{
	struct strings unit;

	if (x->last == NULL || x->next != NULL || x->is_kept ||
	    x->is_replaced || !has_seen(x, SEEN_EXISTS))
		return false;
	if (is_folder(x->last))
		return x->has_absent || (!x->had_files && !was_deleted(m, x));
	unit = unit_of(x, a);
	for (uint32_t i = 0; i < unit.count; i++) {
		const struct merge_item *o = find(m, unit.v[i]);

		if (is_file(o->next) && is_changed(o))
			return false;
	}
	for (uint32_t i = 0; i < unit.count; i++) {
		const struct merge_item *o = find(m, unit.v[i]);

		if (is_file(o->last) && o->next == NULL &&
		    has_seen(o, SEEN_EXISTS) && !was_deleted(m, o))
			return true;
	}
	return !was_deleted(m, x);
}

static void
mark_absent(struct merge *m, struct arena *a)
{
	for (uint32_t i = m->items.count; i-- > 0;) {
		struct merge_item *x = &m->items.v[i];

		x->is_absent = is_absent(m, x, a);
		x->has_deleted |= x->last != NULL && x->next == NULL &&
				  has_seen(x, SEEN_EXISTS) && !x->is_absent;
		if (x->parent == NULL)
			continue;
		x->parent->has_absent |= x->is_absent;
		x->parent->has_deleted |= x->has_deleted;
	}
}

/* Opening a database only to read it creates an empty journal. */
static bool
is_unit_written(const struct merge *m, const struct merge_item *x,
		struct arena *a)
{
	const struct strings unit = unit_of(x, a);

	for (uint32_t i = 0; i < unit.count; i++) {
		const struct merge_item *o = find(m, unit.v[i]);

		if (is_written(o) &&
		    !has_seen(o, SEEN_AS_NEXT | SEEN_EMPTY | SEEN_FOLDER))
			return true;
	}
	return false;
}

/* A directory with the service's files is set aside, which the top cannot be.
 */
static enum merge_step
replacing_step(const struct merge_item *x)
{
	if (has_seen(x, SEEN_AS_NEXT))
		return MERGE_NOTHING;
	if (x->next == NULL)
		return has_seen(x, SEEN_FOLDER) ? MERGE_NOTHING : MERGE_DELETE;
	return x->parent == NULL && has_seen(x, SEEN_FOLDER) ? MERGE_CONFLICT
							     : MERGE_WRITE;
}

static enum merge_step
step_of(const struct merge *m, const struct merge_item *x, struct arena *a)
{
	if (x->is_kept || x->is_spared || x->is_absent || !x->is_asked)
		return MERGE_NOTHING;
	if (x->is_replaced)
		return replacing_step(x);
	if (x->last == NULL && is_folder(x->next) && has_seen(x, SEEN_FOLDER))
		return has_seen(x, SEEN_EMPTY) ? MERGE_ADOPT : MERGE_NOTHING;
	if (!is_changed(x) || has_seen(x, SEEN_AS_NEXT))
		return has_new_mode(x) && has_seen(x, SEEN_AS_NEXT)
			       ? MERGE_CHMOD
			       : MERGE_NOTHING;
	if (!has_seen(x, SEEN_AS_LAST) || is_unit_written(m, x, a) ||
	    (x->parent == NULL && (x->is_written || x->has_absent)))
		return MERGE_CONFLICT;
	return x->next != NULL ? MERGE_WRITE : MERGE_DELETE;
}

static struct merge_item *
scope_of(const struct merge *m, struct merge_item *x)
{
	while (x->parent != NULL &&
	       (!m->notes.is_project || x->parent->parent != NULL))
		x = x->parent;
	return x;
}

/* A file that the client lacks stays a conflict. It would otherwise leave the
 * record, and no later change of its database would be a conflict. */
static void
drop_resolved(struct merge *m)
{
	for (uint32_t i = 0; i < m->items.count; i++) {
		struct merge_item *x = &m->items.v[i];

		x->has_steps = false;
		if ((x->step == MERGE_WRITE && !is_folder(x->next)) ||
		    (x->step == MERGE_DELETE && !is_folder(x->last)))
			scope_of(m, x)->has_steps = true;
	}
	for (uint32_t i = 0; i < m->notes.resolved.count; i++) {
		struct merge_item *x = find(m, m->notes.resolved.v[i]);

		if (x != NULL && x->step == MERGE_CONFLICT && x->next != NULL &&
		    !scope_of(m, x)->has_steps)
			x->step = MERGE_NOTHING;
	}
}

/* A service may have removed or replaced the folder of a new file. */
static void
provide_folders(struct merge *m)
{
	for (uint32_t i = m->items.count; i-- > 0;) {
		struct merge_item *x = &m->items.v[i];

		if (x->is_needed && x->step == MERGE_NOTHING &&
		    !has_seen(x, SEEN_FOLDER))
			x->step = has_seen(x, SEEN_EXISTS) ? MERGE_CONFLICT
							   : MERGE_WRITE;
		if (x->parent != NULL)
			x->parent->is_needed |=
				x->step == MERGE_WRITE || x->is_needed;
	}
}

static bool
is_in_missing_directory(const struct merge_item *x)
{
	while (x->parent != NULL && x->parent->is_spared)
		x = x->parent;
	return x->is_spared && is_missing_directory(x);
}

static void
list_results(struct merge *m, struct arena *a)
{
	m->step_count = 0;
	m->conflicts = m->deleted = (struct strings){ 0 };
	m->spared = m->withheld = m->absent = (struct strings){ 0 };
	for (uint32_t i = 0; i < m->items.count; i++) {
		const struct merge_item *x = &m->items.v[i];

		m->step_count +=
			x->step != MERGE_NOTHING && x->step != MERGE_CONFLICT;
		if (x->step == MERGE_CONFLICT)
			*array_push(&m->conflicts, a) = x->path;
		if (x->step == MERGE_DELETE && !is_folder(x->last))
			*array_push(&m->deleted, a) = x->path;
		if (x->is_absent && !is_folder(x->last) &&
		    !is_in_missing_directory(x))
			*array_push(&m->absent, a) = x->path;
		if (!x->is_spared ||
		    (x->parent != NULL && x->parent->is_spared))
			continue;
		if (is_missing_directory(x))
			*array_push(&m->spared, a) = x->path;
		else if (x->has_deleted && (x->had_files || x->last->is_later))
			*array_push(&m->withheld, a) = x->path;
	}
}

static void
mark_kept(struct merge *m, struct arena *a)
{
	for (uint32_t i = 0; i < m->notes.kept.count; i++)
		for (size_t k = 0; k <= ARRAY_LEN(journals); k++) {
			struct merge_item *x = find(
				m, arena_printf(a, "%s%s", m->notes.kept.v[i],
						k > 0 ? journals[k - 1] : ""));

			if (x != NULL)
				x->is_kept = true;
		}
	for (uint32_t i = 1; i < m->items.count; i++)
		m->items.v[i].is_kept |= m->items.v[i].parent->is_kept;
}

void
merge_decide(struct merge *m, struct arena *a)
{
	mark_kept(m, a);
	sum_up(m, a);
	mark_absent(m, a);
	for (uint32_t i = 0; i < m->items.count; i++) {
		struct merge_item *x = &m->items.v[i];
		const struct merge_item *up = x->parent;

		x->may_be_partial = (up != NULL && up->may_be_partial) ||
				    (x->only_loses && x->rewritten_count > 0 &&
				     x->rewritten_count + x->lost_count > 1);
		x->is_spared = (up != NULL && up->is_spared) ||
			       (!x->is_kept && is_to_be_spared(m, x));
		x->is_needed = false;
		x->step = step_of(m, x, a);
	}
	drop_resolved(m);
	provide_folders(m);
	list_results(m, a);
}

bool
merge_resolve(struct merge *m, struct arena *a)
{
	const struct strings before = m->notes.resolved;

	if (m->conflicts.count > MERGE_RESOLVED_MAX)
		return false;
	m->notes.resolved = strings_copy(&before, a);
	for (uint32_t i = 0; i < m->conflicts.count; i++)
		strings_add(&m->notes.resolved, a, m->conflicts.v[i]);
	merge_decide(m, a);
	if (m->conflicts.count == 0 &&
	    m->notes.resolved.count <= MERGE_RESOLVED_MAX)
		return true;
	m->notes.resolved = before;
	merge_decide(m, a);
	return false;
}

/* ---- records ------------------------------------------------------------- */

/* A folder that becomes a file is set aside with its absent files. */
static bool
is_retained(const struct merge_item *x)
{
	const struct merge_item *up = x->parent;

	if (x->is_spared || !x->is_absent)
		return x->is_spared;
	while (up->next == NULL && up->is_absent && !up->is_spared)
		up = up->parent;
	return is_folder(up->is_spared ? up->last : up->next);
}

/* A rollback must not delete a file that the node had before any seed. */
static uint64_t
added_in(const struct merge *m, const struct merge_item *x)
{
	if (x->last != NULL)
		return min_u64(x->last->added_in, m->notes.serial);
	return x->step == MERGE_WRITE && !has_seen(x, SEEN_EXISTS)
		       ? m->notes.serial
		       : 0;
}

/* If the files that the seed lacks exceed the limit, the record leaves them to
 * the service. */
struct parcel
merge_record(const struct merge *m, struct arena *a)
{
	struct parcel ret = { .notes = m->notes };
	uint32_t count = 0;

	for (uint32_t i = 0; i < m->items.count; i++) {
		const struct merge_item *x = &m->items.v[i];

		count += (is_retained(x) ? x->last : x->next) != NULL;
	}
	for (uint32_t i = 0; i < m->items.count; i++) {
		const struct merge_item *x = &m->items.v[i];
		const struct parcel_file *from =
			is_retained(x) && count <= PARCEL_FILES_MAX ? x->last
								    : x->next;
		struct parcel_file f;

		if (from == NULL)
			continue;
		f = *from;
		f.is_later = x->last != NULL && x->last->kind == f.kind
				     ? x->last->is_later
				     : !m->is_first;
		f.added_in = added_in(m, x);
		*array_push(&ret.files, a) = f;
	}
	return ret;
}

/* is_needed marks the folders of the result, which must be a tree. */
struct parcel
merge_arrived(struct merge *m, struct arena *a)
{
	struct parcel ret = { .notes = m->notes };

	for (uint32_t i = 0; i < m->items.count; i++) {
		struct merge_item *x = &m->items.v[i];
		const struct parcel_file *f =
			has_seen(x, SEEN_AS_NEXT) ? x->next : x->last;

		if (f == NULL || ret.files.count == PARCEL_FILES_MAX ||
		    (x->parent != NULL && !x->parent->is_needed))
			continue;
		x->is_needed = is_folder(f);
		*array_push(&ret.files, a) = *f;
	}
	return ret;
}

struct strings
merge_additions(const struct merge *m, uint32_t max, struct arena *a)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < m->items.count; i++) {
		const struct merge_item *x = &m->items.v[i];

		if (x->step == MERGE_NOTHING)
			continue;
		if (x->step != MERGE_WRITE || (x->seen & SEEN_EXISTS) != 0)
			return (struct strings){ 0 };
		if (ret.count < max)
			*array_push(&ret, a) = x->path;
	}
	return ret;
}
