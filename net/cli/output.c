/* output.c - see output.h. */
#include "net/cli/output.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"

bool
output_write(void *ctx, const void *p, size_t len)
{
	struct output *s = ctx;

	while (len > 0) {
		ssize_t n = write(s->fd, p, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0) {
			s->rc = err_set(&s->e, -errno, "write %s: %s",
					str_empty(s->path) ? "to stdout"
							   : s->path,
					strerror(errno));
			return false;
		}
		p = (const char *)p + n;
		len -= (size_t)n;
	}
	return true;
}

int
output_open(struct output *s)
{
	struct stat st;

	if (*s->path == '\0') {
		if (s->cli->out_tty)
			return err_set(&s->e, -EINVAL,
				       "standard output is a terminal: "
				       "redirect the archive, or use -o FILE");
		fflush(s->cli->out);
		s->fd = fileno(s->cli->out);
		return 0;
	}
	if (stat(s->path, &st) == 0 && !S_ISREG(st.st_mode)) {
		s->fd = open(s->path, O_WRONLY | O_CLOEXEC);
	} else {
		s->tmp = arena_printf(&s->cli->arena, "%s.part-%d", s->path,
				      (int)getpid());
		s->fd = open(s->tmp, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
			     0600);
	}
	return s->fd >= 0 ? 0
			  : err_set(&s->e, -errno, "open %s: %s", s->path,
				    strerror(errno));
}

int
output_close(struct output *s, int rc)
{
	if (s->fd < 0 || *s->path == '\0')
		return rc;
	if (close(s->fd) < 0 && rc == 0)
		rc = err_set(&s->e, -errno, "write %s: %s", s->path,
			     strerror(errno));
	if (s->tmp == NULL)
		return rc;
	if (rc == 0 && rename(s->tmp, s->path) < 0)
		rc = err_set(&s->e, -errno, "rename %s to %s: %s", s->tmp,
			     s->path, strerror(errno));
	if (rc != 0)
		(void)unlink(s->tmp);
	return rc;
}

/* A user may write to a directory without being allowed to read it. */
static int
sync_name(struct output *s)
{
	int rc = fs_sync_dir(dirname(arena_strdup(&s->cli->arena, s->path)),
			     &s->e);

	return rc == -EACCES || rc == -EINVAL ? 0 : rc;
}

/* A pipe cannot be synced. */
int
output_close_synced(struct output *s, int rc)
{
	if (rc == 0 && fsync(s->fd) < 0 && errno != EINVAL && errno != EROFS)
		rc = err_set(&s->e, -errno, "cannot sync the archive: %s",
			     strerror(errno));
	rc = output_close(s, rc);
	return rc == 0 && s->tmp != NULL ? sync_name(s) : rc;
}
