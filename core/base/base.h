/* base.h - macros and the few types that every file may use. */
#ifndef CORE_BASE_BASE_H
#define CORE_BASE_BASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ARRAY_LEN(a) (sizeof(a) / sizeof((a)[0]))
#define TEXT_OF_(x) #x
/* the value of a numeric macro as text, for messages */
#define TEXT_OF(x) TEXT_OF_(x)
#define BIT(n) (UINT32_C(1) << (n))
#define container_of(p, type, field)                                           \
	((type *)((char *)(p)-offsetof(type, field)))

#define NS_PER_MS INT64_C(1000000)
#define NS_PER_S INT64_C(1000000000)

/* Declares that the variable owns its value: fn releases it at the end of the
 * scope. */
#define owned(fn) __attribute__((cleanup(fn)))
#define printf_like(fmt, args) __attribute__((format(printf, fmt, args)))

static inline uint64_t
min_u64(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static inline uint64_t
max_u64(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* The current time, passed to all functions that need it: core/ reads no
 * clock. */
struct now {
	uint64_t mono_ms; /* CLOCK_BOOTTIME; never goes back */
	int64_t wall_ns;  /* since 1970, UTC; may jump */
};

/* This changes when the wall clock is set, or drifts. */
static inline int64_t
now_lead_ms(struct now now)
{
	return now.wall_ns / NS_PER_MS - (int64_t)now.mono_ms;
}

#endif
