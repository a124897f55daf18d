/* merge_test.c - what a file and its override say together. */
#include "core/compose/load/merge.h"

#include <string.h>

#include "core/base/mem.h"
#include "core/compose/check.h"
#include "test/t.h"
#include "test/unit/core/compose/doc_text.h"

/* The texts are the service "a" of both files. */
static const struct row {
	const char *name, *base, *over, *want;
} rows[] = {
	{ "a scalar", "{image: x, user: a}", "{image: y}",
	  "image:\"y\" user:\"a\"" },
	{ "false", "{init: true}", "{init: false}", "init:false" },
	{ "an absent value says nothing", "{image: x}", "{image: }",
	  "image:\"x\"" },
	{ "a command", "{command: [a, b]}", "{command: c}", "command:\"c\"" },
	{ "a health test", "{healthcheck: {test: [CMD, a], retries: 3}}",
	  "{healthcheck: {test: [CMD, b]}}",
	  "healthcheck:{test:[\"CMD\" \"b\"] retries:3}" },
	{ "a list", "{dns: 1.1.1.1}", "{dns: [8.8.8.8]}",
	  "dns:[\"1.1.1.1\" \"8.8.8.8\"]" },
	{ "a map and a list", "{environment: {A: 1, B: 2}}",
	  "{environment: [B=3, C=4, A]}",
	  "environment:{A:null B:\"3\" C:\"4\"}" },
	{ "hosts", "{extra_hosts: {a: 10.0.0.1}}", "{extra_hosts: [\"b=::1\"]}",
	  "extra_hosts:[\"a=10.0.0.1\" \"b=::1\"]" },
	{ "published ports", "{ports: [\"80:80\", \"53:53/udp\", 3000]}",
	  "{ports: [\"127.0.0.1:80:8080\", \"53:53\", 3000, {target: 443}]}",
	  "ports:[\"127.0.0.1:80:8080\" \"53:53/udp\" 3000 \"53:53\" "
	  "{target:443}]" },
	{ "a long port", "{ports: [\"80:80\"]}",
	  "{ports: [{target: 81, published: 80}]}",
	  "ports:[{target:81 published:80}]" },
	{ "mounts", "{volumes: [\"./a:/x\", \"b:/y:ro\"]}",
	  "{volumes: [{target: /y, source: c}, \"d:/z\"]}",
	  "volumes:[\"./a:/x\" {target:\"/y\" source:\"c\"} \"d:/z\"]" },
	{ "secrets", "{secrets: [s, t]}", "{secrets: [{source: t, mode: 256}]}",
	  "secrets:[\"s\" {source:\"t\" mode:256}]" },
	{ "networks", "{networks: [m, n]}",
	  "{networks: {n: {aliases: [x]}, o: }}",
	  "networks:{m:null n:{aliases:[\"x\"]} o:null}" },
	{ "aliases", "{networks: {n: {aliases: [x], priority: 1}}}",
	  "{networks: {n: {aliases: [y]}}}",
	  "networks:{n:{aliases:[\"y\"] priority:1}}" },
	{ "two lists of dependencies", "{depends_on: [b]}",
	  "{depends_on: [b, c]}", "depends_on:[\"b\" \"c\"]" },
	{ "dependencies with a condition", "{depends_on: [b]}",
	  "{depends_on: {c: {condition: service_healthy}}}",
	  "depends_on:{b:null c:{condition:\"service_healthy\"}}" },
	{ "limits", "{ulimits: {nofile: {soft: 1, hard: 2}, core: 0}}",
	  "{ulimits: {nofile: 5}}", "ulimits:{nofile:5 core:0}" },
	{ "the same log driver",
	  "{logging: {driver: json-file, options: {a: 1, b: 2}}}",
	  "{logging: {options: {b: 3}}}",
	  "logging:{driver:\"json-file\" options:{a:1 b:3}}" },
	{ "another log driver",
	  "{logging: {driver: json-file, options: {a: 1}}}",
	  "{logging: {driver: none}}", "logging:{driver:\"none\"}" },
	{ "constraints",
	  "{deploy: {replicas: 1, placement: {constraints: [a==b]}}}",
	  "{deploy: {replicas: 0, placement: {constraints: [c==d]}}}",
	  "deploy:{replicas:0 placement:{constraints:[\"a==b\" \"c==d\"]}}" },
};

static struct doc *
read_part(const char *before, const char *text, struct arena *a)
{
	struct strings notices = { 0 };
	struct err e = { 0 };
	struct doc *d;

	text = arena_printf(a, "%s%s", before, text);
	EQ(doc_read("f.yml", text, strlen(text), a, &d, &e), 0);
	(void)compose_check(d, a, &notices, &e); /* e says why not */
	EQ_STR(e.msg, "");
	return d;
}

static void
merges_to(const char *before, const char *base, const char *over,
	  const char *want)
{
	struct err e = { 0 };
	struct buf b = { 0 };
	struct arena a;
	struct doc *d;

	arena_init(&a);
	d = read_part(before, base, &a);
	EQ(compose_merge(d, read_part(before, over, &a),
			 &(struct reading){ .meaning = MEANING_STACK }, &a, &e),
	   0);
	doc_text(d, &b);
	EQ_STR(buf_cstr(&b), want);
	buf_fini(&b);
	arena_fini(&a);
}

T(an_override_changes_what_it_names)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct buf want = { 0 };

		T_ROW(rows[i].name);
		buf_printf(&want, "{services:{a:{%s}}}", rows[i].want);
		merges_to("services:\n  a: ", rows[i].base, rows[i].over,
			  buf_cstr(&want));
		buf_fini(&want);
	}
}

T(an_override_replaces_networks_and_volumes_whole)
{
	merges_to("", "{volumes: {a: {driver: x}, b: {driver: y}}}",
		  "{volumes: {a: {external: true}, b: , c: }, services: {}}",
		  "{volumes:{a:{external:true} b:{driver:\"y\"} c:null} "
		  "services:{}}");
}
