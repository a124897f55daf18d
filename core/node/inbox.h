/*
 * inbox.h - the queue of events for the next turn of the event loop. Each event
 * is stored with a copy of everything it points to, so that callbacks may free
 * their data at once.
 */
#ifndef CORE_NODE_INBOX_H
#define CORE_NODE_INBOX_H

#include "core/base/list.h"
#include "core/node/node.h"

/* If more events are queued, the host cannot keep up: inbox_add*() end the
 * process. */
#define INBOX_MAX 65536

struct inbox {
	struct list events;
	size_t count;
};

void inbox_init(struct inbox *in);
void inbox_fini(struct inbox *in);

void inbox_add(struct inbox *in, enum event_type type);
/* Adds an event with a request ID. */
void inbox_add_id(struct inbox *in, enum event_type type, uint64_t request_id);
void inbox_add_request(struct inbox *in, const struct request *r);
void inbox_add_report(struct inbox *in, const struct runner_report *r);
void inbox_add_supply(struct inbox *in, const struct supply_report *r);
void inbox_add_link(struct inbox *in, const struct link_report *r);
void inbox_add_trust(struct inbox *in, const struct trust_report *r);
void inbox_add_gossip(struct inbox *in, const struct gossip_packet *p);
void inbox_add_log_piece(struct inbox *in, const struct log_piece *p);
void inbox_add_addrs(struct inbox *in, const struct host_addrs *addrs,
		     const char *default_addr);
void inbox_add_volumes(struct inbox *in, const struct volume_result *r);
void inbox_add_api_event(struct inbox *in, const struct api_event *e);
void inbox_add_description(struct inbox *in, const struct node_description *d);
void inbox_add_usage(struct inbox *in, const struct node_usage *usage);
void inbox_add_images(struct inbox *in, const struct bytes *images,
		      const struct bytes *given, uint64_t count);
void inbox_add_disk_used(struct inbox *in, const struct disk_space *disk);
void inbox_add_network(struct inbox *in,
		       const struct network_progress *progress);
void inbox_add_port(struct inbox *in, const char *trouble);
void inbox_add_upkeep(struct inbox *in, const struct upkeep_reports *r);
void inbox_add_floating(struct inbox *in, const struct floating_news *news);
void inbox_add_proxy(struct inbox *in, const struct proxy_report *r);
void inbox_add_zone(struct inbox *in, const struct zone_file *f);
void inbox_add_errand(struct inbox *in, const struct errand_result *r);
void inbox_add_delivered(struct inbox *in, const struct delivery_result *r);
void inbox_add_findings(struct inbox *in, const struct findings_body *f);

/* Appends all events of from to another inbox. */
void inbox_move(struct inbox *from, struct inbox *to);

/* Returns the oldest event, or NULL. The caller frees it with inbox_free(). */
struct event *inbox_take(struct inbox *in);
void inbox_free(const struct event *ev);

#endif
