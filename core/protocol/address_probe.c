/* address_probe.c - see address_probe.h. */
#include "core/protocol/address_probe.h"

#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct address_probe
TYPE(address_probe, "AddressProbe",
	STRING(address, "Address", 1, 0),
	U64(generation, "Generation", 2, 0),
	U64(passed, "Passed", 3, 0),
	U64(failed, "Failed", 4, 0),
	BOOL(is_pending, "IsPending", 5, 0));
#undef THIS

#define THIS struct address_probe_run
LOCAL_TYPE(address_probe_run, "AddressProbeRun",
	LIST(all, "All", 1, 0, address_probe));
#undef THIS
/* clang-format on */

const struct call_kind address_probe_call = { "probe-addresses",
					      &address_probe_run_type,
					      &address_probe_run_type, 10 };
