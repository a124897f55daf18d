/* cdi_fuzz.c - a CDI file. Each name that the node reports must lead to its
 * device. */
#include "core/base/check.h"
#include "core/model/host/gpus.h"
#include "exec/oci/cdi.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	owned(arena_fini) struct arena a = { 0 };
	struct node_description d = { 0 };
	const struct cdi_file *found;
	struct cdi_file f;
	struct cdi_files all = { &f, 1 };
	struct err e;

	if (cdi_read("f", &(struct bytes){ data, size }, &a, &f, &e) < 0)
		return 0;
	cdi_describe(all, &a, &d);
	check(d.resources.generic.count <= d.cdi_names.count);
	for (uint32_t i = 0; i < d.cdi_names.count; i++) {
		check(cdi_is_name(d.cdi_names.v[i]));
		check(cdi_find(all, d.cdi_names.v[i], &found) != NULL);
	}
	return 0;
}
