/*
 * tar_split_files.h - the files of records (tar_split.h) in ROOT/images, which
 * is dir: streams/HEX, and if entries of the layer replaced others,
 * streams/HEX.kept with the replaced files.
 */
#ifndef EXEC_ARCHIVE_TAR_SPLIT_FILES_H
#define EXEC_ARCHIVE_TAR_SPLIT_FILES_H

#include "core/base/base.h"
#include "core/base/err.h"

bool tar_split_files_exist(int dir, const char *hex);
/* Returns the size of a layer's tar stream, or 0 if it has no record. */
uint64_t tar_split_files_size(int dir, const char *hex);
/* Moves the record that a tar_split_writer wrote from the directory from. */
int tar_split_files_commit(int dir, int from, const char *hex, struct err *e);
/* Removes the record of a deleted layer. Large parts are moved to tmp/, where
 * images_sweep() deletes them. */
void tar_split_files_remove(int dir, const char *hex);

#endif
