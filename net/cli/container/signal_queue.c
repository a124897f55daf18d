/* signal_queue.c - see signal_queue.h. The queue is a pipe with one byte per
 * signal. */
#include "net/cli/container/signal_queue.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

static int queue[2] = { -1, -1 };
static pid_t owner; /* its children inherit the handler and the pipe */

static void
on_signal(int number)
{
	unsigned char byte = (unsigned char)number;
	int saved = errno;

	if (getpid() == owner)
		(void)!write(queue[1], &byte, 1);
	errno = saved;
}

void
signal_queue_begin(int number)
{
	const struct sigaction take = {
		.sa_handler = on_signal,
		.sa_flags =
			number == SIGINT || number == SIGTERM ? 0 : SA_RESTART,
	};

	owner = getpid();
	/* Without a queue the signal keeps its default effect. */
	if (queue[0] >= 0 || pipe2(queue, O_CLOEXEC | O_NONBLOCK) == 0)
		(void)sigaction(number, &take, NULL);
}

void
signal_queue_end(int number)
{
	(void)sigaction(number, &(struct sigaction){ .sa_handler = SIG_DFL },
			NULL);
}

int
signal_queue_fd(void)
{
	return queue[0];
}

int
signal_queue_next(void)
{
	unsigned char byte;

	return queue[0] >= 0 && read(queue[0], &byte, 1) == 1 ? byte : 0;
}
