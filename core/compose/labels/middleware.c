/* middleware.c - Traefik's middlewares, as keys of a route. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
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
	return label_refuse(
		u->t, u->l,
		"a route takes one middleware of this kind: merge them");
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
			return label_refuse(u->t, u->l,
					    "a route strips only its own path: "
					    "make it the router's PathPrefix");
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
	label_notice(u->t, u->options.v, "routes do not compress");
	return 0;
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

	if (u->row->key == NULL)
		labels_set(u->t, all, strrchr(u->l->written, '.') + 1,
			   u->l->value);
	else if (label_is_true(u->l))
		labels_set(u->t, all, u->row->key, "");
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
	{ "basicauth.removeheader", request_header, .key = "Authorization" },
	{ .name = "basicauth.realm" },
	{ "forwardauth.address", forward, .key = "forward" },
	{ "forwardauth.authresponseheaders", forward_headers,
	  .key = "headers" },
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

/* A guard that lacks its main option lets no request pass in Traefik. */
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
			"the middleware lacks its users or its address");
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
				"chain has itself",
				MIDDLEWARES_MAX);
		if (u.options.count == 0)
			return label_refuse(
				t, list,
				"the middleware %.80s may be a guard, and no "
				"label of this stack defines it: add its "
				"labels, or give the service x-routes",
				u.name);
		if (apply(&u) < 0)
			return -EINVAL;
	}
	return u.redirects ? TO_HTTPS : 0;
}
