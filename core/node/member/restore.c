/* restore.c - see restore.h. */
#include "core/node/member/restore.h"

#include <errno.h>

#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/node/member/identity_addr.h"
#include "core/node/member/member.h"

#define UPLOAD_MS 60000 /* between two pieces */
#define PROBE_MS 5000
#define PROBES_MAX 128
#define CLOCK_SLACK_NS (3600 * NS_PER_S) /* as for certificates */

struct restore {
	uint64_t until_ms;
	struct buf upload;
	bool probes; /* all links of the node are its probes */
};

void
restore_fini(struct node *n)
{
	if (n->entry.restore != NULL)
		buf_fini(&n->entry.restore->upload);
	mem_free(n->entry.restore);
	n->entry.restore = NULL;
}

static struct restore *
begin(struct node *n)
{
	restore_fini(n);
	return n->entry.restore = mem_new(sizeof(struct restore));
}

/* ---- the upload ---------------------------------------------------------- */

static int
interrupted(struct err *e)
{
	return err_set(e, -EINVAL,
		       "the backup was not received completely: restore it "
		       "again, running only one command at a time");
}

static int
add_piece(struct node *n, const struct backup_data *piece, struct err *e)
{
	struct restore *x = piece->offset == 0 ? begin(n) : n->entry.restore;

	if (x == NULL || piece->offset != x->upload.len)
		return interrupted(e);
	if (x->upload.len + piece->data.len > BACKUP_BYTES_MAX)
		return err_set(e, -EFBIG, "a backup can be at most %d MiB",
			       BACKUP_MIB_MAX);
	x->upload.secret = true;
	buf_put(&x->upload, piece->data.p, piece->data.len);
	x->until_ms = n->now.mono_ms + UPLOAD_MS;
	return 0;
}

void
restore_upload(struct node *n, const struct request *r)
{
	owned(arena_wipe) struct arena a = { 0 };
	struct backup_data piece = { 0 };
	struct err e;

	if (model_json_read(&backup_data_type, str_or(r->body, ""), r->body_len,
			    &a, &piece, &e) < 0 ||
	    add_piece(n, &piece, &e) < 0)
		effect_error(n, r->id, 400, "%s", e.msg);
	else
		effect_reply(n, r->id, 200, NULL);
}

int
restore_take(struct node *n, const char *digest, struct backup *ret,
	     struct err *e)
{
	const struct restore *x = n->entry.restore;
	char has[BACKUP_DIGEST_LEN + 1];
	int r;

	if (x == NULL)
		return interrupted(e);
	backup_digest(&x->upload, has);
	r = str_eq(has, digest)
		    ? backup_unpack(&x->upload, rand_next(&n->rand_state), ret,
				    e)
		    : interrupted(e);
	restore_fini(n);
	if (r < 0 || ret->head.created_at <= n->now.wall_ns + CLOCK_SLACK_NS)
		return r;
	backup_fini(ret);
	return err_set(e, -EINVAL,
		       "this host's clock is earlier than the time of the "
		       "backup: set the clock first");
}

/* ---- managers that still live -------------------------------------------- */

/* The links have no certificate, so they change nothing at the other end. */
static void
probe(struct node *n, const struct cluster *c, const char *at)
{
	char addr[LINK_ADDR_MAX];
	struct err ignored;

	if (str_empty(at) || n->peers.count >= PROBES_MAX ||
	    addr_with_port(at, MANAGER_PORT, addr, &ignored) < 0)
		return;
	(void)peers_dial(n, USE_JOIN, addr, c->root.digest);
	if (c->rotation != NULL)
		(void)peers_dial(n, USE_JOIN, addr, c->rotation->next.digest);
}

void
restore_probe(struct node *n, const struct state *s)
{
	*begin(n) = (struct restore){ .until_ms = n->now.mono_ms + PROBE_MS,
				      .probes = true };
	state_each (struct node_object, o, s, OBJECT_NODE)
		probe(n, state_cluster(s),
		      roles_addr(o->manager_addr, o->status.addr,
				 &n->step.arena));
	/* A worker may have been promoted since. */
	state_each (struct node_object, o, s, OBJECT_NODE)
		if (str_empty(o->manager_addr))
			probe(n, state_cluster(s), o->status.addr);
}

static void
end_probes(struct node *n, const char *why)
{
	peers_close_all(n);
	restore_fini(n);
	init_probed(n, why);
}

void
restore_link_up(struct node *n, struct peer_link *l)
{
	if (n->entry.restore == NULL || !n->entry.restore->probes)
		return;
	if (!l->is_manager || !str_eq(l->peer.cluster_id, n->cluster_id)) {
		peers_hang_up(n, l);
		return;
	}
	end_probes(
		n,
		arena_printf(
			&n->step.arena,
			"the cluster that made this backup is still running, "
			"with a manager at %s; join it, or run \"swarm init "
			"--force-new-cluster\" there if it has no leader; to "
			"rehearse a restore, add --new-identity",
			l->addr));
}

uint64_t
restore_deadline(const struct node *n)
{
	const struct restore *x = n->entry.restore;

	if (x == NULL)
		return UINT64_MAX;
	return x->probes && n->peers.count == 0 ? 0 : x->until_ms;
}

void
restore_step(struct node *n)
{
	if (restore_deadline(n) > n->now.mono_ms)
		return;
	if (n->entry.restore->probes)
		end_probes(n, NULL);
	else
		restore_fini(n);
}
