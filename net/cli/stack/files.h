/*
 * files.h - the files of a project: those of this computer, or with --archive
 * those of a tar. The archive appears as the folder FILES_FOLDER, and no other
 * files are visible.
 *
 * Each function takes the archive, or NULL for this computer, and returns 0 or
 * -errno.
 */
#ifndef NET_CLI_STACK_FILES_H
#define NET_CLI_STACK_FILES_H

#include <sys/stat.h>

#include "exec/archive/tar_tree.h"
#include "net/cli/command.h"

#define FILES_FOLDER "/archive"

struct files_archive {
	struct tar_tree *tree; /* free it with tar_tree_free() */
	const char *commit;    /* that "git archive" names; or NULL */
};
const char *files_scratch_folder(void);
/* Returns a file there without a name, so that an interrupt leaves nothing. */
int files_open_scratch(struct arena *a, struct err *e);
/* Makes room there for an archive's large files. A process that gives up its
 * access to files calls this first. */
void files_prepare_archive(void);

/* Reads a tar from path, or from standard input if that is "-". */
int files_read_archive(struct cli *cli, const char *path,
		       struct files_archive *ret, struct err *e);
/* If all is in one folder, as after "tar c shop", that becomes the top. */
void files_unwrap(struct tar_tree *t);
/* Returns the content of a file of the archive, or NULL if there was no room.
 */
const char *files_data(const struct tar_tree *t, const char *path);

/* The files of an archive belong to the caller, and therefore are not setuid.
 */
int files_stat(const struct tar_tree *t, const char *path,
	       enum tar_last_link last, struct stat *ret);
/* Lists the names in a folder, sorted, omitting macOS metadata files, which
 * differ between checkouts. */
int files_list(const struct tar_tree *t, const char *path, struct arena *a,
	       struct strings *ret);
/* Reads a file, or with TAR_NO_FOLLOW the target of a link. */
int files_read(const struct tar_tree *t, const char *path,
	       enum tar_last_link last, size_t max, struct buf *ret);

#endif
