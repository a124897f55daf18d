/* caller.c - see caller.h. */
#include "net/http/caller.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"

#define PASSWD_BYTES_MAX (4U << 20)
#define LOGIN_MAX 64

/* The login UID stays the same through sudo and su. */
static unsigned long
login_uid_of(const struct ucred *who, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err ignored;
	uint64_t uid;

	if (fs_read(arena_printf(a, "/proc/%d/loginuid", who->pid), LOGIN_MAX,
		    &text, &ignored) < 0 ||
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

		if (len > 0 && len <= LOGIN_MAX &&
		    str_starts(rest + strcspn(rest, ":\n"), number))
			return arena_strndup(a, line, len);
		line = strchrnul(line, '\n');
		line += *line == '\n';
	}
	return arena_printf(a, "uid %lu", uid);
}

/* The daemon makes the socket pair for a child that serves a remote client. */
void
caller_identify(int fd, bool is_guest, struct arena *a, struct request *r)
{
	struct ucred who = { 0 };
	socklen_t len = sizeof(who);

	(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &len);
	r->caller = who.pid > 0 ? (uint64_t)who.pid : (uint64_t)getpid();
	if (is_guest)
		r->login = "container";
	else if (who.uid == (uid_t)-1 || who.pid == getpid())
		r->login = "remote";
	else
		r->login = name_of(login_uid_of(&who, a), a);
}
