/* naming.h - names and settings that are derived from objects. */
#ifndef CORE_MODEL_NAMING_H
#define CORE_MODEL_NAMING_H

#include "core/base/arena.h"
#include "core/base/ip.h"
#include "core/model/objects.h"

/* Returns SERVICE.SLOT.ID, or SERVICE.NODE.ID for slot 0, unless the task has
 * its own name. */
const char *task_name(const struct task *t, struct arena *a);

/* Returns the node's hostname, or its ID if it has not reported a hostname
 * yet. */
const char *node_name(const struct node_object *n);

/* Returns the name under which a single-host network is stored in the tables. A
 * user cannot choose such a name. */
const char *network_name_on(const char *node_id, const char *name,
			    struct arena *a);

/* The placeholder for a network that a container has left. */
#define NETWORK_NONE "-"

/* A task with this runtime has no container. It connects an existing process to
 * a network. */
#define RUNTIME_ATTACHMENT "attachment"

/* Labels of the cluster and of a service that the managers read: see
 * core/manager/node_grace.h. */
#define LABEL_NODE_GRACE "swarm.node-grace"
#define LABEL_ANSWER_TIMEOUT "swarm.answer-timeout"
#define LABEL_IMAGE_GC "swarm.image-gc"
#define IMAGE_GC_DEFAULT "high=85%,low=75%"
/* The digest that a user wrote after the tag: a forced update keeps it. */
#define LABEL_IMAGE_DIGEST "swarm.image-digest"
#define LABEL_RESCHEDULE_AFTER "swarm.reschedule-after"
/* Labels of a service: see core/manager/homes/source.h. */
#define LABEL_UNTIE "swarm.untie"
/* The paths of anonymous volumes that are deleted with their task. */
#define LABEL_EPHEMERAL "swarm.ephemeral"
#define LABEL_SHARED_WRITES "swarm.shared-writes"
/* Volumes that may start empty although Docker has a volume of the same
 * name. */
#define LABEL_IGNORE_DOCKER "swarm.ignore-docker"
/* Services with the same value run on one node: core/manager/homes/together.h.
 */
#define LABEL_TOGETHER "swarm.together"
/* Forms of x-routes and x-allow: see core/compose/label_forms.h. */
#define LABEL_ROUTES "swarm.routes"
#define LABEL_ALLOW "swarm.allow" /* with ".PORT" */
/* The routes were converted from the labels for another proxy. */
#define LABEL_ROUTES_FROM_LABELS "swarm.routes-from-labels"
/* The folder of the compose file, and the ID of the node that has it. */
#define LABEL_PROJECT_FOLDER "swarm.project.folder"
#define LABEL_PROJECT_NODE "swarm.project.node"
/* An engine label of a node: the first digits of the program's build ID. Unlike
 * a new field, a label passes through managers of all releases. */
#define LABEL_BUILD "swarm.build"

/* The sysctl with a container's domain, which /etc/hosts gets too. */
#define SYSCTL_DOMAIN "kernel.domainname"

/* Replaces the entrypoint and the command of an image with those of c. An
 * entrypoint of one empty word removes that of the image. */
void container_words(const struct container_spec *c, struct strings *entrypoint,
		     struct strings *cmd);

/* These return Docker's defaults for absent fields. */
enum restart_condition restart_condition_of(const struct task_spec *s);
int64_t restart_delay_ns(const struct task_spec *s);
int64_t stop_grace_ns(const struct task_spec *s);
/* Returns the task's stop grace period, or the timeout given by the command
 * that stops the task. */
int64_t task_stop_grace_ns(const struct task *t);
uint64_t
service_replicas(const struct service_spec *s); /* for replicated services */
/* Returns MODE_REPLICATED if the spec has no mode. */
enum mode mode_of(const struct service_spec *s);
/* For replicated jobs: the total number of completions, and the maximum number
 * of concurrent tasks. */
uint64_t job_completions(const struct service_spec *s);
uint64_t job_concurrent(const struct service_spec *s);
bool mode_is_job(enum mode mode);
/* Returns whether the service has one task per node, not a number of tasks. */
bool mode_is_per_node(enum mode mode);
/* Makes the default explicit: one replica. */
void mode_complete(struct service_mode *m, struct arena *a);
/* An absent endpoint spec equals one in mode vip without ports. The order of
 * ports is ignored, because Docker's client reorders them if there are more
 * than 12. */
bool endpoint_spec_same(const struct endpoint_spec *a,
			const struct endpoint_spec *b);
bool task_state_ended(int state); /* > RUNNING */
/* Returns whether the managers want t to run, or, as part of a job, to
 * complete. */
bool task_is_wanted(const struct task *t);
/* The status message of a task that a user restarted, with the state SHUTDOWN.
 * Its service starts another one immediately. */
#define TASK_RESTARTED "restarted"
/* Returns whether an update would leave t alone, or t belongs to the current
 * run of a job. The versions alone are not enough: scaling changes the spec's
 * version and no task. */
bool task_is_current(const struct service *s, const struct task *t);

/* Copies s deeply and fills in all of Docker's defaults. */
void service_spec_with_defaults(const struct service_spec *s, struct arena *a,
				struct service_spec *ret);

/* Parses an image reference. "nginx" is short for
 * "docker.io/library/nginx:latest"; its familiar form is "nginx:latest". The
 * strings of ret are in a. Fails with -EINVAL if s is not a reference. */
struct image_ref {
	const char *domain; /* docker.io */
	const char *path;   /* library/nginx */
	const char *tag;    /* latest; NULL if there is only a digest */
	const char *digest; /* sha256:...; or NULL */
};
int image_ref_parse(const char *s, struct arena *a, struct image_ref *ret,
		    struct err *e);
/* Nodes report their images to the leader as numbers: a key for each full name
 * with tag, and for each digest. image_ref_key() returns the key that ref
 * needs, that of its digest or else of its name. It returns false if ref is
 * invalid or may be a prefix of an image ID. */
#define IMAGE_KEYS_MAX 4096 /* per node; a node with more reports none */
uint64_t image_key(const char *text);
/* Returns the additional key that a node reports for each image that it can
 * serve and that no registry is known to have. */
static inline uint64_t
image_key_loaded(uint64_t key)
{
	return ~key;
}

/* Returns whether a bind mount of this path gets swarm's API socket on a host
 * without Docker. */
bool path_is_docker_socket(const char *path);

/* Translates the kernel's name of an architecture to Docker's: "amd64". */
const char *arch_name(const char *machine);
bool image_ref_key(const char *ref, uint64_t *ret);
/* Returns nginx:latest, with the digest if with_digest is set and there is
 * one. */
const char *image_ref_familiar(const struct image_ref *r, struct arena *a,
			       bool with_digest);

/* Writes the node's address for gossip and images, such as "10.0.0.1:7946".
 * Returns false if the node has not reported it yet. */
#define NODE_ADDR_MAX (IP_TEXT_MAX + 8)
bool node_gossip_addr(const struct node_object *o, char ret[NODE_ADDR_MAX]);

/* Returns whether the spec has a health check; its image may have one, too. */
bool container_has_check(const struct container_spec *c);

#endif
