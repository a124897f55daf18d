/* dns.c - the addresses in a server's answer, and lines of /etc/hosts. */
#include "net/socket/dns.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"

#define RCODE_BITS 0x0f /* of the fourth byte */

int
dns_answer(const uint8_t *p, size_t len, const uint8_t *query, size_t query_len,
	   struct ip ret[DNS_ADDRESSES_MAX], size_t *count)
{
	struct ip found[DNS_ADDRESSES_MAX];
	struct dns_question q;
	size_t n = *count;

	if (!dns_question_read(query, query_len, &q) || q.end != query_len)
		return -EINVAL;
	switch (dns_reply_read(p, len, query, &q,
			       (uint16_t)(query[0] << 8 | query[1]))) {
	case DNS_REPLY_STRANGE:
		return -EINVAL;
	case DNS_REPLY_NO_HELP:
		return -EAGAIN;
	case DNS_REPLY_NO_NAME:
		return -ENOENT;
	case DNS_REPLY_ANSWER:
		if ((p[3] & RCODE_BITS) != DNS_NOERROR)
			return -EAGAIN;
		break;
	}
	memcpy(found, ret, n * sizeof(*ret));
	if (!dns_addresses_read(p, len, &q, found, &n))
		return -EINVAL;
	memcpy(ret, found, n * sizeof(*ret));
	*count = n;
	return 0;
}

bool
hosts_line(char *line, const char *host, struct ip *ret)
{
	static const char space[] = " \t\r\n";
	char *save, *word;
	struct ip ip;

	line[strcspn(line, "#")] = '\0';
	word = strtok_r(line, space, &save);
	if (word == NULL || !ip_parse(word, &ip))
		return false;
	while ((word = strtok_r(NULL, space, &save)) != NULL) {
		if (str_cmp_nocase(word, host) != 0)
			continue;
		*ret = ip;
		return true;
	}
	return false;
}
