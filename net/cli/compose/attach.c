/*
 * attach.c - swarm compose up without -d: shows the output of the services
 * until their containers have exited, or Ctrl-C stops them. A thread follows
 * the logs, while the command polls the tasks.
 */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/value.h"
#include "net/cli/compose/replica.h"
#include "net/cli/compose/up.h"
#include "net/cli/service/logs.h"
#include "net/cli/wait.h"

#define POLL_MS 300

struct follower {
	struct cli cli; /* with its own connection and arena */
	const struct parsed *p;
	struct project_logs logs;
	pthread_t thread;
	int stop_fd; /* closing it ends the thread; -1: there is none */
};

struct attachment {
	struct wait wait;
	struct up *u;
	struct strings seen;   /* IDs of the tasks whose end is known */
	struct strings exited; /* services that Compose would not restart */
	bool is_aborted, has_failed;
	int status; /* of the first abort, or of --exit-code-from; -1: none */
};

/* ---- the logs ------------------------------------------------------------ */

static void *
follow(void *ctx)
{
	struct follower *f = ctx;

	(void)logs_of_project(&f->cli, f->p, &f->logs); /* it prints failures */
	(void)fflush(f->cli.out);
	return NULL;
}

static struct strings
shown_services(const struct up *u)
{
	const struct verb *v = &u->v;
	struct strings all = *flag_list(v->p, "attach"), ret = { 0 };

	if (all.count > 0)
		return verb_among(v, &all, &v->present);
	all = v->named.count > 0 && !flag_bool(v->p, "attach-dependencies")
		      ? v->named
		      : u->chosen;
	for (uint32_t i = 0; i < all.count; i++)
		if (!strings_has(flag_list(v->p, "no-attach"), all.v[i]) &&
		    !str_eq(scalar_text(doc_get(verb_service(v, all.v[i]),
						"attach")),
			    "false"))
			strings_add(&ret, &v->cli->arena, all.v[i]);
	return verb_among(v, &ret, &v->present);
}

static int
follower_start(struct follower *f, struct up *u, const char *since)
{
	struct verb *v = &u->v;
	struct parsed *q = verb_forward(v, "stack logs", "timestamps");
	int ends[2];

	q->args = shown_services(u);
	verb_set(v, q, "follow", "true");
	verb_set(v, q, "since", since);
	*f = (struct follower){ *v->cli, q, .stop_fd = -1 };
	if (q->args.count == 0)
		return 0;
	if (pipe2(ends, O_CLOEXEC) < 0)
		return err_set(&v->e, -errno, "cannot follow the logs: %s",
			       strerror(errno));
	f->logs = (struct project_logs){ v->name,
					 !flag_bool(v->p, "no-log-prefix"),
					 .stop_fd = ends[1] };
	f->cli.out = v->out;
	f->cli.http = NULL;
	arena_init(&f->cli.arena);
	if (pthread_create(&f->thread, NULL, follow, f) == 0) {
		f->stop_fd = ends[0];
		return 0;
	}
	(void)close(ends[0]);
	(void)close(ends[1]);
	return err_set(&v->e, -EAGAIN, "cannot start a thread for the logs");
}

static void
follower_end(struct follower *f)
{
	if (f->stop_fd < 0)
		return;
	(void)close(f->stop_fd);
	(void)pthread_join(f->thread, NULL);
	(void)close(f->logs.stop_fd);
	http_client_free(f->cli.http);
	arena_fini(&f->cli.arena);
}

/* ---- the containers ------------------------------------------------------ */

/* The cluster also restarts a failed service whose file asks for no restart. */
static bool
is_restarted(const struct verb *v, const char *service, int status)
{
	const struct doc *d = verb_service(v, service);
	const char *policy = scalar_text(
		doc_get(doc_get(doc_get(d, "deploy"), "restart_policy"),
			"condition")
			?: doc_get(d, "restart"));

	policy = str_or(policy, "no");
	if (str_starts(policy, "on-failure"))
		return status != 0;
	return str_eq(policy, "always") || str_eq(policy, "unless-stopped") ||
	       str_eq(policy, "any");
}

static void
note_exit(struct attachment *t, const char *service, const json_t *task)
{
	struct verb *v = &t->u->v;
	const int status = replica_task_status(task);
	const char *from = flag_str(v->p, "exit-code-from");
	const bool aborts =
		*from != '\0' || flag_bool(v->p, "abort-on-container-exit") ||
		(status != 0 && flag_bool(v->p, "abort-on-container-failure"));

	cli_put(v->cli->out,
		arena_printf(&v->cli->arena, "%s-%llu exited with code %d\n",
			     service,
			     (unsigned long long)max_u64(
				     (uint64_t)tree_i64(task, "Slot"), 1),
			     status));
	if (t->status < 0 && (*from != '\0' ? str_eq(from, service) : aborts))
		t->status = status;
	if (is_restarted(v, service, status))
		return;
	t->is_aborted |= aborts;
	t->has_failed |= status != 0;
	if (status != 0)
		strings_add(&t->exited, &t->wait.kept, service);
}

static int
by_end(const void *x, const void *y)
{
	const int64_t a = tree_time(*(json_t *const *)x, "Status.Timestamp");
	const int64_t b = tree_time(*(json_t *const *)y, "Status.Timestamp");

	return (a > b) - (a < b);
}

/* A task that the deployment has replaced or stopped has not exited. */
static void
note_exits(struct attachment *t, const struct replicas *all, bool is_stopped)
{
	size_t count;
	json_t **tasks = tree_sorted(all->tasks, &count, by_end);

	for (size_t i = 0; i < count; i++) {
		const json_t *task = tasks[i];
		const char *service = replica_task_service(&t->u->v, task);

		if (!replica_task_has_ended(task) ||
		    strings_has(&t->seen, tree_str(task, "ID")))
			continue;
		strings_add(&t->seen, &t->wait.kept, tree_str(task, "ID"));
		if (*tree_str(task, "ServiceID") != '\0' &&
		    strings_has(&t->u->chosen, str_or(service, "")) &&
		    (is_stopped ||
		     !str_eq(tree_str(task, "Status.State"), "shutdown")))
			note_exit(t, service, task);
	}
	mem_free(tasks);
}

/* As in Compose, the dependencies of the named services keep running. */
static const struct strings *
awaited_services(const struct attachment *t)
{
	return t->u->v.named.count > 0 ? &t->u->v.named : &t->u->chosen;
}

static bool
is_still_active(const struct attachment *t, const struct replica *r)
{
	const bool has_crashed =
		str_eq(tree_str(r->task, "Status.State"), "failed");

	if (r->is_one_off || !strings_has(awaited_services(t), r->service) ||
	    strings_has(&t->exited, r->service))
		return false;
	if (!str_eq(r->state, "exited"))
		return true;
	return str_eq(tree_str(r->task, "DesiredState"), "running") &&
	       is_restarted(&t->u->v, r->service, has_crashed);
}

static int
poll_exits(struct wait *w, struct err *e)
{
	struct attachment *t = container_of(w, struct attachment, wait);
	owned(replicas_fini) struct replicas all = { 0 };
	const int r = replicas_ask(&t->u->v, &t->u->chosen, &all);

	*e = t->u->v.e;
	if (r < 0)
		return r;
	note_exits(t, &all, false);
	for (uint32_t i = 0; i < all.count && !t->is_aborted; i++)
		if (is_still_active(t, &all.v[i]))
			return WAIT_RUNNING;
	return CLI_OK;
}

/* ---- the command --------------------------------------------------------- */

/* Notes the tasks that have ended before. *ret_since is the manager's time. */
static int
begin(struct attachment *t, const char **ret_since)
{
	static const char *const flags[] = { "attach", "no-attach",
					     "exit-code-from" };
	owned(replicas_fini) struct replicas all = { 0 };
	struct verb *v = &t->u->v;
	json_auto_t *info = NULL;
	int r;

	for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
		const struct strings unknown = verb_without(
			v, flag_list(v->p, flags[i]), &t->u->chosen);

		if (unknown.count > 0)
			return err_set(&v->e, -ENOENT,
				       "--%s: no such service: %s", flags[i],
				       unknown.v[0]);
	}
	r = cli_get(v->cli, "/info", &info, &v->e)
		    ?: replicas_ask(v, &t->u->chosen, &all);
	for (size_t i = 0; i < json_array_size(all.tasks); i++)
		if (replica_task_has_ended(json_array_get(all.tasks, i)))
			strings_add(
				&t->seen, &v->cli->arena,
				tree_str(json_array_get(all.tasks, i), "ID"));
	*ret_since = arena_strdup(&v->cli->arena,
				  str_or(tree_str(info, "SystemTime"), "0s"));
	return r;
}

/* Polls once after a failed deployment. Returns whether to stop the services.
 */
static bool
watch(struct attachment *t, bool is_deployed, int *status)
{
	struct verb *v = &t->u->v;
	struct err e;
	int r;

	t->wait.timeout_ns = is_deployed ? 0 : 1;
	r = wait_until(&t->wait, &e);
	if (r == -EINTR)
		*status = CLI_INTERRUPTED;
	else if (r < 0 && r != WAIT_RUNNING)
		*status = cli_fail_err(v->cli, &e);
	if (t->is_aborted)
		fputs("Aborting on container exit...\n", v->cli->out);
	return r == -EINTR || t->is_aborted || (is_deployed && t->has_failed);
}

static int
stop_all(struct attachment *t, bool is_interrupted)
{
	owned(replicas_fini) struct replicas all = { 0 };
	struct verb *v = &t->u->v;
	const struct strings names = verb_among(v,
						is_interrupted || t->is_aborted
							? &t->u->chosen
							: awaited_services(t),
						&v->present);
	const int rc = verb_control(v, VERB_STOP, &names);

	t->wait.kept = (struct arena){ 0 };
	if (rc == CLI_OK && t->status < 0 && t->is_aborted &&
	    replicas_ask(v, &names, &all) == 0)
		note_exits(t, &all, true);
	arena_fini(&t->wait.kept);
	return rc;
}

int
attach_deploy(struct up *u, int (*deploy)(struct up *u))
{
	struct verb *v = &u->v;
	struct attachment t = { { v->cli, poll_exits, "swarm compose ps",
				  .pause_ms = POLL_MS },
				u,
				.status = -1 };
	sigset_t stops, before;
	const char *since = NULL;
	struct follower f;
	bool is_to_stop;
	int rc;

	if (begin(&t, &since) < 0)
		return verb_fail(v);
	rc = deploy(u);
	if (verb_connect(v) < 0)
		return verb_fail(v);
	sigemptyset(&stops);
	sigaddset(&stops, SIGINT);
	sigaddset(&stops, SIGTERM);
	(void)pthread_sigmask(SIG_BLOCK, &stops, &before);
	if (follower_start(&f, u, since) < 0)
		rc = verb_fail(v);
	is_to_stop = watch(&t, rc == CLI_OK, &rc);
	while (sigtimedwait(&stops, NULL, &(struct timespec){ 0 }) > 0)
		continue;
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (is_to_stop && stop_all(&t, rc == CLI_INTERRUPTED) != CLI_OK)
		rc = CLI_FAILED;
	follower_end(&f);
	return t.status > 0 ? t.status : rc;
}
