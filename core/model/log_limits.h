/*
 * log_limits.h - how much of its output a task keeps on its node: the options
 * max-size, max-file and compress of the log driver json-file. They come from
 * the service, or else from the cluster, or else they are the defaults here.
 */
#ifndef CORE_MODEL_LOG_LIMITS_H
#define CORE_MODEL_LOG_LIMITS_H

#include "core/model/objects.h"

#define LOG_MAX_SIZE_DEFAULT "10m"
#define LOG_MAX_FILE_DEFAULT "3"
#define LOG_FILES_MAX 1000

struct log_limits {
	uint64_t max_size_bytes; /* 0: no rotation */
	/* number of files, including the current one; at least 1 */
	uint32_t max_file;
	bool compress; /* compress rotated files with gzip */
};

/* Parses the options of the json-file driver. max-size alone means one file, as
 * in Docker. Fails with -EINVAL, and e names the invalid option. */
int log_limits_read(const struct kvs *options, struct log_limits *ret,
		    struct err *e);
/* Checks a driver, which may be NULL, with its limits. */
int log_limits_check(const struct driver *d, struct err *e);

/* Returns a copy of own in a, with the cluster's limits if own is json-file and
 * has none. Both may be NULL, which stands for json-file, also as the result.
 */
struct driver *log_limits_inherit(const struct driver *own,
				  const struct driver *cluster,
				  struct arena *a);
/* Like log_limits_inherit(), but a service without a driver gets the cluster's
 * driver. */
struct driver *log_limits_of_task(const struct driver *service,
				  const struct driver *cluster,
				  struct arena *a);

#endif
