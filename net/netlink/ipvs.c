/* ipvs.c - see ipvs.h. */
#include "net/netlink/ipvs.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/ip_vs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "net/netlink/genl.h"

/* By the member hashed. Without its flag, "mh" refuses the clients of a
 * destination with weight 0 (net/netfilter/ipvs/ip_vs_mh.c). */
static const struct {
	const char *name;
	uint32_t flags;
} schedulers[] = { { "rr", 0 }, { "mh", IP_VS_SVC_F_SCHED1 } };

/*
 * Up to Linux 5.10, looking up IPVS's netlink family does not load the ip_vs
 * module. But querying a network device that does not exist loads the module of
 * that name (dev_load() in net/core/dev_ioctl.c).
 */
static void
load_module(void)
{
	struct ifreq r = { .ifr_name = "ip_vs" };
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return;
	(void)ioctl(fd, SIOCGIFFLAGS, &r); /* fails: there is no such device */
	close(fd);
}

int
ipvs_open(struct nl *nl, struct ipvs *ret, struct err *e)
{
	struct ipvs v = { .nl = nl };
	int code = genl_family(nl, IPVS_GENL_NAME, &v.family, e);

	if (code == -ENOENT) {
		load_module();
		code = genl_family(nl, IPVS_GENL_NAME, &v.family, e);
	}

	if (code == 0)
		*ret = v;
	return code;
}

/* ---- requests ------------------------------------------------------------ */

/* The attribute has the size of an IPv6 address. */
static void
put_address(struct nl_request *q, uint16_t type, uint32_t address)
{
	const uint32_t a[4] = { htonl(address) };

	nl_put(q, type, a, sizeof(a));
}

static void
put_service(struct nl_request *q, const struct ipvs_service *s, bool whole)
{
	const struct ip_vs_flags flags = { .flags = schedulers[s->hashed].flags,
					   .mask = UINT32_MAX };
	struct nlattr *a = nl_nest(q, IPVS_CMD_ATTR_SERVICE);

	nl_put_u16(q, IPVS_SVC_ATTR_AF, AF_INET);
	if (s->mark) {
		nl_put_u32(q, IPVS_SVC_ATTR_FWMARK, s->mark);
	} else {
		nl_put_u16(q, IPVS_SVC_ATTR_PROTOCOL, s->protocol);
		put_address(q, IPVS_SVC_ATTR_ADDR, s->address);
		nl_put_be16(q, IPVS_SVC_ATTR_PORT, s->port);
	}
	if (whole) {
		nl_put_str(q, IPVS_SVC_ATTR_SCHED_NAME,
			   schedulers[s->hashed].name);
		nl_put(q, IPVS_SVC_ATTR_FLAGS, &flags, sizeof(flags));
		nl_put_u32(q, IPVS_SVC_ATTR_TIMEOUT, 0);
		nl_put_be32(q, IPVS_SVC_ATTR_NETMASK, UINT32_MAX);
	}
	nl_nest_end(q, a);
}

void
ipvs_service_request(struct nl_request *q, const struct ipvs *v,
		     enum ipvs_verb verb, const struct ipvs_service *s)
{
	static const uint8_t commands[] = {
		[IPVS_ADD] = IPVS_CMD_NEW_SERVICE,
		[IPVS_SET] = IPVS_CMD_SET_SERVICE,
		[IPVS_DELETE] = IPVS_CMD_DEL_SERVICE,
	};

	genl_type(q, v->family, commands[verb], 0);
	put_service(q, s, verb != IPVS_DELETE);
}

void
ipvs_dest_request(struct nl_request *q, const struct ipvs *v,
		  enum ipvs_verb verb, const struct ipvs_service *s,
		  const struct ipvs_dest *d)
{
	static const uint8_t commands[] = {
		[IPVS_ADD] = IPVS_CMD_NEW_DEST,
		[IPVS_SET] = IPVS_CMD_SET_DEST,
		[IPVS_DELETE] = IPVS_CMD_DEL_DEST,
	};
	struct nlattr *a;

	genl_type(q, v->family, commands[verb], 0);
	put_service(q, s, false);
	a = nl_nest(q, IPVS_CMD_ATTR_DEST);
	nl_put_u16(q, IPVS_DEST_ATTR_ADDR_FAMILY, AF_INET);
	put_address(q, IPVS_DEST_ATTR_ADDR, d->address);
	nl_put_be16(q, IPVS_DEST_ATTR_PORT, d->port);
	if (verb != IPVS_DELETE) {
		nl_put_u32(q, IPVS_DEST_ATTR_FWD_METHOD, IP_VS_CONN_F_MASQ);
		nl_put_u32(q, IPVS_DEST_ATTR_WEIGHT, d->weight);
		nl_put_u32(q, IPVS_DEST_ATTR_U_THRESH, 0);
		nl_put_u32(q, IPVS_DEST_ATTR_L_THRESH, 0);
	}
	nl_nest_end(q, a);
}

/* Uses the older interface: the netlink one would need a complete dump. */
uint32_t
ipvs_count(int fd)
{
	struct ip_vs_getinfo info = { 0 };
	socklen_t len = sizeof(info);

	if (getsockopt(fd, IPPROTO_IP, IP_VS_SO_GET_INFO, &info, &len) < 0)
		return 0;
	return info.num_services;
}

int
ipvs_flush(const struct ipvs *v, struct err *e)
{
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	int code;

	genl_type(q, v->family, IPVS_CMD_FLUSH, 0);
	code = nl_ask(v->nl, q, e);
	return code < 0 ? err_wrap(e, code, "Cannot empty IPVS") : 0;
}

/* ---- timeouts ------------------------------------------------------------ */

int
ipvs_set_timeouts(const struct ipvs *v, const struct ipvs_timeouts *t,
		  struct err *e)
{
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	int code;

	genl_type(q, v->family, IPVS_CMD_SET_CONFIG, 0);
	nl_put_u32(q, IPVS_CMD_ATTR_TIMEOUT_TCP, t->tcp_s);
	nl_put_u32(q, IPVS_CMD_ATTR_TIMEOUT_TCP_FIN, t->tcp_fin_s);
	nl_put_u32(q, IPVS_CMD_ATTR_TIMEOUT_UDP, t->udp_s);
	code = nl_ask(v->nl, q, e);
	return code < 0 ? err_wrap(e, code, "Cannot set the timeouts of IPVS")
			: 0;
}

static bool
got_timeouts(void *ctx, const struct nlmsghdr *h)
{
	struct ipvs_timeouts *t = ctx;

	(void)nl_get_u32(nl_attr(h, GENL_EXTRA, IPVS_CMD_ATTR_TIMEOUT_TCP),
			 &t->tcp_s);
	(void)nl_get_u32(nl_attr(h, GENL_EXTRA, IPVS_CMD_ATTR_TIMEOUT_TCP_FIN),
			 &t->tcp_fin_s);
	(void)nl_get_u32(nl_attr(h, GENL_EXTRA, IPVS_CMD_ATTR_TIMEOUT_UDP),
			 &t->udp_s);
	return false;
}

int
ipvs_get_timeouts(const struct ipvs *v, struct ipvs_timeouts *ret,
		  struct err *e)
{
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	struct ipvs_timeouts t = { 0 };
	int code;

	genl_type(q, v->family, IPVS_CMD_GET_CONFIG, 0);
	code = nl_dump(v->nl, q, got_timeouts, &t, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot read the timeouts of IPVS");
	*ret = t;
	return 0;
}

/* ---- reading ------------------------------------------------------------- */

static bool
get_address(const struct nlattr *a, uint32_t *ret)
{
	uint32_t v;

	if (a == NULL || mnl_attr_get_payload_len(a) < sizeof(v))
		return false;
	memcpy(&v, mnl_attr_get_payload(a), sizeof(v));
	*ret = ntohl(v);
	return true;
}

static bool
read_scheduler(const struct nlattr *nest, struct ipvs_service *s)
{
	const struct nlattr *a = nl_attr_in(nest, IPVS_SVC_ATTR_FLAGS);
	const char *scheduler =
		nl_get_str(nl_attr_in(nest, IPVS_SVC_ATTR_SCHED_NAME));
	struct ip_vs_flags flags;

	if (a == NULL || mnl_attr_get_payload_len(a) != sizeof(flags))
		return false;
	memcpy(&flags, mnl_attr_get_payload(a), sizeof(flags));
	s->hashed = str_eq(scheduler, schedulers[true].name);
	return str_eq(scheduler, schedulers[s->hashed].name) &&
	       (flags.flags & ~(uint32_t)IP_VS_SVC_F_HASHED) ==
		       schedulers[s->hashed].flags;
}

bool
ipvs_read_service(const struct nlmsghdr *h, struct ipvs_service *ret,
		  bool *ret_like_ours)
{
	const struct nlattr *nest =
		nl_attr(h, GENL_EXTRA, IPVS_CMD_ATTR_SERVICE);
	struct ipvs_service s = { 0 };
	uint16_t family, protocol;

	if (!nl_get_u16(nl_attr_in(nest, IPVS_SVC_ATTR_AF), &family) ||
	    family != AF_INET)
		return false;
	if (!nl_get_u32(nl_attr_in(nest, IPVS_SVC_ATTR_FWMARK), &s.mark)) {
		if (!nl_get_u16(nl_attr_in(nest, IPVS_SVC_ATTR_PROTOCOL),
				&protocol) ||
		    protocol > UINT8_MAX ||
		    !get_address(nl_attr_in(nest, IPVS_SVC_ATTR_ADDR),
				 &s.address) ||
		    !nl_get_be16(nl_attr_in(nest, IPVS_SVC_ATTR_PORT), &s.port))
			return false;
		s.protocol = (uint8_t)protocol;
	}
	*ret_like_ours = read_scheduler(nest, &s);
	*ret = s;
	return true;
}

bool
ipvs_read_dest(const struct nlmsghdr *h, struct ipvs_dest *ret,
	       bool *ret_like_ours)
{
	const struct nlattr *nest = nl_attr(h, GENL_EXTRA, IPVS_CMD_ATTR_DEST);
	uint16_t family = AF_INET;
	uint32_t method, active = 0, inactive = 0;
	struct ipvs_dest d;

	/* Kernels before 3.18 do not report the family. */
	(void)nl_get_u16(nl_attr_in(nest, IPVS_DEST_ATTR_ADDR_FAMILY), &family);
	if (family != AF_INET ||
	    !get_address(nl_attr_in(nest, IPVS_DEST_ATTR_ADDR), &d.address) ||
	    !nl_get_be16(nl_attr_in(nest, IPVS_DEST_ATTR_PORT), &d.port) ||
	    !nl_get_u32(nl_attr_in(nest, IPVS_DEST_ATTR_WEIGHT), &d.weight) ||
	    !nl_get_u32(nl_attr_in(nest, IPVS_DEST_ATTR_FWD_METHOD), &method))
		return false;
	(void)nl_get_u32(nl_attr_in(nest, IPVS_DEST_ATTR_ACTIVE_CONNS),
			 &active);
	(void)nl_get_u32(nl_attr_in(nest, IPVS_DEST_ATTR_INACT_CONNS),
			 &inactive);
	d.connections = active + inactive;
	*ret = d;
	*ret_like_ours = (method & IP_VS_CONN_F_FWD_MASK) == IP_VS_CONN_F_MASQ;
	return true;
}

struct walk {
	uint16_t family;
	bool (*service)(void *ctx, const struct ipvs_service *s,
			bool like_ours);
	bool (*dest)(void *ctx, const struct ipvs_dest *d, bool like_ours);
	void *ctx;
};

static bool
got_service(void *ctx, const struct nlmsghdr *h)
{
	const struct walk *w = ctx;
	struct ipvs_service s;
	bool like_ours;

	if (!genl_is(h, w->family, IPVS_CMD_NEW_SERVICE) ||
	    !ipvs_read_service(h, &s, &like_ours))
		return true;
	return w->service(w->ctx, &s, like_ours);
}

int
ipvs_each_service(const struct ipvs *v,
		  bool (*each)(void *ctx, const struct ipvs_service *s,
			       bool like_ours),
		  void *ctx, struct err *e)
{
	struct walk w = { .family = v->family, .service = each, .ctx = ctx };
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	int code;

	genl_type(q, v->family, IPVS_CMD_GET_SERVICE, NLM_F_DUMP);
	code = nl_dump(v->nl, q, got_service, &w, e);
	return code < 0 ? err_wrap(e, code, "Cannot read IPVS's services") : 0;
}

static bool
got_dest(void *ctx, const struct nlmsghdr *h)
{
	const struct walk *w = ctx;
	struct ipvs_dest d;
	bool like_ours;

	if (!genl_is(h, w->family, IPVS_CMD_NEW_DEST) ||
	    !ipvs_read_dest(h, &d, &like_ours))
		return true;
	return w->dest(w->ctx, &d, like_ours);
}

int
ipvs_each_dest(const struct ipvs *v, const struct ipvs_service *s,
	       bool (*each)(void *ctx, const struct ipvs_dest *d,
			    bool like_ours),
	       void *ctx, struct err *e)
{
	struct walk w = { .family = v->family, .dest = each, .ctx = ctx };
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	int code;

	genl_type(q, v->family, IPVS_CMD_GET_DEST, NLM_F_DUMP);
	put_service(q, s, false);
	code = nl_dump(v->nl, q, got_dest, &w, e);
	return code < 0 ? err_wrap(e, code, "Cannot read IPVS's destinations")
			: 0;
}
