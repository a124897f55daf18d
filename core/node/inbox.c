/* inbox.c - see inbox.h. */
#include "core/node/inbox.h"

#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/manager/update/commands.h"
#include "core/model/proxy/proxy.h"
#include "core/protocol/host_check.h"
#include "core/model/rollout.h"
#include "core/node/link/peers_message.h"
#include "core/protocol/api_event.h"
#include "core/protocol/floating_news.h"

struct waiting {
	struct event ev;
	struct list link;
	struct arena arena;
};

/* A pointer in a struct. Records that are never packed have no field table, and
 * in them an empty string differs from NULL. */
struct pointer {
	enum { TO_TEXT = 1, TO_MODEL, TO_ONE, TO_MANY } to; /* 0 ends a table */
	size_t offset;
	const struct type *type;     /* MODEL */
	size_t size, count_offset;   /* of an element; MANY: of a size_t */
	const struct pointer *inner; /* of each element; or NULL */
};

/* clang-format off */
#define AT(s, m) .offset = offsetof(struct s, m)
#define TEXT(s, m) { TO_TEXT, AT(s, m) }
#define MODEL(s, m, what) { TO_MODEL, AT(s, m), .type = &what##_type }
#define ONE(s, m, rows) \
	{ TO_ONE, AT(s, m), .size = sizeof(*((struct s *)0)->m), .inner = rows }
#define MANY(s, m, T, count, rows) \
	{ TO_MANY, AT(s, m), .size = sizeof(T), \
	  .count_offset = offsetof(struct s, count), .inner = rows }
#define DATA(s, m, len) MANY(s, m, char, len, NULL)
#define WITH(...) ((const struct pointer[]){ __VA_ARGS__, { 0 } })

static const struct pointer event_pointers[] = {
	MODEL(event, api_event, api_event),
	MODEL(event, description, node_description),
	MODEL(event, exec, exec_news),
	MODEL(event, findings, findings_body),
	MODEL(event, host_check, host_check_result),
	MODEL(event, proxy, proxy_report),
	MODEL(event, upkeep, upkeep_reports),
	MODEL(event, usage, node_usage),
	MODEL(event, volumes, volume_result),
	TEXT(event, default_addr),
	TEXT(event, trouble),
	ONE(event, disk, NULL),
	ONE(event, floating, NULL),
	ONE(event, given, WITH(DATA(bytes, p, len))),
	ONE(event, images, WITH(DATA(bytes, p, len))),
	ONE(event, log_piece, WITH(DATA(log_piece, p, len))),
	ONE(event, supply, WITH(TEXT(supply_report, text))),
	ONE(event, addrs, WITH(
		MANY(host_addrs, v, struct host_addr, count,
		     WITH(TEXT(host_addr, name), TEXT(host_addr, ip))),
		MANY(host_addrs, used, char *, used_count,
		     WITH({ .to = TO_TEXT })))),
	ONE(event, gossip, WITH(
		TEXT(gossip_packet, addr),
		DATA(gossip_packet, p, len))),
	ONE(event, link, WITH(
		ONE(link_report, peer, WITH(TEXT(link_peer, root))),
		DATA(link_report, message, len),
		TEXT(link_report, err),
		TEXT(link_report, addr))),
	ONE(event, network, WITH(
		MANY(network_progress, failed, struct fact, failed_count, NULL),
		MANY(network_progress, codes, int, failed_count, NULL),
		MANY(network_progress, cut, struct ip, cut_count, NULL),
		MANY(network_progress, flaws, struct path_flaw, flaw_count,
		     NULL))),
	ONE(event, trust, WITH(
		TEXT(trust_report, err),
		TEXT(trust_report, cert),
		TEXT(trust_report, digest),
		DATA(trust_report, key.p, key.len),
		DATA(trust_report, csr.p, csr.len),
		DATA(trust_report, data.p, data.len),
		DATA(trust_report, issuer_subject.p, issuer_subject.len),
		DATA(trust_report, issuer_public_key.p,
		     issuer_public_key.len))),
	{ 0 },
};
/* clang-format on */

static void
copy_pointers(const struct pointer *row, char *record, struct arena *a)
{
	for (; row != NULL && row->to != 0; row++) {
		size_t count = 1;
		char *p;

		memcpy(&p, record + row->offset, sizeof(p));
		if (p == NULL)
			continue;
		if (row->to == TO_MANY)
			memcpy(&count, record + row->count_offset,
			       sizeof(count));
		p = row->to == TO_TEXT	  ? arena_strdup(a, p)
		    : row->to == TO_MODEL ? model_dup(row->type, p, a)
					  : arena_dup(a, p, count * row->size);
		for (size_t i = 0; row->inner != NULL && i < count; i++)
			copy_pointers(row->inner, p + i * row->size, a);
		memcpy(record + row->offset, &p, sizeof(p));
	}
}

void
inbox_copy_event(struct event *ev, struct arena *a)
{
	if (ev->request != NULL) {
		struct request *r = arena_alloc(a, sizeof(*r));

		request_copy(ev->request, a, r);
		ev->request = r;
	} else if (ev->report != NULL) {
		struct runner_report *r = arena_alloc(a, sizeof(*r));

		runner_report_copy(ev->report, a, r);
		ev->report = r;
	} else if (ev->result != NULL) {
		struct call_result *r = arena_dup(a, ev->result, sizeof(*r));

		r->failure = arena_strdup(a, r->failure);
		r->record = model_dup(r->kind->result, r->record, a);
		ev->result = r;
	} else {
		copy_pointers(event_pointers, (char *)ev, a);
	}
}

void
inbox_init(struct inbox *in)
{
	list_init(&in->events);
	in->count = 0;
}

void
inbox_fini(struct inbox *in)
{
	struct event *ev;

	while ((ev = inbox_take(in)) != NULL)
		inbox_free(ev);
}

void
inbox_put(struct inbox *in, const struct event *ev)
{
	struct waiting *w = mem_new(sizeof(*w));

	if (in->count >= INBOX_MAX)
		fatal("the inbox is full: the host cannot keep up");
	w->ev = *ev;
	inbox_copy_event(&w->ev, &w->arena);
	list_append(&in->events, &w->link);
	in->count++;
}

struct event *
inbox_take(struct inbox *in)
{
	struct waiting *w;

	if (list_empty(&in->events))
		return NULL;
	w = container_of(in->events.next, struct waiting, link);
	list_remove(&w->link);
	in->count--;
	return &w->ev;
}

void
inbox_move(struct inbox *from, struct inbox *to)
{
	struct event *ev;

	for (; (ev = inbox_take(from)) != NULL; to->count++)
		list_append(&to->events,
			    &container_of(ev, struct waiting, ev)->link);
}

void
inbox_free(const struct event *ev)
{
	struct waiting *w = container_of(ev, struct waiting, ev);

	if (ev->type == EVENT_LINK || ev->type == EVENT_RESULT ||
	    ev->type == EVENT_TRUST ||
	    (ev->type == EVENT_REQUEST && ev->request->registry_auth != NULL))
		arena_wipe(&w->arena);
	arena_fini(&w->arena);
	mem_free(w);
}
