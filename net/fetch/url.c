/* url.c - reads addresses; see url.h. */
#include "net/fetch/url.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "net/socket/address.h"

#define PORT_HTTP 80
#define PORT_HTTPS 443
#define AUTHORITY_MAX (DNS_NAME_MAX + 16)

static uint16_t
own_port(const struct url *u)
{
	return u->tls ? PORT_HTTPS : PORT_HTTP;
}

/* Returns whether s can stand in a request line. */
static bool
is_plain(const char *s)
{
	for (; *s != '\0'; s++)
		if ((unsigned char)*s <= ' ' || (unsigned char)*s >= 0x7f)
			return false;
	return true;
}

/* Reads HOST, HOST:PORT, [IPv6] or [IPv6]:PORT. */
static bool
read_host(const char *s, size_t len, struct url *u)
{
	char text[AUTHORITY_MAX + 8];
	const char *colon;
	struct addr addr;

	if (len == 0 || len > AUTHORITY_MAX || memchr(s, '@', len) != NULL)
		return false;
	snprintf(text, sizeof(text), "%.*s", (int)len, s);
	colon = strrchr(text, ':');
	if (colon == NULL || strchr(colon, ']') != NULL)
		snprintf(text + len, sizeof(text) - len, ":%u", own_port(u));
	if (!addr_split(text, &addr) || addr.port == 0)
		return false;
	memcpy(u->host, addr.host, sizeof(u->host));
	u->port = addr.port;
	return true;
}

int
url_parse(const char *s, const struct url *base, struct arena *a,
	  struct url *ret, struct err *e)
{
	struct url u = { .tls = base != NULL && base->tls };
	const char *at = s;
	size_t len;

	if (!is_plain(s))
		return err_set(e, -EINVAL,
			       "the address of an HTTP server has a space or "
			       "another character that is not allowed in it");
	if (str_starts(s, "https://") || str_starts(s, "http://")) {
		u.tls = s[4] == 's';
		at = strchr(s, '/');
	}
	if (str_starts(at, "//") && (at != s || base != NULL)) {
		at += 2;
		len = strcspn(at, "/?#");
		if (!read_host(at, len, &u))
			len = 0;
		at += len;
	} else {
		len = base != NULL && *s == '/' ? 1 : 0;
		if (len > 0)
			u = *base;
	}
	if (len == 0)
		return err_set(e, -EINVAL,
			       "\"%.100s\" is not the address of an HTTP "
			       "server",
			       s);
	len = strcspn(at, "#");
	u.target =
		arena_printf(a, "%s%.*s", *at == '/' ? "" : "/", (int)len, at);
	*ret = u;
	return 0;
}

bool
url_same_origin(const struct url *a, const struct url *b)
{
	return a->tls == b->tls && a->port == b->port &&
	       str_cmp_nocase(a->host, b->host) == 0;
}

bool
url_is_loopback(const struct url *u)
{
	struct ip_net four, six;
	struct ip ip;

	if (!ip_parse(u->host, &ip))
		return str_cmp_nocase(u->host, "localhost") == 0;
	return (ip_net_parse("127.0.0.0/8", &four) &&
		ip_net_contains(&four, &ip)) ||
	       (ip_net_parse("::1/128", &six) && ip_net_contains(&six, &ip));
}

void
url_put_host(const struct url *u, struct buf *out)
{
	bool v6 = strchr(u->host, ':') != NULL;

	buf_printf(out, "%s%s%s", v6 ? "[" : "", u->host, v6 ? "]" : "");
	if (u->port != own_port(u))
		buf_printf(out, ":%u", u->port);
}

void
url_put_escaped(const char *s, struct buf *out)
{
	static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "abcdefghijklmnopqrstuvwxyz"
				    "0123456789-._~";

	for (; *s != '\0'; s++)
		if (strchr(plain, *s) != NULL)
			buf_putc(out, *s);
		else
			buf_printf(out, "%%%02X", (unsigned char)*s);
}
