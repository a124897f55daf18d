/* exec.c - the field tables of exec.h. */
#include "core/protocol/exec.h"

#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct exec_config
TYPE(exec_config, "ExecConfig",
	BOOL(attach_stdin, "AttachStdin", 1, OMIT),
	BOOL(attach_stdout, "AttachStdout", 2, OMIT),
	BOOL(attach_stderr, "AttachStderr", 3, OMIT),
	BOOL(tty, "Tty", 4, OMIT),
	BOOL(privileged, "Privileged", 5, OMIT),
	STRING(detach_keys, "DetachKeys", 6, OMIT),
	STRING(user, "User", 7, OMIT),
	STRING(working_dir, "WorkingDir", 8, OMIT),
	STRINGS(env, "Env", 9, OMIT),
	STRINGS(cmd, "Cmd", 10, OMIT),
	BOOL(hang_up, "HangUp", 11, OMIT),
	BOOL(marks_end, "MarksEnd", 12, OMIT));
#undef THIS

#define THIS struct exec_start
TYPE(exec_start, "ExecStartConfig",
	BOOL(detach, "Detach", 1, OMIT),
	BOOL(tty, "Tty", 2, OMIT));
#undef THIS

#define THIS struct exec_order
TYPE(exec_order, "ExecOrder",
	STRING(run, "Run", 1, 0),
	STRING(task_id, "TaskID", 2, 0),
	STRING(runtime, "Runtime", 3, 0),
	STRUCT(config, "Config", 4, 0, exec_config),
	BOOL(detach, "Detach", 5, OMIT),
	BYTES(typed, "Typed", 6, OMIT),
	BOOL(attach, "Attach", 7, OMIT),
	BOOL(stdin_once, "StdinOnce", 8, OMIT),
	STRING(head, "Head", 9, OMIT),
	STRING(root, "Root", 10, OMIT),
	BOOL(awaits_start, "AwaitsStart", 11, OMIT));
#undef THIS

#define THIS struct files_left
LOCAL_TYPE(files_left, "FilesLeft",
	STRING(dir, "Dir", 1, 0),
	STRINGS(layers, "Layers", 2, OMIT),
	STRING(user, "User", 3, OMIT),
	BOOL(read_only, "ReadOnly", 4, OMIT),
	LIST(binds, "Binds", 5, OMIT, mount));
#undef THIS

#define THIS struct layer_row
LOCAL_TYPE(layer_row, "Layer",
	STRING(task_id, "TaskID", 1, 0),
	BOOL(is_running, "Running", 2, 0),
	TIME(written_at, "WrittenAt", 3, 0),
	STRING(summary, "Summary", 4, 0),
	LIST(dirs, "Directories", 5, 0, layer_dir));
#undef THIS

#define THIS struct layer_rows
TYPE(layer_rows, "Layers",
	LIST(all, "Layers", 1, 0, layer_row));
#undef THIS

#define THIS struct files_order
TYPE(files_order, "FilesOrder",
	STRING(run, "Run", 1, 0),
	STRING(task_id, "TaskID", 2, 0),
	U64(op, "Op", 3, 0),
	STRING(container, "Container", 4, 0),
	BYTES(path, "Path", 5, OMIT),
	BOOL(head, "Head", 6, OMIT),
	BOOL(sets_owner, "SetsOwner", 7, OMIT),
	BOOL(keeps_types, "KeepsTypes", 8, OMIT),
	U64(body_len, "BodyLength", 9, OMIT),
	BYTES(typed, "Typed", 10, OMIT),
	PTR(left, "Left", 11, OMIT, files_left),
	STRING(volume, "Volume", 12, OMIT),
	STRING(root, "Root", 120, OMIT),
	STRINGS(running, "Running", 121, OMIT),
	STRINGS(ended, "Ended", 122, OMIT),
	KVS(anonymous, "Anonymous", 123, OMIT),
	STRING(snapshot, "Snapshot", 16, OMIT),
	STRING(scratch, "Scratch", 17, OMIT),
	BOOL(fills, "Fills", 14, OMIT),
	STRING(refusal, "Refusal", 15, OMIT),
	BOOL(created, "Created", 13, OMIT));
#undef THIS

#define THIS struct exec_message
TYPE(exec_message, "ExecMessage",
	U64(pid, "PID", 1, OMIT),
	BOOL(ended, "Ended", 2, OMIT),
	U64(code, "Code", 3, OMIT),
	STRING(why, "Why", 4, OMIT),
	BOOL(resizes, "Resizes", 5, OMIT),
	U64(lines, "Lines", 6, OMIT),
	U64(columns, "Columns", 7, OMIT));
#undef THIS

#define THIS struct forward_order
TYPE(forward_order, "ForwardOrder",
	U64(port, "Port", 1, 0),
	BYTES(typed, "Typed", 2, OMIT));
#undef THIS
/* clang-format on */

bool
exec_has_frames(const struct exec_config *c)
{
	return !c->tty || c->marks_end;
}
