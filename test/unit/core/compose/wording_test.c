/* wording_test.c - changed fields in the words of a compose file. */
#include "core/compose/wording.h"

#include "test/t.h"

#define CONTAINER "TaskTemplate.ContainerSpec."

T(a_field_has_the_key_and_the_unit_of_the_file)
{
	static const struct {
		const char *path, *value, *want;
	} rows[] = {
		{ CONTAINER "StopGracePeriod", "90000000000",
		  "stop_grace_period 1m30s" },
		{ "TaskTemplate.Resources.Limits.MemoryBytes", "67108864",
		  "deploy.resources.limits.memory 64m" },
		{ "TaskTemplate.Resources.Limits.NanoCPUs", "500000000",
		  "deploy.resources.limits.cpus 0.5" },
		{ CONTAINER "Mounts[/Data].ReadOnly", "true",
		  "volumes[/Data].read_only true" },
		{ CONTAINER "Mounts[/d]",
		  "{\"Type\":\"volume\",\"Source\":\"v\",\"o\":\"password",
		  "volumes[/d] v" },
		{ "EndpointSpec.Ports[80].PublishedPort", "8080",
		  "ports[80].published 8080" },
		{ CONTAINER "Env[PW]", "x", "environment[PW] hidden" },
		{ CONTAINER "Healthcheck.Test[1]", "x",
		  "healthcheck.test[1] hidden" },
		{ "Labels[swarm.backup.before]", "x",
		  "deploy.labels[swarm.backup.before] hidden" },
	};
	owned(arena_fini) struct arena a = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct stack_field raw = { rows[i].path, "",
						 rows[i].value };
		const struct stack_field f = wording_of(&raw, &a);

		EQ_STR(arena_printf(&a, "%s %s", f.path,
				    wording_is_private(&raw) ? "hidden" : f.to),
		       rows[i].want);
	}
}

T(a_short_value_is_private_too)
{
	OK(wording_is_private(&(struct stack_field){
		"TaskTemplate.ContainerSpec.Env[A]", "2", "1" }));
}

T(a_field_is_private_unless_it_is_listed)
{
	OK(wording_is_private(
		&(struct stack_field){ CONTAINER "NewField", "a", "b" }));
	OK(wording_is_private(&(struct stack_field){
		CONTAINER "Mounts[/a.b].NewField", "a", "b" }));
	OK(!wording_is_private(&(struct stack_field){
		CONTAINER "Mounts[/a.b].Source", "a", "b" }));
	OK(!wording_is_private(
		&(struct stack_field){ "Labels[swarm.standby]", "1", "2" }));
}
