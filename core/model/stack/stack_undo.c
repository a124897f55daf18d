/* stack_undo.c - see stack_undo.h. */
#include "core/model/stack/stack_undo.h"

#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct stack_state
TYPE(stack_state, "StackState",
	LIST(services, "Services", 1, INTERNAL, revision),
	LIST(networks, "Networks", 2, INTERNAL, network),
	LIST_AS(secrets, "Secrets", 3, INTERNAL, content_owner, secret_type),
	LIST_AS(configs, "Configs", 4, INTERNAL, content_owner, config_type),
	PTR(variables, "Variables", 5, INTERNAL, variables),
	STRINGS(listeners, "Listeners", 6,
		OMIT | INTERNAL | SINCE(RELEASE_0_8)));
#undef THIS

#define THIS struct stack_undo
TYPE(stack_undo, "StackUndo",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(name, "Name", 2, INTERNAL),
	LIST(was.services, "Services", 3, INTERNAL, revision),
	LIST(was.networks, "Networks", 4, INTERNAL, network),
	LIST_AS(was.secrets, "Secrets", 5, INTERNAL, content_owner,
		secret_type),
	LIST_AS(was.configs, "Configs", 6, INTERNAL, content_owner,
		config_type),
	PTR(was.variables, "Variables", 9, INTERNAL, variables),
	STRINGS(was.listeners, "Listeners", 10,
		OMIT | INTERNAL | SINCE(RELEASE_0_8)),
	STRINGS(new_services, "NewServices", 7, INTERNAL),
	STRINGS(new_networks, "NewNetworks", 8, INTERNAL));
#undef THIS
/* clang-format on */
