/* copy_wait.h - waits for the copies of restore points (core/model/point.h),
 * and shows their progress unless the flag quiet is given. */
#ifndef NET_CLI_VOLUME_COPY_WAIT_H
#define NET_CLI_VOLUME_COPY_WAIT_H

#include "core/model/point.h"
#include "net/cli/command.h"

struct point_list {
	struct point *v;
	uint32_t count;
};

/* Gets the points that pass these filters, into the cli's arena. */
int copy_ask_points(struct cli *cli, const struct strings *filters,
		    struct point_list *ret, struct err *e);
/* Sends a POST, and returns the ID of the point or fill that it has started. */
int copy_start(struct cli *cli, const char *path, const char **ret_id,
	       struct err *e);

struct copy_wait {
	const char *id;
	const char *failed; /* the beginning of the error */
	const char *see;    /* the command that shows the outcome later */
	bool is_quiet;
	int64_t timeout_ns; /* 0: none */
	bool cancels;	    /* Ctrl-C cancels the fill, if it still can */
	int64_t silent_ns;  /* a shorter wait shows no progress */
};

/* These return enum cli_exit. After CLI_OK, *ret is in the cli's arena. */
int copy_await_point(struct cli *cli, const struct copy_wait *w,
		     struct point *ret);
int copy_await_fill(struct cli *cli, const struct copy_wait *w,
		    struct fill *ret);

#endif
