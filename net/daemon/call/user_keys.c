/* user_keys.c - writes the users' keys for sshd, creates their account, and
 * checks that sshd lets them in, and no one else; see
 * core/protocol/user_keys.h. */
#include "core/protocol/user_keys.h"

#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/team/sshd.h"
#include "core/model/team/user.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "net/cli/daemon_flags.h"
#include "net/daemon/call/calls.h"

#define SAID_MAX 65536
#define SBIN "PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin; "
/* sshd without PAM takes "!" for a locked account, and "*" for no password. */
#define USERADD "useradd --system --home-dir %s --shell /bin/sh --password '*' "
#define ADDUSER                                                                \
	"{ adduser -S -D -H -h %s -s /bin/sh " USER_ACCOUNT                    \
	" && echo '" USER_ACCOUNT ":*' | chpasswd -e; }"

/* Returns the script's output, or NULL if it fails. */
static const char *
run_script(const char *script, struct arena *a)
{
	const char *const argv[] = { "/bin/sh", "-c",
				     arena_printf(a, SBIN "%s", script), NULL };
	own_fd int fd = memfd_create("said", MFD_CLOEXEC);
	owned(buf_fini) struct buf said = { 0 };
	struct err ignored;
	const pid_t pid =
		spawn(argv, &(struct spawn){ .fds = { -1, fd, -1 } }, &ignored);

	if (pid < 0 || spawn_wait(pid) != 0 || lseek(fd, 0, SEEK_SET) < 0 ||
	    fs_read_fd(fd, SAID_MAX, &said, &ignored) < 0)
		return NULL;
	return arena_strdup(a, buf_cstr(&said));
}

/* ---- the keys ------------------------------------------------------------ */

/* The account's shell reads the command, and sshd the line. */
static bool
is_plain_path(const char *path)
{
	for (; *path != '\0'; path++)
		if (!str_is_alnum(*path) && strchr("/._+-", *path) == NULL)
			return false;
	return true;
}

static bool
is_for_all(const char *path, struct arena *a)
{
	char *part = arena_strdup(a, path);
	struct stat st;

	for (; *part != '\0'; *strrchr(part, '/') = '\0')
		if (stat(part, &st) < 0 || (st.st_mode & S_IXOTH) == 0)
			return false;
	return *path == '/' && is_plain_path(path);
}

static const char *
find_program(const struct call_run *x)
{
	const char *const paths[] = { x->program, "/usr/local/bin/swarm",
				      "/usr/bin/swarm" };

	for (size_t i = 0; i < ARRAY_LEN(paths); i++)
		if (is_for_all(paths[i], x->a))
			return paths[i];
	return NULL;
}

/* Under SELinux, sshd reads keys only from files of this type. */
static void
label_for_sshd(const char *path)
{
	static const char label[] = "system_u:object_r:ssh_home_t:s0";

	if (fs_exists("/sys/fs/selinux/enforce"))
		(void)setxattr(path, "security.selinux", label, sizeof(label),
			       0);
}

static int
write_keys(const struct call_run *x, const char *home, const char *program,
	   struct err *e)
{
	const struct kvs *keys =
		&((const struct user_keys_order *)x->request)->keys;
	const char *dir = arena_printf(x->a, "%s/.ssh", home);
	const char *path = arena_printf(x->a, "%s/authorized_keys", dir);
	owned(buf_fini) struct buf text = { 0 };
	int r;

	buf_puts(&text, "# Written by swarm: see \"swarm user ls\".\n");
	for (uint32_t i = 0; program != NULL && i < keys->count; i++)
		buf_printf(&text,
			   "restrict,pty,command=\"exec %s -H "
			   "unix://%s/" USERS_SOCKET_DIR "/" USERS_SOCKET_NAME
			   " system login %s\" %s\n",
			   program, x->run, keys->v[i].value, keys->v[i].key);
	(void)umask(022);
	r = fs_mkdirs(dir, 0755, e)
		    ?: fs_write(path, text.p, text.len, 0644, e);
	(void)chmod(home, 0755); /* the daemon may have another umask */
	label_for_sshd(dir);
	label_for_sshd(path);
	return r;
}

/* ---- the account --------------------------------------------------------- */

/* A static program has no name service. */
static const struct passwd *
find_account(void)
{
	FILE *f = fopen("/etc/passwd", "re");
	const struct passwd *p;

	while ((p = f != NULL ? fgetpwent(f) : NULL) != NULL &&
	       !str_eq(p->pw_name, USER_ACCOUNT))
		;
	if (f != NULL)
		(void)fclose(f);
	return p;
}

/* A daemon with another --run may be one of several on this host. */
static struct user_keys_result
prepare_account(const struct call_run *x, const char *home)
{
	const char *useradd = arena_printf(x->a, USERADD USER_ACCOUNT, home);
	const struct passwd *p = find_account();

	if (p == NULL && str_eq(x->run, DAEMON_RUN))
		(void)run_script(
			arena_printf(x->a, "%s || " ADDUSER, useradd, home),
			x->a);
	p = p != NULL ? p : find_account();
	if (p == NULL)
		return (struct user_keys_result){
			"no user can log in: the host has no "
			"account " USER_ACCOUNT,
			useradd
		};
	if (p->pw_uid == 0 || !str_eq(p->pw_dir, home) ||
	    !str_ends(p->pw_shell, "sh"))
		return (struct user_keys_result){
			"no user can log in: the account " USER_ACCOUNT
			" is root, or has another home or no shell",
			arena_printf(x->a, "userdel " USER_ACCOUNT " && %s",
				     useradd)
		};
	if (chown(arena_printf(x->a, "%s/" USERS_SOCKET_DIR, x->run), p->pw_uid,
		  (gid_t)-1) < 0)
		return (struct user_keys_result){
			arena_printf(
				x->a,
				"no user can log in: the daemon cannot make "
				"their socket in %s: %s",
				home, strerror(errno)),
			"see the daemon's log"
		};
	return (struct user_keys_result){ 0 };
}

/* sshd may have another port than its file says, or be started by systemd. */
#define SSHD_RUNS                                                              \
	"grep -qs ':%04X [0:]* 0A' /proc/net/tcp /proc/net/tcp6 && exit; "     \
	"for c in $(grep -lsx -e sshd -e dropbear /proc/[0-9]*/comm); do "     \
	"[ ${c%%comm}ns/net -ef /proc/self/ns/net ] && exit; done; "           \
	"systemctl -q is-active ssh.socket sshd.socket"
/* sshd reveals whether it would accept a key before it asks for a signature. */
#define SSH_OFFERS                                                             \
	"timeout 10 ssh -v -F none -o BatchMode=yes -o IdentitiesOnly=yes "    \
	"-o IdentityAgent=none -o StrictHostKeyChecking=no "                   \
	"-o UserKnownHostsFile=/dev/null -o "                                  \
	"PreferredAuthentications=publickey "                                  \
	"-i %s -p %u -l " USER_ACCOUNT " %s true 2>&1; true"

static void
try_sshd(const struct call_run *x, struct sshd_facts *f)
{
	const struct user_keys_order *o = x->request;
	const char *path = arena_printf(x->a, "%s/tried.pub", f->home);
	const char *address = str_or(sshd_address(f, x->a), ""), *host;
	struct err ignored;
	uint64_t port;

	if (strchr(address, ':') == NULL ||
	    !str_to_u64(strrchr(address, ':') + 1, &port))
		return;
	f->is_absent = run_script(arena_printf(x->a, SSHD_RUNS, (unsigned)port),
				  x->a) == NULL;
	host = *address == '['
		       ? arena_strndup(x->a, address + 1,
				       strcspn(address + 1, "]"))
		       : arena_strndup(x->a, address, strcspn(address, ":"));
	if (f->is_absent || str_empty(o->tried) ||
	    fs_write(path, o->tried, strlen(o->tried), 0600, &ignored) < 0)
		return;
	f->trial = run_script(
		arena_printf(x->a, SSH_OFFERS, path, (unsigned)port, host),
		x->a);
	(void)unlink(path); /* it is public */
}

/* A check that cannot be run says nothing: "sshd -T" needs the host's keys. */
static struct user_keys_result
check_sshd(const struct call_run *x, const char *home)
{
	const struct user_keys_order *o = x->request;
	struct sshd_facts facts = {
		run_script("sshd -T -C user=" USER_ACCOUNT
			   ",host=localhost,addr=127.0.0.1",
			   x->a),
		run_script("id -Gn " USER_ACCOUNT, x->a),
		run_script("sed -n 's/^" USER_ACCOUNT ":\\(.\\?\\).*/x\\1/p' "
			   "/etc/shadow",
			   x->a),
		home,
		.has_expired =
			run_script(
				"d=$(grep '^" USER_ACCOUNT
				":' /etc/shadow | cut -d: -f8); [ \"$d\" -ge 0 "
				"] && [ $d -le $(($(date +%s) / 86400)) ]",
				x->a) != NULL,
	};
	struct user_keys_result ret = { 0 };

	for (uint32_t i = 0; i < o->keys.count; i++)
		*array_push(&facts.keys, x->a) = o->keys.v[i].key;
	if (facts.settings != NULL)
		try_sshd(x, &facts);
	if (facts.settings != NULL)
		ret.cause = sshd_trouble(&facts, x->a, &ret.remedy);
	else if (run_script("command -v sshd || command -v dropbear", x->a) ==
		 NULL)
		ret = (struct user_keys_result){
			"no user can log in: the host has no sshd",
			"install OpenSSH's server, and start it"
		};
	return ret;
}

int
user_keys_run(const struct call_run *x, struct err *e)
{
	const struct user_keys_order *o = x->request;
	const char *home = arena_printf(x->a, "%s/" USERS_HOME, x->run);
	const char *program = is_plain_path(x->run) ? find_program(x) : NULL;
	struct user_keys_result *ret = x->result;
	const int r = write_keys(x, home, program, e);

	if (r < 0 || o->keys.count == 0)
		return r;
	if (program == NULL || !is_for_all(home, x->a))
		*ret = (struct user_keys_result){
			"no user can log in: only root can access the swarm "
			"binary or its --run directory, or their paths have "
			"special characters",
			"install it as /usr/local/bin/swarm, with the usual "
			"--run"
		};
	else
		*ret = prepare_account(x, home);
	if (ret->cause == NULL)
		*ret = check_sshd(x, home);
	return 0;
}
