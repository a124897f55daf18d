/* dotenv.c - dotenv_read(): see dotenv.h. */
#include "core/compose/load/dotenv.h"

#include <errno.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/base/text.h"

#define BLANKS " \t\v\f\r"
#define NAME_CHARS                                                             \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-[]"

struct reader {
	const char *file;
	const char *s; /* the rest of the text */
	size_t line;
	struct vars *v;
	struct buf *names; /* of the lines, each with its NUL; or NULL */
	struct err *e;
};

static int
fail_at(const struct reader *r, const char *name, const char *why)
{
	return err_set(r->e, -EINVAL, "%.150s:%zu: %.100s%s%s", r->file,
		       r->line, name, *name != '\0' ? ": " : "", why);
}

static void
skip_blanks(struct reader *r)
{
	r->s += strspn(r->s, BLANKS);
}

static void
skip_line(struct reader *r)
{
	r->s += strcspn(r->s, "\n");
	if (*r->s == '\n') {
		r->s++;
		r->line++;
	}
}

static const char *
read_plain(struct reader *r)
{
	const char *s = r->s, *end = s;

	/* A "#" in a word is part of it. There is a character before s. */
	while (*end != '\0' && *end != '\n' &&
	       (*end != '#' || strchr(BLANKS, end[-1]) == NULL))
		end++;
	r->s = end;
	while (end > s && strchr(BLANKS, end[-1]) != NULL)
		end--;
	return arena_strndup(r->v->a, s, (size_t)(end - s));
}

/* Writes the expansion of the escape sequence at s, and returns how many
 * characters it consumed. Unknown sequences are left unchanged. */
static size_t
put_escape(struct buf *b, const char *s)
{
	static const char from[] = "abfnrtv\"\\", to[] = "\a\b\f\n\r\t\v\"\\";
	const char *known = *s != '\0' ? strchr(from, *s) : NULL;

	if (known != NULL) {
		buf_putc(b, to[known - from]);
		return 1;
	}
	if (*s == '$') { /* vars_expand() reads this as a plain "$" */
		buf_puts(b, "$$");
		return 1;
	}
	buf_putc(b, '\\');
	return 0;
}

/* Reads up to the closing quote. */
static int
read_quoted(struct reader *r, const char *name, struct buf *b)
{
	char quote = *r->s++;
	size_t first = r->line;

	for (; *r->s != quote && *r->s != '\0'; r->s++) {
		r->line += *r->s == '\n';
		if (*r->s == '\\' && quote == '"')
			r->s += put_escape(b, r->s + 1);
		else if (*r->s == '\\' && r->s[1] == quote)
			buf_putc(b, *++r->s);
		else
			buf_putc(b, *r->s);
	}
	if (*r->s == '\0') {
		r->line = first;
		return fail_at(r, name, "the quote is never closed");
	}
	r->s++;
	skip_blanks(r);
	if (*r->s != '\n' && *r->s != '\0' && *r->s != '#')
		return fail_at(r, name, "text after the closing quote");
	return 0;
}

static int
read_value(struct reader *r, const char *name, const char **ret)
{
	struct buf b = { 0 };
	char first;
	int rc = 0;

	skip_blanks(r);
	first = *r->s;
	if (first == '"' || first == '\'') {
		rc = read_quoted(r, name, &b);
		*ret = arena_strdup(r->v->a, buf_cstr(&b));
		buf_fini(&b);
	} else {
		*ret = read_plain(r);
	}
	if (rc < 0 || first == '\'' || strchr(*ret, '$') == NULL)
		return rc;
	r->v->place = arena_printf(r->v->a, "%.150s:%zu: %.100s", r->file,
				   r->line, name);
	rc = vars_expand(r->v, *ret, ret, r->e);
	return rc < 0 ? err_wrap(r->e, rc, "%s", r->v->place) : 0;
}

static int
read_line(struct reader *r)
{
	const char *name, *value;
	size_t len;
	int rc;

	skip_blanks(r);
	if (str_starts(r->s, "export ") || str_starts(r->s, "export\t")) {
		r->s += strlen("export ");
		skip_blanks(r);
	}
	if (*r->s == '#' || *r->s == '\n' || *r->s == '\0')
		return 0;
	len = strspn(r->s, NAME_CHARS);
	name = arena_strndup(r->v->a, r->s, len);
	r->s += len;
	skip_blanks(r);
	if (r->names != NULL)
		buf_put(r->names, name, len + 1);
	/* A bare name takes its value from the client's environment, where
	 * vars_get() looks anyway. */
	if (len > 0 && (*r->s == '\n' || *r->s == '\0'))
		return 0;
	if (len == 0 || (*r->s != '=' && *r->s != ':'))
		return fail_at(r, "", "write NAME=VALUE");
	r->s++;
	rc = read_value(r, name, &value);
	if (rc == 0)
		map_put(&r->v->files, name, (void *)(uintptr_t)value);
	if (rc == 0 && r->v->sources != NULL)
		kept_note_name(r->v->sources, name);
	return rc;
}

static int
read_all(struct reader *r, const void *bytes, size_t len)
{
	char *text;
	int rc = text_decode(r->file, bytes, len, r->v->a, &text, r->e);

	if (rc < 0)
		return rc;
	for (r->s = text; rc == 0 && *r->s != '\0'; skip_line(r))
		rc = read_line(r);
	return rc;
}

int
dotenv_read(const char *file, const void *bytes, size_t len, struct vars *v,
	    struct err *e)
{
	return read_all(&(struct reader){ file, .line = 1, .v = v, .e = e },
			bytes, len);
}

int
dotenv_read_rows(const char *file, const struct bytes *text, struct vars *v,
		 struct strings *env, struct err *e)
{
	owned(buf_fini) struct buf names = { 0 };
	struct reader r = { file, .line = 1, .v = v, .names = &names, .e = e };
	const char **rows;

	if (read_all(&r, text->p, text->len) < 0)
		return -EINVAL;
	rows = arena_array(v->a, env->count + r.line, sizeof(*rows));
	for (uint32_t i = 0; i < env->count; i++)
		rows[i] = env->v[i];
	env->v = rows;
	for (size_t at = 0; at < names.len; at += strlen(names.p + at) + 1) {
		const char *name = names.p + at;
		const char *value = map_get(&v->files, name);

		if (value == NULL)
			value = vars_use(v, name, KEPT_PLAIN);
		if (value != NULL)
			rows[env->count++] =
				arena_printf(v->a, "%s=%s", name, value);
	}
	return 0;
}
