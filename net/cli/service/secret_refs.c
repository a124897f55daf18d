/* secret_refs.c - the flags of services that name secrets and configs; see
 * secrets.h. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/service/secrets.h"

/* ---- one value ------------------------------------------------------- */

/* Reads a number like Go: 0444 and 0o444 are octal, 292 is decimal. */
static int
read_mode(const char *s, uint64_t *ret, struct err *e)
{
	char *end;
	unsigned long long mode;

	errno = 0;
	if (str_starts(s, "0o"))
		mode = strtoull(s + 2, &end, 8);
	else
		mode = strtoull(s, &end, 0);
	if (*s < '0' || *s > '9' || *end != '\0' || errno != 0 ||
	    mode > UINT32_MAX)
		return err_set(e, -EINVAL,
			       "invalid mode specified: strconv.ParseUint: "
			       "parsing \"%.40s\": invalid syntax",
			       s);
	*ret = mode;
	return 0;
}

static int
read_field(const char *field, const char *word, struct arena *a,
	   struct content_ref *ret, struct err *e)
{
	const char *value, *key = field_key(field, a, &value);

	if (value == NULL || *key == '\0')
		return err_set(e, -EINVAL,
			       "invalid field '%.100s' must be a key=value "
			       "pair",
			       field);
	if (str_eq(key, "source") || str_eq(key, "src"))
		ret->name = value;
	else if (str_eq(key, "target"))
		ret->file->name = value;
	else if (str_eq(key, "uid"))
		ret->file->uid = value;
	else if (str_eq(key, "gid"))
		ret->file->gid = value;
	else if (str_eq(key, "mode"))
		return read_mode(value, &ret->file->mode, e);
	else
		return err_set(e, -EINVAL, "invalid field in %s request: %.60s",
			       word, key);
	return 0;
}

/* word is "secret" or "config". */
static int
read_ref(const char *s, const char *word, struct arena *a,
	 struct content_ref *ret, struct err *e)
{
	struct strings fields;
	int r = text_to_fields(s, a, &fields, e);

	*ret = (struct content_ref){ 0 };
	ret->file = arena_alloc(a, sizeof(*ret->file));
	*ret->file = (struct content_file){ NULL, "0", "0", 0444 };
	if (r == 0 && fields.count == 1 && strchr(s, '=') == NULL)
		ret->name = fields.v[0];
	else
		for (uint32_t i = 0; r == 0 && i < fields.count; i++)
			r = read_field(fields.v[i], word, a, ret, e);
	if (r == 0 && str_empty(ret->name))
		r = err_set(e, -EINVAL, "source is required");
	ret->file->name = str_or(ret->file->name, ret->name);
	return r;
}

static int
check_ref(const char *s, const char *word, struct err *e)
{
	struct content_ref ref;
	struct arena a;
	int r;

	arena_init(&a);
	r = read_ref(s, word, &a, &ref, e);
	arena_fini(&a);
	return r;
}

int
secret_ref_check(const char *s, struct err *e)
{
	return check_ref(s, "secret", e);
}

int
config_ref_check(const char *s, struct err *e)
{
	return check_ref(s, "config", e);
}

/* ---- the lists of a spec --------------------------------------------- */

struct refs {
	struct content_ref *v;
	uint32_t count;
};

/* Applies the names of gone, then the values of added, which were checked. */
static struct refs
edit(struct refs from, const struct strings *gone, const struct strings *added,
     struct arena *a)
{
	struct refs to = { arena_array(a, (size_t)from.count + added->count,
				       sizeof(*to.v)),
			   0 };
	struct err e;

	for (uint32_t i = 0; i < from.count; i++)
		if (!strings_has(gone, from.v[i].name))
			to.v[to.count++] = from.v[i];
	for (uint32_t i = 0; i < added->count; i++)
		if (read_ref(added->v[i], "", a, &to.v[to.count], &e) == 0)
			to.count++;
	return to;
}

static void
edit_both(struct container_spec *c, const struct strings *const lists[4],
	  struct arena *a)
{
	struct refs secrets = { c->secrets.v, c->secrets.count };
	struct refs configs = { c->configs.v, c->configs.count };

	secrets = edit(secrets, lists[0], lists[1], a);
	configs = edit(configs, lists[2], lists[3], a);
	c->secrets.v = secrets.v;
	c->secrets.count = secrets.count;
	c->configs.v = configs.v;
	c->configs.count = configs.count;
}

void
content_create(const struct parsed *p, struct container_spec *c,
	       struct arena *a)
{
	static const struct strings none;

	edit_both(c,
		  (const struct strings *const[]){
			  &none, flag_list(p, "secret"), &none,
			  flag_list(p, "config") },
		  a);
}

void
content_update(const struct parsed *p, struct container_spec *c,
	       struct arena *a)
{
	edit_both(c,
		  (const struct strings *const[]){ flag_list(p, "secret-rm"),
						   flag_list(p, "secret-add"),
						   flag_list(p, "config-rm"),
						   flag_list(p, "config-add") },
		  a);
}
