/* greeting.c - see greeting.h. */
#include "core/proxy/greeting.h"

#include <string.h>

#include "core/base/str.h"

#define PUT(out, literal) buf_put(out, literal, sizeof(literal) - 1)
#define H2_SETTINGS 4
#define TLS_ALERT 21
#define TLS_HANDSHAKE 22
#define TLS_RANDOM_LEN 32

/* clang-format off */
/* RFC 8446, 4.1.2. It offers no key, so TLS 1.3 answers with a retry. */
#define TLS_SUITES                                                             \
	"\0"                                         /* no session */          \
	"\0\x0c\x13\x01\x13\x02\xc0\x2b\xc0\x2c\xc0\x2f\xc0\x30"               \
	"\x01\0"                                     /* no compression */
#define TLS_EXTENSIONS                                                         \
	"\0\x0a\0\x08\0\x06\0\x1d\0\x17\0\x18"       /* groups */              \
	"\0\x0b\0\x02\x01\0"                         /* formats of points */   \
	"\0\x0d\0\x0a\0\x08\x04\x03\x05\x03\x08\x04\x04\x01" /* signatures */  \
	"\0\x2b\0\x05\x04\x03\x04\x03\x03"           /* versions */            \
	"\0\x33\0\x02\0\0"                           /* keys */
/* clang-format on */

static void
put_length(struct buf *out, size_t len)
{
	buf_putc(out, (char)(len >> 8));
	buf_putc(out, (char)len);
}

static void
put_client_hello(const char *host, struct buf *out)
{
	const size_t name = strlen(host);
	const size_t extensions = 9 + name + sizeof(TLS_EXTENSIONS) - 1;
	const size_t hello =
		2 + TLS_RANDOM_LEN + sizeof(TLS_SUITES) - 1 + 2 + extensions;

	PUT(out, "\x16\x03\x01");
	put_length(out, 4 + hello);
	PUT(out, "\x01\0");
	put_length(out, hello);
	PUT(out, "\x03\x03");
	buf_printf(out, "%*s", TLS_RANDOM_LEN, "");
	PUT(out, TLS_SUITES);
	put_length(out, extensions);
	PUT(out, "\0\0"); /* the server's name: RFC 6066, 3 */
	put_length(out, 5 + name);
	put_length(out, 3 + name);
	buf_putc(out, 0);
	put_length(out, name);
	buf_puts(out, host);
	PUT(out, TLS_EXTENSIONS);
}

/* Few programs do any work for OPTIONS, but a simple one may know only GET. */
void
greeting_write(const struct proxy_gate *g, struct buf *out)
{
	const char *host = str_or(g->host, PROXY_CHECK_HOST);

	if (str_starts(host, "*."))
		host += 2;
	if (g->protocol == ROUTE_HTTPS)
		put_client_hello(host, out);
	else if (g->protocol == ROUTE_H2C)
		PUT(out,
		    "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0");
	else
		buf_printf(out,
			   "%s " PROXY_HEALTH_PATH " HTTP/1.1\r\nHost: "
			   "%s\r\nConnection: close\r\n\r\n",
			   g->watch.rejections % 2 == 0 ? "OPTIONS" : "GET",
			   host);
}

bool
greeting_is_answered(const struct proxy_gate *g, struct bytes answer)
{
	if (answer.len == 0)
		return false;
	if (g->protocol == ROUTE_HTTPS)
		return answer.p[0] == TLS_HANDSHAKE || answer.p[0] == TLS_ALERT;
	if (g->protocol == ROUTE_H2C)
		return answer.len > 3 && answer.p[3] == H2_SETTINGS;
	return memcmp(answer.p, "HTTP/",
		      min_u64(answer.len, GREETING_ANSWER_MAX)) == 0;
}

bool
greeting_has_root(const struct proxy_backend *b)
{
	return b->route.protocol != ROUTE_HTTPS &&
	       b->route.protocol != ROUTE_H2C &&
	       b->route.tls != ROUTE_TLS_PASSTHROUGH;
}

void
greeting_write_root(const struct proxy_backend *b, struct buf *out)
{
	const char *host = str_or(b->host, PROXY_CHECK_HOST);
	const char *path = strchr(b->site, '/');

	buf_printf(out,
		   "GET %s HTTP/1.1\r\nHost: %s\r\nX-Forwarded-Proto: "
		   "https\r\nUser-Agent: swarm\r\nConnection: close\r\n\r\n",
		   path != NULL && !b->route.strip ? path : "/",
		   str_starts(host, "*.") ? host + 2 : host);
}

int
greeting_status(struct bytes answer)
{
	int status = 0;

	if (answer.len < GREETING_STATUS_LEN ||
	    memcmp(answer.p, "HTTP/1.", strlen("HTTP/1.")) != 0)
		return 0;
	for (size_t i = GREETING_STATUS_LEN - 3; i < GREETING_STATUS_LEN; i++) {
		if (answer.p[i] < '0' || answer.p[i] > '9')
			return 0;
		status = 10 * status + (answer.p[i] - '0');
	}
	return status;
}
