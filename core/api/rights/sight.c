/* sight.c - the rows and fields of answers that limited roles get. */
#include <errno.h>
#include <string.h>

#include "core/api/rights/rights_impl.h"
#include "core/base/str.h"
#include "core/codec/json_pick.h"
#include "core/model/compose_names.h"
#include "core/model/drill.h"
#include "core/model/reason/old.h"
#include "core/model/schedule.h"
#include "core/protocol/one_off.h"
#include "core/model/stack/protect.h"

#define TAGS_MAX 64 /* of an image, that are looked at */

/* ---- rows ---------------------------------------------------------------- */

static bool
has_id(const struct holder *h, enum object_type type, const char *id)
{
	return holder_has(h, state_get(h->state, type, str_or(id, "")));
}

/* The leader's answer may be ahead of this manager's tables. So a row that
 * names its stack is judged by that. */
#define BY_STACK_AT(name, path)                                                \
	static bool name(const struct holder *h, const struct json_t *row)     \
	{                                                                      \
		return holder_has_stack(h, json_pick_text(row, path));         \
	}
#define BY_ID_AT(name, type, path)                                             \
	static bool name(const struct holder *h, const struct json_t *row)     \
	{                                                                      \
		return has_id(h, type, json_pick_text(row, path));             \
	}
/* clang-format off */
BY_STACK_AT(is_own_service, "Spec/Labels/" STACK_LABEL)
BY_STACK_AT(has_own_stack, "Stack")
BY_ID_AT(is_own_network, OBJECT_NETWORK, "Id")
BY_ID_AT(is_own_secret, OBJECT_SECRET, "ID")
BY_ID_AT(is_own_config, OBJECT_CONFIG, "ID")
BY_ID_AT(is_own_volume, OBJECT_VOLUME, "ID")
/* clang-format on */

static bool
is_own_task(const struct holder *h, const struct json_t *row)
{
	const struct task *t = state_get(h->state, OBJECT_TASK,
					 str_or(json_pick_text(row, "ID"), ""));
	const char *own = json_pick_text(row, "Labels/" STACK_LABEL);
	const char *said =
		json_pick_text(row, "Spec/ContainerSpec/Labels/" STACK_LABEL);

	return holder_has_stack(h,
				t != NULL ? task_stack(t) : str_or(own, said));
}

static bool
is_own_container(const struct holder *h, const struct json_t *row)
{
	return holder_has_stack(
		h,
		json_pick_text(row, "Labels/" STACK_LABEL)
			?: json_pick_text(row, "Config/Labels/" STACK_LABEL));
}

static bool
is_own_route(const struct holder *h, const struct json_t *row)
{
	return holder_has(
		h, state_named(h->state, OBJECT_SERVICE,
			       str_or(json_pick_text(row, "Service"), "")));
}

static bool
has_typed_id(const struct holder *h, const char *word, const char *id)
{
	const int type = enum_from_name(&object_type_names, str_or(word, ""));

	return type > 0 && has_id(h, (enum object_type)type, id);
}

static bool
is_own_problem(const struct holder *h, const struct json_t *row)
{
	return has_typed_id(h, json_pick_text(row, "Type"),
			    json_pick_text(row, "ID"));
}

/* The tasks of a removed service still know its stack. */
static bool
is_own_event(const struct holder *h, const struct json_t *row)
{
	const char *type = json_pick_text(row, "Type");
	const char *id = str_or(json_pick_text(row, "Actor/ID"), "");
	const struct task_span tasks = state_tasks_of_service(h->state, id);

	if (str_eq(type, "container"))
		return holder_has_stack(
			h,
			json_pick_text(row, "Actor/Attributes/" STACK_LABEL));
	return has_typed_id(h, type, id) ||
	       (str_eq(type, "service") && tasks.count > 0 &&
		holder_has(h, tasks.v[0]));
}

static bool
is_own_image(const struct holder *h, const struct json_t *row)
{
	for (unsigned i = 0; i < 2 * TAGS_MAX; i++) {
		const char *name = json_pick_text(
			row, arena_printf(h->a, "%s/%u",
					  i % 2 ? "RepoDigests" : "RepoTags",
					  i / 2));

		if (name != NULL && image_is_holders(h, name))
			return true;
	}
	return image_runs_for_holder(h, json_pick_text(row, "Id"));
}

/* ---- fields -------------------------------------------------------------- */

/* clang-format off */
#define HEAD "ID Version CreatedAt UpdatedAt "
#define ROUTE "Host Path Port Redirect Strip TLS Protocol"
#define ENDPOINT "Mode Ports Routes{" ROUTE "}"
#define TASK_SPEC \
	"ContainerSpec{Image Labels TTY StopGracePeriod " \
	"Mounts{Type Source Target ReadOnly}} Resources RestartPolicy " \
	"Placement Networks{Target Aliases} ForceUpdate Runtime"
#define PROGRESS "Status Running Paused Restarting OOMKilled Dead Pid ExitCode"

const struct sight sight_of_info = {
	.fields = "ID Name Containers ContainersRunning ContainersPaused "
		"ContainersStopped Images Driver SystemTime LoggingDriver "
		"CgroupDriver KernelVersion LoadBalancer OperatingSystem OSType "
		"Architecture IndexServerAddress NCPU MemTotal DockerRootDir "
		"ServerVersion SwarmVersion Plugins Warnings Swarm{NodeID NodeAddr "
		"LocalNodeState ControlAvailable Error RemoteManagers Nodes "
		"Managers Cluster{" HEAD "Spec{Name}}}" };
const struct sight sight_of_events = {
	.fields = "status id from Type Action Actor scope time timeNano",
	.is_own = is_own_event };
const struct sight sight_of_nodes = {
	.fields = HEAD "Spec Description{Hostname Platform Resources Engine} "
		"Status ManagerStatus Usage",
	.has_plain_labels = true };
const struct sight sight_of_services = {
	.fields = HEAD "Spec{Name Labels TaskTemplate{" TASK_SPEC "} Mode "
		"UpdateConfig RollbackConfig EndpointSpec{" ENDPOINT "}} "
		"Endpoint{Spec{" ENDPOINT "} Ports VirtualIPs} UpdateStatus "
		"ServiceStatus JobStatus StoppedAt",
	.is_own = is_own_service, .is_whole_for_owners = true };
const struct sight sight_of_tasks = {
	.fields = HEAD "Name Labels Spec{" TASK_SPEC "} ServiceID Slot NodeID "
		"Status{Timestamp State Message Err Reason Awaited "
		"ContainerStatus PortStatus Lost} DesiredState "
		"NetworksAttachments JobIteration Single Stopped System",
	.is_own = is_own_task, .is_whole_for_owners = true };
const struct sight sight_of_networks = {
	.fields = "Name Id Created Scope Driver EnableIPv4 EnableIPv6 IPAM "
		"Internal Attachable Ingress ConfigFrom ConfigOnly Labels",
	.is_own = is_own_network };
const struct sight sight_of_secrets = {
	.fields = HEAD "Spec{Name}",
	.is_own = is_own_secret, .is_whole_for_owners = true };
const struct sight sight_of_configs = {
	.fields = HEAD "Spec{Name}",
	.is_own = is_own_config, .is_whole_for_owners = true };
const struct sight sight_of_containers = {
	.fields = "Id Name Names Image ImageID Created Ports Labels Status "
		"RestartCount Driver Platform SizeRw SizeRootFs NetworkSettings "
		"State{" PROGRESS " StartedAt FinishedAt "
		"Health{Status FailingStreak}} HostConfig{NetworkMode} "
		"Config{Image Labels ExposedPorts Tty OpenStdin}",
	.is_own = is_own_container, .is_whole_for_owners = true };
const struct sight sight_of_images = {
	.fields = "Id",
	.is_own = is_own_image, .is_whole_for_owners = true };
const struct sight sight_of_problems = {
	.fields = "Key Kind Type ID Name Since Cause Remedy Promise Evidence "
		"State ProvedAt Problem CauseKey Effect NextStep Recovered "
		"Acknowledgeable PromotableVolume CanRollBack CanKeep "
		"ShownName",
	.is_own = is_own_problem };
const struct sight sight_of_routes = {
	.fields = "URL Service Spec{" ROUTE "} Tasks Proxies Certificate State "
		"Reason Verdict Rules Counted Requests Errors LatencyMs "
		"Maintenance",
	.is_own = is_own_route, .is_whole_for_owners = true };
const struct sight sight_of_history = {
	.fields = HEAD "Stack Number Kind Author Message Result Reason EndedAt "
		"Changes{Type Name ID Action Fields{Path} Tasks Replaced Runs "
		"Refreshed Path} "
		"More Impacts Phase ReturnsTo",
	.is_whole_for_owners = true };
const struct sight sight_of_points = {
	.fields = HEAD "Stack Entry Number Origin Author Message Phase Err "
		"Snapshots Uncovered",
	.is_own = has_own_stack };
const struct sight sight_of_drills = {
	.fields = HEAD "Stack Phase Err Notes StartedAt RestoredAt HealthyAt "
		"CheckedAt EndedAt DataAt GoodAt ScheduledAt",
	.is_own = has_own_stack };
#define VOLUME \
	"{Name Driver Scope NodeID Node ID Kind Epoch Size Backup State " \
	"Services Move Standbys Claims ClaimedAt LeftAt Until} "
const struct sight sight_of_volumes = {
	.fields = "Volumes" VOLUME "Former" VOLUME "Folders" VOLUME,
	.is_own = is_own_volume, .has_lists = true };
const struct sight sight_of_runs = {
	.fields = "Schedule Zone Paused Queued Next Runs{Number Result Due "
		"Times Started Duration ExitCode Reason}" };

/* Beginnings of names. Other labels may have passwords or commands. */
static const char *const plain_labels[] = {
	"com.docker.stack.", "com.docker.swarm.", "com.docker.compose.",
	LABEL_SCHEDULE, LABEL_PREVIEW, LABEL_DRILL_OF, LABEL_CONTAINER_NAME,
	STACK_MEANING_LABEL, LABEL_ONE_OFF, LABEL_PROTECT,
};
/* Of events, which have a container's labels among these. */
static const char *const attributes[] = {
	"name", "image", "exitCode", "signal", "service", "node", "error",
	"reason", "replaced", "type", "container", "lost", "image.old",
	"image.new", "replicas.old", "replicas.new", "updatestate.old",
	"updatestate.new", "host.old", "host.new", "state.old", "state.new",
	"role.old", "role.new", "availability.old", "availability.new",
};
/* clang-format on */

/* ---- answers ------------------------------------------------------------- */

struct filtering {
	struct json_pick pick;
	struct holder holder;
	const struct sight *sight;
};

static bool
keeps_row(const struct json_pick *p, const struct json_t *row)
{
	const struct filtering *f = container_of(p, struct filtering, pick);

	return f->holder.state != NULL && f->sight->is_own(&f->holder, row);
}

/* A proxy or a monitor is configured by the labels of others. */
static bool
keeps_member(const struct json_pick *p, const char *parent, const char *name)
{
	const struct filtering *f = container_of(p, struct filtering, pick);
	const bool is_attribute = str_eq(parent, "Attributes");

	if (!is_attribute &&
	    (!str_eq(parent, "Labels") || f->sight->has_plain_labels))
		return true;
	for (size_t i = 0; i < ARRAY_LEN(plain_labels); i++)
		if (str_starts(name, plain_labels[i]))
			return true;
	for (size_t i = 0; is_attribute && i < ARRAY_LEN(attributes); i++)
		if (str_eq(name, attributes[i]))
			return true;
	return f->holder.role == USER_READER && !is_attribute &&
	       !str_starts(name, "swarm.");
}

bool
rights_need_filter(const struct request *r)
{
	return rights_are_limited(r) &&
	       (right_of(r->op)->sight != NULL || r->op == OP_ROUTE_LOGS);
}

int
rights_filter(const struct state *state, const struct request *r,
	      struct bytes answer, struct buf *out)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct sight *sight = right_of(r->op)->sight;
	struct filtering f = { .holder = holder_of(state, r, &a),
			       .sight = sight };

	if (r->op == OP_ROUTE_LOGS) {
		site_log_filter(&f.holder, r, answer, out);
		return 0;
	}
	f.pick.has_lists = sight->has_lists;

	if (f.holder.user != NULL && sight->is_own != NULL)
		f.pick.keeps_row = keeps_row;
	if (r->role != USER_DEPLOYER || !sight->is_whole_for_owners) {
		f.pick.fields = sight->fields;
		f.pick.keeps_member = keeps_member;
		f.pick.text_len = old_public_len;
	}
	return json_pick(&f.pick, answer, out);
}
