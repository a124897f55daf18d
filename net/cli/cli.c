/*
 * cli.c - the context of a command: sends requests to the daemon, prints
 * errors, and runs the command that main() was called for.
 */
#include "net/cli/command.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/json.h"
#include "core/base/printable.h"
#include "core/base/str.h"
#include "core/protocol/request.h"
#include "net/cli/impacts.h"
#include "net/cli/machine/contexts.h"
#include "net/cli/tls_flags.h"
#include "exec/os/clock.h"
#include "exec/os/random.h"
#include "net/cli/stack/project.h"

#define API_PREFIX "/v1.50"
#define DEFAULT_HOST "unix:///run/swarm/swarm.sock"
#define DEFAULT_WIDTH 80
#define DEFAULT_HEIGHT 24
#define FILTERS_MAX 1000 /* --filter flags on a command line */
#define AGAIN_MS 5000	 /* wait for a daemon that closed the connection */
#define AGAIN_STEP_MS 100

/* ---- text ------------------------------------------------------------ */

/* Returns the length of the character at s if it must not reach a terminal, or
 * else 0. s is not at the end of its string. */
static size_t
hidden_len(const char *s)
{
	return *s == '\t' || *s == '\n' ? 0 : printable_control_len(s);
}

const char *
cli_clean(struct arena *a, const char *s)
{
	char *out = arena_alloc(a, strlen(s) + 1), *to = out;

	while (*s != '\0') {
		if (hidden_len(s) == 0)
			*to++ = *s++;
		else
			s += hidden_len(s);
	}
	*to = '\0';
	return out;
}

void
cli_put(FILE *to, const char *s)
{
	while (*s != '\0') {
		size_t len = 0;

		while (s[len] != '\0' && hidden_len(s + len) == 0)
			len++;
		fwrite(s, 1, len, to);
		s += len;
		s += *s != '\0' ? hidden_len(s) : 0;
	}
}

/* If a full buffer was written before, errno may be of something else by now.
 */
static int
write_error(void)
{
	static const int usual[] = { EPIPE, ENOSPC, EDQUOT, EFBIG };

	for (size_t i = 0; i < ARRAY_LEN(usual); i++)
		if (errno == usual[i])
			return errno;
	return EIO;
}

int
cli_flush(struct cli *cli, struct err *e)
{
	if (fflush(cli->out) == 0 && !ferror(cli->out))
		return 0;
	if (cli->out_errno == 0)
		cli->out_errno = write_error();
	return err_set(e, -cli->out_errno, "write to stdout: %s",
		       strerror(cli->out_errno));
}

int
cli_fail(struct cli *cli, const char *fmt, ...)
{
	va_list ap;
	const char *text;

	va_start(ap, fmt);
	text = arena_vprintf(&cli->arena, fmt, ap);
	va_end(ap);
	fflush(cli->out);
	/* After "| head", the user knows why the output ended. */
	if (cli->out_errno != EPIPE)
		fprintf(cli->err, "%s\n", cli_clean(&cli->arena, text));
	return CLI_FAILED;
}

int
cli_fail_err(struct cli *cli, const struct err *e)
{
	return cli_fail(cli, "%s", e->msg);
}

bool
cli_confirm(struct cli *cli, const char *warning)
{
	char answer[2] = "";
	ssize_t n;

	fprintf(cli->out, "%s\nContinue? [y/N] ", warning);
	fflush(cli->out);
	n = read(cli->in_fd, answer, sizeof(answer));
	return n >= 1 && (answer[0] == 'y' || answer[0] == 'Y') &&
	       (n == 1 || answer[1] == '\n' || answer[1] == '\r');
}

/* ---- paths ----------------------------------------------------------- */

static bool
unreserved(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
	       (c >= '0' && c <= '9') || (c != '\0' && strchr("-_.~", c));
}

const char *
cli_escape(struct cli *cli, const char *s)
{
	char *out = arena_alloc(&cli->arena, strlen(s) * 3 + 1), *to = out;
	static const char hex[] = "0123456789ABCDEF";

	for (; *s != '\0'; s++) {
		if (unreserved(*s)) {
			*to++ = *s;
			continue;
		}
		*to++ = '%';
		*to++ = hex[(unsigned char)*s >> 4];
		*to++ = hex[(unsigned char)*s & 15];
	}
	*to = '\0';
	return out;
}

const char *
cli_path(struct cli *cli, const char *path, const struct params *params)
{
	static const struct params none;
	const struct kvs query = params_encode(&(struct kvs){ 0 }, &none,
					       params ?: &none, &cli->arena);

	for (uint32_t i = 0; i < query.count; i++)
		path = arena_printf(&cli->arena, "%s%c%s=%s", path,
				    strchr(path, '?') != NULL ? '&' : '?',
				    cli_escape(cli, query.v[i].key),
				    cli_escape(cli, query.v[i].value));
	return path;
}

/* Writes all rows with the same key as {"value":true,...}. Row k is the first
 * of them. */
static void
filter_values(struct cli *cli, const struct strings *rows, uint32_t k,
	      struct json *w)
{
	size_t len = strcspn(rows->v[k], "=") + 1;

	json_key(w, arena_strndup(&cli->arena, rows->v[k], len - 1));
	json_open(w, '{');
	for (uint32_t i = k; i < rows->count; i++)
		if (strncmp(rows->v[i], rows->v[k], len) == 0)
			json_put_bool(w, rows->v[i] + len, true);
	json_close(w, '}');
}

static bool
key_seen(const struct strings *rows, uint32_t k)
{
	size_t len = strcspn(rows->v[k], "=") + 1;

	for (uint32_t i = 0; i < k; i++)
		if (strncmp(rows->v[i], rows->v[k], len) == 0)
			return true;
	return false;
}

int
cli_filters(struct cli *cli, const struct strings *rows, const char **ret,
	    struct err *e)
{
	struct buf b = { 0 };
	struct json w = { .out = &b };

	*ret = NULL;
	if (rows->count == 0)
		return 0;
	if (rows->count > FILTERS_MAX)
		return err_set(e, -E2BIG, "more than %d filters", FILTERS_MAX);
	for (uint32_t i = 0; i < rows->count; i++)
		if (strchr(rows->v[i], '=') == NULL)
			return err_set(e, -EINVAL,
				       "invalid filter '%s': expected "
				       "name=value",
				       rows->v[i]);
	json_open(&w, '{');
	for (uint32_t i = 0; i < rows->count; i++)
		if (!key_seen(rows, i))
			filter_values(cli, rows, i, &w);
	json_close(&w, '}');
	*ret = arena_strdup(&cli->arena, buf_cstr(&b));
	buf_fini(&b);
	return 0;
}

/* ---- requests -------------------------------------------------------- */

static int
code_of_status(int status)
{
	switch (status) {
	case 400:
		return -EINVAL;
	case 404:
		return -ENOENT;
	case 409:
		return -EEXIST;
	case 412:
		return -ESTALE;
	case 503:
		return -EAGAIN;
	}
	return -EPROTO;
}

/* The daemon's messages name Docker's commands. Replaces these with the names
 * used here, and leaves out the "rpc error" that programs match. */
static const char *
in_our_words(struct arena *a, const char *s)
{
	static const struct {
		const char *theirs, *ours;
	} words[] = { { "docker swarm ", "swarm " },
		      { "docker node ", "swarm node " },
		      { "docker network ", "swarm network " },
		      { "docker service ", "swarm service " } };
	struct buf b = { 0 };
	const char *copy;

	while (*s != '\0') {
		const char *desc = str_starts(s, "rpc error: code = ")
					   ? strstr(s, " desc = ")
					   : NULL;
		size_t i = 0;

		while (i < ARRAY_LEN(words) && !str_starts(s, words[i].theirs))
			i++;
		if (desc != NULL) {
			s = desc + strlen(" desc = ");
		} else if (i < ARRAY_LEN(words)) {
			buf_puts(&b, words[i].ours);
			s += strlen(words[i].theirs);
		} else {
			buf_putc(&b, *s++);
		}
	}
	copy = arena_strdup(a, buf_cstr(&b));
	buf_fini(&b);
	return copy;
}

/* Reports the message from the response, {"message":"..."}, or else the status.
 */
static int
refused(struct cli *cli, int status, struct buf *body, struct err *e)
{
	json_t *tree = json_loadb(body->len ? body->p : "", body->len, 0, NULL);
	const char *why = json_string_value(json_object_get(tree, "message"));
	int rc;

	if (why != NULL)
		rc = err_set(e, code_of_status(status),
			     "Error response from daemon: %s",
			     in_our_words(&cli->arena, why));
	else
		rc = err_set(
			e, code_of_status(status),
			status == 502	? "Error response from daemon: the "
					  "container's node cannot be reached "
					  "(HTTP status %d)"
			: status == 403 ? "Error response from daemon: your "
					  "role does not allow that; \"swarm "
					  "exec\" shows why (HTTP status %d)"
					: "Error response from daemon: HTTP "
					  "status %d",
			status);
	json_decref(tree);
	return rc;
}

int
cli_exchange(struct cli *cli, const struct http_exchange *x,
	     struct buf *ret_body, struct err *e)
{
	struct http_exchange versioned = *x;
	int status;

	versioned.path = arena_printf(&cli->arena, "%s%s", API_PREFIX, x->path);
	if (cli->accepting != NULL &&
	    (str_eq(x->method, "POST") || (str_eq(x->method, "DELETE") &&
					   str_starts(x->path, "/stacks/"))) &&
	    x->upload == NULL && ret_body != NULL)
		status = impacts_exchange(cli, &versioned, ret_body, e);
	else
		status = cli->exchange(cli, &versioned, ret_body, e);
	if (status == -EPIPE && x->reader > 0)
		cli->out_errno = EPIPE;
	if (status == -ENOENT)
		return -ECONNREFUSED; /* -ENOENT is reserved for status 404 */
	if (status < 0)
		return status;
	if (status == 101 && x->upgrade)
		return 0;
	if (status == 304) /* it is so already */
		return 0;
	if (status < 200 || status > 299)
		return refused(cli, status, ret_body, e);
	return 0;
}

int
cli_ask(struct cli *cli, const char *method, const char *path, const char *body,
	struct buf *ret_body, struct err *e)
{
	struct http_exchange x = {
		.method = method,
		.path = path,
		.content_type = body ? "application/json" : NULL,
		.body = body,
		.len = body ? strlen(body) : 0,
	};

	return cli_exchange(cli, &x, ret_body, e);
}

int
cli_get(struct cli *cli, const char *path, struct json_t **ret, struct err *e)
{
	struct buf body = { 0 };
	json_error_t where;
	int rc = cli_ask(cli, "GET", path, NULL, &body, e);

	if (rc == 0) {
		*ret = json_loadb(body.len ? body.p : "", body.len, 0, &where);
		if (*ret == NULL)
			rc = err_set(
				e, -EPROTO,
				"The daemon's response to %s is not JSON: %s",
				path, where.text);
	}
	buf_fini(&body);
	return rc;
}

/* A request made while another response is streamed uses its own connection. */
static int
nested_exchange(struct cli *cli, const struct http_exchange *x,
		struct buf *ret_body, struct err *e)
{
	struct http_client *http = NULL;
	int rc = cli_client(cli, &http, e);

	if (rc == 0)
		rc = http_exchange(http, x, ret_body, e);
	http_client_free(http);
	return rc;
}

static bool
is_write(const struct http_exchange *x)
{
	return !str_eq(x->method, "GET") && !str_eq(x->method, "HEAD");
}

/*
 * Requests that leave a receipt take effect only once per key, so they may be
 * repeated. Requests that create a cluster, join or leave one leave no receipt.
 */
static bool
may_ask_twice(const struct http_exchange *x)
{
	struct request r = { 0 };
	struct arena a;
	struct err e;
	bool known;

	if (x->upload != NULL)
		return false;
	if (!is_write(x))
		return true;
	arena_init(&a);
	known = request_route(x->method, x->path, &a, &r, &e) == 0;
	arena_fini(&a);
	return known && op_has_receipt(r.op);
}

/* Retries while the daemon restarts. */
static int
ask_again(struct cli *cli, const struct http_exchange *x, struct buf *ret_body,
	  struct err *e)
{
	int rc = -ECONNREFUSED;

	for (int ms = 0; ms < AGAIN_MS; ms += AGAIN_STEP_MS) {
		rc = http_exchange(cli->http, x, ret_body, e);
		if (rc != -ECONNREFUSED && rc != -ENOENT)
			return rc;
		(void)nanosleep(
			&(struct timespec){ 0, AGAIN_STEP_MS * NS_PER_MS },
			NULL);
	}
	return rc;
}

/* Repeats the request if the daemon closed the connection without a
 * response. */
static int
exchange_twice(struct cli *cli, const struct http_exchange *x,
	       struct buf *ret_body, struct err *e)
{
	/* The wall clock also counts the time in which a laptop sleeps. */
	const int64_t until =
		clock_wall_ns() + (REQUEST_BRIEF_MS - AGAIN_MS) * NS_PER_MS;
	int rc = http_exchange(cli->http, x, ret_body, e);

	if (rc != -ECONNRESET)
		return rc;
	if (may_ask_twice(x) && (!is_write(x) || clock_wall_ns() < until))
		rc = ask_again(cli, x, ret_body, e);
	if (rc >= 0 || !is_write(x))
		return rc;
	return err_set(
		e, -ECONNRESET,
		"The daemon at %s closed the connection before it responded to "
		"%s %.100s: the request may or may not have been carried out.",
		cli->host, x->method, x->path);
}

static int
real_exchange(struct cli *cli, const struct http_exchange *x,
	      struct buf *ret_body, struct err *e)
{
	struct http_exchange keyed = *x;
	char key[REQUEST_BRIEF_KEY_SIZE];
	int rc = 0;

	keyed.silence_ms = is_write(x) ? 0 : cli->silence_ms;
	keyed.version = cli->hooks != NULL ? cli->hooks->version : NULL;
	/* "swarm version" shows any daemon's version. */
	keyed.checks_release = !str_eq(x->path, API_PREFIX "/version");
	if (cli->busy)
		return nested_exchange(cli, &keyed, ret_body, e);
	if (cli->http == NULL)
		rc = cli_client(cli, &cli->http, e);
	random_with(REQUEST_BRIEF_KEY, key, sizeof(key));
	if (rc != 0)
		return rc;
	if (is_write(x) && x->upload == NULL)
		keyed.key = key;
	cli->busy = true;
	rc = exchange_twice(cli, &keyed, ret_body, e);
	cli->busy = false;
	return rc;
}

/* ---- main ------------------------------------------------------------ */

static int64_t
real_clock(struct cli *cli)
{
	(void)cli;
	return clock_wall_ns();
}

/* Docker takes the width from the terminal on stdin, else 80. */
static void
find_size(struct cli *cli)
{
	struct winsize size = { 0 };

	if (ioctl(STDIN_FILENO, TIOCGWINSZ, &size) < 0)
		(void)ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
	cli->width = size.ws_col > 0 ? size.ws_col : DEFAULT_WIDTH;
	cli->height = size.ws_row > 0 ? size.ws_row : DEFAULT_HEIGHT;
}

/* Returns whether fd is a terminal with a movable cursor. */
static bool
is_terminal(int fd)
{
	return isatty(fd) == 1 && !str_eq(getenv("TERM"), "dumb");
}

static int
print_version(struct cli *cli)
{
	const struct cli_hooks *h = cli->hooks;

	fprintf(cli->out, "Swarm version %s, build %s\n",
		str_or(h ? h->version : NULL, "unknown"),
		str_or(h ? h->commit : NULL, "unknown"));
	return CLI_OK;
}

/* The table has a row for "daemon" for its help and flags, but swarm.c runs
 * it. */
static int
run_hook(struct cli *cli, int argc, char **argv)
{
	int at = 1;

	while (at < argc && strcmp(argv[at], "daemon") != 0)
		at++;
	check(at < argc);
	if (cli->hooks == NULL || cli->hooks->daemon_main == NULL)
		return cli_fail(cli, "This build has no daemon.");
	return cli->hooks->daemon_main(argc - at, argv + at);
}

/* Do not use flag_str() here, because a command may have its own --host. */
static const char *
global_value(const struct parsed *p, const char *name)
{
	for (size_t i = 0; i < global_flag_count; i++) {
		const struct strings *v = &p->global[i].values;

		if (str_eq(global_flags[i].name, name) && v->count > 0)
			return v->v[v->count - 1];
	}
	return NULL;
}

static int
choose_host(struct cli *cli, const struct parsed *p, struct err *e)
{
	const char *host = global_value(p, "host");
	const char *context = global_value(p, "context");
	int r;

	if (cli->connect != NULL && (host != NULL || context != NULL))
		return err_set(e, -EINVAL,
			       "a command run over ssh cannot use --host or "
			       "--context: it applies to the cluster that you "
			       "connected to");
	if (host != NULL && context != NULL)
		return err_set(e, -EINVAL,
			       "--host and --context cannot be used together");
	cli->host = str_or(host, str_or(cli->host, NULL));
	cli->host_is_named = cli->host != NULL;
	r = contexts_choose(cli, p->command, context, e);
	cli->host = str_or(cli->host, DEFAULT_HOST);
	return r;
}

static int
run_command(struct cli *cli, const struct parsed *p)
{
	int rc;

	cli->accepting = flag_exists(p, "accept", FLAG_LIST) ? p : NULL;
	cli->shows_values = flag_exists(p, "show-values", FLAG_BOOL) &&
			    flag_bool(p, "show-values");
	rc = p->command->run(cli, p);
	cli->accepting = NULL;
	return rc;
}

static int
run_parsed(struct cli *cli, const struct parsed *p, int argc, char **argv)
{
	struct err e;

	if (p->command == NULL && !p->help && flag_bool(p, "version"))
		return print_version(cli);
	if (p->lists_all) {
		help_print_all(cli->out, cli->width);
		return CLI_OK;
	}
	if (p->help || p->command == NULL) {
		help_print(cli->out, p->command, cli->width);
		return CLI_OK;
	}
	if (p->command->marks & COMMAND_HOOK)
		return run_hook(cli, argc, argv);
	if (choose_host(cli, p, &e) < 0)
		return cli_fail_err(cli, &e);
	cli->tls = tls_flags(p, &cli->arena);
	return project_complete_name(cli, p) ?: run_command(cli, p);
}

/* The parser overwrites secrets in argv, so a second parser needs this copy. */
static char **
copy_words(struct arena *a, int argc, char **argv)
{
	char **copy = arena_array(a, (size_t)argc + 1, sizeof(*copy));

	for (int i = 0; i < argc; i++)
		copy[i] = arena_strdup(a, argv[i]);
	return copy;
}

int
cli_run(struct cli *cli, int argc, char **argv)
{
	struct parsed p;
	const char *message = NULL;
	char **words = copy_words(&cli->arena, argc, argv);
	int rc = command_parse(argc, argv, &cli->arena, &p, &message);
	struct err e;

	if (rc != 0) {
		fputs(cli_clean(&cli->arena, message), cli->err);
		return rc;
	}
	rc = run_parsed(cli, &p, argc, words);
	if (cli_flush(cli, &e) < 0 && rc == CLI_OK)
		rc = cli_fail_err(cli, &e);
	return rc == CLI_FAILED && cli->out_errno == EPIPE ? CLI_NO_READER : rc;
}

static int
run_words(struct cli *cli, const char *const *words)
{
	const char *message = NULL;
	struct parsed p;
	size_t count = 0;
	char **argv;

	while (words[count] != NULL)
		count++;
	argv = arena_array(&cli->arena, count + 2, sizeof(*argv));
	for (size_t i = 0; i <= count; i++)
		argv[i] = arena_strdup(&cli->arena,
				       i > 0 ? words[i - 1] : "swarm");
	if (command_parse((int)count + 1, argv, &cli->arena, &p, &message) != 0)
		return cli_fail(cli, "%s", message);
	check(p.command != NULL);
	return run_command(cli, &p);
}

/* cli is changed in place, because its client keeps a pointer to it. */
int
cli_run_into(struct cli *cli, const char *const *words, FILE *out)
{
	struct cli outer = *cli;
	int rc;

	cli->out = cli->err = out;
	cli->in_fd = -1;
	cli->in_tty = cli->out_tty = cli->err_tty = false;
	arena_init(&cli->arena);
	rc = run_words(cli, words);
	arena_fini(&cli->arena);
	outer.http = cli->http;
	*cli = outer;
	return rc;
}

/* Called as "docker", for tools that look for it, the program obeys Docker's
 * variable. Otherwise that may name a dockerd on this host. Returns NULL if no
 * variable is set. */
static const char *
usual_host(const char *name, struct arena *a)
{
	const char *socket = getenv("SWARM_SOCKET");
	const char *slash = strrchr(str_or(name, ""), '/');
	bool docker = str_eq(slash != NULL ? slash + 1 : name, "docker");

	return str_or(docker ? getenv("DOCKER_HOST") : NULL,
		      str_or(getenv("SWARM_HOST"),
			     str_empty(socket)
				     ? NULL
				     : arena_printf(a, "unix://%s", socket)));
}

int
cli_main(int argc, char **argv, const struct cli_hooks *hooks)
{
	struct cli cli = {
		.exchange = real_exchange,
		.out = stdout,
		.err = stderr,
		.in_fd = STDIN_FILENO,
		.in_tty = isatty(STDIN_FILENO) == 1,
		.out_tty = is_terminal(STDOUT_FILENO),
		.err_tty = isatty(STDERR_FILENO) == 1,
		.clock_ns = real_clock,
		.hooks = hooks,
	};
	int rc;

	find_size(&cli);
	arena_init(&cli.arena);
	cli.host = usual_host(argv[0], &cli.arena);
	rc = cli_run(&cli, argc, argv);
	http_client_free(cli.http);
	arena_fini(&cli.arena);
	return rc;
}
