/* answers.c - reads what registries answer; see answers.h. */
#include "net/registry/answers.h"

#include <stdio.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/protocol/registry.h"

#define MESSAGE_MAX 160
#define PLATFORMS_MAX 12 /* named in a message */

/* ---- challenges (RFC 9110, 11.6.1) ----------------------------------- */

static const char separators[] = " \t,";
static const char token_ends[] = " \t,=\"";

/* Reads a word or a quoted string. */
static const char *
read_value(const char **at, struct arena *a)
{
	const char *s = *at;
	size_t len = strcspn(s, token_ends);
	char *value, *to;

	if (*s != '"') {
		*at += len;
		return arena_strndup(a, s, len);
	}
	to = value = arena_alloc(a, strlen(s) + 1);
	for (s++; *s != '\0' && *s != '"'; s++) {
		if (*s == '\\' && s[1] != '\0')
			s++;
		*to++ = *s;
	}
	*at = *s == '"' ? s + 1 : s;
	return value;
}

static void
set_parameter(struct challenge *c, const char *name, const char *value)
{
	if (str_cmp_nocase(name, "realm") == 0)
		c->realm = value;
	else if (str_cmp_nocase(name, "service") == 0)
		c->service = value;
	else if (str_cmp_nocase(name, "scope") == 0)
		c->scope = value;
}

static enum challenge_scheme
scheme_of(const char *name)
{
	if (str_cmp_nocase(name, "Bearer") == 0)
		return CHALLENGE_BEARER;
	return str_cmp_nocase(name, "Basic") == 0 ? CHALLENGE_BASIC
						  : CHALLENGE_NONE;
}

static void
keep_better(struct challenge *best, const struct challenge *c)
{
	/* Without a realm, there is no token server. */
	if (c->scheme == CHALLENGE_BEARER && c->realm == NULL)
		return;
	if (c->scheme > best->scheme)
		*best = *c;
}

void
challenge_read(const char *header, struct arena *a, struct challenge *ret)
{
	struct challenge c = { 0 };
	const char *at = header;

	*ret = c;
	for (;;) {
		const char *name;
		size_t len;

		at += strspn(at, separators);
		len = strcspn(at, token_ends);
		if (*at == '\0')
			break;
		name = arena_strndup(a, at, len);
		at += len;
		at += strspn(at, " \t");
		if (*at == '=') {
			at++;
			at += strspn(at, " \t");
			set_parameter(&c, name, read_value(&at, a));
		} else if (len == 0) {
			at++; /* a stray quote */
		} else {
			keep_better(ret, &c);
			c = (struct challenge){ .scheme = scheme_of(name) };
		}
	}
	keep_better(ret, &c);
}

/* ---- tokens and errors ----------------------------------------------- */

const char *
answer_token(const char *text, size_t len, struct arena *a)
{
	struct registry_token t;
	struct err ignored;
	const char *token;

	if (model_json_read(&registry_token_type, text, len, a, &t, &ignored) <
	    0)
		return NULL;
	token = str_or(t.token, t.access_token);
	/* The token goes into a header, so it must be printable ASCII without
	 * spaces. */
	for (const char *s = str_or(token, ""); *s != '\0'; s++)
		if (*s <= ' ' || *s >= 0x7f)
			return NULL;
	return str_empty(token) ? NULL : token;
}

const char *
answer_identity(const char *text, size_t len, struct arena *a)
{
	struct registry_token t;
	struct err ignored;

	return model_json_read(&registry_token_type, text, len, a, &t,
			       &ignored) == 0 &&
			       !str_empty(t.refresh_token)
		       ? t.refresh_token
		       : NULL;
}

const char *
answer_printable(const char *s, struct arena *a)
{
	char *clean = arena_strndup(a, s, strnlen(s, MESSAGE_MAX));

	for (char *c = clean; *c != '\0'; c++)
		if (*c < ' ' || *c >= 0x7f)
			*c = '?';
	return clean;
}

/* Returns the first line of an answer in plain text, or "" for HTML, XML and
 * JSON of an unknown form. */
static const char *
plain_line(const char *text, size_t len, struct arena *a)
{
	char *s = arena_strndup(a, text, min_u64(len, MESSAGE_MAX));

	s += strspn(s, " \t\r\n");
	s[strcspn(s, "\r\n")] = '\0';
	return strchr("<{[", *s) != NULL ? "" : s;
}

const char *
answer_message(const char *text, size_t len, struct arena *a)
{
	struct registry_errors list;
	struct err ignored;
	const char *message;

	if (model_json_read(&registry_errors_type, text, len, a, &list,
			    &ignored) < 0)
		message = plain_line(text, len, a);
	else if (list.errors.count > 0)
		message =
			str_or(list.errors.v[0].message, list.errors.v[0].code);
	else
		message = str_or(list.details,
				 str_or(list.message, list.description));
	return str_empty(message) ? NULL : answer_printable(message, a);
}

/* ---- times ----------------------------------------------------------- */

/* Reads "Wed, 21 Oct 2015 07:28:00 GMT". */
static bool
read_date(const char *s, int64_t *ret_ns)
{
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	char month[4] = "", text[TIME_TEXT_MAX];
	unsigned day, year, hour, minute, second;
	const char *at;
	int end = 0;

	if (sscanf(s, "%*3[A-Za-z], %2u %3[A-Za-z] %4u %2u:%2u:%2u GMT%n", &day,
		   month, &year, &hour, &minute, &second, &end) != 6 ||
	    end == 0 || s[end] != '\0')
		return false;
	at = strstr(months, month);
	if (strlen(month) != 3 || at == NULL || (at - months) % 3 != 0)
		return false;
	snprintf(text, sizeof(text), "%04u-%02u-%02uT%02u:%02u:%02uZ", year,
		 (unsigned)(at - months) / 3 + 1, day, hour, minute, second);
	return time_parse(text, ret_ns);
}

bool
answer_wait(const char *header, int64_t now_ns, int64_t *ret_ns)
{
	uint64_t seconds;
	int64_t then;

	if (str_to_u64(header, &seconds))
		*ret_ns = (int64_t)min_u64(seconds, INT32_MAX) * NS_PER_S;
	else if (read_date(header, &then))
		*ret_ns = then > now_ns ? then - now_ns : 0;
	else
		return false;
	return true;
}

/* ---- indexes --------------------------------------------------------- */

const struct oci_descriptor *
platform_choose(const struct oci_index *index, const char *architecture)
{
	const struct oci_descriptor *best = NULL;
	unsigned best_rank = 0;

	for (uint32_t i = 0; i < index->manifests.count; i++) {
		const struct oci_descriptor *d = &index->manifests.v[i];
		unsigned rank = oci_platform_rank(d->platform, architecture);

		if (oci_is_image(d) && d->platform != NULL &&
		    rank > best_rank) {
			best = d;
			best_rank = rank;
		}
	}
	if (best != NULL)
		return best;
	/* A single image without a platform may be for any platform; its
	 * configuration says which. */
	if (index->manifests.count == 1 && oci_is_image(index->manifests.v) &&
	    index->manifests.v[0].platform == NULL)
		return index->manifests.v;
	return NULL;
}

const char *
platform_list(const struct oci_index *index, struct arena *a)
{
	owned(buf_fini) struct buf out = { 0 };
	unsigned count = 0;

	for (uint32_t i = 0; i < index->manifests.count; i++) {
		const struct oci_descriptor *d = &index->manifests.v[i];
		const struct oci_platform *p = d->platform;

		if (!(oci_is_image(d) || oci_is_index(d)) || p == NULL ||
		    ++count > PLATFORMS_MAX)
			continue;
		buf_printf(&out, "%s%.20s/%.20s%s%.20s",
			   out.len > 0 ? ", " : "", str_or(p->os, ""),
			   str_or(p->architecture, ""),
			   str_empty(p->variant) ? "" : "/",
			   str_or(p->variant, ""));
	}
	return arena_strdup(a, out.len > 0 ? buf_cstr(&out) : "none");
}
