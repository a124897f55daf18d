/* renew.c - see renew.h. */
#include "net/cli/compose/renew.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/value.h"
#include "net/cli/stack/contents.h"

struct renewal {
	struct stack stack; /* has only secrets and configs */
	/* Those whose files are older than the deployed versions. */
	struct strings outdated;
};

/* Returns false if the file or the deployed object cannot be read. The copy in
 * the cluster then stays. */
static bool
read_source(struct verb *v, const struct content_source *s, struct arena *a,
	    struct content_spec *ret, struct strings *outdated)
{
	owned(buf_fini) struct buf data = { .secret = true };
	json_auto_t *object = NULL;
	struct err ignored;
	struct stat st;
	char *spec;
	int r;

	if (files_read(v->input.archive.tree, s->path, TAR_FOLLOW,
		       CONFIG_BYTES_MAX, &data) < 0 ||
	    data.len == 0 ||
	    cli_get(v->cli,
		    arena_printf(a, "/%s/%s",
				 s->is_secret ? "secrets" : "configs",
				 cli_escape(v->cli, s->name)),
		    &object, &ignored) < 0)
		return false;
	if (stat(s->path, &st) < 0 ||
	    st.st_mtime < tree_time(object, "UpdatedAt") / NS_PER_S)
		strings_add(outdated, a, s->name);
	spec = json_dumps(tree_get(object, "Spec"), 0);
	r = model_json_read(
		s->is_secret ? &secret_spec_type : &config_spec_type,
		str_or(spec, ""), strlen(str_or(spec, "")), a, ret, &ignored);
	free(spec);
	ret->data = (struct bytes){ arena_dup(a, data.p, data.len), data.len };
	return r == 0;
}

static struct renewal
read_sources(struct verb *v, const struct strings *services, struct arena *a)
{
	const struct content_sources all = contents_sources(&v->files, a);
	struct renewal ret = { .stack.name = v->name };

	for (uint32_t i = 0; i < all.count; i++) {
		struct content_spec spec;
		bool is_used = false;

		for (uint32_t k = 0; k < services->count; k++)
			is_used |=
				contents_mounted(verb_spec(v, services->v[k]),
						 &all.v[i]) != NULL;
		if (!is_used ||
		    !read_source(v, &all.v[i], a, &spec, &ret.outdated))
			continue;
		if (all.v[i].is_secret)
			*array_push(&ret.stack.secrets, a) = spec;
		else
			*array_push(&ret.stack.configs, a) = spec;
	}
	return ret;
}

static int
send_sources(struct verb *v, const struct stack *s, bool dry_run,
	     struct buf *ret_body)
{
	owned(buf_fini) struct buf body = { .secret = true };
	struct cli *cli = v->cli;
	const char *path = arena_printf(&cli->arena, "/stacks/%s/deploy",
					cli_escape(cli, v->name));

	model_json_write(&stack_type, s, &body);
	buf_clear(ret_body);
	return cli_ask(cli, "POST",
		       cli_path(cli, path,
				&(struct params){
					.dry_run = dry_run,
					.timeout_s = v->options.stop_timeout,
					.message = "changed secrets or configs",
				}),
		       buf_cstr(&body), ret_body, &v->e);
}

/* A restart must not undo a rollback, or a deployment from elsewhere. */
static bool
goes_back(const struct renewal *r, const struct stack_answer *answer)
{
	for (uint32_t i = 0; i < answer->changes.count; i++)
		if (answer->changes.v[i].action != STACK_UNCHANGED &&
		    strings_has(&r->outdated, answer->changes.v[i].name))
			return true;
	return false;
}

static struct strings
running_among(const struct verb *v, const struct stack_answer *answer)
{
	const struct service_list *all = &v->files.in.project->deployed;
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < answer->changes.count; i++)
		for (uint32_t k = 0; k < all->count; k++)
			if (str_eq(answer->changes.v[i].id,
				   all->v[k].head.id) &&
			    answer->changes.v[i].action == STACK_UPDATE &&
			    all->v[k].stopped_at == 0)
				strings_add(&ret, &v->cli->arena,
					    v->present.v[k]);
	return ret;
}

/* A mount whose files are uploaded is a secret that the file does not name. */
static void
warn_of_uploads(struct verb *v, const char *service)
{
	const struct container_spec *c = verb_spec(v, service)->task.container;
	const struct doc *named = doc_get(verb_service(v, service), "secrets");

	if (c != NULL && doc_get(verb_service(v, service), "volumes") != NULL &&
	    c->secrets.count > (named != NULL ? named->count : 0))
		cli_put(v->cli->err,
			arena_printf(&v->cli->arena,
				     "%s keeps its uploaded project files; to "
				     "upload changes, run: swarm compose up "
				     "-d\n",
				     verb_whole_name(v, service)));
}

int
renew_files(struct verb *v, const struct strings *services,
	    struct strings *ret_replaced)
{
	owned(arena_wipe) struct arena a = { 0 };
	owned(buf_fini) struct buf body = { 0 };
	const struct renewal r = read_sources(v, services, &a);
	struct stack_answer answer = { 0 };

	*ret_replaced = (struct strings){ 0 };
	for (uint32_t i = 0; i < services->count; i++)
		warn_of_uploads(v, services->v[i]);
	if (r.stack.secrets.count + r.stack.configs.count == 0)
		return CLI_OK;
	if (send_sources(v, &r.stack, true, &body) < 0 ||
	    stack_read_answer(v->cli, &body, &answer, &v->e) < 0)
		return verb_fail(v);
	if (!stack_is_changed(&answer))
		return CLI_OK;
	if (v->is_dry || !verb_is_on_node(v) || goes_back(&r, &answer)) {
		fputs("WARNING: your secrets or configs differ from the "
		      "deployed ones; to deploy them, run: swarm compose up "
		      "-d\n",
		      v->cli->err);
		return CLI_OK;
	}
	if (send_sources(v, &r.stack, false, &body) < 0)
		return verb_fail(v);
	*ret_replaced = running_among(v, &answer);
	return stack_follow(v->cli, &v->options, v->name, &body);
}
