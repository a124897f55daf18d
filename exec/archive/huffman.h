/* huffman.h - tables that decode the Huffman codes of deflate streams. */
#ifndef EXEC_ARCHIVE_HUFFMAN_H
#define EXEC_ARCHIVE_HUFFMAN_H

#include "core/base/base.h"

#define HUFFMAN_LITERALS 288 /* literals, lengths, and the end of a block */
#define HUFFMAN_DISTANCES 32
#define HUFFMAN_LENGTHS 19 /* codes of the codes' own lengths */
#define HUFFMAN_CODE_MAX 15

/*
 * The next bits of a stream select an entry. Codes that are longer than the
 * table's bits continue in a subtable. An entry is one of
 *
 *   a literal   ENTRY_LITERAL | byte << 16 | code length << 8 | code length
 *   a number    base << 16 | code length << 8 | code length + extra bits
 *   a subtable  ENTRY_SPECIAL | ENTRY_SUBTABLE | index << 16 | its bits
 *   the end     ENTRY_SPECIAL | ENTRY_END | code length
 *   no code     ENTRY_SPECIAL
 */
#define ENTRY_LITERAL UINT32_C(0x80000000)
#define ENTRY_SPECIAL UINT32_C(0x8000)
#define ENTRY_SUBTABLE UINT32_C(0x4000)
#define ENTRY_END UINT32_C(0x2000)

/* A subtable has at least two codes, and as many bits as the longest code
 * needs. */
#define HUFFMAN_LITERAL_BITS 11
#define HUFFMAN_DISTANCE_BITS 9
#define HUFFMAN_SIZE(bits, symbols)                                            \
	((1 << (bits)) + ((symbols) / 2 << (HUFFMAN_CODE_MAX - (bits))))

enum huffman_kind {
	HUFFMAN_OF_LENGTHS, /* numbers from 0 to 18 */
	HUFFMAN_OF_LITERALS,
	HUFFMAN_OF_DISTANCES,
};

/*
 * Fills a table of 1 << bits entries, and its subtables. lengths has the length
 * of each symbol's code, or 0 if it has none. Returns false if there are no
 * such codes. As in zlib, one code of one bit may be the only code, and there
 * may be no distances at all.
 */
bool huffman_build(enum huffman_kind kind, const uint8_t *lengths, int count,
		   int bits, uint32_t *ret);

#endif
