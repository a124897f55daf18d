/* flag_values.c - reads and sets the flags of parsed arguments; see command.h.
 */
#include "net/cli/command.h"

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/model/text.h"

static const struct flag_value *
value_in(const struct flag *rows, size_t count, const struct flag_value *v,
	 const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (str_eq(rows[i].name, name))
			return &v[i];
	return NULL;
}

static const struct flag *
row_of(const struct parsed *p, const char *name, const struct flag_value **ret)
{
	const struct command *c = p->command;
	size_t count = c != NULL ? c->flag_count : 0;

	for (size_t i = 0; i < count; i++)
		if (str_eq(c->flags[i].name, name)) {
			*ret = &p->flags[i];
			return &c->flags[i];
		}
	c = p->group;
	*ret = c != NULL
		       ? value_in(c->flags, c->flag_count, p->group_flags, name)
		       : NULL;
	if (*ret != NULL)
		return &c->flags[*ret - p->group_flags];
	*ret = value_in(global_flags, global_flag_count, p->global, name);
	check(*ret != NULL);
	return &global_flags[*ret - p->global];
}

struct parsed *
command_derive(const struct parsed *p, const char *path, struct arena *a)
{
	const struct command *c = command_find(path);
	struct parsed *ret = arena_alloc(a, sizeof(*ret));

	check(c != NULL);
	*ret = (struct parsed){ c, p->global,
				.flags = arena_array(a, c->flag_count + 1,
						     sizeof(*p->flags)) };
	return ret;
}

void
flag_put(const struct parsed *p, const char *name, struct strings values)
{
	const struct flag_value *v = value_in(
		p->command->flags, p->command->flag_count, p->flags, name);

	check(v != NULL);
	p->flags[v - p->flags] =
		(struct flag_value){ values.count > 0, values };
}

void
flag_copy(const struct parsed *p, const struct parsed *from, const char *name)
{
	const struct flag_value *v;
	const enum flag_kind kind = row_of(from, name, &v)->kind;

	check(flag_exists(p, name, kind));
	flag_put(p, name, v->values);
}

bool
flag_given(const struct parsed *p, const char *name)
{
	const struct flag_value *v;

	(void)row_of(p, name, &v);
	return v->given;
}

static const char *
text_of(const struct parsed *p, const char *name, const char *zero)
{
	const struct flag_value *v;
	const struct flag *f = row_of(p, name, &v);

	if (v->values.count > 0)
		return v->values.v[v->values.count - 1];
	return f->fallback != NULL ? f->fallback : zero;
}

const char *
flag_str(const struct parsed *p, const char *name)
{
	return text_of(p, name, "");
}

const char *
flag_text(const struct parsed *p, const char *name)
{
	return flag_given(p, name) ? flag_str(p, name) : NULL;
}

struct opt_u64
flag_opt_u64(const struct parsed *p, const char *name)
{
	return (struct opt_u64){ flag_given(p, name), flag_u64(p, name) };
}

struct opt_i64
flag_seconds(const struct parsed *p, const char *name)
{
	return (struct opt_i64){ flag_given(p, name),
				 (int64_t)min_u64(flag_u64(p, name),
						  INT64_MAX) };
}

const struct strings *
flag_list(const struct parsed *p, const char *name)
{
	const struct flag_value *v;

	(void)row_of(p, name, &v);
	return &v->values;
}

/* The values were already validated, so a parse error here is a bug. */
#define READER(fn, T, reader, zero)                                            \
	T fn(const struct parsed *p, const char *name)                         \
	{                                                                      \
		struct err e;                                                  \
		T v = 0;                                                       \
		check(reader(text_of(p, name, zero), &v, &e) == 0);            \
		return v;                                                      \
	}

READER(flag_bool, bool, text_to_bool, "false")
READER(flag_u64, uint64_t, text_to_u64, "0")
READER(flag_i64, int64_t, text_to_i64, "0")
READER(flag_ns, int64_t, text_to_duration, "0s")
READER(flag_bytes, int64_t, text_to_bytes, "0")
READER(flag_nano, int64_t, text_to_nano, "0")
READER(flag_float, double, text_to_float, "0")

bool
flag_exists(const struct parsed *p, const char *name, enum flag_kind kind)
{
	for (size_t i = 0; i < p->command->flag_count; i++)
		if (str_eq(p->command->flags[i].name, name))
			return p->command->flags[i].kind == kind;
	return false;
}
