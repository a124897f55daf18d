/* bar.h - the progress bar of image load and pull, on the last line of the
 * terminal. */
#ifndef NET_CLI_IMAGE_BAR_H
#define NET_CLI_IMAGE_BAR_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

struct bar {
	FILE *out;
	bool open; /* the last line is a bar that can be redrawn */
};

/* Draws for example "0123456789ab: Loading layer [====> ] 12.5MB/30.1MB" from a
 * progress object of the API. */
void bar_draw(struct bar *b, const json_t *object);
/* Erases it. Call this before printing anything else. */
void bar_close(struct bar *b);

#endif
