/* volumes.c - see volumes.h. */
#include "net/cli/compose/volumes.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/value.h"
#include "core/model/stack/protect.h"
#include "net/cli/volume/place.h"

/* Returns the name of a service in the file, or NULL if it is of another
 * project. */
static const char *
own_service(const struct verb *v, const char *whole)
{
	const size_t len = strlen(v->name);

	return str_starts(whole, v->name) && whole[len] == '_'
		       ? arena_strdup(&v->cli->arena, whole + len + 1)
		       : NULL;
}

/* A name such as "data-{{.Task.Slot}}" stands for a volume of each replica. */
static bool
is_name_of(const char *written, const char *name)
{
	const char *open = strstr(written, "{{");

	return open != NULL
		       ? strncmp(written, name, (size_t)(open - written)) == 0
		       : str_eq(written, name);
}

static const struct doc *
declaration_of(const struct doc *model, const char *name)
{
	const struct doc *all = doc_get(model, "volumes");

	for (uint32_t i = 0; all != NULL && i < all->count; i++)
		if (is_name_of(str_or(scalar_text(doc_get(&all->v[i], "name")),
				      ""),
			       name))
			return &all->v[i];
	return NULL;
}

static void
add_users(struct verb *v, const json_t *row, struct project_volume *x)
{
	const json_t *all = tree_get(row, "Services");

	for (size_t i = 0; i < json_array_size(all); i++) {
		const char *name =
			str_or(json_string_value(json_array_get(all, i)), "");
		const char *own = own_service(v, name);

		strings_add(&x->users, &v->cli->arena,
			    strings_has(&v->present, str_or(own, "")) ? own
								      : name);
	}
}

/* A name proves nothing: "shop_test_data" may belong to the project
 * "shop_test". So the volume's node is asked for its labels. */
static int
add_row(struct verb *v, const struct doc *model, const json_t *row,
	struct project_volumes *to)
{
	struct arena *a = &v->cli->arena;
	const char *name = arena_strdup(a, tree_str(row, "Name"));
	const struct doc *d = declaration_of(model, name);
	const struct volume_place place = { name, .node_id = tree_str(
							  row, "NodeID") };
	struct project_volume x = {
		name, arena_strdup(a, tree_str(row, "Node")),
		volume_path(v->cli, &place, ""),
		own_service(v, tree_str(row, "AnonymousOf")),
		.key = d != NULL ? d->key : NULL
	};
	json_auto_t *volume = NULL;
	const json_t *labels;
	int r;

	if (path_volume_kind(name) != 0 || doc_get(d, "external") != NULL ||
	    (d == NULL && own_service(v, name) == NULL &&
	     !str_eq(tree_str(row, "Stack"), v->name)))
		return 0;
	x.is_declared = d != NULL || v->files.doc == NULL;
	add_users(v, row, &x);
	r = cli_get(v->cli, x.path, &volume, &v->e);
	/* These roles may list their volumes, but not inspect them. */
	if (r < 0 && (verb_is_deployer(v) || verb_has_role(v, "viewer"))) {
		x.labels = x.mountpoint = "";
		if (verb_among(v, &x.users, &v->present).count > 0)
			*array_push(to, a) = x;
		return 0;
	}
	if (r < 0)
		return r == -ENOENT ? 0
				    : err_wrap(&v->e, r, "volume %s on %s",
					       name, x.node);
	labels = tree_get(volume, "Labels");
	if (!str_eq(json_string_value(json_object_get(labels, STACK_LABEL)),
		    v->name) &&
	    !str_eq(tree_str(row, "AnonymousIn"), v->name))
		return 0;
	x.labels = tree_pairs(a, (json_t *)labels);
	x.mountpoint = arena_strdup(a, tree_str(volume, "Mountpoint"));
	*array_push(to, a) = x;
	return 0;
}

int
project_volumes_ask(struct verb *v, struct project_volumes *ret)
{
	json_auto_t *answer = NULL;
	struct doc model = { 0 };
	int r = cli_get(v->cli, "/swarm/volumes", &answer, &v->e);
	const json_t *rows = tree_get(answer, "Volumes");

	if (v->files.doc != NULL)
		compose_model(&v->files.in, v->files.doc,
			      flag_bool(v->p, "all-resources"), &v->cli->arena,
			      &model);
	for (size_t i = 0; r == 0 && i < json_array_size(rows); i++)
		r = add_row(v, &model, json_array_get(rows, i), ret);
	return r;
}

static bool
mounts(const struct doc *model, const char *service, const char *key)
{
	const struct doc *all = doc_get(
		doc_get(doc_get(model, "services"), service), "volumes");

	for (uint32_t i = 0; key != NULL && all != NULL && i < all->count; i++)
		if (str_eq(scalar_text(doc_get(&all->v[i], "source")), key))
			return true;
	return false;
}

void
project_volumes_limit(struct verb *v, const struct strings *services,
		      struct project_volumes *all)
{
	struct doc model = { 0 };
	uint32_t kept = 0;

	if (v->files.doc != NULL)
		compose_model(&v->files.in, v->files.doc, false, &v->cli->arena,
			      &model);
	for (uint32_t i = 0; i < all->count; i++) {
		const struct project_volume *x = &all->v[i];
		bool is_used = false;

		for (uint32_t k = 0; k < services->count; k++)
			is_used |= str_eq(x->anonymous_of, services->v[k]) ||
				   strings_has(&x->users, services->v[k]) ||
				   mounts(&model, services->v[k], x->key);
		if (is_used)
			all->v[kept++] = *x;
	}
	all->count = kept;
}
