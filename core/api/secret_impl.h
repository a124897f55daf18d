/* secret_impl.h - shared by the control_secret*.c files. */
#ifndef CORE_API_SECRET_IMPL_H
#define CORE_API_SECRET_IMPL_H

#include "core/model/objects.h"

#define GOLANG "golang" /* the only kind of templates, as in Docker */

bool control_secret_is_used(const struct service_spec *spec,
			    const struct content_owner *o);

#endif
