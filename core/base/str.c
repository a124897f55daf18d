/* str.c - see str.h. */
#include "core/base/str.h"

#include <string.h>

bool
str_empty(const char *s)
{
	return s == NULL || *s == '\0';
}

const char *
str_or(const char *s, const char *otherwise)
{
	return str_empty(s) ? otherwise : s;
}

bool
str_eq(const char *a, const char *b)
{
	a = a ?: "";
	b = b ?: "";
	return *a == *b && strcmp(a, b) == 0;
}

bool
str_starts(const char *s, const char *prefix)
{
	return strncmp(s, prefix, strlen(prefix)) == 0;
}

bool
str_ends(const char *s, const char *suffix)
{
	size_t len = strlen(s), tail = strlen(suffix);

	return len >= tail && strcmp(s + len - tail, suffix) == 0;
}

static unsigned char
lower(char c)
{
	return (unsigned char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

int
str_cmp_nocase(const char *a, const char *b)
{
	while (*a != '\0' && (*a == *b || lower(*a) == lower(*b))) {
		a++;
		b++;
	}
	return lower(*a) - lower(*b);
}

bool
str_to_u64(const char *s, uint64_t *ret)
{
	uint64_t v = 0;

	if (str_empty(s))
		return false;
	for (; *s != '\0'; s++) {
		if (*s < '0' || *s > '9')
			return false;
		if (__builtin_mul_overflow(v, 10, &v) ||
		    __builtin_add_overflow(v, (uint64_t)(*s - '0'), &v))
			return false;
	}
	*ret = v;
	return true;
}

bool
str_to_i64(const char *s, int64_t *ret)
{
	bool minus = s != NULL && *s == '-';
	uint64_t v;

	if (!str_to_u64(minus ? s + 1 : s, &v))
		return false;
	if (v > (uint64_t)INT64_MAX + minus)
		return false;
	*ret = (int64_t)(minus ? -v : v);
	return true;
}

static bool
digit(char c)
{
	return c >= '0' && c <= '9';
}

/* Compares the numbers at *a and *b, and moves both pointers behind them. */
static int
cmp_numbers(const char **a, const char **b)
{
	size_t la, lb;
	int d;

	while (**a == '0')
		(*a)++;
	while (**b == '0')
		(*b)++;
	la = strspn(*a, "0123456789");
	lb = strspn(*b, "0123456789");
	if (la != lb)
		return la < lb ? -1 : 1;
	d = strncmp(*a, *b, la);
	*a += la;
	*b += lb;
	return d;
}

int
str_cmp_natural(const char *a, const char *b)
{
	const char *whole_a = a, *whole_b = b;

	while (*a != '\0' && *b != '\0') {
		if (digit(*a) && digit(*b)) {
			int d = cmp_numbers(&a, &b);

			if (d != 0)
				return d;
		} else if (*a != *b) {
			break;
		} else {
			a++;
			b++;
		}
	}
	if (*a != *b)
		return (unsigned char)*a - (unsigned char)*b;
	return strcmp(whole_a, whole_b);
}

static bool
follows(unsigned char c)
{
	return (c & 0xc0) == 0x80;
}

size_t
str_utf8_len(const char *s, size_t len)
{
	const unsigned char *p = (const unsigned char *)s;

	if (p[0] < 0x80)
		return 1;
	if (p[0] < 0xc2 || p[0] > 0xf4 || len < 2 || !follows(p[1]))
		return 0;
	if (p[0] < 0xe0)
		return 2;
	/* Rejects overlong forms and surrogates (RFC 3629, section 4). */
	if ((p[0] == 0xe0 && p[1] < 0xa0) || (p[0] == 0xed && p[1] > 0x9f) ||
	    (p[0] == 0xf0 && p[1] < 0x90) || (p[0] == 0xf4 && p[1] > 0x8f))
		return 0;
	if (len < 3 || !follows(p[2]))
		return 0;
	if (p[0] < 0xf0)
		return 3;
	return len >= 4 && follows(p[3]) ? 4 : 0;
}

size_t
str_utf8_whole(const char *s, size_t len)
{
	size_t at = len;

	while (at > 0 && len - at < 3 && follows((unsigned char)s[at - 1]))
		at--;
	if (at == 0 || (unsigned char)s[at - 1] < 0x80)
		return len;
	return str_utf8_len(s + at - 1, len - at + 1) == 0 ? at - 1 : len;
}

void
str_hex(const void *p, size_t len, char *ret)
{
	const uint8_t *bytes = p;

	for (size_t i = 0; i < 2 * len; i++)
		ret[i] = "0123456789abcdef"[bytes[i / 2] >> (i % 2 ? 0 : 4) &
					    15];
	ret[2 * len] = '\0';
}

#define TYPOS_LEN_MAX 64

/* The optimal string alignment distance, with three rows of its matrix. */
size_t
str_typos(const char *a, const char *b, size_t limit)
{
	const size_t m = strlen(a), n = strlen(b);
	size_t rows[3][TYPOS_LEN_MAX + 1];

	if (n > TYPOS_LEN_MAX || m >= n + limit || n >= m + limit)
		return limit;
	memset(rows, 0, sizeof(rows));
	for (size_t k = 0; k <= min_u64(n, limit); k++)
		rows[0][k] = k;
	for (size_t i = 1; i <= m; i++) {
		const size_t *above = rows[(i - 1) % 3];
		size_t *row = rows[i % 3], least = i;
		/* Cells further from the diagonal have at least the limit. */
		const size_t first = i > limit ? i - limit + 1 : 1;
		const size_t last = min_u64(n, i + limit - 1);

		row[first - 1] = i;
		if (last < n)
			row[last + 1] = limit;
		for (size_t k = first; k <= last; k++) {
			const bool differs = lower(a[i - 1]) != lower(b[k - 1]);

			row[k] = min_u64(min_u64(row[k - 1], above[k]) + 1,
					 above[k - 1] + differs);
			if (i > 1 && k > 1 && a[i - 1] == b[k - 2] &&
			    a[i - 2] == b[k - 1])
				row[k] = min_u64(row[k],
						 rows[(i - 2) % 3][k - 2] + 1);
			least = min_u64(least, row[k]);
		}
		if (least >= limit) /* no later row has a lower value */
			return limit;
	}
	return min_u64(rows[m % 3][n], limit);
}

int
str_cmp_at(const void *x, const void *y)
{
	return strcmp(*(const char *const *)x, *(const char *const *)y);
}

int
str_hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	if (c >= 'A' && c <= 'F')
		return c - 'A' + 10;
	return -1;
}

bool
str_is_alnum(char c)
{
	return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') ||
	       (c >= 'A' && c <= 'Z');
}
