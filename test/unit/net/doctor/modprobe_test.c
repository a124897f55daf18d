/* modprobe_test.c - which lines of modprobe.d block a kernel module. */
#include <stdlib.h>
#include <string.h>

#include "exec/os/fs.h"
#include "net/doctor/doctor_impl.h"
#include "test/t.h"

static void
put(const char *root, const char *dir, const char *text, struct arena *a)
{
	const char *path = arena_printf(a, "%s%s/modprobe.d", root, dir);
	struct err e;

	EQ(fs_mkdirs(path, 0700, &e), 0);
	EQ(fs_write(arena_printf(a, "%s/x.conf", path), text, strlen(text),
		    0600, &e),
	   0);
}

T(the_file_that_blocks_a_module_is_found)
{
	static const struct {
		const char *text;
		bool blocks;
	} rows[] = {
		{ "", false },
		{ "install\n\nblacklist", false },
		{ "# install xfrm_user /bin/false\n", false },
		{ "install xfrm_user2 /bin/false\n", false },
		{ "options xfrm_user x=1\n", false },
		{ "install xfrm_user x && modprobe -i xfrm_user\n", false },
		{ "blacklist\txfrm-user\r\n", true },
		{ "install rxrpc /bin/false\n install xfrm_user /bin/true",
		  true },
	};
	owned(arena_fini) struct arena a = { 0 };
	char root[] = "/tmp/swarm-modprobe.XXXXXX";

	OK(mkdtemp(root) != NULL);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].text);
		put(root, "/usr/lib", rows[i].text, &a);
		EQ(doctor_module_blocker(root, "xfrm_user", &a) != NULL,
		   rows[i].blocks);
	}
	EQ_STR(doctor_module_blocker(root, "xfrm_user", &a),
	       arena_printf(&a, "%s/usr/lib/modprobe.d/x.conf", root));
	put(root, "/etc", "", &a); /* it hides the other file */
	OK(doctor_module_blocker(root, "xfrm_user", &a) == NULL);
	EQ(system(arena_printf(&a, "rm -r %s", root)), 0);
}
