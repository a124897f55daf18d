/* passwd_files.c - reads the files that passwd.c looks into. */
#include "core/base/buf.h"
#include "exec/oci/passwd.h"
#include "exec/oci/rootfs.h"

#define BYTES_MAX (2U << 20)

int
passwd_resolve_in(int root_fd, const char *spec, const struct strings *groups,
		  struct arena *a, struct user_ids *ret, struct err *e)
{
	owned(buf_fini) struct buf passwd = { 0 };
	owned(buf_fini) struct buf group = { 0 };
	struct user_request q = { .spec = spec, .groups = groups };
	int r = rootfs_read(root_fd, "/etc/passwd", BYTES_MAX, &passwd, e);

	if (r == 0)
		r = rootfs_read(root_fd, "/etc/group", BYTES_MAX, &group, e);
	q.passwd = (struct passwd_text){ passwd.p, passwd.len };
	q.group = (struct passwd_text){ group.p, group.len };
	return r < 0 ? r : passwd_resolve(&q, a, ret, e);
}
