/* service.c - services: list, inspect, create, update, remove. */
#include <string.h>

#include "core/api/control_impl.h"
#include "core/api/cronjob.h"
#include "core/api/impact/exposure.h"
#include "core/api/impact/impact.h"
#include "core/api/network/keep.h"
#include "core/api/volume/volume.h"
#include "core/base/id.h"
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/job.h"
#include "core/manager/spec_change.h"
#include "core/manager/update/fallback.h"
#include "core/manager/update/revision.h"
#include "core/manager/update/standby.h"
#include "core/manager/upgrade.h"
#include "core/manager/validate/validate.h"
#include "core/model/compose_names.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/settings.h"
#include "core/model/status.h"
#include "core/progress/outcome.h"
#include "core/protocol/registry.h"
#include "core/api/pins.h"
#include "core/model/image/load.h"
#include "core/api/guard_labels.h"
#include "core/protocol/stack.h"

/* ---- reading ------------------------------------------------------------- */

void
control_count_tasks(const struct state *state, const struct service *s,
		    struct service_status *ret)
{
	struct task_span span = state_tasks_of_service(state, s->head.id);
	bool per_node = mode_is_per_node(mode_of(&s->spec));

	if (s->job != NULL) {
		job_count(state, s, ret);
		ret->desired_tasks *= s->stopped_at == 0;
		return;
	}
	*ret = (struct service_status){ 0 };
	if (!per_node && s->stopped_at == 0)
		ret->desired_tasks = service_replicas(&s->spec);
	for (size_t i = 0; i < span.count; i++) {
		const struct task *t = span.v[i];

		ret->running_tasks += state_task_runs(state, t) &&
				      t->desired_state <= TASK_RUNNING;
		ret->desired_tasks +=
			per_node && t->desired_state <= TASK_RUNNING &&
			!(standby_is(t) && t->status.state < TASK_READY);
	}
}

static bool
matches(const struct filters *f, const struct service *s)
{
	const char *mode = enum_name(&mode_names, mode_of(&s->spec));

	return control_filter_prefix(f, "id", s->head.id) &&
	       control_filter_prefix(f, "name", s->spec.name) &&
	       filters_match_labels(f, "label", &s->spec.labels) &&
	       filters_match(f, "mode", mode) &&
	       filters_match(f, "runtime",
			     str_or(s->spec.task.runtime, "container"));
}

/* Only what "service ls" shows: most of a spec is not needed there. */
struct summary {
	struct container_spec container;
	struct placement placement;
	struct former_images former_images;
};

static void
summarize(const struct service *s, struct summary *room, struct service *ret)
{
	const struct task_spec *t = &s->spec.task;

	*room = (struct summary){ 0 };
	*ret = (struct service){ .head = s->head, .endpoint.ports = { 0 } };
	ret->spec.name = s->spec.name;
	ret->spec.labels = s->spec.labels;
	ret->spec.mode = s->spec.mode;
	ret->update_status = s->update_status;
	ret->stopped_at = s->stopped_at;
	ret->endpoint.ports.v = s->endpoint.ports.v;
	ret->endpoint.ports.count = s->endpoint.ports.count;
	if (t->container != NULL) {
		room->container.image = t->container->image;
		ret->spec.task.container = &room->container;
	}
	if (t->placement != NULL && t->placement->max_replicas != 0) {
		room->placement.max_replicas = t->placement->max_replicas;
		ret->spec.task.placement = &room->placement;
	}
}

void
control_service_list(struct control *c)
{
	static const char *const allowed[] = { "id",   "label",	  "mode",
					       "name", "runtime", NULL };
	bool with_status = c->r->params.status;
	bool summary = c->r->params.summary;
	const struct service *s;
	struct control_list l;
	struct filters f;

	if (!control_filters(c, allowed, &f))
		return;
	control_list_begin(c, state_all(c->env->state, OBJECT_SERVICE), &l);
	while ((s = control_list_each(&l)) != NULL) {
		struct service shown = *s;
		struct service_status status;
		struct summary room;

		if (!matches(&f, s))
			continue;
		if (summary)
			summarize(s, &room, &shown);
		if (with_status) {
			control_count_tasks(c->env->state, s, &status);
			shown.status = &status;
		}
		control_list_put(&l, &service_type, &shown);
	}
	control_list_end(&l);
}

/* Docker's client waits for a job until it completes, or until an update is
 * paused. Returns such a status if the job has given up, or else NULL. */
static struct update_status *
failure_as_pause(struct control *c, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(c->env->state, s->head.id);
	struct update_status u = { UPDATE_PAUSED,
				   .started_at = s->head.updated_at };
	LIST_OF(struct task) run = { 0 };
	struct outcome o;

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (!task_state_ended(t->status.state))
			return NULL;
		if (t->job_iteration != NULL &&
		    t->job_iteration->index == s->job->iteration.index)
			*array_push(&run, c->a) = *t;
	}
	outcome_of(s, run.v, run.count, c->a, &o);
	u.message = o.failure ?: o.old_failure;
	return o.given_up > 0 ? arena_dup(c->a, &u, sizeof(u)) : NULL;
}

void
control_service_inspect(struct control *c)
{
	const struct service *s = control_find(c, OBJECT_SERVICE, c->r->target);
	struct service shown;

	if (!s)
		return;
	shown = *s;
	if (c->r->params.insert_defaults)
		service_spec_with_defaults(&s->spec, c->a, &shown.spec);
	else if (s->job != NULL && s->job->runs == NULL && s->stopped_at == 0 &&
		 s->update_status == NULL)
		shown.update_status = failure_as_pause(c, s);
	control_reply_object(c, &service_type, &shown);
}

/* ---- writing ------------------------------------------------------------- */

/* from is NULL for a new service. */
static bool
spec_is_valid(struct control *c, const struct service_spec *from,
	      const struct service_spec *spec)
{
	struct err e;
	int r = validate_service_spec(c->env->state, spec, &e);

	if (r == 0)
		r = guard_labels_check(from, spec, &e);
	if (r == 0)
		r = upgrade_check_spec(c->env->state, from, spec, &e);
	if (r < 0)
		control_spec_error(c->ret, r, e.msg);
	return r == 0;
}

bool
control_take_cronjob(struct control *c, const struct service *from,
		     struct service_spec *spec)
{
	struct err e;

	if (!cronjob_applies(c->env->state, from, spec) ||
	    cronjob_convert(spec, c->a, &e) == 0)
		return true;
	control_error(c->ret, 400, "%s", e.msg);
	return false;
}

const char *
control_stopped_text(const struct service *s, struct arena *a)
{
	const char *stack = str_or(kvs_get(&s->spec.labels, STACK_LABEL), "");

	return arena_printf(a,
			    "service %s is stopped, and will not run until you "
			    "start it: swarm stack start --stack %s %s",
			    s->spec.name, stack, s->spec.name);
}

static int
check_tag(const struct control *c, const struct service *from,
	  const struct service_spec *spec, struct err *e)
{
	return pins_check_unknown(c->env, from, spec_image(spec),
				  str_or(c->r->params.pin_failure, ""), e);
}

/* id is NULL for an update. */
static const char *
answer_for(struct control *c, const char *id, const struct service_spec *spec)
{
	owned(buf_fini) struct buf body = { 0 };
	struct json w = { .out = &body };
	const struct service *s =
		state_named(c->env->state, OBJECT_SERVICE, spec->name);
	const char *doubt = pins_doubt_of_workers(c, spec_image(spec), NULL);
	struct strings warnings = { 0 };
	struct err e;

	settings_warn_service(spec, c->a, &warnings);
	if (doubt != NULL)
		strings_add(&warnings, c->a, doubt);
	if (id != NULL && check_tag(c, NULL, spec, &e) < 0)
		strings_add(&warnings, c->a,
			    arena_printf(c->a,
					 "%s uses a previously pulled version "
					 "of its image, because the registry "
					 "did not report the latest version",
					 spec->name));
	if (s != NULL && s->stopped_at != 0)
		strings_add(&warnings, c->a, control_stopped_text(s, c->a));
	if (id == NULL && warnings.count == 0)
		return "{\"Warnings\":null}\n";
	json_open(&w, '{');
	if (id != NULL) {
		json_put_str(&w, "ID", id);
	}
	if (warnings.count > 0) {
		strings_json_put(&w, "Warnings", &warnings);
	}
	json_close(&w, '}');
	return arena_printf(c->a, "%s\n", buf_cstr(&body));
}

/* Binds credentials that name no registry to the registry of the spec's
 * image. */
static const char *
bound(struct control *c, const char *auth, const struct service_spec *spec)
{
	const struct container_spec *container = spec->task.container;

	return registry_auth_bind(
		auth, container != NULL ? container->image : NULL, c->a);
}

/*
 * Returns the credentials for the image that the request brings: NULL if it
 * brings none, "" if it says that there are none, as "{}" does. They are kept
 * outside of the spec, so that no answer shows them, and new ones do not
 * replace tasks.
 */
static bool
read_auth(struct control *c, const char **ret)
{
	const char *header = c->r->registry_auth;
	struct registry_auth auth;

	*ret = NULL;
	if (str_empty(header))
		return true;
	if (strlen(header) > REGISTRY_AUTH_MAX) {
		control_error(c->ret, 400,
			      "X-Registry-Auth is longer than %d bytes",
			      REGISTRY_AUTH_MAX);
		return false;
	}
	*ret = registry_auth_read(header, c->a, &auth) ? header : "";
	return true;
}

static struct image_pin *
pin_for(struct control *c, const struct service_spec *spec)
{
	return image_pin_read(&c->r->params.pins, spec->task.container->image,
			      c->a);
}

void
control_service_add_as(struct control *c, struct service_spec *spec,
		       const char *id)
{
	const struct state *state = c->env->state;
	const char *auth;
	struct service *s;
	char fresh[ID_LEN + 1];

	if (!read_auth(c, &auth))
		return;
	if (str_empty(spec->name))
		spec->name =
			control_random_name(state, c->env->rand_state, c->a);
	if (!spec_is_valid(c, NULL, spec) ||
	    !control_options_fit(c, NULL, spec) ||
	    !control_zone_exists(c, NULL, spec))
		return;
	if (state_named(state, OBJECT_SERVICE, spec->name)) {
		control_rpc_error(c->ret, RPC_ALREADY_EXISTS,
				  "name conflicts with an existing object: "
				  "service %s already exists",
				  spec->name);
		return;
	}
	if (str_empty(id)) {
		id_make(c->env->rand_state, fresh);
		id = fresh;
	}
	s = object_new(OBJECT_SERVICE);
	s->head.id = arena_strdup(object_arena(s), id);
	spec_change_put(s, spec, 0);
	s->registry_auth = arena_strdup(object_arena(s), bound(c, auth, spec));
	s->pin = image_pin_copy(pin_for(c, spec), object_arena(s));
	tx_put(&c->ret->tx, s, TX_ABSENT);
	control_propose(c, 201, answer_for(c, id, spec));
}

void
control_service_add(struct control *c, struct service_spec *spec)
{
	control_service_add_as(c, spec, NULL);
}

/* Docker's client deploys a stack by this request. Any other service may begin
 * with an earlier pull, as a container does. */
static bool
has_known_image(struct control *c, const struct service_spec *spec)
{
	struct err e;

	return kvs_get(&spec->labels, STACK_IMAGE_LABEL) == NULL ||
	       check_tag(c, NULL, spec, &e) == 0 ||
	       control_refuse(c, 409, e.msg);
}

void
control_service_create(struct control *c)
{
	struct service_spec spec;

	if (control_service_spec(c, NULL, &spec) && has_known_image(c, &spec) &&
	    control_take_cronjob(c, NULL, &spec) &&
	    keep_label_forms(c, NULL, &spec))
		control_service_add(c, &spec);
}

static void
propose(struct control *c, const struct service *from, struct service *to)
{
	tx_put(&c->ret->tx, to, from->head.version.index);
	control_propose(c, 200, answer_for(c, NULL, &to->spec));
}

uint64_t
control_count_failing(const struct state *state, const struct service *s)
{
	struct task_span all = state_tasks_of_service(state, s->head.id);
	uint64_t count = 0;

	if (s->job != NULL || update_is_active(s))
		return 0;
	for (size_t i = 0; i < all.count; i++)
		count += restart_needs_retry(state, all.v[i]) &&
			 controllers_is_current(state, s, all.v[i]);
	return count;
}

/* The cause of a failure may have been fixed, perhaps by a new image. */
static void
try_again(struct control *c, const struct service *from, struct service *s)
{
	const struct image_pin *pin = pin_for(c, &s->spec);

	s->spec_version = from->head.version.index;
	s->retry_at = c->env->now.wall_ns;
	s->update_status = NULL;
	if (pin != NULL)
		s->pin = image_pin_copy(pin, object_arena(s));
	fallback_choose(c->env->state, from, s);
}

/* The spec is unchanged: resumes a paused update, tries failing tasks again,
 * accepts that an update was rolled back, confirms ports, and takes new
 * credentials. The spec for a rollback stays. */
static void
resume(struct control *c, const struct service *from, const char *auth)
{
	bool again = update_is_paused(from) ||
		     control_count_failing(c->env->state, from) > 0;
	struct service *s;

	if (!again && !update_was_undone(from) &&
	    !exposure_is_confirmed_by(c, from) &&
	    str_eq(auth, bound(c, from->registry_auth, &from->spec))) {
		control_reply_text(c, answer_for(c, NULL, &from->spec));
		return;
	}
	s = object_clone(from);
	s->registry_auth = arena_strdup(object_arena(s), auth);
	if (again)
		try_again(c, from, s);
	else if (update_was_undone(from))
		s->update_status = NULL;
	propose(c, from, s);
}

void
control_service_roll_back(struct control *c, const struct service *s)
{
	const struct state *state = c->env->state;
	struct revision to;
	struct err e;
	int r;

	if (!revision_has_earlier(s)) {
		control_rpc_error(c->ret, RPC_FAILED_PRECONDITION,
				  "service %s does not have a previous spec",
				  s->head.id);
		return;
	}
	r = revision_earlier(state, s, c->a, &to, &e)
		    ?: revision_keep_secrets(state, s, &to,
					     &c->r->params.accept, &e);
	if (r < 0)
		control_spec_error(c->ret, r, e.msg);
	else if (control_plan_holds(c, s, &to))
		propose(c, s,
			spec_change_back(state, s, &to, c->env->now.wall_ns));
}

static bool
may_become(struct control *c, const struct service_spec *from,
	   const struct service_spec *to)
{
	if (!str_eq(from->name, to->name)) {
		control_rpc_error(c->ret, RPC_UNIMPLEMENTED,
				  "renaming services is not supported");
		return false;
	}
	if (mode_of(from) != mode_of(to) && !cronjob_was_converted(from, to)) {
		control_rpc_error(c->ret, RPC_UNIMPLEMENTED,
				  "service mode change is not allowed");
		return false;
	}
	return true;
}

/* Without credentials in the request, those of an earlier spec are kept. */
static bool
choose_auth(struct control *c, const struct service *s, const char **ret)
{
	const char *from = c->r->params.registry_auth_from;

	if (!read_auth(c, ret))
		return false;
	if (from != NULL && !str_eq(from, "spec") &&
	    !str_eq(from, "previous-spec")) {
		control_error(c->ret, 400,
			      "unsupported registryAuthFrom value: %s", from);
		return false;
	}
	if (*ret != NULL)
		return true;
	if (!str_eq(from, "previous-spec"))
		*ret = bound(c, s->registry_auth, &s->spec);
	else if (s->previous_spec != NULL)
		*ret = bound(c, s->previous_registry_auth, s->previous_spec);
	return true;
}

void
control_service_change(struct control *c, const struct service *s,
		       struct service_spec *spec)
{
	const char *auth;
	struct err e;

	if (check_tag(c, s, spec, &e) < 0) {
		control_error(c->ret, 409, "%s", e.msg);
		return;
	}
	if (s->stopped_at != 0 &&
	    str_empty(kvs_get(&spec->labels, STACK_LABEL))) {
		control_error(
			c->ret, 409,
			"service %s is stopped, and could not be started again "
			"once it is outside of a stack: start it first",
			s->spec.name);
		return;
	}
	if (!choose_auth(c, s, &auth))
		return;
	auth = bound(c, auth, spec);
	control_keep_spelling(c, &s->spec, spec);
	/* Any update runs a job again. */
	if (s->job == NULL && model_equal(&service_spec_type, &s->spec, spec))
		resume(c, s, auth);
	else if (spec_is_valid(c, &s->spec, spec) &&
		 may_become(c, &s->spec, spec) &&
		 control_options_fit(c, &s->spec, spec) &&
		 control_zone_exists(c, s, spec))
		propose(c, s,
			spec_change_next(
				c->env->state, s,
				&(struct revision){ *spec, 0, auth,
						    .pin = pin_for(c, spec) }));
}

static void
keep_flags_of(const struct mount *old, struct container_spec *c,
	      struct arena *a)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		struct mount *m = &c->mounts.v[i];

		if (m->type != MOUNT_TMPFS || !str_eq(m->target, old->target))
			continue;
		if (m->tmpfs == NULL)
			m->tmpfs = arena_alloc(a, sizeof(*m->tmpfs));
		if (m->tmpfs->flags.count == 0)
			m->tmpfs->flags = old->tmpfs->flags;
	}
}

/* Docker's clients drop "exec" and "uid=" of a tmpfs, as they do the fields of
 * core/api/network/keep.h. */
static void
keep_tmpfs_flags(const struct container_spec *from, struct container_spec *to,
		 struct arena *a)
{
	for (uint32_t i = 0; from != NULL && i < from->mounts.count; i++)
		if (from->mounts.v[i].tmpfs != NULL &&
		    from->mounts.v[i].tmpfs->flags.count > 0)
			keep_flags_of(&from->mounts.v[i], to, a);
}

void
control_service_update(struct control *c)
{
	const char *rollback = c->r->params.rollback;
	const struct service *s = control_find(c, OBJECT_SERVICE, c->r->target);
	struct impacts kept = { 0 };
	struct service_spec spec;

	if (!s || !control_knows_spec(c, &s->head, s->spec_version))
		return;
	if (params_roll_back(&c->r->params)) {
		control_service_roll_back(c, s);
		return;
	}
	if (rollback != NULL && !str_eq(rollback, "none")) {
		control_error(c->ret, 400, "unrecognized rollback option %s",
			      rollback);
		return;
	}
	if (!control_body(c, &service_spec_type, &spec))
		return;
	impact_keep_replicas(c, &spec, &kept);
	if (!control_service_complete(c, &s->spec, &spec) ||
	    !control_take_cronjob(c, s, &spec))
		return;
	if (!c->r->params.complete) {
		keep_network_fields(&s->spec, &spec, c->a);
		keep_tmpfs_flags(s->spec.task.container, spec.task.container,
				 c->a);
	}
	if (keep_label_forms(c, &s->spec, &spec))
		control_service_change(c, s, &spec);
	if (c->ret->status < 400)
		impact_warn(c, &kept);
}

void
control_service_remove(struct control *c)
{
	const struct service *s = control_find(c, OBJECT_SERVICE, c->r->target);

	if (!s)
		return;
	tx_delete(&c->ret->tx, OBJECT_SERVICE, s->head.id, TX_PRESENT);
	control_propose(c, 200, "");
}
