/*
 * isolate_test.c - a task receives no frame from another task, nor one that is
 * meant for it. Needs root; otherwise it is skipped.
 */
#include "net/egress/egress.h"

#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <net/if_arp.h>

#include "test/unit/net/egress/egress_world.h"

#define GATEWAY 0xac140001
#define ONE 0xac140002
#define TWO 0xac140003
#define FRAME_LEN 60
#define SECRET "secret"

static const uint8_t everybody[MAC_LEN] = { 255, 255, 255, 255, 255, 255 };

static int
open_raw(void *ctx, struct err *e)
{
	const struct sockaddr_ll device = { AF_PACKET, htons(ETH_P_ALL),
					    .sll_ifindex = (int)if_nametoindex(
						    "eth0") };
	int *fd = ctx;

	(void)e;
	*fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);
	return bind(*fd, (const struct sockaddr *)&device, sizeof(device));
}

static int
raw_socket(const struct place *p)
{
	struct err e;
	int fd = -1;

	EQ(netns_do(p->fd, open_raw, &fd, &e), 0);
	return fd;
}

static void
send_frame(int fd, const uint8_t to[MAC_LEN], uint32_t from, uint16_t type,
	   const void *p)
{
	uint8_t frame[FRAME_LEN] = {
		[12] = (uint8_t)(type >> 8), [13] = (uint8_t)type
	};

	memcpy(frame, to, MAC_LEN);
	egress_mac(from, frame + MAC_LEN);
	memcpy(frame + ETH_HLEN, p, FRAME_LEN - ETH_HLEN);
	EQ(send(fd, frame, sizeof(frame), 0), FRAME_LEN);
}

/* Returns how many of the five frames that one task sends the other receives.
 */
static int
frames_heard(const struct place *from, const struct place *to, uint32_t address)
{
	uint8_t targets[][MAC_LEN] = {
		{ 0 },			    /* the task */
		{ 0 },			    /* everybody */
		{ 1, 0, 0x5e, 6, 7, 8 },    /* an IPv4 group */
		{ 0x33, 0x33, 0, 0, 0, 1 }, /* all IPv6 nodes */
		{ 2, 9, 9, 9, 9, 9 },	    /* unknown */
	};
	const char text[FRAME_LEN] = SECRET;
	const int sender = raw_socket(from);
	struct pollfd ear = { raw_socket(to), POLLIN, 0 };
	char frame[FRAME_LEN];
	int count = 0;

	egress_mac(address, targets[0]);
	memcpy(targets[1], everybody, MAC_LEN);
	for (size_t i = 0; i < ARRAY_LEN(targets); i++)
		send_frame(sender, targets[i], ONE, ETH_P_802_EX1, text);
	while (poll(&ear, 1, SILENCE_MS / 4) > 0)
		count += recv(ear.fd, frame, sizeof(frame), 0) == FRAME_LEN &&
			 strcmp(frame + ETH_HLEN, SECRET) == 0;
	close(sender);
	close(ear.fd);
	return count;
}

T(a_task_receives_no_frame_from_another)
{
	struct err e;

	begin();
	EQ(frames_heard(&w.one, &w.two, TWO), 0);
	(void)sysctl_set("net/bridge/bridge-nf-call-iptables", "0", &e);
	EQ(frames_heard(&w.one, &w.two, TWO), 0);
	end();
}

/* The task asks for the gateway in the name of another, from which the host
 * would learn an address, and sends from the other's MAC address. */
T(a_task_cannot_claim_the_address_of_another)
{
	uint8_t arp[FRAME_LEN] = { 0, ARPHRD_ETHER, 8, 0, MAC_LEN, 4,
				   0, ARPOP_REQUEST };
	int fd;

	begin();
	serve(&w.two, SOCK_STREAM, 80, "two");
	egress_mac(ONE, arp + 8);
	memcpy(arp + 14, &(uint32_t){ htonl(TWO) }, 4);
	memcpy(arp + 24, &(uint32_t){ htonl(GATEWAY) }, 4);
	fd = raw_socket(&w.one);
	send_frame(fd, everybody, TWO, ETH_P_ARP, arp);
	EQ_STR(call(NULL, SOCK_STREAM, "172.20.0.3", 80), "two 172.20.0.1");
	close(fd);
	end();
}

/* A port that joins a bridge again has the kernel's defaults, as the ports of
 * an older release have. */
T(running_tasks_are_isolated_when_the_daemon_starts)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct err e;
	int port;

	begin();
	serve(&w.two, SOCK_STREAM, 80, "two");
	egress_close(w.egress);
	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	port = link_find(nl, "swbbbbbbbbbbb", &e);
	must(link_set_master(nl, port, 0, &e), &e);
	must(link_set_master(nl, port, link_find(nl, BRIDGE, &e), &e), &e);
	EQ(frames_heard(&w.one, &w.two, TWO), 4);
	must(egress_open(BRIDGE, NULL, &w.egress, &w.subnet, &e), &e);
	EQ(frames_heard(&w.one, &w.two, TWO), 0);
	EQ_STR(call(NULL, SOCK_STREAM, "172.20.0.3", 80), "two 172.20.0.1");
	end();
}

static void
move_to_annex(struct nl *nl, const char *name)
{
	struct err e;
	const int port = link_find(nl, name, &e);

	must(link_set_master(nl, port, egress_annex(nl, BRIDGE, 1, &e), &e),
	     &e);
	EQ(egress_repair(w.egress, &e), 0);
}

T(tasks_on_an_annex_are_isolated)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct err e;

	begin();
	serve(&w.two, SOCK_STREAM, 80, "two");
	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	move_to_annex(nl, "swbbbbbbbbbbb");
	EQ(frames_heard(&w.one, &w.two, TWO), 0);
	EQ(frames_heard(&w.two, &w.one, ONE), 0);
	move_to_annex(nl, "swaaaaaaaaaaa");
	EQ(frames_heard(&w.one, &w.two, TWO), 0);
	EQ_STR(call(NULL, SOCK_STREAM, "172.20.0.3", 80), "two 172.20.0.1");
	end();
}
