/* one_off.c - see one_off.h. */
#include "core/protocol/one_off.h"

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"

/* clang-format off */
#define THIS struct one_off
TYPE(one_off, "OneOff",
	STRINGS(command, "Command", 1, OMIT),
	STRINGS(entrypoint, "Entrypoint", 2, OMIT),
	STRINGS(env, "Env", 3, OMIT),
	STRING(user, "User", 4, OMIT),
	STRING(dir, "Dir", 5, OMIT),
	BOOL(tty, "TTY", 6, OMIT),
	PTR(task, "TaskTemplate", 140, OMIT, task_spec),
	BOOL(open_stdin, "OpenStdin", 7, OMIT));
#undef THIS

#define THIS struct one_off_options
TYPE(one_off_options, "OneOffOptions",
	KVS(labels, "Labels", 1, OMIT),
	LIST(ports, "Ports", 2, OMIT, port_config),
	BOOL(uses_aliases, "UseAliases", 3, OMIT),
	BOOL(is_transient, "Transient", 4, OMIT));
#undef THIS

#define THIS struct one_off_answer
TYPE(one_off_answer, "OneOffAnswer",
	STRING(id, "ID", 1, 0),
	STRING(name, "Name", 2, 0),
	STRINGS(warnings, "Warnings", 3, OMIT));
#undef THIS
/* clang-format on */

void
one_off_apply(const struct one_off *o, struct container_spec *c,
	      struct arena *a)
{
	if (o->entrypoint.count > 0)
		c->command = o->entrypoint;
	if (o->entrypoint.count > 0 || o->command.count > 0)
		c->args = o->command;
	c->env = strings_copy(&c->env, a);
	for (uint32_t i = 0; i < o->env.count; i++)
		strings_put_variable(&c->env, a, str_or(o->env.v[i], ""));
	c->user = str_or(o->user, c->user);
	c->dir = str_or(o->dir, c->dir);
	c->tty = o->tty;
	c->open_stdin = o->open_stdin;
}
