/* link.c - see link.h. A message is its length in four bytes, and msgpack. */
#include "exec/migration/link.h"

#include <endian.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/codec/fields.h"
#include "exec/os/fs.h"

#define MESSAGE_MAX (MIGRATION_DATA_MAX + 65536)

/* clang-format off */
#define THIS struct migration_facts
LOCAL_TYPE(migration_facts, "MigrationFacts",
	BOOL(exists, "Exists", 1, OMIT),
	BOOL(is_folder, "Folder", 2, OMIT),
	BOOL(is_file, "File", 3, OMIT),
	BOOL(is_empty, "Empty", 4, OMIT),
	BOOL(is_shared, "Shared", 5, OMIT),
	BOOL(is_fixed, "Fixed", 6, OMIT),
	STRING(identity, "Identity", 7, OMIT),
	STRING(user, "User", 8, OMIT));
#undef THIS

#define THIS struct migration_message
LOCAL_TYPE(migration_message, "MigrationMessage",
	U64(kind, "Kind", 1, 0),
	BYTES(data, "Data", 2, OMIT),
	STRING(text, "Text", 3, OMIT),
	U64(number, "Number", 4, OMIT),
	U64(total, "Total", 5, OMIT),
	BOOL(is_final, "Final", 6, OMIT),
	BOOL(is_file, "File", 7, OMIT),
	STRUCT(facts, "Facts", 8, OMIT, migration_facts));
#undef THIS
/* clang-format on */

static int
broken(int code, struct err *e)
{
	return err_set(e, -EPIPE, "the connection has ended%s%s",
		       code != 0 ? ": " : "", code != 0 ? strerror(code) : "");
}

int
migration_write(int fd, const struct migration_message *m, struct err *e)
{
	owned(buf_fini) struct buf packed = { .secret = m->kind !=
							MIGRATION_DATA };
	uint32_t len = 0;
	int r;

	buf_put(&packed, &len, sizeof(len));
	model_pack(&migration_message_type, m, &packed);
	len = htobe32((uint32_t)(packed.len - sizeof(len)));
	memcpy(packed.p, &len, sizeof(len));
	r = fs_write_all(fd, packed.p, packed.len);
	return r < 0 ? broken(-r, e) : 0;
}

static int
read_exactly(int fd, char *p, size_t len, struct err *e)
{
	while (len > 0) {
		const ssize_t n = read(fd, p, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return broken(n < 0 ? errno : 0, e);
		p += n;
		len -= (size_t)n;
	}
	return 0;
}

int
migration_read(int fd, struct arena *a, struct migration_message *ret,
	       struct err *e)
{
	owned(buf_fini) struct buf packed = { .secret = true };
	uint32_t len;
	int r = read_exactly(fd, (char *)&len, sizeof(len), e);

	if (r < 0)
		return r;
	len = be32toh(len);
	if (len == 0 || len > MESSAGE_MAX)
		return err_set(e, -EPROTO, "a message has a wrong length");
	r = read_exactly(fd, buf_room(&packed, len), len, e);
	if (r == 0)
		r = model_unpack(&migration_message_type, packed.p, len, a, ret,
				 e);
	if (r == 0 && (ret->kind == 0 || ret->kind >= MIGRATION_KIND_END))
		return err_set(e, -EPROTO, "a message is of an unknown kind");
	packed.secret = r < 0 || ret->kind != MIGRATION_DATA;
	return r;
}
