/*
 * crc.c - see crc.h. Folds the data into 16 bytes with the same remainder
 * (Gopal et al., "Fast CRC Computation for Generic Polynomials Using PCLMULQDQ
 * Instruction", 2009). zlib does the rest.
 */
#include "exec/archive/crc.h"

#include <zlib.h>

#if defined(__x86_64__)
#include <immintrin.h>

#define WIDTH 4 /* vectors that are folded side by side */
#define STEP (WIDTH * sizeof(__m128i))

__attribute__((target("pclmul"))) static inline __m128i
fold(__m128i x, __m128i by, __m128i onto)
{
	return _mm_clmulepi64_si128(x, by, 0x00) ^
	       _mm_clmulepi64_si128(x, by, 0x11) ^ onto;
}

__attribute__((target("pclmul"))) static uint32_t
add_steps(uint32_t crc, const __m128i_u *p, size_t steps)
{
	/* Powers of x modulo the polynomial, which move a vector by that many
	 * bits. */
	const __m128i by_512 = _mm_set_epi64x(0x1c6e41596, 0x154442bd4);
	const __m128i by_128 = _mm_set_epi64x(0x0ccaa009e, 0x1751997d0);
	__m128i x[WIDTH] = { p[0] ^ _mm_cvtsi32_si128((int)~crc), p[1], p[2],
			     p[3] };

	for (size_t step = 1; step < steps; step++)
#pragma GCC unroll 4
		for (size_t i = 0; i < WIDTH; i++)
			x[i] = fold(x[i], by_512, p[WIDTH * step + i]);
	for (size_t i = 1; i < WIDTH; i++)
		x[0] = fold(x[0], by_128, x[i]);
	return (uint32_t)crc32_z(UINT32_MAX, (const uint8_t *)x, sizeof(*x));
}

uint32_t
crc_add(uint32_t crc, const void *p, size_t len)
{
	size_t steps = __builtin_cpu_supports("pclmul") ? len / STEP : 0;

	if (steps > 0)
		crc = add_steps(crc, p, steps);
	return (uint32_t)crc32_z(crc, (const uint8_t *)p + steps * STEP,
				 len - steps * STEP);
}

#else
uint32_t
crc_add(uint32_t crc, const void *p, size_t len)
{
	return (uint32_t)crc32_z(crc, p, len);
}
#endif
