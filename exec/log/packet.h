/* packet.h - the socket between a container's supervisor and the process that
 * sends its output away. Both are of the same program. */
#ifndef EXEC_LOG_PACKET_H
#define EXEC_LOG_PACKET_H

#include "exec/log/split.h"

/* To the sender; followed by at most LOG_PART_MAX bytes of output. */
struct log_packet {
	int64_t time_ns;
	struct log_gap gap; /* before these bytes */
	bool err;	    /* from stderr */
};

/* To the supervisor, one byte each: what to do when the socket is full. */
enum log_advice { LOG_WAIT = 1, LOG_DROP };

#endif
