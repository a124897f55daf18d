/* identity_addr.c - see identity_addr.h. */
#include "core/node/member/identity_addr.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/host/encryption.h"

#define BAD_LISTEN                                                             \
	"listen address must be an IP address or network interface (with "     \
	"optional port number)"
#define BAD_ADVERTISE                                                          \
	"advertise address must be a non-zero IP address or network "          \
	"interface (with optional port number)"

#define BAD_DATA_PATH                                                          \
	"data path address must be a non-zero IP address or network interface"

/* A host and a port; 0: no port given. */
struct split {
	char host[LINK_ADDR_MAX];
	unsigned port;
};

static bool
is_unspecified(const char *host)
{
	return str_eq(host, "0.0.0.0") || str_eq(host, "::");
}

static bool
read_port(const char *s, unsigned *ret)
{
	uint64_t v;

	if (!str_to_u64(s, &v) || v == 0 || v > 65535)
		return false;
	*ret = (unsigned)v;
	return true;
}

/* Splits HOST:PORT. Returns false if s is malformed, or longer than a DNS name
 * may be. */
static bool
split(const char *s, struct split *ret)
{
	const char *colon = strrchr(s, ':');
	size_t len = strlen(s);
	struct ip ip;

	*ret = (struct split){ 0 };
	if (len == 0 || len > 200)
		return false;
	if (!ip_parse(s, &ip) && colon != NULL && s[len - 1] != ']') {
		if (!read_port(colon + 1, &ret->port))
			return false;
		len = (size_t)(colon - s);
	}
	if (len >= 2 && s[0] == '[' && s[len - 1] == ']') {
		s++;
		len -= 2;
	}
	memcpy(ret->host, s, len);
	if (strchr(ret->host, ':') != NULL && !ip_parse(ret->host, &ip))
		return false;
	return len > 0 && strpbrk(ret->host, " /[]") == NULL;
}

static void
join(const char *host, unsigned port, char ret[LINK_ADDR_MAX])
{
	snprintf(ret, LINK_ADDR_MAX,
		 strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
}

int
addr_with_port(const char *s, unsigned port, char ret[LINK_ADDR_MAX],
	       struct err *e)
{
	struct split at;

	if (!split(str_or(s, ""), &at))
		return err_set(e, -EINVAL,
			       "invalid address \"%.200s\": want HOST:PORT",
			       str_or(s, ""));
	join(at.host, at.port != 0 ? at.port : port, ret);
	return 0;
}

/* Finds the address of the named interface, preferring IPv4. Fails with -ENOENT
 * if there is no such interface, and with -EINVAL if it has several IPv4
 * addresses. */
static int
of_interface(const char *name, const struct host_addrs *have, const char **ret,
	     struct err *e)
{
	const char *found[2] = { NULL, NULL };

	for (size_t i = 0; have != NULL && i < have->count; i++) {
		const char *ip = have->v[i].ip;
		bool v6 = strchr(ip, ':') != NULL;

		if (!str_eq(have->v[i].name, name))
			continue;
		if (found[v6] != NULL && !v6)
			return err_set(
				e, -EINVAL,
				"interface %s has more than one IPv4 address "
				"(%s and %s): specify which one to use",
				name, found[v6], ip);
		if (found[v6] == NULL)
			found[v6] = ip;
	}
	*ret = found[0] != NULL ? found[0] : found[1];
	return *ret != NULL ? 0 : -ENOENT;
}

/* Other hosts cannot reach this one by its loopback address or by bridges for
 * containers. */
static bool
leads_here(const struct host_addr *a)
{
	return !str_eq(a->name, "lo") && !str_starts(a->name, "swarm") &&
	       !str_starts(a->name, "docker");
}

/* Returns true if host looks like an interface ("eth7", "enp3s0", "wlan0"). The
 * kernel and udev use such names, and hosts rarely have them. */
static bool
names_interface(const char *host)
{
	static const char *const kinds[] = { "eth",  "eno", "ens",  "enp",
					     "wlan", "wlp", "bond", "wg",
					     "tun",  "tap", "team", "br" };

	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		const char *rest = host + strlen(kinds[i]);

		if (str_starts(host, kinds[i]) && *rest >= '0' && *rest <= '9')
			return strpbrk(rest, ".-") == NULL;
	}
	return false;
}

/* Fails with a message that lists the existing interfaces. */
static int
no_interface(const char *want, const char *name, const struct host_addrs *have,
	     struct err *e)
{
	char list[200] = "";
	size_t len = 0;

	for (size_t i = 0; have != NULL && i < have->count; i++) {
		const struct host_addr *a = &have->v[i];

		if (!leads_here(a) ||
		    len + strlen(a->name) + strlen(a->ip) + sizeof(", on ") >=
			    sizeof(list))
			continue;
		len += (size_t)snprintf(list + len, sizeof(list) - len,
					"%s%s on %s", len > 0 ? ", " : "",
					a->ip, a->name);
	}
	return err_set(e, -EINVAL,
		       "%s, and this host has no interface \"%.60s\"%s%s", want,
		       name, len > 0 ? "; it has " : "", list);
}

static int
choose_listen(const char *given, const struct host_addrs *have,
	      struct split *at, struct err *e)
{
	const char *ip;
	struct ip parsed;
	int r;

	if (!split(str_or(given, "0.0.0.0"), at))
		return err_set(e, -EINVAL, "%s, and not \"%.200s\"", BAD_LISTEN,
			       given);
	if (at->port == 0)
		at->port = MANAGER_PORT;
	if (ip_parse(at->host, &parsed))
		return 0;
	r = of_interface(at->host, have, &ip, e);
	if (r == -ENOENT)
		return no_interface(BAD_LISTEN, at->host, have, e);
	if (r < 0)
		return r;
	snprintf(at->host, sizeof(at->host), "%s", ip);
	return 0;
}

/* Sets fixed if the user gave an address or a host name. The address of an
 * interface may change. */
static int
choose_advertise(const char *given, const struct host_addrs *have,
		 struct split *at, bool *fixed, struct err *e)
{
	const char *ip;
	int r;

	*fixed = true;
	if (!split(given, at) || is_unspecified(at->host))
		return err_set(e, -EINVAL, "%s, and not \"%.200s\"",
			       BAD_ADVERTISE, given);
	r = of_interface(at->host, have, &ip, e);
	if (r == -EINVAL)
		return r;
	if (r == -ENOENT && names_interface(at->host))
		return no_interface(BAD_ADVERTISE, at->host, have, e);
	if (r == 0) {
		*fixed = false;
		snprintf(at->host, sizeof(at->host), "%s", ip);
	}
	return 0;
}

/* Returns the host's address equal to given, or NULL if the host does not have
 * it. */
static const char *
own_addr(const struct host_addrs *have, const char *given)
{
	struct ip ip, own;

	if (!ip_parse(given, &ip))
		return NULL;
	for (size_t i = 0; have != NULL && i < have->count; i++)
		if (ip_parse(have->v[i].ip, &own) &&
		    memcmp(&ip, &own, sizeof(ip)) == 0)
			return have->v[i].ip;
	return NULL;
}

bool
addr_is_foreign(const char *given, const struct host_addrs *have)
{
	struct split at;
	struct ip ip;

	return split(str_or(given, ""), &at) && ip_parse(at.host, &ip) &&
	       !is_unspecified(at.host) && have->count > 0 &&
	       own_addr(have, at.host) == NULL;
}

int
addr_data_path(const char *given, const struct host_addrs *have,
	       char ret[IP_TEXT_MAX], struct err *e)
{
	const char *found;

	ret[0] = '\0';
	if (str_empty(given))
		return 0;
	found = own_addr(have, given);
	if (found == NULL && of_interface(given, have, &found, e) == -EINVAL)
		return -EINVAL;
	if (found == NULL && names_interface(given))
		return no_interface(BAD_DATA_PATH, given, have, e);
	if (found == NULL)
		return err_set(e, -EINVAL,
			       "%s of this host, and not \"%.100s\"",
			       BAD_DATA_PATH, given);
	snprintf(ret, IP_TEXT_MAX, "%s", found);
	return 0;
}

/* Returns the nth address (from 0) of one family that other nodes can reach; or
 * NULL. */
static const struct host_addr *
nth_addr(const struct host_addrs *have, bool v6, size_t nth)
{
	for (size_t i = 0; have != NULL && i < have->count; i++) {
		const struct host_addr *a = &have->v[i];

		if ((strchr(a->ip, ':') != NULL) == v6 && leads_here(a) &&
		    nth-- == 0)
			return a;
	}
	return NULL;
}

struct strings
addr_private(const struct host_addrs *have, struct arena *a)
{
	struct strings ret = { 0 };
	const struct host_addr *at;

	for (size_t i = 0; ret.count < ADDR_PRIVATE_MAX &&
			   (at = nth_addr(have, false, i)) != NULL;
	     i++)
		if (!ip_text_is_public(at->ip))
			strings_add(&ret, a, at->ip);
	return ret;
}

/* Returns the address to use without a default route: the first one, if
 * possible IPv4. */
static const char *
first_addr(const struct host_addrs *have)
{
	const struct host_addr *a = nth_addr(have, false, 0);

	if (a == NULL)
		a = nth_addr(have, true, 0);
	return a != NULL ? a->ip : "127.0.0.1";
}

int
addr_check_sole(const struct host_addrs *have, struct err *e)
{
	bool v6 = nth_addr(have, false, 0) == NULL;
	const struct host_addr *first = nth_addr(have, v6, 0);
	const struct host_addr *next = nth_addr(have, v6, 1);

	if (next == NULL)
		return 0;
	return err_set(e, -EINVAL,
		       "could not choose an IP address to advertise since this "
		       "system has several (%s on %s, %s on %s) and no default "
		       "route",
		       first->ip, first->name, next->ip, next->name);
}

int
addr_choose(const char *listen, const char *advertise,
	    const struct host_addrs *have, const char *default_addr,
	    struct addr *ret, struct err *e)
{
	struct split on, at = { 0 };
	bool fixed = true, guessed = false;
	int r = choose_listen(listen, have, &on, e);

	if (r == 0 && !str_empty(advertise))
		r = choose_advertise(advertise, have, &at, &fixed, e);
	if (r < 0)
		return r;
	/* Prefer IPv4 if the host has it. */
	if (default_addr != NULL && strchr(default_addr, ':') != NULL &&
	    nth_addr(have, false, 0) != NULL)
		default_addr = NULL;
	if (str_empty(advertise) && is_unspecified(on.host)) {
		snprintf(at.host, sizeof(at.host), "%s",
			 str_or(default_addr, first_addr(have)));
		guessed = default_addr == NULL;
		fixed = false;
	} else if (str_empty(advertise)) {
		snprintf(at.host, sizeof(at.host), "%s", on.host);
	}
	if (at.port == 0)
		at.port = on.port;
	/* The user did not ask for IPv4 only, and other nodes may reach this
	 * host by IPv6, whatever it advertises. */
	if (str_eq(on.host, "0.0.0.0"))
		snprintf(on.host, sizeof(on.host), "::");
	ret->guessed = guessed;
	join(on.host, on.port, ret->listen);
	join(at.host, at.port, ret->advertise);
	snprintf(ret->host, sizeof(ret->host), "%s", at.host);
	if (fixed)
		join(at.host, at.port, ret->announced);
	else
		snprintf(ret->announced, sizeof(ret->announced), ":%u",
			 at.port);
	return 0;
}
