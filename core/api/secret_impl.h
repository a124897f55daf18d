/* secret_impl.h - shared by the control_secret*.c files. */
#ifndef CORE_API_SECRET_IMPL_H
#define CORE_API_SECRET_IMPL_H

#include "core/model/objects.h"

#define GOLANG "golang" /* the only kind of templates, as in Docker */

#endif
