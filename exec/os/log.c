/* log.c - see log.h. */
#include "exec/os/log.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "exec/os/clock.h"

#define LINE_MAX_BYTES 2048
#define SAID_MAX 8    /* recent warnings that are compared with new ones */
#define SAID_MS 60000 /* interval between two counts of a message */

static const char *const names[] = { "error", "warn", "info", "debug" };

/* The log level of the program. Set at the start, before there are threads. */
static enum log_level wanted = LOG_INFO;

void
log_up_to(enum log_level level)
{
	wanted = level;
}

bool
log_level_named(const char *name, enum log_level *ret)
{
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (str_eq(name, names[i])) {
			*ret = (enum log_level)i;
			return true;
		}
	return false;
}

/* ---- repeated messages --------------------------------------------------- */

/* A message that was written, and how often it was repeated since. */
struct said {
	char line[LINE_MAX_BYTES]; /* empty if unused */
	enum log_level level;
	uint64_t since_ms;
	unsigned again;
};

static struct {
	pthread_mutex_t mutex;
	struct said v[SAID_MAX];
} said = { .mutex = PTHREAD_MUTEX_INITIALIZER };

/* Messages quote names from other hosts, which must neither control a terminal
 * nor forge a line. U+0080 to U+009F are control characters, too. */
static void
escape(const char *s, char ret[2 * LINE_MAX_BYTES])
{
	size_t len = 0;

	for (; *s != '\0' && len + 5 < 2 * LINE_MAX_BYTES; s++) {
		unsigned char c = (unsigned char)*s;
		bool c1 = c == 0xc2 && ((unsigned char)s[1] & 0xe0) == 0x80;

		if (c1)
			c = (unsigned char)*++s;
		if (c1 || c == 0x7f || (c < ' ' && c != '\t'))
			len += (size_t)snprintf(ret + len, 5, "\\x%02x", c);
		else
			ret[len++] = *s;
	}
	ret[len] = '\0';
}

static void
write_line(enum log_level level, const char *line, const char *more)
{
	char when[TIME_TEXT_MAX], text[2 * LINE_MAX_BYTES];

	escape(line, text);
	time_format_fixed(clock_wall_ns(), when);
	fprintf(stderr, "%s %s: %s%s\n", when, names[level], text, more);
}

static void
write_count(struct said *s, uint64_t now)
{
	char more[64];

	if (s->again > 0) {
		snprintf(more, sizeof(more), " (%u more in %llu s)", s->again,
			 (unsigned long long)((now - s->since_ms) / 1000));
		write_line(s->level, s->line, more);
	}
	s->since_ms = now;
	s->again = 0;
}

/* Call with the lock held. Forgets messages that were not repeated. */
static void
write_counts(uint64_t now, uint64_t after_ms)
{
	for (size_t i = 0; i < SAID_MAX; i++) {
		struct said *s = &said.v[i];

		if (s->line[0] == '\0' || now < s->since_ms + after_ms)
			continue;
		if (s->again == 0)
			s->line[0] = '\0';
		else
			write_count(s, now);
	}
}

/* Returns true if the line was written within the last minute, and counts it.
 * Otherwise remembers it. */
static bool
is_again(enum log_level level, const char *line, uint64_t now)
{
	struct said *oldest = &said.v[0];

	for (size_t i = 0; i < SAID_MAX; i++) {
		struct said *s = &said.v[i];

		if (s->level == level && strcmp(s->line, line) == 0) {
			s->again++;
			return true;
		}
		if (oldest->line[0] != '\0' &&
		    (s->line[0] == '\0' || s->since_ms < oldest->since_ms))
			oldest = s;
	}
	write_count(oldest, now);
	oldest->level = level;
	snprintf(oldest->line, sizeof(oldest->line), "%s", line);
	return false;
}

void
log_counts(bool all)
{
	/*
	 * Do not wait: another thread that holds the lock writes the counts,
	 * and in a process that was forked while it was held, it is never
	 * released.
	 */
	if (pthread_mutex_trylock(&said.mutex) != 0)
		return;
	write_counts(clock_mono_ms(), all ? 0 : SAID_MS);
	pthread_mutex_unlock(&said.mutex);
}

void
log_print(enum log_level level, const char *fmt, ...)
{
	char line[LINE_MAX_BYTES];
	bool again = false;
	va_list ap;

	if (level > wanted)
		return;
	va_start(ap, fmt);
	vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	if (level <= LOG_WARN && pthread_mutex_trylock(&said.mutex) == 0) {
		write_counts(clock_mono_ms(), SAID_MS);
		again = is_again(level, line, clock_mono_ms());
		pthread_mutex_unlock(&said.mutex);
	}
	if (!again)
		write_line(level, line, "");
}

void
log_event(enum log_level level, const char *line)
{
	if (level <= wanted)
		write_line(level, line, "");
}
