/* mounts.c - see mounts.h. */
#include "exec/os/mounts.h"

#include <string.h>
#include <sys/sysmacros.h>

#include "exec/os/fs.h"

#define MOUNTS_BYTES_MAX (64U << 20)

const char *
mounts_read(struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err ignored;

	(void)fs_read("/proc/self/mountinfo", MOUNTS_BYTES_MAX, &text,
		      &ignored);
	return arena_strdup(a, buf_cstr(&text));
}

/* A line is "36 35 98:0 /root /point options - type source options". Paths have
 * no spaces there. */
const char *
mounts_type(const char *mounts, dev_t device, struct arena *a)
{
	const char *line =
		strstr(mounts, arena_printf(a, " %u:%u /", major(device),
					    minor(device)));
	const char *type = line != NULL ? strstr(line, " - ") : NULL;

	return type != NULL ? arena_strndup(a, type + 3, strcspn(type + 3, " "))
			    : NULL;
}
