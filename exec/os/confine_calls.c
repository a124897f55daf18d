/*
 * confine_calls.c - the seccomp filter of confined processes. The capabilities
 * needed for unpacking would also allow creating a device node or mounting the
 * host's disk. If an attacker takes over the loader through a bug in a
 * decompressor, the filter prevents that, as well as starting programs and
 * using sockets.
 */
#include <errno.h>
#include <linux/audit.h>
#include <linux/btrfs.h>
#include <linux/fiemap.h>
#include <linux/filter.h>
#include <linux/fs.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stddef.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/base.h"
#include "exec/os/confine.h"

#if defined(__x86_64__)
#define NATIVE AUDIT_ARCH_X86_64
#define NUMBER_END 0x40000000U /* numbers above belong to the x32 ABI */
#elif defined(__aarch64__)
#define NATIVE AUDIT_ARCH_AARCH64
#define NUMBER_END UINT32_MAX
#elif defined(__riscv)
#define NATIVE AUDIT_ARCH_RISCV64
#define NUMBER_END UINT32_MAX
#endif

#define REFUSED (SECCOMP_RET_ERRNO | EPERM)
#define ABSENT (SECCOMP_RET_ERRNO | ENOSYS)
#define DEV_ARG 3 /* index of the argument in mknodat(2) */
/* The flags that pthread_create() passes to clone(2). */
#define THREAD_FLAGS                                                           \
	(CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD |    \
	 CLONE_SYSVSEM | CLONE_SETTLS | CLONE_PARENT_SETTID |                  \
	 CLONE_CHILD_CLEARTID)
#define OPS_MAX 224
#define OPEN_TREE_ATTR 467 /* Linux 6.15, on all architectures */

enum allowed { NOTHING_MORE, NETWORK, DEVICES };

static const uint16_t refused[] = {
#ifdef SYS_fork
	SYS_fork,
	SYS_vfork,
	SYS_mknod, /* the C library uses mknodat */
#endif
	SYS_acct,
	SYS_add_key,
	SYS_bpf,
	SYS_chroot,
	SYS_delete_module,
	SYS_execve,
	SYS_execveat,
	SYS_fanotify_init,
	SYS_finit_module,
	SYS_fsconfig,
	SYS_fsmount,
	SYS_fsopen,
	SYS_fspick,
	SYS_init_module,
	SYS_io_uring_setup,
	SYS_kexec_load,
	SYS_keyctl,
	SYS_kill,
	SYS_mount,
	SYS_mount_setattr,
	SYS_move_mount,
	SYS_name_to_handle_at,
	SYS_open_by_handle_at,
	SYS_open_tree,
	OPEN_TREE_ATTR,
	SYS_perf_event_open,
	SYS_pidfd_getfd,
	SYS_pidfd_open,
	SYS_pidfd_send_signal,
	SYS_pivot_root,
	SYS_process_vm_readv,
	SYS_process_vm_writev,
	SYS_ptrace,
	SYS_quotactl,
	SYS_reboot,
	SYS_request_key,
	SYS_setdomainname,
	SYS_sethostname,
	SYS_setns,
	SYS_socketpair,
	SYS_swapoff,
	SYS_swapon,
	SYS_syslog,
	SYS_tkill,
	SYS_umount2,
	SYS_unshare,
	SYS_userfaultfd,
};

/* Each acts on a file that the process has open, or in such a directory. */
static const uint32_t copiers_ioctls[] = {
	FICLONERANGE,
	FS_IOC_FIEMAP,
	BTRFS_IOC_GET_SUBVOL_INFO,
	BTRFS_IOC_SEND,
	BTRFS_IOC_SNAP_CREATE_V2,
	BTRFS_IOC_SNAP_DESTROY,
	BTRFS_IOC_SUBVOL_SETFLAGS,
};

_Static_assert(2 * ARRAY_LEN(refused) + ARRAY_LEN(copiers_ioctls) + 32 <=
		       OPS_MAX,
	       "room for all");

struct program {
	struct sock_filter ops[OPS_MAX];
	unsigned short count;
};

static void
put(struct program *p, struct sock_filter op)
{
	p->ops[p->count++] = op;
}

static void
load(struct program *p, size_t offset)
{
	put(p, (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
					    (uint32_t)offset));
}

/* Skips yes or no instructions, depending on whether the loaded value equals
 * k. */
static void
if_equal(struct program *p, uint32_t k, uint8_t yes, uint8_t no)
{
	put(p, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, k, yes,
					    no));
}

static void
give(struct program *p, uint32_t verdict)
{
	put(p, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, verdict));
}

static void
refuse(struct program *p, uint32_t call)
{
	if_equal(p, call, 0, 1);
	give(p, REFUSED);
}

/* Allows only sockets of the internet: a unix socket may lead to a daemon that
 * trusts root. */
static void
refuse_other_sockets(struct program *p)
{
	if_equal(p, SYS_socket, 0, 5);
	load(p, offsetof(struct seccomp_data, args));
	if_equal(p, AF_INET, 2, 0);
	if_equal(p, AF_INET6, 1, 0);
	give(p, REFUSED);
	give(p, SECCOMP_RET_ALLOW);
}

/*
 * Allows threads, which are as confined as this one, but no processes. The
 * flags of clone3(2) cannot be inspected; without that call, the C library uses
 * clone().
 */
static void
refuse_processes(struct program *p)
{
	if_equal(p, SYS_clone3, 0, 1);
	give(p, ABSENT);
	if_equal(p, SYS_clone, 0, 4);
	load(p, offsetof(struct seccomp_data, args));
	if_equal(p, THREAD_FLAGS, 1, 0);
	give(p, REFUSED);
	give(p, SECCOMP_RET_ALLOW);
}

/* FIFOs and whiteouts have device number 0; its lower half is all the kernel
 * uses. */
static void
refuse_devices(struct program *p)
{
	if_equal(p, SYS_mknodat, 0, 3);
	load(p,
	     offsetof(struct seccomp_data, args) + DEV_ARG * sizeof(uint64_t));
	if_equal(p, 0, 1, 0);
	give(p, REFUSED);
}

static void
refuse_ioctls(struct program *p)
{
	const uint8_t count = ARRAY_LEN(copiers_ioctls);

	if_equal(p, SYS_ioctl, 0, count + 2);
	load(p, offsetof(struct seccomp_data, args) + sizeof(uint64_t));
	for (uint8_t i = 0; i < count; i++)
		if_equal(p, copiers_ioctls[i], count - i, 0);
	give(p, REFUSED);
}

static void
begin_program(struct program *p)
{
	load(p, offsetof(struct seccomp_data, arch));
	if_equal(p, NATIVE, 1, 0);
	give(p, SECCOMP_RET_KILL_PROCESS);
	load(p, offsetof(struct seccomp_data, nr));
	put(p, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K,
					    NUMBER_END, 0, 1));
	give(p, SECCOMP_RET_KILL_PROCESS);
}

static void
write_program(struct program *p, enum allowed allowed)
{
	/* This keeps the kernel from working out the verdict of every call
	 * beforehand, which takes longer than many helpers' work. */
	load(p, offsetof(struct seccomp_data, instruction_pointer));
	begin_program(p);
	for (size_t i = 0; i < ARRAY_LEN(refused); i++)
		refuse(p, refused[i]);
	refuse_processes(p);
	if (allowed == NETWORK) {
		refuse_other_sockets(p);
	} else {
		refuse(p, SYS_connect);
		refuse(p, SYS_socket);
	}
	if (allowed == DEVICES)
		refuse_ioctls(p);
	else
		refuse_devices(p);
	give(p, SECCOMP_RET_ALLOW);
}

static int
install(struct program *p, struct err *e)
{
	const struct sock_fprog prog = { .len = p->count, .filter = p->ops };

	if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &prog, 0, 0) == 0)
		return 0;
	/* The kernel does not support seccomp filters: rely on the other
	 * restrictions. */
	if (errno == EINVAL || errno == ENOSYS)
		return 0;
	return err_set(e, -errno,
		       "cannot filter the calls of a helper process: %s",
		       strerror(errno));
}

static int
filter_calls(enum allowed allowed, struct err *e)
{
	struct program p = { .count = 0 };

	write_program(&p, allowed);
	return install(&p, e);
}

int
confine_calls(struct err *e)
{
	return filter_calls(NOTHING_MORE, e);
}

int
confine_calls_but_network(struct err *e)
{
	return filter_calls(NETWORK, e);
}

int
confine_calls_but_devices(struct err *e)
{
	return filter_calls(DEVICES, e);
}

int
confine_to_written_space(struct err *e)
{
	struct program p = { .count = 0 };

	load(&p, offsetof(struct seccomp_data, arch));
	if_equal(&p, NATIVE, 0, 3);
	load(&p, offsetof(struct seccomp_data, nr));
	if_equal(&p, SYS_fallocate, 0, 1);
	give(&p, SECCOMP_RET_ERRNO | EOPNOTSUPP);
	give(&p, SECCOMP_RET_ALLOW);
	/* If this fails, so does the filter. */
	(void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	return install(&p, e);
}

/* ---- a list of allowed system calls -------------------------------------- */

/* clang-format off */
static const uint16_t on_descriptors[] = {
#ifdef SYS_poll
	SYS_poll, SYS_select, SYS_dup2, SYS_pipe, SYS_time, SYS_alarm,
	SYS_pause,
#endif
	SYS_read, SYS_readv, SYS_pread64, SYS_write, SYS_writev, SYS_pwrite64,
	SYS_lseek, SYS_close, SYS_dup, SYS_dup3, SYS_fcntl, SYS_fstat,
	SYS_ftruncate, SYS_pipe2, SYS_eventfd2, SYS_memfd_create, SYS_signalfd4,
	SYS_ppoll, SYS_pselect6, SYS_recvfrom, SYS_recvmsg, SYS_sendto,
	SYS_sendmsg, SYS_shutdown, SYS_getsockopt, SYS_setsockopt,
	SYS_brk, SYS_mmap, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_madvise,
	SYS_futex, SYS_set_robust_list, SYS_rseq, SYS_sched_yield,
	SYS_sched_getaffinity, SYS_rt_sigaction, SYS_rt_sigprocmask,
	SYS_rt_sigreturn, SYS_rt_sigpending, SYS_rt_sigtimedwait,
	SYS_sigaltstack, SYS_restart_syscall, SYS_clock_gettime,
	SYS_clock_nanosleep, SYS_nanosleep,
	SYS_gettimeofday, SYS_getrandom, SYS_getpid, SYS_gettid, SYS_getuid,
	SYS_geteuid, SYS_getgid, SYS_getegid, SYS_exit, SYS_exit_group,
};
/* These fail as if the file did not exist, which all callers expect. */
static const uint16_t on_paths[] = {
#ifdef SYS_open
	SYS_open, SYS_stat, SYS_lstat, SYS_access, SYS_readlink,
#endif
	SYS_openat, SYS_newfstatat, SYS_statx, SYS_faccessat, SYS_readlinkat,
};
/* clang-format on */
static const uint32_t terminal_ioctls[] = { TCGETS,  TCSETS,	 TCSETSW,
					    TCSETSF, TIOCGWINSZ, FIONREAD };

_Static_assert(2 * (ARRAY_LEN(on_descriptors) + ARRAY_LEN(on_paths)) +
			       ARRAY_LEN(terminal_ioctls) + 40 <=
		       OPS_MAX,
	       "room for all");

/* Gives the call's verdict, by whether an argument has one of these values. */
static void
allow_with(struct program *p, uint32_t call, unsigned arg,
	   const uint32_t *values, uint8_t count)
{
	if_equal(p, call, 0, count + 3);
	load(p, offsetof(struct seccomp_data, args) + arg * sizeof(uint64_t));
	for (uint8_t i = 0; i < count; i++)
		if_equal(p, values[i], count - i, 0);
	give(p, REFUSED);
	give(p, SECCOMP_RET_ALLOW);
}

int
confine_to_descriptors(struct err *e)
{
	const uint32_t self = (uint32_t)getpid();
	struct program p = { .count = 0 };
	struct sock_fprog prog = { .filter = p.ops };

	begin_program(&p);
	for (size_t i = 0; i < ARRAY_LEN(on_descriptors); i++) {
		if_equal(&p, on_descriptors[i], 0, 1);
		give(&p, SECCOMP_RET_ALLOW);
	}
	for (size_t i = 0; i < ARRAY_LEN(on_paths); i++) {
		if_equal(&p, on_paths[i], 0, 1);
		give(&p, SECCOMP_RET_ERRNO | ENOENT);
	}
	refuse_processes(&p);
	allow_with(&p, SYS_ioctl, 1, terminal_ioctls,
		   ARRAY_LEN(terminal_ioctls));
	allow_with(&p, SYS_tgkill, 0, &self, 1);
	allow_with(&p, SYS_kill, 0, &self, 1);
	give(&p, REFUSED);
	prog.len = p.count;
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
	    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &prog, 0, 0) == 0)
		return 0;
	return err_set(e, -errno, "cannot confine the command by seccomp: %s",
		       strerror(errno));
}
