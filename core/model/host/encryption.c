/* encryption.c - see encryption.h. */
#include "core/model/host/encryption.h"

#include "core/base/str.h"

enum encryption
encryption_of(const struct cluster *c)
{
	const char *word =
		c != NULL ? kvs_get(&c->spec.labels, LABEL_ENCRYPTION) : NULL;

	if (str_eq(word, "on"))
		return ENCRYPTION_ON;
	return str_eq(word, "auto") ? ENCRYPTION_AUTO : ENCRYPTION_OFF;
}

bool
encryption_is_set(const struct cluster *c)
{
	return !str_empty(kvs_get(&c->spec.labels, LABEL_ENCRYPTION));
}

void
encryption_set(struct cluster *c, const char *word)
{
	struct arena *a = object_arena(c);
	const struct kvs old = c->spec.labels;
	struct kvs rest = { 0 };

	for (uint32_t i = 0; i < old.count; i++)
		if (!str_eq(old.v[i].key, LABEL_ENCRYPTION))
			*array_push(&rest, a) = old.v[i];
	c->spec.labels = word != NULL
				 ? kvs_with(&rest, a, LABEL_ENCRYPTION, word)
				 : rest;
}

void
encryption_end_switch(struct cluster *c)
{
	c->encryption_is_on_trial = c->encryption_was_undone = false;
	c->encryption_obstacle = NULL;
}

bool
encryption_applies(enum encryption setting, size_t node_count,
		   bool has_public_node)
{
	return node_count > 1 &&
	       (setting == ENCRYPTION_ON ||
		(setting == ENCRYPTION_AUTO && has_public_node));
}

const char *
node_data_addr(const struct node_object *n)
{
	return str_or(n->data_addr, str_or(n->status.addr, ""));
}

bool
ip_private_range(size_t n, struct ip_net *ret)
{
	/* RFC 6890. Tailscale uses 100.64.0.0/10, and some hosters
	 * 198.18.0.0/15, for private networks. */
	static const char *const ranges[] = {
		"0.0.0.0/8",	"10.0.0.0/8",	  "100.64.0.0/10",
		"127.0.0.0/8",	"169.254.0.0/16", "172.16.0.0/12",
		"192.0.0.0/24", "192.168.0.0/16", "198.18.0.0/15",
		"224.0.0.0/3",	"::/127",	  "fc00::/7",
		"fe80::/10",
	};

	return n < ARRAY_LEN(ranges) && ip_net_parse(ranges[n], ret);
}

bool
ip_is_public(const struct ip *ip)
{
	struct ip_net net;

	for (size_t i = 0; ip_private_range(i, &net); i++)
		if (ip_net_contains(&net, ip))
			return false;
	return true;
}

bool
ip_text_is_public(const char *text)
{
	struct ip ip;

	return ip_parse(str_or(text, ""), &ip) && ip_is_public(&ip);
}
