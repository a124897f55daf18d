/* stack.c - see stack.h. */
#include "core/protocol/stack.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/protocol/request.h"
#include "core/model/naming.h"

/* clang-format off */
#define THIS struct stack_service
LOCAL_TYPE(stack_service, "StackService",
	STRUCT(spec, "Spec", 1, 0, service_spec),
	STRING(registry_auth, "RegistryAuth", 2, OMIT),
	STRING(id, "ID", 4, OMIT),
	STRINGS(unnamed, "Unnamed", 5, OMIT),
	BOOL(follows_tag, "FollowsTag", 6, OMIT),
	BOOL(is_step, "IsStep", 120, OMIT),
	BOOL(has_implied_policy, "ImpliedPolicy", 190, OMIT),
	STRING(tag_error, "TagError", 7, OMIT),
	KVS(hostnames, "Hostnames", 100, OMIT),
	BOOL(recreates, "Recreate", 140, OMIT),
	BOOL(renews_volumes, "RenewVolumes", 173, OMIT),
	STRINGS(restarts_with, "RestartsWith", 141, OMIT),
	STRINGS(ignored_depends, "IgnoredDepends", 96, OMIT),
	BOOL(rolls_back, "RollsBack", 110, OMIT),
	BOOL(local_image, "LocalImage", 3, OMIT));
#undef THIS

#define THIS struct stack_bundle
LOCAL_TYPE(stack_bundle, "StackBundle",
	STRING(secret, "Secret", 1, 0),
	STRING(path, "Path", 2, 0),
	BOOL(is_file, "IsFile", 3, OMIT),
	STRINGS(added, "Added", 4, OMIT));
#undef THIS

#define THIS struct stack
TYPE(stack, "Stack",
	STRING(name, "Name", 1, 0),
	LIST(services, "Services", 2, 0, stack_service),
	LIST(networks, "Networks", 3, 0, network_body),
	LIST_AS(secrets, "Secrets", 4, 0, content_spec, secret_spec_type),
	LIST_AS(configs, "Configs", 5, 0, content_spec, config_spec_type),
	STRINGS(external_networks, "ExternalNetworks", 6, OMIT),
	STRINGS(external_volumes, "ExternalVolumes", 7, OMIT),
	STRING(origin, "Origin", 120, OMIT),
	STRINGS(spared, "Spared", 140, OMIT),
	LIST(bundles, "Bundles", 109, OMIT, stack_bundle),
	BOOL(only_refreshes, "OnlyRefreshes", 110, OMIT | SINCE(RELEASE_0_8)),
	PTR(variables, "Variables", 8, OMIT, variables));
#undef THIS

#define THIS struct stack_place
LOCAL_TYPE(stack_place, "Place",
	STRING(service, "Service", 1, 0),
	STRINGS(nodes, "Nodes", 2, 0),
	STRINGS(folders, "Folders", 3, 0));
#undef THIS

#define THIS struct stack_answer
TYPE(stack_answer, "StackAnswer",
	LIST(changes, "Changes", 1, 0, stack_change),
	STRINGS(warnings, "Warnings", 2, OMIT),
	STRINGS(ties, "Ties", 3, OMIT),
	U64(entry, "Entry", 4, OMIT),
	STRING(point, "Point", 5, OMIT),
	LIST(places, "Places", 7, OMIT, stack_place),
	STRING(fill, "Fill", 6, OMIT),
	STRING(plan, "Plan", 8, OMIT),
	STRING(record, "Record", 110, OMIT),
	BOOL(is_pending, "Pending", 111, OMIT),
	STRINGS(roll_back, "RollBack", 112, INTERNAL),
	LIST(impacts, "Impacts", 9, OMIT, impact));
#undef THIS

#define THIS struct stack_problem
LOCAL_TYPE(stack_problem, "Problem",
	STRING(type, "Type", 1, 0),
	STRING(name, "Name", 2, 0),
	STRING(why, "Reason", 3, 0));
#undef THIS

#define THIS struct stack_refusal
TYPE(stack_refusal, "StackRefusal",
	STRING(message, "message", 1, 0),
	LIST(problems, "Problems", 2, OMIT, stack_problem),
	U64(more, "More", 3, OMIT));
#undef THIS
/* clang-format on */

const struct stack_service *
stack_service_in(const struct stack *s, const char *name)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *names[] = { arena_printf(&a, "%s_%s", s->name, name),
				name };

	for (size_t k = 0; k < ARRAY_LEN(names); k++)
		for (uint32_t i = 0; i < s->services.count; i++)
			if (str_eq(s->services.v[i].spec.name, names[k]))
				return &s->services.v[i];
	return NULL;
}

int
stack_check_size(const struct stack *s, size_t json_len, struct err *e)
{
	if (json_len <= REQUEST_BODY_MAX)
		return 0;
	return err_set(
		e, -EFBIG,
		"stack %.80s is %zu bytes with its %u services, but the limit "
		"is %d: split the stack, or move large configs to a volume",
		s->name, json_len, s->services.count, REQUEST_BODY_MAX);
}

bool
spec_names_digest(const struct service_spec *spec, const char *digest)
{
	return str_ends(str_or(kvs_get(&spec->labels, STACK_IMAGE_LABEL), ""),
			digest) ||
	       str_eq(kvs_get(&spec->labels, LABEL_IMAGE_DIGEST), digest);
}
