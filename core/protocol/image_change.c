/* image_change.c - see image_change.h. */
#include "core/protocol/image_change.h"

#include <errno.h>
#include <string.h>

#include "core/base/signal_name.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"

#define SPACE " \t\r\n"

/* An array in JSON, as the value of a field. */
struct json_form {
	struct strings words;
};
/* clang-format off */
#define THIS struct json_form
LOCAL_TYPE(json_form, "instruction",
	STRINGS(words, "v", 1, 0));
#undef THIS
/* clang-format on */

/* The context of the instruction handlers. */
struct change {
	struct oci_config *c;
	const char *rest; /* after the instruction's name; not empty */
	struct arena *a;
	struct err *e;
};

/* ---- words --------------------------------------------------------------- */

/* Appends to a list that may have a word twice. */
static void
append(struct strings *to, struct arena *a, const char *word)
{
	const char **v = arena_array(a, to->count + 1, sizeof(*v));

	for (uint32_t i = 0; i < to->count; i++)
		v[i] = to->v[i];
	v[to->count] = word;
	*to = (struct strings){ v, to->count + 1 };
}

/* Copies a word without its quotes and backslashes. Returns where it ends, or
 * NULL if a quote is open. */
static const char *
copy_word(const char *s, char *to)
{
	char quote = '\0';

	for (; *s != '\0' && (quote != '\0' || strchr(SPACE, *s) == NULL);
	     s++) {
		if (*s == '\\' && quote != '\'' && s[1] != '\0')
			*to++ = *++s;
		else if (quote == '\0' && (*s == '"' || *s == '\''))
			quote = *s;
		else if (*s == quote)
			quote = '\0';
		else
			*to++ = *s;
	}
	return quote == '\0' ? s : NULL;
}

/* The words stand one after another in one allocation, so that many of them
 * need little more memory than the line. */
static int
split(const struct change *x, struct strings *ret)
{
	const char *s = x->rest + strspn(x->rest, SPACE);
	size_t len = strlen(s);
	char *word = arena_alloc(x->a, len + 1);
	const char **words = arena_array(x->a, len / 2 + 1, sizeof(*words));

	*ret = (struct strings){ words, 0 };
	for (; *s != '\0'; s += strspn(s, SPACE)) {
		s = copy_word(s, word);
		if (s == NULL)
			return err_set(x->e, -EINVAL,
				       "invalid change: a quote is not closed "
				       "in %.80s",
				       x->rest);
		words[ret->count++] = word;
		word += strlen(word) + 1;
	}
	return 0;
}

/* Returns whether nothing follows the first array. */
static bool
is_one_array(const char *s)
{
	bool quoted = false;

	if (*s != '[')
		return false;
	for (; *s != '\0' && (quoted || *s != ']'); s++) {
		if (quoted && *s == '\\' && s[1] != '\0')
			s++;
		else if (*s == '"')
			quoted = !quoted;
	}
	return *s == ']' && s[1 + strspn(s + 1, SPACE)] == '\0';
}

/* Returns false if it is no array in JSON. */
static bool
read_array(const struct change *x, struct strings *ret)
{
	const char *json = arena_printf(x->a, "{\"v\":%s}", x->rest);
	struct json_form form = { 0 };
	struct err ignored;

	if (!is_one_array(x->rest) ||
	    model_json_read(&json_form_type, json, strlen(json), x->a, &form,
			    &ignored) < 0)
		return false;
	*ret = form.words;
	return true;
}

/* ---- instructions -------------------------------------------------------- */

/* An array, or a command for the shell. */
static struct strings
command_of(const struct change *x)
{
	struct strings ret = { 0 };

	if (read_array(x, &ret))
		return ret;
	append(&ret, x->a, "/bin/sh");
	append(&ret, x->a, "-c");
	append(&ret, x->a, arena_strdup(x->a, x->rest));
	return ret;
}

static int
take_cmd(const struct change *x)
{
	x->c->cmd = command_of(x);
	return 0;
}

static int
take_entrypoint(const struct change *x)
{
	x->c->entrypoint = command_of(x);
	return 0;
}

static int
refuse_pair(const struct change *x)
{
	return err_set(x->e, -EINVAL,
		       "invalid change \"%.80s\": want KEY=VALUE", x->rest);
}

/* "A=1 B=2", or "A the rest" in the old form. */
static int
read_pairs(const struct change *x, struct kvs *to)
{
	struct strings words;
	int r = split(x, &words);

	if (r < 0)
		return r;
	if (strchr(words.v[0], '=') == NULL) {
		const char *value = x->rest + strcspn(x->rest, SPACE);

		value += strspn(value, SPACE);
		if (*value == '\0')
			return refuse_pair(x);
		*to = kvs_with(to, x->a, words.v[0], value);
		return 0;
	}
	for (uint32_t i = 0; i < words.count; i++) {
		size_t len = strcspn(words.v[i], "=");

		if (len == 0 || words.v[i][len] == '\0')
			return refuse_pair(x);
		*to = kvs_with(to, x->a, arena_strndup(x->a, words.v[i], len),
			       words.v[i] + len + 1);
	}
	return 0;
}

static void
set_variable(struct strings *env, const struct kv *v, struct arena *a)
{
	const char *text = arena_printf(a, "%s=%s", v->key, v->value);
	size_t len = strlen(v->key) + 1;

	for (uint32_t i = 0; i < env->count; i++)
		if (strncmp(env->v[i], text, len) == 0) {
			env->v[i] = text;
			return;
		}
	append(env, a, text);
}

static int
take_env(const struct change *x)
{
	struct kvs pairs = { 0 };
	int r = read_pairs(x, &pairs);

	for (uint32_t i = 0; r == 0 && i < pairs.count; i++)
		set_variable(&x->c->env, &pairs.v[i], x->a);
	return r;
}

static int
take_label(const struct change *x)
{
	return read_pairs(x, &x->c->labels);
}

/* "80", "53/udp" or "8000-8010" */
static bool
is_port(const char *s)
{
	size_t len = strcspn(s, "/");
	const char *protocol = s[len] == '/' ? s + len + 1 : "tcp";

	return len > 0 && strspn(s, "0123456789-") == len && s[0] != '-' &&
	       s[len - 1] != '-' &&
	       (str_eq(protocol, "tcp") || str_eq(protocol, "udp") ||
		str_eq(protocol, "sctp"));
}

static int
take_expose(const struct change *x)
{
	struct strings ports;
	int r = split(x, &ports);

	for (uint32_t i = 0; r == 0 && i < ports.count; i++) {
		const char *s = ports.v[i];

		if (!is_port(s))
			return err_set(x->e, -EINVAL,
				       "invalid port \"%.80s\": want one such "
				       "as 80 or 53/udp",
				       s);
		strings_add(&x->c->exposed_ports, x->a,
			    arena_printf(x->a, "%s%s", s,
					 strchr(s, '/') ? "" : "/tcp"));
	}
	return r;
}

static int
take_volume(const struct change *x)
{
	struct strings paths;
	int r = read_array(x, &paths) ? 0 : split(x, &paths);

	for (uint32_t i = 0; r == 0 && i < paths.count; i++)
		strings_add(&x->c->volumes, x->a, paths.v[i]);
	return r;
}

static int
take_user(const struct change *x)
{
	x->c->user = arena_strdup(x->a, x->rest);
	return 0;
}

static int
take_dir(const struct change *x)
{
	x->c->working_dir = x->rest[0] == '/'
				    ? arena_strdup(x->a, x->rest)
				    : arena_printf(x->a, "/%s", x->rest);
	return 0;
}

static int
take_signal(const struct change *x)
{
	if (signal_number(x->rest) <= 0)
		return err_set(x->e, -EINVAL, "there is no signal \"%.40s\"",
			       x->rest);
	x->c->stop_signal = arena_strdup(x->a, x->rest);
	return 0;
}

static const struct {
	const char *name;
	int (*take)(const struct change *x);
} instructions[] = {
	{ "CMD", take_cmd },	       { "ENTRYPOINT", take_entrypoint },
	{ "ENV", take_env },	       { "LABEL", take_label },
	{ "EXPOSE", take_expose },     { "VOLUME", take_volume },
	{ "USER", take_user },	       { "WORKDIR", take_dir },
	{ "STOPSIGNAL", take_signal },
};

int
image_change(const char *line, struct arena *a, struct oci_config *c,
	     struct err *e)
{
	const char *at = line + strspn(line, SPACE);
	size_t len = strcspn(at, SPACE);
	const char *name = arena_strndup(a, at, len);
	const struct change x = { c, at + len + strspn(at + len, SPACE), a, e };

	if (*x.rest == '\0')
		return err_set(e, -EINVAL,
			       "invalid change \"%.80s\": want an instruction "
			       "of a Dockerfile, such as CMD [\"nginx\"]",
			       line);
	for (size_t i = 0; i < ARRAY_LEN(instructions); i++)
		if (str_cmp_nocase(name, instructions[i].name) == 0)
			return instructions[i].take(&x);
	return err_set(e, -EOPNOTSUPP,
		       "the change %.40s is not supported: want CMD, "
		       "ENTRYPOINT, ENV, EXPOSE, LABEL, STOPSIGNAL, USER, "
		       "VOLUME or WORKDIR",
		       name);
}
