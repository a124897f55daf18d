/* labels.c - see labels.h. */
#include "core/model/cert/labels.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/cert/cert.h"
#include "core/model/naming.h"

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
			return err_set(e, -EINVAL, "%s has more than %d names",
				       key, LABEL_HOSTS_MAX);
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
cert_labels_check(const struct kvs *labels, struct err *e)
{
	const char *url = str_or(kvs_get(labels, LABEL_ACME_URL), ACME_URL_OFF);
	const char *email = kvs_get(labels, LABEL_ACME_EMAIL);
	const char *image = kvs_get(labels, LABEL_ACME_HOOK_IMAGE);
	owned(arena_fini) struct arena a = { 0 };
	struct image_ref ref;
	struct strings zones;

	if (!str_eq(url, ACME_URL_OFF) &&
	    (!str_starts(url, "https://") || !is_word(url)))
		return err_set(e, -EINVAL,
			       "--acme-url must be the https URL of a CA's "
			       "directory, or off");
	if (!str_empty(email) &&
	    (!is_word(email) || strchr(email, '@') == NULL))
		return err_set(e, -EINVAL,
			       "--acme-email must be one address, such as "
			       "admin@example.com");
	if (!str_empty(image) && image_ref_parse(image, &a, &ref, e) < 0)
		return err_wrap(e, -EINVAL, "--acme-hook-image");
	return cert_label_hosts(labels, LABEL_ACME_HOOK_ZONES, &a, &zones, e);
}
