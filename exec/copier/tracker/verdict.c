/* verdict.c - see verdict.h. The file has two lines: the kernel, and either
 * "trusted" or "missed PATH". */
#include "exec/copier/tracker/verdict.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"

#define PATH "../" VERDICT_FILE
#define BYTES_MAX 1024 /* one block */
#define TRUSTED "trusted\n"
#define MISSED "missed "

static void
put_kernel(struct buf *to)
{
	struct utsname u = { 0 };

	(void)uname(&u); /* cannot fail */
	buf_printf(to, "%s %s\n", u.release, u.version);
}

struct tracker_verdict
verdict_read(int dir)
{
	owned(buf_fini) struct buf text = { 0 }, kernel = { 0 };
	struct tracker_verdict v = { 0 };
	struct err ignored;
	const char *line;

	put_kernel(&kernel);
	if (fs_read_at(dir, PATH, BYTES_MAX, &text, &ignored) < 0 ||
	    !str_starts(buf_cstr(&text), buf_cstr(&kernel)))
		return v;
	line = text.p + kernel.len;
	v.is_trusted = str_eq(line, TRUSTED);
	if (str_starts(line, MISSED)) {
		line += strlen(MISSED);
		snprintf(v.missed, sizeof(v.missed), "%.*s",
			 (int)strcspn(line, "\n"), line);
	}
	return v;
}

void
verdict_write(int dir, const struct tracker_verdict *v)
{
	own_fd int fd = openat(
		dir, PATH, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	owned(buf_fini) struct buf text = { 0 };

	put_kernel(&text);
	buf_puts(&text, v->is_trusted ? TRUSTED : MISSED);
	for (const char *c = v->missed; *c != '\0'; c++)
		buf_putc(&text, *c >= ' ' && *c <= '~' ? *c : '?');
	if (!v->is_trusted)
		buf_putc(&text, '\n');
	if (fd >= 0 && fs_write_all(fd, text.p, text.len) == 0 &&
	    ftruncate(fd, (off_t)text.len) == 0)
		(void)fsync(fd);
}
