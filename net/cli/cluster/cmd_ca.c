/*
 * cmd_ca.c - swarm ca: prints or rotates the root certificate. Shows the
 * progress of a rotation until each node has a certificate of the new root and
 * trusts no other root.
 */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

#define POLL_MS 200
#define DIGEST_TEXT_MAX 65 /* 64 hex digits */
#define BAR_WIDTH 50
#define BAR_REST 45 /* columns of a line besides the bar */

/* ---- flags ----------------------------------------------------------- */

/* Reads a PEM file. Errors have the message and exit code of an invalid
 * flag. */
static int
read_pem_flag(struct cli *cli, const struct parsed *p, const char *flag,
	      const char **ret)
{
	const char *path = flag_str(p, flag);
	struct err e;

	*ret = "";
	if (!flag_given(p, flag) ||
	    cluster_read_pem(path, &cli->arena, ret, &e) == 0)
		return CLI_OK;
	(void)cli_fail(cli,
		       "invalid argument \"%s\" for \"--%s\" flag: %s\n\n"
		       "Usage:  swarm ca [OPTIONS]\n\n"
		       "Run 'swarm ca --help' for more information",
		       path, flag, e.msg);
	return CLI_USAGE;
}

/* Rejects flags that require --rotate. */
static int
check_flags(const struct parsed *p, struct err *e)
{
	static const char *const rotating[] = { "ca-cert", "ca-key",
						"cert-expiry", "external-ca" };

	if (flag_bool(p, "rotate")) {
		if (flag_given(p, "ca-cert") && !flag_given(p, "ca-key") &&
		    !flag_given(p, "external-ca"))
			return err_set(e, -EINVAL,
				       "the --ca-cert flag requires that a "
				       "--ca-key flag be provided as well");
		return 0;
	}
	for (size_t i = 0; i < ARRAY_LEN(rotating); i++)
		if (flag_given(p, rotating[i]))
			return err_set(e, -EINVAL,
				       "`--%s` flag requires the `--rotate` "
				       "flag to update the CA",
				       rotating[i]);
	return 0;
}

static void
edit_ca(const struct parsed *p, json_t *swarm, const char *cert,
	const char *key)
{
	static const char counter[] = "Spec.CAConfig.ForceRotate";

	if (flag_given(p, "cert-expiry"))
		tree_set(swarm, "Spec.CAConfig.NodeCertExpiry",
			 json_integer(flag_ns(p, "cert-expiry")));
	if (*cert == '\0' && *key == '\0') {
		tree_set(swarm, counter,
			 json_integer(tree_i64(swarm, counter) + 1));
		return;
	}
	if (*cert != '\0')
		tree_set(swarm, "Spec.CAConfig.SigningCACert",
			 json_string(cert));
	if (*key != '\0')
		tree_set(swarm, "Spec.CAConfig.SigningCAKey", json_string(key));
}

/* ---- progress -------------------------------------------------------- */

struct rotation {
	const char *digest;
	size_t nodes, certificates, roots;
	bool over;
};

static void
look(struct cli *cli, const json_t *swarm, const json_t *nodes,
     struct rotation *r)
{
	const json_t *want = tree_get(swarm, "TLSInfo");
	const char *root = tree_str(want, "TrustRoot");
	char hex[DIGEST_TEXT_MAX] = "unknown";

	if (cli->hooks != NULL && cli->hooks->digest_of != NULL)
		cli->hooks->digest_of(root, strlen(root), hex);
	*r = (struct rotation){ .nodes = json_array_size(nodes) };
	r->digest = arena_printf(&cli->arena, "sha256:%s", hex);
	for (size_t i = 0; i < r->nodes; i++) {
		const json_t *has = tree_get(json_array_get(nodes, i),
					     "Description.TLSInfo");

		r->certificates +=
			str_eq(tree_str(has, "CertIssuerPublicKey"),
			       tree_str(want, "CertIssuerPublicKey")) &&
			str_eq(tree_str(has, "CertIssuerSubject"),
			       tree_str(want, "CertIssuerSubject"));
		r->roots += str_eq(tree_str(has, "TrustRoot"), root);
	}
	/* The old root stays trusted while any node still has a certificate of
	 * it. */
	if (r->certificates < r->nodes ||
	    tree_bool(swarm, "RootRotationInProgress"))
		r->roots = 0;
	else
		r->over = r->roots == r->nodes;
}

static const char *
bar_of(struct cli *cli, size_t done, size_t all)
{
	static const char fill[] =
		"==================================================";
	int room = cli->width - BAR_REST, width;
	const char *text =
		arena_printf(&cli->arena, "%zu/%zu nodes", done, all);

	room = room > BAR_WIDTH ? BAR_WIDTH : room;
	if (!cli->out_tty || room <= 0 || all == 0)
		return text;
	width = (int)(done * (size_t)room / all);
	return arena_printf(&cli->arena, "[%.*s>%*s] %s", width, fill,
			    room - width, "", text);
}

/* Without a terminal, a change prints all three lines. */
static void
show(struct screen *s, const struct rotation *r)
{
	struct cli *cli = s->cli;
	const char *text =
		arena_printf(&cli->arena,
			     "desired root digest: %s\n"
			     "  rotated TLS certificates:  %s\n"
			     "  rotated CA certificates:   %s\n",
			     r->digest, bar_of(cli, r->certificates, r->nodes),
			     bar_of(cli, r->roots, r->nodes));

	if (!cli->out_tty && !str_eq(text, buf_cstr(&s->written)))
		screen_show(s, "", &cli->arena);
	screen_show(s, text, &cli->arena);
}

static int
put_root(struct cli *cli, struct err *e)
{
	json_t *swarm = NULL;
	const char *root;
	int rc = cli_get(cli, "/swarm", &swarm, e);

	if (rc == 0) {
		root = tree_str(swarm, "TLSInfo.TrustRoot");
		if (*root == '\0')
			rc = err_set(e, -ENOENT, "No CA information available");
		fputs(cli_clean(&cli->arena, root), cli->out);
		/* PEM ends with a newline. Add it if it was missing from the
		 * file. */
		if (*root != '\0' && !str_ends(root, "\n"))
			fputc('\n', cli->out);
	}
	json_decref(swarm);
	return rc;
}

struct waiting {
	struct wait wait;
	bool is_quiet;
};

static int
poll_rotation(struct wait *w, struct err *e)
{
	json_auto_t *swarm = NULL, *nodes = NULL;
	int rc = cli_get(w->cli, "/swarm", &swarm, e);
	struct rotation r;

	if (rc == 0)
		rc = cli_get(w->cli, "/nodes", &nodes, e);
	if (rc < 0)
		return rc;
	look(w->cli, swarm, nodes, &r);
	if (container_of(w, struct waiting, wait)->is_quiet)
		return r.over ? CLI_OK : WAIT_RUNNING;
	show(&w->screen, &r);
	return r.over ? put_root(w->cli, e) : WAIT_RUNNING;
}

/* ---- the command ----------------------------------------------------- */

/* Returns -errno, or an exit status. */
static int
rotate(struct cli *cli, const struct parsed *p, const char *cert,
       const char *key, struct err *e)
{
	json_t *swarm = NULL;
	struct waiting w = { { cli, poll_rotation, "swarm info",
			       .pause_ms = POLL_MS },
			     flag_bool(p, "quiet") };
	int rc = cli_get(cli, "/swarm", &swarm, e);

	if (rc == 0 && (flag_given(p, "external-ca") ||
			tree_get(swarm, "Spec.CAConfig.ExternalCAs") != NULL))
		rc = cluster_edit_external(p, tree_get(swarm, "Spec"), e);
	if (rc == 0) {
		edit_ca(p, swarm, cert, key);
		rc = cluster_update(cli, swarm, NULL, e);
	}
	json_decref(swarm);
	if (rc != 0 || flag_bool(p, "detach"))
		return rc;
	return wait_run(&w.wait, WAIT_BY_SIGNAL);
}

static int
cmd_ca(struct cli *cli, const struct parsed *p)
{
	const char *cert, *key;
	struct err e = { 0 };
	int code = read_pem_flag(cli, p, "ca-cert", &cert), rc;

	if (code == CLI_OK)
		code = read_pem_flag(cli, p, "ca-key", &key);
	if (code != CLI_OK)
		return code;
	rc = check_flags(p, &e);
	if (rc == 0)
		rc = flag_bool(p, "rotate") ? rotate(cli, p, cert, key, &e)
					    : put_root(cli, &e);
	return rc >= 0 ? rc : cli_fail_err(cli, &e);
}

static const struct flag ca_flags[] = {
	TYPED("ca-cert", 0, FLAG_STRING, "pem-file",
	      "With --rotate: the new root certificate (default a generated "
	      "one)",
	      NULL),
	TYPED("ca-key", 0, FLAG_STRING, "pem-file", "Private key of --ca-cert",
	      NULL),
	CERT_EXPIRY,
	DETACH("all nodes have new certificates"),
	EXTERNAL_CA,
	NO_PROGRESS,
	FLAG("rotate", 0, FLAG_BOOL,
	     "Replace the root certificate, all node certificates and the join "
	     "tokens"),
};

const struct command ca_commands[] = {
	{ "ca", NULL, "[OPTIONS]",
	  "Print or replace the cluster's root certificate",
	  "swarm ca --rotate", FLAG_ARRAY(ca_flags), 0, 0, 0, cmd_ca },
	{ 0 },
};
