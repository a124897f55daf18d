/* output.h - the output of a pull: the image as a tar archive, and reports for
 * the daemon. */
#ifndef NET_REGISTRY_OUTPUT_H
#define NET_REGISTRY_OUTPUT_H

#include "core/base/err.h"
#include "core/protocol/image_report.h"

struct output {
	int archive_fd, report_fd;
	uint64_t progress_ms; /* when the last progress was reported */
};

/* These fail with -ECANCELED if the archive's reader is gone. */
int output_file(struct output *o, const char *name, uint64_t size,
		struct err *e);
int output_piece(struct output *o, const void *p, size_t len, struct err *e);
/* Pads the file to whole blocks. */
int output_file_end(struct output *o, uint64_t size, struct err *e);
int output_end(struct output *o, struct err *e);

void output_report(struct output *o, const struct image_report *r);
void output_status(struct output *o, const char *id, const char *status);
/* Left out if the last one is less than a tenth of a second old. */
void output_progress(struct output *o, enum image_news news, const char *id,
		     uint64_t done, uint64_t size);

#endif
