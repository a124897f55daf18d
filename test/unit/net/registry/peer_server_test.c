/* peer_server_test.c - a node gives images to nodes of its cluster, and to
 * no other client. Over loopback, with real certificates. */
#include "net/remote/peer_server.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/registry/peer_source.h"
#include "net/registry/pull_impl.h"
#include "net/remote/api_proxy.h"
#include "exec/os/pass_fd.h"
#include "test/t.h"
#include "exec/os/message.h"

#define MANIFEST "{\"schemaVersion\": 2}"
#define HEX "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define LAYER_LEN 300000

/* ---- requests -------------------------------------------------------- */

T(requests_name_a_manifest_or_a_blob)
{
	static const struct {
		const char *method, *target, *range;
		const char *name; /* NULL: refused */
		const char *reference;
		bool blob;
		uint64_t from;
	} rows[] = {
		{ "GET", "/v2/docker.io/library/box/manifests/1", "",
		  "docker.io/library/box", "1", false, 0 },
		{ "GET", "/v2/r:5/box/blobs/sha256:" HEX, "bytes=17-",
		  "r:5/box", "sha256:" HEX, true, 17 },
		{ "GET", "/v2/a/blobs/x", "bytes=17-20", "a", "x", true, 0 },
		{ "GET", "/v2/a/blobs/x", "bytes=-5", "a", "x", true, 0 },
		{ "GET", "/v2/a/blobs/x", "bytes=99999999999999999999999999-",
		  "a", "x", true, 0 },
		{ "HEAD", "/v2/a/blobs/x", "", NULL, NULL, false, 0 },
		{ "GET", "/v2/a/blobs/", "", NULL, NULL, false, 0 },
		{ "GET", "/v2/blobs/x", "", NULL, NULL, false, 0 },
		{ "GET", "/v2/a/blobs/x/y", "", NULL, NULL, false, 0 },
		{ "GET", "/v2/a/tags/list", "", NULL, NULL, false, 0 },
		{ "GET", "/v2/", "", NULL, NULL, false, 0 },
		{ "GET", "/", "", NULL, NULL, false, 0 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct arena a = { 0 };
		struct peer_server_request w = { 0 };
		bool ok;

		T_ROW(rows[i].target);
		ok = peer_server_read(rows[i].method, rows[i].target,
				      rows[i].range, &a, &w);
		EQ(ok, rows[i].name != NULL);
		if (ok) {
			EQ_STR(w.name, rows[i].name);
			EQ_STR(w.reference, rows[i].reference);
			EQ(w.blob, rows[i].blob);
			EQ(w.from, rows[i].from);
		}
		arena_fini(&a);
	}
}

/* ---- what is served -------------------------------------------------- */

struct item {
	const char *p;
	size_t len, at;
};

static char layer[LAYER_LEN];

static int
find(const char *p, size_t len, void **ret)
{
	struct item *i = mem_new(sizeof(*i));

	*i = (struct item){ p, len, 0 };
	*ret = i;
	return 0;
}

static int
find_manifest(void *ctx, const char *name, const char *reference, void **ret,
	      struct err *e)
{
	(void)ctx;
	return str_eq(name, "docker.io/library/box") && str_eq(reference, "1")
		       ? find(MANIFEST, strlen(MANIFEST), ret)
		       : err_set(e, -ENOENT, "no");
}

static int
find_blob(void *ctx, const char *digest, void **ret, struct err *e)
{
	(void)ctx;
	return str_eq(digest, "sha256:" HEX) ? find(layer, sizeof(layer), ret)
					     : err_set(e, -ENOENT, "no");
}

static uint64_t
size_of(const void *it)
{
	return ((const struct item *)it)->len;
}

static int
read_some(void *it, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	struct item *i = it;

	(void)e;
	*ret_len = min_u64(cap, i->len - i->at);
	memcpy(p, i->p + i->at, *ret_len);
	i->at += *ret_len;
	return 0;
}

static const struct peer_server_source source = {
	.manifest = find_manifest,
	.blob = find_blob,
	.size = size_of,
	.read = read_some,
	.close = mem_free,
};

/* ---- two nodes ------------------------------------------------------- */

struct ca {
	struct cert_key key;
	char *pem;
};

struct credentials {
	struct buf chain, key;
	struct share_identity id;
};

#define NODE "aaaaaaaaaaaaaaaaaaaaaaaa1"

static const char *tokens[] = { "new", "old" };

static int64_t
wall_ns(void)
{
	return time(NULL) * NS_PER_S;
}

static void
ca_make(struct ca *ca)
{
	struct buf pem = { 0 };

	cert_key_make(&ca->key);
	cert_make_root(&ca->key, wall_ns(), &pem);
	ca->pem = buf_take(&pem);
}

static void
credentials_make_as(bool manager, const struct ca *ca, const char *cluster_id,
		    const char *token, struct credentials *ret)
{
	struct cert_subject s = { NODE, cluster_id, manager };
	struct buf csr = { 0 };
	struct cert_key key;
	struct err e;

	*ret = (struct credentials){ 0 };
	cert_key_make(&key);
	cert_make_request(&key, &csr);
	EQ(cert_sign(&ca->key, ca->pem, csr.p, csr.len, &s, wall_ns(),
		     3600 * NS_PER_S, &ret->chain, &e),
	   0);
	cert_key_write(&key, &ret->key);
	buf_fini(&csr);
	ret->id.chain = buf_cstr(&ret->chain);
	ret->id.roots = ca->pem;
	ret->id.key = (struct bytes){ (uint8_t *)ret->key.p, ret->key.len };
	for (size_t i = 0; i < ARRAY_LEN(tokens); i++)
		if (str_eq(token, tokens[i]))
			ret->id.tokens = (struct strings){ &tokens[i], 1 };
}

static void
credentials_free(struct credentials *p)
{
	buf_fini(&p->chain);
	buf_fini(&p->key);
}

static void
credentials_make(const struct ca *ca, const char *cluster_id, const char *token,
		 struct credentials *ret)
{
	credentials_make_as(false, ca, cluster_id, token, ret);
}

struct server {
	struct peer_server_config c;
	_Atomic int daemon_fd; /* gets connections to the API */
	int listen_fd;
	char addr[32];
	pthread_t thread;
};

/* Keeps daemon_fd open while another thread reads it. */
static pthread_mutex_t closing = PTHREAD_MUTEX_INITIALIZER;

static void
forget_fds(struct server *s)
{
	const int fds[] = { s->c.api_fd, s->c.api_end_fd, s->c.daemon_fd,
			    s->daemon_fd };

	pthread_mutex_lock(&closing);
	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		if (fds[i] >= 0)
			close(fds[i]);
	pthread_mutex_unlock(&closing);
}

static void *
run(void *ctx)
{
	struct server *s = ctx;
	struct err e;

	while ((s->c.fd = accept(s->listen_fd, NULL, NULL)) >= 0) {
		int api[2], daemon[2];

		EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, api), 0);
		EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, daemon), 0);
		s->c.api_fd = api[0];
		s->c.api_end_fd = api[1];
		s->c.daemon_fd = daemon[0];
		s->daemon_fd = daemon[1];
		(void)peer_server_run(&s->c, &e);
		forget_fds(s);
		close(s->c.fd);
	}
	return NULL;
}

static void
server_start(struct server *s, const struct credentials *p,
	     const char *cluster_id)
{
	struct sockaddr_in sa = { .sin_family = AF_INET };
	socklen_t len = sizeof(sa);
	struct err e;

	*s = (struct server){
		.c = { .cluster_id = cluster_id,
		       .tokens = { tokens, ARRAY_LEN(tokens) },
		       .source = &source },
		.listen_fd = socket(AF_INET, SOCK_STREAM, 0),
		.daemon_fd = -1,
	};
	EQ(tls_identity_new(p->id.chain, p->id.roots, p->id.key.p,
			    p->id.key.len, &s->c.identity, &e),
	   0);
	sa.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	EQ(bind(s->listen_fd, (struct sockaddr *)&sa, len), 0);
	EQ(listen(s->listen_fd, 8), 0);
	EQ(getsockname(s->listen_fd, (struct sockaddr *)&sa, &len), 0);
	snprintf(s->addr, sizeof(s->addr), "127.0.0.1:%u", ntohs(sa.sin_port));
	EQ(pthread_create(&s->thread, NULL, run, s), 0);
}

static void
server_stop(struct server *s)
{
	shutdown(s->listen_fd, SHUT_RDWR);
	pthread_join(s->thread, NULL);
	close(s->listen_fd);
	tls_identity_unref(s->c.identity);
}

/* Gets path from the server as a node with these papers. */
static int
get(const struct server *s, const struct credentials *as, const char *path,
    uint64_t from, struct buf *ret)
{
	struct registry r = { .dial.stop_fd = -1 };
	struct session_ask ask = { .what = "x", .path = path, .from = from };
	struct peer_source *peers = NULL;
	struct fetch *f;
	struct err e;
	int code;

	arena_init(&r.a);
	EQ(image_ref_parse("box:1", &r.a, &r.ref, &e), 0);
	EQ(peer_source_open(&as->id, &r, &peers, &e), 0);
	code = session_get(peer_source_node(peers, s->addr), &ask, &f, &e);
	if (code == 0) {
		code = fetch_all(f, LAYER_LEN, ret, &e);
		fetch_close(f);
	}
	peer_source_close(peers);
	arena_fini(&r.a);
	return code;
}

#define CLUSTER "cccccccccccccccccccccccc1"
#define OTHER "dddddddddddddddddddddddd1"

T(nodes_of_the_cluster_get_images)
{
	struct credentials mine, theirs;
	struct buf got = { 0 };
	struct server s;
	struct ca ca;

	for (size_t i = 0; i < sizeof(layer); i++)
		layer[i] = (char)(i * 7 >> 3);
	ca_make(&ca);
	credentials_make(&ca, CLUSTER, "new", &mine);
	credentials_make(&ca, CLUSTER, "old", &theirs);
	server_start(&s, &mine, CLUSTER);
	EQ(get(&s, &theirs, "manifests/1", 0, &got), 0);
	EQ_STR(buf_cstr(&got), MANIFEST);
	buf_clear(&got);
	EQ(get(&s, &theirs, "blobs/sha256:" HEX, 0, &got), 0);
	EQ(got.len, sizeof(layer));
	EQ(memcmp(got.p, layer, sizeof(layer)), 0);
	buf_clear(&got);
	EQ(get(&s, &theirs, "blobs/sha256:" HEX, 70001, &got), 0);
	EQ(got.len, sizeof(layer) - 70001);
	EQ(memcmp(got.p, layer + 70001, got.len), 0);
	EQ(get(&s, &theirs, "manifests/2", 0, &got), -ENOENT);
	server_stop(&s);
	buf_fini(&got);
	credentials_free(&mine);
	credentials_free(&theirs);
	cert_key_wipe(&ca.key);
	mem_free(ca.pem);
}

T(others_get_nothing)
{
	static const struct {
		const char *what, *cluster_id, *token;
		int ca;
	} rows[] = {
		{ "a removed node, whose token is too old", CLUSTER, "", 0 },
		{ "a node of another cluster by the same CA", OTHER, "new", 0 },
		{ "a node with another CA", CLUSTER, "new", 1 },
	};
	struct credentials mine, theirs;
	struct buf got = { 0 };
	struct server s;
	struct ca ca[2];

	ca_make(&ca[0]);
	ca_make(&ca[1]);
	credentials_make(&ca[0], CLUSTER, "new", &mine);
	server_start(&s, &mine, CLUSTER);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].what);
		credentials_make(&ca[rows[i].ca], rows[i].cluster_id,
				 rows[i].token, &theirs);
		theirs.id.roots = ca[0].pem;
		OK(get(&s, &theirs, "manifests/1", 0, &got) < 0);
		EQ(got.len, 0);
		credentials_free(&theirs);
	}
	server_stop(&s);
	credentials_free(&mine);
	buf_fini(&got);
	for (int i = 0; i < 2; i++) {
		cert_key_wipe(&ca[i].key);
		mem_free(ca[i].pem);
	}
}

/* ---- the API --------------------------------------------------------- */

static int
receive_client(const struct server *s)
{
	size_t count;
	int fd = -1;

	for (bool waits = true; waits; (void)usleep(1000)) {
		pthread_mutex_lock(&closing);
		waits = s->daemon_fd < 0 ||
			fd_receive(s->daemon_fd, &(char){ 0 }, 1, &fd, 1,
				   &count) == -EAGAIN;
		pthread_mutex_unlock(&closing);
	}
	return fd;
}

/* Stands for the daemon: sends back what it gets, until the client's end. */
static void *
echo(void *ctx)
{
	const struct server *s = ctx;
	static char piece[LAYER_LEN];
	ssize_t n = 1;
	int fd = -1;

	fd = receive_client(s);
	(void)fcntl(fd, F_SETFL, 0);
	while (n > 0) {
		n = recv(fd, piece, sizeof(piece), 0);
		if (n > 0)
			EQ(send(fd, piece, (size_t)n, 0), n);
	}
	close(fd);
	return NULL;
}

struct client {
	int fd;
	struct buf got;
};

static void *
read_all(void *ctx)
{
	struct client *c = ctx;
	ssize_t n;

	/* Slower than the other side, which then closes first. */
	while ((n = recv(c->fd, buf_room(&c->got, 4096), 4096, 0)) > 0) {
		c->got.len += (size_t)n;
		(void)usleep(100);
	}
	return NULL;
}

static void *
write_layer(void *ctx)
{
	const int *fd = ctx;

	/* A node that refuses closes the connection. */
	(void)send(*fd, layer, sizeof(layer), MSG_NOSIGNAL);
	(void)shutdown(*fd, SHUT_WR);
	return NULL;
}

static int
reach_as(struct server *s, const struct credentials *as, const char *node_id,
	 struct buf *ret)
{
	const struct api_proxy_order o = {
		.identity = as->id,
		.node_id = node_id,
		.addr = s->addr,
		.first = { (const uint8_t *)"first", 5 },
	};
	pthread_t reader, writer;
	struct client c = { 0 };
	int ends[2], r;
	struct err e;

	EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	EQ(setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &(int){ 0 }, sizeof(int)),
	   0);
	c.fd = ends[1];
	EQ(pthread_create(&reader, NULL, read_all, &c), 0);
	EQ(pthread_create(&writer, NULL, write_layer, &c.fd), 0);
	r = api_proxy(&o, ends[0], &e);
	close(ends[0]);
	pthread_join(writer, NULL);
	pthread_join(reader, NULL);
	close(ends[1]);
	*ret = c.got;
	return r;
}

/* Stands for the daemon: keeps the connection, and says nothing. */
static void *
take_client(void *ctx)
{
	const struct server *s = ctx;
	static int fd;

	fd = receive_client(s);
	return &fd;
}

/* Otherwise each client that goes away while its command is silent would leave
 * a process and a connection behind. */
T(a_client_that_goes_away_ends_its_connection)
{
	struct credentials mine, manager;
	struct api_proxy_order o;
	struct server s;
	pthread_t thread;
	int ends[2];
	void *kept;
	struct err e;
	struct ca ca;

	ca_make(&ca);
	credentials_make(&ca, CLUSTER, "new", &mine);
	credentials_make_as(true, &ca, CLUSTER, "new", &manager);
	server_start(&s, &mine, CLUSTER);
	EQ(pthread_create(&thread, NULL, take_client, &s), 0);
	EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	close(ends[1]);
	o = (struct api_proxy_order){ .identity = manager.id,
				      .node_id = NODE,
				      .addr = s.addr };
	EQ(api_proxy(&o, ends[0], &e), 0);
	pthread_join(thread, &kept);
	close(*(const int *)kept);
	close(ends[0]);
	server_stop(&s);
	credentials_free(&mine);
	credentials_free(&manager);
	cert_key_wipe(&ca.key);
	mem_free(ca.pem);
}

/* More data than all buffers on the way have room for, in both directions
 * simultaneously; then the client's end, which the other side sees. */
T(a_manager_reaches_the_api_of_a_node)
{
	struct credentials mine, manager, worker;
	struct buf got = { 0 };
	struct server s;
	pthread_t thread;
	struct ca ca;

	ca_make(&ca);
	credentials_make(&ca, CLUSTER, "new", &mine);
	credentials_make_as(true, &ca, CLUSTER, "new", &manager);
	credentials_make(&ca, CLUSTER, "new", &worker);
	server_start(&s, &mine, CLUSTER);
	EQ(reach_as(&s, &worker, NODE, &got), -EACCES);
	buf_fini(&got);
	EQ(reach_as(&s, &manager, "aaaaaaaaaaaaaaaaaaaaaaaa2", &got), -EACCES);
	buf_fini(&got);
	s.daemon_fd = -1;
	EQ(pthread_create(&thread, NULL, echo, &s), 0);
	EQ(reach_as(&s, &manager, NODE, &got), 0);
	pthread_join(thread, NULL);
	EQ(got.len, 5 + sizeof(layer));
	EQ(memcmp(got.p, "first", 5), 0);
	EQ(memcmp(got.p + 5, layer, sizeof(layer)), 0);
	buf_fini(&got);
	server_stop(&s);
	credentials_free(&mine);
	credentials_free(&manager);
	credentials_free(&worker);
	cert_key_wipe(&ca.key);
	mem_free(ca.pem);
}

/* ---- questions ------------------------------------------------------- */

/* The daemon: answers each question with the next answer. */
struct daemon {
	int ends[2]; /* its own, and that of the process that pulls */
	const char *const *answers;
	size_t asked;
};

static void *
answer_all(void *ctx)
{
	struct daemon *d = ctx;
	owned(arena_fini) struct arena a = { 0 };
	struct share_answer answer;
	struct image_report r;
	struct err e;

	while (message_receive(d->ends[0], &image_report_type, &a, &r, &e) ==
	       0) {
		const char *text = d->answers[d->asked];

		if (r.news != NEWS_ASKS)
			continue;
		d->asked++;
		EQ(model_json_read(&share_answer_type, text, strlen(text), &a,
				   &answer, &e),
		   0);
		EQ(message_send(d->ends[0], &share_answer_type, &answer), 0);
	}
	return NULL;
}

#define WAIT "{\"keys\":[{}],\"wait\":1}\n"
#define REGISTRY "{\"keys\":[{}]}\n"
#define NOBODY "{}\n"

/* Without a leader, the registry is asked immediately. A node that waits gives
 * a new leader some time. */
T(the_registry_is_asked_when_the_leader_says_so_or_is_not_there)
{
	static const struct {
		const char *answers[4];
		size_t asked;
	} rows[] = {
		{ { REGISTRY }, 1 },
		{ { NOBODY }, 1 },
		{ { WAIT, WAIT, REGISTRY }, 3 },
		{ { WAIT, NOBODY, REGISTRY }, 3 },
	};
	struct credentials mine;
	struct ca ca;

	ca_make(&ca);
	credentials_make(&ca, CLUSTER, "new", &mine);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct daemon d = { .answers = rows[i].answers };
		struct registry r = { .dial.stop_fd = -1 };
		struct pull p = { .r = &r };
		struct parts parts;
		pthread_t thread;
		struct err e;

		arena_init(&r.a);
		EQ(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, d.ends), 0);
		r.dial.stop_fd = p.out.report_fd = d.ends[1];
		EQ(image_ref_parse("box:1", &r.a, &r.ref, &e), 0);
		EQ(peer_source_open(&mine.id, &r, &r.peers, &e), 0);
		EQ(pthread_create(&thread, NULL, answer_all, &d), 0);
		EQ(peer_pull_parts(&p, SHARE_IMAGE, &parts, &e), 1);
		close(d.ends[1]);
		pthread_join(thread, NULL);
		EQ(d.asked, rows[i].asked);
		peer_source_close(r.peers);
		arena_fini(&r.a);
		close(d.ends[0]);
	}
	credentials_free(&mine);
	cert_key_wipe(&ca.key);
	mem_free(ca.pem);
}
