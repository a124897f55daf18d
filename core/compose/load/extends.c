/* extends.c - load_extends(): services that extend other services. */
#include <errno.h>

#include "core/base/str.h"
#include "core/compose/load/load_impl.h"
#include "core/compose/value.h"
#include "core/model/schedule.h"

/* A service whose base is being looked for. */
struct chain {
	const struct chain *up;
	const struct doc *service;
};

static int
fail(struct loader *l, const struct doc *service, const char *why,
     const char *name)
{
	return err_set(l->e, -EINVAL,
		       "%.150s:%u: services.%.100s.extends: %s%s",
		       service->file, service->line, service->key, why, name);
}

/* Returns the services of another file. Each file is read once, because many
 * services extend the same ones. */
static int
other_file(struct loader *l, const struct source *s, const struct doc *file,
	   struct source *ret, struct doc **ret_services)
{
	const char *path = load_path(l, s->folder, str_or(file->text, ""));
	struct doc *d = map_get(&l->extended, path);

	*ret = (struct source){ s, path, load_folder(l, path), s->vars };
	if (d == NULL) {
		if (load_read(l, ret, file, &d) < 0)
			return -EINVAL;
		load_rebase(l, ret, d);
		map_put(&l->extended, path, d);
	}
	*ret_services = doc_get(d, "services");
	return 0;
}

/* ---- a scheduled job that extends a server ------------------------------- */

static bool
has_schedule(const struct doc *service)
{
	const struct doc *labels =
		doc_get(doc_get(service, "deploy"), "labels");

	for (uint32_t i = 0; labels != NULL && i < labels->count; i++)
		if (labels->kind == DOC_MAP
			    ? str_eq(labels->v[i].key, LABEL_SCHEDULE)
			    : str_starts(str_or(labels->v[i].text, ""),
					 LABEL_SCHEDULE "="))
			return true;
	return false;
}

static bool
is_job(const struct doc *service)
{
	return str_ends(
		str_or(scalar_text(doc_get(doc_get(service, "deploy"), "mode")),
		       ""),
		"-job");
}

static void
drop_all(struct doc *map, const char *const *keys, size_t count)
{
	for (size_t i = 0; map != NULL && map->kind == DOC_MAP && i < count;
	     i++)
		doc_drop(map, keys[i]);
}

/* Returns a copy without the keys that let a server receive requests, keep it
 * running, or must be unique. Labels may ask another proxy for routes. */
static struct doc *
without_server_keys(struct loader *l, const struct doc *server)
{
	static const char *const own[] = {
		"container_name", "develop",	"expose",      "healthcheck",
		"labels",	  "label_file", "mac_address", "ports",
		"post_start",	  "pre_stop",	"restart",     "scale",
		"x-ports",	  "x-routes",
	};
	static const char *const of_deploy[] = {
		"endpoint_mode", "labels",	   "mode",
		"replicas",	 "restart_policy", "rollback_config",
		"update_config",
	};
	static const char *const of_network[] = { "aliases", "ipv4_address",
						  "ipv6_address",
						  "mac_address" };
	struct doc *ret = arena_alloc(l->a, sizeof(*ret)), *networks;

	doc_copy(server, l->a, ret);
	drop_all(ret, own, ARRAY_LEN(own));
	drop_all(doc_get(ret, "deploy"), of_deploy, ARRAY_LEN(of_deploy));
	networks = doc_get(ret, "networks");
	for (uint32_t i = 0; networks != NULL && i < networks->count; i++)
		drop_all(&networks->v[i], of_network, ARRAY_LEN(of_network));
	return ret;
}

static void
put_text(struct loader *l, struct doc *map, const char *key, const char *text)
{
	doc_put(map,
		&(struct doc){ DOC_STRING, .text = text, .key = key,
			       .file = map->file, .line = map->line },
		l->a);
}

/* follows is the base's name, if it is in the job's own file. */
static int
derive_job(struct loader *l, const struct doc *base, struct doc *job,
	   const char *follows)
{
	if (doc_get(doc_get(job, "deploy"), "mode") == NULL)
		put_text(l, doc_get(job, "deploy"), "mode", "replicated-job");
	if (follows != NULL)
		put_text(l, job, COMPOSE_FOLLOWS_KEY, follows);
	return load_put_over(l, "services", without_server_keys(l, base), job);
}

/* ---- all services -------------------------------------------------------- */

/* Replaces "extends" of a service with what it means. The recursion is limited
 * by LOAD_DEPTH_MAX. */
static int
extend(struct loader *l, const struct source *s, struct doc *services,
       struct doc *service, const struct chain *up)
{
	const struct doc *how = doc_get(service, "extends");
	const struct doc *file = doc_get(how, "file"), *name = how;
	const bool is_in_same_file = file == NULL || file->kind == DOC_NULL;
	struct chain chain = { up, service };
	struct source other = *s;
	struct doc *base;
	uint32_t depth = 0;

	if (how == NULL || how->kind == DOC_NULL)
		return 0;
	if (how->kind == DOC_MAP)
		name = doc_get(how, "service");
	if (name == NULL || str_empty(name->text))
		return fail(l, service, "expected the name of a service", "");
	for (; up != NULL; up = up->up)
		if (up->service == service || ++depth == LOAD_DEPTH_MAX)
			return fail(l, service,
				    "the services extend each other", "");
	if (!is_in_same_file && other_file(l, s, file, &other, &services) < 0)
		return -EINVAL;
	base = doc_get(services, name->text);
	if (base == NULL)
		return fail(l, service, "there is no service ", name->text);
	if (extend(l, &other, services, base, &chain) < 0)
		return -EINVAL;
	doc_drop(service, "extends");
	if (has_schedule(service) && !is_job(base))
		return derive_job(l, base, service,
				  is_in_same_file ? base->key : NULL);
	return load_put_over(l, "services", base, service);
}

int
load_extends(struct loader *l, const struct source *s, struct doc *d)
{
	struct doc *services = doc_get(d, "services");

	for (uint32_t i = 0; services != NULL && i < services->count; i++)
		if (extend(l, s, services, &services->v[i], NULL) < 0)
			return -EINVAL;
	return 0;
}
