/* bundle_impl.h - the parts of bundle_write() in other files. Each writes
 * members of the object that is open. */
#ifndef EXEC_OCI_BUNDLE_IMPL_H
#define EXEC_OCI_BUNDLE_IMPL_H

#include "core/base/json.h"
#include "exec/oci/bundle.h"

/* "resources" and "devices" of "linux" */
void bundle_put_resources(struct json *w, const struct bundle *b);
void bundle_put_nodes(struct json *w, const struct bundle *b);

#endif
