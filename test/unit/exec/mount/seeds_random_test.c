/*
 * seeds_random_test.c - a user and a service change files at random, between
 * deployments and rollbacks. No file of the service is lost, no database is
 * mixed, and all other files follow the project. The user also accepts
 * keep:conflicts, and deploys from checkouts that are missing a part of the
 * database.
 */
#include "core/base/rand.h"
#include "test/unit/exec/mount/seeds.h"

#define SEEDS 100
#define STEPS 50

/* Each run of the server changes its control file, its log and a table. SQLite
 * writes either to its journal, or to the database. */
static const char *const names[] = { "a",
				     "b",
				     "lib/c",
				     "lib/d",
				     "data/control",
				     "data/log/wal",
				     "data/t1",
				     "data/base/t2",
				     "data/base/t3",
				     "s.db",
				     "s.db-wal" };
enum { CODE = 0, SERVER = 4, TABLES = 6, SQLITE = 9, FILES = ARRAY_LEN(names) };

/* The content of each file; 0: it is missing. */
struct files {
	unsigned v[FILES];
};

struct world {
	struct host h;
	uint64_t rand;
	unsigned stamp;
	struct files client, disk, history[STEPS + 1];
	struct files whole[STEPS + 1]; /* of which the history has a part */
	struct parcel_notes notes[STEPS + 1]; /* of the history */
	unsigned deployed;
	bool by_service[FILES]; /* it has written the present content */
	bool is_touched[FILES]; /* it has ever changed or removed the file */
	bool runs_on_seed; /* the server has changed a database of the user */
	bool is_stray[FILES];
	bool had_part; /* a checkout was missing files of that database */
	unsigned merges, conflicts, resolved, withheld;
};

static unsigned
pick(struct world *w, unsigned count)
{
	return (unsigned)(rand_next(&w->rand) % count);
}

static void
change(struct world *w, struct files *x)
{
	switch (pick(w, 4)) {
	case 0:
		x->v[SERVER] = ++w->stamp;
		x->v[SERVER + 1] = ++w->stamp;
		x->v[TABLES + pick(w, 3)] = pick(w, 4) ? ++w->stamp : 0;
		break;
	case 1:
		if (x->v[SQLITE] != 0 && pick(w, 2)) {
			x->v[SQLITE + 1] = ++w->stamp;
			break;
		}
		x->v[SQLITE] = ++w->stamp;
		x->v[SQLITE + 1] = 0;
		break;
	default:
		x->v[CODE + 1 + pick(w, 3)] = pick(w, 3) ? ++w->stamp : 0;
	}
}

static void
service_writes(struct world *w)
{
	const struct files before = w->disk;

	change(w, &w->disk);
	w->runs_on_seed |= !w->is_touched[SERVER] && before.v[SERVER] != 0 &&
			   before.v[SERVER] != w->disk.v[SERVER];
	for (size_t i = 0; i < FILES; i++) {
		if (before.v[i] == w->disk.v[i])
			continue;
		w->is_touched[i] = true;
		w->is_stray[i] = false;
		w->by_service[i] = w->disk.v[i] != 0;
		if (w->by_service[i])
			put(&w->h, names[i],
			    arena_printf(&w->h.a, "%u", w->disk.v[i]));
		else
			EQ(unlink(at(&w->h, names[i])), 0);
	}
}

static const char *
text_of(struct world *w, const struct files *x)
{
	const char *text = " ";

	for (size_t i = 0; i < FILES; i++) {
		if (x->v[i] == 0)
			continue;
		for (const char *end = strchr(names[i], '/'); end != NULL;
		     end = strchr(end + 1, '/')) {
			const char *folder =
				arena_printf(&w->h.a, " %.*s ",
					     (int)(end - names[i]), names[i]);

			if (strstr(text, folder) == NULL)
				text = arena_printf(&w->h.a, "%s%s", text,
						    folder + 1);
		}
		text = arena_printf(&w->h.a, "%s%s=%u ", text, names[i],
				    x->v[i]);
	}
	return text + 1;
}

static bool
agree(const struct files *x, const struct files *y, size_t from, size_t to)
{
	return memcmp(x->v + from, y->v + from, (to - from) * sizeof(*x->v)) ==
	       0;
}

/* A file that an earlier checkout was missing cannot be distinguished from a
 * new one. The server does not use such a stray file. */
static bool
changes_only_strays(struct world *w, const struct files *before)
{
	for (size_t i = SERVER; i < SQLITE; i++) {
		if (w->disk.v[i] == before->v[i])
			continue;
		w->is_stray[i] |= i >= TABLES && before->v[i] == 0;
		if (!w->is_stray[i])
			return false;
	}
	return w->had_part;
}

/* Counts the entries of the top directory that the service has changed. */
static unsigned
count_touched(const struct world *w)
{
	const bool *is = w->is_touched;

	return w->h.notes.is_project
		       ? 0
		       : (unsigned)(is[1] + (is[2] || is[3]) + is[SERVER] +
				    (is[SQLITE] || is[SQLITE + 1]));
}

static void
deploy(struct world *w, const struct files *x)
{
	const struct files before = w->disk;
	const bool has_conflict = *apply_seed(&w->h, text_of(w, x)) != '\0';
	const struct files *now = &w->disk;

	for (size_t i = 0; i < FILES; i++) {
		w->disk.v[i] =
			(unsigned)strtoul(get(&w->h, names[i]), NULL, 10);
		if (w->by_service[i] || has_conflict)
			EQ(now->v[i], before.v[i]);
	}
	OK(agree(now, &before, SERVER, SQLITE) ||
	   agree(now, x, SERVER, SQLITE) || changes_only_strays(w, &before));
	OK(agree(now, &before, SQLITE, FILES) || agree(now, x, SQLITE, FILES));
	for (size_t i = CODE; i < SERVER && !has_conflict; i++) {
		const bool may_be_spared =
			i >= 2 && x->v[2] == 0 && x->v[3] == 0 &&
			(w->is_touched[2] || w->is_touched[3]);

		/* A directory with several changes might be a database. */
		const bool may_be_withheld = x->v[i] == 0 &&
					     now->v[i] == before.v[i] &&
					     count_touched(w) > 1;

		if (!w->is_touched[i] && !may_be_spared && !may_be_withheld)
			EQ(now->v[i], x->v[i]);
	}
	w->conflicts += has_conflict;
	w->merges += !agree(now, &before, 0, FILES);
}

static void
deploy_checkout(struct world *w, const struct files *x)
{
	const uint64_t choice = w->h.notes.choice;

	w->withheld += foresee(&w->h, text_of(w, x), pick(w, 2)).withheld.count;
	w->resolved += w->h.notes.choice > choice;
	w->notes[w->deployed] = w->h.notes;
	w->whole[w->deployed] = w->client;
	w->history[w->deployed++] = *x;
	deploy(w, x);
}

/* Without a seeded database that has run, a part is like any other edit. */
static void
deploy_part(struct world *w)
{
	struct files part = w->client;

	for (size_t i = SERVER; w->runs_on_seed && i < SQLITE; i++)
		part.v[i] = pick(w, 3) ? part.v[i] : 0;
	w->had_part |= !agree(&part, &w->client, SERVER, SQLITE);
	deploy_checkout(w, &part);
}

static void
roll_back(struct world *w, unsigned to)
{
	w->h.notes.is_partial = w->notes[to].is_partial;
	deploy(w, &w->history[to]);
}

static void
step(struct world *w)
{
	const unsigned kind = pick(w, 18);

	if (kind < 4) {
		change(w, &w->client);
	} else if (kind < 6) {
		w->client.v[CODE] = ++w->stamp;
	} else if (kind < 7) { /* a new checkout */
		memset(w->client.v + SERVER, 0,
		       (pick(w, 2) ? FILES - SERVER : SQLITE - SERVER) *
			       sizeof(*w->client.v));
	} else if (kind < 8) { /* the user reverts to an earlier version */
		w->client = w->whole[pick(w, w->deployed)];
	} else if (kind < 10) {
		service_writes(w);
	} else if (kind < 14) {
		deploy_checkout(w, &w->client);
	} else if (kind < 16) {
		deploy_part(w);
	} else {
		roll_back(w, pick(w, w->deployed));
	}
}

T(no_history_loses_a_file_of_the_service_or_mixes_a_database)
{
	unsigned merges = 0, conflicts = 0, resolved = 0, withheld = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct world w = { host_new(), .rand = seed };

		T_ROW(arena_printf(&w.h.a, "seed %llu",
				   (unsigned long long)seed));
		w.client.v[CODE] = ++w.stamp;
		for (unsigned i = pick(&w, 12); i > 0; i--)
			change(&w, &w.client);
		w.h.notes.is_project = pick(&w, 2);
		w.whole[0] = w.history[w.deployed++] = w.client;
		deploy(&w, &w.client);
		for (int i = 0; i < STEPS; i++)
			step(&w);
		merges += w.merges;
		conflicts += w.conflicts;
		resolved += w.resolved;
		withheld += w.withheld;
		T_ROW("all");
		host_fini(&w.h);
	}
	OK(merges > 3 * SEEDS && conflicts > SEEDS);
	OK(resolved > SEEDS / 10 && withheld > SEEDS / 10);
}
