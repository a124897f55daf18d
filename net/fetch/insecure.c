/* insecure.c - hosts without valid certificates; see insecure.h. */
#include "net/fetch/insecure.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"

static bool
has_any(const struct ip_net *net, const struct ip *ips, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (ip_net_contains(net, &ips[i]))
			return true;
	return false;
}

bool
insecure_lists(const struct strings *list, const struct url *u,
	       const struct ip *ips, size_t ip_count)
{
	owned(buf_fini) struct buf name = { 0 }, with_port = { 0 };

	url_put_host(u, &name);
	buf_printf(&with_port, "%s:%u", buf_cstr(&name), u->port);
	for (uint32_t i = 0; i < list->count; i++) {
		struct ip_net net;

		if (ip_net_parse(list->v[i], &net)
			    ? has_any(&net, ips, ip_count)
			    : str_cmp_nocase(list->v[i], buf_cstr(&name)) == 0)
			return true;
		if (str_cmp_nocase(list->v[i], buf_cstr(&with_port)) == 0)
			return true;
	}
	return false;
}

static bool
has_block(const struct strings *list)
{
	struct ip_net net;

	for (uint32_t i = 0; i < list->count; i++)
		if (ip_net_parse(list->v[i], &net))
			return true;
	return false;
}

bool
insecure_has(const struct dial_config *s, const struct url *u)
{
	struct resolved found = { .count = 1 };
	struct err ignored;

	if (s->insecure == NULL)
		return false;
	if (url_is_loopback(u))
		return true;
	if (!ip_parse(u->host, &found.ips[0])) {
		found.count = 0;
		if (has_block(s->insecure))
			(void)resolve_host(&s->files, u->host, s->stop_fd,
					   &found, &ignored);
	}
	return insecure_lists(s->insecure, u, found.ips, found.count);
}

int
insecure_check(const struct strings *list, struct err *e)
{
	struct arena a;
	int r = 0;

	arena_init(&a);
	for (uint32_t i = 0; r == 0 && i < list->count; i++) {
		struct ip_net net;
		struct url u;

		if (!ip_net_parse(list->v[i], &net) &&
		    (strpbrk(list->v[i], "/?#@") != NULL ||
		     url_parse(arena_printf(&a, "http://%s/", list->v[i]), NULL,
			       &a, &u, e) < 0))
			r = err_set(e, -EINVAL,
				    "--insecure-registry %.100s: want HOST, "
				    "HOST:PORT or a CIDR block",
				    list->v[i]);
	}
	arena_fini(&a);
	return r;
}
