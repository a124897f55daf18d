/* screen.c - see screen.h. */
#include "net/cli/screen.h"

#include <string.h>

#include "net/cli/format.h"

/* Returns the next line, including its newline, and advances *at past it. */
static struct bytes
next_line(const char **at)
{
	const char *line = *at;

	*at = strchr(line, '\n') + 1;
	return (struct bytes){ (const uint8_t *)line, (size_t)(*at - line) };
}

static bool
has_line(const char *text, struct bytes line)
{
	while (*text != '\0') {
		struct bytes it = next_line(&text);

		if (it.len == line.len && memcmp(it.p, line.p, it.len) == 0)
			return true;
	}
	return false;
}

static void
print_new(struct screen *s, const char *text)
{
	for (const char *at = text; *at != '\0';) {
		struct bytes line = next_line(&at);

		if (!has_line(buf_cstr(&s->written), line))
			(void)fwrite(line.p, 1, line.len, s->cli->out);
	}
}

/* Lines that wrap or scroll away could not be redrawn. */
static void
redraw(struct screen *s, const char *text, struct arena *a)
{
	struct cli *cli = s->cli;
	size_t width = cli->width > 1 ? (size_t)cli->width - 1 : 1;
	int most = cli->height > 3 ? cli->height - 1 : 2;

	if (s->lines > 0)
		fprintf(cli->out, "\033[%dA", s->lines);
	for (s->lines = 0; *text != '\0' && s->lines < most; s->lines++) {
		struct bytes line = next_line(&text);

		fprintf(cli->out, "%s\033[K\n",
			text_ellipsis(a,
				      arena_strndup(a, (const char *)line.p,
						    line.len - 1),
				      width));
	}
	fputs("\033[J", cli->out);
}

void
screen_show(struct screen *s, const char *text, struct arena *a)
{
	if (strcmp(text, buf_cstr(&s->written)) == 0)
		return;
	if (s->cli->out_tty)
		redraw(s, text, a);
	else
		print_new(s, text);
	buf_clear(&s->written);
	buf_puts(&s->written, text);
	(void)fflush(s->cli->out);
}

void
screen_fini(struct screen *s)
{
	buf_fini(&s->written);
}
