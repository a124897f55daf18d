/* cert_labels.c - see cert_labels.h. */
#include "core/model/cert_labels.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/cert.h"

#define WORD_MAX 512

int
cert_label_hosts(const struct kvs *labels, const char *key, struct arena *a,
		 struct strings *ret, struct err *e)
{
	const char *at = str_or(kvs_get(labels, key), "");
	struct strings hosts = { 0 };

	for (at += strspn(at, ", "); *at != '\0'; at += strspn(at, ", ")) {
		char *host = arena_strndup(a, at, strcspn(at, ", "));

		for (char *c = host; *c != '\0'; c++, at++)
			if (*c >= 'A' && *c <= 'Z')
				*c += 'a' - 'A';
		if (!cert_name_is_valid(host))
			return err_set(e, -EINVAL,
				       "%s: \"%.100s\" is not a host name", key,
				       host);
		if (hosts.count == LABEL_HOSTS_MAX)
			return err_set(e, -EINVAL,
				       "%s lists more than %d host names", key,
				       LABEL_HOSTS_MAX);
		strings_add(&hosts, a, host);
	}
	*ret = hosts;
	return 0;
}

static bool
is_word(const char *s)
{
	for (size_t i = 0; s[i] != '\0'; i++)
		if (i == WORD_MAX || s[i] <= ' ' || s[i] >= 0x7f || s[i] == ',')
			return false;
	return true;
}

int
cert_check_url(const char *text, struct err *e)
{
	if (str_eq(text, ACME_URL_OFF) ||
	    (str_starts(text, "https://") && is_word(text)))
		return 0;
	return err_set(e, -EINVAL,
		       "it must be the https URL of a CA's directory, or off");
}

int
cert_check_email(const char *text, struct err *e)
{
	if (is_word(text) && strchr(text, '@') != NULL)
		return 0;
	return err_set(e, -EINVAL,
		       "it must be one address, such as admin@example.com");
}

int
cert_check_hosts(const char *text, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct kv label = { "the list", text };
	struct strings ignored;

	return cert_label_hosts(&(struct kvs){ &label, 1 }, label.key, &a,
				&ignored, e);
}
