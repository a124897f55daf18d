/* security.h - the words of Docker's --security-opt and Compose's
 * security_opt. */
#ifndef CORE_MODEL_HOST_SECURITY_H
#define CORE_MODEL_HOST_SECURITY_H

#include "core/model/objects.h"

/* Applies "NAME=VALUE", "NAME:VALUE" or "NAME". Returns false if it is not
 * supported. For the caller's own seccomp profile, sets the mode "custom" and
 * *ret_profile to the value, which the caller reads; otherwise to NULL. */
bool security_option_apply(const char *text, struct arena *a,
			   struct privileges *p, const char **ret_profile);

#endif
