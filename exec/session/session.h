/*
 * session.h - runs a command inside a container for a client, as "docker exec"
 * does. Each command has its own process, "swarm exec-session", which passes
 * data between the client's connection and the command. So the daemon never
 * sees the data, and the command keeps running while the daemon restarts.
 *
 * It gets a struct exec_order, and the connection as CHILD_OUT. Then both sides
 * send struct exec_message.
 */
#ifndef EXEC_SESSION_SESSION_H
#define EXEC_SESSION_SESSION_H

/* Exit codes of commands that cannot run, as those of a shell. */
#define EXEC_SESSION_NOT_EXECUTABLE 126
#define EXEC_SESSION_NOT_FOUND 127

int exec_session_main(int argc, char **argv);

#endif
