/* format.c - see format.h. */
#include "exec/log/format.h"

#include <endian.h>
#include <msgpack.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <zlib.h>

#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/time_text.h"

#define SEVERITY_ERROR 3 /* of stderr */
#define SEVERITY_INFO 6
#define ZLIB_BITS 15
#define GZIP_BITS 31
#define APP_NAME_MAX 48 /* RFC 5424, 6 */
#define MSGID_MAX 32

/* Bytes of a line in one message. Syslog cannot mark parts. */
#define SYSLOG_STREAM_MAX (16 << 20)
#define SYSLOG_DATAGRAM_MAX 60000
#define GELF_STREAM_MAX (1 << 20) /* Graylog takes 2 MiB of JSON by default */
/* 128 pieces hold 181,760 bytes, and JSON makes up to six of each byte. */
#define GELF_PACKED_MAX 128000
#define GELF_PLAIN_MAX 28000

static int
severity(const struct log_line *l)
{
	return l->err ? SEVERITY_ERROR : SEVERITY_INFO;
}

/* The marks by which receivers join the parts of a long line. */
enum { MARK_ID, MARK_ORDINAL, MARK_LAST, MARK_MESSAGE, MARK_COUNT };
struct marks {
	struct kv v[MARK_COUNT];
	uint32_t count;
	char ordinal[12];
};

static void
marks_of(const struct log_message *m, struct marks *ret)
{
	snprintf(ret->ordinal, sizeof(ret->ordinal), "%u", m->part);
	ret->count = m->part > 0 ? MARK_COUNT : 0;
	ret->v[MARK_ID] = (struct kv){ "partial_id", m->line_id };
	ret->v[MARK_ORDINAL] = (struct kv){ "partial_ordinal", ret->ordinal };
	ret->v[MARK_LAST] =
		(struct kv){ "partial_last", m->last_part ? "true" : "false" };
	ret->v[MARK_MESSAGE] = (struct kv){ "partial_message", "true" };
}

/* ---- syslog -------------------------------------------------------------- */

/* "Jan  2 15:04:05", in local time (RFC 3164, 4.1.2). */
static void
put_bsd_time(int64_t ns, struct buf *out)
{
	time_t s = ns / NS_PER_S;
	char text[32];
	struct tm tm;

	(void)localtime_r(&s, &tm);
	strftime(text, sizeof(text), "%b %e %H:%M:%S", &tm);
	buf_puts(out, text);
}

/* Seconds, or microseconds: receivers refuse nine digits. */
static void
put_rfc_time(int64_t ns, bool micro, struct buf *out)
{
	char text[TIME_TEXT_MAX];
	size_t digits = micro ? 6 : 0;

	time_format(ns / 1000 * 1000, text);
	text[strcspn(text, ".Z")] = '\0';
	buf_puts(out, text);
	if (digits > 0)
		buf_printf(out, ".%06lld", (long long)(ns % NS_PER_S / 1000));
	buf_puts(out, "Z");
}

/* A field of the header has only printable ASCII, and is never empty. */
static void
put_rfc_field(const char *text, size_t max, struct buf *out)
{
	text = str_or(text, "-");
	buf_putc(out, ' ');
	for (size_t i = 0; i < max && text[i] != '\0'; i++)
		buf_putc(out, text[i] > ' ' && text[i] <= '~' ? text[i] : '_');
}

static void
put_syslog(int way, const struct log_about *a, const struct log_line *l,
	   struct buf *out)
{
	bool micro = str_eq(a->format, "rfc5424micro");

	buf_printf(out, "<%d>", a->facility * 8 + severity(l));
	if (micro || str_eq(a->format, "rfc5424")) {
		buf_puts(out, "1 ");
		put_rfc_time(l->time_ns, micro, out);
		buf_printf(out, " %s", a->hostname);
		put_rfc_field(a->tag, APP_NAME_MAX, out);
		buf_printf(out, " %d", a->pid);
		put_rfc_field(a->tag, MSGID_MAX, out);
		buf_puts(out, " - ");
	} else {
		put_bsd_time(l->time_ns, out);
		if (str_eq(a->format, "rfc3164"))
			buf_printf(out, " %s", a->hostname);
		buf_printf(out, " %s[%d]: ", a->tag, a->pid);
	}
	buf_put(out, l->log, l->len);
	if (way != LOG_BY_UNIXGRAM)
		buf_putc(out, '\n');
}

/* ---- journald ------------------------------------------------------------ */

/* A value with a newline is preceded by its length. */
static void
put_field(struct buf *out, const char *name, const char *value, size_t len)
{
	uint64_t little = htole64(len);

	buf_puts(out, name);
	if (memchr(value, '\n', len) == NULL) {
		buf_putc(out, '=');
	} else {
		buf_putc(out, '\n');
		buf_put(out, &little, sizeof(little));
	}
	buf_put(out, value, len);
	buf_putc(out, '\n');
}

static void
put_text_field(struct buf *out, const char *name, const char *value)
{
	put_field(out, name, str_or(value, ""), strlen(str_or(value, "")));
}

/* The journal ignores names with other characters than these. */
static void
put_extra_field(struct buf *out, const struct kv *x)
{
	struct buf name = { 0 };

	for (const char *p = x->key; *p != '\0'; p++) {
		bool lower = *p >= 'a' && *p <= 'z';
		bool fine =
			(*p >= 'A' && *p <= 'Z') || (*p >= '0' && *p <= '9');

		buf_putc(&name, lower  ? (char)(*p - 'a' + 'A')
				: fine ? *p
				       : '_');
	}
	put_text_field(out, buf_cstr(&name) + strspn(buf_cstr(&name), "_"),
		       x->value);
	buf_fini(&name);
}

/* As in Docker, the last part is no partial message. */
static void
put_journal_marks(const struct log_message *m, struct buf *out)
{
	struct marks marks;

	marks_of(m, &marks);
	for (uint32_t i = 0; i < marks.count; i++) {
		if (i == MARK_MESSAGE && m->last_part)
			continue;
		buf_puts(out, "CONTAINER_");
		put_extra_field(out, &marks.v[i]);
	}
}

static void
put_journal(const struct log_about *a, const struct log_message *m,
	    struct buf *out)
{
	const struct log_line *l = &m->line;
	char short_id[13] = "";

	strncat(short_id, a->id, sizeof(short_id) - 1);
	put_field(out, "MESSAGE", l->log, l->len);
	put_text_field(out, "PRIORITY", l->err ? "3" : "6");
	put_text_field(out, "CONTAINER_ID", short_id);
	put_text_field(out, "CONTAINER_ID_FULL", a->id);
	put_text_field(out, "CONTAINER_NAME", a->name);
	put_text_field(out, "CONTAINER_TAG", a->tag);
	put_text_field(out, "IMAGE_NAME", a->image);
	put_text_field(out, "SYSLOG_IDENTIFIER", a->tag);
	for (uint32_t i = 0; i < a->extra.count; i++)
		put_extra_field(out, &a->extra.v[i]);
	put_journal_marks(m, out);
}

/* ---- GELF ---------------------------------------------------------------- */

static void
put_gelf_fields(struct json *w, const struct kvs *fields)
{
	owned(buf_fini) struct buf key = { 0 };

	for (uint32_t i = 0; i < fields->count; i++) {
		buf_clear(&key);
		buf_printf(&key, "_%s", fields->v[i].key);
		json_put_str(w, buf_cstr(&key), fields->v[i].value);
	}
}

static void
put_gelf_json(const struct log_about *a, const struct log_message *m,
	      struct buf *out)
{
	const struct log_line *l = &m->line;
	struct marks marks;
	struct json w = { .out = out };
	struct buf value = { 0 };
	char time[TIME_TEXT_MAX];

	time_format(a->created_ns, time);
	json_open(&w, '{');
	json_put_str(&w, "version", "1.1");
	json_put_str(&w, "host", a->hostname);
	json_quote_n(&value, l->log, l->len);
	json_key(&w, "short_message");
	json_raw(&w, buf_cstr(&value));
	buf_clear(&value);
	buf_printf(&value, "%lld.%03lld", (long long)(l->time_ns / NS_PER_S),
		   (long long)(l->time_ns % NS_PER_S / NS_PER_MS));
	json_key(&w, "timestamp");
	json_raw(&w, buf_cstr(&value));
	json_put_i64(&w, "level", severity(l));
	json_put_str(&w, "_command", a->command);
	json_put_str(&w, "_container_id", a->id);
	json_put_str(&w, "_container_name", a->name);
	json_put_str(&w, "_created", time);
	json_put_str(&w, "_image_id", a->image_id);
	json_put_str(&w, "_image_name", a->image);
	json_put_str(&w, "_tag", a->tag);
	put_gelf_fields(&w, &a->extra);
	marks_of(m, &marks);
	put_gelf_fields(&w, &(struct kvs){ marks.v, marks.count });
	buf_fini(&value);
	json_close(&w, '}');
}

/* Replaces the text of out. The text stays if zlib fails. */
static void
compress_text(struct buf *out, int bits)
{
	z_stream z = { 0 };
	size_t room;
	char *to;

	if (deflateInit2(&z, Z_BEST_SPEED, Z_DEFLATED, bits, 8,
			 Z_DEFAULT_STRATEGY) != Z_OK)
		return;
	room = deflateBound(&z, out->len);
	to = mem_new(room);
	z.next_in = (Bytef *)out->p;
	z.avail_in = (uInt)out->len;
	z.next_out = (Bytef *)to;
	z.avail_out = (uInt)room;
	if (deflate(&z, Z_FINISH) == Z_STREAM_END) {
		buf_clear(out);
		buf_put(out, to, z.total_out);
	}
	(void)deflateEnd(&z);
	mem_free(to);
}

static bool
is_blank(const struct log_line *l)
{
	for (size_t i = 0; i < l->len; i++)
		if (l->log[i] != ' ' && l->log[i] != '\t' && l->log[i] != '\r')
			return false;
	return true;
}

static void
put_gelf(int way, const struct log_about *a, const struct log_message *m,
	 struct buf *out)
{
	if (m->part == 0 && is_blank(&m->line))
		return; /* short_message must not be empty */
	put_gelf_json(a, m, out);
	if (way != LOG_BY_UDP)
		buf_putc(out, '\0');
	else if (!str_eq(a->packing, "none"))
		compress_text(out, str_eq(a->packing, "zlib") ? ZLIB_BITS
							      : GZIP_BITS);
}

/* ---- fluentd ------------------------------------------------------------- */

static int
put_bytes(void *data, const char *p, size_t len)
{
	buf_put(data, p, len);
	return 0;
}

static void
pack_text(msgpack_packer *pk, const char *s, size_t len)
{
	msgpack_pack_str(pk, len);
	msgpack_pack_str_body(pk, s, len);
}

static void
pack_pair(msgpack_packer *pk, const char *key, const char *value)
{
	pack_text(pk, key, strlen(key));
	pack_text(pk, str_or(value, ""), strlen(str_or(value, "")));
}

/* EventTime of the forward protocol is the extension type 0. */
static void
pack_time(msgpack_packer *pk, const struct log_about *a, int64_t ns)
{
	const uint32_t v[] = { htobe32((uint32_t)(ns / NS_PER_S)),
			       htobe32((uint32_t)(ns % NS_PER_S)) };

	if (!a->nanoseconds) {
		msgpack_pack_int64(pk, ns / NS_PER_S);
		return;
	}
	msgpack_pack_ext(pk, sizeof(v), 0);
	msgpack_pack_ext_body(pk, v, sizeof(v));
}

static void
put_fluentd(const struct log_about *a, const struct log_message *m,
	    struct buf *out)
{
	owned(buf_fini) struct buf name = { 0 };
	const struct log_line *l = &m->line;
	struct marks marks;
	msgpack_packer pk;

	marks_of(m, &marks);
	buf_printf(&name, "/%s", a->name);
	msgpack_packer_init(&pk, out, put_bytes);
	msgpack_pack_array(&pk, 3);
	pack_text(&pk, a->tag, strlen(a->tag));
	pack_time(&pk, a, l->time_ns);
	msgpack_pack_map(&pk, 4 + a->extra.count + marks.count);
	pack_pair(&pk, "container_id", a->id);
	pack_pair(&pk, "container_name", buf_cstr(&name));
	pack_pair(&pk, "source", l->err ? "stderr" : "stdout");
	pack_text(&pk, "log", 3);
	pack_text(&pk, l->log, l->len);
	for (uint32_t i = 0; i < a->extra.count; i++)
		pack_pair(&pk, a->extra.v[i].key, a->extra.v[i].value);
	for (uint32_t i = 0; i < marks.count; i++)
		pack_pair(&pk, marks.v[i].key, marks.v[i].value);
}

/* Receivers of journald and fluentd expect the parts that Docker makes. */
size_t
log_format_max(enum log_kind kind, int way, const struct log_about *about)
{
	bool stream = way == LOG_BY_TCP || way == LOG_BY_UNIX;

	if (kind == LOG_SYSLOG)
		return stream ? SYSLOG_STREAM_MAX : SYSLOG_DATAGRAM_MAX;
	if (kind != LOG_GELF)
		return LOG_PART_MAX;
	if (stream)
		return GELF_STREAM_MAX;
	return way == LOG_BY_UDP && !str_eq(about->packing, "none")
		       ? GELF_PACKED_MAX
		       : GELF_PLAIN_MAX;
}

void
log_format(enum log_kind kind, int way, const struct log_about *about,
	   const struct log_message *m, struct buf *out)
{
	switch (kind) {
	case LOG_SYSLOG:
		put_syslog(way, about, &m->line, out);
		return;
	case LOG_JOURNALD:
		put_journal(about, m, out);
		return;
	case LOG_GELF:
		put_gelf(way, about, m, out);
		return;
	case LOG_FLUENTD:
		put_fluentd(about, m, out);
		return;
	case LOG_JSON_FILE:
	case LOG_NONE:
		return;
	}
}
