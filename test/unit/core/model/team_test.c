/* team_test.c - commands, keys and settings of ssh, and texts of the audit. The
 * fingerprint is that of ssh-keygen. */
#include <errno.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/team/audit.h"
#include "core/model/team/ssh_command.h"
#include "core/model/team/ssh_key.h"
#include "core/model/team/sshd.h"
#include "test/t.h"

#define KEY                                                                    \
	"ssh-ed25519 "                                                         \
	"AAAAC3NzaC1lZDI1NTE5AAAAIAGfidlv0h1UraScHO1lUHA4C6rBY0OKK3RsoEKRD2wO"
#define RSA_1024                                                               \
	"ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQCYuiyvKi438iPsJ4qlVbBBQUQ1oy35" \
	"YezfK/IqOo2LtyjrGbNCl/Y+YiTP0fDNtKS01KHprZ9etbHvrWWzohm7+X+pN9bIA4v4" \
	"ZHUz2RKv//1L5eC8N6Y+MVgRXjZ3jP9uCn1VNtqARZitf1US3i+AsM5pry2DnfRn19ki" \
	"gvbYsw=="

static const char *
command_text(const char *text, struct arena *a)
{
	const char *ret = "";
	struct ssh_command c;
	struct err e;

	if (ssh_command_read(text, a, &c, &e) < 0)
		return "invalid";
	for (uint32_t i = 0; i < c.variables.count; i++)
		ret = arena_printf(a, "%s{%s %s}", ret, c.variables.v[i].key,
				   c.variables.v[i].value);
	for (uint32_t i = 0; i < c.words.count; i++)
		ret = arena_printf(a, "%s[%s]", ret, c.words.v[i]);
	return ret;
}

T(a_command_is_split_and_never_expanded)
{
	static const char *const rows[][2] = {
		{ "", "" },
		{ "swarm", "" },
		{ "docker system dial-stdio", "[system][dial-stdio]" },
		{ "swarm swarm ps", "[swarm][ps]" },
		{ "A=1 B='x y' A=2 ps C=3", "{A 2}{B x y}[ps][C=3]" },
		{ "1A=1 =2", "[1A=1][=2]" },
		{ "ps; id | $(a) `b` >c ~ *",
		  "[ps;][id][|][$(a)][`b`][>c][~][*]" },
		{ "a\\ b \"c 'd'\" ''", "[a b][c 'd'][]" },
		{ "ps 'open", "invalid" },
	};
	owned(arena_fini) struct arena a = { 0 };
	char *huge = arena_alloc(&a, SSH_COMMAND_MAX + 2);

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i][0]);
		EQ_STR(command_text(rows[i][0], &a), rows[i][1]);
	}
	memset(huge, 'a', SSH_COMMAND_MAX + 1);
	EQ_STR(command_text(huge, &a), "invalid");
}

T(a_key_loses_its_comment_and_its_repeats)
{
	owned(arena_fini) struct arena a = { 0 };
	struct user_keys keys;
	struct err e;

	EQ(ssh_keys_read("# mine\n\n  " KEY " a \"b\"\r\n" KEY, &a, &keys, &e),
	   0);
	EQ(keys.count, 1);
	EQ_STR(keys.v[0].text, KEY);
	EQ_STR(keys.v[0].fingerprint,
	       "SHA256:eYIBXiQ3dp/qZWwHvNJl+SZERbTL19jaHxkZOU/toDE");
}

T(a_key_is_read_as_puttygen_saves_it)
{
	owned(arena_fini) struct arena a = { 0 };
	struct user_keys keys;
	struct err e;

	EQ(ssh_keys_read(
		   "---- BEGIN SSH2 PUBLIC KEY ----\r\n"
		   "Comment: \"a long \\\r\none\"\r\n"
		   "AAAAC3NzaC1lZDI1NTE5AAAAIAGfidlv0h1UraScHO1lUHA4C6rB\r\n"
		   "Y0OKK3RsoEKRD2wO\r\n"
		   "---- END SSH2 PUBLIC KEY ----\r\n",
		   &a, &keys, &e),
	   0);
	EQ(keys.count, 1);
	EQ_STR(keys.v[0].text, KEY);
}

T(other_texts_than_a_public_key_are_named)
{
	static const char *const rows[][2] = {
		{ "\n", "it has no key" },
		{ KEY "\ncommand=\"sh\" " KEY, "line 2: it does not begin" },
		{ "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAGf", "truncated" },
		{ "ssh-rsa AAAAC3NzaC1lZDI1NTE5AAAAAA==", "damaged" },
		{ KEY "AAAA", "damaged" },
		{ RSA_1024, "too short" },
		{ "ssh-ed25519-cert-v01@openssh.com AAAA", "a certificate" },
		{ "---- BEGIN SSH2 PUBLIC KEY ----", "truncated" },
		{ "PuTTY-User-Key-File-3: ssh-ed25519", "puttygen" },
	};
	owned(arena_fini) struct arena a = { 0 };
	struct user_keys keys;
	struct err e;

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i][0]);
		EQ(ssh_keys_read(rows[i][0], &a, &keys, &e), -EINVAL);
		OK(strstr(e.msg, rows[i][1]) != NULL);
	}
}

#define KEYS "authorizedkeysfile /etc/keys/%u .ssh/authorized_keys\n"

T(an_sshd_must_admit_the_keys_and_nothing_else)
{
	static const struct {
		const char *settings, *password, *cause;
	} rows[] = {
		{ KEYS "forcecommand none\n", "x*", NULL },
		{ KEYS, NULL, NULL },
		{ "authorizedkeysfile /home/.ssh/authorized_keys", "x*", NULL },
		{ "authorizedkeysfile /etc/keys/%u", "x*",
		  "a different location" },
		{ KEYS "allowusers ann\nallowusers sw?rm-*@10.*", "x*", NULL },
		{ KEYS "allowusers ann swarm", "x*",
		  "does not allow logins to" },
		{ KEYS "denyusers *", "x*", "does not allow logins to" },
		{ KEYS "denyusers *@192.0.2.*", "x*", NULL },
		{ KEYS "denyusers swarm-api@*", "x*",
		  "does not allow logins to" },
		{ "authorizedkeysfile .ssh/authorized_keys /etc/staff", "x*",
		  "a second" },
		{ KEYS "allowgroups staff", "x*", NULL },
		{ KEYS "allowgroups wheel", "x*", "does not allow logins to" },
		{ KEYS "pubkeyauthentication no", "x*",
		  "has public key authentication disabled" },
		{ KEYS "authenticationmethods publickey,password", "x*",
		  "more than a key" },
		{ KEYS "forcecommand /bin/gate", "x*",
		  "forces a different command" },
		{ KEYS "authorizedkeyscommand /bin/keys", "x*", "other keys" },
		{ KEYS "usepam yes", "x!", NULL },
		{ KEYS "usepam no", "x!", "is locked" },
		{ KEYS, "x$", "allows password" },
		{ KEYS, "x", "allows password" },
	};
	owned(arena_fini) struct arena a = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct sshd_facts f = { rows[i].settings,
					      "swarm-api staff\n",
					      rows[i].password,
					      .home = "/home" };
		const char *remedy = NULL;
		const char *cause = sshd_trouble(&f, &a, &remedy);

		T_ROW(rows[i].settings);
		EQ(cause != NULL, rows[i].cause != NULL);
		OK(cause == NULL ||
		   (strstr(cause, rows[i].cause) != NULL && remedy != NULL));
	}
}

T(a_record_has_short_plain_texts)
{
	owned(arena_fini) struct arena a = { 0 };
	char *text = arena_alloc(&a, AUDIT_TEXT_MAX + 2);
	struct audit_records all = { 0 };

	memset(text, 'a', AUDIT_TEXT_MAX - 1);
	memcpy(text + AUDIT_TEXT_MAX - 1, "ä", sizeof("ä"));
	audit_append(&all,
		     &(struct audit_record){
			     .object = "a\n\033[2J\xc2\x9b\xe2\x80\xa8\xffä",
			     .detail = text },
		     &a);
	EQ_STR(all.v[0].object, "a??[2J???ä");
	EQ(strlen(all.v[0].detail), AUDIT_TEXT_MAX - 1);
}

T(equal_records_are_counted_for_ten_minutes)
{
	owned(arena_fini) struct arena a = { 0 };
	struct audit_records all = { 0 };

	for (int64_t minute = 0; minute < 12; minute++)
		audit_append(&all,
			     &(struct audit_record){ minute * 60 * NS_PER_S,
						     .user = "ann" },
			     &a);
	EQ(all.count, 2);
	EQ(all.v[0].repeats, 9);
	EQ(all.v[1].repeats, 1);
}
