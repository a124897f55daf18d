/* check_test.c - mistakes in compose files, and their error messages. */
#include "core/compose/check.h"

#include <errno.h>
#include <string.h>

#include "test/t.h"

struct row {
	const char *name, *text;
	const char *want; /* the message, or the only notice */
};

#define WEB "services:\n  web:\n    image: nginx\n"
#define AT(line, path) "f.yml:" line ": services.web" path ": "

static void
check_rows(const struct row *rows, size_t count, int want_rc)
{
	for (size_t i = 0; i < count; i++) {
		const struct row *r = &rows[i];
		struct strings notices = { 0 };
		struct err e = { 0 };
		struct arena a;
		struct doc *d;
		int rc;

		arena_init(&a);
		T_ROW(r->name);
		EQ(doc_read("f.yml", r->text, strlen(r->text), &a, &d, &e), 0);
		rc = compose_check(d, &a, &notices, &e);
		if (notices.count > 0)
			EQ_STR(notices.v[0], r->want);
		else
			EQ_STR(e.msg, r->want);
		EQ(rc, want_rc);
		OK(notices.count <= 1);
		arena_fini(&a);
	}
}

T(a_mistake_is_named_with_its_place)
{
	static const struct row rows[] = {
		{ "no map", "- a\n",
		  "f.yml:1: this is not a compose file: it has no keys such as "
		  "\"services\"" },
		{ "nothing", "# later\n", "f.yml:1: the file is empty" },
		{ "a non-breaking space",
		  WEB "    command: sleep\xc2\xa0"
		      "9\n",
		  AT("4",
		     ".command") "a non-breaking space, probably copied from a "
				 "web page: replace it with a normal space" },
		{ "a letter is missing", WEB "    port: [80]\n",
		  AT("4", ".port") "no such key: did you mean \"ports\"?" },
		{ "letters changed places", WEB "    iamge: x\n",
		  AT("4", ".iamge") "no such key: did you mean \"image\"?" },
		{ "at the top", WEB "network:\n  a:\n",
		  "f.yml:4: network: no such key: did you mean \"networks\"?" },
		{ "nothing is near", WEB "    colour: red\n",
		  AT("4", ".colour") "no such key in compose files" },
		{ "two keys in one", WEB "    deploy.replicas: 3\n",
		  AT("4", ".deploy.replicas") "no such key in compose files" },
		{ "a key of another place", WEB "    replicas: 3\n",
		  AT("4", ".replicas") "the key belongs to "
				       "services.NAME.deploy: check the "
				       "indentation" },
		{ "a service at the top", "web:\n  image: x\n",
		  "f.yml:1: web: no such key: a service belongs under "
		  "\"services:\"" },
		{ "a service's key at the top", WEB "deploy:\n",
		  "f.yml:4: deploy: the key belongs to services.NAME: check "
		  "the indentation" },
		{ "pairs in two ways", WEB "    environment:\n    - A: b\n",
		  AT("4", ".environment") "\"- A: ...\" is not NAME=VALUE: "
					  "remove the \"- \", or write \"=\" "
					  "instead of \": \"" },
		{ "no blank after a colon", WEB "    deploy:\n      mode:x\n",
		  AT("4", ".deploy") "expected a map: a space is missing after "
				     "\"mode:\"" },
		{ "records with a dash", "services:\n  - web:\n",
		  "f.yml:1: services: expected a map: remove the \"- \"" },
		{ "a number", WEB "    deploy: {replicas: many}\n",
		  AT("4", ".deploy.replicas") "\"many\" is not a valid whole "
					      "number" },
		{ "a negative number", WEB "    deploy: {replicas: -1}\n",
		  AT("4", ".deploy.replicas") "\"-1\" is not a valid number of "
					      "0 or more" },
		{ "a duration", WEB "    stop_grace_period: 10\n",
		  AT("4",
		     ".stop_grace_period") "\"10\" is not a valid duration, "
					   "such as 90s or 1m30s" },
		{ "a size", WEB "    shm_size: big\n",
		  AT("4", ".shm_size") "\"big\" is not a valid size, such as "
				       "512m or 1.5g" },
		{ "CPUs",
		  WEB "    deploy: {resources: {limits: {cpus: half}}}\n",
		  AT("4",
		     ".deploy.resources.limits.cpus") "\"half\" is not a valid "
						      "number of CPUs, such as "
						      "0.5" },
		{ "a boolean", WEB "    tty: maybe\n",
		  AT("4", ".tty") "\"maybe\" is not a valid boolean: write "
				  "true or false" },
		{ "a map for a text", WEB "    user: {a: b}\n",
		  AT("4", ".user") "is a map; expected a single value" },
		{ "a list for a map", WEB "    deploy: [a]\n",
		  AT("4", ".deploy") "expected a map: write \"a:\" instead of "
				     "\"- a\"" },
		{ "a map for a list", WEB "    ports: {80: 80}\n",
		  AT("4", ".ports") "expected a list: \"- \" is missing before "
				    "each item" },
		{ "an open quote", WEB "    command: echo 'hi\n",
		  AT("4", ".command") "a quote is not closed, or there are "
				      "more than 1024 words" },
		{ "a name", "services:\n  a b:\n    image: x\n",
		  "f.yml:2: services.a b: names may only contain letters, "
		  "digits and ._-" },
		{ "the name of something without a value", "volumes:\n  a b:\n",
		  "f.yml:2: volumes.a b: names may only contain letters, "
		  "digits and ._-" },
		{ "a key of a port", WEB "    ports:\n    - targt: 80\n",
		  AT("5", ".ports.targt") "no such key: did you mean "
					  "\"target\"?" },
		{ "a key of a user's network",
		  WEB "    networks: {a: {alias: b}}\n",
		  AT("4", ".networks.a.alias") "no such key in compose files" },
		{ "refused", WEB "    cpu_rt_period: 1\n",
		  AT("4", ".cpu_rt_period") "not supported: swarm does not "
					    "support real-time limits" },
		{ "two mistakes", WEB "    tty: 3\n    cpu_rt_period: 1\n",
		  AT("4",
		     ".tty") "\"3\" is not a valid boolean: write true or "
			     "false\n" AT("5",
					  ".cpu_rt_period") "not supported: "
							    "swarm does not "
							    "support real-time "
							    "limits" },
	};

	check_rows(rows, ARRAY_LEN(rows), -EINVAL);
}

T(keys_that_do_not_matter_get_no_notice)
{
	static const struct row rows[] = {
		{ "for Compose alone",
		  WEB "    expose: [80]\n    develop: {watch: []}\n", "" },
		{ "off", WEB "    privileged: false\n    devices: []\n", "" },
		{ "own keys", "x-a: 1\n" WEB "    x-b: 2\n", "" },
		{ "empty", "version: \"2\"\n" WEB "    ports:\n    deploy:\n",
		  "" },
	};

	check_rows(rows, ARRAY_LEN(rows), 0);
}

T(values_have_more_forms_than_in_docker)
{
	static const struct row rows[] = {
		{ "numbers as text", WEB "    deploy: {replicas: \"3\"}\n",
		  "" },
		{ "one port", WEB "    ports: 80:80\n", "" },
		{ "booleans", WEB "    environment: {A: true, B: 1.10}\n", "" },
		{ "switches", WEB "    read_only: \"yes\"\n    init: on\n",
		  "" },
	};

	check_rows(rows, ARRAY_LEN(rows), 0);
}
