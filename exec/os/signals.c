/* signals.c - see signals.h. */
#include "exec/os/signals.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

/*
 * Ignored and blocked signals would remain so across exec. Uses the system
 * call, because the C library refuses to change two signals that it uses
 * itself, and its posix_spawn() leaves them ignored.
 */
void
signals_reset(void)
{
	/* the kernel's struct sigaction */
	const unsigned long normal[8] = { 0 };
	sigset_t none;

	/* fails for SIGKILL and SIGSTOP, which is fine */
	for (int i = 1; i < _NSIG; i++)
		(void)syscall(SYS_rt_sigaction, i, normal, NULL, _NSIG / 8);
	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
}

int
signals_start_thread(pthread_t *ret, size_t stack_bytes,
		     void *(*run)(void *ctx), void *ctx)
{
	pthread_attr_t attr;
	sigset_t all, old;
	int r;

	pthread_attr_init(&attr);
	if (stack_bytes != 0)
		pthread_attr_setstacksize(&attr, stack_bytes);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	r = pthread_create(ret, &attr, run, ctx);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	pthread_attr_destroy(&attr);
	return r;
}
