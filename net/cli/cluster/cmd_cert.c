/* cmd_cert.c - swarm cert add, inspect, ls, renew, rm, root. Docker has no such
 * command. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/cert.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/text_file.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"
#include "net/tls/der_cert.h"
#include "net/tls/pem.h"
#include "net/tls/saved.h"

#define FILE_MAX 65536

static const char *
path_of(struct cli *cli, const char *name, const char *rest)
{
	return arena_printf(&cli->arena, "/certs/%s%s",
			    cli_escape(cli, text_lower(name, &cli->arena)),
			    rest);
}

struct waiting {
	struct wait wait;
	const char *name, *said;
};

/* A failure without a time for the next attempt is an earlier one. */
static int
poll_cert(struct wait *wait, struct err *e)
{
	struct waiting *w = container_of(wait, struct waiting, wait);
	struct cli *cli = wait->cli;
	json_auto_t *c = NULL;
	const int r = cli_get(cli, path_of(cli, w->name, ""), &c, e);
	const char *state = tree_str(c, "State"),
		   *progress = tree_str(c, "Progress");

	if (r < 0)
		return r;
	if (!str_empty(progress) && !str_eq(progress, w->said)) {
		w->said = arena_strdup(&wait->kept, progress);
		fprintf(cli->err, "%s\n", cli_clean(&cli->arena, progress));
	}
	if (tree_time(c, "RetryAt") != 0)
		return cli_fail(cli, "no new certificate for %s yet: %s",
				tree_str(c, "Name"), tree_str(c, "Failure"));
	return str_eq(state, "valid") || str_eq(state, "unused") ? CLI_OK
								 : WAIT_RUNNING;
}

static int
post_and_wait(struct cli *cli, const struct parsed *p, const char *path,
	      const char *body)
{
	struct waiting w = { { cli, poll_cert, .see = "swarm cert ls" },
			     .name = p->args.v[0] };
	owned(buf_fini) struct buf answer = { 0 };
	json_auto_t *result = NULL;
	struct err e = { 0 };

	if (cli_ask(cli, "POST", path, body, &answer, &e) < 0)
		return cli_fail_err(cli, &e);
	result = json_loadb(buf_cstr(&answer), answer.len, 0, NULL);
	if (tree_bool(result, "ExtendsRoot"))
		fputs("The root certificate is extended for this name. Import "
		      "the output of \"swarm cert root\" again on the "
		      "computers "
		      "that use the name.\n",
		      cli->err);
	if (!flag_bool(p, "detach") &&
	    wait_run(&w.wait, WAIT_BY_SIGNAL) != CLI_OK)
		return CLI_FAILED;
	fprintf(cli->out, "%s\n", cli_clean(&cli->arena, p->args.v[0]));
	return CLI_OK;
}

static int
read_pem(struct cli *cli, const char *path, struct arena *a, const char **ret,
	 struct err *e)
{
	bool is_stdin = str_eq(path, "-");
	const char *name = is_stdin ? "STDIN" : path;
	char *bytes;
	size_t len;
	int r;

	if (strstr(path, "-----BEGIN") != NULL)
		return err_set(e, -EINVAL,
			       "--cert and --key take the names of files, not "
			       "their contents");
	r = text_file_bytes(name, is_stdin ? cli->in_fd : -1, FILE_MAX, &bytes,
			    &len, e);
	if (r < 0)
		return r;
	r = saved_as_pem(name, (struct bytes){ (uint8_t *)bytes, len }, a, ret,
			 e);
	text_file_forget(bytes, FILE_MAX);
	return r;
}

/* A chain without an issuer is correct only for a CA whose root signs
 * directly. */
static bool
is_missing_issuer(const char *chain)
{
	owned(buf_fini) struct buf der = { .secret = true };
	char label[PEM_LABEL_MAX];
	size_t count = 0, roots = 0;
	struct err ignored;
	struct der_cert c;

	for (; pem_next(&chain, FILE_MAX, label, &der, &ignored) > 0;
	     buf_clear(&der))
		if (der_cert_read_any(
			    (struct bytes){ (uint8_t *)der.p, der.len }, &c)) {
			count++;
			roots += der_same(c.issuer, c.subject);
		}
	return count == 1 && roots == 0;
}

/* A CDN's certificate for one site often has a wildcard, too. */
static void
warn_of_wildcard(struct cli *cli, const char *name)
{
	json_auto_t *c = NULL;
	struct err ignored; /* the certificate has been added */
	const json_t *host;
	size_t i;

	if (name[0] == '*' ||
	    cli_get(cli, path_of(cli, name, ""), &c, &ignored) < 0)
		return;
	json_array_foreach(
		json_object_get(c, "Hosts"), i,
		host) if (str_starts(str_or(json_string_value(host), ""), "*"))
		fprintf(cli->err,
			"Warning: this certificate is also used for all routes "
			"of %s; if browsers do not trust it, give those host "
			"names their own: swarm cert add HOST\n",
			cli_clean(&cli->arena, json_string_value(host)));
}

static int
cmd_cert_add(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf body = { .secret = true };
	owned(arena_wipe) struct arena a = { 0 };
	struct cert_create want = { text_lower(p->args.v[0], &a),
				    .internal = flag_bool(p, "internal"),
				    .acme = flag_bool(p, "acme") };
	struct err e = { 0 };
	int r = 0;

	if (flag_given(p, "cert"))
		r = read_pem(cli, flag_str(p, "cert"), &a, &want.chain, &e);
	if (str_eq(flag_str(p, "key"), flag_str(p, "cert")))
		want.key =
			want.chain; /* standard input can be read only once */
	else if (r == 0 && flag_given(p, "key"))
		r = read_pem(cli, flag_str(p, "key"), &a, &want.key, &e);
	if (r < 0)
		return cli_fail_err(cli, &e);
	model_json_write(&cert_create_type, &want, &body);
	r = post_and_wait(cli, p, "/certs/create", buf_cstr(&body));
	if (r == CLI_OK && want.chain != NULL)
		warn_of_wildcard(cli, want.name);
	if (r == CLI_OK && is_missing_issuer(str_or(want.chain, "")))
		fputs("Warning: the file does not include the issuer's "
		      "certificate, so clients will reject it unless they "
		      "trust the issuer directly: use the full chain, such as "
		      "fullchain.pem\n",
		      cli->err);
	return r;
}

static int
cmd_cert_renew(struct cli *cli, const struct parsed *p)
{
	return post_and_wait(cli, p, path_of(cli, p->args.v[0], "/renew"),
			     NULL);
}

static int
get_cert(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	return cli_ask(cli, "GET", path_of(cli, ref, ""), NULL, ret, e);
}

static int
cmd_cert_inspect(struct cli *cli, const struct parsed *p)
{
	return inspect_print(cli, &p->args, flag_str(p, "format"), NULL,
			     get_cert);
}

static int
cmd_cert_root(struct cli *cli, const struct parsed *p)
{
	struct err e = { 0 };
	json_t *ca = NULL;

	(void)p;
	if (cli_get(cli, "/swarm/local-ca", &ca, &e) != 0)
		return cli_fail_err(cli, &e);
	cli_put(cli->out, tree_str(ca, "Root"));
	json_decref(ca);
	return CLI_OK;
}

enum { QUIET, NAME, SOURCE, ISSUER, STATE, EXPIRES, RENEWS, SERVICES, FAILURE };

static const struct column columns[] = {
	[QUIET] = { "", "NAME", NULL, COLUMN_EXTRA | COLUMN_SHOWN },
	[NAME] = { "Name", "NAME", NULL, 0 },
	[SOURCE] = { "Source", "SOURCE", NULL, 0 },
	[ISSUER] = { "Issuer", "ISSUER", NULL, COLUMN_EXTRA },
	[STATE] = { "State", "STATE", NULL, 0 },
	[EXPIRES] = { "Expires", "EXPIRES", NULL, 0 },
	[RENEWS] = { "Renews", "RENEWS", NULL, 0 },
	[SERVICES] = { "Services", "SERVICES", NULL, 0 },
	[FAILURE] = { "Error", "ERROR", NULL, 0 },
};

static void
add_cert(struct table *t, const json_t *row)
{
	const json_t *services = tree_get(row, "Services");
	owned(buf_fini) struct buf names = { 0 };
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);

	for (size_t i = 0; i < json_array_size(services); i++)
		buf_printf(
			&names, "%s%s", i > 0 ? "," : "",
			str_or(json_string_value(json_array_get(services, i)),
			       ""));
	cell[QUIET] = cell[NAME] = tree_str(row, "Name");
	cell[SOURCE] = tree_str(row, "Source");
	cell[ISSUER] = tree_str(row, "Issuer");
	cell[STATE] = tree_str(row, "State");
	cell[EXPIRES] = arena_printf(a, "%.10s", tree_str(row, "NotAfter"));
	cell[RENEWS] = arena_printf(a, "%.10s", tree_str(row, "RenewAt"));
	cell[SERVICES] = arena_strdup(a, buf_cstr(&names));
	cell[FAILURE] = tree_str(row, "Failure");
}

static int
cmd_cert_ls(struct cli *cli, const struct parsed *p)
{
	const struct table_source s = { "/certs", columns, ARRAY_LEN(columns),
					add_cert, NAME };

	return table_list(cli, p, &s);
}

static int
cmd_cert_rm(struct cli *cli, const struct parsed *p)
{
	return cli_remove_each(
		cli, &p->args,
		cli_path(cli, "/certs",
			 &(struct params){ .force = flag_bool(p, "force") }));
}

#define NO_WAIT                                                                \
	FLAG("detach", 'd', FLAG_BOOL, "Do not wait for the certificate")

static const struct flag add_flags[] = {
	FLAG("acme", 0, FLAG_BOOL,
	     "Get it from the ACME server, even for a local name"),
	TYPED("cert", 0, FLAG_STRING, "file",
	      "Your own certificate, with its chain, as PEM or DER", NULL),
	NO_WAIT,
	FLAG("internal", 0, FLAG_BOOL,
	     "Get it from the cluster's own CA, even for a public name"),
	TYPED("key", 0, FLAG_STRING, "file",
	      "Private key for --cert; - is standard input", NULL),
};

const struct command cert_commands[] = {
	GROUP("cert", "Manage TLS certificates for host names",
	      "swarm cert ls"),
	{ "cert add", NULL, "[OPTIONS] HOST",
	  "Add your own certificate, or have the cluster obtain one",
	  "swarm cert add --cert chain.pem --key key.pem shop.example.com",
	  FLAG_ARRAY(add_flags), 1, 1, 0, cmd_cert_add },
	{ "cert inspect", NULL, "[OPTIONS] NAME [NAME...]",
	  "Show certificates with their chains, but without their keys",
	  "swarm cert inspect shop.example.com", FLAGS(INSPECT_FORMAT), 1,
	  ARGS_MANY, 0, cmd_cert_inspect },
	{ "cert ls", "cert list", "[OPTIONS]",
	  "List the certificates and any errors in obtaining them",
	  "swarm cert ls --filter state=failed",
	  FLAGS(FILTER('f', "name, source and state"), LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL, "Print only the names")),
	  0, 0, 0, cmd_cert_ls },
	{ "cert renew", NULL, "[OPTIONS] NAME",
	  "Renew a certificate now, and show any error",
	  "swarm cert renew shop.example.com", FLAGS(NO_WAIT), 1, 1, 0,
	  cmd_cert_renew },
	{ "cert rm", "cert remove", "[OPTIONS] NAME [NAME...]",
	  "Remove certificates and their keys", "swarm cert rm old.example.com",
	  FLAGS(FLAG("force", 'f', FLAG_BOOL,
		     "Remove it even if a service uses it")),
	  1, ARGS_MANY, 0, cmd_cert_rm },
	{ "cert root", NULL, "",
	  "Print the root certificate of the cluster's local CA",
	  "swarm cert root", NO_FLAGS, 0, 0, 0, cmd_cert_root },
	{ 0 },
};
