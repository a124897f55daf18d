/*
 * apparmor.h - the AppArmor profile of tasks, on hosts that have AppArmor. It
 * denies what no task needs, even as root and if another layer (capabilities,
 * seccomp, read-only mounts) has a gap: mounting, and writing to the host-wide
 * parts of /proc and /sys.
 */
#ifndef EXEC_HOST_APPARMOR_H
#define EXEC_HOST_APPARMOR_H

#include "core/base/buf.h"
#include "core/base/err.h"

#define APPARMOR_PROFILE "swarm-default"

/*
 * Returns true if the kernel has our profile. Loads it if that has not happened
 * since the host started, otherwise only reads two files. Returns false with an
 * empty e->msg if this host does not use AppArmor, and with a reason if the
 * profile could not be loaded: apparmor_parser failed or is missing. run is the
 * directory RUN, where the loaded text is kept.
 */
bool apparmor_load(const char *run, struct err *e);

#endif
