/* validate_test.c - invalid specs and their error messages. */
#include "test/unit/core/api/world.h"

struct row {
	const char *spec;
	int status;
	const char *msg;
};

#define C(fields)                                                              \
	"{\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x\"," fields "}}}"
#define TASK(fields)                                                           \
	"{\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x\"}," fields "}}"
#define SPEC(fields)                                                           \
	"{\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x\"}}," fields "}"
#define MOUNT(fields) C("\"Mounts\":[{" fields "}]")
#define PORT(fields) SPEC("\"EndpointSpec\":{\"Ports\":[{" fields "}]}")
#define BAD "rpc error: code = InvalidArgument desc = "

static void
check_rows(const struct row *rows, size_t count)
{
	struct world w;

	world_init(&w);
	for (size_t i = 0; i < count; i++) {
		T_ROW(rows[i].spec);
		EQ(ask(&w, "POST", "/services/create", rows[i].spec),
		   rows[i].status);
		if (rows[i].status == 201)
			continue;
		EQ_STR(answer(&w),
		       arena_printf(&w.arena, "{\"message\":\"%s\"}\n",
				    rows[i].msg));
		OK(w.reply.tx.count == 0);
	}
	world_close(&w);
}

T(services_need_a_valid_name_and_image)
{
	static const struct row rows[] = {
		{ "{}", 400, "mismatched Runtime and *Spec fields" },
		{ "{\"TaskTemplate\":{\"ContainerSpec\":{}}}", 400,
		  BAD "ContainerSpec: image reference must be provided" },
		{ "{\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x:y:z\"}}"
		  "}",
		  400,
		  BAD "ContainerSpec: \\\"x:y:z\\\" is not a valid "
		      "repository/tag" },
		{ SPEC("\"Name\":\"-x\""), 400,
		  BAD "name must be valid as a DNS name component" },
		{ SPEC("\"Name\":\"x_\""), 400,
		  BAD "name must be valid as a DNS name component" },
		{ SPEC("\"Name\":\"a.b\""), 400,
		  BAD "name must be valid as a DNS name component" },
		{ SPEC("\"Name\":\"1234567890123456789012345678901234567890"
		       "123456789012345678901234\""),
		  400, BAD "name must be 63 characters or fewer" },
		{ SPEC("\"Labels\":{\"swarm.reschedule-after\":\"soon\"}"), 400,
		  BAD "invalid value \\\"soon\\\" of the label "
		      "swarm.reschedule-after: want a duration such as 30s or "
		      "5m" },
		{ SPEC("\"Name\":\"a-_b\""), 201, NULL },
		{ SPEC("\"Name\":\"7\""), 201, NULL },
		{ C("\"Isolation\":\"hyperv\""), 400,
		  BAD "ContainerSpec: isolation \\\"hyperv\\\" is not "
		      "available on Linux: want \\\"default\\\"" },
		{ C("\"OomScoreAdj\":1001"), 400,
		  BAD "ContainerSpec: oom-score-adj must be between -1000 and "
		      "1000" },
		{ C("\"StopGracePeriod\":-1"), 400,
		  BAD "ContainerSpec: stop-grace-period cannot be negative" },
		{ C("\"Env\":[\"=x\"]"), 400,
		  BAD "ContainerSpec: invalid environment variable: =x" },
		{ C("\"Hosts\":[\"nospace\"]"), 400,
		  BAD "ContainerSpec: invalid host \\\"nospace\\\": want "
		      "\\\"ADDRESS NAME\\\"" },
		{ C("\"DNSConfig\":{\"Nameservers\":[\"x\"]}"), 400,
		  BAD "ContainerSpec: invalid DNS server \\\"x\\\": want an IP "
		      "address" },
		{ C("\"Ulimits\":[{\"Name\":\"nofile\",\"Soft\":2,"
		    "\"Hard\":1}]"),
		  400,
		  BAD "ContainerSpec: ulimit nofile: soft limit must be less "
		      "than or equal to hard limit: 2 > 1" },
		{ C("\"Ulimits\":[{\"Name\":\"nofile\",\"Soft\":5,"
		    "\"Hard\":-1}]"),
		  201, NULL },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

T(resources_have_minimum_values)
{
	static const struct row rows[] = {
		{ TASK("\"Resources\":{\"Limits\":{\"NanoCPUs\":100000}}"), 400,
		  BAD "invalid cpu value 0.0001: Must be at least 0.001" },
		{ TASK("\"Resources\":{\"Limits\":{\"MemoryBytes\":1048576}}"),
		  400,
		  BAD "invalid memory value 1048576: Must be at least 4MiB" },
		{ TASK("\"Resources\":{\"Reservations\":{\"MemoryBytes\":"
		       "1048576}}"),
		  400,
		  BAD "invalid memory value 1048576: Must be at least 4MiB" },
		{ TASK("\"Resources\":{\"Limits\":{\"NanoCPUs\":-1}}"), 400,
		  BAD "invalid cpu value -1e-09: Must be at least 0.001" },
		{ TASK("\"Resources\":{\"Limits\":{\"NanoCPUs\":1000000,"
		       "\"MemoryBytes\":4194304,\"Pids\":-1}}"),
		  201, NULL },
		{ TASK("\"RestartPolicy\":{\"Delay\":-1}"), 400,
		  BAD "TaskSpec: restart-delay cannot be negative" },
		{ TASK("\"RestartPolicy\":{\"Window\":-1}"), 400,
		  BAD "TaskSpec: restart-window cannot be negative" },
		{ SPEC("\"UpdateConfig\":{\"Delay\":-1}"), 400,
		  BAD "TaskSpec: update-delay cannot be negative" },
		{ SPEC("\"RollbackConfig\":{\"Monitor\":-1}"), 400,
		  BAD "TaskSpec: rollback-monitor cannot be negative" },
		{ SPEC("\"UpdateConfig\":{\"MaxFailureRatio\":2}"), 400,
		  BAD "TaskSpec: update-maxfailureratio cannot be less than 0 "
		      "or bigger than 1" },
		{ C("\"Healthcheck\":{\"Interval\":1000}"), 400,
		  BAD "ContainerSpec: Interval in HealthConfig cannot be less "
		      "than 1ms" },
		{ C("\"Healthcheck\":{\"StartInterval\":-1}"), 400,
		  BAD "ContainerSpec: StartInterval in HealthConfig cannot be "
		      "less than 1ms" },
		{ C("\"Healthcheck\":{\"Retries\":-1}"), 400,
		  BAD "ContainerSpec: Retries in HealthConfig cannot be "
		      "negative" },
		{ C("\"Healthcheck\":{\"Test\":[\"WHAT\"]}"), 400,
		  BAD "ContainerSpec: unknown type of health check "
		      "\\\"WHAT\\\": want NONE, CMD or CMD-SHELL" },
		{ SPEC("\"Mode\":{\"Replicated\":{\"Replicas\":10001}}"), 400,
		  BAD "Mode: 10001 replicas are too many: a service can have "
		      "at most 10000" },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

T(mounts_are_checked_by_their_type)
{
	static const struct row rows[] = {
		{ MOUNT("\"Type\":\"bind\",\"Source\":\"a\","
			"\"Target\":\"/b\""),
		  400,
		  BAD "ContainerSpec: invalid bind mount source \\\"a\\\": "
		      "must be an absolute path" },
		{ MOUNT("\"Type\":\"tmpfs\",\"Target\":\"b\""), 400,
		  BAD "ContainerSpec: invalid mount target \\\"b\\\": must be "
		      "an absolute path" },
		{ MOUNT("\"Type\":\"volume\",\"Target\":\"//\""), 400,
		  BAD
		  "ContainerSpec: invalid mount target \\\"//\\\": must not "
		  "be \\\"/\\\" or contain \\\"..\\\"" },
		{ MOUNT("\"Type\":\"volume\",\"Target\":\"/a/../b\""), 400,
		  BAD
		  "ContainerSpec: invalid mount target \\\"/a/../b\\\": must "
		  "not be \\\"/\\\" or contain \\\"..\\\"" },
		{ MOUNT("\"Type\":\"tmpfs\",\"Target\":\"/b\"},"
			"{\"Type\":\"tmpfs\",\"Target\":\"/b/\""),
		  400, BAD "ContainerSpec: duplicate mount point: /b/" },
		{ MOUNT("\"Type\":\"volume\",\"Source\":\"../x\","
			"\"Target\":\"/b\""),
		  400,
		  BAD "ContainerSpec: \\\"../x\\\" includes invalid characters "
		      "for a local volume name, only "
		      "\\\"[a-zA-Z0-9][a-zA-Z0-9_.-]\\\" are allowed. If you "
		      "intended to pass a host directory, use absolute path" },
		{ MOUNT("\"Type\":\"volume\",\"Target\":\"/b\","
			"\"VolumeOptions\":{\"DriverConfig\":{\"Name\":"
			"\"nfs\"}}"),
		  400,
		  BAD "ContainerSpec: error looking up volume plugin nfs: "
		      "plugin \\\"nfs\\\" not found" },
		{ MOUNT("\"Type\":\"volume\",\"Target\":\"/b\","
			"\"VolumeOptions\":{\"DriverConfig\":{\"Options\":"
			"{\"type\":\"nfs\"}}}"),
		  400,
		  BAD "ContainerSpec: missing required option: "
		      "\\\"device\\\"" },
		{ MOUNT("\"Type\":\"volume\",\"Target\":\"/b\","
			"\"VolumeOptions\":{\"Subpath\":\"a/../../b\"}"),
		  400,
		  BAD
		  "ContainerSpec: the volume-subpath \\\"a/../../b\\\" must "
		  "not contain \\\"..\\\"" },
		{ MOUNT("\"Type\":\"npipe\",\"Target\":\"/b\""), 400,
		  BAD "ContainerSpec: mounts of type npipe are only "
		      "available on Windows" },
		{ MOUNT("\"Type\":\"cluster\",\"Target\":\"/b\""), 501,
		  "a mount of type cluster is not supported yet" },
		{ MOUNT("\"Type\":\"image\",\"Target\":\"/b\""), 400,
		  BAD "invalid MountType: \\\"image\\\"" },
		{ MOUNT("\"Target\":\"/b\""), 400,
		  BAD
		  "ContainerSpec: invalid bind mount source \\\"\\\": must be "
		  "an absolute path" },
		{ MOUNT("\"Type\":\"bind\",\"Source\":\"/a\","
			"\"Target\":\"/b\",\"BindOptions\":{"
			"\"Propagation\":\"what\"}"),
		  400, BAD "ContainerSpec: invalid propagation mode: what" },
		{ MOUNT("\"Type\":\"tmpfs\",\"Target\":\"/b\","
			"\"Source\":\"x\""),
		  400,
		  BAD "ContainerSpec: a tmpfs mount cannot have a source" },
		{ MOUNT("\"Type\":\"volume\",\"Source\":\"v.1_-\","
			"\"Target\":\"/..b\"},{\"Type\":\"bind\","
			"\"Source\":\"/\",\"Target\":\"/c\""),
		  201, NULL },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

T(ports_and_networks_are_checked)
{
	static const struct row rows[] = {
		{ PORT("\"TargetPort\":80,\"PublishedPort\":70"), 201, NULL },
		{ SPEC("\"EndpointSpec\":{\"Mode\":\"dnsrr\",\"Ports\":[{"
		       "\"TargetPort\":80}]}"),
		  400,
		  BAD "EndpointSpec: port published with ingress mode can't be "
		      "used with dnsrr mode" },
		{ PORT("\"TargetPort\":80,\"Protocol\":\"sctp\","
		       "\"PublishMode\":\"host\""),
		  201, NULL },
		{ PORT("\"TargetPort\":80,\"Protocol\":\"sctp\""), 201, NULL },
		{ PORT("\"TargetPort\":0,\"PublishMode\":\"host\""), 400,
		  BAD "EndpointSpec: invalid target port 0: want 1 to 65535" },
		{ PORT("\"TargetPort\":80,\"PublishedPort\":65536,"
		       "\"PublishMode\":\"host\""),
		  400,
		  BAD "EndpointSpec: invalid published port 65536: want 1 to "
		      "65535" },
		{ PORT("\"TargetPort\":80,\"PublishedPort\":80,"
		       "\"PublishMode\":\"host\"},{\"TargetPort\":81,"
		       "\"PublishedPort\":80,\"Protocol\":\"tcp\","
		       "\"PublishMode\":\"host\""),
		  400, BAD "EndpointSpec: duplicate published ports provided" },
		{ PORT("\"TargetPort\":80,\"PublishedPort\":80,"
		       "\"PublishMode\":\"host\"},{\"TargetPort\":80,"
		       "\"PublishedPort\":80,\"Protocol\":\"udp\","
		       "\"PublishMode\":\"host\""),
		  201, NULL },
		{ SPEC("\"EndpointSpec\":{\"Mode\":\"dnsrr\"}"), 201, NULL },
		{ TASK("\"Networks\":[{\"Target\":\"zz\"}]"), 404,
		  "network zz not found" },
		{ TASK("\"Networks\":[{\"Target\":\"ingress\"}]"), 400,
		  BAD "Service cannot be explicitly attached to the ingress "
		      "network \\\"ingress\\\"" },
		{ TASK("\"Networks\":[{\"Target\":\"host\"},{\"Target\":"
		       "\"none\"}]"),
		  400,
		  BAD "a task in the network host cannot be in other "
		      "networks" },
		{ TASK("\"Networks\":[{\"Target\":\"none\"}]"), 201, NULL },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

T(jobs_have_a_limited_size_and_no_updates)
{
	static const struct row rows[] = {
		{ SPEC("\"Mode\":{\"ReplicatedJob\":{}}"), 201, NULL },
		{ SPEC("\"Mode\":{\"GlobalJob\":{}}"), 201, NULL },
		{ SPEC("\"Mode\":{\"GlobalJob\":{},\"Global\":{}}"), 400,
		  BAD "Mode: must be one of Replicated, Global, ReplicatedJob "
		      "and GlobalJob" },
		{ SPEC("\"Mode\":{\"ReplicatedJob\":{}},\"UpdateConfig\":{}"),
		  400, BAD "Jobs may not have an update config" },
		{ SPEC("\"Mode\":{\"GlobalJob\":{}},\"RollbackConfig\":{}"),
		  400, BAD "Jobs may not have an update config" },
		{ SPEC("\"Mode\":{\"ReplicatedJob\":{\"TotalCompletions\":"
		       "10001}}"),
		  400,
		  BAD "Mode: 10001 completions are too many: a service can "
		      "have at most 10000" },
		{ SPEC("\"Mode\":{\"ReplicatedJob\":{\"TotalCompletions\":1,"
		       "\"MaxConcurrent\":10001}}"),
		  400,
		  BAD "Mode: 10001 concurrent tasks are too many: a service "
		      "can have at most 10000" },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

T(unsupported_settings_are_refused_by_name)
{
	static const struct row rows[] = {
		{ TASK("\"Placement\":{\"Preferences\":[{},{},{},{},{},{},{},"
		       "{},{}]}"),
		  400,
		  "rpc error: code = InvalidArgument desc = TaskSpec: too many "
		  "placement preferences (9): a service can have at most 8" },
		{ TASK("\"LogDriver\":{\"Name\":\"awslogs\"}"), 501,
		  "the log driver awslogs is not supported: use json-file, "
		  "syslog, journald, gelf, fluentd or none" },
		{ TASK("\"LogDriver\":{\"Options\":{\"max-size\":\"big\"}}"),
		  400,
		  "rpc error: code = InvalidArgument desc = log option "
		  "max-size=big is not a positive size such as 10m" },
		{ TASK("\"LogDriver\":{\"Name\":\"json-file\",\"Options\":{"
		       "\"tag\":\"x\"}}"),
		  201, NULL },
		{ TASK("\"Runtime\":\"plugin\""), 501,
		  "tasks of the runtime \\\"plugin\\\" are not supported yet" },
		{ C("\"Secrets\":[],\"Configs\":null,\"Privileges\":{"
		    "\"CredentialSpec\":null,\"NoNewPrivileges\":false}"),
		  201, NULL },
		{ TASK("\"LogDriver\":{\"Name\":\"none\"}"), 201, NULL },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

T(privileges_and_swap_are_checked)
{
#define PROFILE(base64)                                                        \
	C("\"Privileges\":{\"Seccomp\":{\"Mode\":\"custom\",\"Profile\":"      \
	  "\"" base64 "\"}}")
	static const struct row rows[] = {
		{ C("\"Privileges\":{\"CredentialSpec\":{\"File\":\"x\"}}"),
		  501, "--credential-spec is for Windows containers" },
		{ C("\"Privileges\":{\"AppArmor\":{\"Mode\":\"off\"}}"), 400,
		  BAD "ContainerSpec: unknown AppArmor mode \\\"off\\\": want "
		      "default or disabled" },
		{ C("\"Privileges\":{\"Seccomp\":{\"Mode\":\"off\"}}"), 400,
		  BAD "ContainerSpec: unknown seccomp mode \\\"off\\\": want "
		      "default, unconfined or custom" },
		{ PROFILE(""), 400, BAD "the seccomp profile is empty" },
		/* {"defaultAction":"x"} */
		{ PROFILE("eyJkZWZhdWx0QWN0aW9uIjoieCJ9"), 400,
		  BAD "the seccomp profile has the default action \\\"x\\\": "
		      "want one that begins with SCMP_ACT_" },
		/* {"defaultAction":"SCMP_ACT_LOG"} */
		{ PROFILE("eyJkZWZhdWx0QWN0aW9uIjoiU0NNUF9BQ1RfTE9HIn0="), 201,
		  NULL },
		{ C("\"Privileges\":{\"NoNewPrivileges\":true,\"AppArmor\":{"
		    "\"Mode\":\"disabled\"},\"Seccomp\":{\"Mode\":"
		    "\"unconfined\"},\"SELinuxContext\":{\"Disable\":true}}"),
		  201, NULL },
		{ TASK("\"Resources\":{\"SwapBytes\":1}"), 400,
		  BAD
		  "a swap limit requires a memory limit: add --limit-memory" },
		{ TASK("\"Resources\":{\"MemorySwappiness\":101}"), 400,
		  BAD "invalid swappiness 101: want 0 to 100, or -1 for the "
		      "host's" },
		{ TASK("\"Resources\":{\"SwapBytes\":-1,\"Limits\":{"
		       "\"MemoryBytes\":99999999}}"),
		  201, NULL },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

T(templates_are_checked_in_their_expanded_form)
{
	static const struct row rows[] = {
		{ C("\"Hostname\":\"{{.Node.Hostname}}\""), 201, NULL },
		{ C("\"Env\":[\"A={{.Task.Slot}}\",\"B={{.Task.Name}}\"]"), 201,
		  NULL },
		{ SPEC("\"Labels\":{\"a\":\"b\"},\"TaskTemplate\":{"
		       "\"ContainerSpec\":{\"Image\":\"x\","
		       "\"Env\":[\"A={{.Service.Labels.a}}\"]}}"),
		  201, NULL },
		{ C("\"Mounts\":[{\"Type\":\"volume\",\"Source\":\"v-"
		    "{{.Task.Slot}}\",\"Target\":\"/{{.Service.Name}}\"}]"),
		  201, NULL },
		{ C("\"Hostname\":\"{{.Node.ID\""), 400,
		  BAD "expanding hostname failed: template: :1:11: unclosed "
		      "action" },
		{ C("\"Env\":[\"A={{.No.Such}}\"]"), 400,
		  BAD
		  "expanding env failed: template: :1:3: executing \\\"\\\" at "
		  "<.No.Such>: map has no entry for key \\\"No\\\"" },
		{ C("\"Mounts\":[{\"Type\":\"tmpfs\","
		    "\"Target\":\"{{.Task.Slot}}\"}]"),
		  400,
		  BAD "ContainerSpec: invalid mount target \\\"1\\\": must be "
		      "an absolute path" },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

T(bad_constraints_are_refused)
{
	static const struct row rows[] = {
		{ TASK("\"Placement\":{\"Constraints\":[\"node.lables.a==b\"]"
		       "}"),
		  400,
		  "rpc error: code = InvalidArgument desc = unknown key "
		  "'node.lables.a': constraints can use node.id, "
		  "node.hostname, "
		  "node.ip, node.role, node.platform.os, node.platform.arch, "
		  "node.labels.NAME and engine.labels.NAME" },
		{ TASK("\"Placement\":{\"Constraints\":[\"x\"]}"), 400,
		  BAD "constraint expected one operator from ==, !=" },
		{ TASK("\"Placement\":{\"Constraints\":[\"node.role==manager\","
		       "\"node.labels.a != b\"]}"),
		  201, NULL },
	};

	check_rows(rows, ARRAY_LEN(rows));
}
