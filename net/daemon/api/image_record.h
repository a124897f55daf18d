/*
 * image_record.h - tells the leader how a request has changed the tags of this
 * manager (core/images). The client gets the end of its answer afterwards, so
 * that its next request finds the tag on any manager.
 */
#ifndef NET_DAEMON_API_IMAGE_RECORD_H
#define NET_DAEMON_API_IMAGE_RECORD_H

#include "core/model/image/load.h"
#include "net/daemon/api/pending.h"

struct audit_later;
struct request;

struct image_recording {
	struct pending question;
	struct arena arena;
	struct load_change change;
	const char *user; /* the name of a deployer; or NULL */
	uint64_t request_id;
	struct audit_later *audit; /* or NULL */
	int status; /* of the answer; 0: it is a stream, which is ended */
	struct buf body;
};

struct image_recording *image_record_begin(struct daemon *d,
					   const struct request *r);
/* Records the image that a tag or an ID now refers to on this host. */
void image_record_name(struct image_recording *x, const char *image);
/* Returns the IDs of the records whose tags this host has now. */
struct strings image_record_held(struct image_recording *x);
/* Sends the change, if there is one. Then answers the client, and frees x. */
void image_record_end(struct image_recording *x);
void image_record_free(struct image_recording *x);

#endif
