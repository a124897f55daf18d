/* labels.c - see labels.h. */
#include "core/compose/labels/labels.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/compose.h"
#include "core/compose/value.h"

#define LABELS_MAX 5000
#define KEY_MAX 256
#define BETWEEN ", \t\r\n"

static char *
lower(const char *text, struct arena *a)
{
	char *s = arena_strdup(a, text);

	for (char *c = s; *c != '\0'; c++)
		if (*c >= 'A' && *c <= 'Z')
			*c += 'a' - 'A';
	return s;
}

struct labels
labels_below(struct translation *t, struct labels of, const char *fmt, ...)
{
	struct labels found = { 0 };
	char prefix[2 * KEY_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(prefix, sizeof(prefix), fmt, args);
	va_end(args);
	for (uint32_t i = 0; i < of.count; i++) {
		struct label l = of.v[i];

		if (!str_starts(l.key, prefix))
			continue;
		l.option = l.key + strlen(prefix);
		*array_push(&found, t->a) = l;
	}
	return found;
}

const struct label *
labels_find(struct labels of, const char *option)
{
	const struct label *l = of.v;

	for (uint32_t i = 0; i < of.count; i++, l++)
		if (str_eq(l->option, option))
			return l;
	return NULL;
}

struct strings
label_words(struct translation *t, const struct label *l)
{
	const char *at = l != NULL ? l->value : "";
	struct strings words = { 0 };

	for (at += strspn(at, BETWEEN); *at != '\0';
	     at += strspn(at, BETWEEN)) {
		size_t len = strcspn(at, BETWEEN);

		*array_push(&words, t->a) = arena_strndup(t->a, at, len);
		at += len;
	}
	return words;
}

bool
label_is_true(const struct label *l)
{
	return l != NULL &&
	       (str_cmp_nocase(l->value, "true") == 0 ||
		str_cmp_nocase(l->value, "t") == 0 || str_eq(l->value, "1"));
}

const char *
label_reference(struct translation *t, const char *name)
{
	char *s = lower(name, t->a);

	if (str_ends(s, "@docker") || str_ends(s, "@swarm"))
		*strrchr(s, '@') = '\0';
	return s;
}

static const char *
line_for(struct translation *t, const struct label *l, const char *text)
{
	return arena_printf(t->a, "%s:%u: services.%s: %.120s: %s",
			    l->place->file, l->place->line, l->service->key,
			    l->written, text);
}

int
label_refuse(struct translation *t, const struct label *l, const char *fmt, ...)
{
	char why[ERR_MSG_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(why, sizeof(why), fmt, args);
	va_end(args);
	return err_set(t->e, -EINVAL, "%s", line_for(t, l, why));
}

int
label_unknown(struct translation *t, const struct label *l)
{
	return label_refuse(t, l,
			    "routes have no equivalent of this: remove the "
			    "label, or use x-routes for this service");
}

void
label_notice(struct translation *t, const struct label *l, const char *text)
{
	strings_add(t->notices, t->a, line_for(t, l, text));
}

struct doc *
labels_member(struct translation *t, struct doc *d, const char *key,
	      enum doc_kind kind)
{
	struct doc *member = key != NULL ? doc_get(d, key) : NULL;

	if (member != NULL)
		return member;
	member = array_push(d, t->a);
	*member = (struct doc){ kind, .key = key, .file = t->from->place->file,
				.line = t->from->place->line };
	return member;
}

void
labels_set(struct translation *t, struct doc *d, const char *key,
	   const char *text)
{
	struct doc *member = labels_member(t, d, key, DOC_STRING);

	member->text = text;
	member->filled = true;
}

/* ---- the file ------------------------------------------------------------ */

static struct label
read_label(const struct doc *service, const struct doc *d, struct arena *a)
{
	struct label l = { .written = d->key,
			   .value = str_or(scalar_text(d), ""),
			   .place = d,
			   .service = service };
	size_t len = strcspn(l.value, "=");

	if (l.written == NULL) {
		l.written = arena_strndup(a, l.value, len);
		l.value += len + (l.value[len] == '=');
	}
	l.key = l.option = lower(l.written, a);
	return l;
}

struct labels
labels_of(const struct doc *service, struct arena *a)
{
	const struct doc *lists[] = { doc_get(doc_get(service, "deploy"),
					      "labels"),
				      doc_get(service, "labels") };
	struct labels found = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
		for (uint32_t k = 0; lists[i] != NULL && k < lists[i]->count;
		     k++) {
			struct label l =
				read_label(service, &lists[i]->v[k], a);

			if (str_eq(l.key, "traefik.enable") &&
			    !label_is_true(&l))
				return (struct labels){ 0 };
			if (str_starts(l.key, "traefik.") ||
			    str_starts(l.key, "caddy"))
				*array_push(&found, a) = l;
		}
	}
	return found;
}

/* A middleware serves the routers of all services. */
static int
collect(struct translation *t, struct labels own)
{
	for (uint32_t i = 0; i < own.count; i++) {
		const struct label *l = &own.v[i];
		bool is_shared =
			str_starts(l->key, "traefik.http.middlewares.") ||
			str_starts(l->key, "traefik.tcp.middlewares.");
		const struct label *same =
			labels_find(is_shared ? t->all : own, l->key);

		if (t->all.count == LABELS_MAX || strlen(l->key) > KEY_MAX)
			return label_refuse(t, l,
					    "at most %d labels are read, with "
					    "names of %d bytes",
					    LABELS_MAX, KEY_MAX);
		if (same != NULL && !str_eq(same->value, l->value))
			return label_refuse(t, l,
					    "it has a different value on line "
					    "%u: remove one",
					    same->place->line);
		if (!is_shared || same == NULL)
			*array_push(&t->all, t->a) = *l;
	}
	return 0;
}

static int
translate(struct translation *t, struct doc *service)
{
	t->own = labels_of(service, t->a);
	t->routes =
		(struct doc){ DOC_LIST, .key = "x-routes",
			      .file = service->file, .line = service->line };
	if (doc_get(service, "x-routes") != NULL)
		return 0;
	if (traefik_routes(t) < 0 || caddy_routes(t) < 0 ||
	    uncloud_routes(t, service) < 0)
		return -EINVAL;
	if (t->routes.count > 0)
		doc_put(service, &t->routes, t->a);
	return 0;
}

int
compose_routes_from_labels(struct doc *d, struct arena *a,
			   struct strings *notices, struct err *e)
{
	const struct doc *services = doc_get(d, "services"),
			 *secrets = doc_get(d, "secrets");
	struct translation t = { a, notices, e,
				 .secrets = { DOC_MAP, .key = "secrets",
					      .file = d->file } };
	uint32_t count = services != NULL ? services->count : 0;
	int r = 0;

	for (uint32_t i = 0; secrets != NULL && i < secrets->count; i++)
		*array_push(&t.secrets, a) = secrets->v[i];
	for (uint32_t i = 0; i < count && r == 0; i++)
		r = collect(&t, labels_of(&services->v[i], a));
	for (uint32_t i = 0; i < count && r == 0; i++)
		r = translate(&t, &services->v[i]);
	if (r == 0 && t.secrets.count > 0)
		doc_put(d, &t.secrets, a);
	return r;
}
