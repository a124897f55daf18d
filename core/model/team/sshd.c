/* sshd.c - see sshd.h, and sshd_config(5). */
#include "core/model/team/sshd.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/team/user.h"
#include "core/model/text.h"

#define LOCKED_OUT "no user can log in: "
#define MATCH                                                                  \
	"end sshd_config with the lines \"Match User " USER_ACCOUNT "\" and "
#define RELOAD ", and reload sshd"

static void
add_words(struct strings *to, const char *text, size_t len, struct arena *a)
{
	for (size_t at = strspn(text, " "); at < len;
	     at += strspn(text + at, " ")) {
		const size_t word_len = max_u64(strcspn(text + at, " \n"), 1);

		*array_push(to, a) = arena_strndup(a, text + at, word_len);
		at += word_len;
	}
}

/* Returns the words of all lines of a setting. */
static struct strings
values_of(const struct sshd_facts *f, const char *name, struct arena *a)
{
	struct strings ret = { 0 };

	for (const char *line = f->settings; *line != '\0';) {
		const size_t len = strcspn(line, "\n");

		if (str_starts(line, name) && line[strlen(name)] == ' ')
			add_words(&ret, line + strlen(name), len - strlen(name),
				  a);
		line += len + (line[len] == '\n');
	}
	return ret;
}

static bool
is_set(const struct sshd_facts *f, const char *name, const char *value,
       struct arena *a)
{
	const struct strings all = values_of(f, name, a);

	return strings_has(&all, value);
}

/* A pattern has * and ?. The part after @ is about the client's address. */
static bool
fits(const char *pattern, const char *name)
{
	const char *star = NULL, *again = NULL;

	while (*name != '\0') {
		if (*pattern == '*') {
			star = ++pattern;
			again = name;
		} else if (*pattern == '?' || *pattern == *name) {
			pattern++;
			name++;
		} else if (star != NULL) {
			pattern = star;
			name = ++again;
		} else {
			return false;
		}
	}
	pattern += strspn(pattern, "*");
	return *pattern == '\0' || *pattern == '@';
}

static bool
any_fits(const struct strings *patterns, const struct strings *names)
{
	for (uint32_t i = 0; i < patterns->count; i++)
		for (uint32_t k = 0; k < names->count; k++)
			if (fits(patterns->v[i], names->v[k]))
				return true;
	return false;
}

/* A line that keeps out only some addresses keeps out no user for sure. */
static struct strings
for_all_addresses(struct strings patterns, struct arena *a)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < patterns.count; i++)
		if (strchr(patterns.v[i], '@') == NULL ||
		    str_ends(patterns.v[i], "@*"))
			*array_push(&ret, a) = patterns.v[i];
	return ret;
}

/* kind is "users" or "groups". */
static bool
is_listed(const struct sshd_facts *f, const char *kind, const char *text,
	  struct arena *a)
{
	const struct strings allowed =
		values_of(f, arena_printf(a, "allow%s", kind), a);
	const struct strings denied = for_all_addresses(
		values_of(f, arena_printf(a, "deny%s", kind), a), a);
	struct strings names = { 0 };

	if (text == NULL)
		return true;
	add_words(&names, text, strcspn(text, "\n"), a);
	return (allowed.count == 0 || any_fits(&allowed, &names)) &&
	       !any_fits(&denied, &names);
}

static bool
reads_keys(const struct sshd_facts *f, struct arena *a)
{
	const char *const forms[] = { "", "%h/", "~/",
				      arena_printf(a, "%s/", f->home) };

	for (size_t i = 0; i < ARRAY_LEN(forms); i++)
		if (is_set(f, "authorizedkeysfile",
			   arena_printf(a, "%s.ssh/authorized_keys", forms[i]),
			   a))
			return true;
	return false;
}

/* Only root can write to the account's home. */
static bool
reads_other_keys(const struct sshd_facts *f, struct arena *a)
{
	const struct strings all = values_of(f, "authorizedkeysfile", a);

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i][0] == '/' && strstr(all.v[i], "%u") == NULL &&
		    strstr(all.v[i], "%U") == NULL &&
		    !path_is_within(all.v[i], f->home))
			return true;
	return false;
}

/* Returns the type of a key that sshd does not take, or NULL. */
static const char *
refused_type(const struct sshd_facts *f, struct arena *a)
{
	const struct strings lists =
		values_of(f, "pubkeyacceptedalgorithms", a);
	const char *all =
		lists.count > 0 ? arena_printf(a, ",%s,", lists.v[0]) : NULL;

	for (uint32_t i = 0; all != NULL && i < f->keys.count; i++) {
		const char *type = arena_strndup(a, f->keys.v[i],
						 strcspn(f->keys.v[i], " "));

		if (strstr(all, arena_printf(a, ",%s,", type)) == NULL &&
		    !(str_eq(type, "ssh-rsa") &&
		      strstr(all, ",rsa-sha2-") != NULL))
			return type;
	}
	return NULL;
}

/* The trial comes from this host, which a rule for addresses may keep out. */
static bool
has_failed_trial(const struct sshd_facts *f, struct arena *a)
{
	const struct strings rules[] = { values_of(f, "allowusers", a),
					 values_of(f, "denyusers", a) };

	for (size_t i = 0; i < ARRAY_LEN(rules); i++)
		if (for_all_addresses(rules[i], a).count < rules[i].count)
			return false;
	return f->trial != NULL &&
	       strstr(f->trial, "Offering public key") != NULL &&
	       strstr(f->trial, "Permission denied") != NULL &&
	       strstr(f->trial, "Server accepts key") == NULL;
}

static const char *
check_entry(const struct sshd_facts *f, struct arena *a,
	    const char **ret_remedy)
{
	const struct {
		bool holds;
		const char *cause, *remedy;
	} rows[] = {
		{ reads_other_keys(f, a),
		  "a second AuthorizedKeysFile gives other keys a shell "
		  "as " USER_ACCOUNT ", and so the rights of any user",
		  MATCH "\"AuthorizedKeysFile .ssh/authorized_keys\"" RELOAD },
		{ f->has_expired,
		  LOCKED_OUT "the account " USER_ACCOUNT " has expired",
		  "usermod --expiredate '' " USER_ACCOUNT },
		{ f->is_absent, LOCKED_OUT "sshd is not running",
		  "start OpenSSH's server" },
		{ refused_type(f, a) != NULL,
		  arena_printf(a,
			       "sshd does not accept keys of the type %s, "
			       "which one of the users has",
			       str_or(refused_type(f, a), "")),
		  "add the user again with another key, or add that type to "
		  "PubkeyAcceptedAlgorithms of sshd_config" RELOAD },
		{ has_failed_trial(f, a),
		  "sshd rejected the newest user's key in a test login",
		  "reload sshd, or check its log for the reason" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (rows[i].holds) {
			*ret_remedy = rows[i].remedy;
			return rows[i].cause;
		}
	return NULL;
}

/* The account needs one of these values. */
static const struct {
	const char *setting, *values[2], *cause;
} needs[] = {
	{ "PubkeyAuthentication",
	  { "yes" },
	  LOCKED_OUT "sshd has public key authentication disabled" },
	{ "AuthenticationMethods",
	  { "publickey", "any" },
	  LOCKED_OUT "sshd requires more than a key to log in" },
	{ "ForceCommand",
	  { "none" },
	  LOCKED_OUT "sshd forces a different command" },
	{ "ChrootDirectory",
	  { "none" },
	  LOCKED_OUT "sshd puts these users in a chroot" },
	{ "TrustedUserCAKeys",
	  { "none" },
	  "a certificate for " USER_ACCOUNT " would get a shell, and so the "
	  "rights of any user" },
	{ "AuthorizedKeysCommand",
	  { "none" },
	  "a program may give sshd other keys for " USER_ACCOUNT
	  ", which would get the rights of any user" },
};

static const char *
check_needs(const struct sshd_facts *f, struct arena *a,
	    const char **ret_remedy)
{
	for (size_t i = 0; i < ARRAY_LEN(needs); i++) {
		char *name = arena_strdup(a, needs[i].setting);

		for (char *c = name; *c != '\0'; c++)
			*c |= 'a' - 'A';
		if (values_of(f, name, a).count == 0 ||
		    is_set(f, name, needs[i].values[0], a) ||
		    is_set(f, name, needs[i].values[1], a))
			continue;
		*ret_remedy =
			arena_printf(a, MATCH "\"%s %s\"" RELOAD,
				     needs[i].setting, needs[i].values[0]);
		return needs[i].cause;
	}
	return NULL;
}

static const char *
check_password(const struct sshd_facts *f, struct arena *a)
{
	if (f->password == NULL || f->password[0] != 'x' ||
	    f->password[1] == '*')
		return NULL;
	if (f->password[1] != '!')
		return "the account " USER_ACCOUNT
		       " allows password logins, which gives the rights of any "
		       "user";
	return is_set(f, "usepam", "yes", a) ? NULL
					     : LOCKED_OUT
		       "the account " USER_ACCOUNT " is locked";
}

const char *
sshd_trouble(const struct sshd_facts *f, struct arena *a,
	     const char **ret_remedy)
{
	if (!is_listed(f, "users", USER_ACCOUNT, a) ||
	    !is_listed(f, "groups", f->groups, a)) {
		*ret_remedy = "add " USER_ACCOUNT
			      " to AllowUsers or AllowGroups in sshd_config, "
			      "and remove it from any Deny line" RELOAD;
		return LOCKED_OUT "sshd does not allow logins to the "
				  "account " USER_ACCOUNT;
	}
	if (!reads_keys(f, a)) {
		*ret_remedy = MATCH
			"\"AuthorizedKeysFile .ssh/authorized_keys\"" RELOAD;
		return LOCKED_OUT "sshd looks for authorized keys in a "
				  "different location";
	}
	if (check_password(f, a) == NULL)
		return check_needs(f, a, ret_remedy)
			       ?: check_entry(f, a, ret_remedy);
	*ret_remedy = "usermod --password '*' " USER_ACCOUNT;
	return check_password(f, a);
}

const char *
sshd_address(const struct sshd_facts *f, struct arena *a)
{
	const struct strings all = values_of(f, "listenaddress", a);

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i][0] != '[') /* the host may not have IPv6 */
			return all.v[i];
	return all.count > 0 ? all.v[0] : NULL;
}
