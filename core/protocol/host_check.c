/* host_check.c - see host_check.h. */
#include "core/protocol/host_check.h"

#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct checked_port
LOCAL_TYPE(checked_port, "CheckedPort",
	U64(number, "Number", 1, 0),
	BOOL(is_forwarded, "IsForwarded", 2, 0),
	BOOL(wants_visitor, "WantsVisitor", 3, 0),
	STRING(address, "Address", 4, 0),
	U64(own, "Own", 5, 0),
	U64(peer, "Peer", 6, 0),
	BOOL(has_visitor, "HasVisitor", 7, 0));
#undef THIS

#define THIS struct exposed_port
TYPE(exposed_port, "ExposedPort",
	U64(number, "Number", 1, 0),
	BOOL(is_udp, "IsUDP", 2, 0),
	STRING(address, "Address", 3, 0),
	U64(verdict, "Verdict", 4, 0));
#undef THIS

#define THIS struct checked_program
LOCAL_TYPE(checked_program, "CheckedProgram",
	STRING(task, "Task", 1, 0),
	I64(pid, "PID", 2, 0),
	STRING(stopped, "Stopped", 3, 0),
	STRING(task_id, "TaskID", 4, 0));
#undef THIS

#define THIS struct visit
LOCAL_TYPE(visit, "Visit",
	STRING(from, "From", 1, 0),
	STRING(to, "To", 2, 0),
	BOOL(is_completed, "IsCompleted", 3, 0),
	BOOL(is_repeated, "IsRepeated", 4, 0),
	BOOL(is_answered, "IsAnswered", 5, 0),
	STRING(device, "Device", 6, 0),
	BOOL(is_stalled, "IsStalled", 7, 0));
#undef THIS

#define THIS struct host_check_order
TYPE(host_check_order, "HostCheckOrder",
	U64(nonce, "Nonce", 1, 0),
	STRING(call, "Call", 2, 0),
	LIST(ports, "Ports", 3, 0, checked_port),
	STRINGS(addresses, "Addresses", 4, 0),
	STRINGS(insiders, "Insiders", 5, 0),
	BOOL(awaits_peer, "AwaitsPeer", 6, 0),
	BOOL(has_tasks, "HasTasks", 7, 0),
	STRING(ingress, "Ingress", 8, 0),
	STRINGS(down_hosts, "DownHosts", 9, 0),
	U64(timeout_ms, "PatienceMs", 10, 0),
	LIST(programs, "Programs", 11, 0, checked_program),
	BOOL(tries_runtime, "TriesRuntime", 12, 0),
	BOOL(takes_visits, "TakesVisits", 13, 0),
	BOOL(wants_answers, "WantsAnswers", 14, 0),
	BOOL(refuses_visitors, "RefusesVisitors", 15, 0),
	LIST(exposed, "Exposed", 16, 0, exposed_port),
	STRING(admission_error, "AdmissionError", 17, 0));
#undef THIS

#define THIS struct foreign_chain
LOCAL_TYPE(foreign_chain, "ForeignChain",
	STRING(family, "Family", 1, 0),
	STRING(table, "Table", 2, 0),
	STRING(name, "Name", 3, 0),
	U64(hook, "Hook", 4, 0));
#undef THIS

#define THIS struct firewall
LOCAL_TYPE(firewall, "Firewall",
	STRING(bridge, "Bridge", 1, 0),
	BOOL(has_ufw, "HasUFW", 2, 0),
	BOOL(has_firewalld, "HasFirewalld", 3, 0),
	BOOL(has_legacy, "HasLegacy", 4, 0),
	LIST(chains, "Chains", 5, 0, foreign_chain));
#undef THIS

#define THIS struct host_check_result
TYPE(host_check_result, "HostCheckResult",
	U64(nonce, "Nonce", 1, 0),
	BOOL(is_listening, "IsListening", 2, 0),
	LIST(findings, "Findings", 3, 0, finding),
	LIST(ports, "Ports", 4, 0, checked_port),
	BOOL(misses_ingress, "MissesIngress", 5, 0),
	STRING(default_route, "DefaultRoute", 6, 0),
	STRUCT(firewall, "Firewall", 7, 0, firewall),
	STRINGS(open_hosts, "OpenHosts", 8, 0),
	LIST(stopped, "Stopped", 9, 0, checked_program),
	LIST(visits, "Visits", 10, 0, visit),
	LIST(exposed, "Exposed", 11, 0, exposed_port),
	PTR(claims, "Claims", 12, 0, port_claims));
#undef THIS
/* clang-format on */

uint64_t
exposed_ports_hash(const struct exposed_ports *all)
{
	uint64_t hash = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct exposed_port *p = &all->v[i];
		const uint64_t words[] = { p->number, p->is_udp, p->verdict };
		const char *address = str_or(p->address, "");

		hash = hash_add(hash ^ HASH_BEGIN, words, sizeof(words));
		hash = hash_add(hash, address, strlen(address));
	}
	return hash;
}
