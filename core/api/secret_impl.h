/* secret_impl.h - shared by the control_secret*.c files. */
#ifndef CORE_API_SECRET_IMPL_H
#define CORE_API_SECRET_IMPL_H

#include "core/model/objects.h"

#define GOLANG "golang" /* the only kind of templates, as in Docker */

struct ref_list {
	struct content_ref *v;
	uint32_t count;
};
/* Returns the secrets or the configs of c, which may be NULL. */
struct ref_list control_secret_list_of(const struct container_spec *c,
				       enum object_type type);
bool control_secret_is_used(const struct service_spec *spec,
			    const struct content_owner *o);

#endif
