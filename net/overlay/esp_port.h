/*
 * esp_port.h - the UDP port at which a host receives ESP in UDP.
 *
 * The kernel decrypts such packets only while a socket is bound to the port.
 * Traffic must not stop with the daemon, so the process "swarm esp-port" keeps
 * the sockets open. It also holds the FIFO RUN/esp-port-PORT open, which shows
 * that it runs, and exits when a byte is written there. It outlives upgrades,
 * so this protocol must not change.
 */
#ifndef NET_OVERLAY_ESP_PORT_H
#define NET_OVERLAY_ESP_PORT_H

#include "core/base/err.h"

bool esp_port_is_open(const char *run, unsigned port);
/* Starts the process unless it runs. Fails with -EADDRINUSE if another program
 * has the port. */
int esp_port_open(const char *run, unsigned port, struct err *e);
/* Stops the process if it is running. */
void esp_port_close(const char *run, unsigned port);

/* Implements "swarm esp-port"; returns its exit status. */
int esp_port_main(int argc, char **argv);

#endif
