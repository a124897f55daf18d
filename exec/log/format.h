/* format.h - lines of output as the receivers of Docker's log drivers
 * expect them. Pure. */
#ifndef EXEC_LOG_FORMAT_H
#define EXEC_LOG_FORMAT_H

#include "core/model/log_driver.h"
#include "exec/log/split.h"

/* The container metadata in the messages. */
struct log_about {
	const char *id, *name, *image, *image_id, *command, *hostname;
	const char *tag;  /* expanded */
	struct kvs extra; /* chosen by the options labels and env */
	int64_t created_ns;
	int pid; /* of the sender */
	/* Of the driver's options: */
	int facility;	     /* of syslog */
	const char *format;  /* of syslog; NULL: BSD, without a host name */
	const char *packing; /* of GELF by UDP: "gzip", "zlib", "none" */
	bool nanoseconds;    /* in the times of fluentd */
};

/* Returns the bytes of a line that fit into one message. */
size_t log_format_max(enum log_kind kind, int way,
		      const struct log_about *about);
/* Writes the message into the empty out; nothing if receivers refuse it. */
void log_format(enum log_kind kind, int way, const struct log_about *about,
		const struct log_message *m, struct buf *out);

#endif
