/* change_fuzz.c - any line as an instruction of a Dockerfile. Its result can
 * be written as JSON and read again. */
#include <stdint.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/protocol/image_change.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf text = { 0 };
	struct oci_config c = { 0 }, again = { 0 };
	struct err e;

	if (image_change(arena_strndup(&a, (const char *)data, size), &a, &c,
			 &e) < 0)
		return 0;
	model_json_write(&oci_config_type, &c, &text);
	check(model_json_read(&oci_config_type, text.p, text.len, &a, &again,
			      &e) == 0);
	return 0;
}
