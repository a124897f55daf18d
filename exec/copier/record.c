/* record.c - see record.h. */
#include "exec/copier/record.h"

#include <sys/stat.h>

#include "core/codec/fields.h"
#include "exec/copier/piece.h"
#include "exec/copier/subpath.h"

/* clang-format off */
#define THIS struct copier_record
TYPE(copier_record, "CopierRecord",
	U64(kind, "Kind", 1, 0),
	BYTES(path, "Path", 2, 0),
	PTR(inode, "Inode", 3, 0, inode),
	U64(from, "From", 4, 0),
	U64(to, "To", 5, 0),
	BOOL(flush, "Flush", 6, 0),
	U64(len, "Len", 7, 0),
	U64(stamp, "Stamp", 8, 0),
	BOOL(fresh, "Fresh", 12, 0),
	U64(pass, "Pass", 13, 0),
	U64(version, "Version", 9, 0),
	I64(booted_ms, "BootedMs", 10, 0),
	STRING(code, "Code", 120, 0),
	BOOL(may_move, "MayMove", 14, 0),
	U64(method, "Method", 15, 0),
	BOOL(wants_pass, "WantsPass", 16, 0),
	STRING(reason, "Reason", 11, 0));
#undef THIS
/* clang-format on */

static bool
has_path(const struct copier_record *r)
{
	return bytes_are_string(r->path) &&
	       subpath_is_valid(bytes_string(r->path));
}

static bool
is_below_top(struct bytes path)
{
	return has_path(&(struct copier_record){ .path = path }) &&
	       path.len > 1;
}

bool
copier_record_is_valid(const struct copier_record *r)
{
	if (r->inode != NULL && !inode_is_valid(r->inode))
		return false;
	switch (r->kind) {
	case COPIER_LIST:
		return has_path(r);
	case COPIER_READ:
		return has_path(r) && r->from <= r->to &&
		       r->to <= INODE_SIZE_MAX &&
		       r->payload.len % sizeof(struct piece) == 0;
	case COPIER_ENTRY:
		return has_path(r) && subpath_is_name(bytes_string(r->path)) &&
		       r->inode != NULL;
	case COPIER_FILE:
		return r->inode != NULL && has_path(r) &&
		       (S_ISDIR(r->inode->mode) || is_below_top(r->path));
	case COPIER_MKDIR:
	case COPIER_REMOVE:
		return is_below_top(r->path);
	case COPIER_LINK:
	case COPIER_MOVE:
		return is_below_top(r->path) && is_below_top(r->payload);
	case COPIER_SAME:
	case COPIER_HOLE:
		return r->len > 0;
	case COPIER_DATA:
		return r->payload.len > 0;
	}
	return r->kind >= COPIER_HELLO && r->kind <= COPIER_PASS;
}
