/*
 * text_file.h - reads small files: any bytes, or text in the encodings that
 * core/base/text.h knows.
 */
#ifndef NET_CLI_TEXT_FILE_H
#define NET_CLI_TEXT_FILE_H

#include "core/base/arena.h"
#include "core/base/err.h"

/*
 * Returns the file as UTF-8 with lines separated by "\n", in a. Opens path if
 * fd is -1; otherwise path is only used in messages. Returns -errno if the file
 * cannot be read, is longer than max bytes, or is no text; e names the file,
 * the line and the reason.
 */
int text_file_read(const char *path, int fd, size_t max, struct arena *a,
		   char **ret, struct err *e);

/* Returns the file's bytes, for text_file_forget(). fd, max and errors are as
 * above. */
int text_file_bytes(const char *path, int fd, size_t max, char **ret,
		    size_t *ret_len, struct err *e);
/* Wipes and frees what text_file_bytes() returned for max; NULL is fine. */
void text_file_forget(char *bytes, size_t max);

struct flag;
bool flag_takes_file(const struct flag *f);

#endif
