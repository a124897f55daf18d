/* name_clash.c - see name_clash.h. */
#include "core/manager/name_clash.h"

#include <string.h>

#include "core/base/id.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/depends.h"
#include "core/model/compose_names.h"

#define CALLED_MAX 100 /* names of one service */

struct service_span
name_all_services(const struct state *s)
{
	const struct object_span all = state_all(s, OBJECT_SERVICE);

	return (struct service_span){ (const struct service **)all.v,
				      (uint32_t)all.count };
}

const struct network_attachment_config *
name_attachment(const struct service *s, const char *network_id)
{
	for (uint32_t i = 0; i < s->spec.task.networks.count; i++)
		if (str_eq(s->spec.task.networks.v[i].target, network_id))
			return &s->spec.task.networks.v[i];
	return NULL;
}

/* Returns the attachment i of s if caller can resolve its names, or NULL. */
static const struct network_attachment_config *
shared_at(const struct service *s, uint32_t i, const struct service *caller)
{
	const struct network_attachment_config *at =
		&s->spec.task.networks.v[i];

	return id_valid(str_or(at->target, "")) &&
			       name_attachment(caller, at->target) != NULL
		       ? at
		       : NULL;
}

struct strings
name_all_for(const struct service *s, const struct service *caller,
	     struct arena *a)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < s->spec.task.networks.count; i++) {
		const struct network_attachment_config *at =
			shared_at(s, i, caller);

		for (uint32_t k = 0; at != NULL && k <= at->aliases.count; k++)
			strings_add(&ret, a,
				    k < at->aliases.count
					    ? str_or(at->aliases.v[k], "")
					    : s->spec.name);
	}
	return ret;
}

static bool
answers(const struct service *s, const struct service *caller, const char *name)
{
	for (uint32_t i = 0; i < s->spec.task.networks.count; i++)
		if ((str_eq(s->spec.name, name) ||
		     strings_has(&s->spec.task.networks.v[i].aliases, name)) &&
		    shared_at(s, i, caller) != NULL)
			return true;
	return false;
}

struct name_owners
name_owners(struct service_span all, const struct service *caller,
	    const char *name, struct arena *a)
{
	owned(arena_fini) struct arena scratch = { 0 };
	struct strings stacks = { 0 };
	struct name_list names = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const char *stack;

		if (!answers(all.v[i], caller, name))
			continue;
		stack = service_stack(all.v[i]);
		if (*stack != '\0' && str_eq(stack, service_stack(caller)))
			return (struct name_owners){ 1, all.v[i]->spec.name };
		if (!strings_has(&stacks, stack))
			*array_push(&stacks, &scratch) = stack;
		name_list_add(&names, &scratch, all.v[i]->spec.name);
	}
	return (struct name_owners){
		stacks.count, arena_strdup(a, name_list_text(&names, &scratch))
	};
}

/* Recognizes a host name in text such as http://db/, user@db, db:5432,
 * DB_HOST=db and -h db. */
static bool
is_host(const char *text, const char *at, const char *end)
{
	static const char *const leads[] = { "://",   "@",	   "HOST=",
					     "host=", "HOSTNAME=", "SERVER=",
					     "ADDR=", "-h " };

	/* In postgres://db:secret@host, it is the user. */
	if (strchr(":/,; \"'", *end) == NULL ||
	    (*end == ':' && end[strcspn(end, "@/ ")] == '@'))
		return false;
	for (size_t i = 0; i < ARRAY_LEN(leads); i++)
		if ((size_t)(at - text) >= strlen(leads[i]) &&
		    str_starts(at - strlen(leads[i]), leads[i]))
			return true;
	return (at == text || strchr("=, \"'", at[-1]) != NULL) &&
	       *end == ':' && end[1] >= '0' && end[1] <= '9';
}

/* strspn() would make a table of these characters in each call. */
static size_t
name_len(const char *text)
{
	const char *at = text;

	while (str_is_alnum(*at) || *at == '_' || *at == '-' || *at == '.')
		at++;
	return (size_t)(at - text);
}

static void
add_hosts(const char *text, struct arena *a, struct strings *to)
{
	for (const char *at = text; *at != '\0' && to->count < CALLED_MAX;) {
		const size_t len = name_len(at);

		if (len > 0 && is_host(text, at, at + len))
			strings_add(to, a, arena_strndup(a, at, len));
		at += len ?: 1;
	}
}

struct strings
name_all_called(const struct service *s, struct arena *a)
{
	const struct container_spec *c = s->spec.task.container;
	struct strings ret = { 0 };

	for (int k = 0; c != NULL && k < 3; k++) {
		const struct strings *lists[] = { &c->env, &c->command,
						  &c->args };

		for (uint32_t i = 0; i < lists[k]->count; i++)
			add_hosts(str_or(lists[k]->v[i], ""), a, &ret);
	}
	return ret;
}

struct strings
name_all_checked(const struct service *s, struct arena *a)
{
	const struct container_spec *c = s->spec.task.container;
	const struct healthcheck *h = c != NULL ? c->healthcheck : NULL;
	struct strings ret = { 0 };

	for (uint32_t i = 0; h != NULL && i < h->test.count; i++)
		add_hosts(str_or(h->test.v[i], ""), a, &ret);
	return ret;
}

bool
name_is_among(const struct service *s, const struct service *caller,
	      struct strings names)
{
	for (uint32_t i = 0; i < names.count; i++)
		if (answers(s, caller, names.v[i]) &&
		    (str_eq(service_stack(s), service_stack(caller)) ||
		     str_eq(names.v[i], s->spec.name)))
			return true;
	return false;
}

bool
name_is_called(const struct service *s, const char *name)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct strings all = name_all_called(s, &a);

	return strings_has(&all, name);
}

bool
name_is_needed(const struct service *s, const struct service *caller,
	       struct arena *a)
{
	const struct strings declared = depends_names(caller, a);

	return name_is_among(s, caller, name_all_called(caller, a)) ||
	       strings_has(&declared, s->spec.name);
}
