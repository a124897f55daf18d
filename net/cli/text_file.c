/* text_file.c - reads text files; see text_file.h. */
#include "net/cli/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/text.h"
#include "net/cli/command.h"

/* Reads to the end, but at most max + 1 bytes. */
static ssize_t
read_all(int fd, char *bytes, size_t max)
{
	size_t len = 0;
	ssize_t n = 1;

	while (n > 0 && len <= max) {
		n = read(fd, bytes + len, max + 1 - len);
		if (n > 0)
			len += (size_t)n;
	}
	return n < 0 ? n : (ssize_t)len;
}

int
text_file_bytes(const char *path, int fd, size_t max, char **ret,
		size_t *ret_len, struct err *e)
{
	int own = fd < 0 ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	char *bytes;
	ssize_t len;
	int rc = 0;

	if (fd < 0 && own < 0)
		return err_set(e, -errno, "open %.150s: %s", path,
			       strerror(errno));
	bytes = mem_new(max + 1);
	len = read_all(fd < 0 ? own : fd, bytes, max);
	if (len < 0)
		rc = err_set(e, -errno, "read %.150s: %s", path,
			     strerror(errno));
	else if ((size_t)len > max)
		rc = err_set(e, -EFBIG, "%.150s is larger than %zu bytes", path,
			     max);
	if (own >= 0)
		close(own);
	if (rc < 0) {
		text_file_forget(bytes, max);
		return rc;
	}
	*ret = bytes;
	*ret_len = (size_t)len;
	return 0;
}

void
text_file_forget(char *bytes, size_t max)
{
	if (bytes != NULL)
		mem_wipe(bytes, max + 1);
	mem_free(bytes);
}

int
text_file_read(const char *path, int fd, size_t max, struct arena *a,
	       char **ret, struct err *e)
{
	char *bytes;
	size_t len;
	int rc = text_file_bytes(path, fd, max, &bytes, &len, e);

	if (rc < 0)
		return rc;
	rc = text_decode(path, bytes, len, a, ret, e);
	text_file_forget(bytes, max); /* the text may contain a key */
	return rc;
}

bool
flag_takes_file(const struct flag *f)
{
	return str_eq(f->type, "file") || str_ends(f->name, "-file") ||
	       str_starts(f->name, "ca-") || str_starts(f->name, "tls") ||
	       str_eq(f->name, "input") || str_eq(f->name, "output");
}
