/* hostname.c - see hostname.h. */
#include "core/model/stack/hostname.h"

#include <string.h>

#include "core/base/sha256.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"

#define HEX_DIGITS "0123456789abcdef"

bool
hostname_is_stable(const struct service_spec *spec)
{
	return behavior_has(&spec->labels, BEHAVIOR_HAS_STABLE_HOSTNAME) &&
	       !mode_is_job(mode_of(spec)) && spec->task.container != NULL &&
	       str_empty(spec->task.container->hostname);
}

bool
hostname_is_short_id(const char *name)
{
	return name != NULL && strspn(name, HEX_DIGITS) == SHORT_ID_LEN &&
	       name[SHORT_ID_LEN] == '\0';
}

const char *
hostname_key(uint64_t slot, const char *node_id, struct arena *a)
{
	return slot == 0 ? str_or(node_id, "")
			 : arena_printf(a, "%llu", (unsigned long long)slot);
}

/* Data on users' disks depends on this function: its results must not change.
 * The first digit is a letter, because resolvers read some names that consist
 * of digits as IPv4 addresses. */
static const char *
derive(const char *service, const char *key, struct arena *a)
{
	char *name = arena_alloc(a, SHORT_ID_LEN + 1);
	uint8_t digest[SHA256_LEN];
	struct sha256 hash;

	sha256_init(&hash);
	sha256_put(&hash, service, strlen(service) + 1);
	sha256_put(&hash, key, strlen(key));
	sha256_get(&hash, digest);
	str_hex(digest, SHORT_ID_LEN / 2, name);
	name[0] = (char)('a' + digest[SHA256_LEN - 1] % 6);
	return name;
}

const char *
hostname_of_slot(const struct service *s, const char *key, struct arena *a)
{
	return kvs_get(&s->hostnames, key) ?: derive(s->spec.name, key, a);
}

const char *
hostname_of_container(const struct task_status *status, struct arena *a)
{
	const char *id = status->container != NULL
				 ? str_or(status->container->container_id, "")
				 : "";

	if (!str_empty(status->hostname))
		return status->hostname;
	return strspn(id, HEX_DIGITS) > SHORT_ID_LEN
		       ? arena_strndup(a, id, SHORT_ID_LEN)
		       : NULL;
}
