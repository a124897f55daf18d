/* named.c - finds the container that a user names. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/container/container.h"
#include "net/cli/tree.h"

#define TASK_ID_MIN 12 /* as "service ps" shows it */
/* In names of services and tasks. None has a meaning in a pattern but ".". */
#define NAME_CHARS                                                             \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"

/* Which of several tasks counts. */
enum choice {
	THE_ONLY, /* of those that should run; several are an error */
	ANY,	  /* of those that should run */
	NEWEST,	  /* even if it has ended */
};

/* A name as users give it, taken apart: "web.3", or "web". */
struct asked {
	const char *ref;
	const char *service;
	const char *part; /* a slot, or a node's ID; "": not given */
	const char *task; /* the whole ID; "": not given */
	enum choice choice;
};

/* len is that of the service's name. */
static struct asked
take_apart(struct cli *cli, const char *ref, size_t len)
{
	const char *rest = ref[len] == '.' ? ref + len + 1 : "";
	size_t part_len = strcspn(rest, ".");

	/* "web.3.ID" is the container's name on its host. */
	return (struct asked){
		.ref = ref,
		.service = arena_strndup(&cli->arena, ref, len),
		.part = arena_strndup(&cli->arena, rest, part_len),
		.task = rest[part_len] == '.' ? rest + part_len + 1 : "",
	};
}

/* Finds a service by its name or whole ID: a part of an ID could be a name that
 * was mistyped. */
static int
service_of(struct cli *cli, const char *name, const char **ret_id,
	   struct err *e)
{
	json_t *it = NULL;
	int rc = cli_get(cli,
			 arena_printf(&cli->arena, "/services/%s",
				      cli_escape(cli, name)),
			 &it, e);

	if (rc < 0)
		return rc;
	*ret_id = arena_strdup(&cli->arena, tree_str(it, "ID"));
	if (!str_eq(*ret_id, name) && !str_eq(tree_str(it, "Spec.Name"), name))
		rc = err_set(e, -ENOENT, "no such service: %s", name);
	json_decref(it);
	return rc;
}

/* The name of a stack's service may have dots: "shop_php8.2" is asked for if
 * "shop_php8" is not a service. */
static int
find_service(struct cli *cli, struct asked *q, const char **ret_id,
	     struct err *e)
{
	int rc = service_of(cli, q->service, ret_id, e);
	size_t len = strlen(q->service);
	struct asked longer;
	struct err ignored;

	while (rc == -ENOENT && q->ref[len] == '.' &&
	       strchr(q->service, '_') != NULL) {
		len += 1 + strcspn(q->ref + len + 1, ".");
		longer = take_apart(cli, q->ref, len);
		longer.choice = q->choice;
		if (service_of(cli, longer.service, ret_id, &ignored) == 0) {
			*q = longer;
			return 0;
		}
	}
	return rc;
}

static int
tasks_of(struct cli *cli, struct asked *q, json_t **ret, struct err *e)
{
	const char *id = "", *filters = NULL;
	int rc = find_service(cli, q, &id, e);
	const char *rows[] = { arena_printf(&cli->arena, "service=%s", id),
			       "desired-state=running" };
	const struct strings filter = { rows, q->choice == NEWEST ? 1 : 2 };

	if (rc == 0)
		rc = cli_filters(cli, &filter, &filters, e);
	return rc < 0 ? rc
		      : cli_get(cli,
				cli_path(
					cli, "/tasks",
					&(struct params){ .filters = filters }),
				ret, e);
}

static bool
is_task(const struct asked *q, const json_t *task)
{
	char slot[24];

	if (!str_empty(q->task) && !str_eq(tree_str(task, "ID"), q->task))
		return false;
	if (str_empty(q->part))
		return true;
	(void)snprintf(slot, sizeof(slot), "%lld",
		       (long long)tree_i64(task, "Slot"));
	return str_eq(slot, q->part) ||
	       (str_eq(slot, "0") && str_eq(tree_str(task, "NodeID"), q->part));
}

static const char *
container_of_task(const json_t *task)
{
	return tree_str(task, "Status.ContainerStatus.ContainerID");
}

static int
choose(const struct asked *q, const json_t *tasks, const json_t **ret,
       struct err *e)
{
	const json_t *task, *found = NULL;
	size_t i, count = 0;
	bool is_newer;

	json_array_foreach(tasks, i, task)
	{
		if (!is_task(q, task) || str_empty(container_of_task(task)))
			continue;
		count++;
		is_newer = strcmp(tree_str(found, "CreatedAt"),
				  tree_str(task, "CreatedAt")) < 0;
		/* The oldest that should run has most likely started. */
		if (found == NULL || is_newer == (q->choice == NEWEST))
			found = task;
	}
	*ret = found;
	if (count == 0)
		return err_set(e, -ENOENT, "%s has no %scontainer", q->ref,
			       q->choice == NEWEST ? "" : "running ");
	if (count > 1 && q->choice == THE_ONLY)
		return err_set(e, -EINVAL,
			       "%s has %zu containers: specify one of them, as "
			       "listed by \"swarm service ps %s\"",
			       q->ref, count, q->ref);
	return 0;
}

int
task_named(struct cli *cli, const char *ref, const char **ret_id, struct err *e)
{
	struct asked q = take_apart(cli, ref, strcspn(ref, "."));
	const json_t *task;
	json_t *tasks = NULL;
	int rc;

	q.choice = NEWEST;
	if (str_empty(q.part))
		return err_set(e, -ENOENT, "no such task: %s", ref);
	rc = tasks_of(cli, &q, &tasks, e);
	if (rc == 0 && str_empty(q.part))
		rc = err_set(e, -ENOENT, "no such task: %s", ref);
	if (rc == 0)
		rc = choose(&q, tasks, &task, e);
	if (rc == 0)
		*ret_id = arena_strdup(&cli->arena, tree_str(task, "ID"));
	json_decref(tasks);
	return rc;
}

#define NONE_HERE "no such container on this node: %s"

/* A worker knows only its own containers, whose names begin as the task's. The
 * whole name was not found here already. */
static int
find_here(struct cli *cli, const struct asked *q, const char **ret_id,
	  struct err *e)
{
	const char *row =
		arena_printf(&cli->arena, "name=^%s\\.%s%s", q->service,
			     q->part, str_empty(q->part) ? "" : "\\.");
	const struct strings filter = { &row, 1 };
	const char *filters = NULL;
	json_t *list = NULL;
	int rc;

	if (!str_empty(q->task) || q->ref[strspn(q->ref, NAME_CHARS)] != '\0')
		return err_set(e, -ENOENT, NONE_HERE, q->ref);
	rc = cli_filters(cli, &filter, &filters, e);
	if (rc == 0)
		rc = cli_get(cli,
			     cli_path(cli, "/containers/json",
				      &(struct params){ .filters = filters }),
			     &list, e);
	if (rc == 0 && json_array_size(list) != 1 &&
	    (q->choice != ANY || json_array_size(list) == 0))
		rc = err_set(e, -ENOENT,
			     json_array_size(list) == 0
				     ? NONE_HERE
				     : "%s has several containers on this "
				       "node: \"swarm ps\" shows them",
			     q->ref);
	if (rc == 0)
		*ret_id = arena_strdup(&cli->arena,
				       tree_str(json_array_get(list, 0), "Id"));
	json_decref(list);
	return rc;
}

static int
find_by_service(struct cli *cli, const char *ref, enum choice choice,
		const char **ret_id, struct err *e)
{
	struct asked q = take_apart(cli, ref, strcspn(ref, "."));
	const json_t *task = NULL; /* stays so on a worker */
	json_t *tasks = NULL;
	int rc;

	q.choice = choice;
	rc = tasks_of(cli, &q, &tasks, e);
	if (rc == -EAGAIN)
		rc = find_here(cli, &q, ret_id, e);
	else if (rc == 0)
		rc = choose(&q, tasks, &task, e);
	if (rc == 0 && task != NULL)
		*ret_id = arena_strdup(&cli->arena, container_of_task(task));
	json_decref(tasks);
	return rc;
}

static int
find_by_id(struct cli *cli, const char *ref, const char *path,
	   const char *field, const char **ret_id, struct err *e)
{
	json_t *it = NULL;
	int rc = cli_get(cli,
			 arena_printf(&cli->arena, path, cli_escape(cli, ref)),
			 &it, e);

	if (rc == 0)
		*ret_id = arena_strdup(&cli->arena, tree_str(it, field));
	json_decref(it);
	return rc;
}

static bool
has_container_named(struct cli *cli, const char *ref)
{
	const char *name;
	struct err ignored;

	return find_by_id(cli, ref, "/containers/%s/json", "Name", &name,
			  &ignored) == 0 &&
	       str_eq(name + (*name == '/'), ref);
}

bool
container_ref_is_service(struct cli *cli, const char *ref)
{
	const struct asked q = { ref, ref, "", "", ANY };
	struct err ignored;
	const char *id;
	int rc;

	if (str_empty(ref) || strlen(ref) >= TASK_ID_MIN ||
	    ref[strspn(ref, "0123456789abcdef")] != '\0')
		return false;
	rc = service_of(cli, ref, &id, &ignored);
	if (rc == -EAGAIN)
		rc = find_here(cli, &q, &id, &ignored);
	return rc == 0 && !has_container_named(cli, ref);
}

static int
find(struct cli *cli, const char *ref, enum choice choice, const char **ret_id,
     struct err *e)
{
	struct err other;
	int rc;

	if (str_empty(ref))
		return err_set(e, -EINVAL,
			       "invalid container name or ID: value is empty");
	if (container_ref_is_service(cli, ref))
		return find_by_service(cli, ref, choice, ret_id, e);
	rc = find_by_id(cli, ref, "/containers/%s/json", "Id", ret_id, e);
	if (rc != -ENOENT)
		return rc;
	/* A node that is no manager knows only its own. */
	rc = find_by_service(cli, ref, choice, ret_id, &other);
	if (rc == 0)
		return 0;
	/* A shorter part of an ID could be a name that was mistyped. */
	if (rc == -ENOENT && strchr(ref, '.') == NULL &&
	    strlen(ref) < TASK_ID_MIN)
		return rc;
	if (rc == -EINVAL || strchr(ref, '.') != NULL) {
		*e = other;
		return rc;
	}
	rc = find_by_id(cli, ref, "/tasks/%s",
			"Status.ContainerStatus.ContainerID", ret_id, &other);
	return rc == 0 && !str_empty(*ret_id) ? 0 : -ENOENT;
}

int
container_named(struct cli *cli, const char *ref, const char **ret_id,
		struct err *e)
{
	return find(cli, ref, THE_ONLY, ret_id, e);
}

int
container_any(struct cli *cli, const char *ref, const char **ret_id,
	      struct err *e)
{
	return find(cli, ref, ANY, ret_id, e);
}

int
containers_named(struct cli *cli, const char *ref, struct strings *to,
		 struct err *e)
{
	struct asked q = take_apart(cli, ref, strcspn(ref, "."));
	const json_t *task;
	json_t *tasks = NULL;
	const char *id;
	size_t i;
	int rc = container_named(cli, ref, &id, e);

	if (rc == 0)
		strings_add(to, &cli->arena, id);
	if (rc != -EINVAL || str_empty(ref))
		return rc;
	rc = tasks_of(cli, &q, &tasks, e);
	json_array_foreach(tasks, i, task)
	{
		if (is_task(&q, task) && !tree_bool(task, "Status.Lost") &&
		    str_eq(tree_str(task, "Status.State"), "running"))
			strings_add(to, &cli->arena, container_of_task(task));
	}
	json_decref(tasks);
	return rc;
}
