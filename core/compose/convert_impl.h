/* convert_impl.h - the parts of compose_convert(). Each fails with -EINVAL and
 * a message in c->e that includes the source location. */
#ifndef CORE_COMPOSE_CONVERT_IMPL_H
#define CORE_COMPOSE_CONVERT_IMPL_H

#include "core/base/map.h"
#include "core/compose/compose.h"
#include "core/compose/fill.h"
#include "core/model/text.h"
#include "core/model/stack/protect.h"

struct convert {
	const struct compose_input *in;
	struct cursor top;
	struct arena *a;
	struct stack *stack;
	struct strings *notices;
	struct err *e;
	struct reading *reading;
	/* Both are 0 if the stack has no level. */
	enum protect_level level, deployed_level;
	bool is_level_given; /* by the file */
	struct map awaited;  /* keys of services that others want completed */
	/* Keys of the networks that a service uses: only these are created. */
	struct strings networks;
};

/* ---- convert.c ----------------------------------------------------------- */

/* Returns "demo_web" for "web". */
const char *convert_name(const struct convert *c, const char *key);
void convert_label(const struct convert *c, struct kvs *labels);
/* Appends "stack.yml:14: services.web.ports: ..." to the notices. */
#define convert_notice(c, p, ...)                                              \
	cursor_notice(p, (c)->notices, (c)->a, __VA_ARGS__)

/* Call this wherever the two compatibility modes give different results.
 * Returns whether the file has the behavior. */
bool convert_has_at(const struct convert *c, const struct cursor *p,
		    enum behavior b);

/* A network, volume, secret or config below the top-level key kind. */
struct shared {
	struct cursor place; /* without a value: d->kind is DOC_NULL */
	const char *name;    /* complete */
	bool external;
};
/* Finds the object that the value at user refers to. Fails if the file does not
 * define it. */
int convert_find(const struct convert *c, const char *kind, const char *key,
		 const struct cursor *user, struct shared *ret);
/* Returns whether a network, volume, secret or config has "external: true", or
 * in the old form "external: {name: x}". */
bool convert_is_external(const struct doc *object);
/* Returns the explicit name of the object in either form, or NULL. */
const char *convert_given_name(const struct doc *object);
/* Fills obj from a shared object that is not external. */
int convert_shared(const struct convert *c, const struct shared *s,
		   const struct type *t, void *obj);

/* ---- the others ---------------------------------------------------------- */

int convert_service(struct convert *c, const struct cursor *p,
		    struct service_spec *ret);
int convert_container(const struct convert *c, const struct cursor *p,
		      struct container_spec *ret);
/* Call it after convert_container(). */
int convert_host(const struct convert *c, const struct cursor *p,
		 struct task_spec *t);
int convert_ports(const struct convert *c, const struct cursor *p,
		  struct endpoint_spec *ret);
int convert_routes(const struct convert *c, const struct cursor *p,
		   struct endpoint_spec *ret);
/* See label_forms.h. Call it when the ports and routes are complete. */
int convert_label_forms(const struct convert *c, const struct cursor *p,
			struct service_spec *s);
int convert_mounts(const struct convert *c, const struct cursor *p,
		   struct container_spec *ret);
struct mount *convert_add_mount(const struct convert *c,
				struct container_spec *s);
/* The mounts of the keys tmpfs and shm_size. */
int convert_tmpfs(const struct convert *c, const struct cursor *p,
		  struct container_spec *s);
/* Fails if a secret or config has the target of another one or of a mount. */
int convert_check_targets(const struct convert *c, const struct cursor *p,
			  const struct container_spec *s);
void convert_find_awaited(struct convert *c);
int convert_restart(const struct convert *c, const struct cursor *p,
		    struct task_spec *t);
/* Returns the mode of a service whose file names none. */
enum mode convert_default_mode(const struct convert *c, const struct cursor *p,
			       const struct service_spec *s);
/* Read "8080:80" and "./data:/data:ro". */
int convert_short_port(const struct convert *c, const struct cursor *p,
		       struct ports *ret);
int convert_short_mount(const struct convert *c, const struct cursor *p,
			struct mount *m);
/* network_mode, or else the networks with the service's names on them. Call it
 * after the ports are read. */
int convert_network_mode(struct convert *c, const struct cursor *p,
			 struct service_spec *ret);
/* The networks of a service, and those of the stack. */
int convert_attachments(struct convert *c, const struct cursor *p,
			struct service_spec *spec);
int convert_networks(struct convert *c);
/* The secrets and configs of a service, and those of the stack. */
int convert_files(const struct convert *c, const struct cursor *p,
		  struct container_spec *ret);
int convert_contents(struct convert *c);
/* Reads a file of the project, which p names. */
int convert_read_file(const struct convert *c, const struct cursor *p,
		      const char *file, struct bytes *ret);
/* Call it when the services and networks are complete. */
void convert_one_host(const struct convert *c);
/* Last: decides where the sources of bind mounts are. */
int convert_binds(struct convert *c);
/* Gives all services the level of the stack. Comes before convert_binds(). */
int convert_level(struct convert *c);
/* After that, records where else the mode matters. */
void convert_note_mode(const struct convert *c);
/* In a protected stack, a new service with the name of a migration becomes a
 * job, so that a deployment waits for its result. Otherwise it is marked as a
 * step (struct stack_service). */
void convert_migrations(struct convert *c);
/* See has_implied_policy in struct stack_service. */
bool convert_policy_is_implied(const struct convert *c, const struct cursor *p,
			       const struct task_spec *t);

#endif
