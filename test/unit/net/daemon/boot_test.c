/* boot_test.c - which installed kernels call for a reboot. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/daemon/upkeep/job.h"
#include "test/t.h"

T(only_a_kernel_that_was_installed_since_the_boot_counts)
{
	static const struct {
		const char *file, *running;
		int booted_s; /* relative to the installation */
		bool want;
	} rows[] = {
		{ "vmlinuz-6.1.0-10-amd64", "6.1.0-9-amd64", -60, true },
		{ "vmlinuz-6.1.0-9-amd64", "6.1.0-9-amd64", -60, true },
		{ "Image-6.4.0-150600.23.7", "6.4.0-150600.21", -60, true },
		{ "vmlinuz-6.1.0-10-amd64", "6.1.0-9-amd64", 60, false },
		{ "vmlinuz-6.1.0-9-amd64", "6.1.0-10-amd64", -60, false },
		{ "vmlinuz-0-rescue-9f", "5.14.0-503.el9.x86_64", -60, false },
		{ "initrd.img-6.1.0-10-amd64", "6.1.0-9-amd64", -60, false },
	};
	char dir[] = "/tmp/swarm-boot.XXXXXX", path[128];
	struct err e;

	OK(mkdtemp(dir) != NULL);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].file);
		snprintf(path, sizeof(path), "%s/%s", dir, rows[i].file);
		EQ(fs_write(path, "", 0, 0600, &e), 0);
		EQ(boot_has_new_kernel(dir, rows[i].running,
				       clock_wall_ns() +
					       rows[i].booted_s * NS_PER_S),
		   rows[i].want);
		EQ(unlink(path), 0);
	}
	EQ(rmdir(dir), 0);
	OK(!boot_has_new_kernel(dir, "6.1.0", 0));
}
