/* sshd.c - see sshd.h, and sshd_config(5). */
#include "core/model/team/sshd.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/team/user.h"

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

/* kind is "users" or "groups". */
static bool
is_listed(const struct sshd_facts *f, const char *kind, const char *text,
	  struct arena *a)
{
	const struct strings allowed =
		values_of(f, arena_printf(a, "allow%s", kind), a);
	const struct strings denied =
		values_of(f, arena_printf(a, "deny%s", kind), a);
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

/* The account needs one of these values. */
static const struct {
	const char *setting, *values[2], *cause;
} needs[] = {
	{ "PubkeyAuthentication", { "yes" }, LOCKED_OUT "sshd takes no keys" },
	{ "AuthenticationMethods",
	  { "publickey", "any" },
	  LOCKED_OUT "sshd asks for more than a key" },
	{ "ForceCommand", { "none" }, LOCKED_OUT "sshd runs another command" },
	{ "ChrootDirectory", { "none" }, LOCKED_OUT "sshd changes their root" },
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
		       " can be entered by password, "
		       "which gives the rights of any user";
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
		*ret_remedy = "name " USER_ACCOUNT " in AllowUsers or "
			      "AllowGroups of sshd_config, and in no Deny "
			      "line" RELOAD;
		return LOCKED_OUT
			"sshd does not admit the account " USER_ACCOUNT;
	}
	if (!reads_keys(f, a)) {
		*ret_remedy = MATCH
			"\"AuthorizedKeysFile .ssh/authorized_keys\"" RELOAD;
		return LOCKED_OUT "sshd looks for keys in another place";
	}
	if (check_password(f, a) == NULL)
		return check_needs(f, a, ret_remedy);
	*ret_remedy = "usermod --password '*' " USER_ACCOUNT;
	return check_password(f, a);
}
