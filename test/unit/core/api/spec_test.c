/* spec_test.c - specs that omit fields or spell them differently. */
#include "core/model/naming.h"
#include "test/unit/core/api/world.h"

#define CONTAINER "\"ContainerSpec\":{\"Image\":\"box\"}"
#define SPEC(task, more)                                                       \
	"{\"Name\":\"web\",\"TaskTemplate\":{" CONTAINER task "}" more "}"

static void
shows(struct world *w, const char *part)
{
	EQ(ask(w, "GET", "/services/web", NULL), 200);
	if (!strstr(answer(w), part))
		EQ_STR(answer(w), part);
}

T(fields_missing_in_a_given_block_read_back_as_defaults)
{
	static const struct {
		const char *body, *part;
	} rows[] = {
		{ SPEC("", ",\"EndpointSpec\":{}"),
		  "\"EndpointSpec\":{\"Mode\":\"vip\"}}" },
		{ SPEC("", ",\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,"
			   "\"Protocol\":null}]}"),
		  "\"EndpointSpec\":{\"Mode\":\"vip\",\"Ports\":[{\"Protocol\":"
		  "\"tcp\",\"TargetPort\":80,\"PublishMode\":\"ingress\"}]}" },
		{ SPEC("", ",\"UpdateConfig\":{},\"RollbackConfig\":{"
			   "\"Parallelism\":2}"),
		  "\"UpdateConfig\":{\"Parallelism\":0,\"FailureAction\":"
		  "\"pause\",\"MaxFailureRatio\":0,\"Order\":\"stop-first\"},"
		  "\"RollbackConfig\":{\"Parallelism\":2,\"FailureAction\":"
		  "\"pause\",\"MaxFailureRatio\":0,\"Order\":\"stop-first\"}" },
		{ SPEC(",\"RestartPolicy\":{}", ""),
		  "\"RestartPolicy\":{\"Condition\":\"any\",\"MaxAttempts\":"
		  "0}" },
		{ "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"
		  "\"Image\":\"box\",\"Mounts\":[{\"Source\":\"/a\","
		  "\"Target\":\"/b\"}]}}}",
		  "\"Mounts\":[{\"Type\":\"bind\",\"Source\":\"/a\"," },
		{ SPEC("", ""), "\"Mode\":{\"Replicated\":{\"Replicas\":1}}},"
				"\"Endpoint\":{\"Spec\":{}}}" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct world w;

		T_ROW(rows[i].body);
		world_init(&w);
		EQ(ask(&w, "POST", "/services/create", rows[i].body), 201);
		shows(&w, rows[i].part);
		world_close(&w);
	}
}

/* As Portainer and docker-py's create(networks=) send them. */
T(networks_outside_the_task_template_are_moved_into_it)
{
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create",
	       SPEC("", ",\"Networks\":[{\"Target\":\"host\"}]")),
	   201);
	shows(&w, "\"Networks\":[{\"Target\":\"host\"}],\"ForceUpdate\":0");
	EQ(ask(&w, "POST", "/services/create",
	       "{\"Name\":\"b\",\"TaskTemplate\":{" CONTAINER "},"
	       "\"Networks\":[{\"Target\":\"nosuch\"}]}"),
	   404);
	world_close(&w);
}

static void
changes_nothing(struct world *w, const char *body)
{
	const struct service *s = world_service(w, "web");
	uint64_t version = s->head.version.index;

	T_ROW(body);
	EQ(update(w, "web", "", body), 200);
	EQ_STR(answer(w), "{\"Warnings\":null}\n");
	s = world_service(w, "web");
	EQ(s->head.version.index, version);
	OK(s->previous_spec == NULL);
}

T(an_equivalent_spec_changes_nothing)
{
	static const char *const same[] = {
		SPEC("", ",\"EndpointSpec\":{}"),
		SPEC("", ",\"EndpointSpec\":{\"Mode\":\"vip\"},\"Mode\":{"
			 "\"Replicated\":{}},\"Labels\":{}"),
		SPEC(",\"Runtime\":\"container\",\"ForceUpdate\":0",
		     ",\"EndpointSpec\":{\"Ports\":[]}"),
		"{\"Name\":\"web\",\"EndpointSpec\":{},\"TaskTemplate\":{"
		"\"ContainerSpec\":{\"Image\":\"box:latest\"}}}",
		"{\"Name\":\"web\",\"EndpointSpec\":{},\"TaskTemplate\":{"
		"\"ContainerSpec\":{\"Image\":\"docker.io/library/box\"}}}",
	};
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create",
	       SPEC("", ",\"EndpointSpec\":{}")),
	   201);
	for (size_t i = 0; i < ARRAY_LEN(same); i++)
		changes_nothing(&w, same[i]);
	world_close(&w);
}

/* As in Docker's documentation: "service update web". */
T(an_unchanged_spec_resumes_a_paused_update)
{
	struct tx tx = { 0 };
	struct service *s;
	struct world w;
	uint64_t version;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", SPEC("", "")), 201);
	s = object_clone(world_service(&w, "web"));
	version = s->head.version.index;
	s->update_status =
		arena_alloc(object_arena(s), sizeof(*s->update_status));
	s->update_status->state = UPDATE_PAUSED;
	s->previous_spec =
		arena_alloc(object_arena(s), sizeof(*s->previous_spec));
	s->previous_spec->name = "earlier";
	tx_put(&tx, s, TX_ANY);
	world_apply(&w, &tx);
	tx_fini(&tx);
	EQ(update(&w, "web", "", SPEC("", "")), 200);
	OK(world_service(&w, "web")->update_status == NULL);
	OK(world_service(&w, "web")->spec_version > version);
	EQ_STR(world_service(&w, "web")->previous_spec->name, "earlier");
	world_close(&w);
}

/* Docker's client adds a tag when it scales a service; this replaces no
 * task. */
T(an_equivalent_image_keeps_its_old_spelling)
{
	struct world w;
	const struct service *s;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", SPEC("", "")), 201);
	EQ(update(&w, "web", "",
		  "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"
		  "\"Image\":\"box:latest\"}},\"Mode\":{\"Replicated\":{"
		  "\"Replicas\":3}}}"),
	   200);
	s = world_service(&w, "web");
	EQ(s->spec.mode.replicated->replicas.v, 3);
	EQ_STR(s->spec.task.container->image, "box");
	OK(model_equal(&task_spec_type, &s->spec.task,
		       &s->previous_spec->task));
	EQ(update(&w, "web", "",
		  "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"
		  "\"Image\":\"box:2\"}}}"),
	   200);
	s = world_service(&w, "web");
	EQ_STR(s->spec.task.container->image, "box:2");
	world_close(&w);
}

/* A client would lose fields that it cannot read back. */
T(fields_newer_than_the_clients_version_are_dropped)
{
	static const char body[] =
		"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"
		"\"Image\":\"box\",\"Sysctls\":{\"a\":\"1\"},\"CapabilityAdd\":"
		"["
		"\"CAP_SYS_PTRACE\"],\"OomScoreAdj\":7},\"Placement\":{"
		"\"MaxReplicas\":2},\"Resources\":{\"Limits\":{\"Pids\":9}}}}";
	static const struct {
		const char *path;
		bool sysctls, pids, oom;
	} rows[] = {
		{ "/v1.39/services/create", false, false, false },
		{ "/v1.40/services/create", true, false, false },
		{ "/v1.41/services/create", true, true, false },
		{ "/services/create", true, true, true },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct task_spec *t;
		struct world w;

		T_ROW(rows[i].path);
		world_init(&w);
		EQ(ask(&w, "POST", rows[i].path, body), 201);
		t = &world_service(&w, "web")->spec.task;
		EQ(t->container->sysctls.count, rows[i].sysctls);
		EQ(t->placement->max_replicas, rows[i].sysctls ? 2 : 0);
		EQ(t->container->capability_add.count, rows[i].pids);
		EQ(t->resources->limits->pids, rows[i].pids ? 9 : 0);
		EQ(t->container->oom_score_adj, rows[i].oom ? 7 : 0);
		world_close(&w);
	}
}

T(an_absent_endpoint_spec_equals_one_without_ports)
{
	struct endpoint_spec vip = { .mode = ENDPOINT_VIP };
	struct endpoint_spec dnsrr = { .mode = ENDPOINT_DNSRR };

	OK(endpoint_spec_same(NULL, &vip));
	OK(endpoint_spec_same(&vip, NULL));
	OK(!endpoint_spec_same(&dnsrr, NULL));
}

T(the_order_of_ports_means_nothing)
{
	struct port_config web = { .target_port = 80, .published_port = 80 };
	struct port_config dns = { .target_port = 53, .published_port = 53 };
	struct port_config v[][2] = { { web, dns },
				      { dns, web },
				      { web, web } };
	struct endpoint_spec s[3] = { 0 };

	for (int i = 0; i < 3; i++) {
		s[i].ports.v = v[i];
		s[i].ports.count = 2;
	}
	OK(endpoint_spec_same(&s[0], &s[1]));
	OK(!endpoint_spec_same(&s[0], &s[2]));
	OK(!endpoint_spec_same(&s[2], &s[0]));
	s[1].mode = ENDPOINT_DNSRR;
	OK(!endpoint_spec_same(&s[0], &s[1]));
}

/* Its image is built in; see core/protocol/overview.h. */
T(the_page_gets_an_overview_on_a_manager)
{
	static const char *const images[] = { "swarm/ui", "swarm/ui:latest",
					      "docker.io/swarm/ui" };
	static const char *const mount =
		"\"Mounts\":[{\"Type\":\"bind\",\"Source\":"
		"\"/run/swarm/overview.sock\",\"Target\":"
		"\"/run/swarm/swarm.sock\"}]";

	for (size_t i = 0; i < ARRAY_LEN(images); i++) {
		struct world w;

		T_ROW(images[i]);
		world_init(&w);
		EQ(ask(&w, "POST", "/services/create",
		       arena_printf(&w.arena,
				    "{\"Name\":\"web\",\"TaskTemplate\":{"
				    "\"ContainerSpec\":{\"Image\":\"%s\"}}}",
				    images[i])),
		   201);
		shows(&w, mount);
		shows(&w, "\"Constraints\":[\"node.role==manager\"]");
		world_close(&w);
	}
}

T(the_page_does_not_get_the_socket_of_a_visualizer)
{
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create",
	       "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"
	       "\"Image\":\"swarm/ui\",\"Mounts\":[{\"Type\":\"bind\","
	       "\"Source\":\"/var/run/docker.sock\",\"Target\":\"/a\"}]}}}"),
	   201);
	shows(&w, "\"Mounts\":[{\"Type\":\"bind\",\"Source\":"
		  "\"/run/swarm/overview.sock\",\"Target\":"
		  "\"/run/swarm/swarm.sock\"}]");
	world_close(&w);
}

T(what_the_page_has_is_not_added_again)
{
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create",
	       "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"
	       "\"Image\":\"swarm/ui\",\"Mounts\":[{\"Type\":\"bind\","
	       "\"Source\":\"/run/swarm/overview.sock\",\"Target\":\"/a\"}]},"
	       "\"Placement\":{\"Constraints\":[\"node.role == manager\"]}}}"),
	   201);
	shows(&w, "\"Target\":\"/a\"}]");
	shows(&w, "\"Constraints\":[\"node.role == manager\"]");
	world_close(&w);
}

#define WITH_TMPFS(options)                                                    \
	"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"              \
	"\"Image\":\"x\",\"Mounts\":[{\"Type\":\"tmpfs\","                     \
	"\"Target\":\"/t\",\"TmpfsOptions\":{" options "}}]}}}"

static uint32_t
count_flags(struct world *w)
{
	const struct service *s = world_service(w, "web");

	return s->spec.task.container->mounts.v[0].tmpfs->flags.count;
}

T(an_update_by_dockers_client_keeps_the_flags_of_a_tmpfs)
{
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create",
	       WITH_TMPFS("\"Flags\":[\"exec\"]")),
	   201);
	EQ(update(&w, "web", "", WITH_TMPFS("")), 200);
	EQ(count_flags(&w), 1);
	EQ(update(&w, "web", "&complete=1", WITH_TMPFS("")), 200);
	EQ(count_flags(&w), 0);
	world_close(&w);
}
