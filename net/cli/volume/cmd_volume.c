/* cmd_volume.c - swarm volume inspect, create, prune, rm. */
#include <errno.h>
#include <string.h>

#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/model/reason/old.h"
#include "core/model/settings.h"
#include "core/protocol/volume.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/service/text.h"
#include "net/cli/tree.h"
#include "net/cli/volume/place.h"
#include "net/cli/wait.h"

#define ADOPTION_NS NS_PER_S

/* ---- inspect ------------------------------------------------------------- */

static int
refuse_lost(const struct volume_place *v, struct err *e)
{
	const char *host = tree_str(v->row, "Node");

	return err_set(e, -EHOSTDOWN,
		       str_eq(tree_str(v->row, "State"), "away")
			       ? "volume %s is on node %s, which is down: "
				 "start it, or abandon the data with \"swarm "
				 "volume abandon %s --on %s\""
			       : "volume %s is missing on node %s: put it "
				 "back, or abandon the data with \"swarm "
				 "volume abandon %s --on %s\"",
		       v->name, host, v->name, host);
}

/* Docker's field for what a driver knows of a volume is "Status". */
static int
get_volume(struct cli *cli, const char *name, const char *on, struct buf *ret,
	   struct err *e)
{
	static const char *const own[] = { "Name", "Driver", "Scope" };
	struct volume_place v;
	json_t *volume = NULL;
	int r = volume_find(cli, name, on, CHOOSE_LOCAL, &v, e);

	if (r == 0 && volume_is_lost(&v))
		volume = json_object();
	else if (r == 0)
		r = cli_get(cli, volume_path(cli, &v, ""), &volume, e);
	for (size_t i = 0; r == 0 && v.row != NULL && i < ARRAY_LEN(own); i++) {
		(void)json_object_set(volume, own[i], tree_get(v.row, own[i]));
		(void)json_object_del(v.row, own[i]);
	}
	if (r == 0 && v.row != NULL)
		(void)json_object_set(volume, "Status", v.row);
	if (r == 0)
		buf_puts(ret, cluster_dump(volume, &cli->arena));
	json_decref(v.row);
	return r;
}

/* ref is the node, or nothing; a slash; and the name. */
static int
get_by_ref(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	size_t len = strcspn(ref, "/");

	return get_volume(cli, ref + len + 1,
			  arena_strndup(&cli->arena, ref, len), ret, e);
}

static int
cmd_volume_inspect(struct cli *cli, const struct parsed *p)
{
	struct strings refs = { 0 };

	for (uint32_t i = 0; i < p->args.count; i++)
		*array_push(&refs, &cli->arena) = arena_printf(
			&cli->arena, "%s/%s", flag_str(p, "on"), p->args.v[i]);
	return inspect_print(cli, &refs, flag_str(p, "format"), NULL,
			     get_by_ref);
}

/* ---- create -------------------------------------------------------------- */

/* The answer for an existing volume is the same as for a new one. */
static bool
check_options(struct cli *cli, const json_t *volume, const json_t *wanted)
{
	if (json_object_size(wanted) == 0 ||
	    json_equal(tree_get(volume, "Options"), wanted))
		return true;
	(void)cli_fail(cli,
		       "volume %s already exists with different options, which "
		       "cannot be changed: choose another name",
		       tree_str(volume, "Name"));
	return false;
}

/* Returns false if the volume did not get a label that is one of our settings.
 */
static bool
check_labels(struct cli *cli, const json_t *volume,
	     const struct strings *wanted)
{
	struct arena *a = &cli->arena;
	const char *subject =
		arena_printf(a, "volume %s", tree_str(volume, "Name"));
	struct strings warnings = { 0 };
	bool has_all = true;

	for (uint32_t i = 0; i < wanted->count; i++) {
		const char *pair = wanted->v[i];
		const size_t len = strcspn(pair, "=");
		struct kv label = { arena_strndup(a, pair, len),
				    pair + len + (pair[len] == '=') };
		const json_t *has =
			json_object_get(tree_get(volume, "Labels"), label.key);

		settings_warn(OF_VOLUME, &(struct kvs){ &label, 1 }, subject, a,
			      &warnings);
		if (settings_find(OF_VOLUME, label.key) == NULL ||
		    str_eq(json_string_value(has), label.value))
			continue;
		has_all = false;
		(void)cli_fail(
			cli,
			"%s already exists, so the label %s was not added: set "
			"it where a service mounts the volume",
			subject, pair);
	}
	for (uint32_t i = 0; i < warnings.count; i++)
		fprintf(cli->err, "WARNING: %s\n", cli_clean(a, warnings.v[i]));
	return has_all;
}

struct adoption {
	struct wait wait;
	const char *path;
};

/* The next command may ask the managers, which learn of the volume a moment
 * later. A worker cannot ask them. */
static int
poll_adoption(struct wait *w, struct err *e)
{
	const char *path = container_of(w, struct adoption, wait)->path;
	json_auto_t *all = NULL;

	if (cli_get(w->cli, path, &all, e) < 0)
		return WAIT_FAILED;
	return json_array_size(tree_get(all, "Volumes")) > 0 ? 0 : WAIT_RUNNING;
}

static int
cmd_volume_create(struct cli *cli, const struct parsed *p)
{
	struct arena *a = &cli->arena;
	json_t *options = tree_of_pairs(flag_list(p, "opt"), a);
	json_t *body = json_object(), *volume = NULL;
	struct adoption w = { .wait = { cli, poll_adoption,
					.timeout_ns = ADOPTION_NS } };
	struct buf answer = { 0 };
	struct err e = { 0 };
	bool is_as_wanted = false;
	int rc;

	if (p->args.count > 0)
		tree_set(body, "Name", json_string(p->args.v[0]));
	tree_set(body, "Driver", json_string(flag_str(p, "driver")));
	tree_set(body, "DriverOpts", json_incref(options));
	tree_set(body, "Labels", tree_of_pairs(flag_list(p, "label"), a));
	rc = cli_ask(cli, "POST", "/volumes/create", cluster_dump(body, a),
		     &answer, &e);
	if (rc == 0) {
		volume = json_loadb(buf_cstr(&answer), answer.len, 0, NULL);
		is_as_wanted = check_options(cli, volume, options);
		is_as_wanted &=
			check_labels(cli, volume, flag_list(p, "label"));
		fprintf(cli->out, "%s\n",
			cli_clean(a, tree_str(volume, "Name")));
		w.path = cli_path(
			cli, "/swarm/volumes",
			&(struct params){ .name = tree_str(volume, "Name") });
		(void)wait_until(&w.wait, &e); /* the volume exists anyway */
	}
	json_decref(volume);
	json_decref(options);
	buf_fini(&answer);
	if (rc < 0)
		return cli_fail_err(cli, &e);
	return is_as_wanted ? CLI_OK : CLI_FAILED;
}

/* ---- prune, rm ----------------------------------------------------------- */

static void
put_kept(struct cli *cli, const char *name)
{
	name = cli_clean(&cli->arena, str_or(name, ""));
	fprintf(cli->err,
		"A volume with a standby or backups is kept for a day: \"swarm "
		"volume undelete %s\" restores it, and \"swarm volume rm "
		"--deleted %s\" frees its space\n",
		name, name);
}

static void
put_pruned(struct cli *cli, struct buf *body)
{
	json_t *report = json_loadb(buf_cstr(body), body->len, 0, NULL);
	const json_t *list = tree_get(report, "VolumesDeleted");
	const json_t *kept = tree_get(report, "VolumesKept");
	int64_t bytes = tree_i64(report, "SpaceReclaimed");

	if (json_array_size(list) > 0)
		fputs("Deleted Volumes:\n", cli->out);
	for (size_t i = 0; i < json_array_size(list); i++) {
		cli_put(cli->out,
			str_or(json_string_value(json_array_get(list, i)), ""));
		fputc('\n', cli->out);
	}
	if (json_array_size(list) > 0)
		fputc('\n', cli->out);
	fprintf(cli->out, "Total reclaimed space: %s\n",
		text_bytes(&cli->arena, bytes));
	for (size_t i = 0; i < json_array_size(kept); i++)
		put_kept(cli, json_string_value(json_array_get(kept, i)));
	json_decref(report);
}

static int
cmd_volume_prune(struct cli *cli, const struct parsed *p)
{
	bool all = flag_bool(p, "all");
	const struct strings *rows = flag_list(p, "filter");
	struct strings with = { 0 };
	const char *filters = NULL;
	struct buf body = { 0 };
	struct err e = { 0 };
	int rc;

	with.v = arena_array(&cli->arena, rows->count + 1u, sizeof(*with.v));
	for (uint32_t i = 0; i < rows->count; i++)
		with.v[with.count++] = rows->v[i];
	if (all)
		with.v[with.count++] = "all=true";
	rc = cli_filters(cli, &with, &filters, &e);
	if (rc == 0 && !flag_bool(p, "force") &&
	    !cli_confirm(
		    cli,
		    all ? "All volumes of this node that no container or "
			  "service uses will be deleted, with their data. "
			  "Project directories are kept."
			: "This node's anonymous volumes that no container "
			  "uses will be deleted, with their data."))
		return CLI_OK; /* declining is not an error, as in Docker */
	if (rc == 0)
		rc = cli_ask(cli, "POST",
			     cli_path(cli, "/volumes/prune",
				      &(struct params){
					      .filters = filters,
					      .purge = flag_bool(p, "purge") }),
			     NULL, &body, &e);
	if (rc == 0)
		put_pruned(cli, &body);
	buf_fini(&body);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &e);
}

static int
remove_former(struct cli *cli, const struct parsed *p, const char *name,
	      struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	int r = cli_ask(cli, "POST",
			cli_path(cli, "/swarm/volumes/discard",
				 &(struct params){
					 .name = name,
					 .on = flag_str(p, "on"),
					 .epoch = flag_opt_u64(p, "epoch"),
					 .deleted = flag_bool(p, "deleted"),
				 }),
			NULL, &body, e);
	json_t *answer = json_loadb(buf_cstr(&body), body.len, 0, NULL);

	if (r == 0 && *tree_str(answer, "Message") != '\0')
		fprintf(cli->err, "%s\n",
			cli_clean(&cli->arena, tree_str(answer, "Message")));
	json_decref(answer);
	return r == -ENOENT && flag_bool(p, "force") ? 0 : r;
}

/* A task that has ended keeps its container, and with that its volumes. */
static int
advise_on_users(struct cli *cli, const struct volume_place *v, int code,
		struct err *e)
{
	const char *had = arena_strdup(&cli->arena, e->msg);
	const char *first = old_after(had, PHRASE_VOLUME_IN_USE);

	return err_set(e, code,
		       "%s\nIf no service needs that container any more: swarm "
		       "rm %.*s%s",
		       had, (int)strcspn(first, ",]"), first,
		       v->node_id != NULL ? ", on the volume's host" : "");
}

static int
remove_at(struct cli *cli, const struct parsed *p, const struct volume_place *v,
	  struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	const char *path = cli_path(cli, volume_path(cli, v, ""),
				    &(struct params){
					    .purge = flag_bool(p, "purge"),
					    .report = !flag_bool(p, "purge"),
					    .force = flag_bool(p, "force"),
				    });
	int r = cli_ask(cli, "DELETE", path, NULL, &body, e);

	if (r == 0 && body.len > 0)
		put_kept(cli, v->name);
	if (r < 0 && old_says(e->msg, PHRASE_VOLUME_IN_USE))
		return advise_on_users(cli, v, r, e);
	return r;
}

/* Each node's volume of that name is a volume of its own, with its own data. */
static void
put_namesakes(struct cli *cli, const char *name)
{
	json_auto_t *answer = NULL, *info = NULL;
	struct name_list hosts = { 0 };
	struct arena *a = &cli->arena;
	struct err ignored;
	const json_t *rows;

	if (cli_get(cli,
		    cli_path(cli, "/swarm/volumes",
			     &(struct params){ .name = name }),
		    &answer, &ignored) < 0 ||
	    cli_get(cli, "/info", &info, &ignored) < 0)
		return;
	rows = tree_get(answer, "Volumes");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);

		if (str_eq(tree_str(row, "Name"), name) &&
		    !str_eq(tree_str(row, "NodeID"),
			    tree_str(info, "Swarm.NodeID")))
			name_list_add(&hosts, a, tree_str(row, "Node"));
	}
	if (hosts.count > 0)
		cli_put(cli->err,
			arena_printf(a,
				     "The volume %s still exists on %s: to "
				     "remove it there, pass --on NODE.\n",
				     name, name_list_text(&hosts, a)));
}

/* This node's volume can be removed without the managers. Scripts use --force
 * to clean up whatever this node may have, so it reaches others only by --on.
 */
static int
remove_live(struct cli *cli, const struct parsed *p, const char *name,
	    struct err *e)
{
	struct volume_place v = { .name = name };
	int r = flag_given(p, "on") ? -ENOENT : remove_at(cli, p, &v, e);
	struct err first = *e;

	if (r == 0 && !flag_bool(p, "force"))
		put_namesakes(cli, name);
	if (r != -ENOENT)
		return r;
	r = volume_find(cli, name, flag_str(p, "on"), CHOOSE_LOCAL, &v, e);
	if (r == 0 && volume_is_lost(&v))
		r = refuse_lost(&v, e);
	else if (r == 0 && (v.node_id != NULL || flag_given(p, "on")))
		r = remove_at(cli, p, &v, e);
	else if (r == 0)
		r = err_set(e, -ENOENT, "%s", first.msg);
	json_decref(v.row);
	return r;
}

static int
cmd_volume_rm(struct cli *cli, const struct parsed *p)
{
	bool former = flag_bool(p, "former") || flag_bool(p, "deleted") ||
		      flag_given(p, "epoch");
	owned(buf_fini) struct buf errors = { 0 };

	for (uint32_t i = 0; i < p->args.count; i++) {
		const char *name = p->args.v[i];
		struct err e = { 0 };

		if ((former ? remove_former : remove_live)(cli, p, name, &e) ==
		    0)
			fprintf(cli->out, "%s\n", cli_clean(&cli->arena, name));
		else
			buf_printf(&errors, "%s%s", errors.len ? "\n" : "",
				   e.msg);
	}
	return errors.len > 0 ? cli_fail(cli, "%s", buf_cstr(&errors)) : CLI_OK;
}

#define PURGE                                                                  \
	FLAG("purge", 0, FLAG_BOOL,                                            \
	     "Free the space now, even if a volume has a standby or backups")

static const struct flag create_flags[] = {
	LATER("availability", 0, FLAG_STRING),
	PRESET("driver", 'd', FLAG_STRING, "local",
	       "Volume driver; only the default is supported. For a file "
	       "server, see --opt"),
	LATER("group", 0, FLAG_STRING),
	TYPED("label", 0, FLAG_LIST, NULL, "Set the label KEY=VALUE",
	      label_check),
	LATER("limit-bytes", 0, FLAG_STRING),
	TYPED("opt", 'o', FLAG_LIST, "map",
	      "What to mount: type=, device= and o=, as for mount(8) (default "
	      "a directory of this node)",
	      pair_check),
	LATER("required-bytes", 0, FLAG_STRING),
	LATER("scope", 0, FLAG_STRING),
	LATER("secret", 0, FLAG_LIST),
	LATER("sharing", 0, FLAG_STRING),
	LATER("topology-preferred", 0, FLAG_LIST),
	LATER("topology-required", 0, FLAG_LIST),
	LATER("type", 0, FLAG_STRING),
};

static const struct flag prune_flags[] = {
	FLAG("all", 'a', FLAG_BOOL,
	     "Also remove named volumes, unless a service needs them"),
	FILTER(0, "label and label!"),
	DO_NOT_ASK,
	PURGE,
};

static const struct flag rm_flags[] = {
	FLAG("deleted", 0, FLAG_BOOL,
	     "Permanently delete the copy that was kept when the volume was "
	     "removed"),
	EPOCH,
	FLAG("force", 'f', FLAG_BOOL,
	     "Ignore volumes that do not exist; volumes on other nodes then "
	     "require --on"),
	FLAG("former", 0, FLAG_BOOL,
	     "Delete a previous primary copy, not the one in use"),
	ON_WHICH,
	PURGE,
};

const struct command volume_commands[] = {
	GROUP("volume", "Manage volumes", "swarm volume ls"),
	{ "volume create", NULL, "[OPTIONS] [VOLUME]",
	  "Create a volume on this node",
	  "swarm volume create -o type=nfs -o device=:/srv -o o=addr=10.0.0.9 "
	  "files",
	  FLAG_ARRAY(create_flags), 0, 1, 0, cmd_volume_create },
	{ "volume inspect", NULL, "[OPTIONS] VOLUME [VOLUME...]",
	  "Print the node, path and options of volumes",
	  "swarm volume inspect --format '{{.Mountpoint}}' data",
	  FLAGS(INSPECT_FORMAT, ON_WHICH), 1, ARGS_MANY, 0,
	  cmd_volume_inspect },
	{ "volume prune", NULL, "[OPTIONS]",
	  "Delete this node's anonymous volumes that no container uses",
	  "swarm volume prune --filter 'label!=keep'", FLAG_ARRAY(prune_flags),
	  0, 0, 0, cmd_volume_prune },
	{ "volume rm", "volume remove", "[OPTIONS] VOLUME [VOLUME...]",
	  "Delete volumes with their data, unless in use",
	  "swarm volume rm data", FLAG_ARRAY(rm_flags), 1, ARGS_MANY, 0,
	  cmd_volume_rm },
	{ 0 },
};
