/*
 * label_forms.h - Docker's client drops keys that begin with "x-", so each of
 * our keys can also be written as a service label:
 *
 *   swarm.routes       the value of x-routes as YAML, or short routes between
 *                      commas
 *   swarm.allow.PORT   x-allow of that published port, between commas
 *   swarm.meaning      x-swarm-meaning
 *
 * x-certs is a label anyway. The client reads these labels in a compose file,
 * and the managers in a request for a single service.
 */
#ifndef CORE_COMPOSE_LABEL_FORMS_H
#define CORE_COMPOSE_LABEL_FORMS_H

#include "core/compose/cursor.h"
#include "core/model/objects.h"

/*
 * Sets the fields of to that its labels describe, and clears those whose label
 * exists only in from. from is the spec before an update, or NULL. Returns 1 if
 * the routes were read: they name secrets and configs as the label does.
 * Otherwise returns 0, or -EINVAL.
 */
int label_forms_apply(const struct service_spec *from, struct service_spec *to,
		      struct arena *a, struct err *e);

/* convert_routes.c: reads one member of x-routes. */
int convert_route(const struct cursor *p, struct arena *a, struct route_spec *r,
		  struct err *e);

#endif
