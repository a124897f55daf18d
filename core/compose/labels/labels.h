/* labels.h - the parts of compose_routes_from_labels(); private to this folder.
 * They fail with -EINVAL, and a message that includes the source location. */
#ifndef CORE_COMPOSE_LABELS_LABELS_H
#define CORE_COMPOSE_LABELS_LABELS_H

#include "core/codec/type.h"
#include "core/compose/doc.h"

struct label {
	const char *key; /* in lower case */
	const char *written, *value;
	const char *option; /* the end of key; see labels_below() */
	const struct doc *place, *service;
};
struct labels {
	struct label *v;
	uint32_t count;
};

struct translation {
	struct arena *a;
	struct strings *notices;
	struct err *e;
	struct labels all, own;	  /* of the file, and of the service */
	struct doc routes;	  /* of the service */
	uint32_t secure_count;	  /* its first ones are from routers with TLS */
	struct doc secrets;	  /* of the file */
	const struct label *from; /* new values get this label's location */
};

/* Returns a service's labels for Traefik and Caddy, or none if the service is
 * hidden from Traefik. */
struct labels labels_of(const struct doc *service, struct arena *a);
/* Returns the labels whose keys begin with a prefix; the rest is their option.
 */
struct labels labels_below(struct translation *t, struct labels of,
			   const char *fmt, ...) printf_like(3, 4);
/* Returns NULL if none has this option. */
const struct label *labels_find(struct labels of, const char *option);
/* Splits the value at commas and blanks. l may be NULL. */
struct strings label_words(struct translation *t, const struct label *l);
bool label_is_true(const struct label *l); /* l may be NULL */
/* Returns the name of a service or middleware as in keys. */
const char *label_reference(struct translation *t, const char *name);
int label_refuse(struct translation *t, const struct label *l, const char *fmt,
		 ...) printf_like(3, 4);
int label_unknown(struct translation *t, const struct label *l);
void label_notice(struct translation *t, const struct label *l,
		  const char *text);

/* Returns the member of a map, which is added if it is missing. With a NULL
 * key, appends one to a list. It is valid until the next member is added. */
struct doc *labels_member(struct translation *t, struct doc *d, const char *key,
			  enum doc_kind kind);
void labels_set(struct translation *t, struct doc *d, const char *key,
		const char *text);

/* These append to t->routes. */
int traefik_routes(struct translation *t);
int caddy_routes(struct translation *t);
int uncloud_routes(struct translation *t, const struct doc *service);
/* Applies the middlewares that list names. It may be NULL. Returns TO_HTTPS if
 * one of them redirects there. */
#define TO_HTTPS 1
int traefik_middlewares(struct translation *t, const struct label *list,
			struct doc *route);

#endif
