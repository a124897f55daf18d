/* lb_impl.h - shared by lb*.c only: services and backends in the form that the
 * kernel uses. */
#ifndef NET_OVERLAY_LB_IMPL_H
#define NET_OVERLAY_LB_IMPL_H

#include "net/netlink/ipvs.h"
#include "net/netlink/nft/nft.h"
#include "net/overlay/lb.h"

#define LB_TABLE "lb" /* the nftables table in the network's namespace */
/* Limit for reading: services and backends together. */
#define LB_READ_MAX 1048576

/* In host byte order. */
struct lb_key {
	uint32_t address;
	uint16_t port;
	uint16_t protocol; /* 0, with port 0: TCP, UDP and SCTP, all ports */
};
struct lb_backend {
	uint32_t address;
	uint16_t port; /* 0: keep the packet's port */
	uint16_t weight;
};

struct lb_table; /* lb_table.h */

struct lb {
	enum lb_kind kind;
	int netns_fd;
	struct nl *netfilter;	/* for nftables and connection tracking */
	struct lb_table *table; /* LB_NFT */
	/* LB_NFT: an empty table exists and must be replaced */
	bool renews;
	struct nl *generic; /* LB_IPVS */
	struct ipvs ipvs;   /* LB_IPVS */
	uint32_t offset;    /* LB_IPVS: see lb_set_offset() */
	int counter;	    /* LB_IPVS: socket for ipvs_count() */
	uint32_t services;  /* LB_IPVS: the last ipvs_count() */
};

bool lb_is_all(const struct lb_key *k);
int lb_compare_keys(const struct lb_key *a, const struct lb_key *b);
/* Returns 0, -EAFNOSUPPORT for IPv6, or -EINVAL for an invalid service or
 * backend. */
int lb_from_fact(const struct fact *f, struct lb_key *ret_key,
		 struct lb_backend *ret_backend);
/* b is NULL for a SERVICE. */
void lb_to_fact(struct fact *ret, uint32_t vni, const struct lb_key *key,
		const struct lb_backend *b);

/* Commits n through lb->netfilter. */
int lb_commit(struct lb *lb, struct nft *n, struct err *e);

/* The two implementations. All ops have passed lb_from_fact(). */
int lb_nft_open(struct lb *lb, struct err *e);
void lb_nft_close(struct lb *lb);
int lb_nft_read(struct lb *lb, uint32_t vni,
		void (*each)(void *ctx, const struct fact *f), void *ctx,
		struct err *e);
void lb_nft_apply(struct lb *lb, struct reconcile_op **ops, size_t count);
/* Removes this load balancer from the namespace, so that the other one can be
 * used. Returns 1, or 0 if there was none. */
int lb_nft_clear(struct lb *lb, struct err *e);

int lb_ipvs_open(struct lb *lb, struct err *e);
void lb_ipvs_close(struct lb *lb);
int lb_ipvs_read(struct lb *lb, uint32_t vni,
		 void (*each)(void *ctx, const struct fact *f), void *ctx,
		 struct err *e);
void lb_ipvs_apply(struct lb *lb, struct reconcile_op **ops, size_t count);
int lb_ipvs_clear(struct lb *lb, struct err *e); /* the same */
void lb_ipvs_keep(struct lb *lb);		 /* lb_ipvs_keep.c */
struct ipvs_service lb_ipvs_service(const struct lb_key *k);
/* lb_ipvs_begin.c; call it after ops have added backends. */
void lb_ipvs_begin(struct lb *lb, struct reconcile_op **ops, size_t count);

#endif
