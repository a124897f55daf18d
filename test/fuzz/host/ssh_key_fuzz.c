/*
 * ssh_key_fuzz.c - a file of public keys, and the output of "sshd -T". A key
 * must be two plain words, because it becomes a line of authorized_keys.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/model/team/ssh_key.h"
#include "core/model/team/sshd.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *text = arena_strndup(&a, (const char *)p, len);
	const struct sshd_facts facts = {
		text,	       "a b",
		"x*",	       "/home",
		.trial = text, .keys = { &(const char *){ "ssh-rsa AAAA" }, 1 }
	};
	struct user_keys keys = { 0 }, again;
	const char *remedy = NULL;
	struct err e;

	check(sshd_trouble(&facts, &a, &remedy) == NULL || remedy != NULL);
	(void)ssh_keys_read(text, &a, &keys, &e);
	for (uint32_t i = 0; i < keys.count; i++) {
		const char *key = keys.v[i].text;

		check(strpbrk(key, "\r\n\t\",") == NULL);
		check(strchr(key, ' ') == strrchr(key, ' '));
		check(ssh_keys_read(key, &a, &again, &e) == 0);
		check(again.count == 1 && str_eq(again.v[0].text, key));
	}
	return 0;
}
