/* env_text.c - reads --env and --env-file; see edit.h. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/compose/load/dotenv.h"
#include "core/codec/strings.h"
#include "net/cli/service/edit.h"
#include "net/cli/text_file.h"

#define ENV_FILE_MAX 1048576 /* bytes */

/* Adds the value from the client's environment to a bare "NAME", if it is set
 * there. */
static const char *
with_value(const char *row, struct arena *a)
{
	const char *value = strchr(row, '=') == NULL ? getenv(row) : NULL;

	return value ? arena_printf(a, "%s=%s", row, value) : row;
}

struct kvs
client_environment(struct arena *a)
{
	struct kvs ret = { 0 };
	size_t count = 0;

	while (environ[count] != NULL)
		count++;
	ret.v = arena_array(a, count, sizeof(*ret.v));
	for (size_t i = 0; i < count; i++) {
		size_t len = strcspn(environ[i], "=");

		ret.v[ret.count++] = (struct kv){
			arena_strndup(a, environ[i], len),
			environ[i] + len + (environ[i][len] == '='),
		};
	}
	return ret;
}

int
env_read(const struct strings *files, const struct strings *rows,
	 struct arena *a, struct strings *ret, struct err *e)
{
	struct kvs client = client_environment(a);

	for (uint32_t i = 0; i < files->count; i++) {
		const char *path = files->v[i];
		char *text;
		int rc = text_file_read(path, -1, ENV_FILE_MAX, a, &text, e);

		if (rc == 0)
			rc = env_file_read(path, text, strlen(text), &client, a,
					   ret, NULL, e);
		if (rc < 0)
			return rc;
	}
	for (uint32_t i = 0; i < rows->count; i++)
		strings_put_variable(ret, a, with_value(rows->v[i], a));
	return 0;
}
