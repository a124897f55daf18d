/*
 * log_driver.h - where the output of a task goes, by the names and options of
 * Docker's log drivers. "json-file" keeps it on the node. The others send it to
 * a remote destination, and keep a part on the node, so that "service logs"
 * works with every driver but "none".
 */
#ifndef CORE_MODEL_LOG_DRIVER_H
#define CORE_MODEL_LOG_DRIVER_H

#include "core/model/objects.h"

enum log_kind {
	LOG_JSON_FILE = 1,
	LOG_NONE,
	LOG_SYSLOG,
	LOG_JOURNALD,
	LOG_GELF,
	LOG_FLUENTD,
};

enum log_way {
	LOG_BY_UDP = 1,
	LOG_BY_TCP,
	LOG_BY_UNIX,	 /* a stream socket, at path */
	LOG_BY_UNIXGRAM, /* a datagram socket, at path */
};
struct log_target {
	int way;	  /* enum log_way */
	const char *host; /* UDP, TCP */
	uint16_t port;
	const char *path;
};

/* Returns the kind of a driver (NULL: json-file), or 0 if it is unknown. */
enum log_kind log_driver_kind(const struct driver *d);
/* Returns the value of an option, or NULL. */
const char *log_option(const struct driver *d, const char *name);
/* Returns whether an option is true, in any of Go's spellings. */
bool log_option_is_set(const struct driver *d, const char *name);
/* Checks the name, the options and the address. Fails with -EOPNOTSUPP for what
 * Docker supports and swarm does not, otherwise with -EINVAL. */
int log_driver_check(const struct driver *d, struct err *e);
/* Checks the mode and the tag. Use it only for new settings: earlier releases
 * accepted any values, so stored tasks may have invalid ones. */
int log_driver_check_new(const struct driver *d, struct err *e);
/* Reads the address of a driver that sends the output to a remote destination,
 * or its default; strings are in a. */
int log_driver_target(const struct driver *d, struct arena *a,
		      struct log_target *ret, struct err *e);
/* Returns the code of the option syslog-facility, or -1. */
int log_facility(const char *name);

/* The options mode and max-buffer-size. An invalid value is the default. */
struct log_mode {
	bool blocking;
	int64_t buffer_bytes;
};
struct log_mode log_driver_mode(const struct driver *d);

/* ---- log_tag.c ----------------------------------------------------------- */

/* The values for the template in the option tag. No string is NULL. */
struct log_tag_facts {
	const char *id, *name, *image, *image_id, *hostname, *command;
	const char *log_path;
	int64_t created_ns;
	struct strings argv, env;
	struct kvs labels;
	struct kvs extra; /* chosen by the options labels and env */
};
/* Expands the driver's tag, or the default one. *ret is in a. */
int log_driver_tag(const struct driver *d, const struct log_tag_facts *f,
		   struct arena *a, const char **ret, struct err *e);
/* Fails if no container could expand the tag. */
int log_driver_check_tag(const struct driver *d, struct err *e);

#endif
