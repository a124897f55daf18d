/* ui.h - "swarm ui": serves the page of net/ui. Each connection of a browser
 * has a process of its own, which sends the page's requests to the daemon as
 * other commands do. */
#ifndef NET_CLI_UI_UI_H
#define NET_CLI_UI_UI_H

#include "core/protocol/op.h"
#include "net/cli/command.h"
#include "net/http/blocking.h"

struct ui_visit {
	struct cli *cli; /* its arena is empty between requests */
	int fd;		 /* of the browser */
	int door_fd;	 /* for forking_notify() */
	const char *token;
	struct http_io io; /* of fd */
};

/* Answers the requests of a connection until it ends. */
void ui_visit(struct ui_visit *v);

/* Returns false if the browser is gone. */
bool ui_send(struct ui_visit *v, const struct buf *b);

/* Writes the JSON of the type Session in net/ui/page/types.d.ts. */
int ui_session(struct cli *cli, struct buf *out, struct err *e);

/* Fails with -EACCES if the user's role does not have the operation. */
int ui_check_role(struct cli *cli, enum op op, struct err *e);

/* Connects the browser, which asked for a WebSocket, with a shell. */
void ui_shell(struct ui_visit *v, const char *container, const char *key);

#endif
