/* credentials.c - see credentials.h. */
#include "net/cli/image/credentials.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/base64.h"
#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/image/credential_helper.h"
#include "net/cli/image/docker_config.h"

#define HUB "docker.io"
#define HUB_KEY "https://index.docker.io/v1/"
/* The user name with which a helper keeps an identity token. */
#define TOKEN_USER "<token>"

/* Returns the registry's name in Docker's client. */
static const char *
key_of(const char *registry)
{
	return str_eq(registry, HUB) ? HUB_KEY : registry;
}

/* Returns the helper for the registry, or NULL. */
static const char *
helper_of(const json_t *config, const char *registry)
{
	const json_t *helpers = json_object_get(config, "credHelpers");
	const char *name =
		json_string_value(json_object_get(helpers, key_of(registry)));

	if (str_empty(name))
		name = json_string_value(json_object_get(helpers, registry));
	if (str_empty(name))
		name = json_string_value(json_object_get(config, "credsStore"));
	return str_empty(name) ? NULL : name;
}

/* ---- the file -------------------------------------------------------- */

/* Returns each spelling of the registry, such as "https://HOST/v1/". */
static struct strings
find_keys(const json_t *auths, const char *registry, struct arena *a)
{
	struct strings all = { 0 };
	const char *key;
	json_t *entry;

	json_object_foreach((json_t *)auths, key, entry)
	{
		if (str_eq(registry_host(key, a), registry))
			*array_push(&all, a) = arena_strdup(a, key);
	}
	return all;
}

/* Returns the key of the login, or NULL. "docker login" by the browser also
 * stores two tokens, which no registry accepts. */
static const char *
find_key(const json_t *auths, const char *registry, struct arena *a)
{
	const struct strings all = find_keys(auths, registry, a);

	if (strings_has(&all, key_of(registry)))
		return key_of(registry);
	for (uint32_t i = 0; i < all.count; i++)
		if (!str_eq(all.v[i], HUB_KEY "access-token") &&
		    !str_eq(all.v[i], HUB_KEY "refresh-token"))
			return all.v[i];
	return NULL;
}

static bool
read_entry(const json_t *entry, struct arena *a, struct registry_auth *ret)
{
	owned(buf_fini) struct buf pair = { 0 };
	const char *auth = json_string_value(json_object_get(entry, "auth"));
	const char *token =
		json_string_value(json_object_get(entry, "identitytoken"));
	const char *colon;

	*ret = (struct registry_auth){
		.username = arena_strdup(a, json_string_value(json_object_get(
						    entry, "username"))),
		.password = arena_strdup(a, json_string_value(json_object_get(
						    entry, "password"))),
	};
	if (!str_empty(auth) && base64_read(auth, strlen(auth), &pair)) {
		colon = strchr(buf_cstr(&pair), ':');
		if (colon != NULL) {
			ret->username = arena_strndup(a, pair.p,
						      (size_t)(colon - pair.p));
			ret->password = arena_strdup(a, colon + 1);
		}
		mem_wipe(pair.p, pair.len);
	}
	if (!str_empty(token))
		ret->identity_token = arena_strdup(a, token);
	return !str_empty(ret->username) || !str_empty(token);
}

static json_t *
make_entry(const struct registry_auth *login, struct arena *a)
{
	const char *pair = arena_printf(a, "%s:%s", str_or(login->username, ""),
					str_or(login->password, ""));
	json_t *entry = json_object();
	struct buf text = { 0 };

	base64_put(&text, pair, strlen(pair));
	(void)json_object_set_new(entry, "auth", json_string(buf_cstr(&text)));
	if (!str_empty(login->identity_token))
		(void)json_object_set_new(entry, "identitytoken",
					  json_string(login->identity_token));
	mem_wipe(text.p, text.len);
	buf_fini(&text);
	return entry;
}

static int
set_entry(json_t *config, const char *path, const char *registry, json_t *entry,
	  struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	json_t *auths = json_object_get(config, "auths");
	const char *key = find_key(auths, registry, &a);

	if (!json_is_object(auths)) {
		auths = json_object();
		(void)json_object_set_new(config, "auths", auths);
	}
	(void)json_object_set_new(auths, str_or(key, key_of(registry)), entry);
	return docker_config_write(path, config, e);
}

/* ---- helpers --------------------------------------------------------- */

static int
ask_helper(const char *name, const char *registry, struct arena *a,
	   struct registry_auth *ret, struct err *e)
{
	struct buf text = { 0 };
	int r = credential_helper(name, "get", key_of(registry), &text, e);
	json_t *answer = r == 0 ? json_loadb(text.p, text.len, 0, NULL) : NULL;
	const char *user =
		json_string_value(json_object_get(answer, "Username"));
	const char *secret =
		json_string_value(json_object_get(answer, "Secret"));

	*ret = (struct registry_auth){ 0 };
	if (r == 0 && str_empty(secret))
		r = err_set(e, -EPROTO, "docker-credential-%s has no secret",
			    name);
	if (r == 0 && str_eq(user, TOKEN_USER))
		ret->identity_token = arena_strdup(a, secret);
	else if (r == 0) {
		ret->username = arena_strdup(a, str_or(user, ""));
		ret->password = arena_strdup(a, secret);
	}
	json_decref(answer);
	if (text.len > 0)
		mem_wipe(text.p, text.len);
	buf_fini(&text);
	return r == 0 ? 1 : r == -ENOENT ? 0 : r;
}

static int
send_to_helper(const char *name, const char *registry,
	       const struct registry_auth *login, struct err *e)
{
	bool token = !str_empty(login->identity_token);
	json_t *o = json_object();
	struct buf ignored = { 0 };
	char *text;
	int r;

	(void)json_object_set_new(o, "ServerURL",
				  json_string(key_of(registry)));
	(void)json_object_set_new(
		o, "Username",
		json_string(token ? TOKEN_USER : str_or(login->username, "")));
	(void)json_object_set_new(
		o, "Secret",
		json_string(token ? login->identity_token
				  : str_or(login->password, "")));
	text = json_dumps(o, JSON_COMPACT);
	json_decref(o);
	r = credential_helper(name, "store", text, &ignored, e);
	mem_wipe(text, strlen(text));
	free(text);
	buf_fini(&ignored);
	return r;
}

/* ---- the interface --------------------------------------------------- */

int
credentials_get(const char *registry, struct arena *a,
		struct registry_auth *ret, struct err *e)
{
	json_t *config = NULL, *auths;
	const char *path, *helper, *key;
	int r = docker_config_read(a, &path, &config, e);

	if (r < 0)
		return r;
	helper = helper_of(config, registry);
	if (helper != NULL)
		r = ask_helper(helper, registry, a, ret, e);
	auths = json_object_get(config, "auths");
	key = find_key(auths, registry, a);
	/* Logins from before the helper was set are still in the file. */
	if (r <= 0 && key != NULL &&
	    read_entry(json_object_get(auths, key), a, ret))
		r = 1;
	json_decref(config);
	return r;
}

const char *
credentials_for(const char *registry, struct arena *a)
{
	struct registry_auth login;
	struct err e;
	int r = credentials_get(registry, a, &login, &e);

	if (r < 0 && r != -ENOENT)
		fprintf(stderr, "WARNING: no login for %s: %s\n", registry,
			e.msg);
	login.server = registry;
	return r > 0 ? registry_auth_write(&login, a) : NULL;
}

int
credentials_store(const char *registry, const struct registry_auth *login,
		  struct arena *a, const char **ret_file, struct err *e)
{
	json_t *config = NULL;
	const char *path, *helper;
	int r = docker_config_read(a, &path, &config, e);

	if (r < 0)
		return r;
	helper = helper_of(config, registry);
	*ret_file = helper == NULL ? path : NULL;
	if (helper != NULL)
		r = send_to_helper(helper, registry, login, e);
	/* With a helper, an empty entry says that there is a login. */
	if (r == 0)
		r = set_entry(config, path, registry,
			      helper == NULL ? make_entry(login, a)
					     : json_object(),
			      e);
	json_decref(config);
	return r;
}

int
credentials_erase(const char *registry, struct arena *a, struct err *e)
{
	struct buf ignored = { 0 };
	json_t *config = NULL, *auths;
	const char *path, *helper;
	struct strings keys;
	int r = docker_config_read(a, &path, &config, e);

	if (r < 0)
		return r;
	helper = helper_of(config, registry);
	auths = json_object_get(config, "auths");
	keys = find_keys(auths, registry, a);
	if (keys.count > 0)
		strings_add(&keys, a, key_of(registry));
	for (uint32_t i = 0; r == 0 && i < keys.count; i++) {
		if (helper != NULL)
			r = credential_helper(helper, "erase", keys.v[i],
					      &ignored, e);
		r = r == -ENOENT ? 0 : r;
		(void)json_object_del(auths, keys.v[i]);
	}
	if (r == 0 && keys.count > 0)
		r = docker_config_write(path, config, e);
	buf_fini(&ignored);
	json_decref(config);
	return r < 0 ? r : keys.count > 0;
}
