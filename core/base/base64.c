/* base64.c - see base64.h. */
#include "core/base/base64.h"

#include "core/base/check.h"

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
			     "abcdefghijklmnopqrstuvwxyz0123456789+/";

void
base64_put(struct buf *out, const void *p, size_t len)
{
	const uint8_t *b = p;

	for (; len > 0; b += 3) {
		size_t n = len < 3 ? len : 3;
		uint32_t v = (uint32_t)b[0] << 16;

		if (n > 1)
			v |= (uint32_t)b[1] << 8;
		if (n > 2)
			v |= b[2];
		buf_putc(out, digits[v >> 18]);
		buf_putc(out, digits[v >> 12 & 63]);
		buf_putc(out, n > 1 ? digits[v >> 6 & 63] : '=');
		buf_putc(out, n > 2 ? digits[v & 63] : '=');
		len -= n;
	}
}

/* Returns -1 if c is not a digit. Has no branches, which random digits would
 * make slow: each pull decodes the host's certificates. */
static int
digit_value(char c)
{
	return -1 + ((uint8_t)(c - 'A') < 26) * (c - 'A' + 1) +
	       ((uint8_t)(c - 'a') < 26) * (c - 'a' + 27) +
	       ((uint8_t)(c - '0') < 10) * (c - '0' + 53) + (c == '+') * 63 +
	       (c == '/') * 64;
}

/* Decodes four characters, of which the last pad are '='. Returns false if they
 * are malformed. */
static bool
read_group(const char *s, size_t pad, struct buf *out)
{
	uint32_t v = 0;

	check(pad <= 2);
	for (size_t i = 0; i < 4 - pad; i++) {
		int d = digit_value(s[i]);

		if (d < 0)
			return false;
		v |= (uint32_t)d << (18 - 6 * i);
	}
	/* Unused bits must be 0, so that each value has only one encoding. */
	if (v & ((UINT32_C(1) << (8 * pad)) - 1))
		return false;
	buf_put(out, (uint8_t[]){ v >> 16 & 255, v >> 8 & 255, v & 255 },
		3 - pad);
	return true;
}

static size_t
padding(const char *s, size_t len)
{
	if (len == 0 || s[len - 1] != '=')
		return 0;
	return s[len - 2] == '=' ? 2 : 1;
}

bool
base64_read(const char *s, size_t len, struct buf *out)
{
	size_t before = out->len, pad;

	if (len % 4 != 0)
		return false;
	pad = padding(s, len);
	for (size_t i = 0; i < len; i += 4)
		if (!read_group(s + i, i + 4 == len ? pad : 0, out)) {
			out->len = before;
			return false;
		}
	return true;
}

void
base64_put_url(struct buf *out, const void *p, size_t len)
{
	owned(buf_fini) struct buf plain = { .secret = true };

	base64_put(&plain, p, len);
	for (const char *s = buf_cstr(&plain); *s != '\0' && *s != '='; s++)
		buf_putc(out, *s == '+' ? '-' : *s == '/' ? '_' : *s);
}

bool
base64_read_url(const char *s, struct buf *out)
{
	owned(buf_fini) struct buf plain = { .secret = true };

	for (; *s != '\0' && *s != '='; s++)
		buf_putc(&plain, *s == '-' ? '+' : *s == '_' ? '/' : *s);
	while (plain.len % 4 != 0)
		buf_putc(&plain, '=');
	return base64_read(buf_cstr(&plain), plain.len, out);
}
