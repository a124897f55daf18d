/* sha256.c - hashes with SHA-256; see sha256.h. */
#include "core/base/sha256.h"

#include <string.h>

#include "core/base/base.h"

#define ROUNDS 64

struct way {
	/* NULL: not on this architecture */
	void (*put)(uint32_t state[8], const uint8_t *p, size_t blocks);
	bool (*is_possible)(void); /* NULL: always */
};

_Alignas(16) static const uint32_t k[ROUNDS] = {
	0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1,
	0x923f82a4, 0xab1c5ed5, 0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3,
	0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174, 0xe49b69c1, 0xefbe4786,
	0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
	0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147,
	0x06ca6351, 0x14292967, 0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13,
	0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85, 0xa2bfe8a1, 0xa81a664b,
	0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
	0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a,
	0x5b9cca4f, 0x682e6ff3, 0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208,
	0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
};

/* ---- with vector instructions ---------------------------------------- */

/*
 * The rounds of a block depend on the block before it, but its message schedule
 * does not. So the schedules of LANES blocks are computed in parallel, one in
 * each lane of a vector (Gueron and Krasnov, "Parallelizing message schedules",
 * 2012). The compiler compiles this code to SSE2, AVX2 or NEON.
 */
#define LANES 8
#define ROTATE(x, bits) ((x) >> (bits) | (x) << (32 - (bits)))
/* Each caller gets a copy, with the instructions that the caller may use. */
#define INLINED static inline __attribute__((always_inline))

union lanes {
	uint32_t all __attribute__((vector_size(4 * LANES)));
	uint32_t of[LANES];
};

INLINED void
load(union lanes w[16], const uint8_t *p, size_t blocks)
{
	if (blocks < LANES)
		memset(w, 0, 16 * sizeof(*w));
	for (size_t lane = 0; lane < blocks; lane++)
#pragma GCC unroll 16
		for (int i = 0; i < 16; i++, p += 4)
			w[i].of[lane] = (uint32_t)p[0] << 24 |
					(uint32_t)p[1] << 16 |
					(uint32_t)p[2] << 8 | p[3];
}

/* Completes the schedules, and adds the constants of the rounds. */
INLINED void
expand(union lanes w[ROUNDS])
{
	for (int i = 16; i < ROUNDS; i++) {
		__auto_type a = w[i - 15].all;
		__auto_type b = w[i - 2].all;

		w[i].all = w[i - 16].all + w[i - 7].all +
			   (ROTATE(a, 7) ^ ROTATE(a, 18) ^ a >> 3) +
			   (ROTATE(b, 17) ^ ROTATE(b, 19) ^ b >> 10);
		w[i - 16].all += k[i - 16];
	}
	for (int i = ROUNDS - 16; i < ROUNDS; i++)
		w[i].all += k[i];
}

INLINED void
compress(uint32_t state[8], const union lanes w[ROUNDS], size_t lane)
{
	uint32_t s[8], b_xor_c = state[1] ^ state[2];

#pragma GCC unroll 8
	for (int i = 0; i < 8; i++)
		s[i] = state[i];
		/* Each round renames the words instead of moving them. */
#pragma GCC unroll 64
	for (unsigned i = 0; i < ROUNDS; i++) {
		uint32_t a = s[-i % 8], b = s[(1 - i) % 8], e = s[(4 - i) % 8];
		uint32_t f = s[(5 - i) % 8], g = s[(6 - i) % 8];
		uint32_t t = s[(7 - i) % 8] + w[i].of[lane] +
			     (g ^ (e & (f ^ g))) +
			     (ROTATE(e, 6) ^ ROTATE(e, 11) ^ ROTATE(e, 25));

		s[(3 - i) % 8] += t;
		s[(7 - i) % 8] = t + (b ^ ((a ^ b) & b_xor_c)) +
				 (ROTATE(a, 2) ^ ROTATE(a, 13) ^ ROTATE(a, 22));
		b_xor_c = a ^ b;
	}
#pragma GCC unroll 8
	for (int i = 0; i < 8; i++)
		state[i] += s[i];
}

INLINED void
by_lanes(uint32_t state[8], const uint8_t *p, size_t blocks,
	 __typeof__(compress) *rounds)
{
	for (size_t at = 0; at < blocks; at += LANES) {
		size_t count = min_u64(LANES, blocks - at);
		union lanes w[ROUNDS];

		load(w, p + at * SHA256_BLOCK, count);
		expand(w);
		for (size_t lane = 0; lane < count; lane++)
			rounds(state, w, lane);
	}
}

static void
by_vectors(uint32_t state[8], const uint8_t *p, size_t blocks)
{
	by_lanes(state, p, blocks, compress);
}

/* ---- with instructions that only some processors have ---------------- */

#if defined(__x86_64__)
#include <cpuid.h>
#include <immintrin.h>

#define XCR0_AVX 6 /* the kernel saves the registers of SSE and AVX */
#define XCR0_AVX512 0xe6
#define WITH_AVX512 __attribute__((target("avx2,avx512f,avx512vl")))

__attribute__((target("avx2,bmi,bmi2"))) static void
by_avx2(uint32_t state[8], const uint8_t *p, size_t blocks)
{
	by_lanes(state, p, blocks, compress);
}

static bool
has_vectors(unsigned saved, unsigned needed)
{
	unsigned a, b, c, d;

	if (!__get_cpuid(1, &a, &b, &c, &d) || (c & bit_OSXSAVE) == 0)
		return false;
	__asm__ volatile("xgetbv" : "=a"(a), "=d"(d) : "c"(0));
	return (a & saved) == saved &&
	       __get_cpuid_count(7, 0, &a, &b, &c, &d) &&
	       (b & needed) == needed;
}

static bool
has_avx2(void)
{
	return has_vectors(XCR0_AVX, bit_AVX2 | bit_BMI | bit_BMI2);
}

/*
 * Both halves of a round at once: a vector has the word e, and the word a of
 * two rounds earlier. With that lag, neither waits for the other. x[0] is the
 * last such pair, and the three before it precede it.
 */
enum { LANE_E = 1, LANE_A = 2, XOR = 0x96, CHOICE = 0xca, MAJORITY = 0xe8 };
#define PAIR(e, a) _mm_set_epi32(0, 0, (int)(a), (int)(e))

WITH_AVX512 INLINED __m128i
next_pair(const __m128i *x, uint32_t w)
{
	const __m128i sigma =
		_mm_ternarylogic_epi32(_mm_rorv_epi32(*x, PAIR(6, 2)),
				       _mm_rorv_epi32(*x, PAIR(11, 13)),
				       _mm_rorv_epi32(*x, PAIR(25, 22)), XOR);
	__m128i mix =
		_mm_mask_ternarylogic_epi32(*x, LANE_E, x[-1], x[-2], CHOICE);
	__m128i sum = _mm_add_epi32(_mm_shuffle_epi32(x[-1], 1),
				    _mm_sign_epi32(x[-3], PAIR(1, -1)));

	mix = _mm_mask_ternarylogic_epi32(mix, LANE_A, x[-1], x[-2], MAJORITY);
	sum = _mm_mask_add_epi32(sum, LANE_E, sum, _mm_set1_epi32((int)w));
	return _mm_add_epi32(_mm_add_epi32(sum, mix), sigma);
}

WITH_AVX512 INLINED void
compress_pairs(uint32_t s[8], const union lanes w[ROUNDS], size_t lane)
{
	__m128i all[3 + ROUNDS + 3], *x = all + 3;

	x[-3] = PAIR(s[7], 0);
	x[-2] = PAIR(s[6], 0);
	x[-1] = PAIR(s[5], s[3]);
	x[0] = PAIR(s[4], s[2]);
#pragma GCC unroll 66
	for (int i = 0; i < ROUNDS + 2; i++) {
		x[i + 1] = next_pair(x + i, w[i % ROUNDS].of[lane]);
		if (i < 2)
			x[i + 1] = _mm_insert_epi32(x[i + 1], (int)s[1 - i], 1);
	}
#pragma GCC unroll 4
	for (int i = 0; i < 4; i++) {
		s[i] += (uint32_t)_mm_extract_epi32(x[ROUNDS + 2 - i], 1);
		s[4 + i] += (uint32_t)_mm_cvtsi128_si32(x[ROUNDS - i]);
	}
}

WITH_AVX512 static void
by_avx512(uint32_t state[8], const uint8_t *p, size_t blocks)
{
	by_lanes(state, p, blocks, compress_pairs);
}

static bool
has_avx512(void)
{
	return has_vectors(XCR0_AVX512, bit_AVX2 | bit_AVX512F | bit_AVX512VL);
}

/* The instructions want the state as ABEF and CDGH. */
__attribute__((target("sha,sse4.1"))) static void
by_instructions(uint32_t state[8], const uint8_t *p, size_t blocks)
{
	const __m128i swap =
		_mm_set_epi64x(0x0c0d0e0f08090a0b, 0x0405060700010203);
	__m128i dcba = _mm_loadu_si128((const __m128i *)state);
	__m128i hgfe = _mm_loadu_si128((const __m128i *)(state + 4));
	__m128i cdab = _mm_shuffle_epi32(dcba, 0xb1);
	__m128i efgh = _mm_shuffle_epi32(hgfe, 0x1b);
	__m128i abef = _mm_alignr_epi8(cdab, efgh, 8);
	__m128i cdgh = _mm_blend_epi16(efgh, cdab, 0xf0);

	for (; blocks > 0; blocks--, p += SHA256_BLOCK) {
		__m128i abef_was = abef, cdgh_was = cdgh, w[4];

		for (int i = 0; i < 4; i++)
			w[i] = _mm_shuffle_epi8(
				_mm_loadu_si128((const __m128i *)p + i), swap);
#pragma GCC unroll 16
		for (int i = 0; i < 16; i++) {
			__m128i *at = &w[i % 4], last = w[(i + 3) % 4];
			__m128i x = _mm_add_epi32(
				*at, _mm_load_si128((const __m128i *)k + i));

			cdgh = _mm_sha256rnds2_epu32(cdgh, abef, x);
			x = _mm_shuffle_epi32(x, 0x0e);
			abef = _mm_sha256rnds2_epu32(abef, cdgh, x);
			x = _mm_alignr_epi8(last, w[(i + 2) % 4], 4);
			x = _mm_add_epi32(
				_mm_sha256msg1_epu32(*at, w[(i + 1) % 4]), x);
			*at = _mm_sha256msg2_epu32(x, last);
		}
		abef = _mm_add_epi32(abef, abef_was);
		cdgh = _mm_add_epi32(cdgh, cdgh_was);
	}
	cdab = _mm_shuffle_epi32(abef, 0x1b); /* FEBA */
	efgh = _mm_shuffle_epi32(cdgh, 0xb1); /* DCHG */
	_mm_storeu_si128((__m128i *)state, _mm_blend_epi16(cdab, efgh, 0xf0));
	_mm_storeu_si128((__m128i *)(state + 4),
			 _mm_alignr_epi8(efgh, cdab, 8));
}

static bool
has_instructions(void)
{
	unsigned a, b, c, d;

	if (!__get_cpuid(1, &a, &b, &c, &d) || (c & bit_SSSE3) == 0 ||
	    (c & bit_SSE4_1) == 0)
		return false;
	return __get_cpuid_count(7, 0, &a, &b, &c, &d) && (b & bit_SHA) != 0;
}

static const struct way ways[SHA256_WAYS] = {
	[SHA256_VECTORS] = { by_vectors, NULL },
	[SHA256_AVX2] = { by_avx2, has_avx2 },
	[SHA256_AVX512] = { by_avx512, has_avx512 },
	[SHA256_INSTRUCTIONS] = { by_instructions, has_instructions },
};

#elif defined(__aarch64__)
#include <arm_neon.h>

__attribute__((target("+crypto"))) static void
by_instructions(uint32_t state[8], const uint8_t *p, size_t blocks)
{
	uint32x4_t abcd = vld1q_u32(state), efgh = vld1q_u32(state + 4);

	for (; blocks > 0; blocks--, p += SHA256_BLOCK) {
		uint32x4_t abcd_was = abcd, efgh_was = efgh, w[4];

		for (int i = 0; i < 4; i++)
			w[i] = vreinterpretq_u32_u8(
				vrev32q_u8(vld1q_u8(p + 16 * i)));
#pragma GCC unroll 16
		for (int i = 0; i < 16; i++) {
			uint32x4_t *at = &w[i % 4];
			uint32x4_t x = vaddq_u32(*at, vld1q_u32(k + 4 * i));
			uint32x4_t was = abcd;

			abcd = vsha256hq_u32(abcd, efgh, x);
			efgh = vsha256h2q_u32(efgh, was, x);
			*at = vsha256su1q_u32(
				vsha256su0q_u32(*at, w[(i + 1) % 4]),
				w[(i + 2) % 4], w[(i + 3) % 4]);
		}
		abcd = vaddq_u32(abcd, abcd_was);
		efgh = vaddq_u32(efgh, efgh_was);
	}
	vst1q_u32(state, abcd);
	vst1q_u32(state + 4, efgh);
}

/* The kernel answers this read for programs. */
static bool
has_instructions(void)
{
	uint64_t features;

	__asm__("mrs %0, id_aa64isar0_el1" : "=r"(features));
	return (features >> 12 & 15) != 0;
}

static const struct way ways[SHA256_WAYS] = {
	[SHA256_VECTORS] = { by_vectors, NULL },
	[SHA256_INSTRUCTIONS] = { by_instructions, has_instructions },
};

#else
static const struct way ways[SHA256_WAYS] = {
	[SHA256_VECTORS] = { by_vectors, NULL },
};
#endif

/* ---- the interface --------------------------------------------------- */

/* Kept, because asking the processor is slow in a virtual machine. */
static const struct way *_Atomic chosen;

enum sha256_way
sha256_choose(enum sha256_way most)
{
	const struct way *w = &ways[most];

	while (w->put == NULL || (w->is_possible != NULL && !w->is_possible()))
		w--;
	chosen = w;
	return (enum sha256_way)(w - ways);
}

static void
put_blocks(uint32_t state[8], const uint8_t *p, size_t blocks)
{
	if (chosen == NULL)
		(void)sha256_choose(SHA256_INSTRUCTIONS);
	chosen->put(state, p, blocks);
}

void
sha256_init(struct sha256 *s)
{
	*s = (struct sha256){
		.state = { 0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
			   0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19 },
	};
}

void
sha256_put(struct sha256 *s, const void *p, size_t len)
{
	size_t begun = s->len % SHA256_BLOCK;
	const uint8_t *at = p;

	if (len == 0) /* p may be NULL */
		return;
	s->len += len;
	if (begun > 0) {
		size_t n = min_u64(SHA256_BLOCK - begun, len);

		memcpy(s->block + begun, at, n);
		at += n;
		len -= n;
		if (begun + n < SHA256_BLOCK)
			return;
		put_blocks(s->state, s->block, 1);
	}
	if (len >= SHA256_BLOCK)
		put_blocks(s->state, at, len / SHA256_BLOCK);
	if (len % SHA256_BLOCK > 0)
		memcpy(s->block, at + len - len % SHA256_BLOCK,
		       len % SHA256_BLOCK);
}

void
sha256_get(const struct sha256 *s, uint8_t ret[SHA256_LEN])
{
	size_t begun = s->len % SHA256_BLOCK;
	size_t blocks = begun + 9 > SHA256_BLOCK ? 2 : 1;
	uint8_t end[2 * SHA256_BLOCK] = { 0 };
	uint32_t state[8];

	memcpy(state, s->state, sizeof(state));
	memcpy(end, s->block, begun);
	end[begun] = 0x80;
	for (size_t i = 0; i < 8; i++)
		end[blocks * SHA256_BLOCK - 1 - i] =
			(uint8_t)(s->len * 8 >> 8 * i);
	put_blocks(state, end, blocks);
	for (size_t i = 0; i < SHA256_LEN; i++)
		ret[i] = (uint8_t)(state[i / 4] >> (24 - 8 * (i % 4)));
}
