/* config.c - swarm compose config. It needs no cluster. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/load/vars.h"
#include "core/compose/value.h"
#include "exec/os/fs.h"
#include "net/cli/compose/verb.h"
#include "net/cli/format.h"
#include "net/cli/service/image.h"

#define DIGEST_SIZE 65

/* The recursion is limited by DOC_DEPTH_MAX. */
static json_t *
tree_of(const struct doc *d)
{
	json_t *ret = d->kind == DOC_MAP    ? json_object()
		      : d->kind == DOC_LIST ? json_array()
					    : NULL;

	for (uint32_t i = 0; ret != NULL && i < d->count; i++)
		if (d->kind == DOC_MAP)
			(void)json_object_set_new(ret, d->v[i].key,
						  tree_of(&d->v[i]));
		else
			(void)json_array_append_new(ret, tree_of(&d->v[i]));
	if (d->kind == DOC_BOOL)
		return json_boolean(d->number != 0);
	if (d->kind == DOC_INT)
		return json_integer(d->number);
	if (d->kind == DOC_FLOAT)
		ret = json_real(strtod(d->text, NULL));
	if (d->kind == DOC_STRING)
		ret = json_string(d->text);
	return ret ?: json_null();
}

static void
put_json(const struct doc *d, struct buf *out)
{
	json_auto_t *tree = tree_of(d);
	char *text = json_dumps(tree, JSON_INDENT(2) | JSON_SORT_KEYS);

	buf_printf(out, "%s\n", str_or(text, "{}"));
	free(text);
}

/* ---- lists --------------------------------------------------------------- */

static struct strings
keys_of(const struct doc *map, struct arena *a)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; map != NULL && i < map->count; i++)
		*array_push(&ret, a) = map->v[i].key;
	return ret;
}

static struct strings
environment_of(const struct verb *v, struct arena *a)
{
	const struct variables *used = &v->files.in.project->variables;
	struct kvs all = v->files.in.env;
	struct strings ret = { 0 };

	all = kvs_with(&all, a, "COMPOSE_PROJECT_NAME", v->name);
	for (uint32_t i = 0; i < used->all.count; i++)
		if (str_empty(used->all.v[i].file) &&
		    !used->all.v[i].is_dropped)
			all = kvs_with(&all, a, used->all.v[i].name,
				       used->all.v[i].value);
	for (uint32_t i = 0; i < all.count; i++)
		*array_push(&ret, a) =
			arena_printf(a, "%s=%s", all.v[i].key, all.v[i].value);
	return ret;
}

static int
put_hashes(struct verb *v, const struct doc *services)
{
	const char *wanted = flag_str(v->p, "hash");
	struct arena *a = &v->cli->arena;
	struct strings names = keys_of(services, a), lines = { 0 };

	if (!str_eq(wanted, "*") &&
	    text_to_fields(wanted, a, &names, &v->e) < 0)
		return verb_fail(v);
	for (uint32_t i = 0; i < names.count; i++) {
		owned(buf_fini) struct buf text = { 0 };
		char digest[DIGEST_SIZE];

		if (doc_get(services, names.v[i]) == NULL)
			return cli_fail(v->cli, "no such service: %s",
					names.v[i]);
		put_json(doc_get(services, names.v[i]), &text);
		v->cli->hooks->digest_of(text.p, text.len, digest);
		*array_push(&lines, a) =
			arena_printf(a, "%s %s", names.v[i], digest);
	}
	verb_put_lines(v, lines);
	return CLI_OK;
}

/* Returns false if no flag asks for a list. */
static bool
choose_list(struct verb *v, const struct doc *model, struct strings *ret)
{
	static const char *const sections[] = { "services", "volumes",
						"networks", "models" };
	struct arena *a = &v->cli->arena;

	for (size_t i = 0; i < ARRAY_LEN(sections); i++)
		if (flag_bool(v->p, sections[i])) {
			*ret = keys_of(doc_get(model, sections[i]), a);
			return true;
		}
	if (flag_bool(v->p, "profiles")) {
		*ret = v->files.in.project->profiles;
	} else if (flag_bool(v->p, "environment")) {
		*ret = environment_of(v, a);
	} else if (flag_bool(v->p, "images")) {
		*ret = keys_of(doc_get(model, "services"), a);
		for (uint32_t i = 0; i < ret->count; i++)
			ret->v[i] = verb_image(v, ret->v[i]);
	} else {
		return false;
	}
	return true;
}

static int
put_variables(struct verb *v)
{
	static const struct column columns[] = {
		{ "Name", "NAME", NULL, 0 },
		{ "Required", "REQUIRED", NULL, 0 },
		{ "DefaultValue", "DEFAULT VALUE", NULL, 0 },
		{ "PresenceValue", "ALTERNATE VALUE", NULL, 0 },
	};
	json_auto_t *all = json_object();
	struct var_uses uses = { 0 };
	struct table t;
	int rc;

	if (str_eq(flag_str(v->p, "format"), "yaml"))
		return cli_fail(v->cli, "--variables prints a table, or with "
					"--format json an object");
	vars_list(v->files.doc, &v->cli->arena, &uses);
	table_init(&t, v->cli, columns, ARRAY_LEN(columns));
	for (uint32_t i = 0; i < uses.all.count; i++) {
		const struct var_use *x = &uses.all.v[i];
		const char **row = table_row(&t);

		row[0] = x->name;
		row[1] = x->is_required ? "true" : "false";
		row[2] = x->fallback;
		row[3] = x->alternate;
		(void)json_object_set_new(
			all, x->name,
			json_pack("{s:s, s:s, s:s, s:b}", "Name", x->name,
				  "DefaultValue", x->fallback, "PresenceValue",
				  x->alternate, "Required", x->is_required));
	}
	table_sort(&t, 0);
	rc = flag_given(v->p, "format") ? format_value(v->cli, "json", all)
					: table_print(&t, "", false);
	table_fini(&t);
	return rc;
}

/* ---- the model ----------------------------------------------------------- */

static int
pin_images(struct verb *v, const struct doc *services)
{
	for (uint32_t i = 0; services != NULL && i < services->count; i++) {
		struct doc *image = doc_get(&services->v[i], "image");
		struct container_spec c = { .image = scalar_text(image) };
		struct service_spec s = { verb_whole_name(v,
							  services->v[i].key),
					  .task.container = &c };

		if (image == NULL)
			continue;
		s.labels = kvs_with(&s.labels, &v->cli->arena, STACK_LABEL,
				    v->name);
		if (image_pin(v->cli,
			      &(struct image_question){ &s, .needs_registry =
								    true },
			      &v->e) < 0)
			return -EINVAL;
		image->text = c.image;
	}
	return 0;
}

static void
keep_only_images(struct doc *model)
{
	struct doc *all = doc_get(model, "services");
	uint32_t kept = 0;

	for (uint32_t i = 0; all != NULL && i < all->count; i++) {
		struct doc d = all->v[i];

		d.v = doc_get(&d, "image");
		d.count = 1;
		if (d.v != NULL)
			all->v[kept++] = d;
	}
	if (all != NULL)
		all->count = kept;
	model->v = all;
	model->count = all != NULL;
}

static int
put_model(struct verb *v, struct doc *model)
{
	const bool locks = flag_bool(v->p, "lock-image-digests");
	const char *path = flag_str(v->p, "output");
	owned(buf_fini) struct buf out = { .secret = true };
	own_fd int fd = -1;
	int r;

	if ((locks || flag_bool(v->p, "resolve-image-digests")) &&
	    pin_images(v, doc_get(model, "services")) < 0)
		return verb_fail(v);
	if (locks)
		keep_only_images(model);
	if (str_eq(flag_str(v->p, "format"), "json"))
		put_json(model, &out);
	else
		compose_write(model, &out);
	if (*path == '\0') {
		cli_put(v->cli->out, buf_cstr(&out));
		return CLI_OK;
	}
	/* The file contains the values of the variables. */
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	r = fd < 0 ? -errno : fs_write_all(fd, out.p, out.len);
	return r < 0 ? cli_fail(v->cli, "cannot write %s: %s", path,
				strerror(-r))
		     : CLI_OK;
}

/* This finds the mistakes that a deployment would find. */
static int
check_files(struct verb *v)
{
	int rc;

	if (flag_bool(v->p, "no-consistency") ||
	    flag_bool(v->p, "no-interpolate") || v->active.count == 0)
		return CLI_OK;
	v->cli->out = verb_sink(v);
	rc = stack_config(v->cli, &v->options);
	verb_show_output(v);
	return rc;
}

static int
cmd_config(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	struct strings list = { 0 }, others;
	struct doc model;

	if (verb_load(&v, cli, p, p->args) < 0)
		return verb_fail(&v);
	if (flag_bool(p, "variables"))
		return put_variables(&v);
	if (check_files(&v) != CLI_OK)
		return CLI_FAILED;
	if (flag_bool(p, "quiet"))
		return CLI_OK;
	others = verb_with_needs(&v, v.named.count > 0 ? v.named : v.active);
	others = verb_without(&v, &v.active, &others);
	for (uint32_t i = 0; i < others.count; i++)
		doc_drop(doc_get(v.files.doc, "services"), others.v[i]);
	compose_detach(&v.files.in, v.files.doc, &cli->arena);
	if (v.files.in.project->reading.meaning == v.options.default_mode)
		doc_drop(v.files.doc, MEANING_KEY);
	compose_model(&v.files.in, v.files.doc, flag_bool(p, "all-resources"),
		      &cli->arena, &model);
	if (flag_given(p, "hash"))
		return put_hashes(&v, doc_get(&model, "services"));
	if (!choose_list(&v, &model, &list))
		return put_model(&v, &model);
	verb_put_lines(&v, list);
	return CLI_OK;
}

static int
yaml_or_json_check(const char *value, struct err *e)
{
	return str_eq(value, "yaml") || str_eq(value, "json")
		       ? 0
		       : err_set(e, -EINVAL, "want yaml or json");
}

#define LIST_OF_NAMES(what)                                                    \
	FLAG(what, 0, FLAG_BOOL, "Print only the names of the " what)
#define ONE_FORM "the files are always printed in their resolved form"

static const struct flag config_flags[] = {
	FLAG("environment", 0, FLAG_BOOL,
	     "Print only your environment, and the variables that the files "
	     "use"),
	TYPED("format", 0, FLAG_STRING, NULL,
	      "Print \"yaml\" (the default) or \"json\"", yaml_or_json_check),
	TYPED("hash", 0, FLAG_STRING, "services",
	      "Print only a hash of these services' configuration; * means all",
	      NULL),
	LIST_OF_NAMES("images"),
	FLAG("lock-image-digests", 0, FLAG_BOOL,
	     "Print an override file that pins each image to its digest"),
	LIST_OF_NAMES("models"),
	LIST_OF_NAMES("networks"),
	FLAG("no-consistency", 0, FLAG_BOOL,
	     "Do not check whether the project could be deployed"),
	REFUSED_FLAG("no-env-resolution", 0, FLAG_BOOL, ONE_FORM),
	FLAG("no-interpolate", 0, FLAG_BOOL,
	     "Leave variables such as ${NAME} as they are"),
	REFUSED_FLAG("no-normalize", 0, FLAG_BOOL, ONE_FORM),
	REFUSED_FLAG("no-path-resolution", 0, FLAG_BOOL, ONE_FORM),
	FLAG("output", 'o', FLAG_STRING,
	     "Write to this file (default standard output)"),
	LIST_OF_NAMES("profiles"),
	FLAG("quiet", 'q', FLAG_BOOL, "Only check the files"),
	FLAG("resolve-image-digests", 0, FLAG_BOOL,
	     "Pin each image to the current digest of its tag"),
	LIST_OF_NAMES("services"),
	FLAG("variables", 0, FLAG_BOOL,
	     "Print only the variables of the files, with their defaults"),
	LIST_OF_NAMES("volumes"),
};

const struct command compose_config_commands[] = {
	{ "compose config", NULL, "[OPTIONS] [SERVICE...]",
	  "Validate the compose files, and print the merged result",
	  "swarm compose -f compose.yml -f production.yml config",
	  FLAG_ARRAY(config_flags), 0, ARGS_MANY, 0, cmd_config },
	{ 0 },
};
