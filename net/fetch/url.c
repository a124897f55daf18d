/* url.c - reads addresses; see url.h. */
#include "net/fetch/url.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/base64.h"
#include "core/base/mem.h"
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

/* Returns whether s begins with a scheme, such as "ftp:". */
static bool
has_scheme(const char *s)
{
	return s[strcspn(s, ":/?#")] == ':';
}

/* Returns the target of a reference that is relative to the path of base (RFC
 * 3986, 5.2). Dot segments count at its start only. */
static const char *
merge(const char *base, const char *s, struct arena *a)
{
	size_t len = strcspn(base, "?");

	while (*s != '?' && base[len - 1] != '/')
		len--;
	while (str_starts(s, "./") || str_starts(s, "../")) {
		if (s[1] == '.' && len > 1)
			do
				len--;
			while (base[len - 1] != '/');
		s = strchr(s, '/') + 1;
	}
	return arena_printf(a, "%.*s%s", (int)len, base, s);
}

int
url_parse(const char *s, const struct url *base, struct arena *a,
	  struct url *ret, struct err *e)
{
	struct url u = { .tls = base != NULL && base->tls };
	const char *at = s;
	bool valid;

	if (!is_plain(s))
		return err_set(e, -EINVAL,
			       "the address of an HTTP server has a space or "
			       "another character that is not allowed in it");
	if (str_starts(s, "https://") || str_starts(s, "http://")) {
		u.tls = s[4] == 's';
		at = strchr(s, '/');
	}
	if (str_starts(at, "//") && (at != s || base != NULL)) {
		size_t len = strcspn(at + 2, "/?#");

		valid = read_host(at + 2, len, &u);
		at += 2 + len;
	} else {
		valid = base != NULL && *s != '\0' && !has_scheme(s);
		if (valid)
			u = *base;
		if (valid && *s != '/')
			at = merge(base->target, s, a);
	}
	if (!valid)
		return err_set(e, -EINVAL,
			       "\"%.100s\" is not the address of an HTTP "
			       "server",
			       s);
	u.target = arena_printf(a, "%s%.*s", *at == '/' ? "" : "/",
				(int)strcspn(at, "#"), at);
	*ret = u;
	return 0;
}

static int
hex_digit(char c)
{
	const char *digits = "0123456789abcdef";
	const char *at = c == '\0' ? NULL : strchr(digits, c | 0x20);

	return at == NULL ? -1 : (int)(at - digits);
}

/* Appends s with its %XX decoded. */
static void
put_decoded(const char *s, size_t len, struct buf *out)
{
	for (size_t i = 0; i < len; i++) {
		int high = i + 2 < len ? hex_digit(s[i + 1]) : -1;
		int low = high < 0 ? -1 : hex_digit(s[i + 2]);

		if (s[i] == '%' && low >= 0) {
			buf_putc(out, (char)(high << 4 | low));
			i += 2;
		} else {
			buf_putc(out, s[i]);
		}
	}
}

/* user is USER or USER:PASSWORD, of a URL. */
static const char *
basic(const char *user, size_t len, struct arena *a)
{
	struct buf plain = { 0 }, header = { 0 };
	const char *ret;

	put_decoded(user, len, &plain);
	if (memchr(user, ':', len) == NULL)
		buf_putc(&plain, ':');
	buf_puts(&header, "Basic ");
	base64_put(&header, plain.p, plain.len);
	ret = arena_strdup(a, buf_cstr(&header));
	mem_wipe(plain.p, plain.len);
	mem_wipe(header.p, header.len);
	buf_fini(&plain);
	buf_fini(&header);
	return ret;
}

const char *
url_without_login(const char *s, struct arena *a,
		  const char **ret_authorization)
{
	const char *scheme_end = strstr(s, "://");
	const char *login = scheme_end != NULL ? scheme_end + 3 : s;
	const char *end = memrchr(login, '@', strcspn(login, "/?#"));

	*ret_authorization = NULL;
	if (end == NULL)
		return s;
	*ret_authorization = basic(login, (size_t)(end - login), a);
	return arena_printf(a, "%.*s%s", (int)(login - s), s, end + 1);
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
