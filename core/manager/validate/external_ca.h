/* external_ca.h - the rules for CAs outside the cluster. They sign if and only
 * if the cluster does not have its root's key. All functions fail with
 * -EINVAL. */
#ifndef CORE_MANAGER_VALIDATE_EXTERNAL_CA_H
#define CORE_MANAGER_VALIDATE_EXTERNAL_CA_H

#include "core/model/objects.h"

#define EXTERNAL_CAS_MAX 8

int external_ca_check(const struct ca_config *c, struct err *e);
/* has_key: the cluster will have the key of the root that signs. */
int external_ca_check_use(const struct ca_config *c, bool has_key,
			  struct err *e);

#endif
