/* cmd_login.c - swarm login, logout: the user's logins for registries. */
#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/os/fs.h"
#include "net/cli/prompt.h"
#include "net/cli/image/credentials.h"
#include "net/cli/image/login.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

#define PASSWORD_CAP 8192

/* ---- what the user gives --------------------------------------------- */

static int
check_flags(const struct parsed *p, struct err *e)
{
	if (flag_bool(p, "password-stdin") && flag_given(p, "password"))
		return err_set(e, -EINVAL,
			       "--password and --password-stdin are mutually "
			       "exclusive");
	if (flag_bool(p, "password-stdin") && !flag_given(p, "username"))
		return err_set(e, -EINVAL,
			       "Must provide --username with --password-stdin");
	return 0;
}

static int
ask_text(struct cli *cli, const struct prompt *l, const char **ret,
	 struct err *e)
{
	char text[PASSWORD_CAP];
	int r = prompt(cli, l, text, sizeof(text), e);

	if (r == 0) {
		text[strcspn(text, "\r")] = '\0';
		*ret = arena_strdup(&cli->arena, text);
	}
	mem_wipe(text, sizeof(text));
	return r == 0 && str_empty(*ret)
		       ? err_set(e, -EINVAL, "the %s is empty", l->what)
		       : r;
}

/* As with Docker, the password may have several lines, like Google's key
 * files. */
static int
read_password(struct cli *cli, const char **ret, struct err *e)
{
	owned(buf_fini) struct buf text = { .secret = true };
	int r = fs_read_fd(cli->in_fd, PASSWORD_CAP, &text, e);

	if (r == -EFBIG)
		return err_set(e, r, "the password is longer than %d bytes",
			       PASSWORD_CAP);
	if (r < 0)
		return err_wrap(e, r, "cannot read the password");
	if (text.len > 0 && text.p[text.len - 1] == '\n')
		text.len--;
	if (text.len > 0 && text.p[text.len - 1] == '\r')
		text.len--;
	if (text.len == 0)
		return err_set(e, -EINVAL, "the password is empty");
	*ret = arena_strndup(&cli->arena, text.p, text.len);
	return 0;
}

int
login_read(struct cli *cli, const struct parsed *p, struct registry_auth *ret,
	   struct err *e)
{
	static const struct prompt name = { "user name",
					    "Username: ", PROMPT_SHOWN };
	static const struct prompt password = { "password",
						"Password: ", PROMPT_HIDDEN };
	bool piped = flag_bool(p, "password-stdin");
	int r = check_flags(p, e);

	if (r < 0)
		return r;
	ret->username = flag_str(p, "username");
	ret->password = flag_str(p, "password");
	if (!str_empty(ret->password))
		fputs("WARNING: other users and your shell history may see "
		      "--password; prefer --password-stdin\n",
		      cli->err);
	if (!piped && !cli->in_tty &&
	    (str_empty(ret->username) || str_empty(ret->password)))
		return err_set(e, -EINVAL,
			       "Error: Cannot perform an interactive login "
			       "from a non TTY device");
	if (str_empty(ret->username))
		r = ask_text(cli, &name, &ret->username, e);
	if (r == 0 && piped && !cli->in_tty)
		return read_password(cli, &ret->password, e);
	if (r == 0 && str_empty(ret->password))
		r = ask_text(cli, &password, &ret->password, e);
	return r;
}

/* ---- login ----------------------------------------------------------- */

/* Lets the daemon ask the registry. An identity token that the registry gives
 * replaces the password. */
static int
check_login(struct cli *cli, struct registry_auth *login, struct err *e)
{
	struct buf body = { 0 }, answer = { 0 };
	json_t *root = NULL;
	const char *token;
	int r;

	model_json_write(&registry_auth_type, login, &body);
	r = cli_ask(cli, "POST", "/auth", buf_cstr(&body), &answer, e);
	mem_wipe(body.p, body.len);
	buf_fini(&body);
	if (r == 0)
		root = json_loadb(answer.p, answer.len, 0, NULL);
	token = tree_str(root, "IdentityToken");
	if (r == 0 && *token != '\0') {
		login->identity_token = arena_strdup(&cli->arena, token);
		login->password = "";
	}
	json_decref(root);
	buf_fini(&answer);
	return r;
}

static int
keep_login(struct cli *cli, const char *registry,
	   const struct registry_auth *login, struct err *e)
{
	const char *file = NULL;
	int r = credentials_store(registry, login, &cli->arena, &file, e);

	if (r == 0 && file != NULL)
		fprintf(cli->err,
			"WARNING: the login is stored unencrypted in %s; set "
			"credsStore there to use a credential helper\n",
			file);
	return r < 0 ? err_wrap(e, r, "cannot store the login") : r;
}

static int
cmd_login(struct cli *cli, const struct parsed *p)
{
	const char *server = p->args.count > 0 ? p->args.v[0] : "";
	const char *registry = registry_host(server, &cli->arena);
	struct registry_auth login = { 0 };
	struct err e = { 0 };
	bool given = flag_given(p, "username") || flag_given(p, "password");
	int r = 0;

	if (!given && !flag_bool(p, "password-stdin"))
		r = credentials_get(registry, &cli->arena, &login, &e);
	if (r > 0) {
		fputs("Authenticating with existing credentials...\n",
		      cli->out);
	} else if (r == 0) {
		r = login_read(cli, p, &login, &e);
	}
	login.server = registry;
	if (r >= 0)
		r = check_login(cli, &login, &e);
	if (r == 0)
		r = keep_login(cli, registry, &login, &e);
	if (r < 0)
		return cli_fail_err(cli, &e);
	fputs("Login Succeeded\n", cli->out);
	return CLI_OK;
}

/* ---- logout ---------------------------------------------------------- */

static int
cmd_logout(struct cli *cli, const struct parsed *p)
{
	const char *server = p->args.count > 0 ? p->args.v[0] : "";
	const char *registry = registry_host(server, &cli->arena);
	struct err e;
	int r = credentials_erase(registry, &cli->arena, &e);

	if (r < 0)
		return cli_fail_err(cli, &e);
	fprintf(cli->out,
		r > 0 ? "Removing login credentials for %s\n"
		      : "Not logged in to %s\n",
		cli_clean(&cli->arena, registry));
	return CLI_OK;
}

const struct command login_commands[] = {
	{ "login", NULL, "[OPTIONS] [SERVER]",
	  "Log in to a registry, for your own commands",
	  "swarm login -u ann --password-stdin registry.example.com <token.txt",
	  FLAGS(LOGIN_FLAGS), 0, 1, 0, cmd_login },
	{ "logout", NULL, "[SERVER]", "Log out of a registry",
	  "swarm logout registry.example.com", NO_FLAGS, 0, 1, 0, cmd_logout },
	{ 0 },
};
