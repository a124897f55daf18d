/*
 * container.c - answers GET /containers/json and /containers/{id}/json, which
 * docker ps, inspect and logs read.
 */
#include <string.h>

#include "core/agent/container_impl.h"
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/model/compose_names.h"
#include "core/model/stack/hostname.h"
#include "core/model/naming.h"
#include "core/protocol/http_text.h"

/* ---- finding a container ------------------------------------------------ */

bool
container_is_shown(const struct local_task *lt)
{
	return lt->task != NULL && (lt->r.ordered || standalone_is(lt)) &&
	       !str_empty(lt->r.container_id);
}

static bool
is_called(const struct local_task *lt, const char *ref)
{
	if (ref[0] == '/')
		ref++;
	return str_eq(lt->r.name, ref) || str_eq(lt->r.container_id, ref);
}

/* The name of a container that is kept may have been given again. */
static const struct local_task *
find_by_name(const struct agent *a, const char *ref)
{
	const struct local_task *hit = NULL;

	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];

		if (!container_is_shown(lt) || !is_called(lt, ref))
			continue;
		if (!lt->r.kept)
			return lt;
		hit = lt;
	}
	return hit;
}

static const struct local_task *
find_by_prefix(const struct agent *a, const char *ref)
{
	const struct local_task *hit = NULL;

	for (size_t i = 0; i < a->count; i++) {
		if (!container_is_shown(a->tasks[i]) ||
		    !str_starts(a->tasks[i]->r.container_id, ref))
			continue;
		if (hit != NULL)
			return NULL;
		hit = a->tasks[i];
	}
	return hit;
}

/* Returns the container that runs, or else the one that was started last. */
static const struct local_task *
find_by_compose_name(const struct agent *a, const char *name)
{
	const struct local_task *hit = NULL;

	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];

		if (!container_is_shown(lt) ||
		    !compose_names_has(lt->task, name))
			continue;
		if (container_is_running(lt))
			return lt;
		if (hit == NULL || lt->r.started_at > hit->r.started_at)
			hit = lt;
	}
	return hit;
}

/* Task IDs are not accepted here: docker inspect tries containers first, and
 * would never reach the task. */
const struct local_task *
container_find(const struct agent *a, const char *ref)
{
	const struct local_task *hit;

	if (str_empty(ref))
		return NULL;
	hit = find_by_name(a, ref);
	if (hit == NULL)
		hit = find_by_compose_name(a, ref);
	return hit != NULL ? hit : find_by_prefix(a, ref);
}

const struct task *
agent_container(const struct agent *a, const char *ref,
		const char **ret_container_id)
{
	const struct local_task *lt = local_task_find(a, ref);

	if (lt == NULL || !container_is_shown(lt))
		lt = container_find(a, ref);
	if (lt == NULL)
		return NULL;
	*ret_container_id = lt->r.container_id;
	return lt->task;
}

/* ---- state -------------------------------------------------------------- */

bool
container_is_running(const struct local_task *lt)
{
	return lt->r.phase == PHASE_RUNNING ||
	       (lt->r.phase == PHASE_STOPPING && lt->r.started_at != 0);
}

const char *
container_state(const struct local_task *lt)
{
	if (container_is_running(lt))
		return lt->r.frozen ? "paused" : "running";
	if (standalone_is(lt) && lt->assigned && lt->r.wanted &&
	    lt->r.started_at != 0)
		return "restarting";
	if (lt->r.phase == PHASE_REMOVING)
		return "removing";
	return lt->r.started_at != 0 ? "exited" : "created";
}

bool
container_is_listed(const struct local_task *lt)
{
	return container_is_running(lt) ||
	       str_eq(container_state(lt), "restarting");
}

static void
put_status(struct json *w, const struct local_task *lt, struct now now)
{
	char age[TIME_TEXT_MAX];
	const char *health = health_name(lt->health.state);
	struct buf b = { 0 };

	if (container_is_running(lt)) {
		duration_human(now.wall_ns - lt->r.started_at, age);
		buf_printf(&b, "Up %s", age);
		if (lt->r.frozen)
			buf_puts(&b, " (Paused)");
		else if (lt->health.state == HEALTH_STARTING)
			buf_puts(&b, " (health: starting)");
		else if (health[0] != '\0')
			buf_printf(&b, " (%s)", health);
	} else if (lt->r.started_at != 0) {
		duration_human(now.wall_ns - lt->r.finished_at, age);
		buf_printf(&b, "%s (%lld) %s ago",
			   str_eq(container_state(lt), "restarting")
				   ? "Restarting"
				   : "Exited",
			   (long long)lt->r.container.exit_code, age);
	} else {
		buf_puts(&b, "Created");
	}
	if (lt->r.kept)
		buf_puts(&b, " (in no cluster)");
	json_put_str(w, "Status", buf_cstr(&b));
	buf_fini(&b);
}

int64_t
container_created_at(const struct local_task *lt)
{
	return lt->task->head.created_at;
}

const struct container_spec *
container_spec_of(const struct local_task *lt)
{
	static const struct container_spec none;

	return lt->task->spec.container != NULL ? lt->task->spec.container
						: &none;
}

const struct runner_image *
container_image_of(const struct local_task *lt)
{
	static const struct runner_image none;

	return lt->r.image != NULL ? lt->r.image : &none;
}

/* ---- parts of both answers ---------------------------------------------- */

static void
put_labels(struct json *w, const struct agent *a, const struct local_task *lt)
{
	struct arena arena;
	struct kvs labels;

	arena_init(&arena);
	labels = addresses_labels(a, lt, &arena);
	kvs_json_put(w, "Labels", &labels);
	arena_fini(&arena);
}

static void
put_mount(struct json *w, const struct agent *a, const struct mount *m)
{
	owned(arena_fini) struct arena arena = { 0 };

	json_open(w, '{');
	json_put_str(w, "Type", enum_name(&mount_type_names, m->type));
	if (m->type == MOUNT_VOLUME)
		json_put_str(w, "Name", m->source);
	json_put_str(w, "Source", volumes_path(a, m, &arena));
	json_put_str(w, "Destination", m->target);
	if (m->type == MOUNT_VOLUME)
		json_put_str(w, "Driver", "local");
	json_put_str(w, "Mode", "");
	json_put_bool(w, "RW", !m->read_only);
	json_put_str(w, "Propagation", m->type == MOUNT_BIND ? "rprivate" : "");
	json_close(w, '}');
}

static void
put_mounts(struct json *w, const struct agent *a, const struct local_task *lt)
{
	struct arena arena;
	struct mounts all;

	arena_init(&arena);
	all = volumes_mounts(a, lt, &arena);
	json_put_open(w, "Mounts", '[');
	for (uint32_t i = 0; i < all.count; i++)
		put_mount(w, a, &all.v[i]);
	json_close(w, ']');
	arena_fini(&arena);
}

/*
 * The container's entrypoint and arguments. A command in the service's spec
 * replaces the image's entrypoint and drops its arguments; args in the spec
 * replace only the arguments.
 */
struct words {
	struct strings entrypoint, cmd;
};

static struct words
words_of(const struct local_task *lt)
{
	const struct container_spec *c = container_spec_of(lt);
	struct words w = { 0 };

	if (lt->r.image != NULL)
		w = (struct words){ lt->r.image->entrypoint, lt->r.image->cmd };
	container_words(c, &w.entrypoint, &w.cmd);
	return w;
}

/* Returns the program. ret_args gets its arguments: borrowed strings, the array
 * in a and terminated by NULL. */
static const char *
path_and_args(const struct words *w, struct arena *a, struct strings *ret_args)
{
	const char **all = arena_array(
		a, w->entrypoint.count + w->cmd.count + 1, sizeof(*all));
	uint32_t n = 0;

	for (uint32_t i = 0; i < w->entrypoint.count; i++)
		all[n++] = w->entrypoint.v[i];
	for (uint32_t i = 0; i < w->cmd.count; i++)
		all[n++] = w->cmd.v[i];
	*ret_args =
		(struct strings){ n > 0 ? all + 1 : all, n > 0 ? n - 1 : 0 };
	return n > 0 ? all[0] : "";
}

/* One line, as docker ps shows it. Arguments with a space are quoted. */
static void
put_command(struct json *w, const struct local_task *lt)
{
	struct words words = words_of(lt);
	struct buf b = { 0 };
	struct strings args;
	struct arena a;

	arena_init(&a);
	buf_puts(&b, path_and_args(&words, &a, &args));
	for (uint32_t i = 0; i < args.count; i++) {
		bool spaced = strchr(args.v[i], ' ') != NULL;

		buf_printf(&b, spaced ? " '%s'" : " %s", args.v[i]);
	}
	json_put_str(w, "Command", buf_cstr(&b));
	buf_fini(&b);
	arena_fini(&a);
}

void
container_put_strings(struct json *w, const char *key, const struct strings *s)
{
	json_key(w, key);
	if (s->count == 0) {
		json_nil(w);
		return;
	}
	strings_json(w, s);
}

/* ---- the list ----------------------------------------------------------- */

static void
put_size(struct json *w, const struct local_task *lt, const struct request *r)
{
	for (uint32_t i = 0; i < r->sizes.count; i++) {
		const struct container_size *s = &r->sizes.v[i];

		if (!str_eq(s->task_id, lt->id))
			continue;
		json_put_i64(w, "SizeRw", s->own);
		json_put_i64(w, "SizeRootFs", s->all);
	}
}

void
container_put_row(struct json *w, const struct agent *a,
		  const struct local_task *lt, const struct request *r,
		  struct now now)
{
	struct buf name = { 0 };

	buf_printf(&name, "/%s", lt->r.name);
	json_open(w, '{');
	json_put_str(w, "Id", lt->r.container_id);
	json_put_open(w, "Names", '[');
	json_str(w, buf_cstr(&name));
	json_close(w, ']');
	json_put_str(w, "Image", container_spec_of(lt)->image);
	json_put_str(w, "ImageID", container_image_of(lt)->id);
	put_command(w, lt);
	json_put_i64(w, "Created", container_created_at(lt) / NS_PER_S);
	container_put_ports(w, lt);
	put_size(w, lt, r);
	put_labels(w, a, lt);
	json_put_str(w, "State", container_state(lt));
	put_status(w, lt, now);
	json_put_open(w, "HostConfig", '{');
	json_put_str(w, "NetworkMode", container_network_given(lt));
	json_close(w, '}');
	json_put_open(w, "NetworkSettings", '{');
	container_put_networks(w, a, lt);
	json_close(w, '}');
	put_mounts(w, a, lt);
	json_close(w, '}');
	buf_fini(&name);
}

/* ---- one container ------------------------------------------------------ */

/* For a container that has ended, its last health is shown. */
static void
put_health(struct json *w, const struct local_task *lt)
{
	if (str_empty(lt->r.status.health))
		return;
	json_put_open(w, "Health", '{');
	json_put_str(w, "Status", lt->r.status.health);
	json_put_u64(w, "FailingStreak", lt->health.streak);
	json_key(w, "Log");
	health_log_write(&lt->health_log, w);
	json_close(w, '}');
}

static void
put_state(struct json *w, const struct local_task *lt)
{
	json_put_open(w, "State", '{');
	json_put_str(w, "Status", container_state(lt));
	json_put_bool(w, "Running", container_is_listed(lt));
	json_put_bool(w, "Paused", container_is_running(lt) && lt->r.frozen);
	json_put_bool(w, "Restarting",
		      str_eq(container_state(lt), "restarting"));
	json_put_bool(w, "OOMKilled", lt->r.oom_killed);
	json_put_bool(w, "Dead", false);
	json_put_i64(w, "Pid",
		     container_is_running(lt) ? lt->r.container.pid : 0);
	json_put_i64(w, "ExitCode", lt->r.container.exit_code);
	json_put_str(w, "Error", lt->r.status.err);
	json_put_time(w, "StartedAt", lt->r.started_at);
	json_put_time(w, "FinishedAt", lt->r.finished_at);
	put_health(w, lt);
	json_close(w, '}');
}

/* The service's variables, then those of the image that the service does not
 * set. */
static void
put_env(struct json *w, const struct local_task *lt)
{
	const struct strings *own = &container_spec_of(lt)->env;
	const struct strings *image = &container_image_of(lt)->env;

	json_put_open(w, "Env", '[');
	for (uint32_t i = 0; i < own->count; i++)
		json_str(w, own->v[i]);
	for (uint32_t i = 0; i < image->count; i++) {
		size_t len = strcspn(image->v[i], "=");
		bool set = false;

		for (uint32_t k = 0; k < own->count && !set; k++)
			set = strcspn(own->v[k], "=") == len &&
			      memcmp(own->v[k], image->v[i], len) == 0;
		if (!set)
			json_str(w, image->v[i]);
	}
	json_close(w, ']');
}

/* {"80/tcp":{}} */
static void
put_keys(struct json *w, const char *key, const struct strings *s)
{
	json_key(w, key);
	if (s->count == 0) {
		json_nil(w);
		return;
	}
	json_open(w, '{');
	for (uint32_t i = 0; i < s->count; i++) {
		json_key(w, s->v[i]);
		json_open(w, '{');
		json_close(w, '}');
	}
	json_close(w, '}');
}

static void
put_healthcheck(struct json *w, const struct healthcheck *h)
{
	struct buf text = { 0 };

	if (h == NULL)
		return;
	model_json_write(&healthcheck_type, h, &text);
	json_key(w, "Healthcheck");
	json_raw(w, buf_cstr(&text));
	buf_fini(&text);
}

static void
put_config(struct json *w, const struct agent *a, const struct local_task *lt)
{
	const struct container_spec *c = container_spec_of(lt);
	const struct runner_image *image = container_image_of(lt);
	struct words words = words_of(lt);
	char id[SHORT_ID_LEN + 1] = "";

	strncat(id, str_or(lt->r.container_id, ""), SHORT_ID_LEN);
	json_put_open(w, "Config", '{');
	json_put_str(w, "Hostname",
		     str_or(c->hostname, str_or(lt->r.status.hostname, id)));
	json_put_str(w, "User", str_or(c->user, image->user));
	json_put_bool(w, "Tty", c->tty);
	json_put_bool(w, "OpenStdin", c->open_stdin);
	json_put_bool(w, "StdinOnce",
		      standalone_is(lt) && lt->task->standalone->stdin_once);
	put_env(w, lt);
	container_put_strings(w, "Cmd", &words.cmd);
	put_keys(w, "ExposedPorts", &image->exposed_ports);
	put_keys(w, "Volumes", &image->volumes);
	put_healthcheck(w, c->healthcheck != NULL ? c->healthcheck
						  : image->healthcheck);
	json_put_str(w, "Image", c->image);
	json_put_str(w, "WorkingDir", str_or(c->dir, image->working_dir));
	container_put_strings(w, "Entrypoint", &words.entrypoint);
	put_labels(w, a, lt);
	json_put_str(w, "StopSignal",
		     str_or(c->stop_signal, image->stop_signal));
	json_close(w, '}');
}

static void
put_log_path(struct json *w, const struct agent *a, const struct local_task *lt)
{
	const struct driver *d = lt->task->log_driver;
	struct buf path = { 0 };

	if (d == NULL || str_eq(str_or(d->name, "json-file"), "json-file"))
		buf_printf(&path, "%s/containers/%s/%s-json.log", a->root_dir,
			   lt->id, lt->id);
	json_put_str(w, "LogPath", buf_cstr(&path));
	buf_fini(&path);
}

static void
put_path(struct json *w, const struct local_task *lt)
{
	struct words words = words_of(lt);
	struct strings args;
	struct arena a;

	arena_init(&a);
	json_put_str(w, "Path", path_and_args(&words, &a, &args));
	container_put_strings(w, "Args", &args);
	arena_fini(&a);
}

int
container_refuse(struct buf *body, int status, const char *message)
{
	http_put_message(body, message);
	return status;
}

static int
inspect(const struct agent *a, const struct request *r, struct buf *body)
{
	const struct local_task *lt = container_find(a, r->target);
	struct json w = { .out = body };
	struct buf text = { 0 };

	if (lt == NULL) {
		buf_printf(&text, "No such container: %s", r->target);
		(void)container_refuse(body, 404, buf_cstr(&text));
		buf_fini(&text);
		return 404;
	}
	json_open(&w, '{');
	json_put_str(&w, "Id", lt->r.container_id);
	json_put_time(&w, "Created", container_created_at(lt));
	put_path(&w, lt);
	put_state(&w, lt);
	json_put_str(&w, "Image",
		     str_or(container_image_of(lt)->id,
			    container_spec_of(lt)->image));
	buf_printf(&text, "/%s", lt->r.name);
	json_put_str(&w, "Name", buf_cstr(&text));
	json_put_u64(&w, "RestartCount",
		     standalone_is(lt) ? lt->r.restarts : 0);
	json_put_str(&w, "Driver", "overlay2");
	json_put_str(&w, "Platform", "linux");
	put_log_path(&w, a, lt);
	put_size(&w, lt, r);
	container_put_host_config(&w, lt);
	put_mounts(&w, a, lt);
	put_config(&w, a, lt);
	json_put_open(&w, "NetworkSettings", '{');
	container_put_bindings(&w, lt, "Ports");
	container_put_address(&w, a, lt);
	container_put_networks(&w, a, lt);
	json_close(&w, '}');
	json_close(&w, '}');
	buf_fini(&text);
	return 200;
}

int
agent_containers(const struct agent *a, const struct request *r, struct now now,
		 struct buf *body)
{
	if (r->op == OP_CONTAINER_INSPECT)
		return inspect(a, r, body);
	return agent_containers_with(a, r, (struct agent_tasks){ 0 }, now,
				     body);
}

struct ended_containers
agent_ended(const struct agent *a, struct arena *arena)
{
	struct ended_containers ret = {
		arena_array(arena, a->count, sizeof(*ret.v)), 0
	};
	struct container_look l;

	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];

		if (container_is_shown(lt) && agent_look(a, lt->id, &l) &&
		    !l.runs &&
		    (standalone_is(lt) || task_state_ended(lt->r.status.state)))
			ret.v[ret.count++] = (struct ended_container){
				arena_strdup(arena, lt->id),
				arena_strdup(arena,
					     str_or(lt->r.container_id, "")),
				container_created_at(lt),
				addresses_labels(a, lt, arena),
			};
	}
	return ret;
}

void
agent_container_uses(const struct agent *a, struct arena *arena,
		     struct container_uses *ret)
{
	ret->v = arena_array(arena, a->count + 1, sizeof(*ret->v));
	ret->count = 0;
	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];
		const struct runner_image *image = lt->r.image;
		const struct container_spec *c;

		if (!container_is_shown(lt))
			continue;
		c = lt->task->spec.container;
		ret->v[ret->count++] = (struct container_use){
			.id = arena_strdup(arena, lt->r.container_id),
			.name = arena_strdup(arena, lt->r.name),
			.image = arena_strdup(arena, c ? c->image : ""),
			.image_id =
				image ? arena_strdup(arena, image->id) : NULL,
			.state = container_state(lt),
			.task_id = arena_strdup(arena, lt->id),
			.service = arena_strdup(
				arena, str_or(lt->task->service_name, "")),
			.pid = container_is_running(lt) ? lt->r.container.pid
							: 0,
			.created_at = container_created_at(lt),
			.unknown = kept_is_unknown(a, lt),
			.is_system = !str_empty(lt->task->system),
		};
	}
}
