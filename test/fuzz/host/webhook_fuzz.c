/* webhook_fuzz.c - the refusals of a receiver of notifications. */
#include <string.h>

#include "core/base/check.h"
#include "net/fetch/webhook.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *reason = webhook_reason((struct bytes){ p, len },
					    "https://host/hush", "host", &a);

	if (reason == NULL)
		return 0;
	check(strstr(reason, "hush") == NULL);
	for (; *reason != '\0'; reason++)
		check(*reason >= ' ' && *reason < 0x7f);
	return 0;
}
