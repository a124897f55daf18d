/* registry.c - the field tables of registry.h. */
#include "core/protocol/registry.h"

#include <string.h>

#include "core/base/base64.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct registry_hosts
LOCAL_TYPE(registry_hosts, "hosts of registries",
	STRINGS(mirrors, "mirrors", 1, OMIT),
	STRINGS(insecure, "insecure", 2, OMIT));
#undef THIS

#define THIS struct pull_order
TYPE(pull_order, "order to pull",
	STRING(image, "image", 1, 0),
	STRING(auth, "auth", 2, OMIT),
	PTR(node, "node", 3, OMIT, share_identity),
	BOOL(for_task, "for_task", 4, OMIT),
	STRUCT(hosts, "hosts", 5, OMIT, registry_hosts),
	STRING(server, "server", 6, OMIT));
#undef THIS

#define THIS struct send_image
LOCAL_TYPE(send_image, "image to send",
	STRING(id, "id", 1, 0),
	STRINGS(names, "names", 2, 0));
#undef THIS

#define THIS struct send_order
TYPE(send_order, "order to send",
	LIST(images, "images", 1, 0, send_image),
	PTR(push, "push", 2, OMIT, pull_order));
#undef THIS

#define THIS struct load_order
TYPE(load_order, "order to load",
	STRING(name, "name", 1, OMIT),
	STRING(import, "import", 2, OMIT),
	BOOL(quiet, "quiet", 3, OMIT),
	BOOL(pulls, "pulls", 4, OMIT),
	BOOL(queries, "queries", 5, OMIT));
#undef THIS

#define THIS struct registry_auth
TYPE(registry_auth, "X-Registry-Auth",
	STRING(username, "username", 1, OMIT),
	STRING(password, "password", 2, OMIT),
	STRING(auth, "auth", 3, OMIT),
	STRING(identity_token, "identitytoken", 4, OMIT),
	STRING(registry_token, "registrytoken", 5, OMIT),
	STRING(server, "serveraddress", 6, OMIT));
#undef THIS

#define THIS struct registry_token
TYPE(registry_token, "token",
	STRING(token, "token", 1, OMIT),
	STRING(access_token, "access_token", 2, OMIT),
	STRING(refresh_token, "refresh_token", 3, OMIT));
#undef THIS

#define THIS struct registry_error
LOCAL_TYPE(registry_error, "error",
	STRING(code, "code", 1, OMIT),
	STRING(message, "message", 2, OMIT));
#undef THIS

#define THIS struct registry_errors
TYPE(registry_errors, "errors",
	LIST(errors, "errors", 1, OMIT, registry_error));
#undef THIS

const char *
registry_host(const char *server, struct arena *a)
{
	static const char *const hub[] = { "", "docker.io", "index.docker.io",
					   "registry-1.docker.io" };
	const char *scheme = strstr(str_or(server, ""), "://");
	const char *host = scheme != NULL ? scheme + strlen("://")
					  : str_or(server, "");

	host = arena_strndup(a, host, strcspn(host, "/"));
	for (size_t i = 0; i < ARRAY_LEN(hub); i++)
		if (str_eq(host, hub[i]))
			return "docker.io";
	return host;
}

/* base64url, with or without padding. */
static bool
read_base64url(const char *s, struct buf *ret)
{
	owned(buf_fini) struct buf plain = { 0 };
	bool ok;

	for (; *s != '\0' && *s != '='; s++)
		buf_putc(&plain, *s == '-' ? '+' : *s == '_' ? '/' : *s);
	while (plain.len % 4 != 0)
		buf_putc(&plain, '=');
	ok = base64_read(buf_cstr(&plain), plain.len, ret);
	if (plain.len > 0)
		mem_wipe(plain.p, plain.len);
	return ok;
}

bool
registry_auth_read(const char *header, struct arena *a,
		   struct registry_auth *ret)
{
	owned(buf_fini) struct buf json = { 0 };
	struct err ignored;
	bool ok = !str_empty(header) && read_base64url(header, &json) &&
		  model_json_read(&registry_auth_type, buf_cstr(&json),
				  json.len, a, ret, &ignored) == 0;

	if (json.len > 0)
		mem_wipe(json.p, json.len);
	return ok && (!str_empty(ret->username) || !str_empty(ret->auth) ||
		      !str_empty(ret->identity_token) ||
		      !str_empty(ret->registry_token));
}

const char *
registry_auth_write(const struct registry_auth *auth, struct arena *a)
{
	struct buf json = { 0 }, text = { 0 };
	const char *header;

	model_json_write(&registry_auth_type, auth, &json);
	base64_put(&text, json.p, json.len);
	for (size_t i = 0; i < text.len; i++)
		if (text.p[i] == '+' || text.p[i] == '/')
			text.p[i] = text.p[i] == '+' ? '-' : '_';
	header = arena_strdup(a, buf_cstr(&text));
	mem_wipe(json.p, json.len);
	mem_wipe(text.p, text.len);
	buf_fini(&json);
	buf_fini(&text);
	return header;
}
