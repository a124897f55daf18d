/* dns_api.c - see dns_api.h. */
#include "core/model/proxy/dns_api.h"

#include "core/base/str.h"

/* Four processes of Lexicon fit into a hook's memory. PowerDNS may keep its
 * zones in SQLite, which rejects a second writer. */
static const struct dns_api apis[] = {
	{ "azure", .at_once = 4, .apex = "@" },
	{ "cloudflare", .at_once = 4 },
	{ "ddns", .at_once = 4 },
	{ "digitalocean", .at_once = 4, .apex = "@" },
	{ "googleclouddns", .at_once = 4 },
	{ "hetzner", .at_once = 4, .apex = "@", .keeps_ttl = true },
	{ "ovh", .at_once = 4 },
	{ "powerdns", .at_once = 1 },
	{ "route53", .at_once = 4, .asterisk = "\\052" },
};

const struct dns_api *
dns_api_named(const char *name)
{
	for (size_t i = 0; i < ARRAY_LEN(apis); i++)
		if (str_eq(apis[i].name, name))
			return &apis[i];
	return NULL;
}

const char *
dns_api_names(struct arena *a)
{
	const char *ret = apis[0].name;

	for (size_t i = 1; i < ARRAY_LEN(apis); i++)
		ret = arena_printf(a, "%s, %s", ret, apis[i].name);
	return ret;
}
