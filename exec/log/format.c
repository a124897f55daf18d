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

static int
severity(const struct log_line *l)
{
	return l->err ? SEVERITY_ERROR : SEVERITY_INFO;
}

/* ---- syslog -------------------------------------------------------------- */

/* "Jan  2 15:04:05", in UTC. */
static void
put_bsd_time(int64_t ns, struct buf *out)
{
	time_t s = ns / NS_PER_S;
	char text[32];
	struct tm tm;

	(void)gmtime_r(&s, &tm);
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

static void
put_syslog(int way, const struct log_about *a, const struct log_line *l,
	   int pid, struct buf *out)
{
	bool micro = str_eq(a->format, "rfc5424micro");

	buf_printf(out, "<%d>", a->facility * 8 + severity(l));
	if (micro || str_eq(a->format, "rfc5424")) {
		buf_puts(out, "1 ");
		put_rfc_time(l->time_ns, micro, out);
		buf_printf(out, " %s %s %d %s - ", a->hostname, a->tag, pid,
			   a->tag);
	} else {
		put_bsd_time(l->time_ns, out);
		if (str_eq(a->format, "rfc3164"))
			buf_printf(out, " %s", a->hostname);
		buf_printf(out, " %s[%d]: ", a->tag, pid);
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

static void
put_journal(const struct log_about *a, const struct log_line *l,
	    struct buf *out)
{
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
}

/* ---- GELF ---------------------------------------------------------------- */

static void
put_gelf_json(const struct log_about *a, const struct log_line *l,
	      struct buf *out)
{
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
	for (uint32_t i = 0; i < a->extra.count; i++) {
		buf_clear(&value);
		buf_printf(&value, "_%s", a->extra.v[i].key);
		json_put_str(&w, buf_cstr(&value), a->extra.v[i].value);
	}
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

static void
put_gelf(int way, const struct log_about *a, const struct log_line *l,
	 struct buf *out)
{
	put_gelf_json(a, l, out);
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

static void
put_fluentd(const struct log_about *a, const struct log_line *l,
	    struct buf *out)
{
	msgpack_packer pk;

	msgpack_packer_init(&pk, out, put_bytes);
	msgpack_pack_array(&pk, 3);
	pack_text(&pk, a->tag, strlen(a->tag));
	msgpack_pack_int64(&pk, l->time_ns / NS_PER_S);
	msgpack_pack_map(&pk, 4 + a->extra.count);
	pack_pair(&pk, "container_id", a->id);
	pack_pair(&pk, "container_name", a->name);
	pack_pair(&pk, "source", l->err ? "stderr" : "stdout");
	pack_text(&pk, "log", 3);
	pack_text(&pk, l->log, l->len);
	for (uint32_t i = 0; i < a->extra.count; i++)
		pack_pair(&pk, a->extra.v[i].key, a->extra.v[i].value);
}

void
log_format(enum log_kind kind, int way, const struct log_about *about,
	   const struct log_line *line, int pid, struct buf *out)
{
	switch (kind) {
	case LOG_SYSLOG:
		put_syslog(way, about, line, pid, out);
		return;
	case LOG_JOURNALD:
		put_journal(about, line, out);
		return;
	case LOG_GELF:
		put_gelf(way, about, line, out);
		return;
	case LOG_FLUENTD:
		put_fluentd(about, line, out);
		return;
	case LOG_JSON_FILE:
	case LOG_NONE:
		return;
	}
}
