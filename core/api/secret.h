/*
 * secret.h - secrets and configs in requests: checks them, adds their
 * changes to a transaction, and completes a service's references to them. Pure:
 * reads the tables that it is given. type is OBJECT_SECRET or OBJECT_CONFIG.
 *
 * The data is in an object of its own (struct content), which never changes. A
 * service's spec names the content that it was made with, so a rollback of the
 * service can bring the old data back; but see core/manager/rotation.h.
 */
#ifndef CORE_API_SECRET_H
#define CORE_API_SECRET_H

#include "core/state/state.h"

#define SECRET_NAME_MAX 64
#define SERVICE_SECRETS_MAX 1000 /* and as many configs */

/* Checks a complete spec, with the data. Fails with -EINVAL, or with
 * -EOPNOTSUPP for the driver of an external store. */
int control_secret_check(enum object_type type, const struct content_spec *spec,
			 struct err *e);

/* Checks that the features in s that read this secret or config accept the new
 * data. Fails with -EINVAL. */
int control_secret_suits(const struct state *s, enum object_type type,
			 const struct content_spec *spec, struct err *e);

/* Adds a new secret or config to tx, and returns it; tx owns it. spec was
 * checked, and its name is free. */
const struct content_owner *
control_secret_create(enum object_type type, const struct content_spec *spec,
		      uint64_t *rand_state, struct tx *tx);

/* Adds to tx the changes that make from match spec: the labels, and the data
 * unless it is empty. New data is also written into the spec of every service
 * that uses from, which starts an update. Returns whether anything differs. */
bool control_secret_change(const struct state *s,
			   const struct content_owner *from,
			   const struct content_spec *spec,
			   uint64_t *rand_state, struct tx *tx);

/* Extends tx, which puts o, so that no service rollback can restore older data
 * of o. */
void control_secret_forget(const struct state *s, const struct content_owner *o,
			   struct tx *tx);

struct ref_list {
	struct content_ref *v;
	uint32_t count;
};
/* Returns the secrets or the configs of c, which may be NULL. */
struct ref_list control_secret_list_of(const struct container_spec *c,
				       enum object_type type);
bool control_secret_is_used(const struct service_spec *spec,
			    const struct content_owner *o);
/* Returns whether spec refers to o with a content other than o's current
 * one. */
bool control_secret_is_outdated(const struct service_spec *spec,
				const struct content_owner *o);
/* Points spec's references to o at this content. Returns whether there are
 * any. */
bool control_secret_pin(struct service_spec *spec,
			const struct content_owner *o, const char *content);

/* Returns the current content of a secret or config. */
const struct content *control_secret_content(const struct state *s,
					     const struct content_owner *o);

/*
 * Completes and checks the secrets and configs of a service's spec. A reference
 * has an ID, a name, or both. It gets the content that current has for the same
 * secret, otherwise the newest. current is the service's present spec, or NULL:
 * always the newest. Strings of spec then point into the tables. Fails with
 * -EINVAL and Docker's messages.
 */
int control_secret_refs(const struct state *s,
			const struct service_spec *current,
			struct service_spec *spec, struct err *e);

#endif
