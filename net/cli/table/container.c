/* container.c - the flags of the commands for one container. */
#include "net/cli/table/rows.h"

const struct flag cp_flags[] = {
	FLAG("archive", 'a', FLAG_BOOL,
	     "Archive mode (copy all uid/gid information)"),
	FLAG("follow-link", 'L', FLAG_BOOL,
	     "Always follow symbol link in SRC_PATH"),
	FLAG("quiet", 'q', FLAG_BOOL, "Suppress progress output during copy"),
};
const size_t cp_flags_count = ARRAY_LEN(cp_flags);

const struct flag export_flags[] = {
	FLAG("output", 'o', FLAG_STRING, "Write to a file, instead of STDOUT"),
};
const size_t export_flags_count = ARRAY_LEN(export_flags);

const struct flag exec_flags[] = {
	FLAG("detach", 'd', FLAG_BOOL,
	     "Detached mode: run command in the background"),
	FLAG("detach-keys", 0, FLAG_STRING,
	     "Override the key sequence for detaching a container"),
	FLAG("env", 'e', FLAG_LIST, "Set environment variables"),
	FLAG("env-file", 0, FLAG_LIST,
	     "Read in a file of environment variables"),
	FLAG("interactive", 'i', FLAG_BOOL,
	     "Keep STDIN open even if not attached"),
	FLAG("privileged", 0, FLAG_BOOL,
	     "Give extended privileges to the command"),
	FLAG("tty", 't', FLAG_BOOL, "Allocate a pseudo-TTY"),
	FLAG("user", 'u', FLAG_STRING,
	     "Username or UID (format: \"<name|uid>[:<group|gid>]\")"),
	FLAG("workdir", 'w', FLAG_STRING,
	     "Working directory inside the container"),
};
const size_t exec_flags_count = ARRAY_LEN(exec_flags);

const struct flag stats_flags[] = {
	LATER("all", 'a', FLAG_BOOL),
	FLAG("format", 0, FLAG_STRING, LIST_FORMAT),
	FLAG("no-stream", 0, FLAG_BOOL,
	     "Disable streaming stats and only pull the first result"),
	LATER("no-trunc", 0, FLAG_BOOL),
};
const size_t stats_flags_count = ARRAY_LEN(stats_flags);

const struct flag attach_flags[] = {
	FLAG("detach-keys", 0, FLAG_STRING,
	     "Override the key sequence for detaching a container"),
	FLAG("no-stdin", 0, FLAG_BOOL, "Do not attach STDIN"),
	{ "sig-proxy", 0, FLAG_BOOL, NULL, "true",
	  "Proxy all received signals to the process", 0, NULL },
};
const size_t attach_flags_count = ARRAY_LEN(attach_flags);

#define SIGNAL(fallback, help)                                                 \
	{                                                                      \
		"signal", 's', FLAG_STRING, NULL, fallback, help, 0, NULL      \
	}
const struct flag stop_flags[] = {
	SIGNAL(NULL, "Signal to send to the container"),
	FLAG("time", 't', FLAG_U64,
	     "Seconds to wait before killing the container"),
};
const size_t stop_flags_count = ARRAY_LEN(stop_flags);

const struct flag kill_flags[] = {
	SIGNAL("KILL", "Signal to send to the container"),
};
const size_t kill_flags_count = ARRAY_LEN(kill_flags);

const struct flag container_rm_flags[] = {
	FLAG("force", 'f', FLAG_BOOL,
	     "Force the removal of a running container (uses SIGKILL)"),
	LATER("link", 'l', FLAG_BOOL),
	FLAG("volumes", 'v', FLAG_BOOL,
	     "Remove anonymous volumes associated with the container"),
};
const size_t container_rm_flags_count = ARRAY_LEN(container_rm_flags);
