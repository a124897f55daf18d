/*
 * change_list.c - reads a send stream of version 1; see change_list.h. A
 * command is its length in 32 bits, its number in 16, a checksum in 32, and
 * attributes. Each of those is a number and a length in 16 bits, and its value.
 */
#include "exec/copier/mirror/change_list.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "exec/copier/subpath.h"
#include "exec/os/subvolume.h"

#define HEAD_BYTES 10
#define COMMAND_BYTES_MAX (64U << 10)
#define ROWS_HELD 4096

/* The numbers are those of the send stream in Linux. */
enum {
	COMMAND_MKFILE = 3, /* up to RMDIR, they make or remove names */
	COMMAND_RMDIR = 12,
	COMMAND_CLONE = 16,
	COMMAND_END = 21,
	COMMAND_UPDATE_EXTENT = 22,
};
enum {
	ATTRIBUTE_SIZE = 4,
	ATTRIBUTE_PATH = 15,
	ATTRIBUTE_PATH_TO = 16,
	ATTRIBUTE_FILE_OFFSET = 18,
	ATTRIBUTE_CLONE_LEN = 24,
};

struct command {
	uint16_t number;
	struct bytes path, path_to; /* p NULL: it has none */
	struct change_range range;
	uint8_t body[COMMAND_BYTES_MAX];
};

static void
take_attribute(struct command *q, uint16_t number, struct bytes value)
{
	if (number == ATTRIBUTE_PATH)
		q->path = value;
	else if (number == ATTRIBUTE_PATH_TO)
		q->path_to = value;
	else if (value.len != sizeof(uint64_t))
		return;
	else if (number == ATTRIBUTE_FILE_OFFSET)
		memcpy(&q->range.from, value.p, value.len);
	else if (number == ATTRIBUTE_SIZE || number == ATTRIBUTE_CLONE_LEN)
		memcpy(&q->range.len, value.p, value.len);
}

static int
read_command(struct backlog *stream, uint64_t *at, struct command *ret)
{
	uint8_t head[HEAD_BYTES] = { 0 };
	uint16_t tag[2];
	uint32_t len;
	int r = backlog_read(stream, *at, head, sizeof(head));

	memcpy(&len, head, sizeof(len));
	memcpy(&ret->number, head + sizeof(len), sizeof(ret->number));
	if (r < 0 || len > sizeof(ret->body))
		return r ?: -EPROTO;
	r = len > 0 ? backlog_read(stream, *at + HEAD_BYTES, ret->body, len)
		    : 0;
	*at += HEAD_BYTES + len;
	ret->path = ret->path_to = (struct bytes){ 0 };
	for (size_t i = 0; r == 0 && i + sizeof(tag) <= len; i += tag[1]) {
		memcpy(tag, ret->body + i, sizeof(tag));
		i += sizeof(tag);
		if (tag[1] > len - i)
			return -EPROTO;
		take_attribute(ret, tag[0],
			       (struct bytes){ ret->body + i, tag[1] });
	}
	return r;
}

int
change_list_get(struct change_list *c, const char *path, size_t len,
		struct change_row *ret)
{
	struct disk_map_value x;
	int r = disk_map_get(&c->rows, piece_hash(c->secret, path, len), &x);

	*ret = (struct change_row){ x.v[0], x.v[1], x.v[2] };
	return r < 0 ? r : 0;
}

/* The ranges of one file follow each other. Others under its name are of
 * another file. */
static int
add_range(struct change_list *c, struct change_row *row,
	  struct change_range range)
{
	const uint64_t end = backlog_len(&c->ranges);

	if (row->ranges_count == 0)
		row->ranges_at = end;
	if (row->ranges_at + row->ranges_count++ * sizeof(range) != end)
		row->kind = CHANGE_REPLACED;
	return backlog_append(&c->ranges, &range, sizeof(range));
}

/* range may be NULL. */
static int
note(struct change_list *c, struct bytes name, enum change_kind kind,
     const struct change_range *range)
{
	owned(buf_fini) struct buf text = { 0 };
	struct change_row row;
	const char *path;
	int r;

	buf_put(&text, name.p, name.len);
	path = buf_cstr(&text);
	if (*path != '\0' && !subpath_is_valid(path))
		return -EPROTO;
	r = change_list_get(c, path, name.len, &row);
	if (r == 0 && row.kind == CHANGE_NONE)
		r = backlog_put_text(&c->names, path);
	row.kind = max_u64(row.kind, kind);
	if (r == 0 && range != NULL)
		r = add_range(c, &row, *range);
	return r
		       ?: disk_map_put(&c->rows,
				       piece_hash(c->secret, path, name.len),
				       &(struct disk_map_value){
					       { row.kind, row.ranges_at,
						 row.ranges_count } });
}

static int
take_command(struct change_list *c, const struct command *q)
{
	const bool writes = q->number == COMMAND_UPDATE_EXTENT ||
			    q->number == COMMAND_CLONE;
	int r;

	if (q->number < COMMAND_MKFILE || q->path.p == NULL)
		return 0;
	if (q->number > COMMAND_RMDIR)
		return note(c, q->path, CHANGE_WITHIN,
			    writes ? &q->range : NULL);
	r = note(c, q->path, CHANGE_REPLACED, NULL);
	return r < 0 || q->path_to.p == NULL
		       ? r
		       : note(c, q->path_to, CHANGE_REPLACED, NULL);
}

static int
read_stream(struct change_list *c, struct backlog *stream)
{
	struct command q = { 0 };
	int r = 0;

	for (uint64_t at = 0; r == 0 && q.number != COMMAND_END;)
		r = read_command(stream, &at, &q) ?: take_command(c, &q);
	return r;
}

int
change_list_find(struct change_list *c, uint64_t earlier_id, int later,
		 int scratch)
{
	owned(backlog_fini) struct backlog stream = { 0 };
	int *const fds[] = { &stream.fd, &c->names.fd, &c->ranges.fd,
			     &c->rows.fd };
	int r = 0;

	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		r = *fds[i] = r < 0 ? r : backlog_scratch(scratch);
	if (r >= 0)
		r = disk_map_reserve(&c->rows, ROWS_HELD)
			    ?: disk_map_hold(&c->rows);
	if (r < 0)
		return r;
	if (subvolume_send(earlier_id, later, stream.fd) < 0)
		return note(c, (struct bytes){ (const uint8_t *)"", 0 },
			    CHANGE_REPLACED, NULL);
	stream.written = (uint64_t)lseek(stream.fd, 0, SEEK_END);
	return read_stream(c, &stream);
}

void
change_list_fini(struct change_list *c)
{
	backlog_fini(&c->names);
	backlog_fini(&c->ranges);
	disk_map_close(&c->rows);
}
