/*
 * jobs_test.c - what makes a service a job. Over all files of test/stacks:
 * neither a service's name nor a memory limit changes its mode, its restart
 * policy, or whether the file is accepted. Those three decide a deployment's
 * verdict, together with keys that the edits do not touch.
 */
#include <dirent.h>
#include <errno.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/compose/compose.h"
#include "core/compose/doc.h"
#include "core/model/naming.h"
#include "test/t.h"

#define FOLDER "test/stacks"

enum command { STACK_DEPLOY, UP, COMPOSE };

/* ctx is the text of compose.yml, or NULL to read the corpus. */
static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	const char *real =
		*path == '/' ? path + 1 : arena_printf(a, FOLDER "/%s", path);
	FILE *f = ctx == NULL ? fopen(real, "re") : NULL;
	owned(buf_fini) struct buf b = { 0 };
	size_t got;

	if (f == NULL && (ctx == NULL || !str_ends(path, ".yml")))
		return err_set(e, -ENOENT, "cannot be read");
	if (f == NULL)
		buf_puts(&b, ctx);
	while (f != NULL && (got = fread(buf_room(&b, 4096), 1, 4096, f)) > 0)
		b.len += got;
	if (f != NULL)
		fclose(f);
	*ret = (struct bytes){ arena_dup(a, buf_cstr(&b), b.len + 1), b.len };
	return 0;
}

static const char *
protects(void *ctx, const char *stack, struct arena *a)
{
	(void)ctx, (void)stack, (void)a;
	return "true";
}

static struct doc *
member(struct doc *map, const char *key, struct arena *a)
{
	struct doc *d = (struct doc *)doc_get(map, key);

	if (d == NULL) {
		d = array_add(map, a);
		*d = (struct doc){ .kind = DOC_MAP,
				   .key = key,
				   .file = map->file };
	}
	return d;
}

static void
limit_memory(struct doc *service, struct arena *a)
{
	struct doc *d;

	if (doc_get(service, "mem_limit") != NULL ||
	    doc_get(service, "memswap_limit") != NULL)
		return;
	d = member(member(member(member(service, "deploy", a), "resources", a),
			  "limits", a),
		   "memory", a);
	d->kind = DOC_STRING;
	d->text = "64G";
}

/* Renames it also where others refer to it. */
static void
rename_service(struct doc *all, struct doc *service, const char *name)
{
	static const char *const keys[] = { "depends_on", "links",
					    "volumes_from" };

	for (uint32_t i = 0; i < all->count; i++)
		for (size_t k = 0; k < ARRAY_LEN(keys); k++) {
			struct doc *refs =
				(struct doc *)doc_get(&all->v[i], keys[k]);

			for (uint32_t r = 0; refs != NULL && r < refs->count;
			     r++) {
				const char **ref = refs->kind == DOC_MAP
							   ? &refs->v[r].key
							   : &refs->v[r].text;

				if (str_eq(*ref, service->key))
					*ref = name;
			}
		}
	service->key = name;
}

struct edit {
	uint32_t service;
	bool limits;
	const char *name;
};

/* Returns a line for each service, "refused", or NULL if there is no service to
 * edit. */
static const char *
modes_of(const char *file, const char *text, enum command command,
	 struct edit edit, struct arena *a)
{
	struct compose_project project;
	const struct compose_input in = {
		.files = &file,
		.file_count = 1,
		.folder = "/" FOLDER,
		.home = "/home/tester",
		.stack = "demo",
		.read = read_file,
		.default_mode = command != STACK_DEPLOY ? MEANING_COMPOSE : 0,
		.level = command != STACK_DEPLOY ? protects : NULL,
		.declared_jobs_only = command == COMPOSE,
		.ctx = (void *)text,
		.project = &project,
	};
	struct strings notices = { 0 };
	const char *ret = "";
	struct doc *d, *all;
	struct stack stack;
	struct err e;

	if (compose_load(&in, a, &d, &notices, &e) < 0)
		return NULL;
	all = (struct doc *)doc_get(d, "services");
	if (all == NULL || edit.service >= all->count)
		return NULL;
	if (edit.limits)
		limit_memory(&all->v[edit.service], a);
	if (edit.name != NULL)
		rename_service(all, &all->v[edit.service], edit.name);
	if (compose_convert(&in, d, a, &stack, &notices, &e) < 0)
		return "refused";
	for (uint32_t i = 0; i < stack.services.count; i++) {
		const struct stack_service *x = &stack.services.v[i];

		ret = arena_printf(
			a, "%s%s%s %s\n", ret,
			enum_name(&mode_names, mode_of(&x->spec)),
			x->is_step ? " step" : "",
			enum_name(&restart_condition_names,
				  restart_condition_of(&x->spec.task)));
	}
	return ret;
}

/* Returns how many services were edited in files that convert. */
static unsigned
check_corpus(enum command command, struct edit edit)
{
	DIR *dir = opendir(FOLDER);
	unsigned count = 0;

	OK(dir != NULL);
	for (const struct dirent *it; (it = readdir(dir)) != NULL;) {
		owned(arena_fini) struct arena a = { 0 };
		const char *was = str_ends(it->d_name, ".yml")
					  ? modes_of(it->d_name, NULL, command,
						     (struct edit){ 0 }, &a)
					  : NULL,
			   *is;

		T_ROW(it->d_name);
		for (edit.service = 0;
		     was != NULL && (is = modes_of(it->d_name, NULL, command,
						   edit, &a)) != NULL;
		     edit.service++) {
			EQ_STR(is, was);
			count += !str_eq(was, "refused");
		}
	}
	closedir(dir);
	return count;
}

T(a_memory_limit_changes_no_mode)
{
	for (enum command c = STACK_DEPLOY; c <= COMPOSE; c++)
		OK(check_corpus(c, (struct edit){ .limits = true }) > 30);
}

T(a_name_changes_no_mode_for_swarm_compose)
{
	OK(check_corpus(COMPOSE, (struct edit){ .name = "db-migration" }) > 30);
	OK(check_corpus(COMPOSE, (struct edit){ .name = "prisma" }) > 30);
}

T(released_commands_declare_a_job_by_its_name)
{
	static const struct {
		const char *top, *service;
		enum command command;
		const char *want;
	} rows[] = {
		{ "", "migrate: {image: x}", UP, "replicated-job none\n" },
		{ "", "db-migrations: {image: x}", UP,
		  "replicated-job none\n" },
		{ "x-protect: true\n", "flyway: {image: x}", STACK_DEPLOY,
		  "replicated-job none\n" },
		{ "",
		  "migrate: {image: x, deploy: {resources: {limits: {memory: "
		  "1G}}}}",
		  UP, "replicated-job none\n" },
		{ "", "migrate: {image: x, healthcheck: {disable: true}}", UP,
		  "replicated-job none\n" },
		{ "", "migrate: {image: x, restart: on-failure}", UP,
		  "replicated-job on-failure\n" },
		{ "x-protect: false\n", "migrate: {image: x}", UP,
		  "replicated step on-failure\n" },
		{ "", "migrate: {image: x}", COMPOSE,
		  "replicated on-failure\n" },
		{ "", "immigration: {image: x}", UP,
		  "replicated on-failure\n" },
		{ "", "migrate: {image: x, expose: [80]}", UP,
		  "replicated on-failure\n" },
		{ "", "migrate: {image: x, command: sleep infinity}", UP,
		  "replicated on-failure\n" },
		{ "", "migrate: {image: x, restart: always}", UP,
		  "replicated any\n" },
	};
	owned(arena_fini) struct arena a = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].service);
		EQ_STR(modes_of("compose.yml",
				arena_printf(&a, "%sservices:\n  %s\n",
					     rows[i].top, rows[i].service),
				rows[i].command, (struct edit){ 0 }, &a),
		       rows[i].want);
	}
}
