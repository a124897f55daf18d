/* cdi_test.c - CDI files, and what a node reports of them. */
#include "exec/oci/cdi.h"

#include <string.h>

#include "core/base/str.h"
#include "test/t.h"

#define HEAD "kind: nvidia.com/gpu\ndevices:\n"
#define GPU(name, path)                                                        \
	"- {name: " name ", containerEdits: {deviceNodes: [{path: " path       \
	"}]}}\n"
#define TWO                                                                    \
	HEAD GPU("0", "/a") GPU("1", "/b") GPU("GPU-a", "/a") GPU("all", "/c")

/* Returns the generic resources, or the message. */
static const char *
describe(const char *text, const char *allowed, struct arena *a)
{
	struct host_policy policy = { .devices = { &allowed, 1 } };
	struct node_description d = { .policy = &policy };
	const char *all = "";
	struct cdi_file f;
	struct err e;

	if (cdi_read("f",
		     &(struct bytes){ (const uint8_t *)text, strlen(text) }, a,
		     &f, &e) < 0)
		return arena_strdup(a, e.msg);
	cdi_describe((struct cdi_files){ &f, 1 }, a, &d);
	for (uint32_t i = 0; i < d.resources.generic.count; i++)
		all = arena_printf(a, "%s%s ", all,
				   d.resources.generic.v[i].named->value);
	return all;
}

T(each_device_counts_once_and_an_unknown_edit_is_refused)
{
	static const struct {
		const char *text, *allowed, *want;
	} rows[] = {
		{ TWO, "*", "0 1 " },
		{ TWO, "*=GPU-a", "GPU-a " },
		{ HEAD GPU("all", "/dev/dxg"), "*", "all " },
		{ "{\n\t\"kind\": \"a.b/c\",\n\t\"annotations\": {},\n"
		  "\t\"devices\": [{\"name\": \"x\"}]\n}",
		  "*", "x " },
		{ HEAD "- {name: x, containerEdits: {intelRdt: {a: b}}}", "*",
		  "f:3: swarm does not know the key \"intelRdt\"" },
		{ HEAD GPU("0", "dev"), "*",
		  "f: a member of deviceNodes is incomplete or invalid" },
		{ HEAD "- {name: x, containerEdits: {hooks: [{hookName: later, "
		       "path: /a}]}}",
		  "*", "f: a member of hooks is incomplete or invalid" },
		{ "kind: gpu", "*", "f:1: kind: want VENDOR/CLASS" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(arena_fini) struct arena a = { 0 };

		T_ROW(rows[i].text);
		EQ_STR(describe(rows[i].text, rows[i].allowed, &a),
		       rows[i].want);
	}
}
