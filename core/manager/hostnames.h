/* hostnames.h - passes a slot's host name from task to task. The rules are in
 * core/model/stack/hostname.h. */
#ifndef CORE_MANAGER_HOSTNAMES_H
#define CORE_MANAGER_HOSTNAMES_H

struct slot;
struct work;

/* Returns the name for the slot's next task. It lasts as long as the plan. */
const char *hostnames_for_task(struct work *k, const struct slot *slot);
/* Stores the names in use that cannot be derived, so that they survive the
 * removal of the tasks. */
void hostnames_store(struct work *k);

#endif
