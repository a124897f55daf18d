/* login.h - see login.c. */
#ifndef NET_CLI_TEAM_LOGIN_H
#define NET_CLI_TEAM_LOGIN_H

/* A session asks so often whether its user still exists. */
#define LOGIN_CHECK_MS 400

#endif
