/* tsan.c - linked into each program that is built with SAN=thread. */
#include <dlfcn.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_S 1000000000LL

const char *__tsan_default_options(void);

/* The store reads a damaged file in a child process, which is meant to crash.
 */
const char *
__tsan_default_options(void)
{
	return "atexit_sleep_ms=0 handle_sigbus=0 handle_segv=0";
}

static long long
now_ns(clockid_t clock)
{
	struct timespec now;

	clock_gettime(clock, &now);
	return now.tv_sec * NS_PER_S + now.tv_nsec;
}

/* ThreadSanitizer does not know this function, and would take each access after
 * the join for a race. It knows the variant with the wall clock. */
int
pthread_clockjoin_np(pthread_t thread, void **ret, clockid_t clock,
		     const struct timespec *until)
{
	const long long ns = until->tv_sec * NS_PER_S + until->tv_nsec -
			     now_ns(clock) + now_ns(CLOCK_REALTIME);
	const struct timespec wall = { ns / NS_PER_S, ns % NS_PER_S };

	return pthread_timedjoin_np(thread, ret, &wall);
}

/* libev unregisters a descriptor only at its next event. That of a connection
 * which went to a helper process is closed by then, and another thread may have
 * its number. The call then fails, as libev expects, and touches no file. */
int
epoll_ctl(int set, int op, int fd, struct epoll_event *event)
{
	int (*checked)(int, int, int, struct epoll_event *);

	if (op == EPOLL_CTL_DEL)
		return (int)syscall(SYS_epoll_ctl, set, op, fd, event);
	checked = dlsym(RTLD_NEXT, "epoll_ctl");
	return checked(set, op, fd, event);
}
