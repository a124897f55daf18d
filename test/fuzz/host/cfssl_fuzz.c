/* cfssl_fuzz.c - the answers of an external CA. */
#include "core/base/check.h"
#include "core/base/str.h"
#include "net/fetch/cfssl.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *pem;
	struct err e;

	if (cfssl_read((struct bytes){ p, len }, &a, &pem, &e) == 0)
		check(str_ends(pem, "\n"));
	return 0;
}
