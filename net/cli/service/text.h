/*
 * text.h - parses structured values of service flags (mounts, ports,
 * ulimits and so on) like Docker's client. Pure, except that "./x" in a mount
 * is relative to the working directory. Results are in the arena. The functions
 * fail with -EINVAL and a reason.
 */
#ifndef NET_CLI_SERVICE_TEXT_H
#define NET_CLI_SERVICE_TEXT_H

#include "core/model/text.h"

/* type=volume,source=data,target=/data,readonly */
int text_to_mount(const char *s, struct arena *a, struct mount *ret,
		  struct err *e);
/* 8080:80/tcp, 8000-8009:80-89, or published=8080,target=80,mode=host */
int text_to_ports(const char *s, struct arena *a, struct ports *ret,
		  struct err *e);
/* nofile=1024:2048 */
int text_to_ulimit(const char *s, struct arena *a, struct ulimit *ret,
		   struct err *e);
/* "web", or name=web,alias=db,driver-opt=k=v */
int text_to_network(const char *s, struct arena *a,
		    struct network_attachment_config *ret, struct err *e);
/* "spread=node.labels.zone"; *ret is in a. */
int text_to_preference(const char *s, struct arena *a, struct preference *ret,
		       struct err *e);

/* Check values of flags, for the flag tables. */
int pref_check(const char *s, struct err *e);
int mount_check(const char *s, struct err *e);
int port_check(const char *s, struct err *e);
int ulimit_check(const char *s, struct err *e);
int host_check(const char *s, struct err *e);
int words_check(const char *s, struct err *e);
int ip_check(const char *s, struct err *e);
int env_check(const char *s, struct err *e);
int sysctl_check(const char *s, struct err *e);
int label_check(const char *s, struct err *e);
int network_check(const char *s, struct err *e);
int swap_check(const char *s, struct err *e);
int generic_check(const char *s, struct err *e);
int pair_check(const char *s, struct err *e); /* NAME=VALUE, or a name */

#endif
