/* modprobe.c - finds the file of modprobe.d(5) that blocks a kernel module. */
#include <dirent.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "exec/os/fs.h"
#include "net/doctor/doctor_impl.h"

#define FILE_MAX 262144
#define BLANKS " \t\r"

/* A file hides those of the same name in later directories. */
static const char *const dirs[] = { "/etc", "/run", "/usr/local/lib",
				    "/usr/lib", "/lib" };

/* The kernel requests these modules by an alias, to which a blacklist applies.
 * An install command may load the module after some preparation. */
static bool
line_blocks(char *line, const char *module)
{
	char *rest = NULL;
	const char *verb = strtok_r(line, BLANKS, &rest);
	char *name = verb != NULL ? strtok_r(NULL, BLANKS, &rest) : NULL;

	if (name == NULL)
		return false;
	for (char *p = name; (p = strchr(p, '-')) != NULL;)
		*p = '_';
	if (!str_eq(name, module))
		return false;
	return str_eq(verb, "blacklist") ||
	       (str_eq(verb, "install") && strstr(rest, "modprobe") == NULL &&
		strstr(rest, "insmod") == NULL);
}

static bool
file_blocks(const char *path, const char *module, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err ignored;
	char *rest;

	if (fs_read(path, FILE_MAX, &text, &ignored) < 0)
		return false;
	rest = arena_strdup(a, buf_cstr(&text));
	for (char *line; (line = strsep(&rest, "\n")) != NULL;)
		if (line_blocks(line, module))
			return true;
	return false;
}

static const char *
search(const char *dir, const char *module, struct strings *seen,
       struct arena *a)
{
	DIR *d = opendir(dir);
	const char *found = NULL;
	const struct dirent *x;

	while (d != NULL && found == NULL && (x = readdir(d)) != NULL) {
		const char *path = arena_printf(a, "%s/%s", dir, x->d_name);

		if (!str_ends(path, ".conf") || strings_has(seen, x->d_name))
			continue;
		strings_add(seen, a, x->d_name);
		if (file_blocks(path, module, a))
			found = path;
	}
	if (d != NULL)
		closedir(d);
	return found;
}

const char *
doctor_module_blocker(const char *root, const char *module, struct arena *a)
{
	struct strings seen = { 0 };
	const char *found = NULL;

	for (size_t i = 0; found == NULL && i < ARRAY_LEN(dirs); i++)
		found = search(
			arena_printf(a, "%s%s/modprobe.d", root, dirs[i]),
			module, &seen, a);
	return found;
}
