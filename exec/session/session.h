/*
 * session.h - runs a command inside a container for a client, as "docker exec"
 * does. Each has a process of its own, "swarm inside", which passes data
 * between the client's connection and the command. So the daemon never sees the
 * data, and the command goes on while the daemon restarts.
 *
 * The daemon starts it with these descriptors. On the control socket both sides
 * send lines.
 */
#ifndef EXEC_SESSION_SESSION_H
#define EXEC_SESSION_SESSION_H

enum exec_session_fd {
	EXEC_SESSION_ORDER = 0, /* a file with a struct exec_order as JSON */
	EXEC_SESSION_CLIENT =
		1, /* the connection; /dev/null if there is no client */
	EXEC_SESSION_CONTROL = 3,
};

/* From the daemon: */
#define EXEC_SESSION_SIZE                                                      \
	"size " /* "size HEIGHT WIDTH": the terminal's new size */
#define EXEC_SESSION_HEARD "heard" /* the daemon knows the exit code */
/* To the daemon: */
#define EXEC_SESSION_PID "pid " /* "pid PID": the command runs */
#define EXEC_SESSION_EXIT                                                      \
	"exit " /* "exit CODE": it has ended, or did not start */
#define EXEC_SESSION_WHY                                                       \
	"why " /* "why TEXT": it did not start; before "exit" */
#define EXEC_SESSION_LINE_MAX 1024

/* Exit codes of commands that cannot run, as those of a shell. */
#define EXEC_SESSION_NOT_EXECUTABLE 126
#define EXEC_SESSION_NOT_FOUND 127

int exec_session_main(int argc, char **argv);

#endif
