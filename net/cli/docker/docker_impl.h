/* docker_impl.h - shared by the files of this folder. */
#ifndef NET_CLI_DOCKER_DOCKER_IMPL_H
#define NET_CLI_DOCKER_DOCKER_IMPL_H

#include <jansson.h>

#include "exec/migration/link.h"
#include "net/cli/docker/docker.h"

#define COMPOSE_PROJECT "com.docker.compose.project"
#define HELPER_LABEL "swarm.migration.helper"
#define RECORD_LABEL "swarm.migration.stack"
#define UNSAVED "~" /* begins the name of data that no volume would keep */
#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })

/* A daemon of Docker. */
struct docker {
	const char *host; /* for -H; NULL: the client's default */
	const char *id, *name, *arch;
	const char *node_id; /* in its swarm; or "" */
	bool is_manager, has_helper;
	bool remaps_users;
	json_t *containers; /* all, as inspected; owned */
};

/* A container of the project. */
struct member {
	struct docker *docker;
	const json_t *json;
	const char *id, *name;
	const char *service; /* with the stack's name */
	const char *slot;
	bool runs, is_task;
};

/* A stream to an end (exec/migration/end.h). */
struct link {
	int fd;		   /* 0: none */
	pid_t pid;	   /* of docker run; or 0 */
	int said;	   /* has the standard error of that */
	const char *whose; /* "Docker on old" */
};

/* The same data in Docker and in the cluster. Each name is that of a volume, or
 * a path. */
struct pair {
	const char *docker_id, *theirs;
	const char *node_id, *ours;
	bool is_same; /* both are one directory, so nothing is copied */
	bool writes;
	/* Not recorded: */
	const char *service, *target;
	bool is_file;
	bool is_guessed; /* no container has it, so it may be missing */
	struct link from, to;
	uint64_t size_bytes;
};

/* A container or a service of Docker, as it was. */
struct stopped {
	const char *docker_id, *id;
	const char *restart; /* of a container: its policy */
	bool is_service, ran;
	uint64_t replicas;     /* 0: the service is global */
	struct strings mounts; /* restores its anonymous volumes */
};

enum phase {
	PHASE_COPYING = 1, /* Docker has the current data */
	PHASE_MOVED,	   /* the cluster's is */
	PHASE_RETURNED,	   /* Docker's is again, but nothing runs yet */
};
struct record {
	uint64_t phase; /* 0: there is no record */
	uint64_t number;
	LIST_OF(struct stopped) stopped;
	LIST_OF(struct pair) pairs;
};

struct migration {
	struct cli *cli;
	const struct stack_options *options; /* NULL with --to-docker */
	struct arena *a;
	const char *stack;
	const char *folder;		/* of the files on this computer */
	const char *on;			/* the ID of --on */
	LIST_OF(struct docker) dockers; /* a swarm's manager is the first */
	LIST_OF(struct member) members;
	json_t *services; /* of the stack in Docker's swarm; owned */
	json_t *nodes;	  /* of the cluster; owned */
	struct record found, next;
	int lock, guard;
	pid_t guard_pid;
};

/* ---- program.c: runs docker ---------------------------------------------- */

/* in and out may be -1. A failure has the last line of the program's errors. */
int docker_run(const struct docker *d, const char *const *words,
	       const int fds[2], struct err *e);
int docker_do(const struct docker *d, const char *const *words, struct err *e);
/* *ret has the words of the output, in a. */
int docker_list(const struct docker *d, const char *const *words,
		struct arena *a, struct strings *ret, struct err *e);
/* The caller releases *ret. Objects that are missing are left out. */
int docker_json(const struct docker *d, const char *const *words, json_t **ret,
		struct err *e);
/* Returns words followed by more, in a. */
const char *const *docker_words(const char *const *words,
				const struct strings *more, struct arena *a);
/* Starts a container, and makes its standard input and output ret. */
int docker_start(const struct docker *d, const char *const *words,
		 struct link *ret, struct err *e);
/* Returns why that container has ended, in a. */
const char *docker_said(int said, struct arena *a);

/* ---- survey.c ------------------------------------------------------------ */

/* hosts is a comma-separated list of addresses. Takes the lock of the stack on
 * this computer, and finds out what Docker and the cluster have. */
int survey_begin(struct migration *m, const char *hosts, struct err *e);
int survey_again(struct migration *m, struct err *e);
void survey_end(struct migration *m);
struct docker *survey_docker(struct migration *m, const char *id); /* or NULL */
/* Returns the name of a container or service of the project that runs, or NULL.
 */
const char *survey_running(const struct migration *m);
bool survey_is_member(const struct migration *m, const json_t *container);
/* Fails if a container outside of the project can write to Docker's side. */
int survey_check_writers(struct migration *m, const struct pair *x,
			 struct err *e);
const json_t *survey_node(const struct migration *m, const char *id);
const char *survey_node_name(const struct migration *m, const char *id);
const char *survey_folder(const struct stack_files *f, struct arena *a);
const char *survey_label(const json_t *object, const char *path,
			 const char *key);

/* ---- record.c ------------------------------------------------------------ */

int record_fetch(struct migration *m, struct err *e); /* sets found */
int record_store(struct migration *m, struct err *e); /* stores next */
int record_remove(struct migration *m, struct err *e);

/* ---- project.c: stops and starts Docker's project ------------------------ */

int project_note(struct migration *m, struct err *e); /* fills next.stopped */
/* The same without a record: all containers count as having run. */
void project_note_all(struct migration *m);
int project_stop(struct migration *m, const struct record *r, struct err *e);
int project_start(struct migration *m, const struct record *r, struct err *e);

/* Waits a moment, and fails if a container that was started has failed. */
int project_check(struct migration *m, const struct record *r, struct err *e);

/* ---- links.c ------------------------------------------------------------- */

enum link_use { LINK_READS = 1, LINK_WRITES };

const char *helper_image(const struct migration *m);
int helper_load(struct migration *m, struct docker *d, struct err *e);
void helper_remove(struct migration *m);
/* name is a volume or a path; NULL: the end reads the files of processes. */
int link_docker(struct migration *m, struct docker *d, const char *name,
		enum link_use use, struct link *ret, struct err *e);
/* The same for a node. Writing creates the volume. */
int link_node(struct migration *m, const struct pair *x, enum link_use use,
	      struct link *ret, struct err *e);
/* Gives an order and reads its answer into *order. */
int link_ask(struct migration *m, struct link *l,
	     struct migration_message *order, struct err *e);
int link_failed(struct migration *m, struct link *l, struct err *e);
void link_close(struct link *l);

/* ---- copy.c: for all pairs of next that have links ----------------------- */

bool pair_exists(const struct record *r, const char *ours);
const char *pair_word(const char *name, struct arena *a); /* "volume data" */
int copy_ahead(struct migration *m, struct err *e); /* while the source runs */
int copy_rest(struct migration *m, struct err *e);
int copy_commit(struct migration *m, struct err *e);
void copy_close(struct migration *m);

/* ---- ours.c: the cluster's side of a pair -------------------------------- */

/* Sets *ret to its row in GET /swarm/volumes, or NULL. The caller releases it.
 * list is "Former", or NULL for the live one. */
int ours_find(struct migration *m, const struct pair *x, const char *list,
	      json_t **ret, struct err *e);
/* Sets *ret to whether a task may have written to a pair of the record. */
int ours_has_run(struct migration *m, const struct record *r, bool *ret,
		 struct err *e);
/* verb is "abandon" or "promote". */
int ours_change(struct migration *m, const struct pair *x, const char *verb,
		struct err *e);
/* Keeps the data, but no task finds it any more. */
void ours_set_aside(struct migration *m, const struct record *r);
/* Deletes the copies of volumes, which no task has used. */
void ours_delete(struct migration *m, const struct record *r);
int ours_remove_stack(struct migration *m, struct err *e);

/* ---- rescue.c: the process that takes a failed takeover back --------------
 */

enum step {
	STEP_NONE = 'n',    /* Docker's project is as it should be */
	STEP_STOPPED = 's', /* it must be started again */
	STEP_COPIED = 'c',  /* and the cluster has copies to remove */
	STEP_PLACED = 'p',  /* and tasks were placed with these copies */
};
int rescue_start(struct migration *m, struct err *e);
void rescue_print(const struct migration *m, enum step step);
void rescue_end(struct migration *m); /* waits for its work */
int rescue_undo(struct migration *m, enum step step, struct err *e);

/* ---- plan.c, checks.c, externals.c, images.c: before the stop ------------ */

/* Fills next.pairs, and gives services with unnamed volumes their IDs. */
int plan_pairs(struct migration *m, struct stack *s,
	       const struct stack_answer *places, struct err *e);
/* Returns the node that will receive the service's data, or NULL. */
const char *plan_home(struct migration *m, const struct stack_answer *places,
		      const char *service, const struct docker *d);

int check_services(struct migration *m, const struct stack *s, struct err *e);
int check_ports(struct migration *m, const struct stack *s,
		const struct stack_answer *places, struct err *e);
/* Looks at both sides, and leaves the links to Docker open where there is
 * something to copy. */
int check_pairs(struct migration *m, struct stack *s, struct err *e);

/* The copy takes long, and the project may be changed meanwhile. */
int check_still_there(struct migration *m, const struct pair *x, struct err *e);

/* Returns s with placeholders for the external objects that only Docker has. */
struct stack externals_foresee(struct migration *m, const struct stack *s);
int externals_create(struct migration *m, const struct stack *s, struct err *e);
/* Returns how many labels the nodes are missing, or -errno. */
int externals_label_nodes(struct migration *m, const struct stack *s,
			  bool dry_run, struct err *e);

/* Fails if Docker has lost the image of a container. */
int images_check(struct migration *m, struct stack_files *f, struct err *e);
/* Loads the images that Docker runs, and pins the services to them. */
int images_bring(struct migration *m, struct stack_files *f, struct err *e);

#endif
