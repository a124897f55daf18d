/* task.c - the container of a proxy. */
#include "core/proxy/proxy.h"

#define BOOT_PATH "/boot.cfg"
/* HAProxy needs a listener to start. Its node adds all else to PROXY_DIR. */
#define BOOT_TEXT                                                              \
	"global\n\tstats socket " PROXY_DIR                                    \
	"/boot mode 600\n\tfd-hard-limit 200000\n"

/* The master stays root to bind the ports; its workers do not. */
struct system_task
proxy_describe(const char *node_id, const char *image, struct arena *a)
{
	const char *command[] = { "haproxy",
				  "-W",
				  "-db",
				  "-S",
				  (PROXY_DIR "/" PROXY_MASTER ",mode,600"),
				  "-f",
				  BOOT_PATH,
				  "-f",
				  PROXY_DIR };
	const char *kept[] = { "CAP_CHOWN",  "CAP_FOWNER",
			       "CAP_KILL",   "CAP_NET_BIND_SERVICE",
			       "CAP_SETGID", "CAP_SETUID" };
	const char *dropped[] = { "ALL" };
	const struct tmpfs_options tmpfs = { .mode = 0711 };
	struct system_task s = {
		.feature = PROXY_FEATURE,
		.node_id = node_id,
		.lasts = true,
		.container = { .image = image,
			       .command = { arena_dup(a, command,
						      sizeof(command)),
					    ARRAY_LEN(command) },
			       .user = "0:0",
			       .dir = "/",
			       .stop_signal = "SIGUSR1",
			       .read_only = true,
			       .capability_drop = { arena_dup(a, dropped,
							      sizeof(dropped)),
						    1 },
			       .capability_add = { arena_dup(a, kept,
							     sizeof(kept)),
						   ARRAY_LEN(kept) } },
	};

	system_mount(&s, SYSTEM_SOURCE_TEXT BOOT_TEXT, BOOT_PATH, a)
		->read_only = true;
	*array_add(&s.container.mounts, a) =
		(struct mount){ MOUNT_TMPFS, .target = PROXY_DIR,
				.tmpfs = arena_dup(a, &tmpfs, sizeof(tmpfs)) };
	return s;
}
