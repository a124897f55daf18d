/* cmd_backup.c - swarm backup key, create, verify and show. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "core/api/state_backup.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/naming.h"
#include "core/model/token.h"
#include "core/model/volumes.h"
#include "exec/os/fs.h"
#include "exec/os/random.h"
#include "net/cli/backup/jobs.h"
#include "net/cli/cluster/backup.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/format.h"
#include "net/cli/output.h"
#include "net/cli/rows.h"
#include "net/cli/text_file.h"
#include "net/cli/tree.h"
#include "net/tls/backup_file.h"

#define KEY_ADVICE                                                             \
	"Keep this key outside the cluster: no backup can be read without "    \
	"it.\n"

/* ---- the key ------------------------------------------------------------- */

/* The key is "" if the cluster has none. */
static int
get_key(struct cli *cli, const char **ret, struct err *e)
{
	json_t *answer = NULL;
	int r = cli_get(cli, "/backups/key", &answer, e);

	if (r == 0)
		*ret = arena_strdup(&cli->arena, tree_str(answer, "Key"));
	json_decref(answer);
	return r;
}

int
backup_offer_key(struct cli *cli, const struct backup_key *key, struct err *e)
{
	owned(buf_fini) struct buf body = { .secret = true }, answer = { 0 };

	model_json_write(&backup_key_type, key, &body);
	return cli_ask(cli, "POST", "/backups/key", buf_cstr(&body), &answer,
		       e);
}

static int
offer_key(struct cli *cli, struct backup_key offer, struct err *e)
{
	uint8_t key[UNLOCK_KEY_BYTES];
	char text[UNLOCK_KEY_LEN + 1];

	random_fill(key, sizeof(key));
	recovery_key_write(key, text);
	offer.key = text;
	return backup_offer_key(cli, &offer, e);
}

int
backup_need_key(struct cli *cli, struct err *e)
{
	const char *key = "";
	int r = get_key(cli, &key, e);

	if (r < 0 || *key != '\0')
		return r;
	r = offer_key(cli, (struct backup_key){ 0 }, e);
	if (r == 0)
		r = get_key(cli, &key, e);
	if (r == 0)
		fprintf(cli->out, "Recovery key: %s\n" KEY_ADVICE,
			cli_clean(&cli->arena, key));
	return r;
}

static int
cmd_backup_key(struct cli *cli, const struct parsed *p)
{
	struct err e = { 0 };
	const char *key = "";

	if (offer_key(cli,
		      (struct backup_key){ .replace = flag_bool(p, "rotate") },
		      &e) != 0 ||
	    get_key(cli, &key, &e) != 0)
		return cli_fail_err(cli, &e);
	fprintf(cli->out, "%s\n", cli_clean(&cli->arena, key));
	if (cli_flush(cli, &e) < 0)
		return cli_fail_err(cli, &e);
	if (!flag_bool(p, "quiet"))
		fprintf(cli->err, KEY_ADVICE "%s",
			flag_bool(p, "rotate")
				? "Earlier backups still need the old key.\n"
				: "");
	return CLI_OK;
}

/* The file may have other text around the key. */
static int
read_key(struct cli *cli, const char *path, const char **ret, struct err *e)
{
	bool is_stdin = str_eq(path, "-");
	char *text;
	int r;

	if (str_starts(path, RECOVERY_KEY_PREFIX))
		return err_set(e, -EINVAL,
			       "the key is confidential, so it cannot be "
			       "passed as an argument: put it in a file, or "
			       "pipe it to --key-file -");
	r = text_file_read(is_stdin ? "STDIN" : path,
			   is_stdin ? cli->in_fd : -1, TOKEN_TEXT_MAX,
			   &cli->arena, &text, e);
	if (r < 0)
		return err_wrap(e, r, "--key-file");
	text = strstr(text, RECOVERY_KEY_PREFIX);
	if (text == NULL)
		return err_set(e, -EINVAL,
			       "--key-file %s does not contain a recovery key, "
			       "which begins with " RECOVERY_KEY_PREFIX,
			       path);
	text[strnlen(text, UNLOCK_KEY_LEN)] = '\0';
	*ret = text;
	return 0;
}

int
backup_find_key(struct cli *cli, const struct parsed *p,
		uint8_t ret[UNLOCK_KEY_BYTES], struct err *e)
{
	const char *text = "";
	int r = 0;

	if (flag_given(p, "key-file"))
		r = read_key(cli, flag_str(p, "key-file"), &text, e);
	else if (get_key(cli, &text, e) != 0 || str_empty(text))
		r = err_set(e, -EINVAL,
			    "the recovery key is required: pass it with "
			    "--key-file");
	return r < 0 ? r : recovery_key_read(text, ret, e);
}

/* ---- files --------------------------------------------------------------- */

int
backup_read(struct cli *cli, const struct parsed *p, const char *path,
	    struct buf *ret, struct err *e)
{
	bool is_stdin = str_eq(path, "-");
	own_fd int fd = is_stdin ? -1 : open(path, O_RDONLY | O_CLOEXEC);
	uint8_t key[UNLOCK_KEY_BYTES];
	int r;

	if (!is_stdin && fd < 0)
		return err_set(e, -errno, "open %s: %s", path, strerror(errno));
	if (is_stdin && str_eq(flag_str(p, "key-file"), "-"))
		return err_set(e, -EINVAL,
			       "the backup and the key cannot both come from "
			       "standard input");
	r = backup_find_key(cli, p, key, e);
	if (r < 0)
		return r;
	ret->secret = true;
	r = fs_read_fd(is_stdin ? cli->in_fd : fd,
		       BACKUP_BYTES_MAX + BACKUP_FILE_OVERHEAD, ret, e);
	if (r == 0)
		r = backup_file_open(key, ret, e);
	return r < 0 ? err_wrap(e, r, "%s", is_stdin ? "STDIN" : path) : 0;
}

static int
write_file(struct cli *cli, const struct parsed *p, const char *path)
{
	struct output o = { .cli = cli,
			    .path = str_eq(path, "-") ? "" : path,
			    .fd = -1 };
	owned(buf_fini) struct buf answer = { 0 };
	struct backup_data file = { 0 };
	int r = output_open(&o);

	if (r == 0)
		r = cli_ask(cli, "POST", "/backups/create", NULL, &answer,
			    &o.e);
	if (r == 0)
		r = model_json_read(&backup_data_type, answer.p, answer.len,
				    &cli->arena, &file, &o.e);
	if (r == 0 && !output_write(&o, file.data.p, file.data.len))
		r = o.rc;
	if (output_close_synced(&o, r) != 0)
		return cli_fail_err(cli, &o.e);
	if (!flag_bool(p, "quiet"))
		fprintf(cli->err,
			"Wrote the cluster's state (%s). The contents of "
			"volumes and images are not included.\n",
			text_size(&cli->arena, (int64_t)file.data.len));
	return CLI_OK;
}

static int
cmd_backup_create(struct cli *cli, const struct parsed *p)
{
	const bool repairs = flag_bool(p, "repair"), all = flag_bool(p, "all");

	if (flag_given(p, "output") && (repairs || all))
		return cli_fail(
			cli,
			"--%s only applies to the backup target: omit --output",
			all ? "all" : "repair");
	if (flag_given(p, "output"))
		return write_file(cli, p, flag_str(p, "output"));
	/* A leader of the previous release has to be asked for the volumes. */
	return backup_do(cli, p,
			 &(struct backup_request){ BACKUP_SAVE,
						   .options.repairs = repairs,
						   .all = all || !repairs });
}

static int
read_either(struct cli *cli, const struct parsed *p, struct buf *ret,
	    struct err *e)
{
	uint8_t key[UNLOCK_KEY_BYTES];
	int r;

	if (p->args.count > 0 && flag_given(p, "at"))
		return err_set(e, -EINVAL,
			       "--at selects a backup in the backup target: "
			       "use either --at or a file");
	if (p->args.count > 0)
		return backup_read(cli, p, p->args.v[0], ret, e);
	r = backup_fetch(cli, p, ret, e);
	if (r == 0)
		r = backup_find_key(cli, p, key, e);
	return r < 0 ? r : backup_file_open(key, ret, e);
}

static int
load(struct cli *cli, const struct parsed *p, struct backup *ret, struct err *e)
{
	owned(buf_fini) struct buf content = { .secret = true };
	int r = read_either(cli, p, &content, e);

	return r < 0 ? r : backup_unpack(&content, random_u64(), ret, e);
}

static int
cmd_backup_verify(struct cli *cli, const struct parsed *p)
{
	owned(backup_fini) struct backup b = { 0 };
	char when[TIME_TEXT_MAX];
	struct err e = { 0 };

	if (load(cli, p, &b, &e) < 0)
		return cli_fail_err(cli, &e);
	time_format(b.head.created_at / NS_PER_S * NS_PER_S, when);
	cli_put(cli->out, arena_printf(&cli->arena,
				       "The backup is intact: cluster %s at "
				       "%s, created by swarm %s.\n",
				       state_cluster(b.state)->head.id, when,
				       str_or(b.head.version, "")));
	return CLI_OK;
}

/* ---- show ---------------------------------------------------------------- */

enum { ID, TYPE, NAME, DETAIL, ORDER };

static const struct column columns[] = {
	[ID] = { "ID", "ID", NULL, COLUMN_EXTRA },
	[TYPE] = { "Type", "TYPE", NULL, 0 },
	[NAME] = { "Name", "NAME", NULL, 0 },
	[DETAIL] = { "Detail", "DETAIL", NULL, 0 },
	[ORDER] = { "", "", NULL, COLUMN_EXTRA | COLUMN_SHOWN },
};

#define SHOWN_TYPES                                                            \
	"node, service, network, volume, secret, config, registry, "           \
	"address, certificate, receiver"
static const enum object_type shown[] = { OBJECT_NODE,	   OBJECT_SERVICE,
					  OBJECT_NETWORK,  OBJECT_VOLUME,
					  OBJECT_SECRET,   OBJECT_CONFIG,
					  OBJECT_REGISTRY, OBJECT_ADDRESS,
					  OBJECT_CERT,	   OBJECT_RECEIVER };

static const char *
detail_of(enum object_type type, const void *object)
{
	const struct service *s = object;

	if (type == OBJECT_NODE)
		return ((const struct node_object *)object)->status.addr;
	if (type == OBJECT_NETWORK)
		return ((const struct network *)object)->subnet;
	if (type == OBJECT_VOLUME)
		return ((const struct volume_object *)object)->hostname;
	return type == OBJECT_SERVICE && s->spec.task.container != NULL
		       ? s->spec.task.container->image
		       : NULL;
}

static void
add_row(struct table *t, const struct parsed *p, const struct object *o)
{
	struct arena *a = &t->cli->arena;
	const char *type = object_type_name(o->type);
	const char *name = o->type == OBJECT_NODE
				   ? node_name((const void *)o)
				   : str_or(object_name(o, a), o->id);
	const char **cell;

	if (!backup_passes(p, "type=", type) ||
	    !backup_passes(p, "name=", name))
		return;
	cell = table_row(t);
	cell[ID] = o->id;
	cell[TYPE] = type;
	cell[NAME] = name;
	cell[DETAIL] = str_or(detail_of(o->type, o), "");
	cell[ORDER] = arena_printf(a, "%s %s", type, name);
}

static int
cmd_backup_show(struct cli *cli, const struct parsed *p)
{
	owned(backup_fini) struct backup b = { 0 };
	struct err e = { 0 };
	struct table t;
	int rc;

	if (backup_check_keys(p, "type=, name=", &e) < 0 ||
	    backup_check_values(p, "type=", SHOWN_TYPES, &e) < 0 ||
	    load(cli, p, &b, &e) < 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	for (size_t k = 0; k < ARRAY_LEN(shown); k++)
		for (size_t i = 0; i < state_count(b.state, shown[k]); i++)
			add_row(&t, p, state_at(b.state, shown[k], i));
	table_sort(&t, ORDER);
	rc = table_print(&t, flag_str(p, "format"), flag_bool(p, "quiet"));
	table_fini(&t);
	return rc;
}

#define KEY_FILE                                                               \
	TYPED("key-file", 0, FLAG_STRING, "file",                              \
	      "File with the recovery key, or - (default the cluster's key)",  \
	      NULL)

static const struct flag backup_create_flags[] = {
	FLAG("all", 'a', FLAG_BOOL,
	     "With --repair, also repair the backups of volumes"),
	DETACH("the backup is stored"),
	FLAG("output", 'o', FLAG_STRING,
	     "Write to this file instead of the backup target; - is standard "
	     "output"),
	FLAG("quiet", 'q', FLAG_BOOL, "Print nothing but errors"),
	BACKUP_REPAIR,
};

static const struct flag backup_show_flags[] = {
	BACKUP_AT,
	TYPED("filter", 'f', FLAG_LIST, "filter",
	      "Filter by type=PREFIX or name=PREFIX", NULL),
	LIST_FORMAT,
	KEY_FILE,
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the IDs of the objects"),
};

const struct command backup_commands[] = {
	GROUP("backup",
	      "Back up and restore applications, files and the cluster",
	      "swarm backup ls shop"),
	{ "backup create", NULL, "[OPTIONS]",
	  "Back up the cluster's state, volumes and images",
	  "swarm backup create", FLAG_ARRAY(backup_create_flags), 0, 0, 0,
	  cmd_backup_create },
	{ "backup key", NULL, "[OPTIONS]",
	  "Print the recovery key, creating it on first use",
	  "swarm backup key",
	  FLAGS(FLAG("quiet", 'q', FLAG_BOOL, "Print only the key"),
		FLAG("rotate", 0, FLAG_BOOL,
		     "Replace the key first; earlier backups still need the "
		     "old one")),
	  0, 0, 0, cmd_backup_key },
	{ "backup show", NULL, "[OPTIONS] [FILE]",
	  "List the objects in a backup, without their secrets",
	  "swarm backup show --filter type=service cluster.backup",
	  FLAG_ARRAY(backup_show_flags), 0, 1, 0, cmd_backup_show },
	{ "backup verify", NULL, "[OPTIONS] [FILE]",
	  "Check that a backup is intact and can be decrypted",
	  "swarm backup verify --key-file key.txt cluster.backup",
	  FLAGS(BACKUP_AT, KEY_FILE), 0, 1, 0, cmd_backup_verify },
	{ 0 },
};
