/* links.c - opens the two ends of a copy; see docker_impl.h. Docker's end is
 * this program, in a container of an image that has nothing else. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/protocol/volume.h"
#include "exec/archive/tar_writer.h"
#include "exec/migration/end.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/tree.h"

#define PIECE_BYTES 65536
/* To read any file with its attributes, and to confine itself by mounts. */
#define RIGHTS                                                                 \
	"--cap-add=SYS_ADMIN", "--cap-add=DAC_READ_SEARCH",                    \
		"--cap-add=SYS_PTRACE", "--security-opt=seccomp=unconfined",   \
		"--security-opt=apparmor=unconfined",                          \
		"--security-opt=label=disable", "--userns=host"

/* ---- the helper's image -------------------------------------------------- */

const char *
helper_image(const struct migration *m)
{
	return arena_printf(m->a, "localhost/swarm-migration:%.100s", m->stack);
}

static int
write_archive(int fd, struct arena *a, struct err *e)
{
	char self[PATH_MAX], *piece = arena_alloc(a, PIECE_BYTES);
	struct tar_writer *tar = NULL;
	ssize_t len = 1;
	int r;

	if (realpath(spawn_static_self(SPAWN_SELF), self) == NULL)
		return err_set(e, -errno, "cannot find this program: %s",
			       strerror(errno));
	r = tar_writer_open(
		&(struct tar_writer_source){ AT_FDCWD, self, .top = "swarm" },
		&tar, e);
	while (r == 0 && len > 0) {
		len = tar_writer_read(tar, piece, PIECE_BYTES, e);
		r = len < 0 ? (int)len : fs_write_all(fd, piece, (size_t)len);
	}
	tar_writer_close(tar);
	if (r == 0 && lseek(fd, 0, SEEK_SET) == 0)
		return 0;
	return err_set(e, -EIO, "cannot read this program, %s", self);
}

int
helper_load(struct migration *m, struct docker *d, struct err *e)
{
	own_fd int fd = -1;
	struct utsname own;

	if (d->has_helper)
		return 0;
	(void)uname(&own); /* cannot fail */
	if (!str_eq(arch_name(own.machine), d->arch))
		return err_set(e, -ENOEXEC,
			       "Docker on %s runs on %s, which this binary is "
			       "not built for: run the command on that host",
			       d->name, d->arch);
	fd = memfd_create("helper", MFD_CLOEXEC);
	d->has_helper = true;
	return write_archive(fd, m->a, e)
		       ?: docker_run(d, WORDS("import", "-", helper_image(m)),
				     (int[]){ fd, -1 }, e);
}

/* After a failure, the next command removes the helper. */
void
helper_remove(struct migration *m)
{
	const char *filter = arena_printf(
		m->a, "--filter=label=" HELPER_LABEL "=%s", m->stack);
	struct err ignored;
	struct strings ids;

	for (uint32_t i = 0; i < m->dockers.count; i++) {
		const struct docker *d = &m->dockers.v[i];

		(void)docker_list(d, WORDS("ps", "--all", "--quiet", filter),
				  m->a, &ids, &ignored);
		/* A helper deletes its incomplete copy before it ends. */
		for (int step = 0; step < 2 && ids.count > 0; step++)
			(void)docker_do(
				d,
				docker_words(step == 0
						     ? WORDS("stop", "-t", "60")
						     : WORDS("rm"),
					     &ids, m->a),
				&ignored);
		(void)docker_do(d, WORDS("rmi", "--force", helper_image(m)),
				&ignored);
	}
}

/* ---- ends ---------------------------------------------------------------- */

/* Each field of --mount is a CSV field. */
static const char *
mount_flag(const char *source, const char *rest, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };

	for (const char *at = source; *at != '\0'; at++)
		buf_printf(&text, *at == '"' ? "\"%c" : "%c", *at);
	return arena_printf(a, "--mount=type=%s,\"src=%s\",dst=/data%s",
			    *source == '/' ? "bind" : "volume", buf_cstr(&text),
			    rest);
}

/* Creates the volume if it is missing. */
static int
find_path(struct migration *m, const struct docker *d, const char **name,
	  struct err *e)
{
	json_auto_t *all = NULL;
	const int r =
		docker_do(d, WORDS("volume", "create", *name), e)
			?: docker_json(d, WORDS("volume", "inspect", *name),
				       &all, e);

	*name = arena_strdup(m->a,
			     tree_str(json_array_get(all, 0), "Mountpoint"));
	return r;
}

int
link_docker(struct migration *m, struct docker *d, const char *name,
	    enum link_use use, struct link *ret, struct err *e)
{
	const char *access = "--pid=host", *path = "/data";
	int r = helper_load(m, d, e);

	if (r == 0 && use == LINK_WRITES && name[0] != '/')
		r = find_path(m, d, &name, e);
	if (r < 0)
		return r;
	if (use == LINK_WRITES) { /* the copy is created next to it */
		access =
			mount_flag(dirname(arena_strdup(m->a, name)), "", m->a);
		path = arena_printf(m->a, "/data%s",
				    str_or(strrchr(name, '/'), ""));
	} else if (name != NULL) {
		access = mount_flag(name, ",readonly", m->a);
	}
	ret->whose = arena_printf(m->a, "Docker on %s", d->name);
	return docker_start(
		d,
		WORDS("run", "--rm", "--interactive", RIGHTS, "--network=none",
		      "--log-driver=none",
		      arena_printf(m->a, "--label=" HELPER_LABEL "=%s",
				   m->stack),
		      access, helper_image(m), "/swarm", MIGRATION_COMMAND,
		      path),
		ret, e);
}

int
link_node(struct migration *m, const struct pair *x, enum link_use use,
	  struct link *ret, struct err *e)
{
	struct cli *cli = m->cli;
	const bool is_volume = !str_empty(x->ours) && x->ours[0] != '/';
	const char *path = arena_printf(m->a, "/volumes/%s/migration",
					is_volume ? cli_escape(cli, x->ours)
						  : VOLUME_NONE);
	const struct http_exchange request = {
		.method = "POST",
		.path = cli_path(cli, path,
				 &(struct params){
					 .node = x->node_id,
					 .path = is_volume ? NULL : x->ours,
					 .fill = use == LINK_WRITES,
				 }),
		.upgrade = true,
	};
	owned(buf_fini) struct buf first = { 0 };
	const int r = cli_exchange(cli, &request, &first, e);

	ret->whose =
		arena_printf(m->a, "node %s", survey_node_name(m, x->node_id));
	if (r < 0)
		return err_wrap(e, r, "%s", ret->whose);
	ret->fd = http_client_take(cli->http);
	(void)fcntl(ret->fd, F_SETFL, 0); /* or reading it fails */
	return 0;
}

int
link_failed(struct migration *m, struct link *l, struct err *e)
{
	const char *said = NULL;

	if (l->pid > 0) {
		(void)kill(l->pid, SIGKILL);
		(void)spawn_wait(l->pid);
		l->pid = 0;
		said = docker_said(l->said, m->a);
	}
	return str_empty(said) ? err_wrap(e, -EPIPE, "%s", l->whose)
			       : err_set(e, -EPIPE, "%s: %s", l->whose, said);
}

int
link_ask(struct migration *m, struct link *l, struct migration_message *order,
	 struct err *e)
{
	if (migration_write(l->fd, order, e) < 0 ||
	    migration_read(l->fd, m->a, order, e) < 0)
		return link_failed(m, l, e);
	if (order->kind == MIGRATION_DONE && str_empty(order->text))
		return 0;
	return err_set(e, -EREMOTE, "%s: %s", l->whose,
		       str_or(order->text, "its response is invalid"));
}

/* The container exits when its input is closed, and Docker removes it. */
void
link_close(struct link *l)
{
	if (l->fd > 0) {
		(void)shutdown(l->fd, SHUT_RDWR); /* also for its copies */
		(void)close(l->fd);
	}
	if (l->said > 0)
		(void)close(l->said);
	if (l->pid > 0 && kill(l->pid, SIGKILL) == 0)
		(void)spawn_wait(l->pid);
	*l = (struct link){ 0 };
}
