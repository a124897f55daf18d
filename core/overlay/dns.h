/*
 * dns.h - DNS messages, for a server that answers with addresses and names and
 * forwards other queries: reads a query, writes an answer, and checks the
 * answer of another server (RFC 1035, 5452, 9619; EDNS: RFC 6891). Pure. Only
 * this code parses what tasks and DNS servers send.
 */
#ifndef CORE_OVERLAY_DNS_H
#define CORE_OVERLAY_DNS_H

#include "core/base/base.h"
#include "core/base/ip.h"
#include "core/codec/type.h"

#define DNS_HEADER 12
#define DNS_NAME_BYTES 255 /* encoded */
#define DNS_TEXT_MAX 256   /* as text with dots and NUL */
#define DNS_UDP_MIN 512	   /* every client accepts this; any question fits */
#define DNS_UDP_MAX 4096   /* larger EDNS sizes are treated as this */
#define DNS_TCP_MAX 65535
#define DNS_QUERY_MAX (DNS_HEADER + DNS_NAME_BYTES + 4)
#define DNS_ADDRESSES_MAX 8 /* taken from one answer */

enum dns_type {
	DNS_TYPE_A = 1,
	DNS_TYPE_NS = 2,
	DNS_TYPE_CNAME = 5,
	DNS_TYPE_PTR = 12,
	DNS_TYPE_TXT = 16,
	DNS_TYPE_AAAA = 28,
	DNS_TYPE_OPT = 41,
	DNS_TYPE_IXFR = 251,
	DNS_TYPE_AXFR = 252,
	DNS_TYPE_ANY = 255,
};
enum dns_class { DNS_CLASS_IN = 1, DNS_CLASS_ANY = 255 };
enum dns_rcode {
	DNS_NOERROR = 0,
	DNS_FORMERR = 1,
	DNS_SERVFAIL = 2,
	DNS_NXDOMAIN = 3,
	DNS_NOTIMP = 4,
	DNS_REFUSED = 5,
	DNS_BADVERS = 16, /* EDNS */
};

struct dns_question {
	/* DNS_NOERROR, or the error to answer with */
	enum dns_rcode rcode;
	uint16_t type, class;
	/* Lower case, without the final dot. A byte other than a letter, digit,
	 * '-' or '_' is '?'. */
	char name[DNS_TEXT_MAX];
	/* End of the question in the message. 0: it could not be read. */
	size_t end;
	bool edns, dnssec_ok;
	/* Largest answer that the client accepts: 512 without EDNS, never above
	 * DNS_UDP_MAX. */
	size_t udp_size;
};

/* Returns false if the packet is not a query and must be ignored. */
bool dns_question_read(const void *p, size_t len, struct dns_question *ret);

/* An answer under construction, in the caller's buffer. */
struct dns_writer {
	uint8_t *p;
	size_t size, len;
	unsigned answers;
	bool truncated;
};
/* Starts the answer to the query that q was read from. size is at least
 * DNS_UDP_MIN. */
void dns_begin(struct dns_writer *w, uint8_t *p, size_t size, const void *query,
	       const struct dns_question *q);
/* A record that does not fit is left out, and the answer marked as
 * truncated. */
void dns_put_a(struct dns_writer *w, uint32_t ip, uint32_t ttl);
void dns_put_ptr(struct dns_writer *w, const char *name, uint32_t ttl);
/* Completes the answer and returns its length. */
size_t dns_end(struct dns_writer *w, const struct dns_question *q,
	       enum dns_rcode rcode);

/* Returns the length of the query, or 0 if name is not a valid DNS name. */
size_t dns_query_write(uint8_t ret[DNS_QUERY_MAX], uint16_t id,
		       const char *name, enum dns_type type);

/* The answer of another server to a query that was forwarded with our own
 * ID. */
enum dns_reply {
	DNS_REPLY_STRANGE = 1, /* does not match the query: possibly forged */
	/* SERVFAIL or REFUSED: another server may know */
	DNS_REPLY_NO_HELP,
	DNS_REPLY_NO_NAME, /* NXDOMAIN */
	DNS_REPLY_ANSWER,
};
enum dns_reply dns_reply_read(const void *p, size_t len, const void *query,
			      const struct dns_question *q, uint16_t id);
/*
 * Appends the addresses of a DNS_REPLY_ANSWER to ret, which already holds
 * *count. The owner names of the records are ignored: a recursive server
 * answers with the addresses of the name, through any chain of aliases.
 * Returns false if the answer is malformed; a truncated one gives what fitted.
 */
bool dns_addresses_read(const void *p, size_t len, const struct dns_question *q,
			struct ip ret[DNS_ADDRESSES_MAX], size_t *count);
/* Returns the NS, CNAME or TXT records of a DNS_REPLY_ANSWER that have the name
 * and type of q, up to the first malformed record. Of a TXT record, only the
 * first string is read. */
struct strings dns_texts_read(const void *p, size_t len,
			      const struct dns_question *q, struct arena *a);
/* Returns the longest TTL among the records of a DNS_REPLY_ANSWER that have the
 * type of q, in seconds; or 0. */
uint32_t dns_ttl_read(const void *p, size_t len, const struct dns_question *q);
/*
 * Turns another server's answer into the answer to query: restores its ID and
 * the case of its name. If it is longer than most (at least DNS_UDP_MIN), it is
 * replaced by an empty, truncated one. Returns the length.
 */
size_t dns_reply_fit(void *p, size_t len, const void *query,
		     const struct dns_question *q, size_t most);

/* Reads "4.3.2.1.in-addr.arpa" as 1.2.3.4. Returns false for other names. */
bool dns_reverse_read(const char *name, uint32_t *ret);

#endif
