/* settings.c - see settings.h. */
#include "core/cert/settings.h"

#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/model/cert.h"

#define BLANKS " \t\r\n"

enum { CA, EAB, HOOK_SECRET };
static const struct {
	const char *label;
	enum object_type type;
} named[] = {
	[CA] = { LABEL_ACME_CA, OBJECT_CONFIG },
	[EAB] = { LABEL_ACME_EAB, OBJECT_SECRET },
	[HOOK_SECRET] = { LABEL_ACME_HOOK_SECRET, OBJECT_SECRET },
};

static void
note(struct acme_settings *to, const char *text)
{
	text = str_or(text, "");
	to->fingerprint = hash_add(to->fingerprint, text, strlen(text) + 1);
}

/* Returns NULL if the label is not set, or names nothing. */
static const char *
content_of(const struct state *s, const struct kvs *labels, size_t which,
	   struct arena *a, struct acme_settings *to)
{
	const char *name = str_or(kvs_get(labels, named[which].label), "");
	const struct content_owner *o = state_named(s, named[which].type, name);
	const char *word = object_type_name(named[which].type);
	const struct content *c;

	if (o == NULL && !str_empty(name))
		to->trouble = arena_printf(
			a,
			"--%s does not name an existing %s: create one with "
			"\"swarm %s create\"",
			strchr(named[which].label, '.') + 1, word, word);
	if (o == NULL)
		return NULL;
	note(to, o->content);
	c = state_get(s, OBJECT_CONTENT, o->content);
	return arena_strndup(a, (const char *)c->data.p, c->data.len);
}

static const char *
next_word(const char **at, struct arena *a)
{
	const char *word = *at + strspn(*at, BLANKS);

	for (*at = word; **at > ' ' && **at < 0x7f;)
		++*at;
	return arena_strndup(a, word, (size_t)(*at - word));
}

static void
read_eab(const char *text, struct arena *a, struct acme_settings *to)
{
	if (text == NULL)
		return;
	to->eab_id = next_word(&text, a);
	to->eab_key = next_word(&text, a);
	if (str_empty(to->eab_key) || text[strspn(text, BLANKS)] != '\0')
		to->trouble = "the secret of --acme-eab-secret must have two "
			      "words: the key ID and the HMAC key";
}

struct acme_settings
acme_settings(const struct state *s, const struct kvs *labels, struct arena *a)
{
	struct acme_settings to = {
		.url = str_or(kvs_get(labels, LABEL_ACME_URL),
			      ACME_URL_DEFAULT),
		.email = kvs_get(labels, LABEL_ACME_EMAIL),
		.profile = kvs_get(labels, LABEL_ACME_PROFILE),
		.hook = { kvs_get(labels, LABEL_ACME_HOOK_IMAGE),
			  kvs_get(labels, LABEL_ACME_HOOK_SECRET) },
	};
	struct err e;

	for (uint32_t i = 0; i < labels->count; i++)
		if (str_starts(labels->v[i].key, LABEL_ACME))
			note(&to, labels->v[i].value);
	to.provider = dns_keeper_of(public_dns_of(state_cluster(s)))->provider;
	if (to.provider != NULL)
		note(&to, to.provider->hook.secret);
	to.ca = content_of(s, labels, CA, a, &to);
	if (to.ca != NULL && strstr(to.ca, "-----BEGIN CERTIFICATE") == NULL)
		to.trouble =
			"the config of --acme-ca has no certificate in PEM";
	read_eab(content_of(s, labels, EAB, a, &to), a, &to);
	(void)content_of(s, labels, HOOK_SECRET, a, &to); /* only its version */
	if (cert_label_hosts(labels, LABEL_ACME_HOOK_ZONES, a, &to.hook_zones,
			     &e) < 0)
		to.trouble = arena_strdup(a, e.msg);
	return to;
}

static bool
is_within(const char *name, const char *const *zones, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (str_eq(name, zones[i]) ||
		    (str_ends(name, zones[i]) &&
		     name[strlen(name) - strlen(zones[i]) - 1] == '.'))
			return true;
	return false;
}

bool
acme_uses_own_hook(const struct acme_settings *s, const char *name)
{
	return !str_empty(s->hook.image) &&
	       (s->hook_zones.count == 0 ||
		is_within(name, s->hook_zones.v, s->hook_zones.count));
}

bool
acme_may_use_provider(const struct acme_settings *s, const char *name)
{
	return dns_provider_zone(s->provider, name) != NULL;
}

bool
acme_uses_hook(const struct acme_settings *s, const char *name)
{
	return acme_uses_own_hook(s, name) ||
	       (name[0] == '*' && acme_may_use_provider(s, name));
}

const char *
acme_obstacle(const struct acme_settings *s, const char *name)
{
	/* RFC 2606 */
	static const char *const reserved[] = { "example.com", "example.net",
						"example.org", "example",
						"invalid" };

	if (str_eq(s->url, ACME_URL_OFF))
		return "the cluster does not order certificates, because "
		       "--acme-url is off";
	if (str_eq(s->url, ACME_URL_DEFAULT) &&
	    is_within(name, reserved, ARRAY_LEN(reserved)))
		return "the name is reserved for examples: use a name of your "
		       "own, or one that ends in .test";
	if (str_eq(s->url, ACME_URL_DEFAULT) &&
	    cert_source_of(name) != CERT_ACME)
		return "Let's Encrypt does not issue certificates for local "
		       "names: set --acme-url to a server of your own";
	if (name[0] == '*' && !acme_uses_hook(s, name))
		return "a wildcard needs a hook that changes its DNS zone: "
		       "swarm update --acme-hook-image IMAGE; or a DNS "
		       "provider: "
		       "swarm dns set";
	return s->trouble;
}
