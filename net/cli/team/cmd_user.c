/* cmd_user.c - swarm user add, ls, rm, update, whoami. Docker has no such
 * command. */
#include <errno.h>
#include <poll.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/model/team/ssh_key.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/team/login.h"
#include "net/cli/text_file.h"
#include "net/cli/time_flag.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

#define MANAGERS_NS (40 * NS_PER_S) /* for them to write the keys */

/* ---- the managers' sshd -------------------------------------------------- */

struct logins_wait {
	struct wait wait;
	bool has_added;
};

/* Returns whether the state is a failure of the command. */
static bool
put_login(const struct logins_wait *w, const struct manager_login *l)
{
	struct cli *cli = w->wait.cli;
	const char *line = NULL;

	if (l->state == LOGIN_DOWN)
		line = arena_printf(&cli->arena,
				    "%s is down: it will not accept user "
				    "logins until it has received this change",
				    l->node);
	if (l->state == LOGIN_PENDING)
		line = arena_printf(
			&cli->arena,
			"%s has not confirmed the change: see \"swarm "
			"problems\"",
			l->node);
	if (l->state == LOGIN_FAILED && w->has_added)
		line = arena_printf(&cli->arena,
				    "The user was added, but on %s, %s; to fix "
				    "it on that host: %s",
				    l->node, l->cause, l->remedy);
	if (line != NULL)
		fprintf(cli->err, "%s\n", cli_clean(&cli->arena, line));
	return line != NULL && l->state != LOGIN_DOWN;
}

static int
poll_logins(struct wait *wait, struct err *e)
{
	const struct logins_wait *w =
		container_of(wait, struct logins_wait, wait);
	owned(buf_fini) struct buf body = { 0 };
	LIST_OF(struct manager_login) all = { 0 };
	bool has_failed = false;
	const int r = cli_ask(wait->cli, "GET", "/swarm/logins", NULL, &body, e)
			      ?: model_json_read_list(
					 &manager_login_type, body.p, body.len,
					 &wait->cli->arena, &all, e);

	if (r < 0)
		return r;
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].state == LOGIN_PENDING && !wait->is_late)
			return WAIT_RUNNING;
	for (uint32_t i = 0; i < all.count; i++)
		has_failed |= put_login(w, &all.v[i]);
	return has_failed ? CLI_FAILED : CLI_OK;
}

static int
await_managers(struct cli *cli, bool has_added)
{
	struct logins_wait w = { { cli, poll_logins, "swarm problems",
				   .timeout_ns = MANAGERS_NS },
				 has_added };

	return wait_run(&w.wait, WAIT_BY_SIGNAL);
}

/* ---- add and rm ---------------------------------------------------------- */

/* It is checked here, so that a private key is not sent. */
static int
read_keys(struct cli *cli, const char *path, struct arena *a, const char **ret,
	  struct err *e)
{
	const bool is_stdin = str_eq(path, "-");
	struct user_keys keys;
	char *text;

	if (str_empty(path))
		return err_set(e, -EINVAL,
			       "--key is required: pass the user's public key, "
			       "such as id_ed25519.pub");
	if (text_file_read(is_stdin ? "STDIN" : path,
			   is_stdin ? cli->in_fd : -1, SSH_KEYS_BYTES_MAX, a,
			   &text, e) < 0)
		return err_wrap(e, -EINVAL, "--key");
	if (ssh_keys_read(text, a, &keys, e) < 0)
		return err_wrap(e, -EINVAL, "--key %s", path);
	*ret = text;
	return 0;
}

static int
read_expiry(struct cli *cli, const char *text, int64_t *ret, struct err *e)
{
	const int64_t now = cli->clock_ns(cli);
	int64_t span;

	if (time_flag_span(text, &span) && span > 0 && span < INT64_MAX - now) {
		*ret = now + span;
		return 0;
	}
	if (strchr(text, '-') > text && time_parse_moment(text, now, ret))
		return 0;
	return err_set(e, -EINVAL,
		       "--expires wants a duration such as 90d or 12h, or a "
		       "date such as 2030-01-31");
}

/* The names of the flags end with suffix. */
static struct user_spec
read_rights(const struct parsed *p, const char *suffix, struct arena *a)
{
	const struct strings previews =
		flag_fields(p, arena_printf(a, "preview%s", suffix), a);
	struct user_spec ret = {
		.name = p->args.v[0],
		.stacks = flag_fields(p, arena_printf(a, "stack%s", suffix), a),
		.trusted =
			flag_fields(p, arena_printf(a, "trust%s", suffix), a),
	};

	for (uint32_t i = 0; i < previews.count; i++) {
		const char *text = previews.v[i];
		const size_t len = strcspn(text, "=");

		*array_push(&ret.previews, a) =
			(struct user_preview){ arena_strndup(a, text, len),
					       text + len +
						       (text[len] == '=') };
	}
	return ret;
}

static int
read_user(struct cli *cli, const struct parsed *p, const char *suffix,
	  struct user_spec *ret, struct err *e)
{
	const char *stack = arena_printf(&cli->arena, "stack%s", suffix);

	*ret = read_rights(p, suffix, &cli->arena);
	/* An empty variable must not give a viewer all stacks. */
	if (flag_given(p, stack) &&
	    (ret->stacks.count == 0 || strings_has(&ret->stacks, "")))
		return err_set(e, -EINVAL, "--%s needs the name of a stack",
			       stack);
	if (*suffix == '\0' || flag_given(p, "role")) {
		ret->role =
			enum_from_name(&user_role_names, flag_str(p, "role"));
		if (ret->role < USER_VIEWER)
			return err_set(
				e, -EINVAL,
				"--role must be viewer, deployer or admin");
	}
	return flag_given(p, "expires") &&
			       !str_eq(flag_str(p, "expires"), "never")
		       ? read_expiry(cli, flag_str(p, "expires"),
				     &ret->expires_at, e)
		       : 0;
}

static int
cmd_user_add(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf body = { 0 }, answer = { 0 };
	owned(arena_wipe) struct arena a = { 0 };
	struct user_create want = { 0 };
	json_auto_t *said = NULL;
	struct err e = { 0 };

	if (read_user(cli, p, "", &want.spec, &e) < 0 ||
	    read_keys(cli, flag_str(p, "key"), &a, &want.keys, &e) < 0)
		return cli_fail_err(cli, &e);
	model_json_write(&user_create_type, &want, &body);
	if (cli_ask(cli, "POST", "/users/create", buf_cstr(&body), &answer,
		    &e) < 0)
		return cli_fail_err(cli, &e);
	said = json_loads(buf_cstr(&answer), 0, NULL);
	cli_put_warnings(cli, said);
	fprintf(cli->out, "%s\n", want.spec.name);
	return await_managers(cli, true);
}

static int
cmd_user_update(struct cli *cli, const struct parsed *p)
{
	const char *path = arena_printf(&cli->arena, "/users/%s/update",
					cli_escape(cli, p->args.v[0]));
	const struct user_update none = { { .name = p->args.v[0] },
					  { .name = p->args.v[0] },
					  false };
	struct user_update x = { .removed = read_rights(p, "-rm", &cli->arena),
				 .never_expires = str_eq(flag_str(p, "expires"),
							 "never") };
	owned(buf_fini) struct buf body = { 0 }, answer = { 0 };
	json_auto_t *said = NULL;
	struct err e = { 0 };

	if (read_user(cli, p, "-add", &x.added, &e) < 0)
		return cli_fail_err(cli, &e);
	if (model_equal(&user_update_type, &x, &none))
		return cli_fail(cli, "nothing would change: see \"swarm user "
				     "update --help\"");
	model_json_write(&user_update_type, &x, &body);
	if (cli_ask(cli, "POST", path, buf_cstr(&body), &answer, &e) < 0)
		return cli_fail_err(cli, &e);
	said = json_loads(buf_cstr(&answer), 0, NULL);
	cli_put_warnings(cli, said);
	return CLI_OK;
}

static int
cmd_user_rm(struct cli *cli, const struct parsed *p)
{
	json_auto_t *self = NULL;
	struct err ignored;
	int rc, waited;

	/* rm reports the error */
	(void)cli_get(cli, "/swarm/user", &self, &ignored);
	rc = cli_remove_each(cli, &p->args, "/users");
	if (strings_has(&p->args, tree_str(self, "Name")) ||
	    !str_eq(tree_str(self, "Role"), "admin"))
		return rc; /* it could not ask the managers */
	waited = await_managers(cli, false);
	(void)poll(NULL, 0, 2 * LOGIN_CHECK_MS); /* for the sessions to end */
	return rc ?: waited;
}

/* ---- ls and whoami ------------------------------------------------------- */

enum {
	QUIET,
	NAME,
	ROLE,
	STACKS,
	TRUSTED,
	PREVIEWS,
	EXPIRES_AT,
	EXPIRES,
	KEYS
};

static const struct column columns[] = {
	[QUIET] = { "", "NAME", NULL, COLUMN_EXTRA | COLUMN_SHOWN },
	[NAME] = { "Name", "NAME", NULL, 0 },
	[ROLE] = { "Role", "ROLE", NULL, 0 },
	[STACKS] = { "Stacks", "STACKS", NULL, 0 },
	[TRUSTED] = { "Trusted", "TRUSTED", NULL, COLUMN_IF_USED },
	[PREVIEWS] = { "Previews", "PREVIEWS", NULL, COLUMN_IF_USED },
	[EXPIRES_AT] = { "ExpiresAt", "EXPIRES", NULL, COLUMN_EXTRA },
	[EXPIRES] = { "", "EXPIRES", NULL, COLUMN_SHOWN },
	[KEYS] = { "Keys", "KEYS", NULL, COLUMN_IF_USED },
};

/* Joins the strings of a list, or one or two members of its objects. */
static const char *
joined(struct arena *a, const json_t *list, const char *key, const char *second)
{
	const char *text = "";

	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *x = json_array_get(list, i);
		const char *more = second != NULL ? tree_str(x, second) : "";

		text = arena_printf(a, "%s%s%s%s%s", text, i > 0 ? "," : "",
				    key != NULL
					    ? tree_str(x, key)
					    : str_or(json_string_value(x), ""),
				    *more != '\0' ? "=" : "", more);
	}
	return text;
}

static const char *
expiry_text(struct cli *cli, int64_t at)
{
	char span[TIME_TEXT_MAX];

	if (at == 0)
		return "never";
	if (at <= cli->clock_ns(cli))
		return "expired";
	duration_human(at - cli->clock_ns(cli), span);
	return arena_printf(&cli->arena, "in %s",
			    text_lower(span, &cli->arena));
}

static const char **
add_spec(struct table *t, const json_t *spec)
{
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);

	cell[QUIET] = cell[NAME] = tree_str(spec, "Name");
	cell[ROLE] = tree_str(spec, "Role");
	cell[STACKS] = str_or(joined(a, tree_get(spec, "Stacks"), NULL, NULL),
			      str_eq(cell[ROLE], "deployer") ? "" : "*");
	cell[TRUSTED] = joined(a, tree_get(spec, "Trusted"), NULL, NULL);
	cell[PREVIEWS] =
		joined(a, tree_get(spec, "Previews"), "Stack", "Domain");
	cell[EXPIRES_AT] = tree_str(spec, "ExpiresAt");
	cell[EXPIRES] = expiry_text(t->cli, tree_time(spec, "ExpiresAt"));
	return cell;
}

static void
add_user(struct table *t, const json_t *user)
{
	add_spec(t, tree_get(user, "Spec"))[KEYS] = joined(
		&t->cli->arena, tree_get(user, "Keys"), "Fingerprint", NULL);
}

static int
cmd_user_ls(struct cli *cli, const struct parsed *p)
{
	const struct table_source s = { "/users", columns, ARRAY_LEN(columns),
					add_user, NAME };

	return table_list(cli, p, &s);
}

static int
cmd_user_whoami(struct cli *cli, const struct parsed *p)
{
	json_auto_t *self = NULL;
	struct err e = { 0 };
	struct table t;
	int rc;

	if (cli_get(cli, "/swarm/user", &self, &e) < 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	(void)add_spec(&t, self);
	rc = table_print(&t, flag_str(p, "format"), false);
	table_fini(&t);
	return rc;
}

static const struct flag user_add_flags[] = {
	TYPED("expires", 0, FLAG_STRING, "time",
	      "Expire the user's access after a duration such as 90d, or at a "
	      "date (default never)",
	      NULL),
	TYPED("key", 0, FLAG_STRING, "file",
	      "File with the user's public ssh keys, one per line; - is "
	      "standard input",
	      NULL),
	TYPED("preview", 0, FLAG_LIST, "stack",
	      "Let a deployer create previews with copies of this stack's "
	      "data; with STACK=DOMAIN, previews may have routes under that "
	      "domain",
	      fields_check),
	FLAG("role", 0, FLAG_STRING,
	     "What the user may do: \"viewer\", \"deployer\" or \"admin\""),
	TYPED("stack", 0, FLAG_LIST, "stack",
	      "A stack that the user can access (default for a viewer: all)",
	      fields_check),
	TYPED("trust", 0, FLAG_LIST, "service",
	      "Let a deployer change, run and exec into a service that has "
	      "host paths, devices or privileges",
	      fields_check),
};

static const struct flag user_update_flags[] = {
	TYPED("expires", 0, FLAG_STRING, "time",
	      "Expire the user's access after a duration such as 90d, at a "
	      "date, or never",
	      NULL),
	TYPED("preview-add", 0, FLAG_LIST, "stack",
	      "Let the deployer create previews of STACK or STACK=DOMAIN",
	      fields_check),
	TYPED("preview-rm", 0, FLAG_LIST, "stack",
	      "Revoke the permission to create previews of this stack",
	      fields_check),
	FLAG("role", 0, FLAG_STRING,
	     "What the user may do: \"viewer\", \"deployer\" or \"admin\""),
	TYPED("stack-add", 0, FLAG_LIST, "stack", "Grant access to this stack",
	      fields_check),
	TYPED("stack-rm", 0, FLAG_LIST, "stack", "Revoke access to this stack",
	      fields_check),
	TYPED("trust-add", 0, FLAG_LIST, "service",
	      "Let the deployer change, run and exec into this service",
	      fields_check),
	TYPED("trust-rm", 0, FLAG_LIST, "service",
	      "Revoke --trust for this service", fields_check),
};

const struct command user_commands[] = {
	GROUP("user", "Manage users, their ssh keys and their roles",
	      "swarm user add --key ci.pub --role deployer --stack shop ci"),
	{ "user add", NULL, "[OPTIONS] --key FILE --role ROLE NAME",
	  "Add a user, who connects as ssh://swarm-api@HOST",
	  "swarm user add --key ci.pub --role deployer --stack shop ci",
	  FLAG_ARRAY(user_add_flags), 1, 1, 0, cmd_user_add },
	{ "user ls", "user list", "[OPTIONS]",
	  "List the users with their permissions and keys", "swarm user ls",
	  FLAGS(FILTER('f', "name, role and stack"), LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL,
		     "Print only the names of the users")),
	  0, 0, 0, cmd_user_ls },
	{ "user rm", "user remove", "NAME [NAME...]",
	  "Remove users, and close their open sessions", "swarm user rm ann",
	  NO_FLAGS, 1, ARGS_MANY, 0, cmd_user_rm },
	{ "user update", NULL, "[OPTIONS] NAME",
	  "Change a user's role, permissions or expiry",
	  "swarm user update --trust-add shop_db ci",
	  FLAG_ARRAY(user_update_flags), 1, 1, 0, cmd_user_update },
	{ "user whoami", NULL, "[OPTIONS]",
	  "Show the current user and their permissions", "swarm user whoami",
	  FLAGS(LIST_FORMAT), 0, 0, 0, cmd_user_whoami },
	{ 0 },
};
