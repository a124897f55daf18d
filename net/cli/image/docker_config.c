/* docker_config.c - see docker_config.h. */
#include "net/cli/image/docker_config.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"

static int
find_path(struct arena *a, const char **ret, struct err *e)
{
	const char *dir = getenv("DOCKER_CONFIG"), *home = getenv("HOME");

	if (str_empty(dir) && str_empty(home))
		return err_set(e, -ENOENT,
			       "neither DOCKER_CONFIG nor HOME is set");
	*ret = str_empty(dir) ? arena_printf(a, "%s/.docker/config.json", home)
			      : arena_printf(a, "%s/config.json", dir);
	return 0;
}

int
docker_config_read(struct arena *a, const char **ret_path, json_t **ret,
		   struct err *e)
{
	int r = find_path(a, ret_path, e);
	json_error_t where;
	json_t *config;

	if (r < 0)
		return r;
	if (access(*ret_path, F_OK) < 0 && errno == ENOENT) {
		*ret = json_object();
		return 0;
	}
	config = json_load_file(*ret_path, 0, &where);
	if (json_is_object(config)) {
		*ret = config;
		return 0;
	}
	json_decref(config);
	return err_set(e, -EINVAL, "cannot read %s: %s", *ret_path,
		       config == NULL ? where.text : "it is not an object");
}

/* Docker creates the directory with this mode, too. */
static void
make_directory(const char *path)
{
	char dir[PATH_MAX];
	const char *slash = strrchr(path, '/');

	if (slash == NULL || (size_t)(slash - path) >= sizeof(dir))
		return;
	memcpy(dir, path, (size_t)(slash - path));
	dir[slash - path] = '\0';
	(void)mkdir(dir, 0700); /* if it fails, so does creating the file */
}

static int
write_file(int fd, const json_t *config)
{
	FILE *f = fdopen(fd, "w");
	bool ok;

	if (f == NULL) {
		(void)close(fd);
		return -errno;
	}
	ok = json_dumpf(config, f, JSON_INDENT(8)) == 0 &&
	     fputc('\n', f) != EOF && fflush(f) == 0 && fsync(fd) == 0;
	return fclose(f) == 0 && ok ? 0 : -EIO;
}

int
docker_config_write(const char *path, const json_t *config, struct err *e)
{
	char real[PATH_MAX], draft[PATH_MAX + 8];
	int fd, r;

	make_directory(path);
	/* A link to the file stays a link. */
	if (realpath(path, real) == NULL)
		snprintf(real, sizeof(real), "%s", path);
	snprintf(draft, sizeof(draft), "%s.XXXXXX", real);
	fd = mkstemp(draft); /* with mode 0600 */
	if (fd < 0)
		return err_set(e, -errno, "cannot create %s: %s", draft,
			       strerror(errno));
	r = write_file(fd, config);
	if (r == 0 && rename(draft, real) < 0)
		r = -errno;
	if (r < 0)
		(void)unlink(draft);
	return r < 0 ? err_set(e, r, "cannot write %s: %s", real, strerror(-r))
		     : 0;
}
