/*
 * child.h - the main functions of the processes that the daemon starts
 * (exec/os/child.h), and of its helpers.
 */
#ifndef NET_DAEMON_CHILD_CHILD_H
#define NET_DAEMON_CHILD_CHILD_H

int child_api_proxy(int argc, char **argv);
int child_files(int argc, char **argv);
int child_host_clean(int argc, char **argv);
int child_image_loader(int argc, char **argv);
int child_image_sender(int argc, char **argv);
int child_image_server(int argc, char **argv);
int child_log_tidy(int argc, char **argv);
int child_port(int argc, char **argv);
int child_shim(int argc, char **argv);
int child_tcp_api(int argc, char **argv);
int child_volume_job(int argc, char **argv);
int child_volume_sender(int argc, char **argv);
int child_volume_tunnel(int argc, char **argv);
int child_volume_tracker(int argc, char **argv);
int child_volume_watcher(int argc, char **argv);

#endif
