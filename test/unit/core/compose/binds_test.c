/* binds_test.c - what becomes of a path next to the compose file. */
#include "core/compose/compose.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/stack/protect.h"
#include "core/protocol/volume/merge.h"
#include "core/protocol/volume/seed.h"
#include "test/t.h"

#define WEB "name: s\nservices:\n  web:\n    image: nginx\n    volumes: "
#define TWO "\n    deploy: {replicas: 2}"

/* A client, and the stack that it has deployed last. */
struct client {
	struct arena arena;
	const char *text, *node_id;
	bool is_old;
	bool is_compose, has_conflict;
	struct strings choices, emptied;
	LIST_OF(struct site_folder) folders;
	struct stack stack;
};

/* /old has been renamed to /moved. Elsewhere, "data" and "new" do not exist. */
static enum sight
look(void *ctx, const char *path)
{
	const struct client *c = ctx;

	/* Earlier releases used the client's path, as this one does for a
	 * share. */
	if (c->is_old && str_eq(path, "/ann/s"))
		return SIGHT_SHARED;
	if (str_starts(path, "/moved"))
		return SIGHT_FILLED;
	if (str_starts(path, "/old") || str_ends(path, "/data") ||
	    str_ends(path, "/new"))
		return SIGHT_MISSING;
	return str_ends(path, "/nfs") ? SIGHT_SHARED : SIGHT_FILLED;
}

static int
gather(void *ctx, const char *path, const struct site_filter *filter,
       struct parcel *ret, struct err *e)
{
	struct client *c = ctx;
	struct arena *a = &c->arena;

	c->emptied = filter->emptied;
	if (str_ends(path, "/big"))
		return err_set(e, -EFBIG, "it has more than 500 kB");
	*ret = (struct parcel){ 0 };
	*array_add(&ret->files, a) =
		(struct parcel_file){ "", .kind = PARCEL_FILE };
	return 0;
}

static bool
is_folder(void *ctx, const char *path)
{
	(void)ctx;
	return strchr(path, '.') == NULL;
}

/* With a conflict, the node has a file that no seed has had. */
static int
ask(void *ctx, const struct site_folder *f, const struct seed_question *q,
    struct seed_answer *ret, struct err *e)
{
	static const uint8_t other = SEEN_EXISTS, missing = SEEN_AS_LAST;
	const struct client *c = ctx;

	(void)f;
	(void)e;
	(void)q;
	ret->seen = (struct bytes){ c->has_conflict ? &other : &missing, 1 };
	return 0;
}

static int
site(void *ctx, const char *stack, struct arena *a, struct site *ret,
     struct err *e)
{
	const struct client *c = ctx;

	(void)stack;
	(void)e;
	*ret = (struct site){ c->node_id,
			      .folders = { c->folders.v, c->folders.count },
			      .projects = "/P",
			      .look = look,
			      .is_folder = is_folder,
			      .gather = gather,
			      .ask = ask,
			      .mounts_real_paths = c->is_compose,
			      .stops_at_conflicts = c->is_compose,
			      .choices = c->choices,
			      .ctx = ctx };
	for (uint32_t i = 0; i < c->stack.services.count; i++)
		array_add(&ret->deployed, a)->spec =
			c->stack.services.v[i].spec;
	return 0;
}

static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	const struct client *c = ctx;

	if (str_ends(path, "/placeholder") || str_ends(path, "/blank")) {
		*ret = (struct bytes){ (const uint8_t *)"x",
				       str_ends(path, "/placeholder") };
		return 0;
	}
	if (!str_ends(path, "f.yml"))
		return err_set(e, -ENOENT, "no such file");
	*ret = (struct bytes){ (const uint8_t *)arena_strdup(a, c->text),
			       strlen(c->text) };
	return 0;
}

/* Returns "NODE:HOME" of the first service, then its sources, with "+" if they
 * are made, and "@TARGET" for a parcel; then the notices. Or the error. */
static const char *
deploy(struct client *c, const char *node_id, const char *folder,
       const char *text)
{
	static const char *const file = "f.yml";
	struct compose_project project = { 0 };
	const struct compose_input in = { &file,
					  1,
					  .folder = folder,
					  .home = arena_printf(
						  &c->arena, "/home%s", folder),
					  .read = read_file,
					  .site = site,
					  .ctx = c,
					  .project = &project };
	struct strings notices = { 0 };
	struct arena *a = &c->arena;
	const struct service_spec *s;
	struct doc *d;
	struct err e;

	c->text = text;
	c->node_id = node_id;
	EQ(compose_load(&in, a, &d, &notices, &e), 0);
	if (compose_convert(&in, d, a, &c->stack, &notices, &e) < 0)
		return arena_strdup(a, e.msg);
	s = &c->stack.services.v[0].spec;
	text = arena_printf(
		a, "%s:%s", str_or(kvs_get(&s->labels, LABEL_PROJECT_NODE), ""),
		str_or(kvs_get(&s->labels, LABEL_PROJECT_FOLDER), ""));
	for (uint32_t i = 0; i < s->task.container->mounts.count; i++) {
		const struct mount *m = &s->task.container->mounts.v[i];

		text = arena_printf(a, "%s %s%s", text, m->source,
				    m->bind && m->bind->create_mountpoint ? "+"
									  : "");
	}
	for (uint32_t i = 0; i < s->task.container->secrets.count; i++)
		text = arena_printf(a, "%s @%s", text,
				    s->task.container->secrets.v[i].file->name);
	for (uint32_t i = 0; i < notices.count; i++)
		if (strstr(notices.v[i], MEANING_KEY) == NULL)
			text = arena_printf(a, "%s; %s", text,
					    strstr(notices.v[i], "volumes: ") +
						    9);
	return text;
}

#define TRAVELS "is copied to the cluster: deploy again when it changes"
#define FOLLOWS                                                                \
	" on the service's node; later deployments update each file that no "  \
	"container has changed"

T(a_first_deployment)
{
	static const struct {
		const char *name, *node_id, *text, *want;
	} rows[] = {
		{ "missing folders are made", "n1",
		  WEB "[./data:/d, /srv/x:/x]", "n1:/p /p/data+ /srv/x+" },
		{ "unless the file says no", "n1",
		  WEB "[{type: bind, source: ./data, target: /d, bind: "
		      "{create_host_path: false}}]",
		  "n1:/p /p/data" },
		{ "Docker's socket is not", "n1",
		  WEB "[/var/run/docker.sock:/s]",
		  "n1:/p /var/run/docker.sock" },
		{ "one replica sees the file itself", "n1",
		  WEB "[./conf:/c:ro]", "n1:/p /p/conf" },
		{ "two get a copy", "n1", WEB "[./conf:/c:ro]" TWO,
		  ": @/c; ./conf " TRAVELS },
		{ "and so does a job", "n1",
		  WEB "[./conf:/c:ro]\n    restart: \"no\"",
		  ": @/c; ./conf " TRAVELS },
		{ "not if data holds them here", "n1",
		  WEB "[./conf:/c:ro, ./data:/d]" TWO,
		  "n1:/p /p/conf /p/data+" },
		{ "or another service writes to it", "n1",
		  WEB "[./conf/a:/c:ro]" TWO
		      "\n  other: {image: x, volumes: [./conf:/c]}",
		  "n1:/p /p/conf/a" },
		{ "or it is on a file server", "n1", WEB "[./nfs:/c:ro]" TWO,
		  "n1:/p /p/nfs" },
		{ "or it is large", "n1", WEB "[./big:/c:ro]" TWO,
		  "n1:/p /p/big; ./big is not copied to the cluster, because "
		  "it has more than 500 kB" },
		{ "from another computer", "", WEB "[./conf:/c:ro, ./data:/d]",
		  ":/P/s /P/s/data+ @/c; ./conf " TRAVELS },
		{ "a writable file is a seed", "", WEB "[./conf:/c]",
		  ":/P/s /P/s/conf+ @/c; ./conf is copied to "
		  "/P/s/conf" FOLLOWS },
		{ "large files never become an empty folder", "",
		  WEB "[./big:/c]",
		  ":/P/s /P/s/big; ./big is not uploaded, because it has more "
		  "than 500 kB; the service waits for /P/s/big on a node: to "
		  "copy it, run \"rsync -a --mkpath ./big/ "
		  "root@HOST:/P/s/big\"" },
		{ "paths beside the project are the stack's own", "",
		  WEB "[../db/init:/i:ro, ../db/data:/d, /data:/x]",
		  ":/P/s /P/s.up1/db/data+ /data+ @/i; ../db/init " TRAVELS },
		{ "on the host they stay where they are", "n1",
		  WEB "[../db/init:/i:ro, ../db/data:/d]",
		  "n1:/p /db/init /db/data+" },
		{ "the user's own files are not sent", "", WEB "[~/.ssh:/s:ro]",
		  ":/P/s /home/p/.ssh; ~/.ssh is not uploaded, because it is "
		  "outside of the project directory; the service waits for "
		  "/home/p/.ssh on a node: to copy it, run \"rsync -a --mkpath "
		  "~/.ssh root@HOST:/home/p/.ssh\"" },
		{ "a stack file makes nothing", "n1",
		  WEB
		  "[./data:/d, ./conf:/c:ro]\n    deploy: {mode: replicated}",
		  ": /p/data /p/conf" },
		{ "but its files travel", "n1",
		  WEB "[./conf:/c:ro]\n    deploy: {mode: global}",
		  ": @/c; ./conf " TRAVELS },
		{ "unless it unties them", "n1",
		  WEB "[./conf:/c:ro]\n    deploy: {mode: global, labels: "
		      "{swarm.untie: /c}}",
		  ": /p/conf" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct client c = { 0 };

		T_ROW(rows[i].name);
		EQ_STR(deploy(&c, rows[i].node_id, "/p", rows[i].text),
		       rows[i].want);
		arena_fini(&c.arena);
	}
}

T(data_stays_at_the_home_of_the_project)
{
	static const char text[] = WEB "[./data:/d]";
	struct client c = { 0 };

	EQ_STR(deploy(&c, "n1", "/old", text), "n1:/old /old/data+");
	EQ_STR(deploy(&c, "", "/laptop", text), "n1:/old /old/data+");
	EQ_STR(deploy(&c, "n2", "/p", text), "n1:/old /old/data+");
	EQ_STR(deploy(&c, "n1", "/clone", text), "n1:/old /old/data+");
	EQ_STR(deploy(&c, "n1", "/moved", text), "n1:/moved /moved/data");
	EQ_STR(deploy(&c, "n1", "/clone", text), "n1:/moved /moved/data+");
	OK(strstr(deploy(&c, "n1", "/clone", WEB "[./big:/d]"),
		  "/clone/big contains files, but the stack's data is in "
		  "/moved") != NULL);
	arena_fini(&c.arena);
}

T(a_level_converts_real_paths_whatever_their_size)
{
	struct client c = { .is_compose = true };
	struct service_spec *s;

	(void)deploy(&c, "n1", "/p", "x-protect: false\n" WEB "[./big:/d]");
	s = &c.stack.services.v[0].spec;
	s->labels = kvs_with(&s->labels, &c.arena, LABEL_PROTECT, "true");
	s->labels = kvs_with(&s->labels, &c.arena, LABEL_PROJECT_PATHS,
			     PROJECT_PATHS_REAL);
	EQ_STR(deploy(&c, "n1", "/p", WEB "[./big:/d]"), "n1:/p /p/big");
	OK(strstr(deploy(&c, "n1", "/p", "x-protect: true\n" WEB "[./big:/d]"),
		  "_big.dir") != NULL);
	arena_fini(&c.arena);
}

T(a_project_without_data_follows_a_new_checkout)
{
	struct client c = { 0 };

	EQ_STR(deploy(&c, "n1", "/a", WEB "[./conf:/c:ro]"), "n1:/a /a/conf");
	EQ_STR(deploy(&c, "n1", "/b", WEB "[./conf:/c:ro]"), "n1:/b /b/conf");
	arena_fini(&c.arena);
}

T(a_file_that_was_uploaded_is_uploaded_again)
{
	struct client c = { 0 };

	(void)deploy(&c, "n1", "/p", WEB "[./conf:/c:ro]" TWO);
	EQ_STR(deploy(&c, "n1", "/p", WEB "[./conf:/c:ro]"), ": @/c");
	arena_fini(&c.arena);
}

T(a_stack_file_that_runs_keeps_its_bind_mounts)
{
#define SWARM WEB "[./conf:/c:ro]\n    deploy: {mode: replicated}"
	struct client c = { 0 };

	EQ_STR(deploy(&c, "n1", "/p", SWARM), ": /p/conf");
	EQ_STR(deploy(&c, "", "/p", SWARM), ": /p/conf");
	arena_fini(&c.arena);
}

/* The service has used the path on n1. */
static void
leave(struct client *c, const char *service, const char *path)
{
	struct site_folder *f = array_push(&c->folders, &c->arena);

	*f = (struct site_folder){ path, "n1", "host1",
				   .claimed_at = c->folders.count };
	*array_push(&f->claims, &c->arena) = service;
}

#define BEFORE ", as before the service was removed"

T(a_removed_stack_finds_its_data)
{
	static const struct {
		const char *name, *service, *had, *node_id, *text, *want;
	} rows[] = {
		{ "from another computer", "s_web", "/srv/s/data", "",
		  WEB "[./data:/d]",
		  ":/srv/s /srv/s/data+; ./data is /srv/s/data" BEFORE },
		{ "from a checkout on its host", "s_web", "/P/s/data", "n2",
		  WEB "[./data:/d]",
		  ":/P/s /P/s/data+; ./data is /P/s/data" BEFORE },
		{ "in its own folder", "s_web", "/p/conf", "n1",
		  WEB "[./conf:/d]", "n1:/p /p/conf" },
		{ "under another service's name", "s_db", "/srv/s/data", "",
		  WEB "[./data:/d]",
		  ":/srv/s /srv/s/data+; ./data is /srv/s/data" BEFORE },
		{ "beside the project", "s_web", "/srv/db/data", "",
		  WEB "[./data:/d, ../db/data:/e]",
		  ":/P/s /P/s/data+ /srv/db/data+; ../db/data is "
		  "/srv/db/data" BEFORE },
		{ "in another user's folder", "s_web", "/home/ann/data", "",
		  WEB "[~/data:/d]",
		  ":/P/s /home/ann/data+; ~/data is /home/ann/data" BEFORE },
		{ "not another stack's", "s_old_web", "/srv/s/data", "",
		  WEB "[./data:/d]", ":/P/s /P/s/data+" },
		{ "not a path that the file names in full", "s_web",
		  "/srv/data", "", WEB "[./data:/d, /srv/data:/e]",
		  ":/P/s /P/s/data+ /srv/data+" },
		{ "not one that is seen to be gone", "s_web", "/old/files",
		  "n1", WEB "[./files:/d]", "n1:/p /p/files" },
		{ "of two folders with data, the user chooses", "s_web",
		  "/P/s/files", "n1", WEB "[./files:/d]",
		  "f.yml:5: services.web.volumes: /p/files contains files, but "
		  "the stack's data is in /P/s/files on host1: to keep using "
		  "that data, move these files away; to use these files "
		  "instead, run \"swarm volume abandon /P/s/files --on "
		  "host1\"" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct client c = { 0 };

		T_ROW(rows[i].name);
		leave(&c, rows[i].service, rows[i].had);
		EQ_STR(deploy(&c, rows[i].node_id, "/p", rows[i].text),
		       rows[i].want);
		arena_fini(&c.arena);
	}
}

T(a_stack_from_an_earlier_release_keeps_its_folders)
{
	static const char text[] = WEB "[./data:/d, ../data:/e, ~/data:/f]";
	static const char want[] =
		":/ann/s /ann/s/data+ /ann/data+ /home/ann/s/data+";
	struct client c = { .is_old = true };

	EQ_STR(deploy(&c, "", "/ann/s", text), want);
	c.is_old = false;
	EQ_STR(deploy(&c, "", "/bob/src/s", text), want);
	EQ_STR(deploy(&c, "n1", "/p", text), want);
	arena_fini(&c.arena);
}

T(a_file_that_a_container_has_changed_is_named)
{
	struct client c = { 0 };

	(void)deploy(&c, "", "/p", WEB "[./a.conf:/c]");
	leave(&c, "s_web", "/P/s/a.conf");
	c.has_conflict = true;
	EQ_STR(deploy(&c, "", "/q", WEB "[./a.conf:/c]"),
	       ":/P/s /P/s/a.conf+ @/c; ./a.conf differs from /P/s/a.conf, "
	       "which "
	       "was changed on host1, so ./a.conf is not copied; to replace "
	       "the "
	       "files there: swarm exec -i s_web sh -c 'cat >/c' <./a.conf");
	arena_fini(&c.arena);
}

T(a_conflict_stops_swarm_compose_until_the_user_has_chosen)
{
	static const char text[] = WEB "[./a.conf:/c]";
	const char *choice = "keep:./a.conf";
	struct client c = { .is_compose = true };
	struct stack before;

	(void)deploy(&c, "", "/p", text);
	leave(&c, "s_web", "/P/s/a.conf");
	c.has_conflict = true;
	before = c.stack;
	OK(strstr(deploy(&c, "", "/p", text), "--accept keep:./a.conf") !=
	   NULL);
	c.stack = before;
	c.choices = (struct strings){ &choice, 1 };
	OK(strstr(deploy(&c, "", "/p", text), "keeps its own version") != NULL);
	c.has_conflict = false;
	choice = "keep:./typo";
	OK(str_starts(deploy(&c, "", "/p", text), "--accept keep:./typo: "));
	arena_fini(&c.arena);
}

#define GENERATES(file, condition, mount)                                      \
	"name: s\nservices:\n"                                                 \
	"  db: {image: i, secrets: [key], depends_on: {init: "                 \
	"{condition: " condition "}}}\n"                                       \
	"  init: {image: i, volumes: [\"" mount "\"]}\n"                       \
	"secrets: {key: {file: keys/" file "}}"
#define COMPLETED "service_completed_successfully"

T(a_secret_that_a_service_writes_is_mounted)
{
	static const struct {
		const char *text;
		bool is_mounted;
	} rows[] = {
		{ GENERATES("placeholder", COMPLETED, "./keys:/k"), true },
		{ GENERATES("blank", "service_started", "./keys:/k"), true },
		{ GENERATES("placeholder", "service_started", "./keys:/k"),
		  false },
		{ GENERATES("placeholder", COMPLETED, "./keys:/k:ro"), false },
		{ GENERATES("placeholder", COMPLETED, "./other:/k"), false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct client c = { 0 };
		const struct container_spec *db;

		T_ROW(rows[i].text);
		OK(str_starts(deploy(&c, "n1", "/p", rows[i].text),
			      rows[i].is_mounted ? "n1:/p /p/keys/"
						 : ": @key"));
		db = c.stack.services.v[0].spec.task.container;
		EQ(c.stack.secrets.count > 0 &&
			   str_eq(c.stack.secrets.v[0].name, "s_key"),
		   !rows[i].is_mounted);
		if (rows[i].is_mounted)
			EQ_STR(db->mounts.v[0].target, "/run/secrets/key");
		arena_fini(&c.arena);
	}
}

T(a_deployed_service_keeps_its_form_of_a_secret)
{
	static const char written[] =
		GENERATES("placeholder", COMPLETED, "./keys:/k");
	static const char unwritten[] =
		GENERATES("placeholder", COMPLETED, "./other:/k");
	struct client mounts = { 0 }, copies = { 0 };

	(void)deploy(&mounts, "n1", "/p", written);
	OK(str_starts(deploy(&mounts, "n1", "/p", unwritten),
		      "n1:/p /p/keys/"));
	(void)deploy(&copies, "n1", "/p", unwritten);
	OK(str_starts(deploy(&copies, "n1", "/p", written), ": @key"));
	arena_fini(&mounts.arena);
	arena_fini(&copies.arena);
}

T(a_directory_that_every_service_hides_is_not_sent)
{
	static const struct {
		const char *text, *emptied;
	} rows[] = {
		{ WEB "[.:/app, /app/modules]", "/modules" },
		{ WEB "[.:/app, /modules]", "" },
		{ WEB "[.:/app, ./conf:/app/conf]", "" },
		{ WEB "[.:/app, /app/modules]\n"
		      "  job: {image: nginx, volumes: [.:/src]}",
		  "" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct client c = { 0 };

		T_ROW(rows[i].text);
		(void)deploy(&c, "", "/p", rows[i].text);
		EQ_STR(c.emptied.count > 0 ? c.emptied.v[0] : "",
		       rows[i].emptied);
		arena_fini(&c.arena);
	}
}
