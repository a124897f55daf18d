/* secrets.h - what the commands of secrets and configs share with those of
 * services: values of flags, and the references in a service's spec. */
#ifndef NET_CLI_SERVICE_SECRETS_H
#define NET_CLI_SERVICE_SECRETS_H

#include "core/model/objects.h"
#include "net/cli/command.h"

/* Check a value of --secret or --config: "db", or
 * "source=db,target=password,uid=0,gid=0,mode=0444". */
int secret_ref_check(const char *s, struct err *e);
int config_ref_check(const char *s, struct err *e);

/* Apply --secret and --config to a new spec, and --secret-rm, --secret-add and
 * the same of configs to an existing one. The daemon finds the objects by their
 * names. */
void content_create(const struct parsed *p, struct container_spec *c,
		    struct arena *a);
void content_update(const struct parsed *p, struct container_spec *c,
		    struct arena *a);

#endif
