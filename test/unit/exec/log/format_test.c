/* format_test.c - messages as the receivers of log drivers expect them. */
#include "exec/log/format.h"

#include <stdlib.h>
#include <time.h>
#include <zlib.h>

#include "test/t.h"

static const struct log_line line = {
	.log = "hello \"you\"",
	.len = 11,
	.time_ns = INT64_C(1700000001002003004),
};

static struct log_about
about(void)
{
	static struct kv extra[] = { { "com.shop.tier", "front" } };

	return (struct log_about){
		.id = "0123456789abcdef",
		.name = "web.1.x",
		.image = "nginx:1",
		.image_id = "sha256:aa",
		.command = "nginx -g",
		.hostname = "node1",
		.tag = "web",
		.extra = { extra, 1 },
		.created_ns = INT64_C(1700000000000000000),
		.pid = 42,
		.facility = 3,
	};
}

static void
is(enum log_kind kind, int way, const struct log_about *a,
   const struct log_line *l, const char *want, size_t len)
{
	struct buf out = { 0 };

	log_format(kind, way, a, &(struct log_message){ .line = *l }, &out);
	EQ_STR(buf_cstr(&out), want);
	EQ(out.len, len);
	buf_fini(&out);
}
#define IS(kind, way, a, l, want) is(kind, way, a, l, want, sizeof(want) - 1)

T(syslog_has_three_formats)
{
	struct log_about a = about();
	struct log_line err = line;

	setenv("TZ", "JST-9", 1);
	tzset();
	IS(LOG_SYSLOG, LOG_BY_UDP, &a, &line,
	   "<30>Nov 15 07:13:21 web[42]: hello \"you\"\n");
	err.err = true;
	IS(LOG_SYSLOG, LOG_BY_UNIXGRAM, &a, &err,
	   "<27>Nov 15 07:13:21 web[42]: hello \"you\"");
	a.facility = 16;
	a.format = "rfc3164";
	IS(LOG_SYSLOG, LOG_BY_TCP, &a, &line,
	   "<134>Nov 15 07:13:21 node1 web[42]: hello \"you\"\n");
	a.format = "rfc5424";
	IS(LOG_SYSLOG, LOG_BY_TCP, &a, &line,
	   "<134>1 2023-11-14T22:13:21Z node1 web 42 web - hello \"you\"\n");
	a.format = "rfc5424micro";
	IS(LOG_SYSLOG, LOG_BY_TCP, &a, &line,
	   "<134>1 2023-11-14T22:13:21.002003Z node1 web 42 web - hello "
	   "\"you\"\n");
}

/* A value with a newline has its length in front, so that no output can add
 * fields of its own. */
T(journal_fields_are_lines)
{
	struct log_about a = about();
	struct log_line two = { .log = "a\nPRIORITY=0", .len = 12 };

#define REST                                                                   \
	"PRIORITY=6\nCONTAINER_ID=0123456789ab\n"                              \
	"CONTAINER_ID_FULL=0123456789abcdef\nCONTAINER_NAME=web.1.x\n"         \
	"CONTAINER_TAG=web\nIMAGE_NAME=nginx:1\nSYSLOG_IDENTIFIER=web\n"       \
	"COM_SHOP_TIER=front\n"
	IS(LOG_JOURNALD, LOG_BY_UNIXGRAM, &a, &line,
	   "MESSAGE=hello \"you\"\n" REST);
	IS(LOG_JOURNALD, LOG_BY_UNIXGRAM, &a, &two,
	   "MESSAGE\n\x0c\0\0\0\0\0\0\0a\nPRIORITY=0\n" REST);
}

#define GELF                                                                   \
	"{\"version\":\"1.1\",\"host\":\"node1\",\"short_message\":"           \
	"\"hello \\\"you\\\"\",\"timestamp\":1700000001.002,\"level\":6,"      \
	"\"_command\":\"nginx -g\",\"_container_id\":\"0123456789abcdef\","    \
	"\"_container_name\":\"web.1.x\","                                     \
	"\"_created\":\"2023-11-14T22:13:20Z\",\"_image_id\":\"sha256:aa\","   \
	"\"_image_name\":\"nginx:1\",\"_tag\":\"web\","                        \
	"\"_com.shop.tier\":\"front\"}"

T(gelf_is_json_and_packed_for_datagrams)
{
	struct log_about a = about();
	struct buf out = { 0 };
	char text[1000] = "";
	z_stream z = { 0 };

	IS(LOG_GELF, LOG_BY_TCP, &a, &line, GELF "\0");
	a.packing = "none";
	IS(LOG_GELF, LOG_BY_UDP, &a, &line, GELF);
	a.packing = NULL;
	log_format(LOG_GELF, LOG_BY_UDP, &a,
		   &(struct log_message){ .line = line }, &out);
	EQ(inflateInit2(&z, 31), Z_OK); /* gzip */
	z.next_in = (Bytef *)out.p;
	z.avail_in = (uInt)out.len;
	z.next_out = (Bytef *)text;
	z.avail_out = sizeof(text) - 1;
	EQ(inflate(&z, Z_FINISH), Z_STREAM_END);
	(void)inflateEnd(&z);
	EQ_STR(text, GELF);
	buf_fini(&out);
}

T(fluentd_gets_tag_time_and_record)
{
	struct log_about a = about();

	IS(LOG_FLUENTD, LOG_BY_TCP, &a, &line,
	   "\x93\xa3web\xce\x65\x53\xf1\x01\x85"
	   "\xac"
	   "container_id"
	   "\xb0"
	   "0123456789abcdef"
	   "\xae"
	   "container_name"
	   "\xa8"
	   "/web.1.x"
	   "\xa6"
	   "source"
	   "\xa6"
	   "stdout"
	   "\xa3"
	   "log"
	   "\xab"
	   "hello \"you\""
	   "\xad"
	   "com.shop.tier"
	   "\xa5"
	   "front");
}

/* Returns whether the message contains these bytes. */
static bool
has(enum log_kind kind, const struct log_about *a, const struct log_message *m,
    const char *want, size_t len)
{
	owned(buf_fini) struct buf out = { 0 };

	log_format(kind, LOG_BY_TCP, a, m, &out);
	return memmem(buf_cstr(&out), out.len, want, len) != NULL;
}
#define HAS(kind, a, m, want) has(kind, a, m, want, sizeof(want) - 1)

T(the_header_of_rfc_5424_keeps_its_limits)
{
	struct log_about a = about();

	a.format = "rfc5424";
	a.tag = "a 3456789012345678901234567890123456789012345678901234";
	OK(HAS(LOG_SYSLOG, &a, &(struct log_message){ .line = line },
	       " a_3456789012345678901234567890123456789012345678 42 "
	       "a_345678901234567890123456789012 - hello"));
}

T(parts_of_a_line_are_marked)
{
	struct log_message m = { line, .part = 2, .line_id = "x" };
	struct log_about a = about();

	OK(HAS(LOG_FLUENTD, &a, &m,
	       "partial_ordinal\xa1"
	       "2"));
	OK(HAS(LOG_FLUENTD, &a, &m, "partial_message\xa4true"));
	OK(HAS(LOG_GELF, &a, &m, "\"_partial_last\":\"false\""));
	OK(HAS(LOG_JOURNALD, &a, &m, "\nCONTAINER_PARTIAL_MESSAGE=true\n"));
	m.last_part = true;
	OK(HAS(LOG_JOURNALD, &a, &m, "\nCONTAINER_PARTIAL_LAST=true\n"));
	OK(!HAS(LOG_JOURNALD, &a, &m, "PARTIAL_MESSAGE"));
}

T(gelf_has_no_blank_message)
{
	struct log_about a = about();

	IS(LOG_GELF, LOG_BY_TCP, &a,
	   (&(struct log_line){ .log = " \r", .len = 2 }), "");
}

T(fluentd_can_get_nanoseconds)
{
	struct log_about a = about();

	a.nanoseconds = true;
	OK(HAS(LOG_FLUENTD, &a, &(struct log_message){ .line = line },
	       "web\xd7\x00\x65\x53\xf1\x01\x00\x1e\x90\x3c\x85"));
}

/* ---- lines from pieces --------------------------------------------------- */

static void
take_lines(struct log_split *s, struct buf *out)
{
	struct log_message m = { 0 };

	while (log_split_next(s, &m)) {
		buf_put(out, m.line.log, m.line.len);
		if (m.part > 0)
			buf_printf(out, "#%u%s", m.part,
				   m.last_part ? "." : "");
		buf_putc(out, '|');
	}
}

T(pieces_become_whole_lines_or_are_counted)
{
	static const struct {
		const char
			*pieces[6]; /* those with a "-" in front are dropped */
		const char *want;
	} rows[] = {
		{ { "a\n\nb", "c\nd" }, "a||bc|d|" },
		{ { "12345678", "\n" }, "12345678|" },
		{ { "12345678", "9\nx\n" }, "12345678#1|9#2.|x|" },
		{ { "1234567\xc3", "\xa4" }, "1234567#1|\xc3\xa4#2.|" },
		{ { "a\n", "-b\nc\n", "d\n" }, "a|(2)d|" },
		{ { "a\nb", "-b\nc", "c\nd\n" }, "a|(2)d|" },
		{ { "a", "-a", "a", "-a\n", "b\n" }, "(1)b|" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(buf_fini) struct buf got = { 0 };
		struct log_split s = { .max = 8 };

		T_ROW(rows[i].want);
		for (const char *const *p = rows[i].pieces; *p != NULL; p++) {
			struct log_gap gap = { 0 };
			uint32_t lost;

			if (**p == '-')
				log_gap_add(&gap, *p + 1, strlen(*p + 1));
			else
				log_split_put(&s, *p, strlen(*p));
			lost = log_split_gap(&s, &gap);
			if (lost > 0)
				buf_printf(&got, "(%u)", lost);
			take_lines(&s, &got);
		}
		log_split_end(&s);
		take_lines(&s, &got);
		EQ_STR(buf_cstr(&got), rows[i].want);
		buf_fini(&s.text);
	}
}
