/* list.c - swarm volume ls. */
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "net/cli/backup/jobs.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"
#include "net/cli/volume/place.h"

static const struct column columns[] = {
	{ "", "NAME", NULL, COLUMN_EXTRA | COLUMN_SHOWN }, /* for -q */
	{ "Driver", "DRIVER", "driver", 0 },
	{ "Name", "VOLUME NAME", "name", 0 },
	{ "Labels", "LABELS", NULL, COLUMN_EXTRA },
	{ "Mountpoint", "MOUNTPOINT", NULL, COLUMN_EXTRA },
	{ "Scope", "SCOPE", NULL, COLUMN_EXTRA },
	{ "Size", "SIZE", NULL, COLUMN_EXTRA },
	{ "Links", "LINKS", NULL, COLUMN_EXTRA },
	/* In a list of all nodes: */
	{ "Node", "NODE", NULL, 0 },
	{ "", "SIZE", NULL, COLUMN_SHOWN },
	{ "Status", "STATUS", NULL, 0 },
	{ "State", "STATE", NULL, COLUMN_EXTRA },
	{ "Epoch", "EPOCH", NULL, COLUMN_EXTRA },
	{ "Standby", "STANDBY", NULL, COLUMN_IF_USED },
	{ "Backup", "BACKUP", NULL, COLUMN_IF_USED },
	{ "Services", "SERVICES", NULL, COLUMN_EXTRA },
	{ "Former", "FORMER", NULL, COLUMN_EXTRA | COLUMN_BOOL },
	{ "HasStandby", "HAS STANDBY", NULL, COLUMN_EXTRA | COLUMN_BOOL },
	{ "HasBackup", "HAS BACKUP", NULL, COLUMN_EXTRA | COLUMN_BOOL },
	{ "StandbyFailing", "STANDBY FAILING", NULL,
	  COLUMN_EXTRA | COLUMN_BOOL },
	{ "BackupFailing", "BACKUP FAILING", NULL, COLUMN_EXTRA | COLUMN_BOOL },
};
#define LOCAL_COLUMNS 8

static const char *
status_of(struct cli *cli, const json_t *v)
{
	const char *state = tree_str(v, "State"),
		   *users = volume_users(v, &cli->arena);
	struct arena *a = &cli->arena;

	if (tree_get(v, "Point") != NULL)
		return arena_printf(
			a, "%s copy of epoch %lld: restore point %s of %s",
			state, (long long)tree_i64(v, "Epoch"),
			tree_str(v, "Point"), tree_str(v, "Stack"));
	if (tree_get(v, "LeftAt") != NULL)
		return arena_printf(
			a, "%s copy of epoch %lld, left %s", state,
			(long long)tree_i64(v, "Epoch"),
			text_lower(text_ago(cli, tree_time(v, "LeftAt")), a));
	if (str_eq(state, "moving"))
		return arena_printf(a, "moving to %s", tree_str(v, "Move.To"));
	if (str_eq(state, "used"))
		state = arena_printf(a, "used by %s", users);
	else if (*users != '\0')
		state = arena_printf(a, "%s, needed by %s", state, users);
	return str_empty(state) || tree_get(v, "Backup.GoodAt") != NULL ||
			       str_eq(tree_str(v, "Kind"), "plain")
		       ? state
		       : arena_printf(a, "%s; not protected", state);
}

static const char *
standby_state(struct cli *cli, const json_t *s)
{
	const int64_t age_ns = cli->clock_ns(cli) - tree_time(s, "AsOf");
	const bool fails = *tree_str(s, "Err") != '\0';
	struct arena *a = &cli->arena;
	char age[TIME_TEXT_MAX];

	if (tree_bool(s, "Down"))
		return "down";
	if (tree_get(s, "AsOf") == NULL)
		return fails ? "incomplete, failing"
			     : arena_printf(a, "%s copied",
					    text_size(a, tree_i64(s, "Done")));
	duration_format(age_ns > 0 ? age_ns / NS_PER_S * NS_PER_S : 0, age);
	return arena_printf(a, "%s old%s%s", age,
			    tree_bool(s, "Armed") ? ", armed" : "",
			    fails ? ", failing" : "");
}

static const char *
standbys_of(struct cli *cli, const json_t *all)
{
	const char *text = "";

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *s = json_array_get(all, i);

		text = arena_printf(&cli->arena, "%s%s%s (%s)", text,
				    i > 0 ? ", " : "", tree_str(s, "Node"),
				    standby_state(cli, s));
	}
	return text;
}

static bool
has_usable_standby(const json_t *volume)
{
	const json_t *all = tree_get(volume, "Standbys");

	for (size_t i = 0; i < json_array_size(all); i++)
		if (!tree_bool(json_array_get(all, i), "Down") &&
		    tree_get(json_array_get(all, i), "AsOf") != NULL)
			return true;
	return false;
}

static bool
has_failing_standby(const json_t *volume)
{
	const json_t *all = tree_get(volume, "Standbys");

	for (size_t i = 0; i < json_array_size(all); i++)
		if (tree_bool(json_array_get(all, i), "Down") ||
		    *tree_str(json_array_get(all, i), "Err") != '\0')
			return true;
	return false;
}

static bool
has_failing_backup(const json_t *volume)
{
	return tree_bool(volume, "Backup.Known.Damaged") ||
	       tree_i64(volume, "Backup.Failures") > 0;
}

static const char **
add_volume(struct table *t, const json_t *volume)
{
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);

	cell[0] = cell[2] = tree_str(volume, "Name");
	cell[1] = tree_str(volume, "Driver");
	cell[3] = tree_pairs(&t->cli->arena, tree_get(volume, "Labels"));
	cell[4] = tree_str(volume, "Mountpoint");
	cell[5] = tree_str(volume, "Scope");
	cell[6] = cell[7] = "N/A";
	if (tree_get(volume, "UsageData") != NULL) { /* in the disk usage */
		cell[6] = text_bytes(a, tree_i64(volume, "UsageData.Size"));
		cell[7] = arena_printf(
			a, "%lld",
			(long long)tree_i64(volume, "UsageData.RefCount"));
	}
	if (t->column_count == LOCAL_COLUMNS)
		return cell;
	if (tree_get(volume, "Size") != NULL)
		cell[6] = text_size(a, tree_i64(volume, "Size"));
	if (str_eq(tree_str(volume, "Kind"), "folder"))
		cell[1] = "folder";
	cell[8] = tree_str(volume, "Node");
	cell[9] = cell[6];
	cell[10] = status_of(t->cli, volume);
	cell[11] = tree_str(volume, "State");
	cell[13] = standbys_of(t->cli, tree_get(volume, "Standbys"));
	cell[12] =
		arena_printf(a, "%lld", (long long)tree_i64(volume, "Epoch"));
	cell[14] = backup_age(t->cli, tree_get(volume, "Backup"));
	cell[15] = volume_users(volume, a);
	cell[16] = tree_get(volume, "LeftAt") != NULL ? "true" : "false";
	cell[17] = has_usable_standby(volume) ? "true" : "false";
	cell[18] = tree_time(volume, "Backup.GoodAt") != TIME_ZERO ? "true"
								   : "false";
	cell[19] = has_failing_standby(volume) ? "true" : "false";
	cell[20] = has_failing_backup(volume) ? "true" : "false";
	return cell;
}

/* Scripts match the API's terms, so only output for people uses the plain
 * ones. */
static const char *
in_plain_words(const char *text, struct arena *a)
{
	static const struct kv words[] = {
		{ " of epoch", "" }, { ", armed", ", fails over automatically" }
	};

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		for (const char *at; (at = strstr(text, words[i].key)) != NULL;)
			text = arena_printf(a, "%.*s%s%s", (int)(at - text),
					    text, words[i].value,
					    at + strlen(words[i].key));
	return text;
}

static int
cmp_volumes(const void *x, const void *y)
{
	const json_t *a = *(json_t *const *)x, *b = *(json_t *const *)y;

	int r = str_cmp_natural(tree_str(a, "Name"), tree_str(b, "Name"));

	if (r == 0)
		r = (tree_get(a, "LeftAt") != NULL) -
		    (tree_get(b, "LeftAt") != NULL);
	if (r == 0)
		r = str_cmp_natural(tree_str(a, "Node"), tree_str(b, "Node"));
	return r != 0					     ? r
	       : tree_i64(a, "Epoch") > tree_i64(b, "Epoch") ? -1
							     : 1;
}

/* Scripts remove what "-q" or a format prints, and mean this host's volumes.
 * The managers do not know what the filters ask for. */
static bool
wants_all_nodes(const struct parsed *p)
{
	static const char *const fields[] = { ".Node",	 ".Sta",      ".Epoch",
					      ".Backup", ".Services", ".Former",
					      ".Has" };
	const char *format = flag_str(p, "format");
	bool asks = str_empty(format) || flag_bool(p, "all");

	for (size_t i = 0; i < ARRAY_LEN(fields); i++)
		asks |= strstr(format, fields[i]) != NULL;
	return asks && !flag_bool(p, "quiet") &&
	       flag_list(p, "filter")->count == 0;
}

/* The table always has the copies that wait for a user's decision. */
static void
add_others(const struct parsed *p, json_t *answer)
{
	json_t *to = tree_get(answer, "Volumes"),
	       *former = tree_get(answer, "Former");
	bool all = flag_bool(p, "all");

	for (size_t i = 0; i < json_array_size(former); i++) {
		json_t *copy = json_array_get(former, i);

		if (all || (str_empty(flag_str(p, "format")) &&
			    str_eq(tree_str(copy, "State"), "former")))
			(void)json_array_append(to, copy);
	}
	if (all)
		(void)json_array_extend(to, tree_get(answer, "Folders"));
}

static bool
is_manager(struct cli *cli)
{
	json_auto_t *info = NULL;
	struct err ignored;

	return cli_get(cli, "/info", &info, &ignored) == 0 &&
	       tree_bool(info, "Swarm.ControlAvailable");
}

static int
cmd_volume_ls(struct cli *cli, const struct parsed *p)
{
	json_t *answer = NULL, **sorted;
	const char *filters = NULL;
	struct err e = { 0 };
	struct table t;
	size_t count;
	/* Fails on a host that is not a manager. */
	bool all = wants_all_nodes(p) &&
		   cli_get(cli, "/swarm/volumes", &answer, &e) == 0;
	int rc;

	/* This host's volumes must not pass for those of the cluster. */
	if (!all && flag_bool(p, "all") && wants_all_nodes(p) &&
	    is_manager(cli))
		return cli_fail_err(cli, &e);
	rc = cli_filters(cli, flag_list(p, "filter"), &filters, &e);
	if (rc == 0 && !all)
		rc = cli_get(cli,
			     cli_path(cli, "/volumes",
				      &(struct params){ .filters = filters }),
			     &answer, &e);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	add_others(p, answer);
	table_init(&t, cli, columns, all ? ARRAY_LEN(columns) : LOCAL_COLUMNS);
	sorted = tree_sorted(tree_get(answer, "Volumes"), &count, cmp_volumes);
	for (size_t i = 0; i < count; i++) {
		const char **cell = add_volume(&t, sorted[i]);

		if (!all || !cli->out_tty || flag_given(p, "format"))
			continue;
		cell[10] = in_plain_words(cell[10], &cli->arena);
		cell[13] = in_plain_words(cell[13], &cli->arena);
	}
	rc = table_print(&t, flag_str(p, "format"), flag_bool(p, "quiet"));
	table_fini(&t);
	mem_free(sorted);
	json_decref(answer);
	return rc;
}

int
volumes_print(struct cli *cli, const json_t *list, const char *format)
{
	struct table t;
	int rc;

	table_init(&t, cli, columns, LOCAL_COLUMNS);
	for (size_t i = 0; i < json_array_size(list); i++)
		(void)add_volume(&t, json_array_get(list, i));
	rc = table_print(&t, format, false);
	table_fini(&t);
	return rc;
}

static const struct flag ls_flags[] = {
	FLAG("all", 'a', FLAG_BOOL,
	     "Also list the copies left by moves, and the bind mounts that pin "
	     "services to a node"),
	LATER("cluster", 0, FLAG_BOOL),
	FILTER('f', "name, label, driver and dangling; lists only this node's "
		    "volumes"),
	LIST_FORMAT,
	FLAG("quiet", 'q', FLAG_BOOL,
	     "Print only the names of this node's volumes"),
};

const struct command volume_list_commands[] = {
	{ "volume ls", "volume list", "[OPTIONS]",
	  "List volumes; on a manager, those of all nodes",
	  "swarm volume ls --filter dangling=true", FLAG_ARRAY(ls_flags), 0, 0,
	  0, cmd_volume_ls },
	{ 0 },
};
