/* etc_files.c - see etc_files.h. */
#include "exec/oci/etc_files.h"

#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/overlay/resolv_conf.h"

#define WORDS_MAX 64 /* further words of a line are ignored */

/* Unlike in Docker, "localhost" is not a name of ::1. Some clients, such as the
 * wget of many health checks, would try only that, while most servers listen on
 * IPv4 only. */
static const char always[] = "127.0.0.1\tlocalhost\n"
			     "::1\tip6-localhost ip6-loopback\n"
			     "fe00::0\tip6-localnet\n"
			     "ff00::0\tip6-mcastprefix\n"
			     "ff02::1\tip6-allnodes\n"
			     "ff02::2\tip6-allrouters\n";
/* Docker's fallback if the host has no DNS server that containers can reach. */
static const char last_resort[] = "nameserver 8.8.8.8\nnameserver 8.8.4.4\n";

struct word {
	const char *p;
	size_t len;
};

static size_t
words_of(const char *line, size_t len, struct word *ret)
{
	const char *end = line + len;
	size_t count = 0;

	while (line < end && count < WORDS_MAX) {
		const char *start;

		while (line < end && (*line == ' ' || *line == '\t'))
			line++;
		start = line;
		while (line < end && *line != ' ' && *line != '\t' &&
		       *line != '\r')
			line++;
		if (line == start)
			break;
		ret[count++] = (struct word){ start, (size_t)(line - start) };
	}
	return count;
}

static bool
word_is(struct word w, const char *s)
{
	return w.len == strlen(s) && memcmp(w.p, s, w.len) == 0;
}

/* The first name is what "hostname -f" prints. */
static void
put_own_name(const struct etc_request *q, struct buf *out)
{
	const char *domain = kvs_get(&q->spec->sysctls, SYSCTL_DOMAIN);

	buf_printf(out, "%.*s\t", (int)strcspn(q->address, "/"), q->address);
	if (!str_empty(domain) && strpbrk(domain, " \t\r\n") == NULL)
		buf_printf(out, "%s.%s ", q->hostname, domain);
	buf_printf(out, "%s\n", q->hostname);
}

/* An extra host is "IP NAME ...". Only the first name is used, as in Docker. */
void
etc_hosts(const struct etc_request *q, struct buf *out)
{
	if (q->host_network)
		buf_puts(out, q->host);
	else
		buf_puts(out, always);
	if (out->len > 0 && out->p[out->len - 1] != '\n')
		buf_putc(out, '\n');
	for (uint32_t i = 0; i < q->spec->hosts.count; i++) {
		const char *line = q->spec->hosts.v[i];
		struct word w[WORDS_MAX];

		if (words_of(line, strcspn(line, "\n"), w) < 2)
			continue;
		buf_printf(out, "%.*s\t%.*s\n", (int)w[0].len, w[0].p,
			   (int)w[1].len, w[1].p);
	}
	if (!str_empty(q->address))
		put_own_name(q, out);
}

/* Containers cannot reach a server on the host's loopback, nor one with an IPv6
 * address. */
static bool
is_out_of_reach(struct word server)
{
	return (server.len >= 4 && memcmp(server.p, "127.", 4) == 0) ||
	       memchr(server.p, ':', server.len) != NULL;
}

struct resolv {
	const struct etc_request *q;
	struct buf *out;
	uint32_t servers;
};

static void
host_line(struct resolv *r, const char *line, size_t len)
{
	struct word w[WORDS_MAX];
	size_t count = words_of(line, len, w);

	if (count >= 2 && word_is(w[0], "nameserver")) {
		if (!r->q->host_network && is_out_of_reach(w[1]))
			return;
		r->servers++;
	}
	buf_put(r->out, line, len);
	buf_putc(r->out, '\n');
}

/* Appends the host's values for a keyword, separated by sep. Returns their
 * number. */
static uint32_t
host_values(const struct etc_request *q, const char *keyword, const char *sep,
	    struct buf *out)
{
	owned(arena_fini) struct arena a = { 0 };
	struct resolv_conf c = resolv_conf_read(q->host, &a);
	bool servers = str_eq(keyword, "nameserver");
	const struct strings *all = servers			? &c.nameservers
				    : str_eq(keyword, "search") ? &c.search
								: &c.options;
	uint32_t found = 0;

	for (uint32_t i = 0; i < all->count; i++)
		if (!servers || q->host_network ||
		    !is_out_of_reach(
			    (struct word){ all->v[i], strlen(all->v[i]) }))
			buf_printf(out, "%s%s", found++ ? sep : "", all->v[i]);
	return found;
}

static void
put_line(const struct etc_request *q, const char *keyword,
	 const struct strings *own, struct buf *out)
{
	bool servers = str_eq(keyword, "nameserver");
	const char *sep = servers ? "\nnameserver " : " ";
	struct buf values = { 0 };
	uint32_t count = own->count;

	for (uint32_t i = 0; i < own->count; i++)
		buf_printf(&values, "%s%s", i ? sep : "", own->v[i]);
	if (count == 0)
		count = host_values(q, keyword, sep, &values);
	if (count == 0 && servers)
		buf_puts(out, last_resort);
	else if (count > 0 && !str_eq(buf_cstr(&values), "."))
		buf_printf(out, "%s %s\n", keyword, buf_cstr(&values));
	buf_fini(&values);
}

/*
 * Uses the service's search domains and options, or else the host's. With
 * ndots:0, names without a dot are first looked up as they are: those are
 * service names.
 */
static void
inner_resolv_conf(const struct etc_request *q, struct buf *out)
{
	static const struct strings none;
	const struct dns_config *dns = q->spec->dns;
	struct buf options = { 0 };

	buf_printf(out, "nameserver %s\n", q->nameserver);
	put_line(q, "search", dns != NULL ? &dns->search : &none, out);
	put_line(q, "options", dns != NULL ? &dns->options : &none, &options);
	if (options.len == 0) {
		buf_puts(out, "options ndots:0\n");
	} else if (strstr(buf_cstr(&options), "ndots:") != NULL) {
		buf_put(out, options.p, options.len);
	} else {
		buf_put(out, options.p, options.len - 1);
		buf_puts(out, " ndots:0\n");
	}
	buf_fini(&options);
}

static bool
has_settings(const struct dns_config *dns)
{
	return dns != NULL &&
	       dns->nameservers.count + dns->search.count + dns->options.count >
		       0;
}

bool
etc_copies_resolver(const struct etc_request *q)
{
	return q->host_network && str_empty(q->nameserver) &&
	       !has_settings(q->spec->dns);
}

void
etc_resolv_conf(const struct etc_request *q, struct buf *out)
{
	const struct dns_config *dns = q->spec->dns;
	struct resolv r = { .q = q, .out = out };

	if (!str_empty(q->nameserver)) {
		inner_resolv_conf(q, out);
		return;
	}

	if (has_settings(dns)) {
		put_line(q, "search", &dns->search, out);
		put_line(q, "nameserver", &dns->nameservers, out);
		put_line(q, "options", &dns->options, out);
		return;
	}
	for (const char *at = q->host; *at != '\0';) {
		size_t len = strcspn(at, "\n");

		host_line(&r, at, len);
		at += len + (at[len] == '\n');
	}
	if (r.servers == 0 && !q->host_network)
		buf_puts(out, last_resort);
}

uint64_t
etc_hash(const struct buf *text)
{
	return text->len > 0 ? hash_add(HASH_BEGIN, text->p, text->len) : 0;
}
