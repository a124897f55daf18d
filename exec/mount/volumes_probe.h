/*
 * volumes_probe.h - tests the disk of ROOT/volumes, which is dir. The functions
 * fail only if the disk has failed, not if it is full. They hang if the disk
 * hangs.
 */
#ifndef EXEC_MOUNT_VOLUMES_PROBE_H
#define EXEC_MOUNT_VOLUMES_PROBE_H

#include "core/protocol/volume/volume_report.h"

int volumes_probe_write(const char *dir, struct err *e);
/* Call this after a listing, because a listing treats an unreadable file as
 * absent. */
int volumes_probe_read(const char *dir, const struct volume_report *listed,
		       struct err *e);

#endif
