/* package_fuzz.c - the files of a release. */
#include "core/base/check.h"
#include "exec/archive/package.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(package_fini) struct package found = { 0 };
	struct err e;

	buf_put(&found.file, p, len);
	if (package_parse(&found, &e) == 0)
		check(found.machine != NULL && found.program.len > 0);
	return 0;
}
