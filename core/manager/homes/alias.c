/* alias.c - see alias.h. */
#include "core/manager/homes/alias.h"

#include <string.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/model/compose_names.h"
#include "core/model/stack/protect.h"
#include "core/model/volumes.h"

#define NAME_CHARS                                                             \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"
#define NAME_LEN_MAX 255
#define HASH_LEN 8 /* the digits that end the name of an anonymous volume */

/* Advice contains an alias without quotes, and --accept splits at commas. */
static const char *
join(const char *owner, const char *path, struct arena *a)
{
	return path != NULL && path[strspn(path, NAME_CHARS "/@+")] == '\0' &&
			       !str_ends(path, ".")
		       ? arena_printf(a, "%s:%s", owner, path)
		       : NULL;
}

/* The name begins with "SERVICE.SLOT.". */
static const char *
of_anonymous(const struct volume_object *o, struct arena *a)
{
	size_t len = strcspn(o->name, ".");

	if (o->name[len] == '.' && !str_starts(o->name + len, ".1."))
		len += 1 + strcspn(o->name + len + 1, ".");
	return join(arena_strndup(a, o->name, len), o->unnamed_at, a);
}

/* For a path that the volume's name does not reveal. s may be NULL. */
static const char *
of_mount(const struct service *s, const char *name, struct arena *a)
{
	const struct container_spec *c =
		s != NULL ? s->spec.task.container : NULL;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];
		const enum path_kind kind = path_volume_mounted(m);

		if (kind != 0 && str_eq(m->source, name) &&
		    (kind == PATH_FILE || str_empty(m->volume->subpath)))
			return join(s->spec.name, m->target, a);
	}
	return NULL;
}

/* For a volume that no service has used yet, such as a clone. */
static const char *
stack_in_name(const struct state *state, const char *name)
{
	const char *ret = "";

	state_each (struct service, s, state, OBJECT_SERVICE) {
		const char *stack = service_stack(s);

		if (str_starts(name, stack) && name[strlen(stack)] == '_' &&
		    strlen(stack) > strlen(ret))
			ret = stack;
	}
	return ret;
}

static const char *
of_path(const struct state *state, const struct volume_object *o,
	struct arena *a)
{
	const char *stack = kvs_get(&o->labels, LABEL_PROTECT_STACK);
	const struct service *s = NULL;

	for (uint32_t i = 0; i < o->claims.count && s == NULL; i++)
		s = state_named(state, OBJECT_SERVICE, o->claims.v[i].service);
	if (stack == NULL)
		stack = s != NULL ? service_stack(s)
				  : stack_in_name(state, o->name);
	if (str_empty(stack))
		return NULL;
	return join(stack, path_volume_path(stack, o->name, a), a)
		       ?: of_mount(s, o->name, a);
}

/* Returns NULL if o has no alias. */
static const char *
alias_of(const struct state *state, const struct volume_object *o,
	 struct arena *a)
{
	if (o->kind == VOLUME_FOLDER)
		return NULL;
	if (!str_empty(o->unnamed_at))
		return of_anonymous(o, a);
	return path_volume_kind(o->name) != 0 ? of_path(state, o, a) : NULL;
}

const char *
alias_of_directory(const char *stack, const char *name, struct arena *a)
{
	return path_volume_kind(name) == PATH_FOLDER
		       ? join(stack, path_volume_path(stack, name, a), a)
				 ?: name
		       : name;
}

const char *
alias_resolve(const struct state *state, const char *word, struct arena *a)
{
	const char *found = NULL;
	bool exists = false, is_ambiguous = false;

	if (word == NULL || strchr(word, ':') == NULL)
		return word;
	state_each (struct volume_object, o, state, OBJECT_VOLUME) {
		const bool has_home = !str_empty(o->node_id);

		/* Names and aliases both begin with the stack's name. */
		if (strncmp(o->name, word, strcspn(word, "_:")) != 0 ||
		    (exists && !has_home) ||
		    !str_eq(str_or(alias_of(state, o, a), ""), word))
			continue;
		is_ambiguous = found != NULL && exists == has_home &&
			       (is_ambiguous || !str_eq(found, o->name));
		found = o->name;
		exists = has_home;
	}
	return found != NULL && !is_ambiguous ? found : word;
}

/* ---- texts --------------------------------------------------------------- */

static const char *
alias_of_name(const struct state *state, const char *name, struct arena *a)
{
	const struct object_span all =
		state_all_named(state, OBJECT_VOLUME, name);

	for (size_t i = 0; i < all.count; i++) {
		const char *alias = alias_of(state, all.v[i], a);

		if (alias != NULL &&
		    str_eq(alias_resolve(state, alias, a), name))
			return alias;
	}
	return NULL;
}

/* In JSON, the closing quote may be escaped. */
static bool
is_literal(char before, const char *after)
{
	return before == '/' || before == '=' ||
	       (*after != '\0' && strchr("/=@", *after) != NULL) ||
	       (before == '"' && after[*after == '\\'] == '"');
}

/* Returns NULL if the word stays. Most words need no lookup. */
static const char *
alias_of_word(const struct state *state, const char *word, size_t len,
	      struct arena *a)
{
	char name[NAME_LEN_MAX + 1];

	if (len > NAME_LEN_MAX || memchr(word, '.', len) == NULL)
		return NULL;
	memcpy(name, word, len);
	name[len] = '\0';
	return path_volume_kind(name) != 0 || (len > HASH_LEN &&
					       name[len - HASH_LEN - 1] == '-')
		       ? alias_of_name(state, name, a)
		       : NULL;
}

const char *
alias_text(const struct state *state, const char *text, struct arena *a)
{
	owned(buf_fini) struct buf out = { 0 };
	const char *copied = text;

	for (const char *at = str_or(text, ""); *at != '\0';) {
		size_t len = strspn(at, NAME_CHARS);
		const char *alias = NULL;

		while (len > 0 && at[len - 1] == '.') /* ends a sentence */
			len--;
		if (len > 0 && !is_literal(at > text ? at[-1] : ' ', at + len))
			alias = alias_of_word(state, at, len, a);
		if (alias != NULL) {
			buf_put(&out, copied, (size_t)(at - copied));
			buf_puts(&out, alias);
			copied = at + len;
		}
		if (len == 0) /* the "n" of "\n" begins no word */
			len = *at == '\\' && at[1] != '\0' ? 2 : 1;
		at += len;
	}
	if (copied == text)
		return text;
	buf_puts(&out, copied);
	return arena_strdup(a, buf_cstr(&out));
}
