/* text.c - parses the values of service flags; see text.h. For
 * mounts see mount_text.c. */
#include "net/cli/service/text.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/port.h"
#include "net/cli/command.h"

int
text_to_ulimit(const char *s, struct arena *a, struct ulimit *ret,
	       struct err *e)
{
	static const char *const names[] = {
		"core",	   "cpu",      "data",	 "fsize",      "locks",
		"memlock", "msgqueue", "nice",	 "nofile",     "nproc",
		"rss",	   "rtprio",   "rttime", "sigpending", "stack",
	};
	const char *eq = strchr(s, '=');
	const char *colon = eq ? strchr(eq, ':') : NULL;
	const char *soft;
	bool known = false;

	if (eq == NULL)
		return err_set(e, -EINVAL, "invalid ulimit argument: %s", s);
	ret->name = arena_strndup(a, s, (size_t)(eq - s));
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		known = known || str_eq(ret->name, names[i]);
	if (!known)
		return err_set(e, -EINVAL, "invalid ulimit type: %s",
			       ret->name);
	soft = colon ? arena_strndup(a, eq + 1, (size_t)(colon - eq - 1))
		     : eq + 1;
	if (!str_to_i64(soft, &ret->soft))
		return err_set(e, -EINVAL,
			       "strconv.ParseInt: parsing \"%s\": invalid "
			       "syntax",
			       soft);
	ret->hard = ret->soft;
	if (colon != NULL && !str_to_i64(colon + 1, &ret->hard))
		return err_set(e, -EINVAL,
			       "strconv.ParseInt: parsing \"%s\": invalid "
			       "syntax",
			       colon + 1);
	if (ret->hard != -1 && ret->soft > ret->hard)
		return err_set(e, -EINVAL,
			       "ulimit soft limit must be less than or equal "
			       "to hard limit: %lld > %lld",
			       (long long)ret->soft, (long long)ret->hard);
	return 0;
}

/* ---- ports ----------------------------------------------------------- */

static int
long_port_field(const char *key, const char *value, struct port_config *p,
		struct err *e)
{
	int mode;

	if (str_eq(key, "protocol")) {
		if (enum_from_name(&port_protocol_names, value) > 0)
			return text_to_protocol(value, &p->protocol, e);
		return err_set(e, -EINVAL, "invalid protocol value '%s'",
			       value);
	}
	if (str_eq(key, "mode")) {
		mode = enum_from_name(&publish_mode_names, value);
		if (mode <= 0)
			return err_set(e, -EINVAL,
				       "invalid publish mode value (%s): must "
				       "be either 'ingress' or 'host'",
				       value);
		p->publish_mode = mode;
		return 0;
	}
	if (str_eq(key, "target") && text_to_port(value, &p->target_port))
		return 0;
	if (str_eq(key, "published") &&
	    (str_eq(value, "0") || text_to_port(value, &p->published_port)))
		return 0;
	if (str_eq(key, "target") || str_eq(key, "published"))
		return err_set(e, -EINVAL,
			       "invalid %s port (%s): value must be an "
			       "integer: invalid syntax",
			       key, value);
	return err_set(e, -EINVAL, "invalid field key: %s", key);
}

static int
long_port(const char *s, struct arena *a, struct ports *ret, struct err *e)
{
	struct port_config *p = arena_alloc(a, sizeof(*p));
	struct strings fields;

	p->protocol = PROTO_TCP;
	p->publish_mode = PUBLISH_INGRESS;
	if (text_to_fields(s, a, &fields, e) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < fields.count; i++) {
		const char *value, *key = field_key(fields.v[i], a, &value);

		if (value == NULL)
			return err_set(e, -EINVAL, "invalid field: %s",
				       fields.v[i]);
		if (str_eq(key, "host_ip") || str_eq(key, "host-ip"))
			p->host_ip = text_to_host_ip(value, a);
		else if (str_eq(key, "allow"))
			strings_add(&p->allow, a, value);
		else if (long_port_field(key, text_lower(value, a), p, e) < 0)
			return -EINVAL;
	}
	if (p->target_port == 0)
		return err_set(e, -EINVAL, "missing mandatory field 'target'");
	*ret = (struct ports){ p, 1 };
	return port_check_limits(p, e);
}

int
text_to_ports(const char *s, struct arena *a, struct ports *ret, struct err *e)
{
	if (strchr(s, '=') != NULL)
		return long_port(s, a, ret, e);
	return text_to_short_ports(s, a, ret, e);
}

int
text_to_preference(const char *s, struct arena *a, struct preference *ret,
		   struct err *e)
{
	const char *equals = strchr(s, '=');

	if (equals == NULL)
		return err_set(e, -EINVAL,
			       "placement preference must be of the format "
			       "\"<strategy>=<arg>\"");
	if (!str_starts(s, "spread="))
		return err_set(e, -EINVAL,
			       "unsupported placement preference %.*s (only "
			       "spread is supported)",
			       (int)(equals - s < 80 ? equals - s : 80), s);
	ret->spread = arena_alloc(a, sizeof(*ret->spread));
	ret->spread->descriptor = arena_strdup(a, equals + 1);
	return 0;
}

/* ---- for the flag tables --------------------------------------------- */

int
ip_check(const char *s, struct err *e)
{
	unsigned char addr[16];

	if (inet_pton(AF_INET, s, addr) == 1 ||
	    inet_pton(AF_INET6, s, addr) == 1)
		return 0;
	return err_set(e, -EINVAL, "IP address is not correctly formatted: %s",
		       s);
}

int
env_check(const char *s, struct err *e)
{
	if (*s != '\0' && *s != '=')
		return 0;
	return err_set(e, -EINVAL, "invalid environment variable: %s", s);
}

int
sysctl_check(const char *s, struct err *e)
{
	const char *eq = strchr(s, '=');

	if (eq != NULL && eq != s)
		return 0;
	return err_set(e, -EINVAL, "sysctl '%s' is not KEY=VALUE", s);
}

int
label_check(const char *s, struct err *e)
{
	size_t skip = strspn(s, " \t"), len = strcspn(s, "=");

	if (len <= skip)
		return err_set(e, -EINVAL, "invalid label '%s': empty name", s);
	if (skip > 0 || strcspn(s, " \t\n") < len)
		return err_set(e, -EINVAL, "label '%.*s' contains whitespaces",
			       (int)(len - skip), s + skip);
	return 0;
}

int
port_check(const char *s, struct err *e)
{
	struct ports ports;
	struct arena a;
	int r;

	arena_init(&a);
	r = text_to_ports(s, &a, &ports, e);
	arena_fini(&a);
	return r;
}

int
pref_check(const char *s, struct err *e)
{
	struct preference pref;
	struct arena a;
	int r;

	arena_init(&a);
	r = text_to_preference(s, &a, &pref, e);
	arena_fini(&a);
	return r;
}

int
ulimit_check(const char *s, struct err *e)
{
	struct ulimit u;
	struct arena a;
	int r;

	arena_init(&a);
	r = text_to_ulimit(s, &a, &u, e);
	arena_fini(&a);
	return r;
}

int
host_check(const char *s, struct err *e)
{
	const char *host;
	struct arena a;
	int r;

	arena_init(&a);
	r = text_to_host(s, &a, &host, e);
	arena_fini(&a);
	return r;
}

int
words_check(const char *s, struct err *e)
{
	struct strings words;
	struct arena a;
	int r;

	arena_init(&a);
	r = text_to_words(s, &a, &words, e);
	arena_fini(&a);
	return r;
}
