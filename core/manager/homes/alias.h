/*
 * alias.h - the names by which users know the volumes that swarm has named. A
 * path of a project is "shop:./data". An anonymous volume is "shop_db:/data",
 * or "shop_db.2:/data" for another replica. No volume's name contains a colon,
 * so an alias is never a name.
 *
 * Messages are written with real names, and translated where they leave the
 * leader. A message that needs the real name puts it in double quotes.
 */
#ifndef CORE_MANAGER_HOMES_ALIAS_H
#define CORE_MANAGER_HOMES_ALIAS_H

#include "core/state/state.h"

/* Returns text with aliases for the generated names in it; text itself if there
 * are none. text may be NULL, or JSON. A name stays if it is in double quotes,
 * part of a path or of a KEY=VALUE, or if its alias means another volume. */
const char *alias_text(const struct state *state, const char *text,
		       struct arena *a);
/* The same for the volume of a directory of the stack, which need not exist
 * yet. The client derives the name from such an alias. */
const char *alias_of_directory(const char *stack, const char *name,
			       struct arena *a);
/* Returns the name of the volume that word is the alias of, or else word. A
 * volume that exists takes precedence over deleted ones. */
const char *alias_resolve(const struct state *state, const char *word,
			  struct arena *a);

#endif
