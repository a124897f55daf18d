/* t.c - the assertions of t.h. */
#include "test/t.h"

#include <errno.h>
#include <linux/capability.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const char *row = "";

_Noreturn void
check_failed(const char *file, int line, const char *what)
{
	fprintf(stderr, "%s:%d: check failed: %s %s\n", file, line, what, row);
	abort();
}

_Noreturn void
fatal(const char *why)
{
	fprintf(stderr, "fatal: %s\n", why);
	abort();
}

static void
where(const char *file, int line)
{
	fprintf(stderr, "%s:%d: %s%s", file, line, row, *row ? ": " : "");
}

void
t_ok(const char *file, int line, const char *what, int cond)
{
	if (cond)
		return;
	where(file, line);
	fprintf(stderr, "%s does not hold\n", what);
	exit(1);
}

void
t_eq(const char *file, int line, const char *what, long long got,
     long long want)
{
	if (got == want)
		return;
	where(file, line);
	fprintf(stderr, "%s is %lld, want %lld\n", what, got, want);
	exit(1);
}

void
t_eq_str(const char *file, int line, const char *what, const char *got,
	 const char *want)
{
	if (got == want || (got && want && strcmp(got, want) == 0))
		return;
	where(file, line);
	fprintf(stderr, "%s is\n  %s\nwant\n  %s\n", what, got ? got : "NULL",
		want ? want : "NULL");
	exit(1);
}

void
t_row(const char *name)
{
	row = name;
}

/* Of the program, which may have plain objects, too. */
extern void asan_init(void) __asm__("__asan_init") __attribute__((weak));
extern void tsan_init(void) __asm__("__tsan_init") __attribute__((weak));

bool
t_is_sanitized(void)
{
	return asan_init != NULL || tsan_init != NULL;
}

bool
t_is_thorough(void)
{
	return getenv("TEST_LONG") != NULL && !t_is_sanitized();
}

uint64_t
t_seed(void)
{
	const char *given = getenv("SEED");
	uint64_t seed = 1;

	if (given != NULL)
		seed = strtoull(given, NULL, 10);
	else if (getenv("TEST_SOAK") != NULL)
		seed = (uint64_t)time(NULL);
	fprintf(stderr, "SEED=%llu\n", (unsigned long long)seed);
	return seed;
}

bool
t_is_root(void)
{
	struct __user_cap_header_struct header = {
		.version = _LINUX_CAPABILITY_VERSION_3
	};
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = { 0 };
	const unsigned wanted = 1U << CAP_SYS_ADMIN | 1U << CAP_NET_ADMIN;

	return geteuid() == 0 && syscall(SYS_capget, &header, sets) == 0 &&
	       (sets[0].effective & wanted) == wanted;
}

void
t_needs_root(void)
{
	if (!t_is_root())
		T_SKIP("root", "it needs root");
}

void
t_needs_program(const char *name)
{
	char text[128];

	snprintf(text, sizeof(text), "command -v %s >/dev/null", name);
	if (system(text) == 0)
		return;
	snprintf(text, sizeof(text), "%s is not installed", name);
	T_SKIP("programs", text);
}

void
t_needs_ipv6(void)
{
	const struct sockaddr_in6 sa = { .sin6_family = AF_INET6,
					 .sin6_addr = IN6ADDR_LOOPBACK_INIT };
	const int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0 || bind(fd, (const struct sockaddr *)&sa, sizeof(sa)) < 0)
		T_SKIP("ipv6", "this machine has no IPv6");
	close(fd);
}

void
t_unshare(int flags)
{
	if (unshare(flags) == 0)
		return;
	EQ(errno, EPERM);
	T_SKIP("root", "it needs root");
}
