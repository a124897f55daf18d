/* text.c - see text.h. */
#include "core/model/text.h"

#include <errno.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/model/port.h"

#define NUMBER_TEXT_MAX 64 /* length of a number's text */

/* ---- words ----------------------------------------------------------- */

/* Appends the next word of *s to b. Returns false if a quote is not closed. */
static bool
read_word(const char **s, struct buf *b)
{
	char quote = '\0';

	for (; **s != '\0'; (*s)++) {
		char c = **s;

		if (quote == '\0' && (c == ' ' || c == '\t' || c == '\n'))
			break;
		if (quote == '\0' && (c == '\'' || c == '"')) {
			quote = c;
		} else if (c == quote) {
			quote = '\0';
		} else if (c == '\\' && quote != '\'' && (*s)[1] != '\0') {
			(*s)++;
			buf_putc(b, **s);
		} else {
			buf_putc(b, c);
		}
	}
	return quote == '\0';
}

int
text_to_words(const char *s, struct arena *a, struct strings *ret,
	      struct err *e)
{
	struct strings words = { arena_array(a, WORDS_MAX, sizeof(char *)), 0 };
	struct buf b = { 0 };
	bool closed = true;

	for (s += strspn(s, " \t\n"); *s != '\0' && closed;
	     s += strspn(s, " \t\n")) {
		closed = read_word(&s, &b) && words.count < WORDS_MAX;
		if (closed)
			words.v[words.count++] = arena_strdup(a, buf_cstr(&b));
		buf_clear(&b);
	}
	buf_fini(&b);
	if (!closed)
		return err_set(e, -EINVAL,
			       "a quote is not closed, or there are more than "
			       "%d words",
			       WORDS_MAX);
	*ret = words;
	return 0;
}

const char *
capability_name(const char *s, struct arena *a)
{
	char *name = arena_strdup(a, s);

	for (char *p = name; *p != '\0'; p++)
		if (*p >= 'a' && *p <= 'z')
			*p = (char)(*p - 'a' + 'A');
	if (str_eq(name, "ALL") || str_eq(name, "RESET") ||
	    str_starts(name, "CAP_"))
		return name;
	return arena_printf(a, "CAP_%s", name);
}

int
text_to_host(const char *s, struct arena *a, const char **ret, struct err *e)
{
	const char *colon = strpbrk(s, ":="), *text;
	struct ip ip;

	if (colon == NULL || colon == s || colon[1] == '\0')
		return err_set(e, -EINVAL, "bad format for add-host: \"%s\"",
			       s);
	text = colon + 1;
	if (*text == '[' && str_ends(text, "]"))
		text = arena_strndup(a, text + 1, strlen(text) - 2);
	if (!str_eq(text, HOST_GATEWAY) && !ip_parse(text, &ip))
		return err_set(e, -EINVAL,
			       "invalid IP address in add-host: \"%s\"", text);
	*ret = arena_printf(a, "%s %.*s", text, (int)(colon - s), s);
	return 0;
}

/* ---- ports ----------------------------------------------------------- */

bool
text_to_port(const char *s, uint64_t *ret)
{
	return str_to_u64(s, ret) && *ret >= 1 && *ret <= 65535;
}

/* Parses "8000-8009" or "80". */
static bool
text_to_range(const char *s, struct arena *a, uint64_t *lo, uint64_t *hi)
{
	const char *dash = strchr(s, '-');

	if (dash == NULL) {
		if (!text_to_port(s, lo))
			return false;
		*hi = *lo;
		return true;
	}
	return text_to_port(arena_strndup(a, s, (size_t)(dash - s)), lo) &&
	       text_to_port(dash + 1, hi) && *lo <= *hi;
}

int
text_to_protocol(const char *s, int *ret, struct err *e)
{
	int v = enum_from_name(&port_protocol_names, s);

	if (v <= 0)
		return err_set(e, -EINVAL, "invalid proto: %s", s);
	*ret = v;
	return 0;
}

static int
read_short_ports(const char *s, struct arena *a, struct ports *ret,
		 struct err *e)
{
	const char *slash = strchr(s, '/'), *colon;
	char *ports = slash ? arena_strndup(a, s, (size_t)(slash - s))
			    : arena_strdup(a, s);
	uint64_t from = 0, from_end = 0, to, to_end, last;
	int protocol = PROTO_TCP;
	const char *target;

	colon = strrchr(ports, ':');
	target = colon ? colon + 1 : ports;
	if (slash != NULL && text_to_protocol(slash + 1, &protocol, e) < 0)
		return -EINVAL;
	if (!text_to_range(target, a, &to, &to_end))
		return err_set(e, -EINVAL, "invalid containerPort: %s", target);
	if (colon != NULL) {
		const char *host =
			arena_strndup(a, ports, (size_t)(colon - ports));

		if (*host != '\0' && !text_to_range(host, a, &from, &from_end))
			return err_set(e, -EINVAL, "invalid hostPort: %s",
				       host);
		if (from != 0 && to != to_end && from_end - from != to_end - to)
			return err_set(e, -EINVAL,
				       "invalid ranges specified for container "
				       "and host Ports: %s and %s",
				       target, host);
	}
	last = max_u64(to_end - to, from_end - from);
	if (last >= PORT_RANGE_MAX)
		return err_set(e, -EINVAL, "more than %d ports in %s",
			       PORT_RANGE_MAX, s);
	ret->count = (uint32_t)last + 1;
	ret->v = arena_array(a, ret->count, sizeof(*ret->v));
	for (uint32_t i = 0; i < ret->count; i++)
		ret->v[i] = (struct port_config){
			.protocol = protocol,
			.target_port = to == to_end ? to : to + i,
			.published_port = from ? from + i : 0,
			.publish_mode = PUBLISH_INGRESS,
		};
	return 0;
}

const char *
text_to_host_ip(const char *s, struct arena *a)
{
	if (str_starts(str_or(s, ""), "[") && str_ends(s, "]"))
		s = arena_strndup(a, s + 1, strlen(s) - 2);
	return str_empty(s) || str_eq(s, "0.0.0.0") || str_eq(s, "::") ? NULL
								       : s;
}

/* Returns the length of "127.0.0.1:" or "[::1]:" at the start of a port. */
static size_t
address_len(const char *s)
{
	size_t colons = 0;

	for (size_t i = strlen(s); i-- > 0;)
		if (s[i] == ':' && ++colons == 2)
			return i + 1;
	return 0;
}

int
text_to_short_ports(const char *s, struct arena *a, struct ports *ret,
		    struct err *e)
{
	size_t len = address_len(s);
	const char *host_ip =
		len > 0 ? text_to_host_ip(arena_strndup(a, s, len - 1), a)
			: NULL;

	if (read_short_ports(s + len, a, ret, e) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < ret->count; i++)
		ret->v[i].host_ip = host_ip;
	return port_check_limits(&ret->v[0], e);
}

/* ---- CPUs: exact decimals with at most nine places ------------------- */

/*
 * Docker parses a rational number: it accepts "1e-11" as a number but rejects
 * it as too precise, like 1/3. We accept decimals with an exponent and keep all
 * digits.
 */
struct decimal {
	int64_t digits;
	int exponent; /* the value is digits * 10^exponent */
};

static bool
decimal_read(const char *s, struct decimal *ret)
{
	struct decimal d = { 0 };
	bool minus = *s == '-', dot = false, any = false;
	int64_t exponent = 0;

	for (s += *s == '-' || *s == '+'; *s != '\0'; s++) {
		if (*s == '.' && !dot) {
			dot = true;
			continue;
		}
		if (*s < '0' || *s > '9')
			break;
		any = true;
		if (__builtin_mul_overflow(d.digits, 10, &d.digits) ||
		    __builtin_add_overflow(d.digits, *s - '0', &d.digits))
			return false;
		d.exponent -= dot;
	}
	if (!any)
		return false;
	if (*s == 'e' || *s == 'E') {
		s += s[1] == '+' ? 2 : 1;
		if (!str_to_i64(s, &exponent) || exponent > 64 ||
		    exponent < -64)
			return false;
		s = "";
	}
	if (*s != '\0')
		return false;
	d.exponent += (int)exponent;
	if (minus)
		d.digits = -d.digits;
	*ret = d;
	return true;
}

int
text_to_nano(const char *s, int64_t *ret, struct err *e)
{
	struct decimal d = { 0 };
	int64_t v;

	if (strlen(s) > NUMBER_TEXT_MAX || !decimal_read(s, &d))
		return err_set(e, -EINVAL,
			       "failed to parse %s as a rational number", s);
	v = d.digits;
	for (int i = d.exponent; i < -9; i++) {
		if (v % 10 != 0)
			return err_set(e, -EINVAL, "value is too precise");
		v /= 10;
	}
	for (int i = -9; i < d.exponent; i++)
		if (__builtin_mul_overflow(v, 10, &v))
			return err_set(e, -EINVAL, "%s CPUs is out of range",
				       s);
	*ret = v;
	return 0;
}

/* ---- paths ----------------------------------------------------------- */

const char *
path_clean(const char *path, struct arena *a)
{
	size_t len = strlen(path), n = 0;
	char *to;

	if (path[0] != '/')
		return NULL;
	to = arena_alloc(a, len + 2);
	while (*path != '\0') {
		size_t part;

		path += strspn(path, "/");
		part = strcspn(path, "/");
		if (part == 0 || (part == 1 && path[0] == '.')) {
			path += part;
			continue;
		}
		if (part == 2 && memcmp(path, "..", 2) == 0) {
			while (n > 0 && to[--n] != '/')
				continue;
		} else {
			to[n++] = '/';
			memcpy(to + n, path, part);
			n += part;
		}
		path += part;
	}
	if (n == 0)
		to[n++] = '/';
	to[n] = '\0';
	return to;
}

bool
path_is_within(const char *path, const char *folder)
{
	size_t len = strlen(folder);

	return strncmp(path, folder, len) == 0 &&
	       (path[len] == '\0' || path[len] == '/');
}
