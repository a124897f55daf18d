/* resolve.c - resolves host names; see resolve.h. */
#include "net/socket/resolve.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/socket/address.h"
#include "core/overlay/resolv_conf.h"
#include "exec/os/random.h"

#define SERVERS_MAX 3
#define SEARCH_MAX 6
#define LINE_MAX_LEN 1024
#define CONF_MAX 16384
#define LINES_MAX 100000
#define DNS_PORT 53
#define TIMEOUT_MS 5000 /* for one question, with all servers */
/* For IPv6 addresses, if there is an IPv4 address with a route: some servers
 * never answer that question. */
#define SECOND_MS 500
#define AGAIN_MS 800   /* until the question is sent to the next server */
#define STRAY_MAX 64   /* unrelated answers accepted per question */
#define TRUNCATED 0x02 /* in the third byte of an answer */
#define ANY_PORT 9

/* The lookup of one name. */
struct resolve {
	const struct resolve_files *files;
	const char *host;
	int stop_fd;
	struct resolved found;
};

struct servers {
	struct ip servers[SERVERS_MAX];
	size_t server_count;
	char search[SEARCH_MAX][DNS_NAME_MAX + 1];
	size_t search_count;
};

/* ---- configuration files -------------------------------------------- */

static void
add_server(struct servers *rc, const char *word)
{
	if (rc->server_count < SERVERS_MAX &&
	    ip_parse(word, &rc->servers[rc->server_count]))
		rc->server_count++;
}

static void
add_search(struct servers *rc, const char *word)
{
	if (rc->search_count < SEARCH_MAX && strlen(word) <= DNS_NAME_MAX)
		snprintf(rc->search[rc->search_count++], DNS_NAME_MAX + 1, "%s",
			 word);
}

/* Returns the next line, or NULL at the end or if f is NULL. */
static char *
next_line(FILE *f, char line[LINE_MAX_LEN], int *count)
{
	if (f == NULL || ++*count > LINES_MAX)
		return NULL;
	return fgets(line, LINE_MAX_LEN, f);
}

/* Several threads may read the same file: each reads all of it. */
static void
begin(FILE *f)
{
	if (f == NULL)
		return;
	flockfile(f);
	rewind(f);
}

static void
end(FILE *f)
{
	if (f != NULL)
		funlockfile(f);
}

static void
read_conf(FILE *f, struct servers *rc)
{
	owned(arena_fini) struct arena a = { 0 };
	char text[CONF_MAX];
	struct resolv_conf c;

	begin(f);
	text[f != NULL ? fread(text, 1, sizeof(text) - 1, f) : 0] = '\0';
	end(f);
	c = resolv_conf_read(text, &a);
	memset(rc, 0, sizeof(*rc));
	for (uint32_t i = 0; i < c.nameservers.count; i++)
		add_server(rc, c.nameservers.v[i]);
	for (uint32_t i = 0; i < c.search.count; i++)
		add_search(rc, c.search.v[i]);
	if (rc->server_count == 0)
		add_server(rc, "127.0.0.1");
}

static void
look_in_hosts(struct resolve *r)
{
	char line[LINE_MAX_LEN];
	int count = 0;

	begin(r->files->hosts);
	while (next_line(r->files->hosts, line, &count) != NULL)
		if (r->found.count < DNS_ADDRESSES_MAX &&
		    hosts_line(line, r->host, &r->found.ips[r->found.count]))
			r->found.count++;
	end(r->files->hosts);
	if (r->found.count == 0 && str_cmp_nocase(r->host, "localhost") == 0 &&
	    ip_parse("127.0.0.1", &r->found.ips[0]))
		r->found.count = 1;
}

/* ---- routes --------------------------------------------------------- */

/* Returns a socket, or -errno. A TCP connection is still being made. */
static int
connected(const struct ip *ip, uint16_t port, int type)
{
	struct sockaddr_storage sa;
	socklen_t len = ip_to_socket(ip, port, false, &sa);
	int fd = socket(sa.ss_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -errno;
	if (connect(fd, (struct sockaddr *)&sa, len) < 0 &&
	    errno != EINPROGRESS) {
		int code = -errno;

		close(fd);
		return code;
	}
	return fd;
}

/* Connecting a UDP socket looks up the route, and sends nothing. */
static bool
has_route(const struct ip *ip)
{
	own_fd int fd = connected(ip, ANY_PORT, SOCK_DGRAM);

	return fd >= 0;
}

/* Removes the addresses without a route, unless that leaves none. Returns
 * whether those that are left have one. */
static bool
keep_routed(struct resolved *r)
{
	size_t kept = 0;

	for (size_t i = 0; i < r->count; i++)
		if (has_route(&r->ips[i]))
			r->ips[kept++] = r->ips[i];
	if (kept > 0)
		r->count = kept;
	return kept > 0;
}

/* ---- one question --------------------------------------------------- */

struct question {
	const struct servers *rc;
	int stop_fd;
	uint64_t until_ms;
	uint8_t query[DNS_QUERY_MAX];
	size_t len;
	/* A socket stays open, so that a late answer counts. It is connected,
	 * so that only its server's arrive. -1: not asked yet, or failed. */
	int fds[SERVERS_MAX];
	bool failed[SERVERS_MAX];
	struct resolved found;
	struct arena *a; /* for texts; NULL: they are not wanted */
	struct strings texts;
	uint32_t ttl_s;
};

static int
take_answer(struct question *q, const uint8_t *p, size_t len)
{
	int code = dns_answer(p, len, q->query, q->len, q->found.ips,
			      &q->found.count);
	struct dns_question asked;

	if (code == 0 && q->a != NULL &&
	    dns_question_read(q->query, q->len, &asked)) {
		q->texts = dns_texts_read(p, len, &asked, q->a);
		q->ttl_s = dns_ttl_read(p, len, &asked);
	}
	return code;
}

/* The last of v is stop_fd. Returns 0, -ETIMEDOUT or -ECANCELED. */
static int
wait_until(struct pollfd *v, size_t count, uint64_t until_ms)
{
	int n;

	do {
		uint64_t now = clock_mono_ms();

		n = now < until_ms ? poll(v, count, (int)(until_ms - now)) : 0;
	} while (n < 0 && errno == EINTR);
	return n <= 0 ? -ETIMEDOUT : v[count - 1].revents ? -ECANCELED : 0;
}

/* Returns the length of a whole answer over TCP, or 0 if more is to come. */
static size_t
whole_len(const struct buf *in)
{
	const uint8_t *p = (const uint8_t *)in->p;
	size_t len = in->len >= 2 ? (size_t)(p[0] << 8 | p[1]) : 0;

	return in->len >= len + 2 ? len : 0;
}

/* For an answer that does not fit in a packet (RFC 7766). */
static int
ask_by_tcp(struct question *q, const struct ip *server)
{
	own_fd int fd = connected(server, DNS_PORT, SOCK_STREAM);
	struct pollfd v[] = { { fd, POLLOUT, 0 }, { q->stop_fd, POLLIN, 0 } };
	uint8_t out[2 + DNS_QUERY_MAX] = { (uint8_t)(q->len >> 8),
					   (uint8_t)q->len };
	owned(buf_fini) struct buf in = { 0 };
	int code = fd < 0 ? fd : wait_until(v, ARRAY_LEN(v), q->until_ms);

	memcpy(out + 2, q->query, q->len);
	if (code == 0 && send(fd, out, 2 + q->len, MSG_NOSIGNAL) < 0)
		code = -errno;
	v[0].events = POLLIN;
	while (code == 0 && whole_len(&in) == 0) {
		ssize_t n;

		code = wait_until(v, ARRAY_LEN(v), q->until_ms);
		n = recv(fd, buf_room(&in, DNS_ANSWER_MAX), DNS_ANSWER_MAX, 0);
		if (code == 0 && (n <= 0 || in.len > UINT16_MAX))
			code = -EPIPE;
		in.len += n > 0 ? (size_t)n : 0;
	}
	return code < 0 ? code
			: take_answer(q, (const uint8_t *)in.p + 2,
				      whole_len(&in));
}

static void
give_up(struct question *q, size_t server)
{
	fs_closep(&q->fds[server]);
	q->failed[server] = true;
}

/* Returns the result of dns_answer(), or that the server is of no help. */
static int
receive(struct question *q, size_t server)
{
	uint8_t answer[DNS_ANSWER_MAX];
	ssize_t n = recv(q->fds[server], answer, sizeof(answer), 0);
	int code;

	if (n < 0)
		return errno == EAGAIN ? -EINVAL : -EAGAIN;
	code = take_answer(q, answer, (size_t)n);
	if (code != 0 || q->found.count > 0 || !(answer[2] & TRUNCATED))
		return code;
	code = ask_by_tcp(q, &q->rc->servers[server]);
	return code == 0 || code == -ENOENT || code == -ECANCELED ? code
								  : -EAGAIN;
}

/* Listens to all servers that were asked. Fails with -ETIMEDOUT, or with
 * -EAGAIN as soon as one of them has failed. */
static int
hear(struct question *q, uint64_t until_ms)
{
	size_t count = q->rc->server_count;
	struct pollfd v[SERVERS_MAX + 1];
	int code = -EINVAL;

	for (size_t i = 0; i <= count; i++)
		v[i] = (struct pollfd){ i < count ? q->fds[i] : q->stop_fd,
					POLLIN, 0 };
	for (int strays = 0; code == -EINVAL && strays < STRAY_MAX; strays++) {
		size_t from = 0;

		code = wait_until(v, count + 1, until_ms);
		if (code < 0)
			return code;
		while (v[from].revents == 0)
			from++;
		code = receive(q, from);
		if (code == -EAGAIN)
			give_up(q, from);
	}
	return code;
}

/* Sends the question to the first server from *next on that has not failed.
 * Returns false if all have. */
static bool
send_next(struct question *q, size_t *next)
{
	for (size_t n = 0; n < q->rc->server_count; n++) {
		size_t i = (*next)++ % q->rc->server_count;

		if (q->failed[i])
			continue;
		if (q->fds[i] < 0)
			q->fds[i] = connected(&q->rc->servers[i], DNS_PORT,
					      SOCK_DGRAM);
		if (q->fds[i] >= 0 &&
		    send(q->fds[i], q->query, q->len, MSG_NOSIGNAL) >= 0)
			return true;
		give_up(q, i);
	}
	return false;
}

/* Takes the first useful answer of any server. Fails with -ENOENT if the name
 * does not exist. */
static int
ask(struct question *q, const char *name, enum dns_type type, uint64_t ms)
{
	int code = -ETIMEDOUT;
	size_t next = 0;

	q->until_ms = clock_mono_ms() + ms;
	q->len = dns_query_write(q->query, (uint16_t)random_u64(), name, type);
	if (q->len == 0)
		return -ENOENT;
	for (size_t i = 0; i < SERVERS_MAX; i++)
		q->fds[i] = -1;
	while ((code == -ETIMEDOUT || code == -EAGAIN) &&
	       clock_mono_ms() < q->until_ms && send_next(q, &next))
		code = hear(q,
			    min_u64(clock_mono_ms() + AGAIN_MS, q->until_ms));
	for (size_t i = 0; i < SERVERS_MAX; i++)
		give_up(q, i);
	return code;
}

/* ---- one name ------------------------------------------------------- */

/* Takes from both in turn, so that a family that does not work delays a caller
 * by one address only. */
static void
interleave(const struct resolved *a, const struct resolved *b,
	   struct resolved *ret)
{
	for (size_t i = 0; i < 2 * DNS_ADDRESSES_MAX; i++) {
		const struct resolved *from = i % 2 == 0 ? a : b;

		if (i / 2 < from->count && ret->count < DNS_ADDRESSES_MAX)
			ret->ips[ret->count++] = from->ips[i / 2];
	}
}

static int
ask_name(struct resolve *r, const struct servers *rc, const char *name)
{
	struct question four = { .rc = rc, .stop_fd = r->stop_fd }, six = four;
	int code = ask(&four, name, DNS_TYPE_A, TIMEOUT_MS), second;

	if (code == -ECANCELED || code == -ENOENT || code == -ETIMEDOUT)
		return code;
	second = ask(&six, name, DNS_TYPE_AAAA,
		     keep_routed(&four.found) ? SECOND_MS : TIMEOUT_MS);
	if (second == -ECANCELED)
		return second;
	interleave(&four.found, &six.found, &r->found);
	if (r->found.count > 0)
		return 0;
	return code < 0 ? code : second < 0 ? second : -ENOENT;
}

/* Tries a name with a dot as it is first, one without a dot with the search
 * domains first. */
static int
ask_all(struct resolve *r, const struct servers *rc)
{
	bool dotted = strchr(r->host, '.') != NULL;
	char name[2 * DNS_NAME_MAX + 2];
	int code = dotted ? ask_name(r, rc, r->host) : -ENOENT;

	for (size_t i = 0; code == -ENOENT && i < rc->search_count; i++) {
		if (str_ends(r->host, "."))
			break;
		snprintf(name, sizeof(name), "%s.%s", r->host, rc->search[i]);
		code = ask_name(r, rc, name);
	}
	if (code == -ENOENT && !dotted)
		code = ask_name(r, rc, r->host);
	return code;
}

/* ---- the whole ------------------------------------------------------- */

void
resolve_open(struct resolve_files *ret)
{
	ret->hosts = fopen("/etc/hosts", "re");
	ret->conf = fopen("/etc/resolv.conf", "re");
}

void
resolve_close(struct resolve_files *f)
{
	if (f->hosts != NULL)
		fclose(f->hosts);
	if (f->conf != NULL)
		fclose(f->conf);
	*f = (struct resolve_files){ 0 };
}

int
resolve_host(const struct resolve_files *f, const char *host, int stop_fd,
	     struct resolved *ret, struct err *e)
{
	struct resolve r = { .files = f, .host = host, .stop_fd = stop_fd };
	struct servers rc;
	int code = 0;

	look_in_hosts(&r);
	if (r.found.count == 0) {
		read_conf(f->conf, &rc);
		code = ask_all(&r, &rc);
	}
	if (r.found.count == 0)
		return err_set(e, code,
			       code == -ENOENT
				       ? "the name %s is not known"
				       : "the name %s was not resolved: no "
					 "server in /etc/resolv.conf responded",
			       host);
	(void)keep_routed(&r.found); /* or the caller says that there is none */
	*ret = r.found;
	return 0;
}

bool
resolve_records(const struct resolve_files *f, const struct resolve_ask *what,
		struct arena *a, struct resolve_answer *ret)
{
	struct servers rc = { .server_count = 1 };
	struct question q = { .rc = &rc, .stop_fd = what->stop_fd, .a = a };
	int code;

	if (what->server != NULL)
		rc.servers[0] = *what->server;
	else
		read_conf(f->conf, &rc);
	code = ask(&q, what->name, what->type, TIMEOUT_MS);
	if (code < 0 && code != -ENOENT)
		return false;
	*ret = (struct resolve_answer){ q.found, q.texts, q.ttl_s };
	return true;
}
