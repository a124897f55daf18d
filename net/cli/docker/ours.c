/* ours.c - the cluster's copies of the data; see docker_impl.h. */
#include <errno.h>

#include "core/base/str.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/tree.h"

/* The row on the pair's node is preferred. */
int
ours_find(struct migration *m, const struct pair *x, const char *list,
	  json_t **ret, struct err *e)
{
	json_auto_t *answer = NULL;
	const int r = cli_get(m->cli,
			      cli_path(m->cli, "/swarm/volumes",
				       &(struct params){ .name = x->ours }),
			      &answer, e);
	const json_t *rows =
		tree_get(answer, str_or(list, x->ours[0] == '/' ? "Folders"
								: "Volumes"));
	json_t *found = NULL;

	for (size_t i = 0; i < json_array_size(rows); i++) {
		json_t *row = json_array_get(rows, i);
		const bool is_there =
			str_eq(tree_str(row, "NodeID"), x->node_id);

		if (str_eq(tree_str(row, "Name"), x->ours) &&
		    (is_there || (found == NULL && x->ours[0] != '/')))
			found = row;
	}
	*ret = json_incref(found);
	return r;
}

int
ours_has_run(struct migration *m, const struct record *r, bool *ret,
	     struct err *e)
{
	int code = 0;

	*ret = r->phase == PHASE_MOVED;
	for (uint32_t i = 0;
	     code == 0 && r->phase == PHASE_COPYING && i < r->pairs.count;
	     i++) {
		json_auto_t *row = NULL;

		if (!r->pairs.v[i].is_same)
			code = ours_find(m, &r->pairs.v[i], NULL, &row, e);
		*ret |= tree_get(row, "ClaimedAt") != NULL;
	}
	return code;
}

int
ours_change(struct migration *m, const struct pair *x, const char *verb,
	    struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };

	return cli_ask(
		m->cli, "POST",
		cli_path(m->cli, arena_printf(m->a, "/swarm/volumes/%s", verb),
			 &(struct params){ .name = x->ours, .on = x->node_id }),
		NULL, &body, e);
}

static int
rename_folder(struct migration *m, const struct pair *x, struct err *e)
{
	struct migration_message order = { MIGRATION_RETIRE,
					   .text = ".given-back" };
	owned(link_close) struct link l = { 0 };

	return link_node(m, x, LINK_READS, &l, e) ?: link_ask(m, &l, &order, e);
}

static void
warn(struct migration *m, const struct pair *x, const struct err *e)
{
	fprintf(m->cli->err,
		"%s on %s stays, and will be out of date: remove it before "
		"the next deployment (%s)\n",
		pair_word(x->ours, m->a),
		cli_clean(m->a, survey_node_name(m, x->node_id)),
		cli_clean(m->a, e->msg));
}

/* Another stack would continue without its data if that were set aside. */
static void
report_shared(struct migration *m, const struct pair *x, const json_t *row)
{
	if (x->is_same && !str_eq(tree_str(row, "Kind"), "plain"))
		return; /* a mount has the same files on both sides */
	fprintf(m->cli->err,
		"%s is shared with another stack and stays in use, so %s\n",
		pair_word(x->ours, m->a),
		x->is_same ? "Docker only has an older copy of its files"
			   : "Docker's copy will differ from it");
}

void
ours_set_aside(struct migration *m, const struct record *r)
{
	for (uint32_t i = 0; i < r->pairs.count; i++) {
		const struct pair *x = &r->pairs.v[i];
		json_auto_t *row = NULL;
		struct err e;
		int code;

		if (!x->writes || (x->is_same && x->ours[0] == '/'))
			continue;
		code = ours_find(m, x, NULL, &row, &e);
		if (x->is_same || tree_get(row, "Services") != NULL) {
			report_shared(m, x, row);
			continue;
		}
		if (code == 0) {
			code = ours_change(m, x, "abandon", &e);
			if (x->ours[0] == '/')
				code = rename_folder(m, x, &e);
		}
		if (code < 0 && code != -ENOENT)
			warn(m, x, &e);
	}
}

void
ours_delete(struct migration *m, const struct record *r)
{
	for (uint32_t i = 0; i < r->pairs.count; i++) {
		const struct pair *x = &r->pairs.v[i];
		owned(buf_fini) struct buf body = { 0 };
		const char *path = arena_printf(m->a, "/swarm/volumes/%s",
						cli_escape(m->cli, x->ours));
		struct err e;
		int code = 0;

		if (x->ours[0] != '/' && !x->is_same)
			code = cli_ask(m->cli, "DELETE",
				       cli_path(m->cli, path,
						&(struct params){
							.node = x->node_id }),
				       NULL, &body, &e);
		if (code < 0 && code != -ENOENT)
			warn(m, x, &e);
	}
}

int
ours_remove_stack(struct migration *m, struct err *e)
{
	return cli_run_into(
		       m->cli,
		       WORDS("stack", "rm", "--detach=false", "--", m->stack),
		       m->cli->err) == CLI_OK
		       ? 0
		       : err_set(e, -EBUSY,
				 "the tasks of %s may still be running",
				 m->stack);
}
