/* ca_flags.c - reads PEM files and --external-ca; see cluster.h. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/text_file.h"
#include "net/cli/tree.h"

#define PEM_MAX (64 * 1024)

/* Removes empty lines and trailing blanks, which PEM parsers do not expect, and
 * terminates the last line. */
static const char *
tidy(const char *text, struct arena *a)
{
	struct buf b = { 0 };
	const char *copy;

	while (*text != '\0') {
		size_t line = strcspn(text, "\n"), len = line;

		while (len > 0 &&
		       (text[len - 1] == ' ' || text[len - 1] == '\t'))
			len--;
		if (len > 0) {
			buf_put(&b, text, len);
			buf_putc(&b, '\n');
		}
		text += line + (text[line] == '\n');
	}
	copy = arena_strdup(a, buf_cstr(&b));
	explicit_bzero(b.p, b.len);
	buf_fini(&b);
	return copy;
}

int
cluster_read_pem(const char *path, struct arena *a, const char **ret,
		 struct err *e)
{
	char *text;

	if (text_file_read(path, -1, PEM_MAX, a, &text, e) < 0)
		return -EINVAL;
	if (strstr(text, "-----BEGIN ") == NULL)
		return err_set(e, -EINVAL,
			       "file contents must be in PEM format");
	*ret = tidy(text, a);
	return 0;
}

static int
read_field(const char *field, json_t *ca, struct arena *a, struct err *e)
{
	static const struct kv paths[] = { { "protocol", "Protocol" },
					   { "url", "URL" },
					   { "cacert", "CACert" },
					   { "profile", "Options.profile" } };
	const char *value, *key = field_key(field, a, &value);

	if (value != NULL && str_eq(key, "cacert") &&
	    cluster_read_pem(value, a, &value, e) < 0)
		return -EINVAL;
	for (size_t i = 0; value != NULL && i < ARRAY_LEN(paths); i++)
		if (str_eq(key, paths[i].key)) {
			tree_set(ca, paths[i].value, json_string(value));
			return 0;
		}
	return err_set(
		e, -EINVAL,
		"expected protocol=cfssl,url=URL[,cacert=FILE][,profile=NAME]");
}

int
cluster_edit_external(const struct parsed *p, json_t *spec, struct err *e)
{
	const struct strings *all = flag_list(p, "external-ca");
	owned(arena_fini) struct arena a = { 0 };
	json_t *list = json_array();
	int r = 0;

	tree_set(spec, "CAConfig.ExternalCAs", list);
	for (uint32_t i = 0; r == 0 && i < all->count; i++) {
		json_t *ca = json_object();
		struct strings fields;

		json_array_append_new(list, ca);
		r = text_to_fields(all->v[i], &a, &fields, e);
		for (uint32_t k = 0; r == 0 && k < fields.count; k++)
			r = read_field(fields.v[k], ca, &a, e);
	}
	return r < 0 ? err_wrap(e, r, "invalid --external-ca") : 0;
}
