/* caller.c - see caller.h. */
#include "net/http/caller.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/model/team/user.h"
#include "core/protocol/action.h"
#include "core/protocol/user_keys.h"
#include "exec/os/fs.h"

#define PASSWD_BYTES_MAX (4U << 20)

/* The login UID stays the same through sudo and su. */
static unsigned long
login_uid_of(const struct ucred *who, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err ignored;
	uint64_t uid;

	if (fs_read(arena_printf(a, "/proc/%d/loginuid", who->pid),
		    CALLER_LOGIN_MAX, &text, &ignored) < 0 ||
	    !str_to_u64(buf_cstr(&text), &uid) || uid == UINT32_MAX)
		return who->uid;
	return uid;
}

/* A static program has no name service, so other users get their number. */
static const char *
name_of(unsigned long uid, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	const char *number = arena_printf(a, ":%lu:", uid);
	struct err ignored;

	(void)fs_read("/etc/passwd", PASSWD_BYTES_MAX, &text, &ignored);
	for (const char *line = buf_cstr(&text); *line != '\0';) {
		const size_t len = strcspn(line, ":\n");
		const char *rest = line + len + (line[len] == ':');

		if (len > 0 && len <= CALLER_LOGIN_MAX &&
		    str_starts(rest + strcspn(rest, ":\n"), number))
			return arena_strndup(a, line, len);
		line = strchrnul(line, '\n');
		line += *line == '\n';
	}
	return arena_printf(a, "uid %lu", uid);
}

int
caller_read_line(const char *p, size_t len, struct caller_line *ret)
{
	const char *end = len > 0 ? memchr(p, '\n', len) : NULL;
	struct caller_line line = { 0 };
	size_t address_len;

	if (end == NULL)
		return len < USERS_LINE_MAX ? 0 : -EINVAL;
	if (end - p <= ID_LEN || p[ID_LEN] != ' ')
		return -EINVAL;
	address_len = (size_t)(end - p) - ID_LEN - 1;
	memcpy(line.id, p, ID_LEN);
	memcpy(line.address, p + ID_LEN + 1,
	       min_u64(address_len, sizeof(line.address) - 1));
	if (!id_valid(line.id))
		return -EINVAL;
	*ret = line;
	return (int)min_u64((size_t)(end - p) + 1, INT_MAX);
}

static void
identify_local(const struct caller *c, struct arena *a, struct request *r)
{
	struct ucred who = { 0 };
	socklen_t len = sizeof(who);

	(void)getsockopt(c->fd, SOL_SOCKET, SO_PEERCRED, &who, &len);
	r->caller = who.pid > 0 ? (uint64_t)who.pid : (uint64_t)getpid();
	if (r->login != NULL)
		return;
	if (*c->login == '\0')
		snprintf(c->login, CALLER_LOGIN_MAX + 1, "%s",
			 name_of(login_uid_of(&who, a), a));
	r->login = arena_strdup(a, c->login);
}

static void
identify_passed_on(struct request *r)
{
	r->role = (int)min_u64(r->params.caller_role.v, INT_MAX);
	r->login = str_or(r->params.caller_login, "remote");
	r->source = str_or(r->params.caller_source, "");
}

/* The role travels with a request to the node that has the log. */
static int
role_for(const struct http_access *access, enum op op)
{
	const bool is_log = op == OP_CONTAINER_LOGS || op == OP_TASK_LOGS ||
			    op == OP_SERVICE_LOGS;

	return access->reads_logs && is_log ? USER_VIEWER : access->role;
}

/* Docker's client has several connections, so a user is one caller. */
void
caller_identify(const struct caller *c, struct arena *a, struct request *r)
{
	static const struct {
		const char *login, *source;
	} origins[] = { [HTTP_FROM_SOCKET] = { NULL, "socket" },
			[HTTP_FROM_CONTAINER] = { "container", "container" },
			[HTTP_FROM_TCP] = { "remote", "tcp" } };
	const enum http_origin origin = c->access->origin;

	r->role = role_for(c->access, r->op);
	if (origin == HTTP_FROM_SSH) {
		r->user_id = c->user->id;
		r->source = arena_printf(a, "ssh %s", c->user->address);
		r->caller = hash_add(HASH_BEGIN, c->user->id, ID_LEN) | 1;
	} else if (origin == HTTP_FROM_MANAGER) {
		identify_passed_on(r);
	} else if (op_is_audited(r->op) || r->role != 0) {
		r->login = origins[origin].login;
		/* A system task has a socket for one operation. */
		r->source =
			c->access->only == 0 ? origins[origin].source : NULL;
		identify_local(c, a, r);
	}
}

struct kvs
caller_pass_on(const struct request *r, struct arena *a)
{
	struct request passed = *r;

	passed.params.caller_login = r->login;
	passed.params.caller_source = r->source;
	passed.params.caller_role =
		(struct opt_u64){ r->role != 0, (uint64_t)r->role };
	return request_wire_query(&passed, a);
}
