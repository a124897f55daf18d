/* external_ca.c - see external_ca.h. */
#include "core/manager/validate/external_ca.h"

#include <errno.h>

#include "core/base/str.h"

int
external_ca_check(const struct ca_config *c, struct err *e)
{
	if (c->external.count > EXTERNAL_CAS_MAX)
		return err_set(e, -EINVAL,
			       "a cluster can have %d external CAs at most",
			       EXTERNAL_CAS_MAX);
	for (uint32_t i = 0; i < c->external.count; i++)
		if (!str_eq(c->external.v[i].protocol, "cfssl") ||
		    !str_starts(str_or(c->external.v[i].url, ""), "https://"))
			return err_set(e, -EINVAL,
				       "invalid external CA: expected "
				       "protocol=cfssl,url=https://...");
	return 0;
}

int
external_ca_check_use(const struct ca_config *c, bool has_key, struct err *e)
{
	if (has_key && c->external.count > 0)
		return err_set(e, -EINVAL,
			       "the external CA would not be used, because the "
			       "cluster has the private key of its root "
			       "certificate: use \"docker swarm ca --rotate "
			       "--ca-cert FILE --external-ca ...\"");
	if (!has_key && c->external.count == 0)
		return err_set(
			e, -EINVAL,
			"invalid cluster specification: a signing CA cert "
			"needs its signing CA key, or an external CA");
	return 0;
}
