/* volume_watcher.c - "swarm volume-watcher" is the watcher of one copy of a
 * volume (exec/copier/mirror/watch.h). It outlives the round that starts it,
 * but not the daemon. */
#include <unistd.h>

#include "exec/copier/mirror/watch.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "net/daemon/child/child.h"
#include "net/daemon/child/volume_link.h"

enum { DATA_FD = 0, OWNER_FD = 1, LISTENER_FD = 3 };

int
volume_watch(int dir, int data, bool is_wanted)
{
	static const char *const argv[] = { "swarm", "volume-watcher", NULL };
	const int fd = watch_connect(dir, data);
	own_fd int owner = -1, listener = -1;
	struct err ignored; /* the round then looks at all names */

	if (fd > 0 || !is_wanted)
		return fd;
	owner = spawn_pidfd(getppid());
	listener = watch_listen(dir) ?: -1;
	if (owner < 0 || listener < 0 ||
	    spawn(argv,
		  &(struct spawn){
			  .fds = { [DATA_FD] = data, [OWNER_FD] = owner, -1 },
			  .fourth_fd = listener,
			  .program = SPAWN_SELF,
			  .detached = true,
			  .dir = "/" },
		  &ignored) < 0)
		return 0;
	fs_closep(&listener);
	return watch_connect(dir, data);
}

int
child_volume_watcher(int argc, char **argv)
{
	(void)argc, (void)argv;
	watcher_run(LISTENER_FD, DATA_FD, OWNER_FD);
	return 0;
}
