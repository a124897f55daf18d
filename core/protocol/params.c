/* params.c - see params.h. */
#include "core/protocol/params.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/protocol/params_table.h"

#define params_each(p)                                                         \
	for (const struct param *p = params_table;                             \
	     p < params_table + ARRAY_LEN(params_table); p++)

static void *
member_of(const struct params *all, const struct param *p)
{
	return (char *)all + p->member - 1;
}

/* ---- declarations -------------------------------------------------------- */

static bool
is_listed(const uint16_t *list, uint16_t param)
{
	while (list != NULL && *list != 0)
		if (*list++ == param)
			return true;
	return false;
}

bool
params_is_declared(enum op op, uint16_t param)
{
	static const uint16_t of_all[] = { PARAM(caller_login),
					   PARAM(caller_source),
					   PARAM(caller_role), 0 };
	static const uint16_t of_changes[] = { PARAM(accept), PARAM(asked_ns),
					       PARAM(ask),    PARAM(careful),
					       PARAM(strict), 0 };
	const struct op_row *row = op_row(op);

	return is_listed(row->params, param) || is_listed(of_all, param) ||
	       (row->changes == OP_CHANGES_SWARM &&
		is_listed(of_changes, param)) ||
	       (row->about == OP_ABOUT_NODE && param == PARAM(node));
}

/* Accepts "dry", and "dry-run" in any case and with any separator. */
static bool
is_dry_run(const char *name)
{
	static const char *const spellings[] = { "dry", "dryrun", "dry-run",
						 "dry_run" };

	for (size_t i = 0; i < ARRAY_LEN(spellings); i++)
		if (str_cmp_nocase(name, spellings[i]) == 0)
			return true;
	return false;
}

static const char *
separator_of(const struct param *p)
{
	return p->kind == PARAM_LINES  ? "\n"
	       : p->kind == PARAM_LIST ? ","
				       : NULL;
}

const char *
params_separator(const char *name)
{
	if (is_dry_run(name))
		return ","; /* the result is invalid, so no value is lost */
	params_each (p)
		if (str_eq(p->name, name))
			return separator_of(p);
	return NULL;
}

/* ---- values from text ---------------------------------------------------- */

static bool
read_flag(const char *text)
{
	static const char *const no[] = { "", "0", "no", "false", "none" };

	for (size_t i = 0; i < ARRAY_LEN(no); i++)
		if (str_cmp_nocase(text, no[i]) == 0)
			return false;
	return true;
}

static bool
read_strict(const char *text, bool *ret)
{
	static const char words[][2][6] = {
		{ "0", "1" },	     { "f", "t" },	  { "F", "T" },
		{ "false", "true" }, { "False", "True" }, { "FALSE", "TRUE" },
	};

	for (size_t i = 0; i < ARRAY_LEN(words); i++) {
		if (!str_eq(text, words[i][0]) && !str_eq(text, words[i][1]))
			continue;
		*ret = str_eq(text, words[i][1]);
		return true;
	}
	return false;
}

/* Omits empty elements. */
static struct strings
read_list(const char *text, const char *separator, struct arena *a)
{
	struct strings ret = { 0 };

	while (*(text += strspn(text, separator)) != '\0') {
		const size_t len = strcspn(text, separator);

		*array_push(&ret, a) = arena_strndup(a, text, len);
		text += len;
	}
	return ret;
}

/* Returns NULL, or what the text should have been. */
static const char *
read_value(const struct param *p, const char *text, struct arena *a, void *to)
{
	struct opt_u64 *number = to;
	struct opt_i64 *signed_number = to;

	switch ((enum param_kind)p->kind) {
	case PARAM_FLAG:
		*(bool *)to = read_flag(text);
		return NULL;
	case PARAM_TRISTATE:
	case PARAM_SWITCH:
		*(int *)to = read_flag(text) ? YES : NO;
		return NULL;
	case PARAM_STRICT:
	case PARAM_DRY:
		return read_strict(text, to) ? NULL : "true or false";
	case PARAM_TEXT:
		*(const char **)to = text;
		return NULL;
	case PARAM_NUMBER:
		number->set = str_to_u64(text, &number->v);
		return number->set ? NULL : "a number";
	case PARAM_SIGNED:
		signed_number->set = str_to_i64(text, &signed_number->v);
		return signed_number->set ? NULL : "a number";
	case PARAM_LIST:
	case PARAM_LINES:
		*(struct strings *)to = read_list(text, separator_of(p), a);
		/* A list of separators must not select everything. */
		return ((struct strings *)to)->count > 0 ? NULL : "a list";
	case PARAM_PREFIX:
		break;
	}
	unreachable();
}

/* ---- values as text ------------------------------------------------------ */

static const char *
write_list(const struct strings *list, const char *separator, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };

	for (uint32_t i = 0; i < list->count; i++)
		buf_printf(&text, "%s%s", i > 0 ? separator : "", list->v[i]);
	return list->count > 0 ? arena_strdup(a, buf_cstr(&text)) : NULL;
}

/* Returns NULL if the parameter is absent. */
static const char *
write_value(const struct param *p, const void *from, struct arena *a)
{
	static const char *const tristates[] = {
		[NO] = "false", [YES] = "true"
	};
	const struct opt_u64 *number = from;
	const struct opt_i64 *signed_number = from;

	switch ((enum param_kind)p->kind) {
	case PARAM_FLAG:
	case PARAM_STRICT:
	case PARAM_DRY:
		return *(const bool *)from ? "true" : NULL;
	case PARAM_TRISTATE:
	case PARAM_SWITCH:
		return tristates[*(const int *)from];
	case PARAM_TEXT:
		return arena_strdup(a,
				    str_or(*(const char *const *)from, NULL));
	case PARAM_NUMBER:
		return number->set ? arena_printf(a, "%" PRIu64, number->v)
				   : NULL;
	case PARAM_SIGNED:
		return signed_number->set
			       ? arena_printf(a, "%" PRId64, signed_number->v)
			       : NULL;
	case PARAM_LIST:
	case PARAM_LINES:
		return write_list(from, separator_of(p), a);
	case PARAM_PREFIX:
		break;
	}
	unreachable();
}

/* ---- all parameters ------------------------------------------------------ */

static int
refuse_value(const struct kv *given, const char *wanted, struct err *e)
{
	return err_set(e, -EINVAL, "invalid value for %s: %.60s: want %s",
		       given->key, str_or(given->value, "nothing"), wanted);
}

/* An empty value is refused, because "?dry-run" must not change anything. */
static int
decode_dry_run(enum op op, const struct kv *given, struct params *to,
	       struct err *e)
{
	const bool is_declared = params_is_declared(op, PARAM(dry_run));
	bool is_asked;

	if (!is_declared && op_only_reads(op))
		return 0;
	if (!read_strict(given->value, &is_asked))
		return refuse_value(given, "true or false", e);
	if (is_asked && !is_declared)
		return err_set(e, -EINVAL,
			       "this operation has no dry run, so nothing was "
			       "done: omit %s to carry it out",
			       given->key);
	to->dry_run |= is_asked;
	return 0;
}

static int
decode_one(enum op op, const struct kv *given, struct arena *a,
	   struct params *to, struct err *e)
{
	const char *wanted = NULL;

	if (is_dry_run(given->key))
		return decode_dry_run(op, given, to, e);
	params_each (p) {
		if (!(p->kind == PARAM_PREFIX ? str_starts(given->key, p->name)
					      : str_eq(given->key, p->name)) ||
		    !params_is_declared(op, p->member))
			continue;
		if (p->kind == PARAM_PREFIX)
			*array_push((struct kvs *)member_of(to, p), a) = *given;
		else if (!str_empty(given->value) || p->kind == PARAM_SWITCH)
			wanted = read_value(p, given->value, a,
					    member_of(to, p));
	}
	return wanted != NULL ? refuse_value(given, wanted, e) : 0;
}

int
params_decode(enum op op, const struct kvs *query, struct arena *a,
	      struct params *ret, struct err *e)
{
	struct params all = { 0 };

	for (uint32_t i = 0; i < query->count; i++) {
		const struct kv given = { str_or(query->v[i].key, ""),
					  str_or(query->v[i].value, "") };

		if (decode_one(op, &given, a, &all, e) < 0)
			return -EINVAL;
	}
	*ret = all;
	return 0;
}

/* Returns query with the values of all. */
static struct kvs
merge(struct kvs query, const struct kvs *all, struct arena *a)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (!str_eq(kvs_get(&query, all->v[i].key), all->v[i].value))
			query = kvs_with(&query, a, all->v[i].key,
					 all->v[i].value);
	return query;
}

struct kvs
params_encode(const struct kvs *query, const struct params *from,
	      const struct params *to, struct arena *a)
{
	struct kvs ret = *query;

	params_each (p) {
		const char *value;

		if (p->kind == PARAM_PREFIX) {
			ret = merge(ret, member_of(to, p), a);
			continue;
		}
		value = write_value(p, member_of(to, p), a);
		/* The receiver may not know the client's spelling. */
		if ((p->kind == PARAM_DRY && value != NULL) ||
		    !str_eq(value, write_value(p, member_of(from, p), a)))
			ret = kvs_with(&ret, a, p->name, value);
	}
	return ret;
}

void
params_copy(const struct params *p, struct arena *a, struct params *ret)
{
	struct params all = *p;

	params_each (row) {
		void *member = member_of(&all, row);

		if (row->kind == PARAM_TEXT)
			*(const char **)member =
				arena_strdup(a, *(const char **)member);
		else if (separator_of(row) != NULL)
			*(struct strings *)member = strings_copy(member, a);
		else if (row->kind == PARAM_PREFIX)
			*(struct kvs *)member = kvs_copy(member, a);
	}
	*ret = all;
}

bool
params_roll_back(const struct params *p)
{
	return str_eq(p->rollback, "previous") ||
	       str_eq(p->rollback, "preview");
}
