/* fence.c - see fence.h. */
#include "exec/host/fence.h"

#include <errno.h>
#include <limits.h>
#include <linux/bpf.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/host/cgroups.h"
#include "exec/os/fs.h"

#define NAME "swarm_fence" /* as bpftool lists it */
#define ID_FILE "fence"	   /* in a task's directory: the ID of the map */
#define TEXT_MAX 256

/* With DROP, TCP backs off as for a lost packet, so connections survive until
 * the lease is renewed. */
enum verdict { DROP, PASS };

/* The kernel requires the unused bytes to be 0, which an initializer of a union
 * does not guarantee. */
static union bpf_attr *
cleared(union bpf_attr *a)
{
	return memset(a, 0, sizeof(*a));
}

static int
call(enum bpf_cmd command, union bpf_attr *a, const char *what, struct err *e)
{
	const long r = syscall(SYS_bpf, command, a, sizeof(*a));

	return r >= 0 ? (int)r
		      : err_set(e, -errno, "cannot %s: %s", what,
				strerror(errno));
}

static int
create_map(struct err *e)
{
	union bpf_attr a;

	cleared(&a)->map_type = BPF_MAP_TYPE_ARRAY;
	a.key_size = sizeof(uint32_t);
	a.value_size = sizeof(uint64_t);
	a.max_entries = 1;
	memcpy(a.map_name, NAME, sizeof(NAME));
	return call(BPF_MAP_CREATE, &a, "create a BPF map", e);
}

static int
load_program(int map, struct err *e)
{
	/* Operation, destination, source, offset, constant. */
	const struct bpf_insn code[] = {
		/* r6 = now */
		{ BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_ktime_get_boot_ns },
		{ BPF_ALU64 | BPF_MOV | BPF_X, BPF_REG_6, BPF_REG_0, 0, 0 },
		/* r1 = the deadline; loading its address takes two slots */
		{ BPF_LD | BPF_DW, BPF_REG_1, BPF_PSEUDO_MAP_VALUE, 0, map },
		{ 0 },
		{ BPF_LDX | BPF_MEM | BPF_DW, BPF_REG_1, BPF_REG_1, 0, 0 },
		/* return r6 < r1 ? PASS : DROP */
		{ BPF_ALU64 | BPF_MOV, BPF_REG_0, 0, 0, PASS },
		{ BPF_JMP | BPF_JLT | BPF_X, BPF_REG_6, BPF_REG_1, 1, 0 },
		{ BPF_ALU64 | BPF_MOV, BPF_REG_0, 0, 0, DROP },
		{ BPF_JMP | BPF_EXIT, 0, 0, 0, 0 },
	};
	union bpf_attr a;

	cleared(&a)->prog_type = BPF_PROG_TYPE_CGROUP_SKB;
	a.expected_attach_type = BPF_CGROUP_INET_EGRESS;
	a.insns = (uintptr_t)code;
	a.insn_cnt = ARRAY_LEN(code);
	a.license = (uintptr_t) "";
	memcpy(a.prog_name, NAME, sizeof(NAME));
	return call(BPF_PROG_LOAD, &a, "load a BPF program", e);
}

static int
try_load(int *ret_map, struct err *e)
{
	own_fd int map = create_map(e);
	const int program = map < 0 ? map : load_program(map, e);

	if (program >= 0)
		*ret_map = fs_take(&map);
	return program;
}

/* Returns the program. Before Linux 5.11, all BPF objects of root count against
 * the caller's limit of locked memory. */
static int
load(int *ret_map, struct err *e)
{
	const struct rlimit any = { RLIM_INFINITY, RLIM_INFINITY };
	struct rlimit before;
	int program = try_load(ret_map, e);

	if (program != -EPERM || prlimit(0, RLIMIT_MEMLOCK, &any, &before) < 0)
		return program;
	program = try_load(ret_map, e);
	(void)setrlimit(RLIMIT_MEMLOCK, &before); /* lowering cannot fail */
	return program;
}

/* Unlike a BPF link, this attachment does not end with the process. */
static int
attach(int program, int cgroup, struct err *e)
{
	union bpf_attr a;

	cleared(&a)->target_fd = (uint32_t)cgroup;
	a.attach_bpf_fd = (uint32_t)program;
	a.attach_type = BPF_CGROUP_INET_EGRESS;
	a.attach_flags = BPF_F_ALLOW_MULTI;
	return call(BPF_PROG_ATTACH, &a, "attach a BPF program", e);
}

/* A BPF program reads the clock of the initial time namespace. */
static int64_t
clock_offset_ns(void)
{
	owned(buf_fini) struct buf text = { 0 };
	const char *at = NULL;
	struct err e;
	int64_t seconds;
	char *end;

	if (fs_read("/proc/self/timens_offsets", TEXT_MAX, &text, &e) == 0)
		at = strstr(buf_cstr(&text), "boottime");
	if (at == NULL)
		return 0;
	seconds = strtoll(at + strlen("boottime"), &end, 10);
	return seconds * NS_PER_S + strtoll(end, NULL, 10);
}

static int
write_id(const char *task_dir, int map, struct err *e)
{
	char path[PATH_MAX], text[TEXT_MAX];
	struct bpf_map_info info = { 0 };
	union bpf_attr a;
	int r;

	cleared(&a)->info.bpf_fd = (uint32_t)map;
	a.info.info = (uintptr_t)&info;
	a.info.info_len = sizeof(info);
	r = call(BPF_OBJ_GET_INFO_BY_FD, &a, "identify a BPF map", e);
	if (r == 0)
		r = fs_path(path, sizeof(path), e, "%s/" ID_FILE, task_dir);
	if (r < 0)
		return r;
	snprintf(text, sizeof(text), "%u", info.id);
	return fs_write(path, text, strlen(text), 0600, e);
}

int
fence_create(const char *task_dir, uint64_t until_ms, struct fence *ret,
	     struct err *e)
{
	owned(fence_close) struct fence f = { -1, clock_offset_ns() };
	own_fd int cgroup = cgroup_open_v2(task_dir, e);
	own_fd int program = cgroup < 0 ? cgroup : load(&f.map, e);
	int r;

	if (program < 0)
		return program;
	fence_set(&f, until_ms);
	r = attach(program, cgroup, e);
	if (r < 0)
		return r;
	/* Without the ID, only this process renews the fence. */
	(void)write_id(task_dir, f.map, e);
	*ret = (struct fence){ fs_take(&f.map), f.offset_ns };
	return 0;
}

int
fence_open(const char *task_dir, struct fence *ret, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	char path[PATH_MAX];
	union bpf_attr a;
	uint64_t id;
	int r = fs_path(path, sizeof(path), e, "%s/" ID_FILE, task_dir);

	if (r == 0)
		r = fs_read(path, TEXT_MAX, &text, e);
	if (r < 0)
		return r;
	if (!str_to_u64(buf_cstr(&text), &id) || id > UINT32_MAX)
		return err_set(e, -EINVAL, "%s is damaged", path);
	cleared(&a)->map_id = (uint32_t)id;
	r = call(BPF_MAP_GET_FD_BY_ID, &a, "open a BPF map", e);
	if (r < 0)
		return r;
	*ret = (struct fence){ r, clock_offset_ns() };
	return 0;
}

static uint64_t
kernel_time_ns(const struct fence *f, uint64_t at_ms)
{
	int64_t ns;

	if (at_ms > INT64_MAX / 2 / NS_PER_MS)
		return UINT64_MAX;
	ns = (int64_t)at_ms * NS_PER_MS - f->offset_ns;
	return ns > 0 ? (uint64_t)ns : 0;
}

void
fence_set(const struct fence *f, uint64_t until_ms)
{
	const uint64_t until_ns = kernel_time_ns(f, until_ms);
	const uint32_t key = 0;
	union bpf_attr a;
	struct err e;

	if (f->map < 0)
		return;
	cleared(&a)->map_fd = (uint32_t)f->map;
	a.key = (uintptr_t)&key;
	a.value = (uintptr_t)&until_ns;
	/* The element of an array always exists. */
	(void)call(BPF_MAP_UPDATE_ELEM, &a, "renew the fence", &e);
}

void
fence_close(struct fence *f)
{
	fs_closep(&f->map);
}

int
fence_probe(struct err *e)
{
	own_fd int map = -1;
	own_fd int program = load(&map, e);

	if (program < 0)
		return program;
	if (!cgroup_is_v2() && !fs_exists(CGROUP_HYBRID "/cgroup.controllers"))
		return err_set(e, -ENOTSUP, "cgroup v2 is not mounted");
	return 0;
}
