/*
 * log_tidy.c - "swarm log-tidy" deletes logs of tasks that have ended; see
 * net/daemon/log_tidy.h. It exits with 1 if the disk is still nearly full.
 */
#include "net/daemon/log_tidy.h"

#include "core/base/time_text.h"
#include "core/model/disk_space.h"
#include "exec/host/host.h"
#include "exec/log/files.h"
#include "exec/log/kept.h"
#include "exec/os/clock.h"
#include "exec/os/log.h"
#include "exec/os/message.h"
#include "exec/runner/kept_layer.h"
#include "net/daemon/child/child.h"

static bool
is_nearly_full(const char *root)
{
	struct disk_space disk;

	return host_disk_space(root, &disk) && disk_is_short(&disk);
}

/* Logs go first, because layers may have a user's data. */
static void
expire_layers(const char *root)
{
	struct disk_space disk = { 0 };
	char size[TIME_TEXT_MAX];
	uint64_t freed;

	(void)host_disk_space(root, &disk); /* or its size is unknown */
	freed = kept_layers_expire(root, disk,
				   (uint64_t)(clock_wall_ns() / NS_PER_S));
	size_human(freed, size);
	if (freed > 0)
		log_print(LOG_INFO,
			  "deleted %s of files from replaced containers", size);
}

int
child_log_tidy(int argc, char **argv)
{
	owned(arena_fini) struct arena a = { 0 };
	struct log_tidy_order o = { 0 };
	struct disk_space disk = { 0 };
	char size[TIME_TEXT_MAX];
	uint64_t freed;
	struct err e;

	(void)argc, (void)argv;
	if (message_receive(MESSAGE_FD, &log_tidy_order_type, &a, &o, &e) < 0)
		return 2;
	(void)host_disk_space(o.root, &disk); /* or its size is unknown */
	freed = kept_expire(o.root, &disk, clock_wall_ns() / NS_PER_S);
	for (uint32_t i = 0; i < o.ended.count && is_nearly_full(o.root); i++)
		freed += log_files_drop_rotated(o.root, o.ended.v[i]);
	size_human(freed, size);
	if (freed > 0 && disk_is_short(&disk))
		log_print(LOG_INFO,
			  "the disk is nearly full: deleted %s of logs from "
			  "stopped tasks",
			  size);
	expire_layers(o.root);
	return is_nearly_full(o.root);
}
