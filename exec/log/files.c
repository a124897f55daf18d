/* files.c - see files.h. */
#include "exec/log/files.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/model/stack/log_excerpt.h"
#include "core/model/log_limits.h"
#include "exec/log/reader.h"

void
log_files_path(const char *root, const char *task_id, char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/containers/%s/%s-json.log", root, task_id,
		 task_id);
}

/* Returns false if there is no rotated file with this number. */
static bool
find_rotated(const char *path, uint32_t number, char ret[PATH_MAX + 16],
	     struct stat *ret_st)
{
	snprintf(ret, PATH_MAX + 16, "%s.%u", path, number);
	if (lstat(ret, ret_st) == 0)
		return true;
	snprintf(ret, PATH_MAX + 16, "%s.%u.gz", path, number);
	return lstat(ret, ret_st) == 0;
}

uint64_t
log_files_size(const char *root, const char *task_id)
{
	char path[PATH_MAX], name[PATH_MAX + 16];
	struct stat st;
	uint64_t sum;

	log_files_path(root, task_id, path);
	sum = lstat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
	for (uint32_t i = 1;
	     i < LOG_FILES_MAX && find_rotated(path, i, name, &st); i++)
		sum += (uint64_t)st.st_size;
	return sum;
}

uint64_t
log_files_drop_rotated(const char *root, const char *task_id)
{
	char path[PATH_MAX], name[PATH_MAX + 16];
	uint64_t sum = 0;
	struct stat st;

	log_files_path(root, task_id, path);
	for (uint32_t i = 1;
	     i < LOG_FILES_MAX && find_rotated(path, i, name, &st); i++)
		if (unlink(name) == 0)
			sum += (uint64_t)st.st_size;
	return sum;
}

/* Cuts a long line between two characters. A NUL would end the string. */
static const char *
as_text(const struct log_line *line, struct arena *a)
{
	size_t len = min_u64(line->len, LOG_LAST_LINE_MAX);
	char *text;

	while (len > 0 && len < line->len && (line->log[len] & 0xc0) == 0x80)
		len--;
	while (len > 0 &&
	       (line->log[len - 1] == '\n' || line->log[len - 1] == '\r'))
		len--;
	text = arena_alloc(a, len + 1);
	for (size_t i = 0; i < len; i++)
		text[i] = line->log[i] != '\0' ? line->log[i] : ' ';
	return text;
}

struct strings
log_files_last_lines(const char *root, const char *task_id, struct arena *a)
{
	struct strings lines = { 0 };
	struct log_reader *r;
	struct log_line line;
	char path[PATH_MAX];
	struct err e;

	log_files_path(root, task_id, path);
	if (log_reader_open(path, LOG_EXCERPT_LINES_MAX, &r, &e) < 0)
		return lines; /* its driver keeps no log here */
	lines.v = arena_array(a, LOG_EXCERPT_LINES_MAX, sizeof(*lines.v));
	while (lines.count < LOG_EXCERPT_LINES_MAX && log_reader_next(r, &line))
		lines.v[lines.count++] = as_text(&line, a);
	log_reader_close(r);
	return log_excerpt(&lines);
}
