/* order.c - see order.h. */
#include "core/protocol/backup/order.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"

#define CREDENTIALS_MAX 65536
#define SHRINKS_FROM_BYTES 1024
#define REPOSITORY_MAX 1024
#define NAME_CHARS                                                             \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

#define VERSION_MAX 20

/* clang-format off */
#define THIS struct backup_location
TYPE(backup_location, "BackupLocation",
	STRING(repository, "Repository", 1, 0),
	STRING(credentials, "Credentials", 2, OMIT),
	STRING(key, "Key", 3, 0));
#undef THIS

#define THIS struct backup_file
TYPE(backup_file, "BackupFile",
	STRING(path, "path", 1, 0),
	STRING(type, "type", 2, 0),
	U64(uid, "uid", 3, 0),
	U64(gid, "gid", 4, 0),
	U64(size_bytes, "size", 5, 0),
	U64(mode, "mode", 6, 0),
	TIME(changed_at, "mtime", 7, 0));
#undef THIS

#define THIS struct backup_request
TYPE(backup_request, "BackupRequest",
	ENUM(verb, "Verb", 1, 0, backup_verb),
	STRING(volume, "Volume", 2, OMIT),
	STRING(on, "On", 3, OMIT),
	STRING(to, "To", 4, OMIT),
	STRING(as, "As", 5, OMIT),
	STRING(snapshot, "Snapshot", 6, OMIT),
	TIME(at, "At", 7, OMIT),
	BOOL(together, "Together", 76, OMIT),
	BOOL(alone, "Alone", 77, OMIT),
	BOOL(all, "All", 78, OMIT),
	PTR(source, "Source", 8, OMIT, backup_location),
	STRING(repository, "Repository", 9, OMIT),
	STRUCT(options, "Options", 75, OMIT, backup_options));
#undef THIS

#define THIS struct backup_order
TYPE(backup_order, "BackupOrder",
	ENUM(verb, "Verb", 1, 0, backup_verb),
	ENUM(kind, "Kind", 2, 0, backup_kind),
	STRING(repository, "Repository", 3, 0),
	STRING(password, "Password", 4, 0),
	STRING(credentials, "Credentials", 5, 0),
	STRING(image, "Image", 6, 0),
	STRING(tag, "Tag", 7, 0),
	BOOL(may_create, "MayCreate", 8, 0),
	STRINGS(forget, "Forget", 9, 0),
	STRING(snapshot, "Snapshot", 10, 0),
	TIME(at, "At", 11, 0),
	STRING(folder, "Folder", 12, 0),
	BOOL(may_replace, "MayReplace", 13, 0),
	BOOL(is_live, "Live", 14, 0),
	STRUCT(options, "Options", 15, 0, backup_options),
	STRING(owner, "Owner", 16, 0),
	STRING(owner_password, "OwnerPassword", 17, 0),
	U64(cluster, "Cluster", 18, 0),
	U64(former, "Former", 19, 0),
	U64(claim, "Claim", 20, 0),
	U64(number, "Number", 21, 0),
	STRING(copy, "Copy", 22, 0),
	STRING(lineage, "Lineage", 23, 0),
	U64(size_bytes, "Size", 24, 0),
	U64(part, "Part", 25, 0),
	U64(parts, "Parts", 26, 0),
	BOOL(marks_copy, "MarksCopy", 28, 0),
	STRING(run, "Run", 29, 0),
	BOOL(verifies, "Verifies", 30, 0),
	STRING(image_error, "ImageError", 31, 0),
	U64(revision, "Revision", 32, 0),
	BOOL(probes, "Probes", 27, 0));
#undef THIS

#define THIS struct backup_facts
TYPE(backup_facts, "BackupFacts",
	U64(claim, "Claim", 1, OMIT),
	U64(number, "Number", 2, OMIT),
	U64(size_bytes, "Size", 3, OMIT),
	U64(part, "Part", 4, OMIT),
	U64(parts, "Parts", 5, OMIT),
	BOOL(is_taken, "Taken", 6, OMIT),
	BOOL(is_damaged, "Damaged", 7, OMIT),
	BOOL(is_partial, "Partial", 8, OMIT),
	STRING(run, "Run", 10, OMIT),
	STRING(lineage, "Lineage", 11, OMIT),
	BOOL(is_missing_last, "LacksLast", 12, OMIT),
	STRING(reason, "Reason", 120, OMIT),
	STRING(version, "Version", 9, OMIT));
#undef THIS
/* clang-format on */

const char *
backup_restic_version(const char *line, struct arena *a)
{
	size_t len;

	if (!str_starts(line, "restic "))
		return NULL;
	line += strlen("restic ");
	len = strspn(line, "0123456789.");
	return len > 0 ? arena_strndup(a, line, min_u64(len, VERSION_MAX))
		       : NULL;
}

bool
backup_is_repository_name(const char *text)
{
	const size_t len = strspn(text, NAME_CHARS ".-");

	return len > 0 && len <= REPOSITORY_MAX && text[len] == '\0' &&
	       *text != '.';
}

bool
backup_has_shrunk(uint64_t usual_bytes, uint64_t size_bytes)
{
	if (size_bytes == 0)
		return usual_bytes > 0;
	return usual_bytes >= SHRINKS_FROM_BYTES &&
	       size_bytes <= usual_bytes / 2;
}

/* ---- credentials --------------------------------------------------------- */

/* Returns whether only blanks and a comment follow. */
static bool
is_end(const char *text)
{
	const size_t blanks = strspn(text, " \t");

	return text[blanks] == '\0' || (blanks > 0 && text[blanks] == '#');
}

static const char *
unquoted(const char *value, struct arena *a)
{
	const char *begin = value + strspn(value, " \t");
	size_t len = 0;

	if (is_end(value))
		return "";
	if (*begin == '"' || *begin == '\'')
		for (const char *c = begin + 1; *c != '\0'; c++)
			if (*c == *begin && is_end(c + 1))
				return arena_strndup(a, begin + 1,
						     (size_t)(c - begin - 1));
	while (!is_end(begin + len))
		len += max_u64(strspn(begin + len, " \t"), 1);
	return arena_strndup(a, begin, len);
}

/* A secret keeps its line ends, which may be CRLF or CR. OpenSSH refuses a key
 * with those, or without its last newline. */
static const char *
as_lines(const char *text, struct arena *a)
{
	char *ret = arena_alloc(a, strlen(text) + 2), *to = ret;

	for (; *text != '\0'; text++)
		if (*text != '\r')
			*to++ = *text;
		else if (text[1] != '\r' && text[1] != '\n')
			*to++ = '\n';
	if (to > ret && to[-1] != '\n')
		*to = '\n';
	return ret;
}

static int
add_variable(const char *line, struct arena *a, struct backup_credentials *to,
	     struct err *e)
{
	size_t len;

	line += strspn(line, " \t");
	if (*line == '\0' || *line == '#')
		return 0;
	if (str_starts(line, "export "))
		line += strlen("export ");
	len = strspn(line, NAME_CHARS);
	if (len == 0 || line[len] != '=')
		return err_set(e, -EINVAL, "want NAME=VALUE, or [~/FILE]");
	if (str_starts(line, "RESTIC_PASSWORD") ||
	    str_starts(line, "RESTIC_REPOSITORY"))
		return err_set(e, -EINVAL,
			       "remove it, because swarm sets restic's "
			       "repository and password");
	*array_push(&to->variables, a) =
		(struct kv){ arena_strndup(a, line, len),
			     unquoted(line + len + 1, a) };
	return 0;
}

/* text begins with "[~/". Returns the text after this file, or NULL. */
static const char *
add_file(const char *text, struct arena *a, struct backup_credentials *to)
{
	const char *name = text + strlen("[~/");
	const char *body = text + strcspn(text, "\n");
	const char *end = strstr(body, "\n[~/");
	size_t len = strspn(name, NAME_CHARS "./-");

	if (len == 0 || name[len] != ']' || *body == '\0')
		return NULL;
	name = arena_strndup(a, name, len);
	end = end != NULL ? end + 1 : body + strlen(body);
	*array_push(&to->files, a) =
		(struct kv){ name, arena_strndup(a, body + 1,
						 (size_t)(end - body - 1)) };
	return strstr(name, "..") == NULL ? end : NULL;
}

int
backup_credentials_read(const char *text, struct arena *a,
			struct backup_credentials *ret, struct err *e)
{
	struct backup_credentials c = { 0 };

	if (strlen(text) > CREDENTIALS_MAX)
		return err_set(e, -EINVAL,
			       "the credentials have more than %d bytes",
			       CREDENTIALS_MAX);
	text = as_lines(text, a);
	for (unsigned n = 1; *text != '\0' && !str_starts(text, "[~/"); n++) {
		if (add_variable(arena_strndup(a, text, strcspn(text, "\n")), a,
				 &c, e) < 0)
			return err_wrap(e, -EINVAL,
					"line %u of the credentials", n);
		text += strcspn(text, "\n");
		text += *text == '\n';
	}
	while (!str_empty(text))
		text = add_file(text, a, &c);
	if (text == NULL)
		return err_set(e, -EINVAL,
			       "a file in the credentials has an invalid name: "
			       "want a line such as [~/.ssh/config]");
	*ret = c;
	return 0;
}

/* ---- repositories -------------------------------------------------------- */

bool
backup_is_remote(const char *text)
{
	static const char *const kinds[] = { "s3:",    "sftp:",	 "rest:",
					     "b2:",    "azure:", "gs:",
					     "swift:", "rclone:" };

	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		if (str_starts(text, kinds[i]))
			return text[strlen(kinds[i])] != '\0';
	return false;
}

static bool
has_password(const char *text)
{
	const char *host = strstr(text, "://");

	if (host == NULL)
		return false;
	host += strlen("://");
	return host[strcspn(host, ":/@")] == ':' && strchr(host, '@') != NULL;
}

/* restic would take the first directory that swarm appends for the bucket. */
static bool
is_missing_bucket(const char *text)
{
	const char *scheme_end = strstr(text, "://"), *path;

	if (!str_starts(text, "s3:"))
		return false;
	path = strchr(scheme_end != NULL ? scheme_end + strlen("://") : text,
		      '/');
	return path == NULL || path[strspn(path, "/")] == '\0';
}

int
backup_check_repository(const char *text, struct err *e)
{
	if (strlen(text) > REPOSITORY_MAX ||
	    (*text != '/' && !backup_is_remote(text)))
		return err_set(
			e, -EINVAL,
			"invalid repository: want an absolute path, or one of "
			"restic's, such as s3:https://HOST/BUCKET or "
			"sftp:USER@HOST:/PATH");
	if (is_missing_bucket(text))
		return err_set(e, -EINVAL,
			       "the repository has no bucket name: use "
			       "s3:https://HOST/BUCKET");
	if (has_password(text))
		return err_set(
			e, -EINVAL,
			"the repository's URL is shown to users, so it must "
			"have no password: put RESTIC_REST_USERNAME and "
			"RESTIC_REST_PASSWORD into the credentials");
	return 0;
}
