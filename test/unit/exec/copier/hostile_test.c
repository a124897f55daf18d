/* hostile_test.c - records that no honest peer sends. The side under test is
 * not confined, so its own checks must hold. */
#include "exec/copier/piece.h"
#include "exec/copier/wire.h"
#include "test/unit/exec/copier/two_hosts.h"

#define RECORD(what, ...)                                                      \
	put(&(struct copier_record){ .kind = COPIER_##what, __VA_ARGS__ })

static struct buf script, answers;
static size_t script_at;
static struct err failure;

static ssize_t
read_script(void *ctx, void *p, size_t cap)
{
	size_t n = min_u64(cap, script.len - script_at);

	(void)ctx;
	memcpy(p, script.p + script_at, n);
	script_at += n;
	return (ssize_t)n;
}

static int
append(void *buf, const void *p, size_t len)
{
	buf_put(buf, p, len);
	return 0;
}

static void
put(const struct copier_record *record)
{
	struct wire *w = wire_new(
		&(struct copier_stream){ NULL, append, &script }, "peer");

	wire_put(w, record);
	EQ(wire_flush(w, &failure), 0);
	wire_free(w);
}

static void
begin(void)
{
	two_hosts_on("tmpfs", "tmpfs");
	sh("mkdir outside && echo secret >outside/f && cp -a outside before");
}

/* Plays the script to one side, and empties it. */
static int
run(const char *path)
{
	const struct copier_stream stream = { read_script, append, &answers };
	own_fd int dir = open(path, O_RDONLY | O_CLOEXEC);
	struct copier_result result;
	int r = str_eq(path, SOURCE)
			? copier_send(&(struct copier_sender){ dir, stream, 0 },
				      &failure)
			: copier_receive(
				  &(struct copier_receiver){ .dir = dir,
							     .stream = stream },
				  &result, &failure);

	script.len = script_at = 0;
	EQ(chdir(top), 0);
	same_tree("before", "outside");
	OK(memmem(buf_cstr(&answers), answers.len, "secret", 6) == NULL);
	return r;
}

/* ---- a hostile sender ---------------------------------------------------- */

static void
greet_receiver(void)
{
	RECORD(HELLO, .version = COPIER_VERSION,
	       .inode = &(struct inode){ .mode = S_IFDIR, .stamp = 1 });
}

static void
entry(const char *name, struct inode inode)
{
	inode.stamp = 1;
	RECORD(ENTRY, .path = bytes_of_string(name), .inode = &inode);
}

static void
end(void)
{
	RECORD(END, .stamp = 1);
}

T(names_that_lead_elsewhere_are_refused)
{
	static const char *const names[] = {
		"", ".", "..", "../x", "/x", "l/f"
	};

	begin();
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		greet_receiver();
		entry(names[i], (struct inode){ .mode = S_IFREG });
		EQ(run("b"), -EPROTO);
		EQ_STR(failure.msg, "the sender sent an invalid record");
	}
}

T(a_name_cannot_be_a_link_and_something_else)
{
	const struct inode link = { .mode = S_IFLNK | 0777,
				    .links = 2,
				    .target =
					    bytes_of_string("../../outside") };

	begin();
	greet_receiver();
	entry("l", link);
	entry("l", (struct inode){ .mode = S_IFDIR });
	entry("l", (struct inode){ .mode = S_IFREG });
	entry("same-inode", (struct inode){ .mode = S_IFIFO, .links = 2 });
	end();
	EQ(run("b"), 0);
	/* In the next round, the link of the copy is listed as a directory. */
	greet_receiver();
	entry("l", (struct inode){ .mode = S_IFDIR });
	end();
	entry("f", (struct inode){ .mode = S_IFIFO });
	end();
	EQ(run("b"), 0);
}

T(data_must_fill_its_range_exactly)
{
	begin();
	for (size_t len = 2; len <= 4; len++) {
		greet_receiver();
		entry("f", (struct inode){ .mode = S_IFREG, .size = 3 });
		end();
		RECORD(DATA, .payload = { (const uint8_t *)"data", len });
		end();
		EQ(run("b"), len == 3 ? 0 : -EPROTO);
	}
}

T(absurd_sizes_do_not_add_up_to_nothing)
{
	const uint64_t quarter = UINT64_C(1) << 62;

	begin();
	greet_receiver();
	for (char name[] = "a"; name[0] <= 'd'; name[0]++)
		entry(name, (struct inode){ .mode = S_IFREG,
					    .size = quarter,
					    .allocated_bytes = quarter });
	end();
	EQ(run("b"), -ENOSPC);
}

T(other_versions_long_frames_and_control_characters_are_handled)
{
	begin();
	RECORD(HELLO, .version = 2);
	EQ(run("b"), -EPROTO);
	EQ_STR(failure.msg,
	       "the sender speaks version 2 of the protocol for volumes, not "
	       "1: run the same version of swarm on both hosts");
	buf_puts(&script, "HTTP/1.1 404");
	EQ(run("b"), -EPROTO);
	EQ_STR(failure.msg, "the sender sent a frame that is too long");
	RECORD(FAILED, .reason = "\033[2J\n");
	EQ(run("b"), -EREMOTE);
	EQ_STR(failure.msg, "the sender failed: ?[2J?");
}

/* ---- a hostile receiver -------------------------------------------------- */

T(the_sender_reads_nothing_outside)
{
	static const struct {
		const char *path;
		int code;
	} rows[] = {
		{ "../../outside/f", -EPROTO },
		{ "d/../../../outside/f", -EPROTO },
		{ "/etc", -EPROTO },
		{ "d//f", -EPROTO },
		{ "to-dir", 0 },
		{ "to-dir/f", 0 },
		{ "to-file", 0 },
		{ "fifo", 0 },
		{ "", 0 },
	};
	static const struct piece_secret secret;

	begin();
	sh("cd " SOURCE " && mkdir d && mkfifo fifo && "
	   "ln -s ../../outside to-dir && ln -s ../../outside/f to-file");
	sh("touch outside/secret && rm -r before && cp -a outside before");
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct bytes path = bytes_of_string(rows[i].path);

		RECORD(HELLO, .version = COPIER_VERSION,
		       .payload = { secret.bytes, sizeof(secret) });
		RECORD(READ, .path = path, .to = 100);
		RECORD(LIST, .path = path);
		RECORD(DONE);
		EQ(run(SOURCE), rows[i].code);
	}
}
