/* metrics_test.c - the text format, and who reports what. */
#include "core/node/request/metrics.h"

#include "test/t.h"
#include "test/unit/core/node/alone.h"

static bool
reports(const char *line)
{
	static const struct container_metrics container = {
		.name = "a\"b\\c\nd", .cpu_ns = 1500000000, .sent_bytes = 1
	};
	static const struct host_metrics host = { .containers = &container,
						  .container_count = 1,
						  .disk_bytes = UINT64_C(1)
								<< 45 };
	struct buf out = { 0 };
	bool found;

	node_metrics(node, &host, &out);
	found = strstr(buf_cstr(&out), line) != NULL;
	buf_fini(&out);
	return found;
}

T(values_have_a_type_and_escaped_labels)
{
	start();
	OK(reports("# TYPE swarm_container_cpu_seconds_total counter\n"
		   "swarm_container_cpu_seconds_total{container=\"a\\\"b\\\\c"
		   "?d\",service=\"\"} 1.5\n"));
	OK(reports("\nswarm_disk_size_bytes 35184372088832\n"));
	OK(!reports("swarm_raft"));
	end();
}

T(the_leader_reports_services)
{
	start();
	init();
	create();
	OK(reports("\nswarm_raft_is_leader 1\n"));
	OK(reports("\nswarm_raft_members 1\n"));
	OK(reports("\nswarm_nodes{state=\"ready\"} 1\n"));
	OK(reports("\nswarm_service_tasks_desired{service=\"web\"} 2\n"));
	OK(reports("\nswarm_service_restarts_total{service=\"web\"} 0\n"));
	report(RUNNER_EXITED, ((const struct object *)state_at(node_state(node),
							       OBJECT_TASK, 0))
				      ->id);
	settle();
	OK(reports("\nswarm_service_restarts_total{service=\"web\"} 1\n"));
	end();
}
