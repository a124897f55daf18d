/* large.h - makes the images of large parcels (core/protocol/volume/parcel.h),
 * and sends them. The same files give the same image. */
#ifndef NET_CLI_STACK_LARGE_H
#define NET_CLI_STACK_LARGE_H

#include "core/protocol/volume/parcel.h"
#include "net/cli/image/upload.h"

struct large_parcel {
	struct upload upload;
	const char *image; /* as in struct parcel */
	uint64_t bytes;
};

/* contents has a piece for each of the files, and must last until they are
 * sent. files becomes the index. ret is in a. */
int large_make(const char *secret, struct parcel *files, struct piece *contents,
	       struct arena *a, struct large_parcel *ret, struct err *e);
int large_send(struct cli *cli, struct large_parcel *p, struct err *e);

#endif
