/*
 * api.h - the daemon's side of the API: routes each request to the part that
 * answers it (op_row.at), and the node's answers to their clients.
 */
#ifndef NET_DAEMON_API_API_H
#define NET_DAEMON_API_API_H

#include "core/protocol/http_text.h"
#include "core/protocol/image_report.h"
#include "net/daemon/daemon.h"
#include "net/http/server.h"
#include "exec/mount/volumes_api.h"

struct files_order;

/* Bytes of a log that are queued for a client that reads slowly. */
#define LOG_QUEUE_MAX 524288

int api_open(struct daemon *d, struct err *e);
/* Ends the requests that are pending. Call it before children_fini(). */
void api_stop(struct daemon *d);
void api_close(struct daemon *d);
/* Carry out EFFECT_REPLY and EFFECT_STREAM. */
void api_reply(struct daemon *d, const struct effect *f);
void api_stream(struct daemon *d, const struct effect *f);

/* Opens the socket for users, unless it is open. */
int api_users_open(struct daemon *d, struct err *e);

/* ---- for the files of this folder ---------------------------------------- */

void api_refuse(struct daemon *d, uint64_t request_id, int status,
		const char *fmt, ...) printf_like(4, 5);
/* Sends the progress line for r, unless a slow client can skip it. */
void api_progress(struct daemon *d, uint64_t request_id,
		  const struct image_report *r);
/* Answers 404 and returns false if the request's container is not here. */
bool api_find_container(struct daemon *d, const struct request *r,
			struct container_found *ret);
/* Gives the client's connection to "swarm COMMAND", which keeps running while
 * the daemon restarts. If that fails, the client sees the connection closed. */
void api_hand_over(struct daemon *d, struct child_config config, int client);

/* Each answers the operations of one enum op_at. */
void api_container(struct daemon *d, const struct request *r);
void api_disk_usage(struct daemon *d, const struct request *r);
/* needed has the IDs of the images that a prune keeps for the cluster. */
void api_measure_disk(struct daemon *d, const struct request *r,
		      const struct strings *needed);
void api_exec(struct daemon *d, const struct request *r);
/* Refuses a request for another node, which could not be passed on. */
bool api_is_for_here(struct daemon *d, const struct request *r);
void api_files(struct daemon *d, const struct request *r);
/* export.c: owns client. If tasks are writing to the files of this
 * OP_VOLUME_EXPORT, it takes a snapshot before it hands the client over. */
void api_export(struct daemon *d, const struct files_order *o, int client);
void api_images(struct daemon *d, const struct request *r);
void api_image_pull(struct daemon *d, const struct request *r);
void api_image_send(struct daemon *d, const struct request *r);
void api_image_upload(struct daemon *d, const struct request *r);
void api_metrics(struct daemon *d, const struct request *r);
void api_registry_query(struct daemon *d, const struct request *r);
/* Resolves the image tags in r, and then passes r to the node. */
void api_pin_first(struct daemon *d, const struct request *r);
void api_volumes(struct daemon *d, const struct request *r);

void api_attach(struct daemon *d, const struct request *r,
		const struct task *t);
void api_resize(struct daemon *d, const struct request *r,
		const struct task *t);
void api_port_forward(struct daemon *d, const struct request *r, int64_t pid);
void api_prune_volumes(struct daemon *d, const struct request *r);
/* Forwards a request to the node that has its container. Returns false if that
 * is this node, or if there is none. */
bool api_proxy_request(struct daemon *d, const struct request *r);
/* Calls volumes_for_archive(). Returns false after a refusal. */
struct volume_import;
bool api_volume_archive(struct daemon *d, const struct request *r,
			struct arena *a, struct volume_import *ret);
/* Returns what the requests about volumes need to know, in a. */
struct volumes_host api_volumes_host(struct daemon *d, struct arena *a);
void api_exec_close(struct daemon *d);

/* See admit() and answered() of struct http_server_config. */
int api_admit(struct daemon *d, struct request *r, struct arena *a,
	      struct err *e);
void api_audit(struct daemon *d, const struct request *r, int status,
	       struct bytes answer);
/* The result of a load or pull comes after its status. The first name counts.
 * The end frees l; its result is an enum audit_result, or 0 after a refusal. */
struct audit_later;
struct audit_later *api_audit_begin(const struct request *r);
void api_audit_name(struct audit_later *l, const char *object);
void api_audit_end(struct daemon *d, struct audit_later *l, int result);
/* Returns the name of the caller's own image with this tag, or else image. */
const char *api_image_meant(struct daemon *d, const struct request *r,
			    const char *image, struct arena *a);
/* Fails with -EBUSY if this host has an outdated image under that tag. */
int api_check_tag(struct daemon *d, const struct request *r, const char *image,
		  struct err *e);
/* See tags_asked(). */
const struct load_record *api_load_asked(struct daemon *d,
					 const struct request *r);
void api_users_close(struct daemon *d);
void api_audit_close(struct daemon *d);

#endif
