/* transcript_fuzz.c - what a remote shell prints, and addresses of hosts. */
#include <string.h>

#include "core/base/check.h"
#include "net/cli/machine/transcript.h"
#include "net/cli/ssh.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf text = { 0 };
	struct ssh_address to;
	const char *line;
	struct err e;

	for (size_t i = 0; i < len; i++)
		(void)transcript_add(&text, (char)p[i]);
	check(text.len <= TRANSCRIPT_MAX);
	line = transcript_last_line(&text);
	check(strchr(line, '\n') == NULL);
	if (ssh_address_read(ssh_url(line, &a), &a, &to, &e) == 0)
		check(to.host[0] != '-' && strpbrk(to.host, " $`;") == NULL);
	return 0;
}
