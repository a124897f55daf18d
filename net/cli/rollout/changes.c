/* changes.c - shows what an upgrade changes for the cluster, and asks. */
#include "core/rollout/changes.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/backup_policy.h"
#include "core/model/cert.h"
#include "core/model/receiver.h"
#include "core/model/volumes.h"
#include "net/cli/rollout/rollout.h"
#include "net/cli/tree.h"
#include "core/model/team/user.h"

static int
read_objects(struct cli *cli, const json_t *array, const struct type *t,
	     struct object_span *ret, struct err *e)
{
	const size_t count = json_array_size(array);
	const void **v = arena_array(&cli->arena, count + 1, sizeof(*v));

	for (size_t i = 0; i < count; i++) {
		char *text = json_dumps(json_array_get(array, i), 0);
		void *o = arena_alloc(&cli->arena, t->size);
		const int r = model_json_read(t, str_or(text, ""),
					      strlen(str_or(text, "")),
					      &cli->arena, o, e);

		free(text);
		if (r < 0)
			return r;
		v[i] = o;
	}
	*ret = (struct object_span){ v, count };
	return 0;
}

static int
get_objects(struct cli *cli, const char *path, const struct type *t,
	    struct object_span *to, struct err *e)
{
	json_auto_t *all = NULL;

	return cli_get(cli, path, &all, e) ?: read_objects(cli, all, t, to, e);
}

/* Only its home knows the labels of "volume create", and that may be down. */
static json_t *
volume_of(struct cli *cli, const json_t *row)
{
	const char *name = tree_str(row, "Name");
	json_auto_t *own = NULL;
	struct err ignored;

	(void)cli_get(cli,
		      arena_printf(&cli->arena, "/swarm/volumes/%s?node=%s",
				   cli_escape(cli, name),
				   cli_escape(cli, tree_str(row, "NodeID"))),
		      &own, &ignored);
	return json_pack("{sssssO?}", "Name", name, "Node",
			 tree_str(row, "Node"), "Labels",
			 tree_get(own, "Labels"));
}

static void
add_name(struct cli *cli, struct strings *to, const char *name)
{
	*array_push(to, &cli->arena) =
		arena_strdup(&cli->arena, str_or(name, ""));
}

/* volume has the labels, and may be NULL. */
static void
note_state(struct cli *cli, const json_t *row, const json_t *volume,
	   struct holdings *h)
{
	const json_t *users = tree_get(row, "Services");
	const json_t *label =
		json_object_get(tree_get(volume, "Labels"), LABEL_BACKUP);

	if (str_eq(tree_str(row, "State"), "wrong-copy"))
		add_name(cli, &h->wrong_copies, tree_str(row, "Name"));
	if (tree_time(row, "Backup.GoodAt") != TIME_ZERO ||
	    str_eq(json_string_value(label), "off"))
		return;
	for (size_t i = 0; i < json_array_size(users); i++)
		add_name(cli, &h->unsaved_users,
			 json_string_value(json_array_get(users, i)));
}

static int
get_drills(struct cli *cli, struct holdings *h, struct err *e)
{
	json_auto_t *all = NULL;
	const int r = cli_get(cli, "/drills", &all, e);

	for (size_t i = 0; i < json_array_size(all); i++)
		if (tree_time(json_array_get(all, i), "ScheduledAt") !=
		    TIME_ZERO)
			add_name(cli, &h->drilled_stacks,
				 tree_str(json_array_get(all, i), "Stack"));
	return r;
}

static int
get_data(struct cli *cli, struct holdings *h, struct err *e)
{
	json_auto_t *all = NULL, *target = NULL, *volumes = json_array();
	int r = cli_get(cli, "/backups/target", &target, e);
	const json_t *rows;

	if (r == 0 || r == -ENOENT)
		r = cli_get(cli, "/swarm/volumes", &all, e);
	if (r < 0)
		return r;
	h->target = arena_strdup(&cli->arena,
				 tree_str(target, "Target.Repository"));
	rows = tree_get(all, "Volumes");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		json_t *volume = volume_of(cli, json_array_get(rows, i));

		note_state(cli, json_array_get(rows, i), volume, h);
		(void)json_array_append_new(volumes, volume);
	}
	rows = tree_get(all, "Folders");
	for (size_t i = 0; i < json_array_size(rows); i++)
		note_state(cli, json_array_get(rows, i), NULL, h);
	return read_objects(cli, volumes, &volume_object_type, &h->volumes, e);
}

static int
get_settings(struct cli *cli, struct holdings *h, struct err *e)
{
	struct cluster *c = arena_alloc(&cli->arena, sizeof(*c));
	owned(buf_fini) struct buf text = { .secret = true };

	h->settings = &c->spec.labels;
	return cli_ask(cli, "GET", "/swarm", NULL, &text, e)
		       ?: model_json_read(&cluster_type, text.p, text.len,
					  &cli->arena, c, e);
}

static int
find(struct cli *cli, bool is_ahead, struct changed_list *ret, struct err *e)
{
	struct holdings h = { 0 };
	enum swarm_release from;
	int r = get_objects(cli, "/nodes", &node_type, &h.nodes, e);

	if (r < 0)
		return r;
	from = is_ahead ? changes_running(h.nodes)
			: changes_unaccepted(h.nodes);
	if (!changes_exist(from))
		return 0;
	r = get_settings(cli, &h, e) ?: get_data(cli, &h, e);
	if (r == 0 && from >= RELEASE_0_4)
		r = get_drills(cli, &h, e)
			    ?: get_objects(cli, "/users", &team_user_type,
					   &h.users, e);
	r = r ?: get_objects(cli, "/services", &service_type, &h.services, e);
	r = r ?: get_objects(cli, "/certs", &site_cert_type, &h.certs, e);
	r = r
		    ?: get_objects(cli, "/receivers", &receiver_type,
				   &h.receivers, e);
	r = r
		    ?: get_objects(cli, "/registries", &registry_login_type,
				   &h.registries, e);
	if (r == 0)
		*ret = changes_since(from, &h, &cli->arena);
	return r;
}

static void
put(struct cli *cli, const struct changed *c)
{
	fprintf(cli->out, "\n- %s\n  Concerns: ", c->what);
	for (uint32_t i = 0; i < c->objects.count; i++)
		fprintf(cli->out, "%s%s", i > 0 ? ", " : "",
			cli_clean(&cli->arena, c->objects.v[i]));
	fprintf(cli->out, "\n  Remedy:   %s\n", c->remedy);
}

int
rollout_show_changes(struct cli *cli, bool is_ahead, bool *ret_any)
{
	struct changed_list all = { 0 };
	struct err e;

	if (find(cli, is_ahead, &all, &e) < 0)
		return cli_fail(cli, "cannot tell what the upgrade changes: %s",
				e.msg);
	*ret_any = all.count > 0;
	if (all.count == 0)
		return CLI_OK;
	fputs("The new version changes the following for your cluster:\n",
	      cli->out);
	for (uint32_t i = 0; i < all.count; i++)
		put(cli, &all.v[i]);
	fputs("\n", cli->out);
	(void)fflush(cli->out);
	return CLI_OK;
}

int
rollout_ask(struct cli *cli, const struct parsed *p)
{
	if (flag_bool(p, "accept-changes"))
		return CLI_OK;
	if (!cli->in_tty)
		return cli_fail(
			cli,
			"nothing was done, because you need to confirm these "
			"changes: review them, then add --accept-changes");
	return cli_confirm(cli, "Continuing accepts these changes.")
		       ? CLI_OK
		       : cli_fail(cli, "Nothing was changed.");
}
