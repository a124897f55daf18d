/*
 * image_report.h - what the processes that load, pull, save and push images
 * tell the daemon, and the progress lines that Docker's clients expect for it.
 */
#ifndef CORE_PROTOCOL_IMAGE_REPORT_H
#define CORE_PROTOCOL_IMAGE_REPORT_H

#include "core/base/buf.h"
#include "core/protocol/sharing.h"

enum image_news {
	NEWS_STATUS = 1, /* text, about id if there is one */
	NEWS_WAITS,	 /* for another node that pulls the image id */
	/* About the layer id, of size bytes: */
	NEWS_PLANNED,
	NEWS_DOWNLOADING,
	NEWS_PULLED,
	NEWS_LOADING,
	NEWS_PUSHING,
	NEWS_REMARK,   /* text: a sentence */
	NEWS_LOADED,   /* the image id, with the name text if it has one */
	NEWS_IMPORTED, /* the image id */
	NEWS_PUSHED,   /* the tag id has the digest text now, of size bytes */
	NEWS_FAILED,   /* text: why */
	NEWS_ANSWER,   /* text: the JSON for a query or a login */
	NEWS_ASKS,     /* it waits for a struct share_answer */
};

struct image_report {
	int news; /* enum image_news */
	const char *id, *text;
	uint64_t done, size;
	/* FAILED: the HTTP status for a client that has not received a line
	 * yet. 0: send a line instead. */
	uint64_t status;
	struct share_ask ask;
};
extern const struct type image_report_type;

void image_report_put(const struct image_report *r, struct buf *out);

/* Adds up the reports of a pull. Zeroed before the first use. */
#define PULL_ID_LEN 12 /* of an ID as users see it */
struct pull_progress {
	struct pulled_layer {
		char id[PULL_ID_LEN + 1];
		uint64_t done, size;
	} * layers;
	size_t count, cap;
	char text[64]; /* "43 of 120 MB"; "": nothing is known yet */
};
/* Returns true if the text has changed. */
bool pull_progress_add(struct pull_progress *p, const struct image_report *r);
void pull_progress_fini(struct pull_progress *p);

#endif
