/* payloads.c - reads the files for new hosts; see payloads.h. */
#include "net/cli/machine/payloads.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "exec/archive/package.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"

static int
add(const struct cli *cli, const char *path, const char *name,
    struct payloads *all, struct err *e)
{
	static const char *const suffixes[] = { [PACKAGE_PROGRAM] = "bin",
						[PACKAGE_DEB] = "deb",
						[PACKAGE_TAR] = "tar.gz" };
	owned(package_fini) struct package package = { 0 };
	struct payload *to = &all->v[all->count];
	int r = package_read(path, &package, e);

	if (r < 0)
		return r;
	*to = (struct payload){ .name = name,
				.arch = package.machine,
				.suffix = suffixes[package.kind],
				.needs_apt = package.kind == PACKAGE_DEB,
				.content = package.file };
	package.file = (struct buf){ 0 };
	cli->hooks->digest_of(to->content.p, to->content.len, to->digest);
	all->count++;
	return 0;
}

/* "make ARCH=..." and the client image put the binaries for other architectures
 * next to this one. */
static int
add_siblings(struct cli *cli, struct payloads *all, struct err *e)
{
	static const char *const names[PAYLOADS_SIBLINGS] = { "swarm-amd64",
							      "swarm-arm64" };
	char self[PATH_MAX];
	int r = 0;

	if (realpath(SPAWN_SELF, self) == NULL)
		return 0;
	*strrchr(self, '/') = '\0';
	for (size_t i = 0; r == 0 && i < ARRAY_LEN(names); i++) {
		const char *path =
			arena_printf(&cli->arena, "%s/%s", self, names[i]);

		if (fs_exists(path))
			r = add(cli, path, names[i], all, e);
	}
	return r;
}

int
payloads_read(struct cli *cli, const struct parsed *p, struct payloads *all,
	      struct err *e)
{
	const struct strings *paths = flag_list(p, "package");
	int r = 0;

	if (paths->count > PAYLOADS_MAX)
		return err_set(e, -E2BIG,
			       "--package can be given %d times at most",
			       PAYLOADS_MAX);
	for (uint32_t i = 0; r == 0 && i < paths->count; i++)
		r = add(cli, paths->v[i], basename(paths->v[i]), all, e);
	if (r == 0)
		r = add(cli, SPAWN_SELF, "swarm", all, e);
	return r < 0 ? r : add_siblings(cli, all, e);
}

void
payloads_fini(struct payloads *all)
{
	for (size_t i = 0; i < all->count; i++)
		buf_fini(&all->v[i].content);
}
