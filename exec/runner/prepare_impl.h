/* prepare_impl.h - what the files of prepare_main() share. */
#ifndef EXEC_RUNNER_PREPARE_IMPL_H
#define EXEC_RUNNER_PREPARE_IMPL_H

#include "exec/mount/secret_files.h"
#include "exec/oci/bundle.h"
#include "exec/oci/passwd.h"
#include "exec/runner/prepare.h"

struct work {
	const struct prepare *p;
	struct arena arena;
	struct order order;
	const char *container; /* ROOT/containers/ID */
	const char *netns;     /* NULL: the host's namespace */
	bool host_network;
	struct selinux_labels selinux;
	int root_fd;
	const char **sources; /* host paths of the service's mounts */
	struct plan_volume *volumes;
	uint32_t volume_count;
	struct secret_files files;
	struct bundle bundle;
	struct prepared *out;
	int fds[PREPARE_FDS_MAX]; /* passed to the shim */
	int api_fd;		  /* see api_socket.h; -1: none */
	int log_fd;		  /* see exec/log/sender.h; -1: none */
	/* the container's stdin, stdout and stderr */
	int child[3];
};

/* prepare_bundle.c: fills w->bundle, and writes it for the runtime. */
int prepare_bundle(struct work *w, const char *hostname, struct err *e);
int prepare_write_bundle(struct work *w, struct err *e);
/* Gives each tmpfs inside another mount its mode, in the created container. */
void prepare_nested_tmpfs(struct work *w);

/* prepare_files.c: comes before the use of a volume. */
int prepare_path_volume(struct work *w, const struct mount *m, struct err *e);
/* prepare_files.c: the first comes before the check of the bind mounts. The
 * second fills w->files. */
int prepare_seeds(struct work *w, struct err *e);
int prepare_contents(struct work *w, struct err *e);
/* prepare_files.c, for refresh.c. These need only p, order and root_fd. */
int prepare_find_owner(struct work *w, struct user_ids *ret, struct err *e);
int prepare_merge_seed(struct work *w, const struct content_ref *ref,
		       struct err *e);

/* prepare_system.c: at is the index of a mount. */
bool prepare_is_system_mount(const struct work *w, uint32_t at);
int prepare_system_mount(struct work *w, uint32_t at, struct err *e);

/* prepare_cover.c: may add mounts to the spec, and change sources. */
int prepare_covers(struct work *w, struct err *e);

#endif
