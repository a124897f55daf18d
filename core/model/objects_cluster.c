/* objects_cluster.c - the tables of cluster and networks; see objects.c. */
#include "core/codec/fields.h"
#include "core/codec/release.h"
#include "core/model/proxy/access.h"
#include "core/model/backup_job.h"
#include "core/model/system_image.h"
#include "core/model/objects.h"
#include "core/model/proxy/proxy.h"
#include "core/model/proxy/public_dns.h"

/* clang-format off */
#define THIS struct orchestration_config
LOCAL_TYPE(orchestration_config, "Orchestration",
	OPT_I64(task_history_limit, "TaskHistoryRetentionLimit", 1, OMIT));
#undef THIS

#define THIS struct raft_config
LOCAL_TYPE(raft_config, "Raft",
	U64(snapshot_interval, "SnapshotInterval", 1, OMIT),
	OPT_U64(keep_old_snapshots, "KeepOldSnapshots", 2, OMIT),
	U64(log_entries_for_slow_followers, "LogEntriesForSlowFollowers", 3,
		OMIT),
	I64(election_tick, "ElectionTick", 4, 0),
	I64(heartbeat_tick, "HeartbeatTick", 5, 0));
#undef THIS

#define THIS struct dispatcher_config
LOCAL_TYPE(dispatcher_config, "Dispatcher",
	I64(heartbeat_period_ns, "HeartbeatPeriod", 1, OMIT));
#undef THIS

#define THIS struct external_ca
LOCAL_TYPE(external_ca, "ExternalCA",
	STRING(protocol, "Protocol", 1, 0),
	STRING(url, "URL", 2, 0),
	KVS(options, "Options", 3, OMIT),
	STRING(ca_cert, "CACert", 4, 0));
#undef THIS

#define THIS struct ca_config
TYPE(ca_config, "CAConfig",
	I64(node_cert_expiry_ns, "NodeCertExpiry", 1, OMIT),
	U64(force_rotate, "ForceRotate", 2, OMIT),
	STRING(signing_ca_cert, "SigningCACert", 3, OMIT),
	STRING(signing_ca_key, "SigningCAKey", 4, OMIT),
	LIST(external, "ExternalCAs", 5, OMIT, external_ca));
#undef THIS

#define THIS struct task_defaults
LOCAL_TYPE(task_defaults, "TaskDefaults",
	PTR(log_driver, "LogDriver", 1, OMIT, driver));
#undef THIS

#define THIS struct encryption_config
LOCAL_TYPE(encryption_config, "EncryptionConfig",
	BOOL(auto_lock_managers, "AutoLockManagers", 1, 0));
#undef THIS

#define THIS struct cluster_spec
TYPE(cluster_spec, "ClusterSpec",
	STRING(name, "Name", 1, OMIT),
	KVS(labels, "Labels", 2, 0),
	STRUCT(orchestration, "Orchestration", 3, 0, orchestration_config),
	STRUCT(raft, "Raft", 4, 0, raft_config),
	STRUCT(dispatcher, "Dispatcher", 5, 0, dispatcher_config),
	STRUCT(ca, "CAConfig", 6, 0, ca_config),
	STRUCT(task_defaults, "TaskDefaults", 7, 0, task_defaults),
	STRUCT(encryption, "EncryptionConfig", 8, 0, encryption_config));
#undef THIS

#define THIS struct join_tokens
LOCAL_TYPE(join_tokens, "JoinTokens",
	STRING(worker, "Worker", 1, 0),
	STRING(manager, "Manager", 2, 0));
#undef THIS

#define THIS struct former_image
TYPE(former_image, "FormerImage",
	STRING(stack, "Stack", 1, 0),
	STRING(service, "Service", 2, 0),
	STRING(image, "Image", 3, 0),
	TIME(since, "Since", 4, 0));
#undef THIS

#define THIS struct grant
LOCAL_TYPE(grant, "Grant",
	STRING(hash, "Hash", 1, INTERNAL),
	ENUM(role, "Role", 2, INTERNAL, node_role),
	TIME(expires_at, "ExpiresAt", 3, INTERNAL),
	U64(uses, "Uses", 4, INTERNAL),
	U64(uses_max, "UsesMax", 5, INTERNAL));
#undef THIS

#define THIS struct root_ca
TYPE(root_ca, "RootCA",
	STRING(cert, "Cert", 1, INTERNAL),
	BYTES(key, "Key", 2, INTERNAL),
	STRING(digest, "Digest", 3, INTERNAL),
	BYTES(subject, "Subject", 4, INTERNAL),
	BYTES(public_key, "PublicKey", 5, INTERNAL));
#undef THIS

#define THIS struct root_rotation
LOCAL_TYPE(root_rotation, "RootRotation",
	STRUCT(next, "Next", 1, INTERNAL, root_ca),
	STRING(cross_signed, "CrossSigned", 2, INTERNAL));
#undef THIS

#define THIS struct removed_node
LOCAL_TYPE(removed_node, "RemovedNode",
	STRING(node_id, "NodeID", 1, INTERNAL),
	TIME(until, "Until", 2, INTERNAL));
#undef THIS

#define THIS struct gossip_key
TYPE(gossip_key, "GossipKey",
	BYTES(secret, "Secret", 1, INTERNAL),
	TIME(made_at, "MadeAt", 2, INTERNAL));
#undef THIS

#define THIS struct esp_key
TYPE(esp_key, "EspKey",
	BYTES(secret, "Secret", 1, INTERNAL),
	U64(tag, "Tag", 2, INTERNAL),
	TIME(made_at, "MadeAt", 3, INTERNAL));
#undef THIS

#define THIS struct cluster
TYPE(cluster, "Cluster",
	EMBED(head, "head", 1, object, object_head_type),
	STRUCT(spec, "Spec", 2, 0, cluster_spec),
	STRUCT(tls, "TLSInfo", 3, 0, tls_info),
	BOOL(root_rotation_in_progress, "RootRotationInProgress", 4, 0),
	STRINGS(default_addr_pool, "DefaultAddrPool", 5, FIELD_NULL),
	U64(subnet_size, "SubnetSize", 6, 0),
	U64(data_path_port, "DataPathPort", 7, 0),
	STRUCT(join_tokens, "JoinTokens", 8, 0, join_tokens),
	STRUCT(root, "RootCA", 9, INTERNAL, root_ca),
	PTR(rotation, "RootRotation", 10, INTERNAL, root_rotation),
	LIST(removed, "Removed", 11, INTERNAL, removed_node),
	BYTES(unlock_key, "UnlockKey", 12, INTERNAL),
	LIST(gossip_keys, "GossipKeys", 13, INTERNAL, gossip_key),
	LIST(esp_keys, "EspKeys", 14, INTERNAL, esp_key),
	U64(forces, "Forces", 15, INTERNAL),
	BYTES(recovery_key, "RecoveryKey", 16, INTERNAL),
	TIME(held_since, "HeldSince", 17, INTERNAL),
	TIME(backup_at, "BackupAt", 18, INTERNAL),
	U64(incarnation, "Incarnation", 70, INTERNAL),
	U64(former_incarnation, "FormerIncarnation", 71, INTERNAL),
	TIME(restored_to, "RestoredTo", 150, INTERNAL),
	BOOL(is_rehearsal, "Rehearsal", 186, INTERNAL | SINCE(RELEASE_0_8)),
	LIST(grants, "Grants", 60, INTERNAL, grant),
	PTR(backup_target, "BackupTarget", 40, INTERNAL, backup_target),
	PTR(proxy, "Proxy", 50, INTERNAL, proxy_shared),
	PTR(public_dns, "PublicDNS", 97, INTERNAL, public_dns),
	BOOL(prefers_ingress, "PrefersIngress", 98, INTERNAL),
	PTR(kept_access, "KeptAccess", 106, INTERNAL, kept_access),
	KVS(acknowledged, "Acknowledged", 52, INTERNAL),
	LIST(maintenances, "Maintenances", 51, INTERNAL, route_maintenance),
	LIST(system_images, "SystemImages", 100, INTERNAL, system_image),
	LIST(former_images, "FormerImages", 140, INTERNAL, former_image),
	BOOL(encryption_is_on_trial, "EncryptionIsOnTrial", 160,
	     INTERNAL | SINCE(RELEASE_0_8)),
	BOOL(encryption_was_undone, "EncryptionWasUndone", 161,
	     INTERNAL | SINCE(RELEASE_0_8)),
	STRING(encryption_obstacle, "EncryptionObstacle", 162,
	       INTERNAL | SINCE(RELEASE_0_8)),
	KVS(system_pins, "SystemPins", 41, INTERNAL));
#undef THIS

/* ---- receipt ----------------------------------------------------------- */

#define THIS struct receipt
TYPE(receipt, "Receipt",
	EMBED(head, "head", 1, object, object_head_type),
	U64(status, "Status", 2, INTERNAL),
	BYTES(body, "Body", 3, INTERNAL),
	U64(request, "Request", 4, INTERNAL));
#undef THIS

/* ---- registry ---------------------------------------------------------- */

#define THIS struct registry_login
TYPE(registry_login, "Registry",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(host, "Host", 2, 0),
	STRING(username, "Username", 3, 0),
	STRING(registry_auth, "RegistryAuth", 4, INTERNAL),
	BOOL(insecure, "Insecure", 5, OMIT),
	BOOL(mirror, "Mirror", 6, OMIT),
	STRING(ca, "CA", 7, OMIT));
#undef THIS

/* ---- network ----------------------------------------------------------- */

#define THIS struct ipam_config
TYPE(ipam_config, "IPAMConfig",
	STRING(subnet, "Subnet", 1, OMIT),
	STRING(ip_range, "IPRange", 2, OMIT),
	STRING(gateway, "Gateway", 3, OMIT),
	KVS(auxiliary, "AuxiliaryAddresses", 4, OMIT));
#undef THIS

#define THIS struct network
TYPE(network, "Network",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(name, "Name", 2, OMIT),
	KVS(labels, "Labels", 3, 0),
	STRING(driver, "Driver", 4, 0),
	BOOL(internal, "Internal", 5, 0),
	BOOL(attachable, "Attachable", 6, 0),
	BOOL(ingress, "Ingress", 7, 0),
	KVS(options, "Options", 8, OMIT),
	STRUCT(ipam, "IPAM", 9, OMIT, ipam_config),
	STRING(subnet, "Subnet", 10, INTERNAL),
	STRING(gateway, "Gateway", 11, INTERNAL),
	U64(vni, "VNI", 12, INTERNAL),
	STRING(why, "Why", 13, INTERNAL),
	STRINGS(excluded, "Excluded", 14, INTERNAL),
	STRINGS(replaces, "Replaces", 30, INTERNAL),
	BOOL(leaving, "Leaving", 15, INTERNAL),
	STRING(node_id, "NodeID", 16, INTERNAL),
	STRING(unique_name, "UniqueName", 17, INTERNAL));
#undef THIS
