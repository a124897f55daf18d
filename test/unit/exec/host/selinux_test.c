/* selinux_test.c - builds labels from the policy's file and assigns
 * categories. */
#include "exec/host/selinux.h"

#include <errno.h>
#include <stdlib.h>

#include "core/model/objects.h"
#include "exec/os/fs.h"
#include "test/t.h"

/* The file as container-selinux installs it. */
static const char contexts[] =
	"process = \"system_u:system_r:container_t:s0\"\n"
	"file = \"system_u:object_r:container_file_t:s0\"\n"
	"ro_file=\"system_u:object_r:container_ro_file_t:s0\"\n"
	"kvm_process = \"system_u:system_r:container_kvm_t:s0\"\n";

T(a_label_is_the_policys_plus_two_categories)
{
	static const struct {
		unsigned pair;
		const char *process, *file;
	} rows[] = {
		{ 0, "system_u:system_r:container_t:s0:c0,c1",
		  "system_u:object_r:container_file_t:s0:c0,c1" },
		{ 1022, "system_u:system_r:container_t:s0:c0,c1023",
		  "system_u:object_r:container_file_t:s0:c0,c1023" },
		{ 1023, "system_u:system_r:container_t:s0:c1,c2",
		  "system_u:object_r:container_file_t:s0:c1,c2" },
		{ SELINUX_PAIRS - 1,
		  "system_u:system_r:container_t:s0:c1022,c1023",
		  "system_u:object_r:container_file_t:s0:c1022,c1023" },
	};
	struct selinux_labels l;
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		selinux_read(contexts, rows[i].pair, &a, &l);
		EQ_STR(l.process, rows[i].process);
		EQ_STR(l.file, rows[i].file);
		EQ_STR(l.shared, "system_u:object_r:container_file_t:s0");
	}
	arena_fini(&a);
}

T(a_service_may_change_parts_of_the_label)
{
	struct selinux_context c = { .type = "own_t", .level = "s0:c7" };
	struct selinux_labels l;
	struct arena a;

	arena_init(&a);
	selinux_read(contexts, 0, &a, &l);
	selinux_change(&c, &a, &l);
	EQ_STR(l.process, "system_u:system_r:own_t:s0:c7");
	c = (struct selinux_context){ .user = "me_u" };
	selinux_read(contexts, 0, &a, &l);
	selinux_change(&c, &a, &l);
	EQ_STR(l.process, "me_u:system_r:container_t:s0:c0,c1");
	c.disable = true;
	selinux_change(&c, &a, &l);
	OK(l.process == NULL);
	arena_fini(&a);
}

T(without_both_types_there_is_no_label)
{
	static const char *const rows[] = {
		"", "process = \"a:b:c:s0\"\n", "process =\nfile = \"\"\n",
		"processes = \"a\"\nfile = \"b\"\n"
	};
	struct selinux_labels l;
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i]);
		selinux_read(rows[i], 7, &a, &l);
		OK(l.process == NULL && l.file == NULL && l.shared == NULL);
	}
	arena_fini(&a);
}

T(a_pair_is_free_again_when_its_task_is_gone)
{
	char run[] = "/tmp/swarm-selinux-XXXXXX", task[100];
	struct err e;

	OK(mkdtemp(run) != NULL);
	for (int i = 0; i < 3; i++) {
		char id[] = { (char)('a' + i), '\0' };

		snprintf(task, sizeof(task), "%s/tasks/%s", run, id);
		EQ(fs_mkdirs(task, 0700, &e), 0);
		EQ(selinux_take_pair(run, id, &e), i);
		EQ(selinux_take_pair(run, id, &e), i);
	}
	snprintf(task, sizeof(task), "%s/tasks/b", run);
	EQ(fs_remove_tree(task, &e), 0);
	EQ(selinux_take_pair(run, "d", &e), 1);
	EQ(fs_remove_tree(run, &e), 0);
}
