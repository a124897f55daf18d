/*
 * tar_split_format.h - the file format of records, shared by
 * tar_split_writer.c, which writes them, and tar_split.c, which reads them.
 *
 *   8 bytes    TAR_SPLIT_MAGIC
 *   u64        size of the tar stream
 *   u64        offset of the list of replaced files in this file
 *   deflated   steps, each a tag and its operands
 *   the list   of files and directories that a later entry of the same layer
 *              replaced: u64 position in the stream at which it was replaced,
 *              u32 length of the path, path. Number N of the list is now
 *              streams/HEX.kept/N.
 *
 * Numbers in steps have 7 bits in each byte, the lowest first; bit 7 is set in
 * all bytes but the last. Other numbers are little-endian.
 */
#ifndef EXEC_ARCHIVE_TAR_SPLIT_FORMAT_H
#define EXEC_ARCHIVE_TAR_SPLIT_FORMAT_H

#define TAR_SPLIT_MAGIC "swlayer1"
#define TAR_SPLIT_HEAD_LEN 24
#define TAR_SPLIT_REPLACED_HEAD_LEN 12
#define TAR_SPLIT_REPLACED_MAX (UINT32_C(16) << 20) /* bytes of the list */

enum tar_split_step {
	TAR_SPLIT_BYTES = 1, /* length, bytes */
	/* Length of the path (0: the file of the last step), path, offset in
	 * the file, length. The path contains no links. */
	TAR_SPLIT_FILE,
};

#endif
