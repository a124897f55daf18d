/* middleware.c - Traefik's middlewares, as keys of a route. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/compose/labels/labels.h"
#include "core/compose/value.h"
#include "core/model/proxy/route.h"

#define MIDDLEWARES_MAX 64 /* of a router, with those of its chains */

/* One option of a middleware, as it is applied to a route. */
struct use {
	struct translation *t;
	struct doc *route;
	struct strings names; /* a stack: the last middleware is the next one */
	const char *name;
	struct labels options;
	const struct label *l;
	const struct option *row;
	bool redirects;
};

struct option {
	const char *name;	     /* with a last dot, it is a prefix */
	int (*apply)(struct use *u); /* NULL: it has no effect here */
	const char *key, *value;
};

static int
push_names(struct use *u, const struct label *list)
{
	struct strings names = label_words(u->t, list);

	if (names.count == 0)
		return label_refuse(
			u->t, list,
			"it is empty: name a middleware, or remove the label");
	names.count = (uint32_t)min_u64(names.count, MIDDLEWARES_MAX + 1);
	while (names.count > 0)
		*array_add(&u->names, u->t->a) = names.v[--names.count];
	return 0;
}

static int
chain(struct use *u)
{
	return push_names(u, u->l);
}

/* Two guards of one kind would both have to pass. */
static int
check_first(struct use *u, const struct doc *map)
{
	if (doc_get(map, u->row->key) == NULL)
		return 0;
	return label_refuse(u->t, u->l,
			    "a route can have only one middleware of this "
			    "kind: merge them");
}

static int
set_text(struct use *u, struct doc *map, const char *text)
{
	if (check_first(u, map) < 0)
		return -EINVAL;
	labels_set(u->t, map, u->row->key, text);
	return 0;
}

static int
set_list(struct use *u, struct doc *map)
{
	struct strings words = label_words(u->t, u->l);
	int r = check_first(u, map);
	struct doc *list = labels_member(u->t, map, u->row->key, DOC_LIST);

	for (uint32_t i = 0; i < words.count; i++)
		labels_set(u->t, list, NULL, words.v[i]);
	return r;
}

static struct doc *
auth_of(struct use *u)
{
	return labels_member(u->t, u->route, "auth", DOC_MAP);
}

static int
allow(struct use *u)
{
	return set_list(u, u->route);
}

static int
limit(struct use *u)
{
	return set_text(u, u->route, u->l->value);
}

static int
forward(struct use *u)
{
	return set_text(u, auth_of(u), u->l->value);
}

static int
forward_headers(struct use *u)
{
	return set_list(u, auth_of(u));
}

/* The hashes become a secret of the stack. */
static int
users(struct use *u)
{
	struct translation *t = u->t;
	const char *name = arena_printf(t->a, "%s-users", u->name);
	const struct doc *old = doc_get(&t->secrets, name);
	struct strings lines = label_words(t, u->l);
	owned(buf_fini) struct buf file = { 0 };
	struct kvs ignored;
	struct err why;

	for (uint32_t i = 0; i < lines.count; i++)
		buf_printf(&file, "%s\n", lines.v[i]);
	if (route_users_read((struct bytes){ (uint8_t *)file.p, file.len },
			     t->a, &ignored, &why) < 0)
		return label_refuse(t, u->l, "%s, and write $ as $$", why.msg);
	if (old == NULL)
		labels_set(t, labels_member(t, &t->secrets, name, DOC_MAP),
			   "content", arena_strdup(t->a, buf_cstr(&file)));
	else if (!str_eq(scalar_text(doc_get(old, "content")), buf_cstr(&file)))
		return label_refuse(
			t, u->l, "the file has a secret %s already: rename it",
			name);
	return set_text(u, auth_of(u), name);
}

static int
users_file(struct use *u)
{
	static const char folder[] = "/run/secrets/";

	if (!str_starts(u->l->value, folder))
		return label_refuse(
			u->t, u->l,
			"make the file a secret of the stack, and write %sNAME",
			folder);
	return set_text(u, auth_of(u), u->l->value + strlen(folder));
}

/* Traefik strips the first prefix that a request has. */
static int
strip(struct use *u)
{
	const char *path = str_or(scalar_text(doc_get(u->route, "path")), "");
	struct strings prefixes = label_words(u->t, u->l);

	for (uint32_t i = 0; i < prefixes.count; i++) {
		struct route_spec of = { .path = prefixes.v[i] };

		route_normalize(&of, u->t->a);
		if (str_eq(of.path, path))
			return *path != '\0' ? set_text(u, u->route, "true")
					     : 0;
		if (str_starts(of.path, path) || str_starts(path, of.path))
			return label_refuse(
				u->t, u->l,
				"a route can only strip its own path: use that "
				"path as the router's PathPrefix");
	}
	return 0;
}

static int
redirect(struct use *u)
{
	u->redirects = true;
	return str_eq(u->l->value, u->row->value) ? 0
						  : label_unknown(u->t, u->l);
}

static int
compress(struct use *u)
{
	if (!str_eq(u->l->value, "false") || !str_eq(u->l->option, "compress"))
		labels_set(u->t, u->route, "compress", "true");
	return 0;
}

static const char *
option_or(const struct use *u, const char *name, const char *fallback)
{
	const struct label *l = labels_find(u->options, name);

	return l != NULL ? l->value : fallback;
}

/* A client may use up its limit at once. So the unit is the shortest one whose
 * limit has room for the burst. */
static int
rate_limit(struct use *u)
{
	static const uint64_t seconds[] = { 1, 60, 3600 };
	const char *period = option_or(u, "ratelimit.period", "1");
	uint64_t average, burst, count;
	int64_t period_ns;
	size_t i = 0;

	if (!str_to_u64(u->l->value, &average) || average > UINT32_MAX ||
	    !str_to_u64(option_or(u, "ratelimit.burst", "1"), &burst) ||
	    !(duration_parse(period, &period_ns) ||
	      duration_parse(arena_printf(u->t->a, "%ss", period),
			     &period_ns)) ||
	    period_ns < NS_PER_MS)
		return label_refuse(u->t, u->l,
				    "want numbers as average and burst, and a "
				    "period such as 1m");
	if (average == 0)
		return 0;
	do
		count = average * seconds[i] * 1000 /
			(uint64_t)(period_ns / NS_PER_MS);
	while (++i < ARRAY_LEN(seconds) && count < max_u64(burst, 1));
	return set_text(u, u->route,
			arena_printf(u->t->a, "%llu/%c",
				     (unsigned long long)count, "smh"[i - 1]));
}

/* Returns text without one of the heads and one of the tails; or NULL. */
static const char *
between(const char *text, const char *const *heads, const char *const *tails,
	struct arena *a)
{
	while (*heads != NULL && !str_starts(text, *heads))
		heads++;
	if (*heads == NULL)
		return NULL;
	text += strlen(*heads);
	while (*tails != NULL && !str_ends(text, *tails))
		tails++;
	return *tails != NULL
		       ? arena_strndup(a, text, strlen(text) - strlen(*tails))
		       : NULL;
}

/* Returns the HOST[/PATH] that a regex matches with all below it, or NULL. */
static const char *
literal_of(const char *regex, struct arena *a)
{
	static const char *const heads[] = { "https?://", "https://", NULL };
	static const char *const tails[] = { "(.*)", "(.*)$", NULL };
	const char *text = between(regex + (*regex == '^'), heads, tails, a);
	char *name = arena_strdup(a, text), *to = name;

	if (text == NULL || strpbrk(text, "()[]{}|?*+^$") != NULL)
		return NULL;
	for (; *text != '\0'; text++) {
		text += *text == '\\' && (text[1] == '.' || text[1] == '/');
		if (*text == '\\')
			return NULL;
		*to++ = *text;
	}
	*to = '\0';
	return name;
}

/* A router may have further hosts, which the regex leaves alone. */
static int
redirect_regex(struct use *u)
{
	static const char *const heads[] = { "https://", NULL };
	static const char *const tails[] = { "${1}", "$1", NULL };
	struct arena *a = u->t->a;
	const char *from = literal_of(u->l->value, a);
	const char *to = between(option_or(u, "redirectregex.replacement", ""),
				 heads, tails, a);
	struct route_spec r = { 0 };
	struct err ignored;

	if (from == NULL || to == NULL ||
	    route_read(from, a, &r, &ignored) < 0 || r.port != 0 ||
	    str_ends(from, "/") != str_ends(to, "/"))
		return label_refuse(
			u->t, u->l,
			"want ^https?://HOST/PATH/(.*), replaced by "
			"https://HOST/PATH/${1}");
	if (!str_eq(r.host, scalar_text(doc_get(u->route, "host"))))
		return 0;
	if (!str_eq(r.path, scalar_text(doc_get(u->route, "path"))))
		return label_refuse(u->t, u->l,
				    "a route can only redirect its own path: "
				    "use that path as the router's PathPrefix");
	if (!label_is_true(labels_find(u->options, "redirectregex.permanent")))
		labels_set(u->t, u->route, "redirect_status", "307");
	to = arena_strndup(a, to, strlen(to) - str_ends(to, "/"));
	return set_text(u, u->route,
			strchr(to, '/') == NULL && !str_empty(r.path)
				? arena_printf(a, "%s/", to)
				: to);
}

/* Unlike in Traefik, tasks get the password only on request. */
static int
keep_password(struct use *u)
{
	return label_is_true(u->l) ? 0 : set_text(u, auth_of(u), "true");
}

/* Of two middlewares, the first one sees the answer last. */
static void
set_header(struct use *u, const char *name, const char *value)
{
	struct doc *all = labels_member(u->t, u->route, "headers", DOC_MAP);

	if (doc_get(all, name) == NULL)
		labels_set(u->t, all, name, value);
}

/* With a value in its row, the option is a switch. */
static int
header(struct use *u)
{
	if (u->row->key == NULL)
		set_header(u, strrchr(u->l->written, '.') + 1, u->l->value);
	else if (u->row->value == NULL)
		set_header(u, u->row->key, u->l->value);
	else if (label_is_true(u->l))
		set_header(u, u->row->key, u->row->value);
	return 0;
}

static int
request_header(struct use *u)
{
	struct doc *all =
		labels_member(u->t, u->route, "request_headers", DOC_MAP);

	labels_set(u->t, all, strrchr(u->l->written, '.') + 1, u->l->value);
	return 0;
}

static int
hsts(struct use *u)
{
	bool below = label_is_true(
		labels_find(u->options, "headers.stsincludesubdomains"));
	bool preload =
		label_is_true(labels_find(u->options, "headers.stspreload"));

	set_header(u, "Strict-Transport-Security",
		   arena_printf(u->t->a, "max-age=%s%s%s", u->l->value,
				below ? "; includeSubDomains" : "",
				preload ? "; preload" : ""));
	return 0;
}

/* They are applied in this order. */
static const struct option options[] = {
	{ "chain.middlewares", .apply = chain },
	{ "ipallowlist.sourcerange", allow, .key = "allow" },
	{ "ipwhitelist.sourcerange", allow, .key = "allow" },
	{ "basicauth.users", users, .key = "users" },
	{ "basicauth.usersfile", users_file, .key = "users" },
	{ "basicauth.removeheader", keep_password, .key = "keep_password" },
	{ .name = "basicauth.realm" },
	{ "forwardauth.address", forward, .key = "forward" },
	{ "forwardauth.authresponseheaders", forward_headers,
	  .key = "headers" },
	{ .name = "forwardauth.addauthcookiestoresponse" },
	{ .name = "forwardauth.trustforwardheader" },
	{ .name = "forwardauth.maxresponsebodysize" },
	{ "stripprefix.prefixes", strip, .key = "strip" },
	{ .name = "stripprefix.forceslash" },
	{ "buffering.maxrequestbodybytes", limit, .key = "max_body" },
	{ .name = "buffering.memrequestbodybytes" },
	{ .name = "buffering.memresponsebodybytes" },
	{ "redirectscheme.scheme", redirect, .value = "https" },
	{ "redirectscheme.port", redirect, .value = "443" },
	{ .name = "redirectscheme.permanent" },
	{ "redirectregex.regex", redirect_regex, .key = "redirect" },
	{ .name = "redirectregex.replacement" },
	{ .name = "redirectregex.permanent" },
	{ "ratelimit.average", rate_limit, .key = "rate_limit" },
	{ .name = "ratelimit.period" },
	{ .name = "ratelimit.burst" },
	{ "compress", .apply = compress },
	{ "compress.", .apply = compress },
	{ .name = "retry." },
	{ "headers.customrequestheaders.", .apply = request_header },
	{ "headers.stsseconds", .apply = hsts },
	{ .name = "headers.stsincludesubdomains" },
	{ .name = "headers.stspreload" },
	{ .name = "headers.forcestsheader" },
	{ "headers.customframeoptionsvalue", header, .key = "X-Frame-Options" },
	{ "headers.framedeny", header, "X-Frame-Options", "DENY" },
	{ "headers.contenttypenosniff", header, "X-Content-Type-Options",
	  "nosniff" },
	{ "headers.browserxssfilter", header, "X-XSS-Protection",
	  "1; mode=block" },
	{ "headers.contentsecuritypolicy", header,
	  .key = "Content-Security-Policy" },
	{ "headers.referrerpolicy", header, .key = "Referrer-Policy" },
	{ "headers.permissionspolicy", header, .key = "Permissions-Policy" },
	{ "headers.customresponseheaders.", .apply = header },
};

static bool
is_of_row(const struct label *l, const struct option *row)
{
	return str_ends(row->name, ".") ? str_starts(l->option, row->name)
					: str_eq(l->option, row->name);
}

static int
check_options(struct use *u)
{
	for (uint32_t i = 0; i < u->options.count; i++) {
		const struct label *l = &u->options.v[i];
		bool is_known = false;

		for (size_t k = 0; k < ARRAY_LEN(options); k++)
			is_known |= is_of_row(l, &options[k]);
		if (!is_known)
			return label_unknown(u->t, l);
	}
	return 0;
}

/* In Traefik, an access rule without its main option blocks all requests. */
static int
check_guard(struct use *u)
{
	const struct label *l = u->options.v;
	const struct doc *auth = doc_get(u->route, "auth");

	if ((str_starts(l->option, "basicauth.") &&
	     doc_get(auth, "users") == NULL) ||
	    (str_starts(l->option, "forwardauth.") &&
	     doc_get(auth, "forward") == NULL))
		return label_refuse(
			u->t, l,
			"the middleware is missing its users or its address");
	return 0;
}

static int
apply(struct use *u)
{
	int r = check_options(u);

	for (size_t k = 0; k < ARRAY_LEN(options); k++) {
		u->row = &options[k];
		for (uint32_t i = 0; i < u->options.count && r == 0; i++) {
			u->l = &u->options.v[i];
			if (u->row->apply != NULL && is_of_row(u->l, u->row))
				r = u->row->apply(u);
		}
	}
	return r < 0 ? r : check_guard(u);
}

int
traefik_middlewares(struct translation *t, const struct label *list,
		    struct doc *route)
{
	struct use u = { t, .route = route };

	if (list == NULL)
		return 0;
	if (push_names(&u, list) < 0)
		return -EINVAL;
	for (int count = 0; u.names.count > 0; count++) {
		u.name = label_reference(t, u.names.v[--u.names.count]);
		u.options = labels_below(
			t, t->all, "traefik.%s.middlewares.%s.",
			str_starts(list->key, "traefik.tcp.") ? "tcp" : "http",
			u.name);
		if (count == MIDDLEWARES_MAX)
			return label_refuse(
				t, list,
				"there are more than %d middlewares, or a "
				"chain includes itself",
				MIDDLEWARES_MAX);
		if (u.options.count == 0)
			return label_refuse(
				t, list,
				"the middleware %.80s may restrict access, but "
				"no label of this stack defines it: add its "
				"labels, or give the service x-routes",
				u.name);
		if (apply(&u) < 0)
			return -EINVAL;
	}
	return u.redirects ? TO_HTTPS : 0;
}
