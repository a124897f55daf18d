/* image_change_test.c - settings of an image as lines of a Dockerfile. */
#include "core/protocol/image_change.h"

#include <errno.h>

#include "test/t.h"

static const char *
change(const char *const *lines)
{
	static char text[1000];
	struct buf out = { 0 };
	struct oci_config c = { 0 };
	struct arena a;
	struct err e;

	arena_init(&a);
	for (; *lines != NULL; lines++)
		EQ(image_change(*lines, &a, &c, &e), 0);
	model_json_write(&oci_config_type, &c, &out);
	snprintf(text, sizeof(text), "%s", buf_cstr(&out));
	buf_fini(&out);
	arena_fini(&a);
	return text;
}

T(each_instruction_has_its_setting)
{
	static const char *const lines[] = {
		"CMD [\"a\", \"a\"]",
		"entrypoint /run.sh now",
		"ENV A=1 B=\"x y\" C=a\\ b",
		"ENV A 2 and more",
		"EXPOSE 80 53/udp",
		"LABEL l='it is' \"a b\"=c",
		"VOLUME [\"/data\", \"/a b\"]",
		"USER 5:6",
		"WORKDIR srv",
		"STOPSIGNAL SIGINT",
		NULL,
	};

	EQ_STR(change(lines),
	       "{\"User\":\"5:6\",\"ExposedPorts\":{\"80/tcp\":{},\"53/udp\":"
	       "{}},\"Env\":[\"A=2 and more\",\"B=x y\",\"C=a b\"],"
	       "\"Entrypoint\":[\"/bin/sh\",\"-c\",\"/run.sh now\"],"
	       "\"Cmd\":[\"a\",\"a\"],\"Volumes\":{\"/data\":{},\"/a b\":{}},"
	       "\"WorkingDir\":\"/srv\",\"Labels\":{\"a b\":\"c\",\"l\":\"it "
	       "is\"},"
	       "\"StopSignal\":\"SIGINT\"}");
}

T(others_are_refused_by_name)
{
	struct oci_config c = { 0 };
	struct arena a;
	struct err e;

	arena_init(&a);
	EQ(image_change("RUN x", &a, &c, &e), -EOPNOTSUPP);
	OK(strstr(e.msg, "the change RUN is not supported") != NULL);
	arena_fini(&a);
}

T(nonsense_is_refused)
{
	static const char *const lines[] = {
		"",
		"CMD",
		"ENV A=\"open",
		"ENV A=1 B",
		"ENV A",
		"ENV =x",
		"EXPOSE abc",
		"EXPOSE 80/x",
		"EXPOSE 80-",
		"STOPSIGNAL foo",
	};
	struct oci_config c = { 0 };
	struct arena a;
	struct err e;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
		T_ROW(lines[i]);
		EQ(image_change(lines[i], &a, &c, &e), -EINVAL);
	}
	/* This is no array, but a command for the shell. */
	EQ(image_change("CMD [\"a\"],\"v\":[\"b\"]", &a, &c, &e), 0);
	EQ_STR(c.cmd.v[0], "/bin/sh");
	arena_fini(&a);
}

T(many_words_need_little_memory)
{
	char line[8192] = "VOLUME";
	struct oci_config c = { 0 };
	struct arena a;
	struct err e;

	for (size_t at = strlen(line); at + 2 < sizeof(line); at += 2)
		memcpy(line + at, " a", 3);
	arena_init(&a);
	EQ(image_change(line, &a, &c, &e), 0);
	EQ(c.volumes.count, 1);
	OK(a.total_bytes < 16 * sizeof(line));
	arena_fini(&a);
}
