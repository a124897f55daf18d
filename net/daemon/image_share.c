/*
 * image_share.c - connects what nodes need to get images from each other: the
 * process that pulls asks which nodes have an image, the node asks the leader,
 * and net/remote/peer_listener.h gives this host's images to others.
 */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/protocol/sharing.h"
#include "exec/archive/digest.h"
#include "exec/os/log.h"
#include "net/socket/port_owner.h"

#define TELL_S 10. /* how often the leader hears that a pull goes on */

/* A pull that has asked. */
struct share_pull {
	struct list link;
	struct upload *upload;
	uint64_t request_id; /* of its questions */
	uint64_t key;	     /* of the image that it asked for; 0: none yet */
	ev_tstamp told;
};

/* ---- questions ------------------------------------------------------- */

static struct share_pull *
find(struct daemon *d, const struct upload *u)
{
	list_each (it, &d->share.pulls) {
		struct share_pull *p =
			container_of(it, struct share_pull, link);

		if (p->upload == u)
			return p;
	}
	return NULL;
}

static struct share_pull *
find_or_add(struct daemon *d, struct upload *u)
{
	struct share_pull *p = find(d, u);

	if (p != NULL)
		return p;
	p = mem_new(sizeof(*p));
	p->upload = u;
	p->request_id = REQUEST_SHARE | ++d->share.last;
	list_append(&d->share.pulls, &p->link);
	return p;
}

static void
ask_leader(struct daemon *d, uint64_t request_id, const char *line, size_t len)
{
	const struct request r = { .id = request_id,
				   .op = OP_IMAGE_SOURCES,
				   .target = "",
				   .body = line,
				   .body_len = len };

	inbox_add_request(&d->inbox, &r);
}

/* The pull goes on elsewhere, but a closed port would make each one slow. */
static void
warn_of_failed(const struct strings *addrs)
{
	for (uint32_t i = 0; i < addrs->count; i++)
		log_print(LOG_WARN,
			  "got no image from %.80s: is TCP port %d open "
			  "between the "
			  "nodes?",
			  addrs->v[i], NODE_GOSSIP_PORT);
}

/* Keeps the image's key, to say later what becomes of the pull. */
static void
on_ask(void *ctx, struct upload *u, const char *line, size_t len)
{
	struct daemon *d = ctx;
	struct share_pull *p = find_or_add(d, u);
	struct share_ask ask;
	struct arena a;
	struct err e;

	arena_init(&a);
	if (model_json_read(&share_ask_type, line, len, &a, &ask, &e) == 0) {
		warn_of_failed(&ask.failed);
		if (ask.about == SHARE_IMAGE && ask.want.len == sizeof(p->key))
			memcpy(&p->key, ask.want.p, sizeof(p->key));
	}
	arena_fini(&a);
	p->told = ev_now(d->loop);
	ask_leader(d, p->request_id, line, len);
}

void
share_answer(struct daemon *d, const struct effect *f)
{
	static const char none[] = "{}"; /* then the registry is asked */

	list_each (it, &d->share.pulls) {
		struct share_pull *p =
			container_of(it, struct share_pull, link);

		if (p->request_id != f->request_id)
			continue;
		if (f->status == 200)
			upload_answer(p->upload, f->body, f->body_len);
		else
			upload_answer(p->upload, none, strlen(none));
		return;
	}
}

static void
tell(struct daemon *d, const struct share_pull *p, enum share_about about)
{
	const struct share_ask ask = {
		.want = { (const uint8_t *)&p->key, sizeof(p->key) },
		.about = (int)about,
	};
	struct buf text = { 0 };

	model_json_write(&share_ask_type, &ask, &text);
	/* The answer is not waited for. */
	ask_leader(d, REQUEST_SHARE, text.p, text.len);
	buf_fini(&text);
}

static void
on_goes_on(void *ctx, struct upload *u)
{
	struct daemon *d = ctx;
	struct share_pull *p = find(d, u);

	if (p == NULL || p->key == 0 || ev_now(d->loop) < p->told + TELL_S)
		return;
	p->told = ev_now(d->loop);
	tell(d, p, SHARE_GOES_ON);
}

/* The leader learns of a success by the node's list of images. */
static void
on_ended(void *ctx, struct upload *u, bool loaded)
{
	struct daemon *d = ctx;
	struct share_pull *p = find(d, u);

	if (p == NULL)
		return;
	if (!loaded && p->key != 0)
		tell(d, p, SHARE_GAVE_UP);
	list_remove(&p->link);
	mem_free(p);
}

/* ---- this node's identity -------------------------------------------- */

static void
tell_server(struct daemon *d)
{
	const struct share_identity *id = &d->share.identity;
	struct buf text = { 0 };

	if (id->chain == NULL || id->tokens.count == 0) {
		peer_listener_identity(d->share.server, NULL);
		return;
	}
	model_json_write(&share_identity_type, id, &text);
	peer_listener_identity(d->share.server, buf_cstr(&text));
	mem_wipe(text.p, text.len);
	buf_fini(&text);
}

void
share_trust(struct daemon *d, const struct trust_order *o)
{
	struct share_identity *id = &d->share.identity;
	struct arena *a = &d->share.arena;

	arena_wipe(a);
	*id = (struct share_identity){ .tokens = id->tokens };
	if (o->verb == TRUST_USE) {
		id->chain = arena_strdup(a, o->own_chain);
		id->roots = arena_strdup(a, o->roots);
		id->key.p = arena_dup(a, o->key.p, o->key.len);
		id->key.len = o->key.len;
	}
	tell_server(d);
}

void
share_keys(struct daemon *d, const struct gossip_order *o)
{
	static const char label[] = "to get images";
	char text[sizeof(label) + GOSSIP_KEY_LEN], hex[DIGEST_HEX_LEN + 1];

	arena_wipe(&d->share.token_arena);
	memcpy(text, label, sizeof(label));
	for (size_t i = 0; i < o->key_count && i < GOSSIP_KEYS_MAX; i++) {
		memcpy(text + sizeof(label), o->keys + i * GOSSIP_KEY_LEN,
		       GOSSIP_KEY_LEN);
		digest_of(text, sizeof(text), hex);
		d->share.tokens[i] = arena_strdup(&d->share.token_arena, hex);
	}
	mem_wipe(text, sizeof(text));
	mem_wipe(hex, sizeof(hex));
	d->share.identity.tokens = (struct strings){
		d->share.tokens,
		(uint32_t)min_u64(o->key_count, GOSSIP_KEYS_MAX),
	};
	tell_server(d);
}

struct share_identity *
share_identity(struct daemon *d)
{
	return d->share.identity.chain != NULL ? &d->share.identity : NULL;
}

const struct upload_helper *
share_helper(struct daemon *d)
{
	return &d->share.helper;
}

/* ---- the server ------------------------------------------------------ */

static int
start_server(void *ctx, int in_fd, int listen_fd)
{
	const struct daemon *d = ctx;
	char path[SELF_MAX];
	const char *const argv[] = { "swarm", "image-server", path, NULL };
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attr;
	sigset_t set;
	pid_t pid;
	int code;

	snprintf(path, sizeof(path), "%s/images", d->options.root);
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, in_fd, STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&actions, listen_fd, STDOUT_FILENO);
	posix_spawnattr_init(&attr);
	sigemptyset(&set);
	posix_spawnattr_setsigmask(&attr, &set);
	posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK);
	code = posix_spawn(&pid, d->self, &actions, &attr, (char *const *)argv,
			   environ);
	posix_spawnattr_destroy(&attr);
	posix_spawn_file_actions_destroy(&actions);
	if (code == 0)
		return pid;
	log_print(LOG_ERROR, "cannot give images to other nodes: %s",
		  strerror(code));
	return -code;
}

static void
on_manager(void *ctx, int fd)
{
	struct daemon *d = ctx;

	http_server_take(d->http, fd);
}

static void
on_trouble(void *ctx, const char *why)
{
	char holder[PORT_OWNER_TEXT_MAX], text[ERR_MSG_MAX];
	struct daemon *d = ctx;

	if (why == NULL) {
		log_print(LOG_INFO, "TCP port %d is free again, and used",
			  NODE_GOSSIP_PORT);
		inbox_add_port(&d->inbox, NULL);
		return;
	}
	if (port_owner_find(false, NODE_GOSSIP_PORT, holder))
		snprintf(text, sizeof(text), SHARE_PORT_HELD, NODE_GOSSIP_PORT,
			 holder);
	else
		snprintf(text, sizeof(text),
			 "cannot listen on TCP port %d, to give images to "
			 "other nodes: %s",
			 NODE_GOSSIP_PORT, why);
	log_print(LOG_ERROR, "%s", text);
	inbox_add_port(&d->inbox, text);
}

void
share_listen(struct daemon *d, const char *gossip_addr)
{
	const char *colon = strrchr(str_or(gossip_addr, ""), ':');
	uint64_t port = 0;

	if (colon != NULL &&
	    (!str_to_u64(colon + 1, &port) || port > UINT16_MAX))
		port = 0;
	peer_listener_listen(d->share.server, (uint16_t)port);
}

/* ---- start and end --------------------------------------------------- */

void
share_open(struct daemon *d)
{
	const struct peer_listener_config config = { .loop = d->loop,
						     .start = start_server,
						     .client = on_manager,
						     .trouble = on_trouble,
						     .ctx = d };

	list_init(&d->share.pulls);
	arena_init(&d->share.arena);
	arena_init(&d->share.token_arena);
	d->share.server = peer_listener_open(&config);
	d->share.helper = (struct upload_helper){
		.ask = on_ask,
		.goes_on = on_goes_on,
		.ended = on_ended,
		.ctx = d,
	};
}

void
share_close(struct daemon *d)
{
	if (d->share.server == NULL)
		return;
	peer_listener_close(d->share.server);
	arena_wipe(&d->share.arena);
	arena_wipe(&d->share.token_arena);
	list_each_safe (it, tmp, &d->share.pulls) {
		list_remove(it);
		mem_free(container_of(it, struct share_pull, link));
	}
}
