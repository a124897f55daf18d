/*
 * cmd_secret.c - swarm secret and swarm config: create, inspect, ls, rm,
 * update. Both have the same functions, and a row of kinds.
 */
#include <errno.h>
#include <string.h>

#include "core/base/base64.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/cli/pretty.h"
#include "net/cli/rows.h"
#include "net/cli/service/progress.h"
#include "net/cli/service/edit.h"
#include "net/cli/service/route_wait.h"
#include "net/cli/service/text.h"
#include "net/cli/text_file.h"
#include "net/cli/tree.h"

struct kind {
	const char *word, *path;
	const struct type *type, *spec;
	size_t bytes_max;
};

static const struct kind kinds[] = {
	{ "secret", "/secrets", &secret_type, &secret_spec_type,
	  SECRET_BYTES_MAX },
	{ "config", "/configs", &config_type, &config_spec_type,
	  CONFIG_BYTES_MAX },
};

static const struct kind *
kind_of(const struct parsed *p)
{
	return &kinds[str_starts(p->command->path, "config")];
}

static const char *
path_of(struct cli *cli, const struct kind *k, const char *ref)
{
	return arena_printf(&cli->arena, "%s/%s", k->path,
			    cli_escape(cli, ref));
}

/* ---- create, update -------------------------------------------------- */

/* Reads the data from the file that is the second argument. The caller passes
 * it to text_file_forget(). */
static int
read_data(struct cli *cli, const struct parsed *p, struct bytes *ret,
	  struct err *e)
{
	const char *file = p->args.v[1];
	bool is_stdin = str_eq(file, "-");
	const char *name = is_stdin ? "STDIN" : file;
	char *bytes = NULL;
	int r = text_file_bytes(name, is_stdin ? cli->in_fd : -1,
				kind_of(p)->bytes_max, &bytes, &ret->len, e);

	if (r < 0)
		return r;
	ret->p = (const uint8_t *)bytes;
	if (ret->len > 0)
		return 0;
	return err_set(e, -EINVAL, "error reading from %.200s: data is empty",
		       name);
}

/* Sends a spec, whose JSON may contain a secret. */
static int
send_spec(struct cli *cli, const struct kind *k, const char *path,
	  const struct content_spec *spec, struct buf *answer, struct err *e)
{
	struct buf body = { 0 };
	int r;

	model_json_write(k->spec, spec, &body);
	r = cli_ask(cli, "POST", path, buf_cstr(&body), answer, e);
	mem_wipe(body.p, body.len);
	buf_fini(&body);
	return r;
}

static void
set_template(struct cli *cli, const struct parsed *p, struct content_spec *spec)
{
	if (!flag_given(p, "template-driver"))
		return;
	spec->templating = arena_alloc(&cli->arena, sizeof(*spec->templating));
	spec->templating->name = flag_str(p, "template-driver");
}

static int
cmd_secret_create(struct cli *cli, const struct parsed *p)
{
	const struct kind *k = kind_of(p);
	struct content_spec spec = { .name = p->args.v[0] };
	owned(buf_fini) struct buf answer = { 0 };
	struct err e = { 0 };
	json_t *tree;
	int r;

	if (p->args.count < 2)
		return cli_fail(cli, "%s file is required", k->word);
	spec.labels = edit_pairs(flag_list(p, "label"), &cli->arena);
	set_template(cli, p, &spec);
	r = read_data(cli, p, &spec.data, &e);
	if (r == 0)
		r = send_spec(cli, k, path_of(cli, k, "create"), &spec, &answer,
			      &e);
	text_file_forget((char *)spec.data.p, k->bytes_max);
	if (r < 0)
		return cli_fail_err(cli, &e);
	tree = json_loadb(answer.p, answer.len, 0, NULL);
	fprintf(cli->out, "%s\n", cli_clean(&cli->arena, tree_str(tree, "ID")));
	json_decref(tree);
	return CLI_OK;
}

/* Prints the services that get the new content, and waits for them. */
static int
follow(struct cli *cli, const struct parsed *p, const struct buf *answer)
{
	json_t *tree =
		json_loadb(answer->len ? answer->p : "", answer->len, 0, NULL);
	const json_t *services = tree_get(tree, "Services");
	int rc = CLI_OK;

	for (size_t i = 0; i < json_array_size(services); i++) {
		const char *name = arena_strdup(
			&cli->arena,
			json_string_value(json_array_get(services, i)));

		fprintf(cli->out, "Updating service %s\n",
			cli_clean(&cli->arena, str_or(name, "")));
	}
	(void)fflush(cli->out);
	for (size_t i = 0; i < json_array_size(services); i++) {
		const char *name =
			json_string_value(json_array_get(services, i));

		if (progress_follow(cli, p, str_or(name, ""), WAIT_BY_SIGNAL) !=
		    CLI_OK)
			rc = CLI_FAILED;
	}
	json_decref(tree);
	return rc;
}

static int
read_owner(struct cli *cli, const struct kind *k, const char *ref,
	   struct content_owner *ret, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	int r = cli_ask(cli, "GET", path_of(cli, k, ref), NULL, &body, e);

	if (r == 0)
		r = model_json_read(k->type, body.p, body.len, &cli->arena, ret,
				    e);
	return r;
}

static int
cmd_secret_update(struct cli *cli, const struct parsed *p)
{
	const struct kind *k = kind_of(p);
	struct content_owner o = { 0 };
	owned(buf_fini) struct buf answer = { 0 };
	struct err e = { 0 };
	const char *path;
	int r;

	if (p->args.count < 2 && !flag_given(p, "label-add") &&
	    !flag_given(p, "label-rm") && !flag_bool(p, "forget"))
		return cli_fail(cli, "nothing to change: specify the file with "
				     "the new data, or \"-\" for STDIN");
	r = read_owner(cli, k, p->args.v[0], &o, &e);
	o.spec.data = (struct bytes){ 0 };
	edit_pairs_of(p, "label", &o.spec.labels, &cli->arena);
	set_template(cli, p, &o.spec);
	if (r == 0 && p->args.count > 1)
		r = read_data(cli, p, &o.spec.data, &e);
	path = cli_path(cli,
			arena_printf(&cli->arena, "%s/update",
				     path_of(cli, k, str_or(o.head.id, ""))),
			&(struct params){
				.version = { true, o.head.version.index },
				.forget = flag_bool(p, "forget"),
			});
	if (r == 0)
		r = send_spec(cli, k, path, &o.spec, &answer, &e);
	text_file_forget((char *)o.spec.data.p, k->bytes_max);
	if (r < 0)
		return cli_fail_err(cli, &e);
	fprintf(cli->out, "%s\n", cli_clean(&cli->arena, p->args.v[0]));
	r = follow(cli, p, &answer);
	return r != CLI_OK || flag_bool(p, "detach") || p->args.count < 2
		       ? r
		       : route_wait_rules(cli, o.spec.name, NULL);
}

/* ---- ls -------------------------------------------------------------- */

static const struct column secret_columns[] = {
	{ "ID", "ID", NULL, 0 },
	{ "Name", "NAME", NULL, 0 },
	{ "Driver", "DRIVER", NULL, 0 },
	{ "CreatedAt", "CREATED", NULL, 0 },
	{ "UpdatedAt", "UPDATED", NULL, 0 },
	{ "Labels", "LABELS", NULL, COLUMN_EXTRA },
};

/* A config has no driver. */
static const struct column config_columns[] = {
	{ "ID", "ID", NULL, 0 },
	{ "Name", "NAME", NULL, 0 },
	{ "CreatedAt", "CREATED", NULL, 0 },
	{ "UpdatedAt", "UPDATED", NULL, 0 },
	{ "Labels", "LABELS", NULL, COLUMN_EXTRA },
};

static void
add_row(struct table *t, const json_t *o)
{
	struct cli *cli = t->cli;
	const char **cell = table_row(t);

	*cell++ = tree_str(o, "ID");
	*cell++ = tree_str(o, "Spec.Name");
	if (t->columns == secret_columns)
		*cell++ = tree_str(o, "Spec.Driver.Name");
	*cell++ = text_ago(cli, tree_time(o, "CreatedAt"));
	*cell++ = text_ago(cli, tree_time(o, "UpdatedAt"));
	*cell = tree_pairs(&cli->arena, tree_get(o, "Spec.Labels"));
}

static int
cmd_secret_ls(struct cli *cli, const struct parsed *p)
{
	const struct kind *k = kind_of(p);
	const bool secret = k == &kinds[0];
	const struct table_source s = {
		k->path, secret ? secret_columns : config_columns,
		secret ? ARRAY_LEN(secret_columns) : ARRAY_LEN(config_columns),
		add_row, 1
	};

	return table_list(cli, p, &s);
}

/* ---- inspect, rm ----------------------------------------------------- */

static int
get_secret(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	return cli_ask(cli, "GET", path_of(cli, &kinds[0], ref), NULL, ret, e);
}

static int
get_config(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	return cli_ask(cli, "GET", path_of(cli, &kinds[1], ref), NULL, ret, e);
}

/* Labels and blanks are Docker's. */
static void
pretty_secret(struct cli *cli, const json_t *o, struct buf *out)
{
	const json_t *labels = tree_get(o, "Spec.Labels");

	buf_printf(out, "ID:              %s\nName:              %s\n",
		   tree_str(o, "ID"), tree_str(o, "Spec.Name"));
	if (json_object_size(labels) > 0)
		buf_puts(out, "Labels:\n");
	pretty_labels(labels, " - ", "=", out);
	buf_printf(out,
		   "Driver:            \nCreated at:        %s\n"
		   "Updated at:        %s\n",
		   pretty_time(&cli->arena, tree_str(o, "CreatedAt")),
		   pretty_time(&cli->arena, tree_str(o, "UpdatedAt")));
}

static void
pretty_config(struct cli *cli, const json_t *o, struct buf *out)
{
	const json_t *labels = tree_get(o, "Spec.Labels");
	const char *data = tree_str(o, "Spec.Data");

	buf_printf(out, "ID:\t\t\t%s\nName:\t\t\t%s\n", tree_str(o, "ID"),
		   tree_str(o, "Spec.Name"));
	if (json_object_size(labels) > 0)
		buf_puts(out, "Labels:\n");
	pretty_labels(labels, " - ", "=", out);
	buf_printf(out,
		   "Created at:            \t%s\n"
		   "Updated at:            \t%s\nData:\n",
		   pretty_time(&cli->arena, tree_str(o, "CreatedAt")),
		   pretty_time(&cli->arena, tree_str(o, "UpdatedAt")));
	(void)base64_read(data, strlen(data), out); /* as the daemon wrote it */
	buf_putc(out, '\n');
}

static int
cmd_secret_inspect(struct cli *cli, const struct parsed *p)
{
	const struct kind *k = kind_of(p);
	bool secret = k == &kinds[0];
	inspect_fn get = secret ? get_secret : get_config;

	if (flag_bool(p, "pretty"))
		return pretty_print(cli, &p->args, get,
				    secret ? pretty_secret : pretty_config);
	return inspect_print(cli, &p->args, flag_str(p, "format"), k->type,
			     get);
}

static int
cmd_secret_rm(struct cli *cli, const struct parsed *p)
{
	return cli_remove_each(cli, &p->args, kind_of(p)->path);
}

#define LABEL(name, letter)                                                    \
	TYPED(name, letter, FLAG_LIST, NULL, "Set the label KEY=VALUE",        \
	      label_check)
#define TEMPLATE                                                               \
	FLAG("template-driver", 0, FLAG_STRING,                                \
	     "With golang, the content is a Go template that is expanded for " \
	     "each task (default none)")

static const struct flag inspect_flags[] = { INSPECT_FORMAT, PRETTY };

static const struct flag ls_flags[] = {
	FILTER('f', "id, name and label"),
	LIST_FORMAT,
	IDS_ONLY,
};

static const struct flag update_flags[] = {
	ACCEPT,
	DETACH("the services are updated"),
	FLAG("forget", 0, FLAG_BOOL,
	     "Delete its earlier values from the revisions and restore points"),
	LABEL("label-add", 0),
	FLAG("label-rm", 0, FLAG_LIST, "Delete the label with this key"),
	NO_PROGRESS,
	TEMPLATE,
};

const struct command secret_commands[] = {
	GROUP("secret", "Store passwords and keys for services",
	      "swarm secret create tls_key server.key"),
	{ "secret create", NULL, "[OPTIONS] SECRET [file|-]",
	  "Store a file, or standard input, as a secret",
	  "openssl rand -base64 32 | swarm secret create db_password -",
	  FLAGS(LATER("driver", 'd', FLAG_STRING), LABEL("label", 'l'),
		TEMPLATE),
	  1, 2, 0, cmd_secret_create },
	{ "secret inspect", NULL, "[OPTIONS] SECRET [SECRET...]",
	  "Print the labels and dates of secrets, never their content",
	  "swarm secret inspect --pretty db_password",
	  FLAG_ARRAY(inspect_flags), 1, ARGS_MANY, 0, cmd_secret_inspect },
	{ "secret ls", "secret list", "[OPTIONS]",
	  "List the secrets of the cluster", "swarm secret ls --filter name=db",
	  FLAG_ARRAY(ls_flags), 0, 0, 0, cmd_secret_ls },
	{ "secret rm", "secret remove", "SECRET [SECRET...]",
	  "Remove secrets that no service uses", "swarm secret rm db_password",
	  NO_FLAGS, 1, ARGS_MANY, 0, cmd_secret_rm },
	{ "secret update", NULL, "[OPTIONS] SECRET [file|-]",
	  "Replace a secret's content, also in the services that use it",
	  "swarm secret update tls_key server.key", FLAG_ARRAY(update_flags), 1,
	  2, 0, cmd_secret_update },
	GROUP("config", "Store configuration files for services",
	      "swarm config create site nginx.conf"),
	{ "config create", NULL, "[OPTIONS] CONFIG file|-",
	  "Store a file, or standard input, as a config",
	  "swarm config create site nginx.conf",
	  FLAGS(LABEL("label", 'l'), TEMPLATE), 2, 2, 0, cmd_secret_create },
	{ "config inspect", NULL, "[OPTIONS] CONFIG [CONFIG...]",
	  "Print configs with their content",
	  "swarm config inspect --pretty site", FLAG_ARRAY(inspect_flags), 1,
	  ARGS_MANY, 0, cmd_secret_inspect },
	{ "config ls", "config list", "[OPTIONS]",
	  "List the configs of the cluster", "swarm config ls",
	  FLAG_ARRAY(ls_flags), 0, 0, 0, cmd_secret_ls },
	{ "config rm", "config remove", "CONFIG [CONFIG...]",
	  "Remove configs that no service uses", "swarm config rm site",
	  NO_FLAGS, 1, ARGS_MANY, 0, cmd_secret_rm },
	{ "config update", NULL, "[OPTIONS] CONFIG [file|-]",
	  "Replace a config's content, also in the services that use it",
	  "swarm config update site nginx.conf", FLAG_ARRAY(update_flags), 1, 2,
	  0, cmd_secret_update },
	{ 0 },
};
