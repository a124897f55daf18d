/* peers_message.c - see peers_message.h: the field tables, and which field each
 * kind of message needs. */
#include "core/node/link/peers_message.h"

#include <errno.h>

#include "core/base/check.h"
#include "core/codec/fields.h"
#include "core/model/floating.h"
#include "core/model/rollout.h"

/* clang-format off */

/* One row per kind: the suffix of its enum message_kind; its name, which is
 * sent to other nodes and so never changes; and the field that it needs (kind:
 * none). The name "examine" is retired. */
#define KINDS(ROW)							\
	ROW(HELLO, "hello", hello)					\
	ROW(DONE, "done", done)						\
	ROW(ENROLL, "enroll", enroll)					\
	ROW(RENEW, "renew", enroll)					\
	ROW(ENROLLED, "enrolled", enrolled)				\
	ROW(RAFT, "raft", raft)						\
	ROW(RAFT_JOIN, "raft-join", raft_join)				\
	ROW(RAFT_GONE, "raft-gone", kind)				\
	ROW(LEAVE, "leave", kind)					\
	ROW(REQUEST, "request", request)				\
	ROW(REPLY, "reply", reply)					\
	ROW(REQUEST_GONE, "request-gone", kind)				\
	ROW(SESSION, "session", session)				\
	ROW(HEARTBEAT, "heartbeat", heartbeat)				\
	ROW(STATUSES, "statuses", statuses)				\
	ROW(SETTINGS, "settings", settings)				\
	ROW(ASSIGN, "assign", assign)					\
	ROW(SESSION_LOST, "session-lost", kind)				\
	ROW(LOGS, "logs", logs)						\
	ROW(LOG_PIECE, "log-piece", logs)				\
	ROW(LOGS_STOP, "logs-stop", logs)				\
	ROW(RELAY, "relay", relay)					\
	ROW(HEARD, "heard", heartbeat)					\
	ROW(MORE, "more", logs)						\
	ROW(APPLIED, "applied", applied)				\
	ROW(DOCTOR_CHECK, "doctor-check", doctor_check)			\
	ROW(FINDINGS, "findings", findings)				\
	ROW(ATTACH, "attach", request)					\
	ROW(CHALLENGE, "challenge", claim)				\
	ROW(CLAIM, "claim", claim)

#define NAME(kind, name, field) [MESSAGE_##kind] = name,
#define NEEDS(kind, name, field) \
	[MESSAGE_##kind] = offsetof(struct message, field),

static const char *const names[MESSAGE_KIND_COUNT] = { KINDS(NAME) };
static const size_t needs[MESSAGE_KIND_COUNT] = { KINDS(NEEDS) };
const struct enum_names message_kind_names = { names, MESSAGE_KIND_COUNT, 0 };

#define THIS struct hello_body
LOCAL_TYPE(hello_body, "Hello",
	U64(wire_version, "WireVersion", 1, 0),
	STRING(version, "Version", 2, 0),
	U64(raft_id, "RaftID", 3, 0),
	STRING(manager_addr, "ManagerAddr", 4, 0),
	U64(gossip_port, "GossipPort", 5, 0),
	STRING(seen, "Seen", 6, 0),
	U64(forces, "Forces", 7, 0));
#undef THIS

#define THIS struct claim_body
LOCAL_TYPE(claim_body, "Claim",
	U64(token, "Token", 1, 0),
	U64(contest, "Contest", 2, 0),
	STRING(place, "Place", 3, 0),
	U64(forces, "Forces", 4, 0),
	U64(age_ms, "Age", 5, 0),
	BOOL(has_moved, "HasMoved", 6, 0),
	BOOL(is_admitted, "IsAdmitted", 7, 0),
	BOOL(is_clone, "IsClone", 8, 0));
#undef THIS

#define THIS struct done_body
LOCAL_TYPE(done_body, "Done",
	I64(code, "Code", 1, 0),
	STRING(err, "Err", 2, 0));
#undef THIS

#define THIS struct enroll_body
LOCAL_TYPE(enroll_body, "Enroll",
	STRING(token, "Token", 1, 0),
	BYTES(csr, "CSR", 2, 0),
	ENUM(availability, "Availability", 3, 0, node_availability),
	STRING(hostname, "Hostname", 4, 0),
	STRING(key, "Key", 5, 0),
	STRING(version, "Version", 6, 0),
	BOOL(witness, "Witness", 50, 0),
	STRING(data_addr, "DataAddr", 160, OMIT),
	BOOL(can_encrypt, "CanEncrypt", 161, OMIT));
#undef THIS

#define THIS struct peer_addr
LOCAL_TYPE(peer_addr, "PeerAddr",
	STRING(node_id, "NodeID", 1, 0),
	STRING(addr, "Addr", 2, 0));
#undef THIS

#define THIS struct enrolled_body
LOCAL_TYPE(enrolled_body, "Enrolled",
	STRING(node_id, "NodeID", 1, 0),
	STRING(cluster_id, "ClusterID", 2, 0),
	BOOL(manager, "Manager", 3, 0),
	STRING(chain, "Chain", 4, 0),
	STRING(roots, "Roots", 5, 0),
	TIME(not_before, "NotBefore", 6, 0),
	TIME(not_after, "NotAfter", 7, 0),
	BYTES(issuer_subject, "IssuerSubject", 8, 0),
	BYTES(issuer_public_key, "IssuerPublicKey", 9, 0),
	LIST(managers, "Managers", 10, 0, peer_addr),
	STRING(namesake, "Namesake", 11, 0));
#undef THIS

#define THIS struct raft_entry_body
LOCAL_TYPE(raft_entry_body, "RaftEntry",
	U64(index, "Index", 1, 0),
	U64(term, "Term", 2, 0),
	U64(kind, "Kind", 3, 0),
	BYTES(data, "Data", 4, 0));
#undef THIS

#define THIS struct raft_body
LOCAL_TYPE(raft_body, "Raft",
	U64(type, "Type", 1, 0),
	U64(from, "From", 2, 0),
	U64(to, "To", 3, 0),
	U64(term, "Term", 4, 0),
	BOOL(pre, "Pre", 5, 0),
	BOOL(ok, "Ok", 6, 0),
	U64(index, "Index", 7, 0),
	U64(index_term, "IndexTerm", 8, 0),
	U64(commit, "Commit", 9, 0),
	U64(match, "Match", 10, 0),
	LIST(entries, "Entries", 11, 0, raft_entry_body),
	BOOL(transfer, "Transfer", 12, 0),
	BOOL(done, "Done", 13, 0),
	U64(round, "Round", 14, 0),
	U64(offset, "Offset", 15, 0),
	BYTES(members, "Members", 16, 0),
	BYTES(data, "Data", 17, 0));
#undef THIS

#define THIS struct gone_body
LOCAL_TYPE(gone_body, "Gone",
	U64(forces, "Forces", 1, 0),
	PTR(manager, "Manager", 2, 0, peer_addr));
#undef THIS

#define THIS struct raft_join_body
LOCAL_TYPE(raft_join_body, "RaftJoin",
	U64(raft_id, "RaftID", 1, 0),
	STRING(manager_addr, "ManagerAddr", 2, 0),
	STRING(version, "Version", 3, 0));
#undef THIS

#define THIS struct request_body
LOCAL_TYPE(request_body, "Request",
	STRING(key, "Key", 1, 0),
	U64(op, "Op", 2, 0),
	STRING(target, "Target", 3, 0),
	KVS(query, "Query", 4, 0),
	BYTES(body, "Body", 5, 0),
	U64(api_minor, "ApiMinor", 6, 0),
	BOOL(head, "Head", 7, 0),
	STRING(registry_auth, "RegistryAuth", 8, 0),
	BOOL(resent, "Resent", 9, 0),
	STRING(login, "Login", 10, 0),
	U64(caller, "Caller", 11, 0),
	STRING(source, "Source", 12, 0),
	STRING(user_id, "UserID", 13, 0),
	U64(role, "Role", 14, 0));
#undef THIS

#define THIS struct reply_body
LOCAL_TYPE(reply_body, "Reply",
	U64(status, "Status", 1, 0),
	BYTES(body, "Body", 2, 0),
	BOOL(ended, "Ended", 3, 0),
	BOOL(more, "More", 4, 0),
	BOOL(raw, "Raw", 5, 0),
	BOOL(json, "JSON", 6, 0));
#undef THIS

#define THIS struct topic_body
LOCAL_TYPE(topic_body, "Topic",
	STRING(name, "Name", 1, 0),
	U64(version, "Version", 2, 0),
	BYTES(record, "Record", 3, 0));
#undef THIS

/* Retired tag: 15. */
#define THIS struct session_body
LOCAL_TYPE(session_body, "Session",
	STRUCT(description, "Description", 1, 0, node_description),
	STRING(addr, "Addr", 2, 0),
	U64(gossip_port, "GossipPort", 3, 0),
	U64(assigned, "Assigned", 4, 0),
	U64(checksum, "Checksum", 5, 0),
	STRING(data_addr, "DataAddr", 6, 0),
	U64(data_mtu, "DataMTU", 7, 0),
	STRINGS(used_subnets, "UsedSubnets", 8, 0),
	STRING(load_balancer, "LoadBalancer", 9, 0),
	U64(esp_epoch, "ESPEpoch", 10, 0),
	BOOL(reports.has_images, "HasImages", 11, 0),
	BYTES(reports.images.images, "Images", 12, 0),
	BOOL(reports.images.shares, "Shares", 13, 0),
	BYTES(reports.images.given, "Given", 14, 0),
	PTR(usage, "Usage", 16, 0, node_usage),
	ENUM(disk, "Disk", 17, 0, disk_level),
	PTR(reports.floating, "Floating", 40, 0, floating_report),
	PTR(reports.upkeep, "Upkeep", 50, 0, upkeep_reports),
	BOOL(reports.takes_orders, "Marks", 30, 0),
	PTR(reports.volumes, "VolumeReport", 31, 0, volume_report));
#undef THIS

/* Retired tags: 3, 4, 6 to 10, 20, 21, 30 to 33, 40 and 50. */
#define THIS struct heartbeat_body
LOCAL_TYPE(heartbeat_body, "Heartbeat",
	U64(session, "Session", 1, 0),
	I64(period_ns, "Period", 2, 0),
	U64(disk_used, "DiskUsed", 5, 0),
	PTR(usage, "Usage", 11, 0, node_usage),
	ENUM(disk, "Disk", 12, 0, disk_level));
#undef THIS

#define THIS struct status_item
LOCAL_TYPE(status_item, "StatusItem",
	STRING(task_id, "TaskID", 1, 0),
	STRUCT(status, "Status", 2, 0, task_status));
#undef THIS

#define THIS struct statuses_body
LOCAL_TYPE(statuses_body, "Statuses",
	U64(session, "Session", 1, 0),
	LIST(items, "Items", 2, 0, status_item));
#undef THIS

/* Retired tags: 14, 40 and 50. */
#define THIS struct settings_body
LOCAL_TYPE(settings_body, "Settings",
	U64(session, "Session", 1, 0),
	I64(heartbeat_ns, "Heartbeat", 2, 0),
	LIST(managers, "Managers", 3, 0, peer_addr),
	LIST(gossip, "Gossip", 4, 0, peer_addr),
	LIST(keys, "Keys", 5, 0, gossip_key),
	STRING(roots, "Roots", 6, 0),
	BOOL(manager, "Manager", 7, 0),
	U64(renew, "Renew", 8, 0),
	STRUCT(spec, "Spec", 9, 0, node_spec),
	BOOL(gossip_full, "GossipFull", 10, 0),
	U64(data_path_port, "DataPathPort", 11, 0),
	LIST(esp_keys, "ESPKeys", 12, 0, esp_key),
	U64(encryption, "Encryption", 160, OMIT),
	U64(forces, "Forces", 13, 0),
	BOOL(on_hold, "OnHold", 15, 0),
	U64(extra_ms, "ExtraMs", 16, 0));
#undef THIS

#define THIS struct packed_task
LOCAL_TYPE(packed_task, "PackedTask",
	BYTES(object, "Object", 1, 0),
	STRING(registry_auth, "RegistryAuth", 2, 0));
#undef THIS

#define THIS struct assigned_item
LOCAL_TYPE(assigned_item, "AssignedItem",
	BYTES(item, "Item", 1, 0));
#undef THIS

#define THIS struct assign_body
LOCAL_TYPE(assign_body, "Assign",
	U64(session, "Session", 1, 0),
	U64(number, "Number", 2, 0),
	BOOL(full, "Full", 3, 0),
	LIST(tasks, "Tasks", 4, 0, packed_task),
	STRINGS(removed, "Removed", 5, 0),
	U64(count, "Count", 6, 0),
	U64(checksum, "Checksum", 7, 0),
	BOOL(more, "More", 8, 0),
	STRINGS(gone_networks, "GoneNetworks", 9, 0),
	STRINGS(removed_items, "RemovedItems", 10, 0),
	LIST(items, "Items", 11, 0, assigned_item),
	STRINGS(drained, "Drained", 12, 0),
	U64(ack, "Ack", 13, 0));
#undef THIS

#define THIS struct applied_body
LOCAL_TYPE(applied_body, "Applied",
	U64(session, "Session", 1, 0),
	U64(ack, "Ack", 2, 0));
#undef THIS

#define THIS struct log_request
LOCAL_TYPE(log_request, "LogWish",
	STRING(task_id, "TaskID", 1, 0),
	STRING(container_id, "ContainerID", 2, 0),
	KVS(details, "Details", 3, 0),
	BOOL(tty, "TTY", 4, 0),
	BOOL(ended, "Ended", 5, 0));
#undef THIS

#define THIS struct logs_body
LOCAL_TYPE(logs_body, "Logs",
	U64(stream, "Stream", 1, 0),
	LIST(tasks, "Tasks", 2, 0, log_request),
	BOOL(out, "Out", 3, 0),
	BOOL(err, "Err", 4, 0),
	BOOL(follow, "Follow", 5, 0),
	BOOL(timestamps, "Timestamps", 6, 0),
	BOOL(details, "Details", 7, 0),
	BOOL(endless, "Endless", 8, 0),
	I64(since_ns, "Since", 9, 0),
	I64(until_ns, "Until", 10, 0),
	I64(tail, "Tail", 11, 0),
	BYTES(piece, "Piece", 12, 0),
	BOOL(last, "Last", 13, 0),
	STRING(why, "Why", 14, 0),
	U64(credit, "Credit", 15, 0),
	STRING(past, "Past", 16, 0),
	BOOL(caught_up, "CaughtUp", 17, 0),
	STRINGS(more_past, "MorePast", 18, 0),
	STRING(past_id, "PastID", 19, 0));
#undef THIS

#define THIS struct relay_body
LOCAL_TYPE(relay_body, "Relay",
	U64(route, "Route", 1, 0),
	U64(trust, "Trust", 2, 0),
	STRING(node_id, "NodeID", 3, 0),
	BOOL(manager, "Manager", 4, 0),
	STRING(ip, "IP", 5, 0),
	BYTES(message, "Message", 6, 0),
	BOOL(gone, "Gone", 7, 0));
#undef THIS

#define THIS struct doctor_check_peer
LOCAL_TYPE(doctor_check_peer, "ExaminePeer",
	STRING(node_id, "NodeID", 1, 0),
	U64(index, "Index", 2, 0),
	STRING(manager_addr, "ManagerAddr", 3, 0),
	STRING(data_addr, "DataAddr", 4, 0),
	STRING(image_addr, "ImageAddr", 5, 0));
#undef THIS

#define THIS struct doctor_check_body
TYPE(doctor_check_body, "Examine",
	U64(number, "Number", 1, 0),
	U64(index, "Index", 2, 0),
	STRING(data_addr, "DataAddr", 3, 0),
	U64(data_path_port, "DataPathPort", 4, 0),
	LIST(peers, "Peers", 5, 0, doctor_check_peer),
	BOOL(is_encrypted, "IsEncrypted", 160, OMIT),
	BOOL(only_encryption, "OnlyEncryption", 161, OMIT));
#undef THIS

#define THIS struct peer_finding
LOCAL_TYPE(peer_finding, "PeerFinding",
	STRING(node_id, "NodeID", 1, 0),
	I64(tcp, "TCP", 2, 0),
	BOOL(silent, "Silent", 3, 0),
	BOOL(no_vxlan, "NoVXLAN", 4, 0),
	BOOL(sums, "Sums", 5, 0),
	BOOL(plain, "Plain", 6, 0),
	U64(full, "Full", 7, 0),
	U64(unbroken, "Unbroken", 8, 0),
	U64(broken, "Broken", 9, 0),
	I64(images, "Images", 10, 0));
#undef THIS

#define THIS struct findings_body
TYPE(findings_body, "Findings",
	U64(number, "Number", 1, 0),
	TIME(wall_ns, "Wall", 2, 0),
	BOOL(last, "Last", 3, 0),
	LIST(findings, "Findings", 4, 0, finding),
	LIST(peers, "Peers", 5, 0, peer_finding));
#undef THIS

#define THIS struct message
TYPE(message, "Message",
	ENUM(kind, "Kind", 1, 0, message_kind),
	U64(call, "Call", 2, 0),
	PTR(hello, "Hello", 3, 0, hello_body),
	PTR(done, "Done", 4, 0, done_body),
	PTR(enroll, "Enroll", 5, 0, enroll_body),
	PTR(enrolled, "Enrolled", 6, 0, enrolled_body),
	PTR(raft, "Raft", 7, 0, raft_body),
	PTR(raft_join, "RaftJoin", 8, 0, raft_join_body),
	PTR(request, "Request", 9, 0, request_body),
	PTR(reply, "Reply", 10, 0, reply_body),
	PTR(session, "Session", 11, 0, session_body),
	PTR(heartbeat, "Heartbeat", 12, 0, heartbeat_body),
	PTR(statuses, "Statuses", 13, 0, statuses_body),
	PTR(settings, "Settings", 14, 0, settings_body),
	PTR(assign, "Assign", 15, 0, assign_body),
	PTR(logs, "Logs", 16, 0, logs_body),
	PTR(relay, "Relay", 17, 0, relay_body),
	PTR(applied, "Applied", 18, 0, applied_body),
	PTR(doctor_check, "Examine", 19, 0, doctor_check_body),
	PTR(findings, "Findings", 20, 0, findings_body),
	PTR(gone, "Gone", 21, 0, gone_body),
	PTR(claim, "Claim", 110, 0, claim_body),
	U64(release, "Release", 111, 0),
	LIST(topics, "Topics", 112, 0, topic_body));
#undef THIS

/* clang-format on */

static bool
is_whole(const struct message *m)
{
	size_t at = needs[m->kind];
	void *part;

	if (at == 0)
		return true;
	part = *(void *const *)((const char *)m + at);
	return part != NULL;
}

void
message_pack(const struct message *m, struct buf *out)
{
	check(m->kind > 0 && m->kind < MESSAGE_KIND_COUNT);
	check(is_whole(m));
	model_pack(&message_type, m, out);
}

int
message_unpack(const void *p, size_t len, struct arena *a, struct message *ret,
	       struct err *e)
{
	int r = model_unpack(&message_type, p, len, a, ret, e);

	if (r < 0)
		return err_wrap(e, r, "a message of %zu bytes", len);
	if (ret->kind <= 0 || ret->kind >= MESSAGE_KIND_COUNT)
		return err_set(e, -EINVAL, "a message without a kind");
	if (!is_whole(ret))
		return err_set(e, -EINVAL,
			       "a message of kind %s has no content",
			       enum_name(&message_kind_names, ret->kind));
	return 0;
}
