/*
 * lexicon.h - changes DNS records at the cluster's provider, by running Lexicon
 * (github.com/dns-lexicon/dns-lexicon) as a hook.
 *
 * A change first lists the name's records at the provider, and skips what is
 * already done. So it may be repeated, and may be based on an outdated answer.
 * It fails if that list contains another name, or if the list afterwards is not
 * exactly as intended.
 */
#ifndef CORE_MANAGER_SYSTEM_LEXICON_H
#define CORE_MANAGER_SYSTEM_LEXICON_H

#include "core/manager/system/hook.h"
#include "core/model/proxy/public_dns.h"

/* The features of the tasks that may change a zone. */
#define LEXICON_FOR_RECORDS "public-dns"
#define LEXICON_FOR_ACME "dns"

/* All values are free of blanks. If there is nothing to add or remove, the
 * provider must list exactly the values in keep. */
struct lexicon_change {
	const char *type, *name;
	struct strings add, remove;
	/* Unless this is empty, nothing is removed until the provider lists one
	 * of these values. They include add, and are all created if the name
	 * has no records. */
	struct strings keep;
};

struct lexicon_call {
	const char *feature;
	const struct dns_provider *provider;
	const char *zone;
	LIST_OF(struct lexicon_change) changes; /* a failure stops no other */
};

/* As hook_start(); hook_outcome() has the result. */
int lexicon_start(struct plan *p, const struct lexicon_call *call,
		  const char **ret_task_id, struct err *e);
/* Returns whether a task may be changing a zone. Many providers replace a whole
 * zone in each change, so only one may run at a time. */
bool lexicon_is_busy(const struct state *s);

#endif
