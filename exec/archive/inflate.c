/*
 * inflate.c - decompresses deflate streams; see inflate.h. The design follows
 * libdeflate's: a buffer of 64 bits is filled without branches, and one table
 * look-up decodes a symbol with its extra bits. Data is decoded into a window,
 * in which the stream refers to what came before.
 */
#include "exec/archive/inflate.h"

#include <endian.h>
#include <string.h>

#include "core/base/mem.h"
#include "exec/archive/huffman.h"

#define HISTORY 32768
#define MATCH_MAX 258
#define WINDOW (HISTORY + 131072)
/* A turn of decode() begins before the end, and copies write up to 15 bytes
 * more than they should. */
#define WINDOW_SLACK (MATCH_MAX + 64)
/* The most bytes that one turn of decode() reads. */
#define TURN_BYTES 32

enum state {
	AT_BLOCK,
	IN_STORED,
	IN_CODES,
	AT_END,
};

struct inflate {
	enum state state;
	bool last_block;
	uint64_t bits; /* the next ones of the stream, lowest first */
	unsigned bit_count;
	size_t stored; /* bytes left of a stored block */
	/* window[begin..at) is the output; [given..at) was not returned yet. */
	size_t begin, given, at;
	uint32_t literals[HUFFMAN_SIZE(HUFFMAN_LITERAL_BITS, HUFFMAN_LITERALS)];
	uint32_t distances[HUFFMAN_SIZE(HUFFMAN_DISTANCE_BITS,
					HUFFMAN_DISTANCES)];
	uint8_t window[WINDOW + WINDOW_SLACK];
};

struct inflate *
inflate_new(void)
{
	return mem_new(sizeof(struct inflate));
}

void
inflate_free(struct inflate *f)
{
	mem_free(f);
}

void
inflate_reset(struct inflate *f)
{
	f->state = AT_BLOCK;
	f->last_block = false;
	f->bits = 0;
	f->bit_count = 0;
	f->begin = f->given = f->at;
}

/* ---- bits ------------------------------------------------------------ */

static inline uint64_t
load(const uint8_t *p)
{
	uint64_t v;

	memcpy(&v, p, sizeof(v));
	return le64toh(v);
}

/* Afterwards there are at least 56 bits. Those above bit_count are right, too,
 * and are read again. */
#define REFILL(bits, count, p)                                                 \
	do {                                                                   \
		(bits) |= load(p) << (count);                                  \
		(p) += (63 - (count)) >> 3;                                    \
		(count) |= 56;                                                 \
	} while (0)

static uint32_t
take_bits(struct inflate *f, unsigned n)
{
	uint32_t v = (uint32_t)(f->bits & ((UINT64_C(1) << n) - 1));

	f->bits >>= n;
	f->bit_count -= n;
	return v;
}

/* Gives whole bytes back to the input. Returns false if it had fewer than were
 * used. */
static bool
return_bytes(struct inflate *f, struct inflate_input *in)
{
	in->p -= f->bit_count >> 3;
	f->bit_count &= 7;
	f->bits &= (1U << f->bit_count) - 1;
	return in->p <= in->end;
}

/* ---- the codes of a block -------------------------------------------- */

static void
use_fixed_codes(struct inflate *f)
{
	uint8_t lengths[HUFFMAN_LITERALS];

	memset(lengths, 8, sizeof(lengths));
	memset(lengths + 144, 9, 256 - 144);
	memset(lengths + 256, 7, 280 - 256);
	(void)huffman_build(HUFFMAN_OF_LITERALS, lengths, HUFFMAN_LITERALS,
			    HUFFMAN_LITERAL_BITS, f->literals);
	memset(lengths, 5, HUFFMAN_DISTANCES);
	(void)huffman_build(HUFFMAN_OF_DISTANCES, lengths, HUFFMAN_DISTANCES,
			    HUFFMAN_DISTANCE_BITS, f->distances);
}

/* Reads count lengths, which are coded by table. */
static bool
read_lengths(struct inflate *f, struct inflate_input *in, const uint32_t *table,
	     uint8_t *ret, unsigned count)
{
	static const struct {
		uint8_t bits, base;
	} repeats[] = { { 2, 3 }, { 3, 3 }, { 7, 11 } };

	for (unsigned i = 0; i < count;) {
		unsigned symbol, n;
		uint32_t entry;

		if (in->p > in->end + 8)
			return false;
		REFILL(f->bits, f->bit_count, in->p);
		entry = table[f->bits & 127];
		if (entry & ENTRY_SPECIAL)
			return false;
		(void)take_bits(f, entry & 255);
		symbol = entry >> 16;
		if (symbol < 16) {
			ret[i++] = (uint8_t)symbol;
			continue;
		}
		n = repeats[symbol - 16].base +
		    take_bits(f, repeats[symbol - 16].bits);
		if (n > count - i || (symbol == 16 && i == 0))
			return false;
		memset(ret + i, symbol == 16 ? ret[i - 1] : 0, n);
		i += n;
	}
	return true;
}

static const char *
read_codes(struct inflate *f, struct inflate_input *in)
{
	static const uint8_t order[HUFFMAN_LENGTHS] = {
		16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15
	};
	uint8_t lengths[HUFFMAN_LITERALS + HUFFMAN_DISTANCES] = { 0 };
	uint32_t table[128];
	unsigned literals = 257 + take_bits(f, 5);
	unsigned distances = 1 + take_bits(f, 5), count = 4 + take_bits(f, 4);

	if (literals > 286 || distances > 30)
		return "too many length or distance symbols";
	for (unsigned i = 0; i < count; i++) {
		REFILL(f->bits, f->bit_count, in->p);
		lengths[order[i]] = (uint8_t)take_bits(f, 3);
	}
	if (!huffman_build(HUFFMAN_OF_LENGTHS, lengths, HUFFMAN_LENGTHS, 7,
			   table))
		return "invalid code lengths set";
	if (!read_lengths(f, in, table, lengths, literals + distances))
		return "invalid bit length repeat";
	if (lengths[256] == 0)
		return "invalid code -- missing end-of-block";
	if (!huffman_build(HUFFMAN_OF_LITERALS, lengths, (int)literals,
			   HUFFMAN_LITERAL_BITS, f->literals))
		return "invalid literal/lengths set";
	if (!huffman_build(HUFFMAN_OF_DISTANCES, lengths + literals,
			   (int)distances, HUFFMAN_DISTANCE_BITS, f->distances))
		return "invalid distances set";
	return NULL;
}

static const char *
begin_stored(struct inflate *f)
{
	uint32_t sizes;

	(void)take_bits(f, f->bit_count & 7);
	sizes = take_bits(f, 32);
	f->stored = sizes & 0xffff;
	f->state = IN_STORED;
	return f->stored == ~sizes >> 16 ? NULL
					 : "invalid stored block lengths";
}

static const char *
begin_block(struct inflate *f, struct inflate_input *in)
{
	const char *why = NULL;

	REFILL(f->bits, f->bit_count, in->p);
	f->last_block = take_bits(f, 1);
	f->state = IN_CODES;
	switch (take_bits(f, 2)) {
	case 0:
		why = begin_stored(f);
		break;
	case 1:
		use_fixed_codes(f);
		break;
	case 2:
		why = read_codes(f, in);
		break;
	default:
		why = "invalid block type";
	}
	if (!return_bytes(f, in))
		return "it is truncated";
	return why;
}

/* ---- data ------------------------------------------------------------ */

static void
copy_stored(struct inflate *f, struct inflate_input *in)
{
	size_t n = min_u64(f->stored,
			   min_u64((size_t)(in->end - in->p), WINDOW - f->at));

	memcpy(f->window + f->at, in->p, n);
	in->p += n;
	f->at += n;
	f->stored -= n;
	if (f->stored == 0)
		f->state = f->last_block ? AT_END : AT_BLOCK;
}

/*
 * Copies len bytes from distance bytes before. The two may overlap: then the
 * bytes repeat. Most matches are short, so up to 31 bytes more are written than
 * needed, without a branch.
 */
static inline void
copy_match(uint8_t *to, size_t distance, size_t len)
{
	const uint8_t *from = to - distance, *end = to + len;

	if (distance >= 16) {
		do {
			memcpy(to, from, 16);
			memcpy(to + 16, from + 16, 16);
			to += 32;
			from += 32;
		} while (to < end);
	} else if (distance >= 8) {
		do {
			memcpy(to, from, 8);
			memcpy(to + 8, from + 8, 8);
			to += 16;
			from += 16;
		} while (to < end);
	} else if (distance == 1) {
		memset(to, *from, len);
	} else {
		do
			*to++ = *from++;
		while (to < end);
	}
}

#define MASK(bits) ((UINT64_C(1) << (bits)) - 1)
#define DROP(bits, count, entry)                                               \
	do {                                                                   \
		(bits) >>= (uint8_t)(entry);                                   \
		(count) -= (uint8_t)(entry);                                   \
	} while (0)

static inline uint32_t
sub_entry(const uint32_t *table, int table_bits, uint32_t entry, uint64_t bits)
{
	return table[(entry >> 16) + (bits >> table_bits & MASK(entry & 255))];
}

/* Returns the base of entry plus the extra bits behind its code. */
static inline size_t
number(uint32_t entry, uint64_t bits)
{
	return (entry >> 16) +
	       ((bits & MASK(entry & 255)) >> (entry >> 8 & 15));
}

static inline uint32_t
literal_entry(const struct inflate *f, uint64_t bits)
{
	return f->literals[bits & MASK(HUFFMAN_LITERAL_BITS)];
}

#define PUT_LITERAL(f, to, bits, count, entry)                                 \
	do {                                                                   \
		DROP(bits, count, entry);                                      \
		*(to)++ = (uint8_t)((entry) >> 16);                            \
		(entry) = literal_entry(f, bits);                              \
	} while (0)

static const char *
end_block(struct inflate *f, uint32_t entry)
{
	if ((entry & ENTRY_END) == 0)
		return "invalid literal/length code";
	f->state = f->last_block ? AT_END : AT_BLOCK;
	return NULL;
}

/*
 * Decodes symbols until the block ends, the window is full, or the input is
 * behind limit. Needs TURN_BYTES readable bytes there.
 *
 * Three literals or one match take at most 48 of the 64 bits. So the next entry
 * is looked up before the refill, and while the processor still copies.
 */
__attribute__((always_inline)) static inline const char *
decode(struct inflate *f, struct inflate_input *in, const uint8_t *limit)
{
	uint8_t *to = f->window + f->at, *full = f->window + WINDOW;
	const uint8_t *begin = f->window + f->begin, *p = in->p;
	uint64_t bits = f->bits;
	unsigned count = f->bit_count;
	uint32_t entry = literal_entry(f, bits | load(p) << count);
	const char *why = NULL;

	while (p <= limit && to < full) {
		size_t len, distance;

		REFILL(bits, count, p);
		if (entry & ENTRY_LITERAL) {
			PUT_LITERAL(f, to, bits, count, entry);
			if (entry & ENTRY_LITERAL) {
				PUT_LITERAL(f, to, bits, count, entry);
				if (entry & ENTRY_LITERAL) {
					PUT_LITERAL(f, to, bits, count, entry);
					continue;
				}
			}
			REFILL(bits, count, p);
		}
		if (__builtin_expect(entry & ENTRY_SPECIAL, 0)) {
			if (entry & ENTRY_SUBTABLE)
				entry = sub_entry(f->literals,
						  HUFFMAN_LITERAL_BITS, entry,
						  bits);
			if (entry & ENTRY_LITERAL)
				continue;
			if (entry & ENTRY_SPECIAL) {
				DROP(bits, count, entry);
				why = end_block(f, entry);
				break;
			}
		}
		len = number(entry, bits);
		DROP(bits, count, entry);
		entry = f->distances[bits & MASK(HUFFMAN_DISTANCE_BITS)];
		if (__builtin_expect(entry & ENTRY_SUBTABLE, 0))
			entry = sub_entry(f->distances, HUFFMAN_DISTANCE_BITS,
					  entry, bits);
		distance = number(entry, bits);
		DROP(bits, count, entry);
		/* An invalid code has the distance 0. */
		if (distance - 1 >= (size_t)(to - begin)) {
			why = distance == 0 ? "invalid distance code"
					    : "invalid distance too far back";
			break;
		}
		entry = literal_entry(f, bits);
		copy_match(to, distance, len);
		to += len;
	}
	in->p = p;
	f->bits = bits;
	f->bit_count = count;
	f->at = (size_t)(to - f->window);
	return return_bytes(f, in) ? why : "it is truncated";
}

#if defined(__x86_64__)
/* The same code, with faster instructions for its shifts and masks. */
__attribute__((target("bmi2"))) static const char *
decode_bmi2(struct inflate *f, struct inflate_input *in, const uint8_t *limit)
{
	return decode(f, in, limit);
}

static const char *
decode_best(struct inflate *f, struct inflate_input *in, const uint8_t *limit)
{
	return __builtin_cpu_supports("bmi2") ? decode_bmi2(f, in, limit)
					      : decode(f, in, limit);
}
#else
#define decode_best decode
#endif

/* ---- the interface --------------------------------------------------- */

/* Keeps the history, and makes room for more. */
static void
slide(struct inflate *f)
{
	size_t drop = f->at > HISTORY ? f->at - HISTORY : 0;

	memmove(f->window, f->window + drop, f->at - drop);
	f->begin = f->begin > drop ? f->begin - drop : 0;
	f->at -= drop;
	f->given = f->at;
}

/* Decodes as much as the input and the window allow. */
static const char *
fill(struct inflate *f, struct inflate_input *in)
{
	/* At the end of the input, zeros are read behind it, and noticed. */
	const uint8_t *limit = in->last ? in->end + 8 : in->end - TURN_BYTES;
	const char *why = NULL;

	while (why == NULL && f->state != AT_END && f->at < WINDOW) {
		size_t left = (size_t)(in->end - in->p);

		if (f->state == IN_STORED && left == 0 && f->stored > 0)
			return in->last ? "it is truncated" : NULL;
		if (f->state != IN_STORED && left < INFLATE_NEEDS && !in->last)
			return NULL;
		if (f->state == AT_BLOCK)
			why = begin_block(f, in);
		else if (f->state == IN_STORED)
			copy_stored(f, in);
		else
			why = decode_best(f, in, limit);
	}
	return why;
}

const char *
inflate_read(struct inflate *f, struct inflate_input *in, void *ret, size_t cap,
	     size_t *ret_len, bool *ended)
{
	const char *why = NULL;
	size_t n;

	if (f->given == f->at && f->state != AT_END) {
		if (f->at >= WINDOW)
			slide(f);
		why = fill(f, in);
	}
	n = min_u64(cap, f->at - f->given);
	memcpy(ret, f->window + f->given, n);
	f->given += n;
	*ret_len = n;
	*ended = n == 0 && f->state == AT_END;
	return why;
}
