/*
 * constraint.h - placement constraints such as "node.labels.disk==ssd". Pure.
 * Constraints are checked when a service is created, so constraints in the
 * tables always parse. A constraint that does not parse matches no node.
 */
#ifndef CORE_MANAGER_SCHEDULER_CONSTRAINT_H
#define CORE_MANAGER_SCHEDULER_CONSTRAINT_H

#include "core/base/err.h"
#include "core/model/objects.h"

#define CONSTRAINT_TEXT_MAX 1024 /* bytes of one constraint */

enum constraint_field {
	CONSTRAINT_UNKNOWN, /* matches no node */
	CONSTRAINT_ID,
	CONSTRAINT_HOSTNAME,
	CONSTRAINT_IP,
	CONSTRAINT_ROLE,
	CONSTRAINT_OS,
	CONSTRAINT_ARCH,
	CONSTRAINT_NODE_LABEL,
	CONSTRAINT_ENGINE_LABEL,
};

/* Points into the parsed text; the parts are not NUL-terminated. */
struct constraint {
	const char *key;
	size_t key_len;
	enum constraint_field field;
	const char *label; /* name of a node or engine label */
	size_t label_len;
	bool negated; /* the operator is != */
	const char *value;
	size_t value_len;
};

/* Fails with -EINVAL and Docker's message: "key 'x y' is invalid". */
int constraint_parse(const char *text, struct constraint *ret, struct err *e);

/* For validation: fails with -EINVAL if a constraint does not parse or has an
 * unknown key. Docker accepts unknown keys, which then match no node. */
int constraints_check(const struct strings *texts, struct err *e);

bool constraint_matches(const struct constraint *c,
			const struct node_object *n);

/* Returns the node's value of a placement preference's label such as
 * "node.labels.zone": "" if the node does not have the label, NULL if the
 * descriptor is not a label. */
const char *spread_value(const char *descriptor, const struct node_object *n);

/* Returns whether the node satisfies all constraints; true for an empty
 * list. */
bool constraints_match(const struct strings *texts,
		       const struct node_object *n);

#endif
