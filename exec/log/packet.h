/* packet.h - a line on the socket between a container's supervisor and the
 * process that sends its output away. Both are of the same program. */
#ifndef EXEC_LOG_PACKET_H
#define EXEC_LOG_PACKET_H

#include <stdint.h>

struct log_packet { /* followed by the text */
	int64_t time_ns;
	uint32_t lost; /* lines before this one that found no room */
	uint32_t err;  /* from stderr */
};

#endif
