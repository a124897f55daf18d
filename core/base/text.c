/* text.c - converts the encodings of text files; see text.h. */
#include "core/base/text.h"

#include <errno.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/str.h"

#define UTF8_MARK "\xef\xbb\xbf"
#define UTF16_LE_MARK "\xff\xfe"
#define UTF16_BE_MARK "\xfe\xff"

static int
no_text(const char *path, const struct buf *before, const char *why,
	struct err *e)
{
	size_t line = 1;

	for (size_t i = 0; i < before->len; i++)
		line += before->p[i] == '\n';
	return err_set(e, -EINVAL, "%.150s:%zu: %s", path, line, why);
}

static void
put_utf8(struct buf *b, uint32_t c)
{
	if (c < 0x80) {
		buf_putc(b, (char)c);
		return;
	}
	if (c >= 0x10000) {
		buf_putc(b, (char)(0xf0 | c >> 18));
		buf_putc(b, (char)(0x80 | (c >> 12 & 0x3f)));
	} else if (c >= 0x800) {
		buf_putc(b, (char)(0xe0 | c >> 12));
	}
	if (c >= 0x800)
		buf_putc(b, (char)(0x80 | (c >> 6 & 0x3f)));
	else
		buf_putc(b, (char)(0xc0 | c >> 6));
	buf_putc(b, (char)(0x80 | (c & 0x3f)));
}

/* Converts UTF-16 after the byte-order mark. high is the index of the high byte
 * in each pair. */
static int
from_utf16(const char *path, const char *bytes, size_t len, size_t high,
	   struct buf *ret, struct err *e)
{
	const uint8_t *p = (const uint8_t *)bytes;
	uint32_t first = 0;

	for (size_t i = 0; i + 1 < len; i += 2) {
		uint32_t c = (uint32_t)(p[i + high] << 8 | p[i + 1 - high]);
		bool low = c >= 0xdc00 && c < 0xe000;

		if (low != (first != 0))
			break;
		if (c >= 0xd800 && c < 0xdc00) {
			first = c;
			continue;
		}
		if (low)
			c = 0x10000 + ((first - 0xd800) << 10) + (c - 0xdc00);
		first = 0;
		put_utf8(ret, c);
		if (i + 2 == len)
			return 0;
	}
	if (len == 0)
		return 0;
	return no_text(path, ret, "an incomplete UTF-16 character", e);
}

/* Converts to UTF-8. Line ends stay unchanged. */
static int
to_utf8(const char *path, const char *bytes, size_t len, struct buf *ret,
	struct err *e)
{
	if (len >= 2 && memcmp(bytes, UTF16_LE_MARK, 2) == 0)
		return from_utf16(path, bytes + 2, len - 2, 1, ret, e);
	if (len >= 2 && memcmp(bytes, UTF16_BE_MARK, 2) == 0)
		return from_utf16(path, bytes + 2, len - 2, 0, ret, e);
	buf_put(ret, bytes, len);
	return 0;
}

/* Returns how many of the next bytes are ASCII that stays as it is. */
static size_t
plain_len(const char *p, size_t len)
{
	size_t n = 0;

	while (n < len && (uint8_t)(p[n] - 1) < 0x7f && p[n] != '\r')
		n++;
	return n;
}

/*
 * Removes byte-order marks and converts line ends. Concatenated files may have
 * a mark at the start of any line. A CR within a line is kept, but a file with
 * CRs and no LF is rejected, because it would be read as one line.
 */
static int
clean_lines(const char *path, const struct buf *text, struct buf *ret,
	    struct err *e)
{
	bool has_lf = memchr(text->len ? text->p : "", '\n', text->len) != NULL;

	for (size_t i = 0, n; i < text->len; i += n) {
		const char *p = text->p + i;
		size_t left = text->len - i;

		n = plain_len(p, left);
		if (n > 0) {
			buf_put(ret, p, n);
			continue;
		}
		n = str_utf8_len(p, left);
		if (*p == '\0')
			return no_text(path, ret,
				       "a NUL byte: save the file as UTF-8", e);
		if (n == 0)
			return no_text(path, ret,
				       "not UTF-8: save the file as UTF-8", e);
		if (n == 3 && memcmp(p, UTF8_MARK, 3) == 0 &&
		    (ret->len == 0 || ret->p[ret->len - 1] == '\n'))
			continue;
		if (*p == '\r' && (left == 1 || p[1] == '\n'))
			continue;
		if (*p == '\r' && !has_lf)
			return no_text(path, ret,
				       "lines end with CR alone: save the file "
				       "with LF or CR LF line endings",
				       e);
		buf_put(ret, p, n);
	}
	return 0;
}

int
text_decode(const char *path, const char *bytes, size_t len, struct arena *a,
	    char **ret, struct err *e)
{
	struct buf text = { 0 }, clean = { 0 };
	int rc = to_utf8(path, bytes, len, &text, e);

	if (rc == 0)
		rc = clean_lines(path, &text, &clean, e);
	if (rc == 0)
		*ret = arena_strdup(a, buf_cstr(&clean));
	buf_fini(&text);
	buf_fini(&clean);
	return rc;
}
