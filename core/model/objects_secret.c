/* objects_secret.c - the field tables of secrets and configs; see objects.c. */
#include "core/codec/fields.h"
#include "core/model/objects.h"

/* clang-format off */

#define THIS struct content_spec
TYPE(secret_spec, "SecretSpec",
	STRING(name, "Name", 1, 0),
	KVS(labels, "Labels", 2, 0),
	BYTES(data, "Data", 3, OMIT),
	PTR(driver, "Driver", 4, OMIT, driver),
	PTR(templating, "Templating", 5, OMIT, driver));
TYPE(config_spec, "ConfigSpec",
	STRING(name, "Name", 1, 0),
	KVS(labels, "Labels", 2, 0),
	BYTES(data, "Data", 3, OMIT),
	PTR(driver, "Driver", 4, INTERNAL, driver),
	PTR(templating, "Templating", 5, OMIT, driver));
#undef THIS

#define THIS struct content_owner
TYPE(secret, "Secret",
	EMBED(head, "head", 1, object, object_head_type),
	ROW(spec, "Spec", 2, FIELD_STRUCT, 0, true, &secret_spec_type, NULL),
	STRING(content, "Content", 3, INTERNAL),
	U64(rotated_after, "RotatedAfter", 4, INTERNAL));
TYPE(config, "Config",
	EMBED(head, "head", 1, object, object_head_type),
	ROW(spec, "Spec", 2, FIELD_STRUCT, 0, true, &config_spec_type, NULL),
	STRING(content, "Content", 3, INTERNAL),
	U64(rotated_after, "RotatedAfter", 4, INTERNAL));
#undef THIS

#define THIS struct content
TYPE(content, "Content",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(owner, "Owner", 2, INTERNAL),
	BOOL(is_template, "IsTemplate", 3, INTERNAL),
	BYTES(data, "Data", 4, INTERNAL));
#undef THIS
