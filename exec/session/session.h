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

enum inside_fd {
	INSIDE_ORDER = 0,  /* a file with a struct exec_order as JSON */
	INSIDE_CLIENT = 1, /* the connection; /dev/null if there is no client */
	INSIDE_CONTROL = 3,
};

/* From the daemon: */
#define INSIDE_SIZE "size "  /* "size HEIGHT WIDTH": the terminal's new size */
#define INSIDE_HEARD "heard" /* the daemon knows the exit code */
/* To the daemon: */
#define INSIDE_PID "pid "   /* "pid PID": the command runs */
#define INSIDE_EXIT "exit " /* "exit CODE": it has ended, or did not start */
#define INSIDE_WHY "why "   /* "why TEXT": it did not start; before "exit" */
#define INSIDE_LINE_MAX 1024

/* Exit codes of commands that cannot run, as those of a shell. */
#define INSIDE_NOT_EXECUTABLE 126
#define INSIDE_NOT_FOUND 127

int inside_main(int argc, char **argv);

#endif
