/* volume_sender_test.c - a node gets only the volumes that the leader has
 * offered to it. */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/node/node_impl.h"
#include "exec/mount/volumes_copies.h"
#include "exec/os/child.h"
#include "exec/os/fs.h"
#include "exec/os/message.h"
#include "net/daemon/child/child.h"
#include "net/daemon/child/volume_link.h"
#include "test/t.h"

#define OFFERED "vvvvvvvvvvvvvvvvvvvvvvvvv"
#define PRIVATE "wwwwwwwwwwwwwwwwwwwwwwwww"
#define TARGET "ttttttttttttttttttttttttt"
#define MOVE "mmmmmmmmmmmmmmmmmmmmmmmmm"
#define OTHER_MOVE "nnnnnnnnnnnnnnnnnnnnnnnnn"

static struct volume_order orders[] = {
	{ VOLUME_MAKE, "offered", COPY_LIVE, .id = OFFERED, .epoch = 1 },
	{ VOLUME_MAKE, "private", COPY_LIVE, PRIVATE, 1, PRIVATE, 1, MOVE,
	  .peer = TARGET },
	{ VOLUME_OFFER, "offered", COPY_LIVE, OFFERED, 1, .move = MOVE,
	  .peer = TARGET },
};

/* Returns the sender's verdict. */
static int
ask_sender(char *dir, const struct volume_orders *offers,
	   const struct volume_ask *ask)
{
	int order[2], link[2];
	char verdict = 0;
	pid_t pid;

	EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, order), 0);
	EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, link), 0);
	pid = fork();
	if (pid == 0) {
		(void)dup2(order[1], MESSAGE_FD);
		(void)dup2(link[1], CHILD_OUT);
		close(order[0]);
		close(link[0]);
		_exit(child_volume_sender(3,
					  (char *[]){ dir, dir, dir, NULL }));
	}
	close(order[1]);
	close(link[1]);
	EQ(message_send(order[0], &volume_orders_type, offers), 0);
	EQ(write(link[0], ask, sizeof(*ask)), sizeof(*ask));
	EQ(read(link[0], &verdict, 1), 1);
	close(link[0]);
	close(order[0]);
	EQ(waitpid(pid, NULL, 0), pid);
	return verdict;
}

T(the_leader_names_the_volume_and_who_may_read_it)
{
	static const struct {
		const char *name, *node, *move, *id;
		bool is_last;
		int verdict;
	} rows[] = {
		{ "the target", TARGET, MOVE, OFFERED, false, VOLUME_GRANTED },
		{ "another node", "other", MOVE, OFFERED, false,
		  VOLUME_NOT_YET },
		{ "another volume", TARGET, MOVE, PRIVATE, false,
		  VOLUME_NOT_YET },
		{ "another move", TARGET, OTHER_MOVE, OFFERED, false,
		  VOLUME_NOT_YET },
		{ "the last round before the seal", TARGET, MOVE, OFFERED, true,
		  VOLUME_REFUSED },
	};
	static struct node n;
	struct volume_orders *all = &n.volumes.gate.orders;
	char dir[] = "/tmp/swarm-sender.XXXXXX";
	owned(arena_fini) struct arena a = { 0 };
	struct volume_report made;
	struct err e;

	t_needs_root();
	OK(mkdtemp(dir) != NULL);
	*all = (struct volume_orders){ .all = { orders, ARRAY_LEN(orders) } };
	EQ(copies_change(dir, all, &a, &made, &e), 0);
	EQ(made.facts.count, 2);
	n.volumes.gate.report = made;
	n.volumes.gate.known = true;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct volume_orders offers =
			node_volume_offers(&n, rows[i].node, &a);
		struct volume_ask ask = { .is_last = rows[i].is_last };

		T_ROW(rows[i].name);
		memcpy(ask.move, rows[i].move, ID_LEN);
		memcpy(ask.id, rows[i].id, ID_LEN);
		EQ(ask_sender(dir, &offers, &ask), rows[i].verdict);
	}
	EQ(fs_remove_tree(dir, &e), 0);
}
