/* runner.c - the field tables of runner.h. */
#include "core/agent/runner.h"

#include "core/codec/fields.h"
#include "core/codec/strings.h"

/* clang-format off */
NAMES(runner_verb, "prepare", "start", "probe", "stop", "remove", "freeze",
      "drop", "record", "lease", "keep", "look", "listen", "refresh");

#define THIS struct runner_order
TYPE(runner_order, "RunnerOrder",
	ENUM(verb, "Verb", 1, 0, runner_verb),
	STRING(task_id, "TaskID", 2, 0),
	STRING(container_id, "ContainerID", 3, 0),
	STRING(name, "Name", 4, 0),
	STRING(hostname, "Hostname", 5, 0),
	STRING(address, "Address", 6, 0),
	STRING(gateway, "Gateway", 7, 0),
	STRING(egress_device, "EgressDevice", 8, 0),
	BOOL(internal, "Internal", 9, 0),
	STRING(overlay_address, "OverlayAddress", 10, 0),
	STRING(nameserver, "Nameserver", 11, 0),
	STRING(network, "Network", 12, 0),
	STRING(owner_id, "OwnerID", 40, 0),
	I64(owner_pid, "OwnerPID", 41, 0),
	U64(owner_born, "OwnerBorn", 42, 0),
	STRING(node_id, "NodeID", 13, 0),
	STRING(node_hostname, "NodeHostname", 14, 0),
	KVS(labels, "Labels", 15, 0),
	STRUCT(names, "Names", 22, 0, expand_names),
	KVS(earlier, "Earlier", 150, 0),
	BOOL(is_socket_writer, "IsSocketWriter", 106, 0),
	STRINGS(argv, "Argv", 16, 0),
	I64(timeout_ns, "Timeout", 17, 0),
	U64(probe_id, "ProbeID", 18, 0),
	STRING(signal, "Signal", 19, 0),
	I64(grace_ns, "Grace", 20, 0),
	BOOL(keep_files, "KeepFiles", 23, 0),
	BOOL(keep_log, "KeepLog", 30, 0),
	BOOL(keep_layer, "KeepLayer", 120, 0),
	U64(ran_s, "RanSeconds", 121, 0),
	BOOL(frozen, "Frozen", 24, 0),
	STRINGS(volumes, "Volumes", 25, 0),
	KVS(kept, "Kept", 90, 0),
	BYTES(record, "Record", 26, 0),
	U64(lease_ms, "Lease", 50, 0),
	U64(extension_ms, "ExtensionMs", 171, 0),
	STRING(extension_addr, "ExtensionAddr", 172, 0),
	BYTES(extension, "Extension", 173, 0));
#undef THIS

#define THIS struct runner_image
TYPE(runner_image, "RunnerImage",
	STRING(id, "ID", 1, OMIT),
	STRINGS(entrypoint, "Entrypoint", 2, OMIT),
	STRINGS(cmd, "Cmd", 3, OMIT),
	STRINGS(env, "Env", 4, OMIT),
	STRING(user, "User", 5, OMIT),
	STRING(working_dir, "WorkingDir", 6, OMIT),
	STRING(stop_signal, "StopSignal", 7, OMIT),
	KVS(labels, "Labels", 8, OMIT),
	STRINGS(exposed_ports, "ExposedPorts", 9, OMIT),
	STRINGS(volumes, "Volumes", 10, OMIT),
	PTR(healthcheck, "Healthcheck", 11, OMIT, healthcheck),
	STRING(repo_digest, "RepoDigest", 20, OMIT),
	TIME(created, "Created", 30, OMIT));
#undef THIS
/* clang-format on */

void
runner_report_copy(const struct runner_report *r, struct arena *a,
		   struct runner_report *ret)
{
	*ret = *r;
	ret->task_id = arena_strdup(a, r->task_id);
	ret->err = arena_strdup(a, r->err);
	ret->outdated = arena_strdup(a, r->outdated);
	ret->conflict = arena_strdup(a, r->conflict);
	if (r->record.len > 0)
		ret->record.p = arena_dup(a, r->record.p, r->record.len);
	ret->contents = (struct strings){ 0 };
	for (uint32_t i = 0; i < r->contents.count; i++)
		strings_add(&ret->contents, a, r->contents.v[i]);
	ret->files = strings_copy(&r->files, a);
	ret->last_lines = strings_copy(&r->last_lines, a);
	if (r->image_healthcheck != NULL) {
		struct healthcheck *h = arena_alloc(a, sizeof(*h));

		model_copy(&healthcheck_type, r->image_healthcheck, a, h);
		ret->image_healthcheck = h;
	}
	if (r->image != NULL) {
		struct runner_image *i = arena_alloc(a, sizeof(*i));

		model_copy(&runner_image_type, r->image, a, i);
		ret->image = i;
	}
}
