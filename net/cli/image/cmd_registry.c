/* cmd_registry.c - swarm registry add, ls, rm: the logins of the whole cluster,
 * and its trust in registries. */
#include <errno.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "net/cli/format.h"
#include "net/cli/image/login.h"
#include "net/cli/rows.h"
#include "net/cli/service/image.h"
#include "net/cli/tree.h"
#include "net/tls/authorities.h"
#include "net/tls/cert.h"
#include "net/tls/pem.h"

#define FILE_MAX (UINT32_C(4) << 20)

/* Copies the certificates only: a key in the same file stays on this host. */
static int
copy_certificates(const char *pem, struct buf *out, struct err *e)
{
	owned(buf_fini) struct buf der = { .secret = true };
	struct authorities usable = { 0 };
	char label[PEM_LABEL_MAX];
	int r;

	while ((r = pem_next(&pem, CERT_BYTES_MAX, label, &der, e)) == 1) {
		if (str_eq(label, PEM_CERT))
			pem_put(PEM_CERT, der.p, der.len, out);
		buf_clear(&der);
	}
	if (r == 0 && out->len == 0)
		return err_set(e, -EINVAL,
			       "it contains no PEM certificate; convert DER "
			       "with \"openssl x509 -inform der\"");
	if (r == 0 && out->len > REGISTRY_CA_MAX)
		return err_set(e, -EFBIG,
			       "its certificates exceed %d bytes: keep only "
			       "the registry's CA",
			       REGISTRY_CA_MAX);
	if (r == 0)
		r = authorities_add(&usable, buf_cstr(out), e);
	if (r == 0 && usable.count == 0)
		r = err_set(e, -EINVAL,
			    "it has no valid certificate with an RSA or ECDSA "
			    "key; other keys are not supported");
	authorities_close(&usable);
	return r;
}

static int
read_ca(struct cli *cli, const char *path, const char **ret, struct err *e)
{
	owned(buf_fini) struct buf file = { .secret = true };
	owned(buf_fini) struct buf pem = { 0 };
	int r = fs_read(path, FILE_MAX, &file, e);

	if (r < 0)
		return err_wrap(e, r, "--ca");
	r = copy_certificates(buf_cstr(&file), &pem, e);
	if (r < 0)
		return err_wrap(e, r, "--ca %s", path);
	*ret = arena_strdup(&cli->arena, buf_cstr(&pem));
	return 0;
}

static int
tristate_of(const struct parsed *p, const char *flag)
{
	return !flag_given(p, flag) ? UNSET : flag_bool(p, flag) ? YES : NO;
}

static bool
changes_trust(const struct parsed *p)
{
	return flag_given(p, "insecure") || flag_given(p, "mirror") ||
	       flag_given(p, "ca");
}

static int
read_change(struct cli *cli, const struct parsed *p, struct registry_change *c,
	    struct err *e)
{
	const char *ca = flag_str(p, "ca");
	int r = str_empty(ca) ? 0 : read_ca(cli, ca, &c->ca, e);

	c->login.server = registry_host(p->args.v[0], &cli->arena);
	c->insecure = tristate_of(p, "insecure");
	c->mirror = tristate_of(p, "mirror");
	c->no_ca = flag_given(p, "ca") && str_empty(ca);
	c->probe = changes_trust(p) && !flag_given(p, "username") &&
		   !flag_given(p, "password") &&
		   !flag_bool(p, "password-stdin");
	return r < 0 || c->probe ? r : login_read(cli, p, &c->login, e);
}

static int
post(struct cli *cli, const char *path, const struct registry_change *c,
     struct err *e)
{
	owned(buf_fini) struct buf body = { .secret = true };
	owned(buf_fini) struct buf answer = { .secret = true };

	model_json_write(&registry_change_type, c, &body);
	return cli_ask(cli, "POST", path, buf_cstr(&body), &answer, e);
}

/* The change is tried first, so that tasks do not find out much later. Trust
 * alone is stored in any case: the registry may be a service that comes next.
 */
static int
cmd_registry_add(struct cli *cli, const struct parsed *p)
{
	struct registry_change c = { 0 };
	struct err e = { 0 }, doubt = { 0 };
	int r = read_change(cli, p, &c, &e), tried = 0;

	if (r == 0 && c.probe)
		tried = post(cli, "/auth", &c, &doubt);
	else if (r == 0)
		r = post(cli, "/auth", &c, &e);
	if (r == 0)
		r = post(cli,
			 changes_trust(p) ? "/registries/trust"
					  : "/registries/create",
			 &c, &e);
	if (r != 0)
		return cli_fail_err(cli, &e);
	if (tried != 0)
		fprintf(cli->err, "WARNING: it is stored, but this host %s\n",
			cli_clean(&cli->arena, image_pin_error(&doubt)));
	fprintf(cli->out, "%s\n", cli_clean(&cli->arena, c.login.server));
	return CLI_OK;
}

static const struct column columns[] = {
	{ "", "REGISTRY", NULL, COLUMN_EXTRA | COLUMN_SHOWN }, /* for -q */
	{ "Registry", "REGISTRY", "host", 0 },
	{ "Username", "USERNAME", NULL, 0 },
	{ "Trust", "TRUST", NULL, 0 },
	{ "Mirror", "MIRROR OF", NULL, 0 },
};

static const char *
trust_of(const json_t *row)
{
	if (json_is_true(json_object_get(row, "Insecure")))
		return "insecure";
	return *tree_str(row, "CA") != '\0' ? "own CA" : "default";
}

static void
add_registry(struct table *t, const json_t *row)
{
	const char **cell = table_row(t);

	cell[0] = cell[1] = tree_str(row, "Host");
	cell[2] = tree_str(row, "Username");
	cell[3] = trust_of(row);
	cell[4] = tree_bool(row, "Mirror") ? "docker.io" : "";
}

static int
cmd_registry_ls(struct cli *cli, const struct parsed *p)
{
	const struct table_source s = { "/registries", columns,
					ARRAY_LEN(columns), add_registry, 1 };

	return table_list(cli, p, &s);
}

static int
cmd_registry_rm(struct cli *cli, const struct parsed *p)
{
	return cli_remove_each(cli, &p->args, "/registries");
}

static const struct flag registry_add_flags[] = {
	TYPED("ca", 0, FLAG_STRING, "file",
	      "Trust the certificates in this PEM file for the registry; \"\" "
	      "removes them",
	      NULL),
	FLAG("insecure", 0, FLAG_BOOL,
	     "Accept any certificate of the registry, and plain HTTP"),
	FLAG("mirror", 0, FLAG_BOOL,
	     "Use this registry as a mirror for Docker Hub"),
	LOGIN_FLAGS,
};

const struct command registry_commands[] = {
	GROUP("registry",
	      "Manage registry logins, CAs and mirrors for all nodes",
	      "swarm registry add -u ann registry.example.com"),
	{ "registry add", NULL, "[OPTIONS] HOST",
	  "Store a login, a CA or a mirror for the whole cluster",
	  "swarm registry add -u ann --password-stdin registry.example.com "
	  "<token.txt",
	  FLAG_ARRAY(registry_add_flags), 1, 1, 0, cmd_registry_add },
	{ "registry ls", "registry list", "[OPTIONS]",
	  "List the cluster's registries, without their passwords",
	  "swarm registry ls",
	  FLAGS(TYPED("filter", 'f', FLAG_LIST, "filter",
		      "Filter by name=PREFIX", filter_check),
		LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL,
		     "Print only the names of the registries")),
	  0, 0, 0, cmd_registry_ls },
	{ "registry rm", "registry remove", "HOST [HOST...]",
	  "Remove the cluster's logins and settings for registries",
	  "swarm registry rm registry.example.com", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_registry_rm },
	{ 0 },
};
