/* firewall.h - reads the rules of other programs. */
#ifndef NET_DOCTOR_FIREWALL_H
#define NET_DOCTOR_FIREWALL_H

#include "net/netlink/nl.h"

/* Returns whether they may see incoming IPv4 packets before a program does. nf
 * is a NETLINK_NETFILTER socket. */
bool firewall_filters_input(struct nl *nf);

#endif
