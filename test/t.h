/* t.h - the whole test harness: T(name) { ... }. t_run.c has main(). */
#ifndef TEST_T_H
#define TEST_T_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"

struct t {
	const char *name;
	void (*run)(void);
	bool is_long;
	struct t *next;
};

void t_add(struct t *t, const char *path);

/* Names are sentences that are true: T(final_states_have_no_way_out). */
#define T(id) T_ADD(id, false)
/* One that takes many seconds: only make test-long, which sets TEST_LONG, runs
 * it. */
#define T_LONG(id) T_ADD(id, true)
#define T_ADD(id, is_long)                                                     \
	static void t_##id(void);                                              \
	__attribute__((constructor)) static void t_add_##id(void)              \
	{                                                                      \
		static struct t t = { #id, t_##id, is_long, NULL };            \
		t_add(&t, __BASE_FILE__);                                      \
	}                                                                      \
	static void t_##id(void)

/* Each ends the test on failure. Inside loops over rows, T_ROW says which. */
#define OK(cond) t_ok(__FILE__, __LINE__, #cond, (cond))
#define EQ(got, want)                                                          \
	t_eq(__FILE__, __LINE__, #got, (long long)(got), (long long)(want))
#define EQ_STR(got, want) t_eq_str(__FILE__, __LINE__, #got, got, want)
/* For limits on time, which depend on the machine: only make test-long checks
 * them. */
#define IN_TIME(cond) OK((cond) || getenv("TEST_LONG") == NULL)
#define T_ROW(name) t_row(name)

/*
 * Ends a test that this machine cannot run, because it is missing a capability
 * of test/capabilities. The test counts as neither passed nor failed. Ask the
 * kernel or another program what is missing, never the code under test: its
 * faults would become skips.
 */
#define T_SKIP(capability, why) t_skip(capability, why)
/* Whether this is root with all its privileges, unlike in most containers. */
bool t_is_root(void);
/* Each skips the test if the machine does not support this. */
void t_needs_root(void);
void t_needs_program(const char *name);
void t_needs_ipv6(void);
/* Calls unshare(2), and skips the test if that is not permitted. */
void t_unshare(int flags);

bool t_is_sanitized(void);
/* Whether there is time for large sizes: in make test-long, and not under a
 * sanitizer. */
bool t_is_thorough(void);
/* Returns and prints $SEED, or else a new seed in make soak and a fixed one in
 * the other suites. make soak runs each file that calls it. */
uint64_t t_seed(void);

/* How often to try what chance picks. Most faults are seen soon. */
#ifdef SWARM_EMULATED
#define T_TRIES(n) ((n) / 50 + 2)
#else
#define T_TRIES(n) (t_is_thorough() ? (n) : (n) / 5)
#endif

#ifdef __SANITIZE_THREAD__
#define T_THREADS_SANITIZED true
#else
#define T_THREADS_SANITIZED false
#endif

void t_ok(const char *file, int line, const char *what, int cond);
void t_eq(const char *file, int line, const char *what, long long got,
	  long long want);
void t_eq_str(const char *file, int line, const char *what, const char *got,
	      const char *want);
void t_row(const char *name);
_Noreturn void t_skip(const char *capability, const char *why);

#endif
