/* name_clash.h - which stacks answer when a service calls a name. The nodes
 * answer by the same rule (core/overlay/names.h). */
#ifndef CORE_MANAGER_NAME_CLASH_H
#define CORE_MANAGER_NAME_CLASH_H

#include "core/state/state.h"

struct service_span {
	const struct service **v;
	uint32_t count;
};
struct service_span name_all_services(const struct state *s);

/* Returns NULL unless s is on the network. */
const struct network_attachment_config *name_attachment(const struct service *s,
							const char *network_id);
/* Returns the names by which caller can reach s, in a. */
struct strings name_all_for(const struct service *s,
			    const struct service *caller, struct arena *a);

struct name_owners {
	uint32_t stacks;   /* 1 if the caller's own stack has the name */
	const char *names; /* of their services */
};
struct name_owners name_owners(struct service_span all,
			       const struct service *caller, const char *name,
			       struct arena *a);
/* Returns the host names in the environment and the command of s. Its files are
 * not searched. */
struct strings name_all_called(const struct service *s, struct arena *a);
/* Like name_all_called(), for the service's health check. */
struct strings name_all_checked(const struct service *s, struct arena *a);
/* Returns whether one of the names leads from caller to s. */
bool name_is_among(const struct service *s, const struct service *caller,
		   struct strings names);
bool name_is_called(const struct service *s, const char *name);
/* Returns whether caller calls s by a name, or depends on it. */
bool name_is_needed(const struct service *s, const struct service *caller,
		    struct arena *a);

#endif
