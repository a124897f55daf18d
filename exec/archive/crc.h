/* crc.h - the CRC-32 of gzip (RFC 1952, section 8). */
#ifndef EXEC_ARCHIVE_CRC_H
#define EXEC_ARCHIVE_CRC_H

#include "core/base/base.h"

/* As zlib's crc32(), but faster where the processor can multiply polynomials.
 * crc is the checksum of the preceding data, or 0. */
uint32_t crc_add(uint32_t crc, const void *p, size_t len);

#endif
