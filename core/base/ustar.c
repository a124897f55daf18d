/* ustar.c - see ustar.h. */
#include "core/base/ustar.h"

#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"

struct head {
	char name[USTAR_NAME_MAX], mode[8], uid[8], gid[8], size[12], mtime[12];
	char sum[8], type, link[100], magic[8], rest[USTAR_BLOCK - 265];
};
_Static_assert(sizeof(struct head) == USTAR_BLOCK, "a header is one block");

void
ustar_head(char ret[USTAR_BLOCK], const char *name, uint64_t size)
{
	bool dir = str_ends(name, "/");
	struct head h = { .type = dir ? '5' : '0' };
	const unsigned char *byte = (const unsigned char *)&h;
	char number[24];
	unsigned sum = 0;

	check(strlen(name) < USTAR_NAME_MAX);
	check(size < USTAR_SIZE_MAX);
	memcpy(h.name, name, strlen(name));
	memcpy(h.magic, "ustar\00000", sizeof(h.magic));
	memcpy(h.mode, dir ? "0000755" : "0000644", 8);
	memcpy(h.uid, "0000000", 8);
	memcpy(h.gid, "0000000", 8);
	memcpy(h.mtime, "00000000000", 12);
	/* Twelve digits without an end are enough for 64 GiB. */
	snprintf(number, sizeof(number), "%012llo", (unsigned long long)size);
	memcpy(h.size, number, sizeof(h.size));
	memset(h.sum, ' ', sizeof(h.sum));
	for (size_t i = 0; i < sizeof(h); i++)
		sum += byte[i];
	snprintf(h.sum, sizeof(h.sum), "%06o", sum & 0777777);
	memcpy(ret, &h, sizeof(h));
}
