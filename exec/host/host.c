/* host.c - see host.h. */
#include "exec/host/host.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <linux/in6.h>
#include <stddef.h>
#include <stdlib.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/un.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "exec/os/build_id.h"
#include "exec/os/fs.h"
#include "core/model/naming.h"

#define OS_RELEASE_MAX 65536

static struct kvs
engine_labels(struct arena *a)
{
	return kvs_with(&(struct kvs){ 0 }, a, LABEL_BUILD,
			build_id(arena_alloc(a, BUILD_ID_MAX)));
}

void
host_describe(const char *hostname, const char *version, struct arena *a,
	      struct node_description *ret)
{
	static const struct plugin plugins[] = {
		{ "Log", "fluentd" },	  { "Log", "gelf" },
		{ "Log", "journald" },	  { "Log", "json-file" },
		{ "Log", "syslog" },	  { "Network", "bridge" },
		{ "Network", "host" },	  { "Network", "null" },
		{ "Network", "overlay" }, { "Volume", "local" },
	};
	struct utsname u;

	check(uname(&u) == 0);
	*ret = (struct node_description){ 0 };
	ret->hostname = arena_strdup(a, str_or(hostname, u.nodename));
	ret->platform.architecture = arena_strdup(a, u.machine);
	ret->platform.os = "linux";
	ret->resources.nano_cpus = sysconf(_SC_NPROCESSORS_ONLN) * NS_PER_S;
	ret->resources.memory_bytes =
		sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE);
	ret->engine.version = arena_strdup(a, version);
	ret->engine.labels = engine_labels(a);
	ret->engine.plugins.v = arena_dup(a, plugins, sizeof(plugins));
	ret->engine.plugins.count = ARRAY_LEN(plugins);
}

/* Returns the value of PRETTY_NAME= without quotes, or NULL. */
static const char *
pretty_name(const char *text, struct arena *a)
{
	static const char key[] = "PRETTY_NAME=";

	for (const char *p = text; *p != '\0'; p += strspn(p, "\n")) {
		size_t len = strcspn(p, "\n");

		if (str_starts(p, key)) {
			p += sizeof(key) - 1;
			len -= sizeof(key) - 1;
			if (len >= 2 && (*p == '"' || *p == '\'') &&
			    p[len - 1] == *p)
				return arena_strndup(a, p + 1, len - 2);
			return arena_strndup(a, p, len);
		}
		p += len;
	}
	return NULL;
}

static const char *
find_system(struct arena *a)
{
	static const char *const paths[] = { "/etc/os-release",
					     "/usr/lib/os-release" };
	const char *name = NULL;

	for (size_t i = 0; i < ARRAY_LEN(paths) && name == NULL; i++) {
		struct buf text = { 0 };
		struct err e;

		if (fs_read(paths[i], OS_RELEASE_MAX, &text, &e) == 0)
			name = pretty_name(buf_cstr(&text), a);
		buf_fini(&text);
	}
	return name;
}

/* Returns the source address of packets to this address, or NULL. Connecting a
 * datagram socket looks up the route without sending anything. */
static const char *
address_towards(struct sockaddr *to, socklen_t len, const void *its,
		struct arena *a)
{
	int fd = socket(to->sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	/* no temporary address (RFC 8981) */
	int lasting = IPV6_PREFER_SRC_PUBLIC;
	char text[INET6_ADDRSTRLEN];
	const char *found = NULL;

	if (fd < 0)
		return NULL;
	if (to->sa_family == AF_INET6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES,
				 &lasting, sizeof(lasting));
	if (connect(fd, to, len) == 0 && getsockname(fd, to, &len) == 0 &&
	    inet_ntop(to->sa_family, its, text, sizeof(text)) != NULL)
		found = arena_strdup(a, text);
	(void)close(fd);
	return found;
}

/* Returns the address of the default route, using unassigned destinations (RFC
 * 5737, RFC 3849). */
static const char *
find_addr(struct arena *a)
{
	struct sockaddr_in v4 = { .sin_family = AF_INET,
				  .sin_port = htons(9),
				  .sin_addr.s_addr = htonl(0xc0000201) };
	struct sockaddr_in6 v6 = {
		.sin6_family = AF_INET6,
		.sin6_port = htons(9),
		.sin6_addr.s6_addr = { 0x20, 0x01, 0x0d, 0xb8, [15] = 1 },
	};
	const char *found = address_towards((struct sockaddr *)&v4, sizeof(v4),
					    &v4.sin_addr, a);

	return found != NULL ? found
			     : address_towards((struct sockaddr *)&v6,
					       sizeof(v6), &v6.sin6_addr, a);
}

void
host_find_facts(struct arena *a, struct host_facts *ret)
{
	struct utsname u;

	check(uname(&u) == 0);
	ret->kernel_version = arena_strdup(a, u.release);
	ret->operating_system = find_system(a);
	ret->default_addr = find_addr(a);
}

static bool
look_up_into(const char *name, char ret[PATH_MAX])
{
	/* A supervisor has no tables of pointers: see etc/layout.ld. */
	static const char dirs[][16] = {
		"/usr/local/sbin", "/usr/local/bin", "/usr/sbin",
		"/usr/bin",	   "/sbin",	     "/bin",
	};

	for (size_t i = 0; i < ARRAY_LEN(dirs); i++)
		if (snprintf(ret, PATH_MAX, "%s/%s", dirs[i], name) <
			    PATH_MAX &&
		    access(ret, X_OK) == 0)
			return true;
	return false;
}

static const char *
look_up(const char *name, struct arena *a)
{
	char path[PATH_MAX];

	return look_up_into(name, path) ? arena_strdup(a, path) : NULL;
}

const char *
host_runtime_now(const char *path, char room[PATH_MAX])
{
	const char *slash = strrchr(path, '/');

	return slash != NULL && access(path, X_OK) < 0 &&
			       look_up_into(slash + 1, room)
		       ? room
		       : path;
}

const char *
host_runtime_in_use(const char *run)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *top = arena_printf(&a, "%s/runc", run), *name = NULL;
	DIR *dir = opendir(top);
	const struct dirent *d;

	while (dir != NULL && name == NULL && (d = readdir(dir)) != NULL) {
		if (d->d_name[0] == '.')
			continue;
		if (fs_exists(arena_printf(&a, "%s/%s/state.json", top,
					   d->d_name)))
			name = "runc";
		else if (fs_exists(arena_printf(&a, "%s/%s/status", top,
						d->d_name)))
			name = "crun";
	}
	if (dir != NULL)
		closedir(dir);
	return name;
}

int
host_find_runtime(const char *given, struct arena *a, const char **ret,
		  struct err *e)
{
	const char *path;

	if (!str_empty(given)) {
		path = strchr(given, '/') ? given : look_up(given, a);
		if (path == NULL || access(path, X_OK) != 0)
			return err_set(e, -ENOENT,
				       "the runtime %s is missing or cannot be "
				       "executed: check --runtime",
				       given);
	} else {
		path = look_up("runc", a);
		if (path == NULL)
			path = look_up("crun", a);
		if (path == NULL)
			return err_set(e, -ENOENT,
				       "no container runtime is installed: "
				       "install runc or crun, or name one "
				       "with --runtime PATH");
	}
	*ret = path;
	return 0;
}

int
host_make_dir(const char *path, unsigned mode, struct err *e)
{
	if (mkdir(path, mode) < 0 && errno != EEXIST)
		return err_set(e, -errno, "make the directory %s: %s", path,
			       strerror(errno));
	return 0;
}

int
host_notify(const char *text, struct err *e)
{
	const char *path = getenv("NOTIFY_SOCKET");
	struct sockaddr_un sun = { .sun_family = AF_UNIX };
	size_t len = path ? strlen(path) : 0;
	ssize_t sent;
	int fd;

	if (len == 0 || len >= sizeof(sun.sun_path))
		return 0;
	memcpy(sun.sun_path, path, len);
	if (sun.sun_path[0] == '@')
		sun.sun_path[0] = '\0';
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return err_set(e, -errno, "socket: %s", strerror(errno));
	sent = sendto(
		fd, text, strlen(text), MSG_NOSIGNAL, (void *)&sun,
		(socklen_t)(offsetof(struct sockaddr_un, sun_path) + len));
	(void)close(fd);
	if (sent < 0)
		return err_set(e, -errno, "notify %s: %s", path,
			       strerror(errno));
	return 0;
}

bool
host_disk_space(const char *path, struct disk_space *ret)
{
	struct statvfs v;

	if (statvfs(path, &v) < 0 || v.f_blocks == 0)
		return false;
	*ret = (struct disk_space){
		.total_bytes = v.f_blocks * v.f_frsize,
		.used_bytes = (v.f_blocks - v.f_bfree) * v.f_frsize,
		.free_bytes = v.f_bavail * v.f_frsize,
		.total_inodes = v.f_files,
		.free_inodes = v.f_favail,
	};
	return true;
}
