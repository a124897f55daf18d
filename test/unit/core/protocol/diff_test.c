/* diff_test.c - the differences of two service specs, as people read them. */
#include "core/protocol/diff.h"

#include "core/base/str.h"
#include "test/t.h"

static void
spec(const char *json, struct arena *a, struct service_spec *ret)
{
	struct err e;

	EQ(model_json_read(&service_spec_type, json, strlen(json), a, ret, &e),
	   0);
}

static const char *
lines(const struct diff *d, struct arena *a)
{
	const char *text = "";

	for (uint32_t i = 0; i < d->count; i++)
		text = arena_printf(a, "%s%s: %s -> %s\n", text, d->v[i].path,
				    d->v[i].from, d->v[i].to);
	return text;
}

#define CONTAINER(...)                                                         \
	"{\"TaskTemplate\":{\"ContainerSpec\":{" __VA_ARGS__ "}}}"
#define AT "TaskTemplate.ContainerSpec."
#define PORTS(...) "{\"EndpointSpec\":{\"Ports\":[" __VA_ARGS__ "]}}"

T(each_changed_field_is_listed_with_its_path)
{
	static const struct {
		const char *name, *from, *to, *want;
	} rows[] = {
		{ "nothing", CONTAINER("\"Image\":\"a\""),
		  CONTAINER("\"Image\":\"a\""), "" },
		{ "a text with quotes", CONTAINER("\"Image\":\"a\""),
		  CONTAINER("\"Image\":\"\\\"b\\\"\""),
		  AT "Image: a -> \"b\"\n" },
		{ "a number that comes",
		  "{\"Mode\":{\"Replicated\":{\"Replicas\":1}}}",
		  "{\"Mode\":{\"Replicated\":{\"Replicas\":0}}}",
		  "Mode.Replicated.Replicas: 1 -> 0\n" },
		{ "a block that comes", "{}",
		  "{\"TaskTemplate\":{\"Resources\":{\"Limits\":{"
		  "\"MemoryBytes\":64}}}}",
		  "TaskTemplate.Resources.Limits.MemoryBytes:  -> 64\n" },
		{ "an empty block that goes", "{\"Mode\":{\"Global\":{}}}",
		  "{}", "Mode.Global: {} -> \n" },
		{ "a word", "{\"EndpointSpec\":{\"Mode\":\"vip\"}}",
		  "{\"EndpointSpec\":{\"Mode\":\"dnsrr\"}}",
		  "EndpointSpec.Mode: vip -> dnsrr\n" },
		{ "labels", "{\"Labels\":{\"a\":\"1\",\"b\":\"2\"}}",
		  "{\"Labels\":{\"b\":\"3\",\"c.d\":\"4\"}}",
		  "Labels[a]: 1 -> \nLabels[b]: 2 -> 3\n"
		  "Labels[c.d]:  -> 4\n" },
		{ "environment", CONTAINER("\"Env\":[\"A=1\",\"B=2\"]"),
		  CONTAINER("\"Env\":[\"X=0\",\"A=1\",\"B=3\"]"),
		  AT "Env[B]: 2 -> 3\n" AT "Env[X]:  -> 0\n" },
		{ "arguments", CONTAINER("\"Args\":[\"a\",\"b=1\"]"),
		  CONTAINER("\"Args\":[\"a\",\"b=2\"]"),
		  AT "Args[1]: b=1 -> b=2\n" },
		{ "only the order", CONTAINER("\"Env\":[\"A=1\",\"B=2\"]"),
		  CONTAINER("\"Env\":[\"B=2\",\"A=1\"]"),
		  AT "Env: [\"A=1\",\"B=2\"] -> [\"B=2\",\"A=1\"]\n" },
		{ "a mount by its target",
		  CONTAINER("\"Mounts\":[{\"Source\":\"x\",\"Target\":\"/x\"},"
			    "{\"Source\":\"y\",\"Target\":\"/y\"}]"),
		  CONTAINER(
			  "\"Mounts\":[{\"Source\":\"z\",\"Target\":\"/y\"}]"),
		  AT "Mounts[/x]: {\"Type\":\"bind\",\"Source\":\"x\","
		     "\"Target\":\"/x\"} -> \n" AT
		     "Mounts[/y].Source: y -> z\n" },
		{ "a port by its target",
		  PORTS("{\"TargetPort\":80,\"PublishedPort\":8080}"),
		  PORTS("{\"TargetPort\":80,\"PublishedPort\":8081}"),
		  "EndpointSpec.Ports[80].PublishedPort: 8080 -> 8081\n" },
		{ "a target port that is published twice",
		  PORTS("{\"TargetPort\":80,\"PublishedPort\":1},"
			"{\"TargetPort\":80,\"PublishedPort\":2}"),
		  PORTS("{\"TargetPort\":80,\"PublishedPort\":1},"
			"{\"TargetPort\":80,\"PublishedPort\":3}"),
		  "EndpointSpec.Ports[80, 1].PublishedPort: 2 -> 3\n" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct service_spec from, to;
		struct diff d = { 0 };
		struct arena a;

		T_ROW(rows[i].name);
		arena_init(&a);
		spec(rows[i].from, &a, &from);
		spec(rows[i].to, &a, &to);
		diff_records(&service_spec_type, &from, &to, &a, &d);
		EQ_STR(lines(&d, &a), rows[i].want);
		arena_fini(&a);
	}
}

T(secret_bytes_are_only_counted)
{
	const struct content_spec from = { .data = { (const uint8_t *)"old",
						     3 } };
	const struct content_spec to = { .data = { (const uint8_t *)"newer",
						   5 } };
	struct diff d = { 0 };
	struct arena a;

	arena_init(&a);
	diff_records(&secret_spec_type, &from, &to, &a, &d);
	EQ_STR(lines(&d, &a), "Data: 3 bytes -> 5 bytes\n");
	arena_fini(&a);
}

T(long_values_and_long_lists_are_cut)
{
	struct service_spec from = { 0 }, to = { 0 };
	struct kv labels[DIFF_FIELDS_MAX + 50];
	char value[DIFF_TEXT_MAX * 2];
	struct diff d = { 0 };
	struct arena a;

	arena_init(&a);
	memset(value, 'x', sizeof(value));
	value[sizeof(value) - 1] = '\0';
	for (uint32_t i = 0; i < ARRAY_LEN(labels); i++)
		labels[i] = (struct kv){ arena_printf(&a, "%03u", i), value };
	to.labels.v = labels;
	to.labels.count = ARRAY_LEN(labels);
	diff_records(&service_spec_type, &from, &to, &a, &d);
	EQ(d.count, DIFF_FIELDS_MAX);
	EQ_STR(d.v[0].path, "Labels[000]");
	EQ(strlen(d.v[0].to), DIFF_TEXT_MAX + 3);
	OK(str_ends(d.v[0].to, "x..."));
	EQ_STR(d.v[d.count - 1].path, "51 more");
	arena_fini(&a);
}
