/* cmd_dns.c - swarm dns set, ls, off: the DNS records of the routes. Docker has
 * no such command. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/proxy/public_dns.h"
#include "core/protocol/backup/order.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/text_file.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

#define PATH "/swarm/dns"
#define FILE_MAX 16384
#define LOOKUP_NS (60 * NS_PER_S)
#define PAUSE_MS 300
#define REMOVAL_S 40 /* from a host's failure until its records are deleted */

static struct strings
texts_of(const json_t *array, struct arena *a)
{
	struct strings ret = { 0 };

	for (size_t i = 0; i < json_array_size(array); i++)
		strings_add(&ret, a,
			    str_or(json_string_value(json_array_get(array, i)),
				   ""));
	return ret;
}

static const char *
joined(struct strings all, const char *between, struct arena *a)
{
	const char *ret = "";

	for (uint32_t i = 0; i < all.count; i++)
		ret = arena_printf(a, "%s%s%s", ret, i > 0 ? between : "",
				   all.v[i]);
	return ret;
}

static const char *
list_text(const json_t *row, const char *path, struct arena *a)
{
	return joined(texts_of(tree_get(row, path), a), ", ", a);
}

/* Returns what will happen to a name, or why nothing will. */
static const char *
change_text(const json_t *row, struct arena *a)
{
	const char *add = list_text(row, "Add", a);
	const char *remove = list_text(row, "Remove", a);

	if (*add == '\0' && *remove == '\0')
		return tree_str(row, "Reason");
	return arena_printf(a, "%s%s%s%s%s", *add != '\0' ? "add " : "", add,
			    *add != '\0' && *remove != '\0' ? "; " : "",
			    *remove != '\0' ? "delete " : "", remove);
}

/* Providers differ too much in how they change the TTL of several records. */
static const char *
details_text(const json_t *row, const char *unchanged, struct arena *a)
{
	const char *change = str_or(change_text(row, a), unchanged);
	const long long ttl_s = json_integer_value(tree_get(row, "TTL"));

	if (ttl_s <= DNS_TTL_S || *tree_str(row, "Reason") != '\0')
		return change;
	return arena_printf(a,
			    "%s%sthe TTL of %lld s delays a failover: lower it "
			    "to %d s at your provider",
			    change, *change != '\0' ? "; " : "", ttl_s,
			    DNS_TTL_S);
}

/* ---- ls ------------------------------------------------------------------ */

enum { QUIET, NAME, ZONE, ADDRESSES, STATE, DETAILS };

static const struct column columns[] = {
	[QUIET] = { "", "NAME", NULL, COLUMN_EXTRA | COLUMN_SHOWN },
	[NAME] = { "Name", "NAME", NULL, 0 },
	[ZONE] = { "Zone", "ZONE", NULL, COLUMN_EXTRA },
	[ADDRESSES] = { "Addresses", "ADDRESSES", NULL, 0 },
	[STATE] = { "State", "STATE", NULL, 0 },
	[DETAILS] = { "Details", "DETAILS", NULL, 0 },
};

static void
add_name(struct table *t, const json_t *row)
{
	const char **cell = table_row(t);

	cell[QUIET] = cell[NAME] = tree_str(row, "Name");
	cell[ZONE] = tree_str(row, "Zone");
	cell[ADDRESSES] = list_text(row, "Addresses", &t->cli->arena);
	cell[STATE] = tree_str(row, "State");
	cell[DETAILS] = details_text(row, "", &t->cli->arena);
}

static int
cmd_ls(struct cli *cli, const struct parsed *p)
{
	const struct table_source s = { PATH "/names", columns,
					ARRAY_LEN(columns), add_name, NAME };

	return table_list(cli, p, &s);
}

/* ---- set ----------------------------------------------------------------- */

struct setup {
	struct wait wait;
	const struct parsed *p;
	struct strings zones, replaced, credentials;
	const char *image;
	long long ttl_s;    /* the longest of the names that will be kept */
	const char *secret; /* identifies this command's candidate */
};

static int
read_credentials(struct cli *cli, struct setup *s, struct err *e)
{
	const char *path = flag_str(s->p, "credentials");
	const bool is_stdin = str_eq(path, "-");
	struct backup_credentials all = { 0 };
	char *text;
	int r;

	if (str_empty(path))
		return err_set(e, -EINVAL,
			       "pass the provider's credentials with "
			       "--credentials FILE");
	r = text_file_read(is_stdin ? "STDIN" : path,
			   is_stdin ? cli->in_fd : -1, FILE_MAX, &cli->arena,
			   &text, e);
	if (r == 0)
		r = backup_credentials_read(text, &cli->arena, &all, e);
	if (r == 0 && all.files.count > 0)
		r = err_set(e, -EINVAL,
			    "a DNS provider takes no files: use only lines "
			    "NAME=VALUE");
	for (uint32_t i = 0; i < all.variables.count; i++)
		*array_push(&s->credentials, &cli->arena) = arena_printf(
			&cli->arena, "%s=%s", all.variables.v[i].key,
			all.variables.v[i].value);
	return r < 0 ? err_wrap(e, r, "--credentials") : 0;
}

/* A flag that is not given keeps its value. */
static int
read_settings(struct cli *cli, struct setup *s, struct err *e)
{
	struct arena *a = &cli->arena;
	json_auto_t *was = NULL;
	const int r = cli_get(cli, PATH, &was, e);

	s->zones = flag_given(s->p, "zone")
			   ? *flag_list(s->p, "zone")
			   : texts_of(tree_get(was, "Zones"), a);
	s->replaced = flag_given(s->p, "replace")
			      ? *flag_list(s->p, "replace")
			      : texts_of(tree_get(was, "Replace"), a);
	s->image = str_or(flag_str(s->p, "image"),
			  arena_strdup(a, tree_str(was, "Image")));
	return r;
}

/* Waits until each name has been looked up. Without zones, takes theirs. */
static int
poll_names(struct wait *w, struct err *e)
{
	struct setup *s = container_of(w, struct setup, wait);
	const bool has_zones = s->zones.count > 0;
	json_auto_t *all = NULL;
	const int r = cli_get(w->cli, PATH "/names", &all, e);

	for (size_t i = 0; !w->is_late && i < json_array_size(all); i++)
		if (str_eq(tree_str(json_array_get(all, i), "State"),
			   "pending"))
			return WAIT_RUNNING;
	for (size_t i = 0; !has_zones && i < json_array_size(all); i++)
		if (*tree_str(json_array_get(all, i), "Zone") != '\0')
			strings_add(&s->zones, &w->kept,
				    tree_str(json_array_get(all, i), "Zone"));
	if (r == 0 && s->zones.count == 0)
		return err_set(e, WAIT_FAILED,
			       "no route has a name in a known DNS zone: pass "
			       "--zone DOMAIN");
	return r;
}

/* Returns the number of names that would change, or -errno. */
static int
preview(struct cli *cli, struct setup *s, struct err *e)
{
	struct arena *a = &cli->arena;
	json_auto_t *all = NULL;
	int count =
		cli_get(cli,
			cli_path(cli, PATH "/names",
				 &(struct params){ .zones = s->zones,
						   .replace = s->replaced }),
			&all, e);

	for (size_t i = 0; count >= 0 && i < json_array_size(all); i++) {
		const json_t *row = json_array_get(all, i);
		const bool is_left = *tree_str(row, "Reason") != '\0';
		const long long ttl_s =
			json_integer_value(tree_get(row, "TTL"));

		if (!is_left && ttl_s > s->ttl_s)
			s->ttl_s = ttl_s;
		count += str_eq(tree_str(row, "State"), "changing");
		fprintf(cli->out, "%s: %s%s\n",
			cli_clean(a, tree_str(row, "Name")),
			is_left ? "left alone, because " : "",
			cli_clean(a, details_text(row, "no change", a)));
	}
	return count;
}

static int
confirm(struct cli *cli, struct setup *s, struct err *e)
{
	const int r = preview(cli, s, e);

	if (r <= 0 || flag_bool(s->p, "force"))
		return r < 0 ? r : 0;
	if (cli->in_tty && cli_confirm(cli, "The cluster will change these "
					    "DNS records."))
		return 0;
	return err_set(e, -ECANCELED,
		       "nothing was changed; to accept these changes, pass "
		       "--force");
}

static int
submit(struct cli *cli, struct setup *s, struct err *e)
{
	owned(buf_fini) struct buf body = { .secret = true }, answer = { 0 };
	struct json w = { .out = &body };
	json_auto_t *said = NULL;
	int r;

	json_open(&w, '{');
	json_put_str(&w, "Provider", s->p->args.v[0]);
	json_put_str(&w, "Image", s->image);
	strings_json_put(&w, "Zones", &s->zones);
	strings_json_put(&w, "Replace", &s->replaced);
	strings_json_put(&w, "Credentials", &s->credentials);
	json_close(&w, '}');
	r = cli_ask(cli, "POST", PATH, buf_cstr(&body), &answer, e);
	said = json_loads(buf_cstr(&answer), 0, NULL);
	s->secret = arena_strdup(&cli->arena, tree_str(said, "Secret"));
	return r;
}

static int
poll_check(struct wait *w, struct err *e)
{
	const struct setup *s = container_of(w, struct setup, wait);
	json_auto_t *now = NULL;
	const int r = cli_get(w->cli, PATH, &now, e);

	if (r < 0 || str_eq(tree_str(now, "CandidateSecret"), s->secret))
		return r < 0 ? r : WAIT_RUNNING;
	if (!str_eq(tree_str(now, "Secret"), s->secret))
		return err_set(e, WAIT_FAILED,
			       "the settings were not applied: %s",
			       str_or(tree_str(now, "Rejection"),
				      "another command has replaced them"));
	fprintf(w->cli->out,
		"The cluster now keeps the records of its routes in %s. New "
		"visitors avoid a failed host after about %lld s. To follow "
		"the changes: swarm dns ls\n",
		cli_clean(&w->cli->arena,
			  joined(s->zones, ", ", &w->cli->arena)),
		REMOVAL_S + s->ttl_s);
	return CLI_OK;
}

static int
cmd_set(struct cli *cli, const struct parsed *p)
{
	struct setup s = { { cli, poll_names, .timeout_ns = LOOKUP_NS,
			     .pause_ms = PAUSE_MS },
			   .p = p,
			   .ttl_s = DNS_TTL_S };
	struct err e = { 0 };

	if (read_credentials(cli, &s, &e) < 0 ||
	    read_settings(cli, &s, &e) < 0 || wait_until(&s.wait, &e) < 0 ||
	    confirm(cli, &s, &e) < 0 || submit(cli, &s, &e) < 0)
		return cli_fail_err(cli, &e);
	fputs("Testing the credentials with a TXT record, and comparing the "
	      "records with the name servers...\n",
	      cli->out);
	(void)fflush(cli->out);
	s.wait = (struct wait){ cli, poll_check, "swarm dns ls",
				.pause_ms = PAUSE_MS };
	return wait_run(&s.wait, WAIT_BY_SIGNAL);
}

/* ---- off ----------------------------------------------------------------- */

static int
cmd_off(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf answer = { 0 };
	struct err e;

	(void)p;
	if (cli_ask(cli, "DELETE", PATH, NULL, &answer, &e) < 0)
		return cli_fail_err(cli, &e);
	fputs("The cluster no longer changes DNS records. Existing records "
	      "stay as they are.\n",
	      cli->out);
	return CLI_OK;
}

static const struct flag set_flags[] = {
	FLAG("credentials", 0, FLAG_STRING,
	     "File with the provider's variables as NAME=VALUE, or - for "
	     "standard input"),
	DO_NOT_ASK,
	FLAG("image", 0, FLAG_STRING,
	     "Image that contains Lexicon (default " DNS_IMAGE_DEFAULT ")"),
	FLAG("replace", 0, FLAG_LIST,
	     "Take over names that point to this address, and delete that "
	     "record"),
	FLAG("zone", 0, FLAG_LIST,
	     "Keep the records in this zone (default the zones of the current "
	     "routes)"),
};

const struct command dns_commands[] = {
	GROUP("dns", "Keep the DNS records of routes pointed at working hosts",
	      "swarm dns ls"),
	{ "dns ls", "dns list", "[OPTIONS]",
	  "List the public names of routes, with their records", "swarm dns ls",
	  FLAGS(FILTER('f', "name and state"), LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL, "Print only the names")),
	  0, 0, 0, cmd_ls },
	{ "dns off", NULL, "",
	  "Stop changing DNS records; existing records stay", "swarm dns off",
	  NO_FLAGS, 0, 0, 0, cmd_off },
	{ "dns set", NULL, "[OPTIONS] PROVIDER",
	  "Let the cluster keep the records at your DNS provider",
	  "swarm dns set --credentials dns.env cloudflare",
	  FLAG_ARRAY(set_flags), 1, 1, 0, cmd_set },
	{ 0 },
};
