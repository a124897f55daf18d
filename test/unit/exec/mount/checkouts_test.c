/*
 * checkouts_test.c - several checkouts deploy one project at random, with the
 * client's conversion and the node's merge. They have files that git ignores,
 * run one-off tasks, deploy single services, roll back and take the stack down.
 * No file is lost that git did not track, and no file counts as deployed that
 * has not arrived.
 */
#include <errno.h>

#include "core/base/rand.h"
#include "core/compose/compose.h"
#include "core/model/naming.h"
#include "test/unit/exec/mount/seeds.h"

#define SEEDS 40
#define STEPS 60
#define CHECKOUTS 3
#define VOLUME "s_app.dir"

static const char project[] = "name: s\nx-protect: true\nservices:\n"
			      "  web: {image: i, volumes: [./app:/app]}\n"
			      "  cron: {image: i, volumes: [./app:/app]}\n";
static const char *const services[] = { "s_web", "s_cron" };
/* Git tracks the files before IGNORED, and always has the first two. */
static const char *const names[] = { "main",  "up/.htaccess", "old",
				     "lib/a", "conf",	      "up/1",
				     "up/2",  "up/3",	      "cache/x" };
enum { REMOVABLE = 2, IGNORED = 4, FILES = ARRAY_LEN(names) };

/* The content of each file; 0: it is missing. */
struct files {
	unsigned v[FILES];
};

struct checkout {
	uint64_t id;
	struct files has;
};

struct revision_seeds {
	struct bytes seeds[2]; /* of the services; empty: not deployed */
	unsigned made_at[2];
};

struct world {
	struct host h;
	uint64_t rand;
	unsigned stamp;
	struct files git, disk;
	struct files arrived; /* the client's version that was last on disk */
	unsigned created_at[FILES]; /* by a deployment; 0: by a task */
	bool by_task[FILES];	    /* it has written the present content */
	struct checkout checkouts[CHECKOUTS], *client;
	struct site site;
	struct site_folder volume;
	struct service_spec specs[2];
	struct revision_seeds now, history[STEPS + 1];
	unsigned revisions;
	bool is_unsettled; /* a rollback has met a conflict, or mixed the seeds
			    */
	unsigned kept, deleted, refused, replaced, restarts;
};

static unsigned
pick(struct world *w, unsigned count)
{
	return (unsigned)(rand_next(&w->rand) % count);
}

/* ---- the client ---------------------------------------------------------- */

static enum sight
look(void *ctx, const char *path)
{
	(void)ctx, (void)path;
	return SIGHT_FILLED;
}

static bool
is_folder(void *ctx, const char *path)
{
	(void)ctx, (void)path;
	return true;
}

static int
gather(void *ctx, const char *path, const struct site_filter *filter,
       struct parcel *ret, struct err *e)
{
	struct world *w = ctx;
	const char *text = " ";

	(void)path, (void)filter, (void)e;
	for (size_t i = 0; i < FILES; i++) {
		const int len = (int)strcspn(names[i], "/");
		const char *folder =
			arena_printf(&w->h.a, " %.*s ", len, names[i]);

		if (w->client->has.v[i] == 0)
			continue;
		if (names[i][len] == '/' && strstr(text, folder) == NULL)
			text = arena_printf(&w->h.a, "%s%s", text, folder + 1);
		text = arena_printf(&w->h.a, "%s%s=%u ", text, names[i],
				    w->client->has.v[i]);
	}
	*ret = seed_of(&w->h, text + 1);
	ret->has_git = true;
	for (uint32_t k = 0; k < ret->files.count; k++) {
		struct parcel_file *f = &ret->files.v[k];

		f->mtime_ns = (int64_t)w->client->id * NS_PER_S;
		for (size_t i = IGNORED; k > 0 && i < FILES; i++)
			if (str_eq(f->path + 1, names[i]))
				f->origin = PARCEL_ORIGIN_UNTRACKED;
	}
	return 0;
}

static struct parcel
read_fetched(void *ctx, const char *path)
{
	struct parcel none = { 0 };

	(void)path;
	seed_sort(&none, &((struct world *)ctx)->h.a);
	return none;
}

static int
ask_node(void *ctx, const struct site_folder *f, const struct seed_question *q,
	 struct seed_answer *ret, struct err *e)
{
	struct world *w = ctx;

	(void)f;
	return seeds_answer(w->h.root, q, &w->h.a, ret, e);
}

static int
describe_site(void *ctx, const char *stack, struct arena *a, struct site *ret,
	      struct err *e)
{
	struct world *w = ctx;

	(void)stack, (void)e;
	*ret = w->site;
	ret->volumes.v = &w->volume;
	ret->volumes.count = w->volume.node_id != NULL;
	for (size_t i = 0; i < 2; i++)
		if (w->now.seeds[i].len > 0)
			array_add(&ret->deployed, a)->spec = w->specs[i];
	return 0;
}

static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	(void)ctx;
	if (!str_ends(path, "f.yml"))
		return err_set(e, -ENOENT, "no such file");
	*ret = (struct bytes){ (const uint8_t *)arena_strdup(a, project),
			       strlen(project) };
	return 0;
}

/* Returns the seed, which is empty after a refusal. */
static struct bytes
convert(struct world *w)
{
	struct compose_project state = { 0 };
	const struct compose_input in = { (const char *[]){ "f.yml" },
					  1,
					  .folder = "/p",
					  .read = read_file,
					  .site = describe_site,
					  .ctx = w,
					  .project = &state };
	struct strings notices = { 0 };
	struct stack s;
	struct doc *d;
	struct err e;

	EQ(compose_load(&in, &w->h.a, &d, &notices, &e), 0);
	if (compose_convert(&in, d, &w->h.a, &s, &notices, &e) < 0) {
		OK(strstr(e.msg, "--accept " SITE_REPLACE_CONFLICTS) != NULL);
		return (struct bytes){ 0 };
	}
	for (size_t i = 0; i < 2; i++)
		w->specs[i] = stack_service_in(&s, services[i])->spec;
	return s.secrets.v[0].data;
}

/* ---- the node ------------------------------------------------------------ */

/* Returns false if the task has met a conflict. */
static bool
start_task(struct world *w, size_t service, struct bytes packed,
	   bool is_one_off)
{
	struct parcel seed;
	struct seeds_job j = { &(struct order){ .root = w->h.root },
			       &seed,
			       { geteuid(), .gid = getegid() },
			       &w->h.a,
			       services[service],
			       .is_one_off = is_one_off };
	struct err e;

	EQ(fs_mkdirs(w->h.path, 0755, &e), 0);
	EQ(parcel_unpack(packed, &w->h.a, &seed, &e), 0);
	EQ(seeds_fill_volume(&j, w->specs[service].task.container->mounts.v,
			     &e),
	   0);
	w->volume.node_id = "n1";
	if (!is_one_off)
		w->volume.claims =
			(struct strings){ (const char **)services, 2 };
	for (size_t i = 0; i < FILES; i++) {
		const unsigned is =
			(unsigned)strtoul(get(&w->h, names[i]), NULL, 10);

		if (is != w->disk.v[i]) {
			w->by_task[i] = false;
			w->arrived.v[i] = is;
		}
		if (w->disk.v[i] == 0 && is != 0)
			w->created_at[i] = w->stamp;
		w->disk.v[i] = is;
	}
	return j.conflict == NULL;
}

static void
task_writes(struct world *w)
{
	const unsigned i = IGNORED + pick(w, FILES - IGNORED);
	struct err e;

	EQ(fs_mkdirs(w->h.path, 0755, &e), 0);
	w->volume.node_id = "n1";
	if (w->disk.v[i] == 0)
		w->created_at[i] = 0;
	w->disk.v[i] = w->stamp;
	w->by_task[i] = true;
	put(&w->h, names[i], arena_printf(&w->h.a, "%u", w->stamp));
}

/* ---- the steps ----------------------------------------------------------- */

static bool
is_same(struct bytes x, struct bytes y)
{
	return x.len == y.len && memcmp(x.p, y.p, x.len) == 0;
}

static void
check_deployment(struct world *w, const struct world *before)
{
	for (size_t i = 0; i < FILES; i++) {
		const unsigned has = w->client->has.v[i], is = w->disk.v[i];
		const unsigned was = before->disk.v[i];

		if (is == 0 && was != 0)
			OK(has == 0 && i < IGNORED);
		if (before->by_task[i] && is != was)
			OK(w->site.choices.count > 0 && is == has);
		if (has != 0 && is != has)
			OK(w->by_task[i] && has == w->arrived.v[i]);
		if (i == REMOVABLE && has == 0 && !before->by_task[i])
			OK(is == 0 || w->by_task[IGNORED]);
		w->kept += has == 0 && is != 0 && !w->by_task[i];
		w->deleted += is == 0 && was != 0;
		w->replaced += before->by_task[i] && is != was;
	}
}

/* chosen has a bit for each service. Without any, this runs a one-off task. */
static void
deploy(struct world *w, unsigned chosen)
{
	static const char *choice = SITE_REPLACE_CONFLICTS;
	const struct world before = *w;
	struct bytes seed;

	w->site.is_selective = chosen != 3;
	w->site.choices = (struct strings){ &choice, pick(w, 3) == 0 };
	seed = convert(w);
	w->refused += seed.len == 0;
	if (seed.len == 0)
		return;
	if (chosen == 0)
		OK(start_task(w, 0, seed, true));
	for (size_t i = 0; i < 2; i++) {
		if ((chosen & 1U << i) == 0)
			continue;
		if (!is_same(seed, w->now.seeds[i]))
			OK(start_task(w, i, seed, false));
		w->now.seeds[i] = seed;
		w->now.made_at[i] = w->stamp;
	}
	check_deployment(w, &before);
	w->is_unsettled &= chosen != 3;
	if (chosen == 3)
		w->history[w->revisions++] = w->now;
	w->site.choices.count = 0;
	OK(is_same(convert(w), seed));
}

static void
restart(struct world *w, size_t service)
{
	const struct files before = w->disk;

	if (w->now.seeds[service].len == 0 || w->is_unsettled)
		return;
	OK(start_task(w, service, w->now.seeds[service], false));
	OK(memcmp(&before, &w->disk, sizeof(before)) == 0);
	w->restarts++;
}

/* It removes only files of git, and files that later deployments created. */
static void
roll_back(struct world *w, const struct revision_seeds *to)
{
	const struct world before = *w;

	w->is_unsettled = true;
	for (size_t i = 0; i < 2; i++)
		if (!is_same(to->seeds[i], w->now.seeds[i]))
			(void)start_task(w, i, to->seeds[i], false);
	w->now = *to;
	for (size_t i = 0; i < FILES; i++) {
		if (before.by_task[i])
			EQ(w->disk.v[i], before.disk.v[i]);
		if (i >= IGNORED && before.disk.v[i] != 0 && w->disk.v[i] == 0)
			OK(before.created_at[i] > to->made_at[0]);
	}
}

static void
clone_anew(struct world *w)
{
	*w->client = (struct checkout){ w->stamp, .has = w->git };
}

static void
step(struct world *w)
{
	const unsigned kind = pick(w, 20), file = pick(w, FILES);

	w->stamp++;
	w->client = &w->checkouts[pick(w, CHECKOUTS)];
	memcpy(w->client->has.v, w->git.v, IGNORED * sizeof(unsigned));
	if (kind < 6) {
		w->client->has.v[file] =
			file < REMOVABLE || pick(w, 3) ? w->stamp : 0;
		memcpy(w->git.v, w->client->has.v, IGNORED * sizeof(unsigned));
	} else if (kind < 7) {
		clone_anew(w);
	} else if (kind < 9) {
		task_writes(w);
	} else if (kind < 15) {
		deploy(w, pick(w, 2) ? 3 : pick(w, 3));
	} else if (kind < 18) {
		restart(w, pick(w, 2));
	} else if (kind < 19 && w->revisions > 0 && w->now.seeds[0].len > 0) {
		roll_back(
			w,
			&w->history[w->revisions - 1 - pick(w, w->revisions)]);
	} else if (pick(w, 2)) { /* down */
		w->now = (struct revision_seeds){ 0 };
		w->revisions = 0;
	}
}

static void
begin(struct world *w)
{
	w->h.path =
		arena_printf(&w->h.a, "%s/volumes/" VOLUME "/_data", w->h.root);
	w->volume.path = VOLUME;
	w->site = (struct site){ .projects = "/P",
				 .look = look,
				 .is_folder = is_folder,
				 .gather = gather,
				 .read_fetched = read_fetched,
				 .ask = ask_node,
				 .ctx = w };
	for (size_t i = 0; i < IGNORED; i++)
		w->git.v[i] = ++w->stamp;
	for (w->client = w->checkouts; w->client < w->checkouts + CHECKOUTS;
	     w->client++) {
		w->stamp++;
		clone_anew(w);
		for (size_t i = IGNORED; i < FILES; i++)
			w->client->has.v[i] = pick(w, 3) == 0 ? ++w->stamp : 0;
	}
}

T(no_sequence_loses_a_file_or_takes_one_for_deployed)
{
	unsigned kept = 0, deleted = 0, refused = 0, replaced = 0, restarts = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct world w = { host_new(), .rand = seed };

		begin(&w);
		for (int i = 0; i < STEPS; i++) {
			T_ROW(arena_printf(&w.h.a, "seed %llu, step %d",
					   (unsigned long long)seed, i));
			step(&w);
		}
		kept += w.kept;
		deleted += w.deleted;
		refused += w.refused;
		replaced += w.replaced;
		restarts += w.restarts;
		T_ROW("all");
		host_fini(&w.h);
	}
	OK(kept > SEEDS && deleted > SEEDS / 2 && restarts > SEEDS);
	OK(refused > SEEDS && replaced > SEEDS / 2);
}
