/*
 * ui.h - the web console: its files, which requests it may send, and from
 * where. Pure; net/cli/ui/cmd_ui.c has the sockets.
 *
 * The owner's console is under a secret path, /TOKEN/. The token is in each of
 * its requests, and no other page can know it. The public console has no token,
 * and may only read what core/api/overview.c shows.
 */
#ifndef NET_UI_UI_H
#define NET_UI_UI_H

#include "core/base/arena.h"
#include "core/base/json.h"
#include "core/model/team/user.h"
#include "core/protocol/op.h"
#include "net/http/parse.h"

/* A file of the page, in gzip. */
struct ui_file {
	const char *name, *type;
	const unsigned char *start, *end;
};
extern const struct ui_file ui_files[];
extern const size_t ui_file_count;

enum ui_wants {
	UI_FILE = 1, /* a part of the page */
	UI_API,	     /* an answer of the daemon */
	UI_SHELL,    /* a shell in a container, as a WebSocket */
	UI_COMMAND,  /* the output of a command line */
	UI_SESSION,  /* the user, and what the page may offer */
};

struct ui_asked {
	enum ui_wants wants;
	const struct ui_file *file;
	bool takes_gzip;
	const char *path;	  /* UI_API: for the daemon, with its query */
	const char *container;	  /* UI_SHELL */
	const char *const *words; /* UI_COMMAND */
	enum op op;		  /* that the user's role must allow; 0: none */
};

/* Decides about a request. token is NULL for everybody's page. Returns 200, or
 * the status of a refusal and its reason in *ret_why. */
int ui_route(const char *token, const struct http_head *h, struct arena *a,
	     struct ui_asked *ret, const char **ret_why);

/* Splits "service+scale+web=3" into words that end with NULL, in a. Returns
 * NULL if the page may not run that line. */
const char *const *ui_command_words(const char *line, struct arena *a,
				    enum op *ret_op);

/* Asks the table of the daemon, which also checks stacks and fields. */
bool ui_allows(enum user_role role, enum op op);

/* These write what the role allows, as elements of an array: the patterns of
 * command lines, and the page's names for its other requests. */
void ui_put_commands(struct json *w, enum user_role role);
void ui_put_requests(struct json *w, enum user_role role);

#endif
