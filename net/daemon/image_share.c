/* image_share.c - see image_share.h. */
#include "net/daemon/image_share.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/protocol/sharing.h"
#include "exec/archive/digest.h"
#include "exec/os/log.h"
#include "net/socket/port_owner.h"
#include "net/daemon/daemon.h"
#include "exec/image/image.h"
#include "net/peers/gossip.h"
#include "net/remote/peer_listener.h"
#include "net/daemon/api/api.h"
#include "net/daemon/volume_jobs.h"

struct image_share {
	struct peer_listener *server;
	struct share_identity identity; /* in arena, but for the tokens */
	const char *tokens[GOSSIP_KEYS_MAX];
	struct arena arena, token_arena; /* wiped */
	char digest[DIGEST_HEX_LEN + 1]; /* of the identity that server has */
};

/* ---- this node's identity -------------------------------------------- */

/* A new identity ends the connections that the old one allowed. */
static void
notify_server(struct daemon *d)
{
	struct image_share *s = d->image_share;
	owned(buf_fini) struct buf packed = { .secret = true };
	bool complete =
		s->identity.chain != NULL && s->identity.tokens.count > 0;
	char digest[sizeof(s->digest)];

	model_pack(&share_identity_type, &s->identity, &packed);
	digest_of(packed.p, packed.len, digest);
	if (str_eq(digest, s->digest))
		return;
	memcpy(s->digest, digest, sizeof(digest));
	peer_listener_identity(s->server, complete ? &s->identity : NULL);
	volume_jobs_forget_peers(d);
}

void
image_share_trust(struct daemon *d, const struct trust_order *o)
{
	struct share_identity *id = &d->image_share->identity;
	struct arena *a = &d->image_share->arena;

	arena_wipe(a);
	*id = (struct share_identity){ .tokens = id->tokens };
	if (o->verb == TRUST_USE) {
		id->chain = arena_strdup(a, o->own_chain);
		id->roots = arena_strdup(a, o->roots);
		id->key.p = arena_dup(a, o->key.p, o->key.len);
		id->key.len = o->key.len;
	}
	notify_server(d);
}

void
image_share_keys(struct daemon *d, const struct gossip_order *o)
{
	static const char label[] = "to get images";
	char text[sizeof(label) + GOSSIP_KEY_LEN], hex[DIGEST_HEX_LEN + 1];

	arena_wipe(&d->image_share->token_arena);
	memcpy(text, label, sizeof(label));
	for (size_t i = 0; i < o->key_count && i < GOSSIP_KEYS_MAX; i++) {
		memcpy(text + sizeof(label), o->keys + i * GOSSIP_KEY_LEN,
		       GOSSIP_KEY_LEN);
		digest_of(text, sizeof(text), hex);
		d->image_share->tokens[i] =
			arena_strdup(&d->image_share->token_arena, hex);
	}
	mem_wipe(text, sizeof(text));
	mem_wipe(hex, sizeof(hex));
	d->image_share->identity.tokens = (struct strings){
		d->image_share->tokens,
		(uint32_t)min_u64(o->key_count, GOSSIP_KEYS_MAX),
	};
	notify_server(d);
}

struct share_identity *
image_share_identity(struct daemon *d)
{
	return d->image_share->identity.chain != NULL
		       ? &d->image_share->identity
		       : NULL;
}

/* ---- the server ------------------------------------------------------ */

static void
on_manager(void *ctx, int fd)
{
	struct daemon *d = ctx;

	http_server_take(d->http, fd,
			 &(struct http_access){ .origin = HTTP_FROM_MANAGER });
}

static void
on_volume(void *ctx, int fd, const char *node_id)
{
	volume_jobs_send(ctx, fd, node_id);
}

static void
on_trouble(void *ctx, const char *why)
{
	char holder[PORT_OWNER_TEXT_MAX], text[ERR_MSG_MAX];
	struct daemon *d = ctx;

	if (why == NULL) {
		log_print(
			LOG_INFO,
			"TCP port %d is free again, and swarm is now using it",
			d->gossip_port);
		inbox_add(&d->inbox, EVENT_PORT, .trouble = NULL);
		return;
	}
	if (port_owner_find(false, d->gossip_port, holder))
		snprintf(text, sizeof(text), IMAGE_SHARE_PORT_HELD,
			 d->gossip_port, holder);
	else
		snprintf(text, sizeof(text),
			 "cannot listen on TCP port %d, to serve images to "
			 "other nodes: %s",
			 d->gossip_port, why);
	log_print(LOG_ERROR, "%s", text);
	inbox_add(&d->inbox, EVENT_PORT, .trouble = text);
}

void
image_share_listen(struct daemon *d, const char *gossip_addr)
{
	const char *colon = strrchr(str_or(gossip_addr, ""), ':');
	uint64_t port = 0;

	if (colon != NULL &&
	    (!str_to_u64(colon + 1, &port) || port > UINT16_MAX))
		port = 0;
	peer_listener_listen(d->image_share->server, (uint16_t)port);
}

/* ---- start and end --------------------------------------------------- */

void
image_share_open(struct daemon *d)
{
	const struct peer_listener_config config = { .children = &d->children,
						     .images = images_path(
							     d->images),
						     .client = on_manager,
						     .volume = on_volume,
						     .trouble = on_trouble,
						     .ctx = d };

	d->image_share = arena_alloc(&d->arena, sizeof(*d->image_share));
	d->image_share->server = peer_listener_open(&config);
}

void
image_share_close(struct daemon *d)
{
	if (d->image_share == NULL)
		return;
	peer_listener_close(d->image_share->server);
	arena_wipe(&d->image_share->arena);
	arena_wipe(&d->image_share->token_arena);
}
