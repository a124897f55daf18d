/*
 * backup_file.h - the file of a backup. Later releases must be able to read it.
 *
 *   "swarm backup 1\n"
 *   the file's length in 8 bytes, big-endian
 *   the content, sealed with the recovery key (seal.h)
 *   the SHA-256 of all before it
 *
 * The length and the digest distinguish a truncated or damaged file from a
 * wrong key.
 */
#ifndef NET_TLS_BACKUP_FILE_H
#define NET_TLS_BACKUP_FILE_H

#include "core/codec/type.h"
#include "net/tls/seal.h"

#define BACKUP_FILE_OVERHEAD (15 + 8 + SEAL_OVERHEAD + 32)

/* Returns the file, in a. */
struct bytes backup_file_seal(const uint8_t key[SEAL_KEY_LEN],
			      struct bytes content, struct arena *a);
/* Replaces the file by its content. Fails with -EACCES for a wrong key, else
 * with -EINVAL. */
int backup_file_open(const uint8_t key[SEAL_KEY_LEN], struct buf *file,
		     struct err *e);

#endif
