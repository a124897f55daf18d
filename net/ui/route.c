/* route.c - what the page may ask for; see ui.h. */
#include <stdio.h>
#include <string.h>

#include "core/api/rights/rights.h"
#include "core/base/str.h"
#include "core/protocol/request.h"
#include "net/ui/ui.h"
#include "core/base/mem.h"

#define API "api/"
#define SHELL "shell?container="
#define SHELL_OP OP_EXEC_CREATE
#define SESSION "session"
#define COMMAND "command?"
#define ID_MAX 100

/* All requests that the page may send to the daemon. */
static const struct {
	const char *name;
	enum op op;
	bool everybody;
} requests[] = {
	{ "overview", OP_SWARM_OVERVIEW, true },
	{ "doctor", OP_SWARM_DOCTOR, false },
	{ "applications", OP_APPLICATION_LIST, false },
	{ "problems", OP_SWARM_PROBLEMS, false },
	{ "task-logs", OP_TASK_LOGS, false },
	{ "service-logs", OP_SERVICE_LOGS, false },
	{ "events", OP_EVENTS, false },
};

bool
ui_allows(enum user_role role, enum op op)
{
	return role >= op_least_role(op);
}

void
ui_put_requests(struct json *w, enum user_role role)
{
	for (size_t i = 0; i < ARRAY_LEN(requests); i++)
		if (ui_allows(role, requests[i].op))
			json_str(w, requests[i].name);
	if (ui_allows(role, SHELL_OP))
		json_str(w, "shell");
}

static int
refuse(int status, const char *why, const char **ret_why)
{
	*ret_why = why;
	return status;
}

static bool
same_secret(const char *s, size_t len, const char *token)
{
	return len == strlen(token) && mem_same_secret(s, token, len);
}

/* Other web sites can let a name of theirs lead to this computer, but then the
 * browser sends that name. The port may be that of a tunnel. */
static bool
is_this_computer(const char *host)
{
	static const char *const names[] = { "127.0.0.1", "localhost",
					     "[::1]" };

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		size_t len = strlen(names[i]);

		if (str_starts(host, names[i]) &&
		    (host[len] == '\0' || host[len] == ':'))
			return true;
	}
	return false;
}

/* Browsers send no origin with a page's own GET requests, but always one with a
 * WebSocket. */
static bool
is_own_origin(const struct http_head *h)
{
	const char *at = strstr(h->origin, "://");

	return str_empty(h->origin) || (at != NULL && str_eq(at + 3, h->host));
}

/* "gzip;q=0" is a refusal (RFC 9110, 12.5.3). Any client takes plain text, so
 * other weights below 1 can be treated the same way. */
static bool
takes_gzip(const struct http_head *h)
{
	const char *at = strstr(str_or(h->encodings, ""), "gzip");

	if (at == NULL)
		return false;
	at += strlen("gzip");
	return !str_starts(at + strspn(at, "; "), "q=0");
}

static int
ask_file(const struct http_head *h, const char *name, struct ui_asked *ret,
	 const char **ret_why)
{
	size_t len = strcspn(name, "?");

	for (size_t i = 0; i < ui_file_count; i++)
		if (strlen(ui_files[i].name) == len &&
		    memcmp(ui_files[i].name, name, len) == 0) {
			*ret = (struct ui_asked){ .wants = UI_FILE,
						  .file = &ui_files[i],
						  .takes_gzip = takes_gzip(h) };
			return 200;
		}
	return refuse(404, "The page has no such file.", ret_why);
}

static int
ask_api(const char *path, bool everybody, struct arena *a, struct ui_asked *ret,
	const char **ret_why)
{
	struct request r;
	struct err e;

	if (request_route("GET", path, a, &r, &e) == 0 &&
	    !str_starts(path, "/v"))
		for (size_t i = 0; i < ARRAY_LEN(requests); i++)
			if (requests[i].op == r.op &&
			    (!everybody || requests[i].everybody)) {
				*ret = (struct ui_asked){ .wants = UI_API,
							  .path = path,
							  .op = r.op };
				return 200;
			}
	return refuse(403, "This page may not send that request.", ret_why);
}

static bool
is_id(const char *s)
{
	size_t len = strspn(s, "0123456789abcdefghijklmnopqrstuvwxyz");

	return len > 0 && len <= ID_MAX && s[len] == '\0';
}

static int
ask_shell(const struct http_head *h, const char *container,
	  struct ui_asked *ret, const char **ret_why)
{
	if (!is_id(container))
		return refuse(400, "That is not the ID of a container.",
			      ret_why);
	if (str_cmp_nocase(h->upgrade, "websocket") != 0 ||
	    str_empty(h->websocket_key) || str_empty(h->origin))
		return refuse(400, "A shell needs a WebSocket.", ret_why);
	*ret = (struct ui_asked){ .wants = UI_SHELL,
				  .container = container,
				  .op = SHELL_OP };
	return 200;
}

/* Links, images and prefetching send GET, and a browser names the origin of
 * every POST. So even a site that knows the token cannot run a command. */
static int
ask_command(const struct http_head *h, const char *line, struct arena *a,
	    struct ui_asked *ret, const char **ret_why)
{
	enum op op = 0;
	const char *const *words = ui_command_words(line, a, &op);

	if (!str_eq(h->method, "POST") || h->has_body)
		return refuse(405, "A command needs a POST without a body.",
			      ret_why);
	if (str_empty(h->origin))
		return refuse(403, "A command needs the page's origin.",
			      ret_why);
	if (words == NULL)
		return refuse(403,
			      "This page may not run that command; type it in "
			      "a terminal.",
			      ret_why);
	*ret = (struct ui_asked){ .wants = UI_COMMAND,
				  .words = words,
				  .op = op };
	return 200;
}

int
ui_route(const char *token, const struct http_head *h, struct arena *a,
	 struct ui_asked *ret, const char **ret_why)
{
	const char *path = h->target;
	size_t len;

	if (token != NULL && !is_this_computer(h->host))
		return refuse(403,
			      "The web console only accepts host names that "
			      "refer to this computer.",
			      ret_why);
	if (!is_own_origin(h))
		return refuse(403, "Another web site sent this request.",
			      ret_why);
	if (path[0] != '/')
		return refuse(400, "The path does not begin with a slash.",
			      ret_why);
	len = strcspn(path + 1, "/");
	if (token != NULL &&
	    (!same_secret(path + 1, len, token) || path[len + 1] != '/'))
		return refuse(403,
			      "Use the full address that \"swarm ui\" printed: "
			      "its token is missing or outdated.",
			      ret_why);
	path += token != NULL ? len + 2 : 1;
	if (str_starts(path, COMMAND) && token != NULL)
		return ask_command(h, path + strlen(COMMAND), a, ret, ret_why);
	if (!str_eq(h->method, "GET") || h->has_body)
		return refuse(405, "This page is read-only.", ret_why);
	if (str_starts(path, API))
		return ask_api(path + strlen(API) - 1, token == NULL, a, ret,
			       ret_why);
	if (str_starts(path, SHELL) && token != NULL)
		return ask_shell(h, path + strlen(SHELL), ret, ret_why);
	if (!str_eq(path, SESSION) || token == NULL)
		return ask_file(h, path, ret, ret_why);
	*ret = (struct ui_asked){ .wants = UI_SESSION };
	return 200;
}
