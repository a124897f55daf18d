/* run_test.c - the requests of "swarm run" and "swarm create". */
#include <string.h>

#include "test/unit/net/cli/fake.h"

#define CREATED(query)                                                         \
	{                                                                      \
		"POST /tasks/create?" query, 201, "{\"ID\":\"t\"}", 0          \
	}
#define TASK(single)                                                           \
	{                                                                      \
		"GET /tasks/t", 200,                                           \
			"{\"Single\":{" single                                 \
			"},\"Status\":{\"State\":\"ready\","                   \
			"\"ContainerStatus\":{\"ContainerID\":\"c\"}}}",       \
			0                                                      \
	}

static const struct fake_answer daemon[] = {
	{ "GET /nodes/two", 200,
	  "{\"ID\":\"n2\",\"Status\":{\"State\":\"ready\"}}", 0 },
	CREATED("detach=true"),
	CREATED("detach=true&run=true"),
	CREATED("detach=true&rm=true"),
	CREATED("detach=true&rm=true&run=true"),
	CREATED("detach=true&restart=on-failure&retries=3"),
	CREATED("detach=true&restart=on-failure&retries=3&run=true"),
	CREATED("detach=true&restart=always"),
	CREATED("detach=true&restart=always&run=true"),
	TASK("\"RestartPolicy\":\"on-failure\""),
	{ "POST /containers/c/start", 204, "", 0 },
	{ "DELETE /tasks/t", 200, "", 0 },
	{ NULL, 0, NULL, 0 },
};

T(flags_that_services_name_differently_reach_the_spec)
{
	static const char *const parts[] = {
		"\"Hosts\":[\"1.2.3.4 a\"]",
		"\"NanoCPUs\":500000000",
		"\"MemoryBytes\":67108864",
		"\"Pids\":9",
		"\"Groups\":[\"video\"]",
		"\"Image\":\"box:latest\",\"Labels\":{\"k\":\"v\"}",
		"\"Constraints\":[\"a==b\",\"node.id==n2\"]",
		"\"PublishMode\":\"host\"",
		"\"Args\":[\"-x\",\"-x\"]",
	};
	struct fake f;

	EQ(fake_run(&f, daemon,
		    "run -d --add-host a:1.2.3.4 --cpus .5 -m 64m --pids-limit "
		    "9 --group-add video -l k=v --constraint a==b --on two -p "
		    "80:80 box -x -x"),
	   0);
	for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
		t_row(parts[i]);
		OK(strstr(buf_cstr(&f.sent), parts[i]) != NULL);
	}
	fake_fini(&f);
}

T(create_neither_starts_the_container_nor_drops_its_log)
{
	struct fake f;

	EQ(fake_run(&f, daemon, "create --rm box"), 0);
	EQ_STR(f.out, "c\n");
	EQ(fake_count(&f, "POST /containers/c/start"), 0);
	EQ(fake_count(&f, "DELETE /tasks/t"), 0);
	OK(strstr(buf_cstr(&f.sent), "LogDriver") == NULL);
	fake_fini(&f);
}

#define INVALID(value, why)                                                    \
	{                                                                      \
		"run --restart " value " box", 125, "",                        \
			"invalid argument \"" value                            \
			"\" for \"--restart\" flag: " why                      \
			"\n\nUsage:  swarm run [OPTIONS] IMAGE [COMMAND] "     \
			"[ARG...]\n\nRun 'swarm run --help' for more "         \
			"information\n"                                        \
	}
#define CONFLICT "conflicting options: cannot specify both --restart and --rm\n"

T(restart_takes_dockers_values)
{
	static const struct fake_row rows[] = {
		{ "run -d --restart on-failure:3 box", 0, "c\n", "" },
		{ "create --restart on-failure:3 box", 0, "c\n", "" },
		{ "run -d --restart no --rm box", 0, "c\n", "" },
		{ "run -d --restart= box", 0, "c\n", "" },
		{ "run --restart always --rm box", 125, "", CONFLICT },
		{ "create --restart always --rm box", 125, "", CONFLICT },
		INVALID("often", "expected no, on-failure[:N], always or "
				 "unless-stopped"),
		INVALID("on-failure:-1",
			"expected a number of retries after the colon"),
		INVALID("always:3",
			"only on-failure takes a number of retries"),
		INVALID(":3", "only on-failure takes a number of retries"),
	};

	fake_rows(daemon, rows, ARRAY_LEN(rows));
}
