/*
 * annex.c - room for more tasks than a bridge has ports: the kernel limits a
 * bridge to 1023. Further tasks are attached to an annex, a second bridge
 * without an address, which a veth pair connects to the first so that both form
 * one network.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "net/egress/egress_impl.h"
#include "net/netlink/nl.h"

#define NAME_TAIL                                                              \
	12 /* characters of the bridge's name that an annex's name contains */
#define JOIN_TRIES 8

struct annex {
	char name[LINK_NAME_MAX];
	/* Ends of the veth pair. */
	char near[LINK_NAME_MAX], far[LINK_NAME_MAX];
};

static const char *
tail_of(const char *bridge)
{
	size_t len = strlen(bridge);

	return bridge + (len > NAME_TAIL ? len - NAME_TAIL : 0);
}

void
egress_annex_prefix(const char *bridge, char ret[LINK_NAME_MAX])
{
	snprintf(ret, LINK_NAME_MAX, "b%s-", tail_of(bridge));
}

static struct annex
annex_of(const char *bridge, unsigned n)
{
	const char *tail = tail_of(bridge);
	struct annex a;

	snprintf(a.name, sizeof(a.name), "b%s-%u", tail, n);
	snprintf(a.near, sizeof(a.near), "n%s-%u", tail, n);
	snprintf(a.far, sizeof(a.far), "f%s-%u", tail, n);
	return a;
}

struct neighbour {
	int master, found;
};

static bool
is_task_of(void *ctx, const struct link *l)
{
	struct neighbour *s = ctx;

	if (l->master == s->master && egress_is_task(l->name))
		s->found = l->index;
	return s->found == 0;
}

/* Moves one task from the full bridge to the annex. The task loses packets for
 * a moment. */
static int
make_room(struct nl *nl, int master, int annex, struct err *e)
{
	struct neighbour s = { .master = master };
	int code = link_each(nl, is_task_of, &s, e);

	if (code < 0 || s.found == 0)
		return code;
	code = link_set_master(nl, s.found, annex, e);
	if (code == 0)
		code = link_hairpin(nl, s.found, e);
	if (code == 0)
		code = egress_isolate(nl, master, s.found, e);
	return code == -ENODEV ? 0 : code; /* the task has ended */
}

/* Retries, because another process that attaches a task may take the freed port
 * first. */
static int
join(struct nl *nl, const struct annex *a, int master, int annex, struct err *e)
{
	struct link near;
	int code = link_get(nl, a->near, &near, e);

	if (code < 0 || near.master == master)
		return code;
	code = link_set_master(nl, near.index, master, e);
	for (int i = 0; code == -EXFULL && i < JOIN_TRIES; i++) {
		code = make_room(nl, master, annex, e);
		if (code == 0)
			code = link_set_master(nl, near.index, master, e);
	}
	code = code ?: egress_isolate(nl, master, near.index, e);
	return code ?: egress_isolate(nl, master, near.iflink, e);
}

/* An annex has no address, and would answer ARP for the bridge's with its own
 * MAC: what tasks send out would come in by the wrong device. */
static int
be_silent(const char *name, struct err *e)
{
	char path[NL_PATH_MAX];
	int code;

	snprintf(path, sizeof(path), "net/ipv6/conf/%s/disable_ipv6", name);
	code = sysctl_set(path, "1", e);
	if (code < 0 && code != -ENOENT) /* a kernel without IPv6 */
		return code;
	snprintf(path, sizeof(path), "net/ipv4/conf/%s/arp_ignore", name);
	return sysctl_set(path, "8", e); /* 8: answer for no address */
}

static int
make_annex(struct nl *nl, const struct annex *a, unsigned n, struct err *e)
{
	const struct bridge b = { .name = a->name,
				  .mac = { 2, 0x43, 0, 0, 0, (uint8_t)n } };
	struct veth pair = {
		.near = { .name = a->far, .netns_fd = LINK_HERE, .up = true },
		.far = { .name = a->near, .netns_fd = LINK_HERE },
	};
	int link, code = link_add_bridge(nl, &b, e);

	if (code == 0 || code == -EEXIST)
		code = be_silent(a->name, e);
	if (code < 0)
		return code;
	link = pair.near.master = link_find(nl, a->name, e);
	code = link < 0 ? link : link_add_veth(nl, &pair, e);
	if (code < 0 && code != -EEXIST)
		return code;
	code = link_find(nl, a->near, e);
	if (code > 0)
		code = link_up(nl, code, e);
	return code < 0 ? code : link;
}

int
egress_annex(struct nl *nl, const char *bridge, unsigned n, struct err *e)
{
	const struct annex a = annex_of(bridge, n);
	int master = link_find(nl, bridge, e);
	int code, annex = master < 0 ? master : make_annex(nl, &a, n, e);

	if (annex < 0)
		return annex;
	code = join(nl, &a, master, annex, e);
	return code < 0 ? code : annex;
}

int
egress_annex_find(struct nl *nl, const char *bridge, unsigned n, struct err *e)
{
	return link_find(nl, annex_of(bridge, n).name, e);
}

int
egress_annexes_remove(struct nl *nl, const char *bridge, struct err *e)
{
	for (unsigned n = 1; n <= EGRESS_ANNEXES_MAX; n++) {
		const struct annex a = annex_of(bridge, n);
		int code = link_delete(nl, a.near, e);

		if (code == 0 || code == -ENODEV)
			code = link_delete(nl, a.name, e);
		if (code < 0 && code != -ENODEV)
			return code;
	}
	return 0;
}
