/* verify_test.c - an old copy is compared with its successor. */
#include "exec/copier/mirror/verify.h"

#include "test/unit/exec/copier/two_hosts.h"

/* Changes a byte as a disk would, without a new modification time. */
#define ROT(file)                                                              \
	"touch -r " file " ../then && printf X | dd of=" file                  \
	" bs=1 seek=70000 conv=notrunc status=none && touch -r ../then " file

static int
play_comparison(struct round *r, struct side *s)
{
	const struct copier_stream stream = { side_read, side_write, s };
	const int dir = open(s == &r->sender ? SOURCE : "b",
			     O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	owned(arena_fini) struct arena a = { 0 };
	struct volume_fact f = { 0 };

	if (s == &r->sender)
		return confine_volume_sender(dir, &s->e)
			       ?: verify_serve(dir, &stream, &s->e);
	EQ(confine_volume_receiver(dir, &s->e), 0);
	EQ(verify_copy(dir, &stream, &a, &f, &s->e), 0);
	snprintf(s->e.msg, sizeof(s->e.msg), "%s", str_or(f.damaged_file, ""));
	return (int)f.comparison;
}

T(damage_is_told_from_writes)
{
	static const struct {
		const char *change; /* of the successor */
		enum copy_comparison result;
		const char *file;
	} rows[] = {
		{ "true", COMPARISON_SAME, "" },
		{ "echo more >>log && echo >new && touch d/table",
		  COMPARISON_SAME, "" },
		{ "cp --sparse=always -p zeros z && mv z zeros",
		  COMPARISON_SAME, "" },
		{ "echo other >log", COMPARISON_CHANGED, "" },
		{ "rm -r d", COMPARISON_CHANGED, "" },
		{ "rm log && mkfifo log", COMPARISON_CHANGED, "" },
		{ ROT("d/table"), COMPARISON_DAMAGED, "\"d/table\"" },
		{ "echo other >log && " ROT("d/table"), COMPARISON_DAMAGED,
		  "\"d/table\"" },
	};

	two_hosts();
	sh("rm -rf " COPY " && mkdir -p " COPY "/d && cd " COPY
	   " && echo first >log && seq 50000 >d/table && ln log d/link && "
	   "head -c 100000 /dev/zero >zeros && touch -d yesterday log d/table");
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct round r;

		sh("rm -r " SOURCE " && cp -a " COPY " " SOURCE " && cd " SOURCE
		   " && %s",
		   rows[i].change);
		r = try_round((struct round){ .play = play_comparison });
		EQ(r.sender.code, 0);
		EQ(r.receiver.code, (int)rows[i].result);
		EQ_STR(r.receiver.e.msg, rows[i].file);
	}
}
