/* look.c - the errands that look at a name as a CA will: in DNS, and on
 * port 80. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/acme/errands.h"
#include "net/fetch/fetch.h"
#include "net/socket/address.h"

#define HTTP_PORT 80
#define CONNECT_MS 2000
#define ANSWER_MAX 1024
#define ALIASES_MAX 8
#define SERVERS_MAX 8

static const enum dns_type families[] = { DNS_TYPE_A, DNS_TYPE_AAAA };

static bool
look_up(struct errand_run *x, const char *name, enum dns_type type,
	const struct ip *server, struct resolve_answer *ret)
{
	const struct resolve_ask ask = { name, type, server, x->dial->stop_fd };

	*ret = (struct resolve_answer){ 0 };
	return resolve_records(&x->dial->files, &ask, x->a, ret);
}

int
errand_resolve(struct errand_run *x, struct err *e)
{
	struct resolve_answer got;

	(void)e;
	for (size_t i = 0; i < ARRAY_LEN(families) && !x->result.found; i++)
		x->result.found =
			!look_up(x, x->order->name, families[i], NULL, &got) ||
			got.addresses.count > 0;
	return 0;
}

/* An address to which this host has no route tells nothing. */
static int
probe(struct errand_run *x, const struct ip *ip, struct err *e)
{
	const struct dial_config dial = { .connect_ms = CONNECT_MS,
					  .stop_fd = x->dial->stop_fd };
	struct url url = { .port = HTTP_PORT, .target = x->order->url };
	const struct fetch_ask ask = { &url, .host = x->order->name };
	const char *record = ip_is_v4(ip) ? "A" : "AAAA";
	owned(buf_fini) struct buf body = { 0 };
	struct fetch *f;
	int r, status;

	ip_format(ip, url.host);
	r = fetch_open(&dial, &ask, &f, e);
	if (r == -ENETUNREACH || r == -EADDRNOTAVAIL || r == -EAFNOSUPPORT)
		return 0;
	if (r < 0)
		return err_set(e, r,
			       "its %s record points to %s, where port 80 is "
			       "closed (%s)",
			       record, url.host, strerror(-r));
	status = fetch_head(f)->status;
	r = fetch_all(f, ANSWER_MAX, &body, e);
	fetch_close(f);
	if (r == 0 && str_starts(buf_cstr(&body), x->order->text))
		return 0;
	return err_set(e, -EPROTO,
		       "its %s record points to %s, where another server than "
		       "this cluster's proxy answers (status %d)",
		       record, url.host, status);
}

int
errand_probe(struct errand_run *x, struct err *e)
{
	struct resolve_answer got;
	int r = 0;

	for (size_t i = 0; i < ARRAY_LEN(families) && r == 0; i++) {
		if (!look_up(x, x->order->name, families[i], NULL, &got))
			break;
		for (size_t k = 0; k < got.addresses.count && r == 0; k++)
			r = probe(x, &got.addresses.ips[k], e);
	}
	return r;
}

/* Returns NULL if name is no alias. */
static const char *
target_of(struct errand_run *x, const char *name)
{
	struct resolve_answer got;

	if (!look_up(x, name, DNS_TYPE_CNAME, NULL, &got) ||
	    got.texts.count == 0 || !cert_name_is_valid(got.texts.v[0]))
		return NULL;
	return got.texts.v[0];
}

/* An alias that a made-up neighbour has, too, comes from a wildcard. It
 * delegates nothing, and the new record will hide it. */
int
errand_alias(struct errand_run *x, struct err *e)
{
	(void)e;
	x->result.text = x->order->name;
	for (int i = 0; i < ALIASES_MAX; i++) {
		const char *name = x->result.text, *to = target_of(x, name);

		if (to == NULL ||
		    str_eq(to,
			   target_of(x, arena_printf(x->a, "_not%s", name))))
			break;
		x->result.text = to;
	}
	return 0;
}

static struct strings
servers_of(struct errand_run *x, const char *name)
{
	struct resolve_answer got = { 0 };

	while (strchr(name, '.') != NULL &&
	       look_up(x, name, DNS_TYPE_NS, NULL, &got) &&
	       got.texts.count == 0)
		name = strchr(name, '.') + 1;
	return got.texts;
}

/* A resolver remembers that a record was missing, so it is asked only if none
 * of the zone's servers answers. */
int
errand_record(struct errand_run *x, struct err *e)
{
	const struct errand *o = x->order;
	struct strings servers = servers_of(x, o->name);
	struct resolve_answer got;
	struct resolved at;

	for (uint32_t i = 0; i < servers.count && i < SERVERS_MAX; i++) {
		if (resolve_host(&x->dial->files, servers.v[i],
				 x->dial->stop_fd, &at, e) < 0 ||
		    !look_up(x, o->name, DNS_TYPE_TXT, &at.ips[0], &got))
			continue;
		x->result.found = strings_has(&got.texts, o->text);
		if (!x->result.found)
			return 0;
	}
	if (!x->result.found && look_up(x, o->name, DNS_TYPE_TXT, NULL, &got))
		x->result.found = strings_has(&got.texts, o->text);
	return 0;
}
