/*
 * esp.c - the host's part of encrypted networks: the security associations, the
 * policies that encrypt outgoing packets, and the epoch, which tells other
 * nodes that associations were lost (core/overlay/fact.h).
 *
 * The epoch is stored in RUN/esp-epoch, so a reboot deletes it together with
 * the kernel's associations. Associations count as lost if a policy of ours
 * uses one that does not exist, or if none exists at all.
 */
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/host/encryption.h"
#include "net/netlink/inet.h"
#include "net/netlink/xfrm.h"
#include "net/overlay/esp_port.h"
#include "net/overlay/overlay_impl.h"
#include "exec/os/random.h"

/* Marks our associations: any association with it that is not wanted is
 * removed. So it must differ from the one that dockerd uses, 0xd0c4e3. */
#define REQID UINT32_C(0x737761)
#define EPOCH_TEXT 16
#define TRIAL_SPI 256
#define LEFT_S (48 * 3600) /* longer than a key is in use */

/* ---- the epoch ----------------------------------------------------------- */

static uint32_t
kept_epoch(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char text[EPOCH_TEXT] = "";
	uint64_t n;
	ssize_t len = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);

	if (fd >= 0)
		close(fd);
	if (len <= 0 || !str_to_u64(text, &n) || n > UINT32_MAX)
		return 0;
	return (uint32_t)n;
}

static int
keep_epoch(const char *path, uint32_t epoch, struct err *e)
{
	char tmp[OVERLAY_PATH_MAX + 8], text[EPOCH_TEXT];
	int len = snprintf(text, sizeof(text), "%u", epoch), fd, code = 0;

	snprintf(tmp, sizeof(tmp), "%s.new", path);
	fd = open(tmp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0 || write(fd, text, (size_t)len) != len ||
	    rename(tmp, path) < 0)
		code = -errno;
	if (fd >= 0)
		close(fd);
	return code == 0 ? 0
			 : err_set(e, code, "cannot write %s: %s", path,
				   strerror(-code));
}

/* Stores the new epoch before any association is created in it, so that no
 * epoch is used twice. */
static int
begin_epoch(struct esp *p, struct err *e)
{
	uint32_t epoch = 0;
	int r;

	while (epoch == 0 || epoch == p->epoch)
		epoch = (uint32_t)random_u64();
	r = keep_epoch(p->path, epoch, e);
	if (r == 0)
		p->epoch = epoch;
	return r;
}

static bool
see_one(void *ctx, const struct xfrm_sa *sa)
{
	(void)sa;
	*(bool *)ctx = true;
	return false;
}

void
esp_open(struct esp *p, const char *run)
{
	bool any = false;
	struct err e;

	p->run = run;
	snprintf(p->path, sizeof(p->path), "%s/esp-epoch", run);
	p->epoch = kept_epoch(p->path);
	if (p->epoch == 0 || esp_xfrm(p, &e) < 0)
		return;
	/* If this fails, the next reading checks again. */
	if (xfrm_sa_each(p->xfrm, REQID, see_one, &any, &e) == 0 && !any)
		(void)begin_epoch(p, &e);
}

void
esp_close(struct esp *p)
{
	nl_close(p->xfrm);
	nl_close(p->live);
	monitor_close(p->ipsec);
	mem_free(p->uses);
}

int
esp_xfrm(struct esp *p, struct err *e)
{
	return p->xfrm != NULL ? 0 : nl_open(NETLINK_XFRM, &p->xfrm, e);
}

/* ---- which associations the policies use --------------------------------- */

static struct esp_use *
use_of(struct esp *p, const struct xfrm_policy *x)
{
	for (size_t i = 0; i < p->use_count; i++) {
		struct esp_use *u = &p->uses[i];

		if (u->port == x->port &&
		    memcmp(&u->from, &x->source, sizeof(u->from)) == 0 &&
		    memcmp(&u->to, &x->target, sizeof(u->to)) == 0)
			return u;
	}
	return NULL;
}

static void
note_use(struct esp *p, const struct xfrm_policy *x)
{
	struct esp_use *u = use_of(p, x);

	if (u == NULL) {
		p->uses = mem_grow(p->uses, p->use_count, &p->use_cap,
				   sizeof(*p->uses));
		u = &p->uses[p->use_count++];
	} else if (u->spi == x->spi) {
		return;
	}
	*u = (struct esp_use){ x->source, x->target, x->port, x->spi, false };
}

static void
forget_use(struct esp *p, const struct xfrm_policy *x)
{
	struct esp_use *u = use_of(p, x);

	if (u != NULL)
		*u = p->uses[--p->use_count];
}

static bool
has_state(const struct facts *f, const struct esp_use *u)
{
	for (size_t i = 0; i < f->count; i++)
		if (f->v[i].key.kind == FACT_STATE &&
		    f->v[i].key.spi == u->spi &&
		    memcmp(&f->v[i].key.ip, &u->from, sizeof(u->from)) == 0 &&
		    memcmp(&f->v[i].key.to, &u->to, sizeof(u->to)) == 0)
			return true;
	return false;
}

/* Starts a new epoch if an association is missing. Each loss counts only once,
 * since it can take a while until the replacement exists. */
static int
look_for_losses(struct esp *p, const struct facts *f, struct err *e)
{
	bool lost = false;
	int r;

	for (size_t i = 0; i < p->use_count; i++)
		if (!p->uses[i].lost && !has_state(f, &p->uses[i]))
			lost = true;
	r = lost ? begin_epoch(p, e) : 0;
	for (size_t i = 0; r == 0 && lost && i < p->use_count; i++)
		p->uses[i].lost = true;
	return r;
}

/* ---- associations and policies ------------------------------------------- */

static struct xfrm_sa
sa_of(const struct fact *f)
{
	struct xfrm_sa sa = { .source = f->key.ip,
			      .target = f->key.to,
			      .spi = f->key.spi,
			      .reqid = REQID,
			      .udp_port = f->value.port,
			      .esn = true };

	memcpy(sa.key, f->value.secret, sizeof(sa.key));
	return sa;
}

static struct xfrm_policy
policy_of(const struct fact *f)
{
	return (struct xfrm_policy){ .source = f->key.ip,
				     .target = f->key.to,
				     .port = f->key.port,
				     .source_port = FACT_ESP_SOURCE_PORT,
				     .reqid = REQID,
				     .spi = f->value.spi };
}

/*
 * An association that is not wanted any more is left to expire: the two nodes
 * may need it again, and its sequence numbers must then continue. Its key is no
 * longer in use by the time it expires.
 *
 * After a loss, the old associations stay wanted until the node has learnt the
 * new epoch. Creating them again would repeat their sequence numbers.
 */
static int
change_state(struct esp *p, const struct reconcile_op *op, struct err *e)
{
	const uint32_t epoch = op->fact.value.epoch;
	struct xfrm_sa sa = sa_of(&op->fact);
	int r;

	if (op->verb == RECONCILE_REMOVE) {
		sa.life_s = LEFT_S;
		r = xfrm_sa_update(p->xfrm, &sa, e);
		return r == -ESRCH ? 0 : r;
	}
	if (epoch != 0 && epoch != p->epoch)
		return -EAGAIN;
	r = xfrm_sa_add(p->xfrm, &sa, e);
	if (r == -EEXIST)
		r = xfrm_sa_update(p->xfrm, &sa, e);
	mem_wipe(&sa, sizeof(sa));
	return r;
}

static int
change_policy(struct esp *p, const struct reconcile_op *op, struct err *e)
{
	const struct xfrm_policy x = policy_of(&op->fact);
	int r;

	if (op->verb == RECONCILE_REMOVE) {
		forget_use(p, &x);
		r = xfrm_policy_delete(p->xfrm, &x, e);
		return r == -ENOENT ? 0 : r;
	}
	r = xfrm_policy_set(p->xfrm, &x, e);
	if (r == 0)
		note_use(p, &x);
	return r;
}

/*
 * Tries out ESP once, with an association to loopback: a kernel with IPsec may
 * be missing ESP or the cipher. In that case the guard fails, so neither the
 * network nor its tasks are created, and the tasks report the reason.
 */
static int
try_esp(struct esp *p, struct err *e)
{
	const struct ip any = nl_ip_v4(0), loopback = nl_ip_v4(INADDR_LOOPBACK);
	const struct xfrm_sa sa = { .source = any,
				    .target = loopback,
				    .spi = TRIAL_SPI,
				    .reqid = REQID,
				    .life_s = 1,
				    .esn = true };
	int r = p->tried ? 0 : xfrm_sa_add(p->xfrm, &sa, e);

	if (r == -ENOSYS || r == -ENOENT)
		return -EPROTONOSUPPORT;
	if (r < 0 && r != -EEXIST)
		return r;
	if (!p->tried)
		/* otherwise it expires after a second */
		(void)xfrm_sa_delete(p->xfrm, &sa, e);
	p->tried = true;
	return 0;
}

/* Watches for changes of associations and policies by others. senders.c watches
 * the firewall rules. */
static int
watch(struct esp *p, struct err *e)
{
	return p->ipsec != NULL ? 0
				: monitor_open(-1, MONITOR_XFRM, &p->ipsec, e);
}

struct leaving {
	struct xfrm_sa *v;
	size_t count, cap;
};

static bool
note_leaving(void *ctx, const struct xfrm_sa *sa)
{
	struct leaving *l = ctx;

	l->v = mem_grow(l->v, l->count, &l->cap, sizeof(*l->v));
	l->v[l->count++] = *sa;
	return true;
}

/*
 * Called after the last encrypted network was removed. Deletes the remaining
 * associations and the epoch, so that the next encrypted network starts a new
 * one.
 */
static int
end_epoch(struct esp *p, struct err *e)
{
	struct leaving l = { 0 };
	int r = xfrm_sa_each(p->xfrm, REQID, note_leaving, &l, e);

	for (size_t i = 0; r == 0 && i < l.count; i++) {
		r = xfrm_sa_delete(p->xfrm, &l.v[i], e);
		if (r == -ESRCH)
			r = 0;
	}
	mem_free(l.v);
	if (r < 0)
		return r;
	if (unlink(p->path) < 0 && errno != ENOENT)
		return err_set(e, -errno, "cannot remove %s: %s", p->path,
			       strerror(errno));
	p->epoch = 0;
	p->use_count = 0;
	return 0;
}

/*
 * The guard rules and policies match UDP ports that every swarm uses, so only
 * one swarm per host can have them. Starts the epoch first, so that the swarm
 * that owns the rules always has one.
 */
static int
begin_guarding(struct esp *p, struct err *e)
{
	int r = esp_guard_exists(e);

	if (r != 0)
		return r < 0 ? r : -EEXIST;
	r = try_esp(p, e);
	return r < 0 ? r : begin_epoch(p, e);
}

static int
change_guard(struct esp *p, const struct reconcile_op *op, struct err *e)
{
	bool last = false;
	int r;

	if (op->verb == RECONCILE_REMOVE) {
		r = esp_unguard(p, &op->fact, &last, e);
		return r == 0 && last ? end_epoch(p, e) : r;
	}
	r = p->epoch == 0 ? begin_guarding(p, e) : try_esp(p, e);
	if (r == 0)
		r = esp_guard(p, &op->fact, e);
	if (r == 0 && op->fact.value.port != 0)
		r = esp_port_open(p->run, op->fact.value.port, e);
	else if (r == 0)
		esp_port_close(p->run, encryption_port(op->fact.key.port));
	return r == 0 ? watch(p, e) : r;
}

static int
apply_one(struct esp *p, const struct reconcile_op *op, struct err *e)
{
	int r = esp_xfrm(p, e);

	if (r < 0)
		return r;
	if (op->fact.key.kind == FACT_GUARD)
		return change_guard(p, op, e);
	return op->fact.key.kind == FACT_STATE ? change_state(p, op, e)
					       : change_policy(p, op, e);
}

void
esp_apply(struct esp *p, struct reconcile_op **ops, size_t count)
{
	struct err e;

	for (size_t i = 0; i < count; i++)
		ops[i]->code = apply_one(p, ops[i], &e);
}

/* ---- reading ------------------------------------------------------------- */

struct reading {
	struct esp *esp;
	struct facts *ret;
};

static bool
read_sa(void *ctx, const struct xfrm_sa *sa)
{
	struct reading *r = ctx;
	struct fact f;

	if (sa->life_s != 0)
		return true;
	fact_init(&f, FACT_STATE, 0);
	f.key.ip = sa->source;
	f.key.to = sa->target;
	f.key.spi = sa->spi;
	f.value.port = sa->udp_port;
	facts_add(r->ret, &f);
	return true;
}

static bool
read_policy(void *ctx, const struct xfrm_policy *x)
{
	struct reading *r = ctx;
	struct fact f;

	if (x->blocks)
		return true;
	fact_init(&f, FACT_POLICY, 0);
	f.key.to = x->target;
	f.key.ip = x->source;
	f.key.port = x->port;
	f.value.spi = x->spi;
	facts_add(r->ret, &f);
	note_use(r->esp, x);
	return true;
}

/* Without an epoch there is no encrypted network, so no socket is opened and no
 * kernel module is loaded. */
int
esp_read(struct esp *p, struct facts *ret, struct err *e)
{
	struct reading r = { p, ret };
	int code;

	if (p->epoch == 0)
		return 0;
	code = esp_read_guards(p, ret, e);
	if (code < 0 || p->xfrm == NULL)
		return code;
	code = xfrm_sa_each(p->xfrm, REQID, read_sa, &r, e);
	if (code == 0)
		code = xfrm_policy_each(p->xfrm, REQID, read_policy, &r, e);
	return code < 0 ? code : look_for_losses(p, ret, e);
}
