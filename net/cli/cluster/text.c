/* text.c - converts and checks values of the cluster's flags; see
 * cluster.h. Pure. */
#include <errno.h>
#include <string.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "net/cli/cluster/cluster.h"

/* ---- addresses ------------------------------------------------------- */

/* Returns the text behind the port's colon, or NULL if there is no port. */
static const char *
port_of(const char *s)
{
	const char *colon = strrchr(s, ':');
	struct ip ip;

	if (colon == NULL || ip_parse(s, &ip))
		return NULL; /* the colons of ::1 do not separate a port */
	return s[0] == '[' && colon[-1] != ']' ? NULL : colon + 1;
}

static const char *
without_scheme(const char *s)
{
	return str_starts(s, "tcp://") ? s + strlen("tcp://") : s;
}

int
node_addr_check(const char *s, struct err *e)
{
	const char *port = port_of(without_scheme(s));
	uint64_t n = 0;

	if (str_empty(port) || (str_to_u64(port, &n) && n <= UINT16_MAX))
		return 0;
	return err_set(e, -EINVAL,
		       "parse \"tcp://%.100s\": invalid port \":%.20s\" after "
		       "host",
		       without_scheme(s), port);
}

const char *
text_to_node_addr(const char *s, struct arena *a)
{
	const char *port, *host;
	bool bare;

	s = without_scheme(s);
	port = port_of(s);
	host = port ? arena_strndup(a, s, (size_t)(port - s - 1)) : s;
	/* An IPv6 address needs brackets before a port. */
	bare = strchr(host, ':') != NULL && host[0] != '[';
	return arena_printf(a, "%s%s%s:%s", bare ? "[" : "",
			    str_or(host, "0.0.0.0"), bare ? "]" : "",
			    str_or(port, CLUSTER_PORT));
}

int
pools_check(const char *s, struct err *e)
{
	struct strings pools;
	struct ip_net net;
	struct arena a;
	int r;

	arena_init(&a);
	r = text_to_fields(s, &a, &pools, e);
	for (uint32_t i = 0; r == 0 && i < pools.count; i++)
		if (!ip_net_parse(text_trim(pools.v[i], &a), &net))
			r = err_set(e, -EINVAL,
				    "invalid string being converted to CIDR: "
				    "%.60s",
				    pools.v[i]);
	arena_fini(&a);
	return r;
}

/* ---- words ----------------------------------------------------------- */

int
u32_check(const char *s, struct err *e)
{
	uint64_t n = 0;
	int r = text_to_u64(s, &n, e);

	if (r == 0 && n > UINT32_MAX)
		return err_set(e, -ERANGE,
			       "strconv.ParseUint: parsing \"%.40s\": value "
			       "out of range",
			       s);
	return r;
}

int
text_to_availability(const char *s, const char **ret, struct err *e)
{
	static const char *const words[] = { "active", "pause", "drain" };

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (str_cmp_nocase(s, words[i]) == 0) {
			*ret = words[i];
			return 0;
		}
	return err_set(e, -EINVAL,
		       "invalid availability \"%.60s\", only active, pause and "
		       "drain are supported",
		       s);
}
