/* signal_queue.h - signals as a queue. None is lost while a command is busy
 * with an earlier one, or with a request. */
#ifndef NET_CLI_CONTAINER_SIGNAL_QUEUE_H
#define NET_CLI_CONTAINER_SIGNAL_QUEUE_H

/* From now on this signal is queued. Only SIGINT and SIGTERM also interrupt a
 * write that blocks. */
void signal_queue_begin(int number);
/* The signal has its default effect again. */
void signal_queue_end(int number);

/* Is readable while a signal is queued; -1 before signal_queue_begin(). */
int signal_queue_fd(void);
/* Takes the oldest signal from the queue. Returns 0 if there is none. */
int signal_queue_next(void);

#endif
