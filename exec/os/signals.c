/* signals.c - see signals.h. */
#include "exec/os/signals.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

/*
 * Ignored and blocked signals would stay so across exec. Uses the system call,
 * because the C library refuses to change two signals that it uses itself, and
 * its posix_spawn() leaves them ignored.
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
