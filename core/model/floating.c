/* floating.c - see floating.h. */
#include "core/model/floating.h"

#include <string.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/codec/fields.h"

NAMES(fitness, "unable", "starting", "last-resort", "ready");

/* clang-format off */
#define THIS struct floating_spec
TYPE(floating_spec, "AddressSpec",
	STRING(name, "Name", 1, 0),
	STRINGS(ips, "IPs", 2, 0),
	STRINGS(constraints, "Constraints", 3, OMIT),
	STRING(interface, "Interface", 4, OMIT),
	PTR(hook, "Hook", 5, OMIT, hook));
#undef THIS

#define THIS struct floating_status
LOCAL_TYPE(floating_status, "AddressStatus",
	STRING(address_id, "AddressID", 1, INTERNAL),
	ENUM(fitness, "State", 2, 0, fitness),
	STRING(reason, "Reason", 3, OMIT),
	STRING(code, "Code", 120, INTERNAL),
	BOOL(holds, "Holds", 4, INTERNAL),
	U64(mac, "MAC", 5, INTERNAL),
	U64(stranger, "Stranger", 6, INTERNAL),
	BOOL(finishes, "Finishes", 7, INTERNAL));
#undef THIS

#define THIS struct floating_report
TYPE(floating_report, "AddressReport",
	LIST(all, "All", 1, 0, floating_status));
#undef THIS

#define THIS struct floating_candidate
LOCAL_TYPE(floating_candidate, "AddressCandidate",
	STRING(node_id, "NodeID", 1, 0),
	STRING(hostname, "Hostname", 2, 0),
	BOOL(is_drained, "IsDrained", 3, INTERNAL),
	BOOL(gets_no_proxy, "GetsNoProxy", 5, INTERNAL),
	STRUCT(status, "Status", 4, 0, floating_status));
#undef THIS

#define THIS struct floating
TYPE(floating, "Address",
	EMBED(head, "head", 1, object, object_head_type),
	STRUCT(spec, "Spec", 2, 0, floating_spec),
	LIST(candidates, "Candidates", 3, OMIT, floating_candidate),
	STRING(holder, "Holder", 4, OMIT),
	TIME(since, "Since", 5, OMIT),
	STRING(move_to, "MoveTo", 6, OMIT),
	TIME(move_at, "MoveAt", 7, INTERNAL),
	STRING(task_id, "HookTaskID", 8, OMIT),
	STRING(assigns_to, "AssignsTo", 9, OMIT),
	STRING(failure, "HookFailure", 10, OMIT),
	U64(failures, "Failures", 11, INTERNAL),
	TIME(failed_at, "FailedAt", 12, INTERNAL),
	STRING(trouble, "Error", 13, OMIT));
#undef THIS

#define THIS struct floating_list
TYPE(floating_list, "AddressList",
	LIST(all, "All", 1, 0, floating));
#undef THIS
/* clang-format on */

const struct floating_candidate *
floating_candidate(const struct floating *f, const char *node_id)
{
	for (uint32_t i = 0; i < f->candidates.count; i++)
		if (str_eq(f->candidates.v[i].node_id, node_id))
			return &f->candidates.v[i];
	return NULL;
}

uint32_t
floating_count_ready(const struct floating *f)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < f->candidates.count; i++)
		count += f->candidates.v[i].status.fitness == FITNESS_READY;
	return count;
}

bool
floating_has_ip(const struct floating_spec *s, const char *ip)
{
	struct ip x, y;

	for (uint32_t i = 0; i < s->ips.count; i++)
		if (ip_parse(str_or(ip, ""), &x) && ip_parse(s->ips.v[i], &y) &&
		    memcmp(&x, &y, sizeof(x)) == 0)
			return true;
	return false;
}
