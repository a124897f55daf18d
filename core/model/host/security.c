/* security.c - see security.h. */
#include "core/model/host/security.h"

#include <string.h>

#include "core/base/str.h"

/* Returns the value if it is a profile. */
static const char *
set_seccomp(const char *value, struct arena *a, struct privileges *p)
{
	bool off = str_eq(value, "unconfined");

	if (str_eq(value, "builtin"))
		return NULL;
	p->seccomp = arena_alloc(a, sizeof(*p->seccomp));
	p->seccomp->mode = off ? "unconfined" : "custom";
	return off ? NULL : value;
}

/* Reads "disable" or "type:container_t". Returns false for anything else. */
static bool
set_selinux(const char *value, struct arena *a, struct privileges *p)
{
	struct selinux_context *s;
	const char **part;

	if (p->selinux == NULL)
		p->selinux = arena_alloc(a, sizeof(*p->selinux));
	s = p->selinux;
	s->disable |= str_eq(value, "disable");
	part = str_starts(value, "user:")    ? &s->user
	       : str_starts(value, "role:")  ? &s->role
	       : str_starts(value, "type:")  ? &s->type
	       : str_starts(value, "level:") ? &s->level
					     : NULL;
	if (part != NULL)
		*part = strchr(value, ':') + 1;
	return part != NULL || str_eq(value, "disable");
}

bool
security_option_apply(const char *text, struct arena *a, struct privileges *p,
		      const char **ret_profile)
{
	size_t len = strcspn(text, ":=");
	const char *name = arena_strndup(a, text, len);
	const char *value = text + len + (text[len] != '\0');

	*ret_profile = NULL;
	if (str_eq(name, "seccomp") && *value != '\0') {
		*ret_profile = set_seccomp(value, a, p);
	} else if (str_eq(name, "no-new-privileges")) {
		p->no_new_privileges = !str_eq(value, "false");
	} else if (str_eq(name, "apparmor") && str_eq(value, "unconfined")) {
		p->apparmor = arena_alloc(a, sizeof(*p->apparmor));
		p->apparmor->mode = "disabled";
	} else if (str_eq(name, "apparmor")) {
		return str_eq(value, "docker-default");
	} else {
		return str_eq(name, "label") && set_selinux(value, a, p);
	}
	return true;
}
