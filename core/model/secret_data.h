/*
 * secret_data.h - the secrets and configs that a container uses. Its spec has
 * only references; nodes get the contents from the leader when a task needs
 * them.
 */
#ifndef CORE_MODEL_SECRET_DATA_H
#define CORE_MODEL_SECRET_DATA_H

#include "core/model/objects.h"

/* Contents travel in pieces of this many bytes. */
#define CONTENT_PIECE_MAX 65536

/*
 * Walks the references that become files, secrets first: returns the i-th, and
 * whether it is a secret; or NULL after the last one. c may be NULL. Runtime
 * configs are left out.
 */
const struct content_ref *secret_data_at(const struct container_spec *c,
					 uint32_t i, bool *ret_secret);

/* Returns true if c uses the content with this ID. */
bool secret_data_is_used(const struct container_spec *c,
			 const char *content_id);

/* Adds the IDs of the contents that c uses. */
void secret_data_list(const struct container_spec *c, struct arena *a,
		      struct strings *ret);

/* A container label with the comma-separated images that hold the files of its
 * large parcels (core/protocol/volume/parcel.h). */
#define LABEL_FILES "swarm.files"
#define FILES_DOMAIN "files.invalid"
#define FILES_REPOSITORY FILES_DOMAIN "/" /* the prefix of their names */

struct strings secret_data_images(const struct container_spec *c,
				  struct arena *a);
/* Also true for the name under which a node stores a deployer's upload. */
bool secret_data_is_files_image(const char *name);

/* Returns whether the specs differ in nothing but file bundles, whose contents
 * in from are all among these IDs. */
bool secret_data_only_bundles_differ(const struct task_spec *from,
				     const struct task_spec *to,
				     const struct strings *contents);

#endif
