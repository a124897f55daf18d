/* cmd_token.c - swarm join-token with --expires, --uses or --cloud-init. */
#include <errno.h>

#include "core/base/str.h"
#include "core/base/shell_word.h"
#include "core/model/token.h"
#include "exec/os/random.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/machine/payloads.h"
#include "net/cli/machine/root_shell.h"
#include "net/cli/tree.h"

/* Providers keep user data, and show it to every process of the host, including
 * containers. */
#define CLOUD_INIT_USES 1
#define CLOUD_INIT_LIFETIME_NS (3600 * NS_PER_S)

static int
check_flags(const struct parsed *p, struct err *e)
{
	const char *url = flag_str(p, "url");
	const bool is_script = flag_bool(p, "cloud-init");

	if (flag_bool(p, "rotate"))
		return err_set(e, -EINVAL,
			       "--rotate cannot be used with --expires, --uses "
			       "or --cloud-init: run two commands");
	if ((flag_given(p, "expires") && flag_ns(p, "expires") <= 0) ||
	    (flag_given(p, "uses") && flag_u64(p, "uses") == 0))
		return err_set(e, -EINVAL,
			       "--expires and --uses must be above 0");
	if (!is_script && (flag_given(p, "url") || flag_given(p, "package")))
		return err_set(e, -EINVAL,
			       "--url and --package need --cloud-init");
	if (is_script && (flag_given(p, "url") || flag_given(p, "package")) &&
	    !str_starts(url, "https://") && !str_starts(url, "http://"))
		return err_set(
			e, -EINVAL,
			"--url must be the base URL from which hosts download "
			"swarm, as in https://example.com/files");
	return 0;
}

static int
create_token(struct cli *cli, const struct parsed *p, char ret[TOKEN_LEN + 1],
	     struct err *e)
{
	json_auto_t *swarm = NULL;
	owned(buf_fini) struct buf answer = { 0 };
	int64_t lifetime_ns = flag_ns(p, "expires");
	uint64_t uses = flag_u64(p, "uses");
	char digest[TOKEN_DIGEST_TEXT + 1];
	uint8_t secret[TOKEN_SECRET_BYTES];
	int r = cli_get(cli, "/swarm", &swarm, e);
	json_t *body;

	if (r == 0)
		r = token_read(tree_str(swarm, "JoinTokens.Worker"), digest, e);
	if (r < 0)
		return r;
	random_fill(secret, sizeof(secret));
	token_write(digest, secret, ret);
	if (lifetime_ns == 0 && flag_bool(p, "cloud-init"))
		lifetime_ns = CLOUD_INIT_LIFETIME_NS;
	if (uses == 0 && flag_bool(p, "cloud-init"))
		uses = CLOUD_INIT_USES;
	body = json_object();
	tree_set(body, "Token", json_string(ret));
	tree_set(body, "Role", json_string(p->args.v[0]));
	tree_set(body, "Lifetime", json_integer(lifetime_ns));
	tree_set(body, "Uses", json_integer((json_int_t)uses));
	return cli_ask(cli, "POST", "/swarm/tokens",
		       cluster_dump(body, &cli->arena), &answer, e);
}

static void
put_download(struct cli *cli, const char *folder, const struct payload *p)
{
	const char *url = arena_printf(&cli->arena, "%s%s%s", folder,
				       str_ends(folder, "/") ? "" : "/",
				       cli_escape(cli, p->name));

	fprintf(cli->out,
		"has swarm || [ \"$(uname -m)\" != %s ] ||%s\n\tdownload %s %s "
		"%s\n",
		p->arch, p->needs_apt ? " ! has apt-get ||" : "", p->suffix,
		shell_word_quote(&cli->arena, url), p->digest);
}

/* cloud-init runs user data that begins with #! once, as root. */
static void
put_script(struct cli *cli, const struct parsed *p, const struct payloads *all,
	   const json_t *info, const char *token)
{
	/* This program counts only if no file is named. */
	const size_t count = all->count > 1 ? all->count - 1 : all->count;
	struct arena *a = &cli->arena;
	const json_t *manager;
	size_t i;

	fprintf(cli->out,
		"%s\ncheck_host\nhas_runtime || install_runtime || exit\n",
		root_shell_script(a));
	for (i = 0; i < count; i++)
		put_download(cli, flag_str(p, "url"), &all->v[i]);
	fprintf(cli->out,
		"has swarm || fail \"no swarm for $(uname -m): see --url and "
		"--package of join-token\"\nstart_daemon && join_any %s",
		token);
	json_array_foreach(tree_get(info, "Swarm.RemoteManagers"), i, manager)
	{
		fprintf(cli->out, " %s",
			shell_word_quote(
				a, cli_clean(a, tree_str(manager, "Addr"))));
	}
	fputc('\n', cli->out);
	if (count == 0)
		fputs("Without --url, the host's image must contain swarm.\n",
		      cli->err);
}

int
cmd_join_token_limited(struct cli *cli, const struct parsed *p)
{
	owned(payloads_fini) struct payloads all = { 0 };
	json_auto_t *info = NULL, *self = NULL;
	char token[TOKEN_LEN + 1];
	struct err e;

	if (check_flags(p, &e) < 0 ||
	    (flag_given(p, "url") && payloads_read(cli, p, &all, &e) < 0) ||
	    cli_get(cli, "/info", &info, &e) < 0 ||
	    create_token(cli, p, token, &e) < 0 ||
	    cluster_get_self(cli, &self, &e) < 0)
		return cli_fail_err(cli, &e);
	if (flag_bool(p, "cloud-init"))
		put_script(cli, p, &all, info, token);
	else if (flag_bool(p, "quiet"))
		fprintf(cli->out, "%s\n", token);
	else
		cluster_put_command(cli, p->args.v[0], token, self);
	return CLI_OK;
}
