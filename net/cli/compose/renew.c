/* renew.c - see renew.h. */
#include "net/cli/compose/renew.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/value.h"
#include "net/cli/service/release.h"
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
static bool
has_uploads(const struct verb *v, const char *service)
{
	const struct container_spec *c = verb_spec(v, service)->task.container;
	const struct doc *named = doc_get(verb_service(v, service), "secrets");

	return c != NULL &&
	       doc_get(verb_service(v, service), "volumes") != NULL &&
	       c->secrets.count > (named != NULL ? named->count : 0);
}

void
renew_warn_of_uploads(struct verb *v, const struct strings *services)
{
	for (uint32_t i = 0; i < services->count; i++)
		if (has_uploads(v, services->v[i]))
			cli_put(v->cli->err,
				arena_printf(
					&v->cli->arena,
					"%s keeps its uploaded project files; "
					"to "
					"upload changes, run: swarm compose up "
					"-d, with --no-recreate to keep it "
					"running\n",
					verb_whole_name(v, services->v[i])));
}

static bool
mounts_secret(const struct verb *v, const struct strings *services,
	      const char *name)
{
	for (uint32_t i = 0; i < services->count; i++) {
		const struct container_spec *c =
			verb_spec(v, services->v[i])->task.container;

		for (uint32_t k = 0; c != NULL && k < c->secrets.count; k++)
			if (str_eq(c->secrets.v[k].name, name))
				return true;
	}
	return false;
}

static struct stack
bundles_of(const struct verb *v, const struct stack *all,
	   const struct strings *services, struct arena *a)
{
	struct stack ret = { all->name, .bundles = all->bundles,
			     .only_refreshes = true };

	for (uint32_t i = 0; i < all->bundles.count; i++)
		for (uint32_t k = 0; k < all->secrets.count; k++)
			if (str_eq(all->secrets.v[k].name,
				   all->bundles.v[i].secret) &&
			    mounts_secret(v, services, all->secrets.v[k].name))
				*array_push(&ret.secrets, a) =
					all->secrets.v[k];
	return ret;
}

static int
send_bundles(struct verb *v, const struct stack_files *f, const struct stack *s,
	     struct buf *ret_body)
{
	owned(buf_fini) struct buf body = { .secret = true };
	struct cli *cli = v->cli;
	const struct params params = { .dry_run = v->is_dry,
				       .keep_services = true,
				       .strict = true,
				       .message =
					       stack_message(f, &cli->arena) };

	model_json_write(&stack_type, s, &body);
	return stack_check_size(s, body.len, &v->e)
		       ?: cli_ask(cli, "POST",
				  cli_path(cli,
					   arena_printf(
						   &cli->arena,
						   "/stacks/%s/deploy",
						   cli_escape(cli, v->name)),
					   &params),
				  buf_cstr(&body), ret_body, &v->e);
}

int
renew_in_place(struct verb *v, const struct strings *services)
{
	owned(arena_wipe) struct arena a = { 0 };
	owned(buf_fini) struct buf body = { 0 };
	struct stack_files f;
	struct stack s;
	bool any = false;

	for (uint32_t i = 0; i < services->count; i++)
		any |= has_uploads(v, services->v[i]);
	if (!any)
		return CLI_OK;
	if (stack_read(v->cli, &v->options, &a, &f, &v->e) < 0 ||
	    stack_check_deployed(&f, &v->e) < 0 ||
	    stack_check_same_project(v->cli, &f, &v->e) < 0)
		return verb_fail(v);
	s = bundles_of(v, &f.stack, services, &a);
	if (s.secrets.count == 0)
		return CLI_OK;
	if (release_check(v->cli, &stack_type, &s, &v->e) < 0) {
		fprintf(v->cli->err,
			"The project's files were not uploaded: %s\n",
			v->e.msg);
		return CLI_OK;
	}
	if (send_bundles(v, &f, &s, &body) < 0)
		return verb_fail(v);
	if (v->is_dry)
		return stack_put_diff(v->cli, &v->options, &body) == CLI_FAILED
			       ? CLI_FAILED
			       : CLI_OK;
	return stack_follow(v->cli, &v->options, v->name, &body);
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
	renew_warn_of_uploads(v, services);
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
