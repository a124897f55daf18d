/* registry.c - the field tables of registry.h. */
#include "core/protocol/registry.h"

#include <string.h>

#include "core/base/base64.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/naming.h"

/* clang-format off */
#define THIS struct registry_hosts
TYPE(registry_hosts, "hosts of registries",
	STRINGS(mirrors, "mirrors", 1, OMIT),
	STRINGS(insecure, "insecure", 2, OMIT),
	KVS(authorities, "authorities", 3, OMIT));
#undef THIS

#define THIS struct pull_order
TYPE(pull_order, "order to pull",
	STRING(image, "image", 1, 0),
	STRING(auth, "auth", 2, OMIT),
	PTR(node, "node", 3, OMIT, share_identity),
	BOOL(for_task, "for_task", 4, OMIT),
	STRUCT(hosts, "hosts", 5, OMIT, registry_hosts),
	STRING(server, "server", 6, OMIT),
	STRINGS(known, "known", 7, OMIT),
	STRING(expected, "expected", 9, OMIT),
	BOOL(probes, "probes", 8, OMIT));
#undef THIS

#define THIS struct send_image
LOCAL_TYPE(send_image, "image to send",
	STRING(id, "id", 1, 0),
	STRINGS(names, "names", 2, 0),
	STRING(pinned, "pinned", 3, 0),
	STRING(pulled_by, "pulledBy", 4, 0),
	STRING(pulled_manifest, "pulledManifest", 5, 0));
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
	BOOL(queries, "queries", 5, OMIT),
	BOOL(restores, "restores", 9, OMIT),
	STRING(user, "user", 6, OMIT),
	U64(bytes_max, "bytesMax", 7, OMIT),
	U64(files_max, "filesMax", 8, OMIT));
#undef THIS

#define THIS struct registry_auth
TYPE(registry_auth, "X-Registry-Auth",
	STRING(username, "username", 1, OMIT),
	STRING(password, "password", 2, OMIT),
	STRING(auth, "auth", 3, OMIT),
	STRING(identity_token, "identitytoken", 4, OMIT),
	STRING(registry_token, "registrytoken", 5, OMIT),
	STRING(server, "serveraddress", 6, OMIT),
	BOOL(of_cluster, "ofcluster", 7, OMIT),
	STRINGS(others, "others", 8, OMIT));
#undef THIS

#define THIS struct registry_change
TYPE(registry_change, "Registry",
	EMBED(login, "login", 1, registry_auth, registry_auth_type),
	OPT_BOOL(insecure, "Insecure", 2, OMIT),
	OPT_BOOL(mirror, "Mirror", 3, OMIT),
	STRING(ca, "CA", 4, OMIT),
	BOOL(no_ca, "NoCA", 5, OMIT),
	BOOL(probe, "Probe", 6, OMIT));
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
	LIST(errors, "errors", 1, OMIT, registry_error),
	STRING(details, "details", 2, OMIT),
	STRING(message, "message", 3, OMIT),
	STRING(description, "error_description", 4, OMIT));
#undef THIS
/* clang-format on */

struct registry_hosts
registry_hosts_join(const struct registry_hosts *first,
		    const struct registry_hosts *second, struct arena *a)
{
	struct registry_hosts h;

	model_copy(&registry_hosts_type, first, a, &h);
	for (uint32_t i = 0; i < second->mirrors.count; i++)
		strings_add(&h.mirrors, a, second->mirrors.v[i]);
	for (uint32_t i = 0; i < second->insecure.count; i++)
		strings_add(&h.insecure, a, second->insecure.v[i]);
	for (uint32_t i = 0; i < second->authorities.count; i++)
		if (kvs_get(&h.authorities, second->authorities.v[i].key) ==
		    NULL)
			h.authorities = kvs_with(
				&h.authorities, a, second->authorities.v[i].key,
				second->authorities.v[i].value);
	return h;
}

const char *
registry_host(const char *server, struct arena *a)
{
	static const char *const hub[] = { "", "docker.io", "index.docker.io",
					   "registry-1.docker.io" };
	const char *scheme = strstr(str_or(server, ""), "://");
	const char *host =
		scheme != NULL ? scheme + strlen("://") : str_or(server, "");

	host = arena_strndup(a, host, strcspn(host, "/"));
	for (size_t i = 0; i < ARRAY_LEN(hub); i++)
		if (str_eq(host, hub[i]))
			return "docker.io";
	return host;
}

static bool
decode(const char *header, struct arena *a, struct registry_auth *ret)
{
	owned(buf_fini) struct buf json = { 0 };
	struct err ignored;
	bool ok = !str_empty(header) && base64_read_url(header, &json) &&
		  model_json_read(&registry_auth_type, buf_cstr(&json),
				  json.len, a, ret, &ignored) == 0;

	if (json.len > 0)
		mem_wipe(json.p, json.len);
	return ok;
}

bool
registry_auth_has_login(const struct registry_auth *auth)
{
	return !str_empty(auth->username) || !str_empty(auth->auth) ||
	       !str_empty(auth->identity_token) ||
	       !str_empty(auth->registry_token);
}

bool
registry_auth_read(const char *header, struct arena *a,
		   struct registry_auth *ret)
{
	return decode(header, a, ret) && registry_auth_has_login(ret);
}

void
registry_logins_read(const char *header, struct arena *a,
		     struct registry_logins *ret)
{
	struct registry_auth first;

	ret->count = 0;
	if (!decode(header, a, &first))
		return;
	if (registry_auth_has_login(&first))
		ret->v[ret->count++] = first;
	for (uint32_t i = 0;
	     i < first.others.count && ret->count < REGISTRY_LOGINS_MAX; i++)
		if (registry_auth_read(first.others.v[i], a,
				       &ret->v[ret->count]))
			ret->count++;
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

/* Clients and their users write Docker Hub in many ways, and may add the port
 * of HTTPS. */
static const char *
usual_name(const char *host, struct arena *a)
{
	if (str_ends(host, ":443"))
		host = arena_strndup(a, host, strlen(host) - strlen(":443"));
	if (str_eq(host, "hub.docker.com") ||
	    str_eq(host, "registry.hub.docker.com"))
		return "docker.io";
	return registry_host(host, a);
}

bool
registry_is_same(const char *a, const char *b)
{
	owned(arena_fini) struct arena tmp = { 0 };

	return str_cmp_nocase(usual_name(a, &tmp), usual_name(b, &tmp)) == 0;
}

bool
registry_auth_is_for(const struct registry_auth *auth, const char *host)
{
	owned(arena_fini) struct arena a = { 0 };

	return str_empty(auth->server) ||
	       registry_is_same(registry_host(auth->server, &a), host);
}

const char *
registry_auth_bind(const char *header, const char *image, struct arena *a)
{
	struct registry_auth auth;
	struct image_ref ref;
	struct err ignored;

	if (!registry_auth_read(header, a, &auth) || !str_empty(auth.server) ||
	    image_ref_parse(str_or(image, ""), a, &ref, &ignored) < 0)
		return header;
	auth.server = ref.domain;
	return registry_auth_write(&auth, a);
}
