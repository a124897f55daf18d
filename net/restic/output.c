/* output.c - see output.h. */
#include "net/restic/output.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/reason/reason.h"
#include "core/protocol/backup/order.h"
#include "core/base/time_text.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"

#define SHORT_ID_LEN 8
#define GONE ": no such file or directory"
#define IGNORING "ignoring error for "
#define REPAIR_PACKS "restic repair packs "
#define OPEN_DELAY_MAX_NS (8 * NS_PER_S)
#define DELAY_MAX_NS (45 * NS_PER_S)

struct cause {
	const char *message;
};
struct message {
	const char *type, *text, *item, *snapshot_id;
	struct cause error;
	uint64_t total, done, restored, processed, added;
};

/* clang-format off */
#define THIS struct cause
LOCAL_TYPE(cause, "Error",
	STRING(message, "message", 1, 0));
#undef THIS

#define THIS struct message
LOCAL_TYPE(message, "Message",
	STRING(type, "message_type", 1, 0),
	STRING(text, "message", 2, 0),
	STRING(item, "item", 3, 0),
	STRING(snapshot_id, "snapshot_id", 4, 0),
	STRUCT(error, "error", 5, 0, cause),
	U64(total, "total_bytes", 6, 0),
	U64(done, "bytes_done", 7, 0),
	U64(restored, "bytes_restored", 8, 0),
	U64(processed, "total_bytes_processed", 9, 0),
	U64(added, "data_added", 10, 0));
#undef THIS

#define THIS struct backup_snapshot
LOCAL_TYPE(restic_snapshot, "Snapshot",
	STRING(id, "id", 1, 0),
	TIME(time, "time", 2, 0),
	STRINGS(tags, "tags", 3, 0),
	STRING(original, "original", 4, 0));
#undef THIS
/* clang-format on */

/* An ID becomes an argument of restic. */
static bool
is_id(const char *id, size_t len_min)
{
	size_t len = strspn(str_or(id, ""), "0123456789abcdef");

	return len >= len_min && len <= RESTIC_ID_LEN && id[len] == '\0';
}

static void
read_list(struct restic_output *o, const char *line)
{
	struct err ignored;

	o->has_list =
		model_json_read_list(&restic_snapshot_type, line, strlen(line),
				     &o->arena, &o->snapshots, &ignored) == 0;
	for (uint32_t i = 0; o->has_list && i < o->snapshots.count; i++)
		o->has_list = is_id(o->snapshots.v[i].id, RESTIC_ID_LEN) &&
			      o->snapshots.v[i].time > 0;
	if (!o->has_list)
		o->snapshots.count = 0;
	catalog_sort(&o->snapshots);
}

/* Keeps the first line, without characters that control a terminal. */
static void
keep(struct err *to, const char *text)
{
	if (str_starts(text, "Fatal: "))
		text += strlen("Fatal: ");
	(void)err_set(to, -EIO, "%.*s",
		      (int)min_u64(strcspn(text, "\n"), ERR_MSG_MAX), text);
	for (char *c = to->msg; *c != '\0'; c++)
		if ((unsigned char)*c < ' ')
			*c = ' ';
}

/* signs ends with NULL. */
static bool
has_sign(const char *text, const char *const *signs)
{
	while (*signs != NULL && strcasestr(text, *signs) == NULL)
		signs++;
	return *signs != NULL;
}

static void
add_name(struct restic_output *o, struct strings *to, const char *name)
{
	if (to->count < RESTIC_NAMES_MAX && !strings_has(to, name))
		*array_push(to, &o->arena) = arena_strdup(&o->arena, name);
}

/* For an attribute, why is "xattr.LSet PATH NAME: REASON". */
static void
note_bad_file(struct restic_output *o, const char *path, const char *why)
{
	const char *end = strrchr(why, ':');
	const char *name =
		end != NULL ? memrchr(why, ' ', (size_t)(end - why)) : NULL;

	if (!str_starts(why, "xattr.")) {
		if (str_starts(path, BACKUP_DATA "/") &&
		    strstr(path, "/../") == NULL)
			add_name(o, &o->bad_files, path);
	} else if (name != NULL && o->bad_attribute == NULL &&
		   !str_ends(why, GONE)) {
		o->bad_attribute = arena_strndup(&o->arena, name + 1,
						 (size_t)(end - name - 1));
	}
}

/* Any other error says more than one about a file that is gone. */
static void
read_file_error(struct restic_output *o, const struct message *m)
{
	const char *text = str_or(m->error.message, str_or(m->item, ""));
	const bool is_gone = str_ends(str_or(m->error.message, ""), GONE);

	note_bad_file(o, str_or(m->item, ""), text);
	o->vanished += is_gone;
	if (o->other.msg[0] == '\0' ||
	    (!is_gone && str_ends(o->other.msg, GONE)))
		keep(&o->other, text);
}

static void
read_message(struct restic_output *o, const char *line)
{
	owned(arena_fini) struct arena a = { 0 };
	struct err ignored;
	struct message m;

	if (model_json_read_loose(&message_type, line, strlen(line), &a, &m,
				  &ignored) < 0)
		return;
	if (str_eq(m.type, "status")) {
		o->done_bytes = max_u64(m.done, m.restored);
		o->total_bytes = m.total;
	} else if (str_eq(m.type, "summary") &&
		   is_id(m.snapshot_id, SHORT_ID_LEN)) {
		memcpy(o->snapshot_id, m.snapshot_id,
		       strlen(m.snapshot_id) + 1);
		o->done_bytes = o->total_bytes = m.processed;
		o->added_bytes = m.added;
	} else if (str_eq(m.type, "exit_error")) {
		keep(&o->fatal, str_or(m.text, ""));
	} else if (str_eq(m.type, "error")) {
		read_file_error(o, &m);
	}
}

/* Before 0.15, a line of progress begins with a code that clears it. */
void
restic_output_read(struct restic_output *o, const char *line)
{
	if (str_starts(line, "restic "))
		o->version_text = backup_restic_version(line, &o->arena);
	if (str_starts(line, "[{") || str_eq(line, "[]"))
		read_list(o, line);
	else if (str_eq(line, "null"))
		read_list(o, "[]");
	else if (str_starts(line, "restic 0."))
		o->version = (unsigned)min_u64(
			strtoul(line + strlen("restic 0."), NULL, 10), 99);
	else if (str_starts(line, "restic "))
		o->version = 100;
	else if (strchr(line, '{') != NULL)
		read_message(o, strchr(line, '{'));
}

/* The delay doubles with each failure of one request. Each command first reads
 * the repository's config, and nothing is lost by giving up there. */
static void
read_retry(struct restic_output *o, const char *line)
{
	const char *delay =
		strstr(line, RESTIC_RETRIES) + strlen(RESTIC_RETRIES);
	owned(arena_fini) struct arena a = { 0 };
	int64_t ns;

	keep(&o->retry, line);
	o->is_hopeless |=
		duration_parse(arena_strndup(&a, delay, strcspn(delay, ":")),
			       &ns) &&
		ns >= (strstr(line, "<config/") != NULL ? OPEN_DELAY_MAX_NS
							: DELAY_MAX_NS);
}

static void
read_signs(struct restic_output *o, const char *line)
{
	static const char *const trouble[] = { "dial tcp",
					       "connection refused",
					       "connection reset",
					       "connection lost",
					       "connection closed",
					       "broken pipe",
					       "i/o timeout",
					       "handshake timeout",
					       "request timeout",
					       "timed out",
					       "no route to host",
					       "network is unreachable",
					       "bad gateway",
					       "(502)",
					       "service unavailable",
					       "(503)",
					       "gateway timeout",
					       "(504)",
					       "too many requests",
					       "reduce your request rate",
					       "ssh command exited",
					       "stale file handle",
					       NULL };
	static const char *const damage[] = { "repository contains errors",
					      "ciphertext verification failed",
					      "invalid data returned",
					      "not found in repository",
					      "not found in index",
					      "unknown blob",
					      "wrong data returned",
					      "file is too short",
					      "StreamPack",
					      NULL };
	static const char *const skipped[] = { "could not load snapshot",
					       "failed to load snapshot",
					       "Ignoring \"", NULL };

	o->has_trouble |= has_sign(line, trouble);
	o->has_damage |= has_sign(line, damage);
	o->skips_snapshot |= has_sign(line, skipped);
	o->has_tried_all |= strstr(line, "Fatal: There were ") != NULL;
}

/* Before 0.17, the errors of a restore are not JSON. */
static void
read_names(struct restic_output *o, const char *line)
{
	owned(arena_fini) struct arena a = { 0 };
	char *rest, *word;

	if (str_starts(line, REPAIR_PACKS)) {
		rest = arena_strdup(&a, line);
		while ((word = strsep(&rest, " ")) != NULL)
			if (is_id(word, RESTIC_ID_LEN))
				add_name(o, &o->bad_packs, word);
	} else if (str_starts(line, IGNORING)) {
		word = arena_strdup(&a, line + strlen(IGNORING));
		rest = strstr(word, ": ");
		if (rest == NULL)
			return;
		*rest = '\0';
		note_bad_file(o, word, rest + 2);
	}
}

void
restic_output_read_error(struct restic_output *o, const char *line)
{
	read_signs(o, line);
	read_names(o, line);
	o->cannot_forget |= str_starts(line, "unable to remove ");
	o->file_errors += strstr(line, "\"message_type\":\"error\"") != NULL;
	if (*line == '{')
		read_message(o, line);
	else if (str_starts(line, "Fatal: ") ||
		 str_starts(line, "unable to create lock"))
		keep(&o->fatal, line);
	else if (strstr(line, RESTIC_RETRIES) != NULL)
		read_retry(o, line);
	else if (o->other.msg[0] == '\0' && o->fatal.msg[0] == '\0')
		keep(&o->other, line);
}

void
restic_output_fini(struct restic_output *o)
{
	arena_fini(&o->arena);
	*o = (struct restic_output){ 0 };
}

/* ---- failures ------------------------------------------------------------ */

/* restic has exit codes for some of these only since 0.17. */
static const struct diagnosis {
	enum restic_failure failure;
	const char *signs[8];
	const char *what, *remedy;
} reasons[] = {
	{ RESTIC_OTHER,
	  { "executable file not found" },
	  "the backup image is missing a program that this backup target needs",
	  "choose an image that contains it and restic with \"swarm update "
	  "--backup-image\"" },
	{ RESTIC_LOCKED,
	  { "already locked" },
	  "another program has locked the repository",
	  "wait for it, or run \"restic unlock\"" },
	{ RESTIC_EXISTS,
	  { "already exists", "already initialized" },
	  "the repository exists",
	  "try again" },
	{ RESTIC_WRONG_KEY,
	  { "wrong password" },
	  "wrong key: the backup target contains backups made with a different "
	  "recovery key",
	  "use that key, or another target" },
	{ RESTIC_FULL,
	  { "no space left", "quota", "insufficient storage", "storage full" },
	  "the backup target or the node's disk is full",
	  "make room there" },
	{ RESTIC_REFUSED,
	  { "access denied", "signature", "access key", "forbidden",
	    "unauthorized", "no credentials", "permission denied (" },
	  "the backup target rejected the credentials",
	  "fix them" },
	{ RESTIC_REFUSED,
	  { "host key verification" },
	  "ssh does not trust the target's host key",
	  "add it under [~/.ssh/known_hosts] in the credentials" },
	{ RESTIC_UNREACHABLE,
	  { "dial tcp", "connection re", "timeout", "x509", "ssh: " },
	  "the backup target cannot be reached",
	  "check its address, and that it is up" },
	{ RESTIC_FULL,
	  { "Save(<" },
	  "the backup target does not accept writes",
	  "check whether it is full or read-only" },
	/* restic repairs only what it can open. */
	{ RESTIC_DAMAGED,
	  { "LoadRaw(<key/" },
	  "a file in the repository's folder \"keys\" is damaged",
	  "move it out of the target, or replace it with a copy if it is the "
	  "only one" },
	{ RESTIC_MISSING,
	  { "unable to open config file", "repository does not exist" },
	  "the target has no such repository",
	  "check the name, and that its disk is mounted; \"swarm backup target "
	  "set\" starts a new series of backups" },
};

static const struct diagnosis *
reason_of(const char *text)
{
	for (size_t i = 0; i < ARRAY_LEN(reasons); i++)
		if (has_sign(text, reasons[i].signs))
			return &reasons[i];
	return NULL;
}

enum restic_failure
restic_output_explain(const struct restic_output *o, struct err *e)
{
	const char *texts[] = { o->fatal.msg, o->retry.msg, o->other.msg };
	const char *last = str_or(o->fatal.msg, o->retry.msg);

	for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
		const struct diagnosis *r = reason_of(texts[i]);

		if (r == NULL)
			continue;
		(void)err_set(e, -EIO, "%s: %s (restic: %.280s)", r->what,
			      r->remedy, texts[i]);
		if (r->failure == RESTIC_MISSING)
			e->reason = REASON_NO_REPOSITORY;
		return r->failure;
	}
	/* restic loses ssh's reason if ssh ends before that is read. */
	if (strstr(last, "unable to start the sftp session") != NULL) {
		(void)err_set(e, -EIO,
			      "ssh cannot log in to the target: check its "
			      "address, and the key and the host key in the "
			      "credentials (restic: %.180s%s%.100s)",
			      last, o->other.msg[0] != '\0' ? ": " : "",
			      o->other.msg);
		return RESTIC_OTHER;
	}
	if (o->has_damage && !o->has_trouble) {
		(void)err_set(e, -EIO,
			      "the repository is damaged: see \"swarm "
			      "problems\" (restic: %.280s)",
			      str_or(o->other.msg, last));
		return RESTIC_DAMAGED;
	}
	(void)err_set(e, -EIO, "restic failed: %.220s%s%.220s", last,
		      *last != '\0' && o->other.msg[0] != '\0' ? ": " : "",
		      o->other.msg);
	return RESTIC_OTHER;
}
