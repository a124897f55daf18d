/* resolve.c - resolves host names; see resolve.h. */
#include "net/socket/resolve.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "net/socket/address.h"
#include "core/overlay/resolv_conf.h"
#include "exec/os/random.h"

#define SERVERS_MAX 3
#define SEARCH_MAX 6
#define LINE_MAX_LEN 1024
#define CONF_MAX 16384
#define LINES_MAX 100000
#define DNS_PORT 53
#define TRIES 2
#define TRY_MS 800
#define STRAY_MAX 16 /* unrelated answers accepted per try */

/* The lookup of one name. */
struct resolve {
	const struct resolve_files *files;
	const char *host;
	int stop_fd;
	struct ip ips[DNS_ADDRESSES_MAX];
	size_t count;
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
		if (r->count < DNS_ADDRESSES_MAX &&
		    hosts_line(line, r->host, &r->ips[r->count]))
			r->count++;
	end(r->files->hosts);
	if (r->count == 0 && str_cmp_nocase(r->host, "localhost") == 0 &&
	    ip_parse("127.0.0.1", &r->ips[0]))
		r->count = 1;
}

/* ---- servers -------------------------------------------------------- */

/* Connected, so that only answers from this server arrive. The kernel chooses
 * the port. */
static int
server_socket(const struct ip *server)
{
	struct sockaddr_storage sa;
	socklen_t len = ip_to_socket(server, DNS_PORT, false, &sa);
	int fd = socket(sa.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
			0);

	if (fd < 0)
		return -errno;
	if (connect(fd, (struct sockaddr *)&sa, len) < 0) {
		int code = -errno;

		close(fd);
		return code;
	}
	return fd;
}

/* Returns 0, an error of dns_answer(), -ETIMEDOUT, or -ECANCELED if the
 * resolver is stopping. */
static int
hear(struct resolve *r, int fd, const uint8_t *query, size_t len)
{
	struct pollfd pfd[] = {
		{ .fd = fd, .events = POLLIN },
		{ .fd = r->stop_fd, .events = POLLIN },
	};
	uint8_t answer[DNS_ANSWER_MAX];

	for (int i = 0; i < STRAY_MAX; i++) {
		ssize_t n;
		int code;

		if (poll(pfd, ARRAY_LEN(pfd), TRY_MS) == 0)
			return -ETIMEDOUT;
		if (pfd[1].revents)
			return -ECANCELED;
		n = recv(fd, answer, sizeof(answer), 0);
		if (n < 0)
			return errno == EAGAIN || errno == EINTR ? -ETIMEDOUT
								 : -errno;
		code = dns_answer(answer, (size_t)n, query, len, r->ips,
				  &r->count);
		if (code != -EINVAL)
			return code;
	}
	return -EINVAL;
}

static int
ask(struct resolve *r, const struct ip *server, const char *name,
    enum dns_type type)
{
	uint8_t query[DNS_QUERY_MAX];
	size_t len = dns_query_write(query, (uint16_t)random_u64(), name, type);
	int fd, code;

	if (len == 0)
		return -ENOENT;
	fd = server_socket(server);
	if (fd < 0)
		return fd;
	if (send(fd, query, len, MSG_NOSIGNAL) < 0)
		code = -errno;
	else
		code = hear(r, fd, query, len);
	close(fd);
	return code;
}

/* Returns the first useful answer of any server, or -ENOENT if the name does
 * not exist. */
static int
ask_servers(struct resolve *r, const struct servers *rc, const char *name,
	    enum dns_type type)
{
	int code = -ETIMEDOUT;

	for (int try = 0; try < TRIES; try++) {
		for (size_t i = 0; i < rc->server_count; i++) {
			code = ask(r, &rc->servers[i], name, type);
			if (code == 0 || code == -ENOENT || code == -ECANCELED)
				return code;
		}
	}
	return code;
}

static int
ask_name(struct resolve *r, const struct servers *rc, const char *name)
{
	int code = ask_servers(r, rc, name, DNS_TYPE_A);

	if (code == -ECANCELED || code == -ENOENT)
		return code;
	/* most names have IPv4 addresses: skip the second query */
	if (r->count == 0)
		code = ask_servers(r, rc, name, DNS_TYPE_AAAA);
	if (code == 0 && r->count == 0)
		code = -ENOENT;
	return code;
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
	if (r.count == 0) {
		read_conf(f->conf, &rc);
		code = ask_all(&r, &rc);
	}
	if (r.count == 0)
		return err_set(e, code,
			       code == -ENOENT
				       ? "the name %s is not known"
				       : "the name %s was not resolved: no "
					 "server of /etc/resolv.conf answers",
			       host);
	memcpy(ret->ips, r.ips, sizeof(ret->ips));
	ret->count = r.count;
	return 0;
}
