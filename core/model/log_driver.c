/* log_driver.c - see log_driver.h. */
#include "core/model/log_driver.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"

#define FOR(kind) (1U << (kind))
#define REMOTE                                                                 \
	(FOR(LOG_SYSLOG) | FOR(LOG_JOURNALD) | FOR(LOG_GELF) | FOR(LOG_FLUENTD))
#define ALL (REMOTE | FOR(LOG_JSON_FILE))

/* Of output that waits for a receiver. */
#define BUFFER_BYTES (1 << 20)
#define BUFFER_BYTES_MIN 65536
#define BUFFER_BYTES_MAX (256 << 20)

static const struct {
	const char *name;
	const char *address;  /* the option with its address */
	const char *fallback; /* that address, if it is not given */
	uint16_t port;	      /* if the address has none */
} drivers[] = {
	[LOG_JSON_FILE] = { .name = "json-file" },
	[LOG_NONE] = { .name = "none" },
	[LOG_SYSLOG] = { "syslog", "syslog-address", "unixgram:///dev/log",
			 514 },
	[LOG_JOURNALD] = { "journald", NULL,
			   "unixgram:///run/systemd/journal/socket", 0 },
	[LOG_GELF] = { "gelf", "gelf-address", NULL, 12201 },
	[LOG_FLUENTD] = { "fluentd", "fluentd-address", "tcp://127.0.0.1:24224",
			  24224 },
};

/* Docker's options, and the drivers that have them. */
static const struct {
	const char *name;
	unsigned drivers;
	bool refused;
} options[] = {
	{ "max-size", FOR(LOG_JSON_FILE), false },
	{ "max-file", FOR(LOG_JSON_FILE), false },
	{ "compress", FOR(LOG_JSON_FILE), false },
	{ "cache-disabled", REMOTE, false },
	{ "cache-max-size", REMOTE, false },
	{ "cache-max-file", REMOTE, false },
	{ "cache-compress", REMOTE, false },
	{ "tag", ALL, false },
	{ "labels", ALL, false },
	{ "env", ALL, false },
	{ "labels-regex", ALL, true },
	{ "env-regex", ALL, true },
	{ "mode", ALL, false },
	{ "max-buffer-size", ALL, false },
	{ "syslog-address", FOR(LOG_SYSLOG), false },
	{ "syslog-facility", FOR(LOG_SYSLOG), false },
	{ "syslog-format", FOR(LOG_SYSLOG), false },
	{ "syslog-tls-ca-cert", FOR(LOG_SYSLOG), true },
	{ "syslog-tls-cert", FOR(LOG_SYSLOG), true },
	{ "syslog-tls-key", FOR(LOG_SYSLOG), true },
	{ "syslog-tls-skip-verify", FOR(LOG_SYSLOG), true },
	{ "gelf-address", FOR(LOG_GELF), false },
	{ "gelf-compression-type", FOR(LOG_GELF), false },
	{ "gelf-compression-level", FOR(LOG_GELF), false },
	{ "gelf-tcp-max-reconnect", FOR(LOG_GELF), false },
	{ "gelf-tcp-reconnect-delay", FOR(LOG_GELF), false },
	{ "fluentd-address", FOR(LOG_FLUENTD), false },
	{ "fluentd-async", FOR(LOG_FLUENTD), false },
	{ "fluentd-async-connect", FOR(LOG_FLUENTD), false },
	{ "fluentd-async-reconnect-interval", FOR(LOG_FLUENTD), false },
	{ "fluentd-buffer-limit", FOR(LOG_FLUENTD), false },
	{ "fluentd-max-retries", FOR(LOG_FLUENTD), false },
	{ "fluentd-retry-wait", FOR(LOG_FLUENTD), false },
	{ "fluentd-sub-second-precision", FOR(LOG_FLUENTD), false },
	{ "fluentd-request-ack", FOR(LOG_FLUENTD), true },
	{ "fluentd-write-timeout", FOR(LOG_FLUENTD), false },
};

enum log_kind
log_driver_kind(const struct driver *d)
{
	if (d == NULL || str_empty(d->name))
		return LOG_JSON_FILE;
	for (size_t i = LOG_JSON_FILE; i < ARRAY_LEN(drivers); i++)
		if (str_eq(d->name, drivers[i].name))
			return (enum log_kind)i;
	return 0;
}

const char *
log_option(const struct driver *d, const char *name)
{
	return d != NULL ? kvs_get(&d->options, name) : NULL;
}

bool
log_option_is_set(const struct driver *d, const char *name)
{
	const char *value = str_or(log_option(d, name), "");

	return str_eq(value, "1") || str_cmp_nocase(value, "t") == 0 ||
	       str_cmp_nocase(value, "true") == 0;
}

struct log_mode
log_driver_mode(const struct driver *d)
{
	int64_t bytes;

	if (!size_parse(str_or(log_option(d, "max-buffer-size"), ""), &bytes) ||
	    bytes <= 0)
		bytes = BUFFER_BYTES;
	return (struct log_mode){
		.blocking = !str_eq(log_option(d, "mode"), "non-blocking"),
		.buffer_bytes = (int64_t)max_u64(
			min_u64((uint64_t)bytes, BUFFER_BYTES_MAX),
			BUFFER_BYTES_MIN),
	};
}

int
log_facility(const char *name)
{
	static const char *const names[] = {
		"kern",	  "user",   "mail",   "daemon", "auth",	    "syslog",
		"lpr",	  "news",   "uucp",   "cron",	"authpriv", "ftp",
		NULL,	  NULL,	    NULL,     NULL,	"local0",   "local1",
		"local2", "local3", "local4", "local5", "local6",   "local7",
	};
	uint64_t number;

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (names[i] != NULL && str_eq(name, names[i]))
			return (int)i;
	return str_to_u64(name, &number) && number < ARRAY_LEN(names)
		       ? (int)number
		       : -1;
}

/* ---- the address --------------------------------------------------------- */

static int
read_host(const char *text, uint16_t fallback, struct arena *a,
	  struct log_target *ret)
{
	size_t len = strcspn(text, "/");
	char *host = arena_strndup(a, text, len);
	char *colon = strrchr(host, ':');
	uint64_t port = fallback;

	/* [::1]:514, or a bare ::1 */
	if (host[0] == '[') {
		char *end = strchr(host, ']');

		if (end == NULL)
			return -EINVAL;
		colon = end[1] == ':' ? end + 1 : NULL;
		*end = '\0';
		host++;
	} else if (colon != NULL && strchr(host, ':') != colon) {
		colon = NULL;
	}
	if (colon != NULL) {
		*colon = '\0';
		if (!str_to_u64(colon + 1, &port))
			return -EINVAL;
	}
	ret->host = host;
	ret->port = (uint16_t)port;
	return *host != '\0' && port > 0 && port <= UINT16_MAX ? 0 : -EINVAL;
}

static int
read_address(const char *text, uint16_t port, struct arena *a,
	     struct log_target *ret)
{
	static const struct {
		const char *scheme;
		enum log_way way;
	} schemes[] = {
		{ "udp://", LOG_BY_UDP },
		{ "tcp://", LOG_BY_TCP },
		{ "unix://", LOG_BY_UNIX },
		{ "unixgram://", LOG_BY_UNIXGRAM },
	};

	*ret = (struct log_target){ 0 };
	for (size_t i = 0; i < ARRAY_LEN(schemes); i++) {
		size_t len = strlen(schemes[i].scheme);

		if (strncmp(text, schemes[i].scheme, len) != 0)
			continue;
		ret->way = schemes[i].way;
		if (ret->way == LOG_BY_UDP || ret->way == LOG_BY_TCP)
			return read_host(text + len, port, a, ret);
		ret->path = arena_strdup(a, text + len);
		return ret->path[0] == '/' ? 0 : -EINVAL;
	}
	return -EINVAL;
}

int
log_driver_target(const struct driver *d, struct arena *a,
		  struct log_target *ret, struct err *e)
{
	enum log_kind kind = log_driver_kind(d);
	const char *option = drivers[kind].address;
	const char *text = option != NULL ? log_option(d, option) : NULL;

	text = str_or(text, drivers[kind].fallback);
	if (text == NULL)
		return err_set(e, -EINVAL,
			       "the log driver %s needs the option %s, such as "
			       "udp://HOST:PORT",
			       drivers[kind].name, option);
	/* fluentd's address may be HOST:PORT. */
	if (kind == LOG_FLUENTD && strstr(text, "://") == NULL)
		text = arena_printf(a, "tcp://%s", text);
	if (strstr(text, "tls://") != NULL)
		return err_set(e, -EOPNOTSUPP,
			       "log option %s=%.100s: TLS is not supported yet",
			       option, text);
	if (read_address(text, drivers[kind].port, a, ret) < 0)
		return err_set(
			e, -EINVAL,
			"invalid address in log option %s=%.100s: want "
			"udp://HOST:PORT, tcp://HOST:PORT or unix://PATH",
			option, text);
	return 0;
}

/* ---- checks -------------------------------------------------------------- */

static int
check_option(enum log_kind kind, const struct kv *o, struct err *e)
{
	for (size_t i = 0; i < ARRAY_LEN(options); i++) {
		if (!str_eq(o->key, options[i].name) ||
		    !(options[i].drivers & FOR(kind)))
			continue;
		if (!options[i].refused)
			return 0;
		return err_set(e, -EOPNOTSUPP,
			       "the log option %s is not supported yet",
			       o->key);
	}
	return err_set(e, -EINVAL, "unknown log opt '%.100s' for %s log driver",
		       o->key, drivers[kind].name);
}

static int
check_words(const struct driver *d, const char *name, const char *const *words,
	    struct err *e)
{
	const char *value = log_option(d, name);
	owned(buf_fini) struct buf all = { 0 };

	if (str_empty(value))
		return 0;
	for (; *words != NULL; words++) {
		if (str_eq(value, *words))
			return 0;
		buf_printf(&all, "%s%s",
			   all.len == 0	      ? ""
			   : words[1] != NULL ? ", "
					      : " or ",
			   *words);
	}
	return err_set(e, -EINVAL, "invalid log option %s=%.100s: want %s",
		       name, value, buf_cstr(&all));
}

int
log_driver_check(const struct driver *d, struct err *e)
{
	static const char *const formats[] = { "rfc3164", "rfc5424",
					       "rfc5424micro", NULL };
	static const char *const compressions[] = { "gzip", "zlib", "none",
						    NULL };
	enum log_kind kind = log_driver_kind(d);
	const char *facility = log_option(d, "syslog-facility");
	struct log_target ignored;
	struct arena a;
	int r = 0;

	if (kind == 0)
		return err_set(e, -EOPNOTSUPP,
			       "the log driver %.100s is not supported: use "
			       "json-file, syslog, journald, gelf, fluentd or "
			       "none",
			       d->name);
	if (kind == LOG_NONE || d == NULL)
		return 0;
	for (uint32_t i = 0; r == 0 && i < d->options.count; i++)
		r = check_option(kind, &d->options.v[i], e);
	if (r == 0)
		r = check_words(d, "syslog-format", formats, e);
	if (r == 0)
		r = check_words(d, "gelf-compression-type", compressions, e);
	if (r == 0 && !str_empty(facility) && log_facility(facility) < 0)
		r = err_set(e, -EINVAL, "invalid syslog facility \"%.100s\"",
			    facility);
	if (r < 0 || kind == LOG_JSON_FILE)
		return r;
	arena_init(&a);
	r = log_driver_target(d, &a, &ignored, e);
	arena_fini(&a);
	return r;
}

int
log_driver_check_new(const struct driver *d, struct err *e)
{
	static const char *const modes[] = { "blocking", "non-blocking", NULL };
	const char *size = log_option(d, "max-buffer-size");
	int64_t bytes;
	int r = check_words(d, "mode", modes, e);

	if (r == 0 && !str_empty(size) && !size_parse(size, &bytes))
		r = err_set(e, -EINVAL,
			    "log option max-buffer-size=%.100s is not a size "
			    "such as 4m",
			    size);
	return r < 0 ? r : log_driver_check_tag(d, e);
}
