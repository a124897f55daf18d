/* settings_test.c - settings are checked by their table, and outlast clients
 * that do not know them. */
#include "test/unit/core/api/world.h"

#include "core/model/settings_table.h"

static int
update_cluster(struct world *w, const char *spec)
{
	unsigned long long version =
		state_cluster(w->state)->head.version.index;

	return ask(
		w, "POST",
		arena_printf(&w->arena, "/swarm/update?version=%llu", version),
		spec);
}

static const char *
label(struct world *w, const char *key)
{
	return kvs_get(&state_cluster(w->state)->spec.labels, key) ?: "absent";
}

T(names_are_unique_and_defaults_are_valid)
{
	const struct setting *s;
	struct err e;

	for (size_t i = 0; (s = settings_at(i)) != NULL; i++) {
		struct kv own = { s->label, s->fallback };

		T_ROW(s->label);
		OK(settings_find(OF_CLUSTER | OF_SERVICE | OF_VOLUME,
				 s->label) == s);
		if (s->fallback != NULL && s->needs == NULL)
			EQ(settings_check(s->owner, &(struct kvs){ &own, 1 },
					  &e),
			   0);
	}
}

T(an_omitted_setting_stays_and_an_empty_one_is_reset)
{
	struct world w;

	world_init(&w);
	EQ(update_cluster(&w, "{\"Labels\":{\"swarm.backup\":\"@daily\","
			      "\"swarm.node-grace\":\"9s\",\"team\":\"a\"}}"),
	   200);
	EQ(update_cluster(&w, "{}"), 200);
	EQ_STR(label(&w, LABEL_BACKUP), "@daily");
	EQ_STR(label(&w, "team"), "absent"); /* as in Docker */
	EQ(update_cluster(&w, "{\"Labels\":{\"swarm.node-grace\":\"\"}}"), 200);
	EQ_STR(label(&w, LABEL_BACKUP), "@daily");
	EQ_STR(label(&w, LABEL_NODE_GRACE), "absent");
	world_close(&w);
}

T(an_omitted_part_of_the_spec_stays)
{
	struct world w;

	world_init(&w);
	EQ(update_cluster(&w,
			  "{\"EncryptionConfig\":{\"AutoLockManagers\":true}}"),
	   200);
	EQ(update_cluster(&w, "{\"CAConfig\":{},\"Raft\":null}"), 200);
	OK(state_cluster(w.state)->unlock_key.len > 0);
	EQ(state_cluster(w.state)->spec.raft.election_tick, 10);
	EQ(update_cluster(&w, "{\"encryptionconfig\":{}}"), 200);
	EQ(state_cluster(w.state)->unlock_key.len, 0);
	world_close(&w);
}

T(wrong_values_are_refused_by_their_flag)
{
	static const struct kv rows[] = {
		{ "acme-url", "http://ca" },   { "acme-email", "me" },
		{ "acme-hook-zones", "a..b" }, { "backup-image", "A B" },
		{ "image-gc", "high=5" },      { "node-grace", "-1s" },
		{ "proxy-log", "or" },	       { "proxy-log", "al" },
		{ "proxy-metrics", "443" },    { "proxy-protocol", "on" },
		{ "proxy-constraint", "x" },   { "trusted-proxy", "10/99" },
	};
	struct world w;

	world_init(&w);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].value);
		EQ(update_cluster(
			   &w,
			   arena_printf(&w.arena,
					"{\"Labels\":{\"swarm.%s\":\"%s\"}}",
					rows[i].key, rows[i].value)),
		   400);
		OK(strstr(answer(&w), rows[i].key) != NULL);
	}
	world_close(&w);
}

T(a_label_that_looks_like_a_setting_gets_a_warning)
{
	static const struct kv rows[] = {
		{ "swarm.shedule", "did you mean swarm.schedule?" },
		{ "Swarm_Scheduel", "did you mean swarm.schedule?" },
		{ "swram.backup", "did you mean swarm.backup?" },
		{ "swarm.stanby", "set swarm.standby on a volume" },
		{ "swarm.node-grace", "swarm update --node-grace" },
		{ "swarm.autoscaler", NULL },
		{ LABEL_PROJECT_NODE, NULL },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct world w;
		const char *spec;

		T_ROW(rows[i].key);
		world_init(&w);
		spec = arena_printf(&w.arena,
				    WEB_SPEC(",\"Labels\":{\"%s\":\"1\"}"),
				    rows[i].key);
		if (rows[i].value != NULL && str_starts(rows[i].key, "swarm."))
			EQ(ask(&w, "POST", "/services/create", spec), 409);
		EQ(ask(&w, "POST", "/services/create?accept=value:web", spec),
		   201);
		EQ(strstr(answer(&w), "Warnings") != NULL,
		   rows[i].value != NULL);
		EQ(update(&w, "web", "", spec), 200);
		OK(strstr(answer(&w), rows[i].value ?: "null") != NULL);
		world_close(&w);
	}
}

T(a_stack_with_a_setting_on_its_container_is_refused)
{
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/stacks/a/deploy",
	       "{\"Name\":\"a\",\"Services\":[{\"Spec\":{\"Name\":\"a_b\","
	       "\"Labels\":{\"com.docker.stack.namespace\":\"a\"},"
	       "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x\","
	       "\"Labels\":{\"swarm.schedule\":\"@daily\"}}}}}]}"),
	   409);
	OK(strstr(answer(&w), "on the service (deploy.labels)") != NULL);
	world_close(&w);
}
