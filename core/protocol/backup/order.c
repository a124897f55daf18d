/* order.c - see order.h. */
#include "core/protocol/backup/order.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"

#define CREDENTIALS_MAX 65536
#define REPOSITORY_MAX 1024
#define NAME_CHARS                                                             \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

/* clang-format off */
#define THIS struct backup_request
TYPE(backup_request, "BackupRequest",
	ENUM(verb, "Verb", 1, 0, backup_verb),
	STRING(volume, "Volume", 2, OMIT),
	STRING(on, "On", 3, OMIT),
	STRING(to, "To", 4, OMIT),
	STRING(as, "As", 5, OMIT),
	STRING(snapshot, "Snapshot", 6, OMIT),
	TIME(at, "At", 7, OMIT));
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
	BOOL(is_live, "Live", 14, 0));
#undef THIS
/* clang-format on */

/* ---- credentials --------------------------------------------------------- */

static const char *
unquoted(const char *value, struct arena *a)
{
	size_t len = strlen(value);

	if (len >= 2 && (*value == '"' || *value == '\'') &&
	    value[len - 1] == *value)
		return arena_strndup(a, value + 1, len - 2);
	return value;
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
			       "remove it, since swarm sets restic's "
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
	for (unsigned n = 1; *text != '\0' && !str_starts(text, "[~/"); n++) {
		if (add_variable(arena_strndup(a, text, strcspn(text, "\r\n")),
				 a, &c, e) < 0)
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
	if (has_password(text))
		return err_set(
			e, -EINVAL,
			"the repository's URL is shown to users, so it must "
			"have no password: put RESTIC_REST_USERNAME and "
			"RESTIC_REST_PASSWORD into the credentials");
	return 0;
}
