/* volumes_copies_test.c - the leader's orders, on a real directory. */
#include "exec/mount/volumes_copies.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "exec/mount/allowed.h"
#include "exec/os/fs.h"
#include "test/t.h"

#define ID "vvvvvvvvvvvvvvvvvvvvvvvvv"
#define OTHER "wwwwwwwwwwwwwwwwwwwwwwwww"
#define MOVE "mmmmmmmmmmmmmmmmmmmmmmmmm"

struct disk {
	char dir[32];
	struct arena arena;
};

static void
disk_init(struct disk *d)
{
	*d = (struct disk){ .dir = "/tmp/swarm-copies.XXXXXX" };
	OK(mkdtemp(d->dir) != NULL);
}

static void
disk_fini(struct disk *d)
{
	struct err e;

	EQ(fs_remove_tree(d->dir, &e), 0);
	arena_fini(&d->arena);
}

/* Returns the copies afterwards, and the order's error, in short. */
static const char *
after(struct disk *d, struct volume_order o)
{
	static const char *const roles[] = { NULL,     "live",	  "incoming",
					     "former", "deleted", "standby" };
	struct volume_orders all = { .all = { &o, o.verb != 0 } };
	struct arena *a = &d->arena;
	struct volume_report r;
	const char *text = "";
	struct err e;

	EQ(copies_change(d->dir, &all, a, &r, &e), 0);
	for (uint32_t i = 0; i < r.facts.count; i++) {
		const struct volume_fact *f = &r.facts.v[i];

		text = arena_printf(a, "%s%s %.1s%d%s%s; ", text,
				    roles[f->role], str_or(f->id, "-"),
				    (int)f->epoch,
				    str_empty(f->move) ? "" : " moving",
				    f->complete ? " complete" : "");
	}
	return r.work.count > 0 ? arena_printf(a, "%sfailed", text) : text;
}

static struct volume_order
order(enum volume_verb verb, enum copy_role role, uint64_t was_epoch,
      uint64_t epoch)
{
	return (struct volume_order){ verb,	 "data", role,		ID,
				      was_epoch, ID,	 .epoch = epoch };
}

static struct volume_order
of_move(struct volume_order o)
{
	o.move = MOVE;
	return o;
}

static const char *
path(struct disk *d, const char *below)
{
	return arena_printf(&d->arena, "%s/%s", d->dir, below);
}

static void
touch(struct disk *d, const char *below)
{
	struct err e;

	EQ(fs_write(path(d, below), "", 0, 0600, &e), 0);
}

T(a_copy_that_lost_is_kept_and_can_be_used_again)
{
	struct disk d;

	disk_init(&d);
	EQ_STR(after(&d, order(VOLUME_MAKE, COPY_LIVE, 0, 1)), "live v1; ");
	touch(&d, "data/_data/rows");
	EQ_STR(after(&d, order(VOLUME_RETIRE, COPY_LIVE, 1, 0)), "former v1; ");
	EQ_STR(after(&d, order(VOLUME_MAKE, COPY_LIVE, 0, 2)),
	       "live v2; former v1; ");
	EQ_STR(after(&d, order(VOLUME_REVIVE, COPY_FORMER, 1, 3)),
	       "live v2; former v1; "); /* not over a live one */
	EQ_STR(after(&d, order(VOLUME_RETIRE, COPY_LIVE, 2, 0)),
	       "former v1; former v2; ");
	EQ_STR(after(&d, order(VOLUME_REVIVE, COPY_FORMER, 1, 3)),
	       "live v3; former v2; ");
	OK(fs_exists(path(&d, "data/_data/rows")));
	EQ_STR(after(&d, order(VOLUME_DROP, COPY_FORMER, 2, 0)), "live v3; ");
	disk_fini(&d);
}

T(an_empty_twin_of_a_former_copy_goes_and_one_with_files_stays)
{
	struct volume_order make = order(VOLUME_MAKE, COPY_LIVE, 0, 1);
	struct volume_order retire = order(VOLUME_RETIRE, COPY_LIVE, 1, 0);
	struct disk d;

	disk_init(&d);
	(void)after(&d, make);
	touch(&d, "data/_data/rows");
	(void)after(&d, retire);
	EQ_STR(after(&d, make), "live v1; former v1; ");
	EQ_STR(after(&d, retire), "former v1; ");
	(void)after(&d, make);
	touch(&d, "data/_data/rows");
	EQ_STR(after(&d, retire), "live v1; former v1; failed");
	disk_fini(&d);
}

T(an_order_that_comes_late_changes_nothing)
{
	struct volume_order other = order(VOLUME_RETIRE, COPY_LIVE, 3, 0);
	const struct volume_order late[] = {
		order(VOLUME_MAKE, COPY_LIVE, 0, 1),
		order(VOLUME_MARK, COPY_LIVE, 1, 2),
		order(VOLUME_RETIRE, COPY_LIVE, 2, 0),
		order(VOLUME_DROP, COPY_FORMER, 3, 0),
		of_move(order(VOLUME_SEAL, COPY_LIVE, 2, 0)),
	};
	struct disk d;

	disk_init(&d);
	(void)after(&d, order(VOLUME_MAKE, COPY_LIVE, 0, 3));
	for (size_t i = 0; i < ARRAY_LEN(late); i++)
		EQ_STR(after(&d, late[i]), "live v3; ");
	other.was_id = OTHER;
	EQ_STR(after(&d, other), "live v3; ");
	EQ_STR(after(&d, order(VOLUME_DROP, COPY_LIVE, 3, 0)),
	       "live v3; failed");
	disk_fini(&d);
}

T(a_directory_of_an_earlier_release_gets_a_mark)
{
	struct volume_order mark = order(VOLUME_MARK, COPY_LIVE, 0, 1);
	struct disk d;
	struct err e;

	disk_init(&d);
	EQ(fs_mkdirs(path(&d, "data/_data"), 0755, &e), 0);
	EQ_STR(after(&d, (struct volume_order){ 0 }), "live -0; ");
	mark.was_id = NULL;
	EQ_STR(after(&d, mark), "live v1; ");
	disk_fini(&d);
}

T(only_its_own_move_takes_a_seal_off)
{
	struct volume_order unseal = order(VOLUME_UNSEAL, COPY_LIVE, 1, 0);
	struct disk d;

	disk_init(&d);
	(void)after(&d, order(VOLUME_MAKE, COPY_LIVE, 0, 1));
	EQ_STR(after(&d, of_move(order(VOLUME_SEAL, COPY_LIVE, 1, 0))),
	       "live v1 moving; ");
	unseal.move = OTHER;
	EQ_STR(after(&d, unseal), "live v1 moving; ");
	EQ_STR(after(&d, of_move(unseal)), "live v1; ");
	disk_fini(&d);
}

T(only_a_complete_copy_arrives)
{
	struct volume_order receive =
		of_move(order(VOLUME_RECEIVE, COPY_FORMER, 0, 2));
	struct volume_order keep =
		of_move(order(VOLUME_RETIRE, COPY_INCOMING, 2, 0));
	struct disk d;
	struct err e;

	disk_init(&d);
	EQ(close(copies_open_incoming(d.dir, &receive, &e)), 0);
	EQ_STR(after(&d, keep), "incoming v2 moving; failed");
	touch(&d, "~incoming." ID ".2." MOVE "/" COPY_COMPLETE);
	EQ_STR(after(&d, keep), "former v2; ");

	receive.was_epoch = 2; /* a later move begins with that copy */
	receive.epoch = 4;
	EQ(close(copies_open_incoming(d.dir, &receive, &e)), 0);
	EQ_STR(after(&d, (struct volume_order){ 0 }), "incoming v4 moving; ");
	disk_fini(&d);
}

T(no_text_of_an_order_leads_out_of_the_directory)
{
	struct volume_order o[3];
	struct disk d;

	disk_init(&d);
	o[0] = o[1] = o[2] = order(VOLUME_MAKE, COPY_LIVE, 0, 1);
	o[0].name = "../data";
	o[1].id = "../" ID;
	o[2].move = "..";
	for (size_t i = 0; i < ARRAY_LEN(o); i++)
		EQ_STR(after(&d, o[i]), "failed");
	disk_fini(&d);
}

T(options_of_a_volume_stay_within_what_the_host_allows)
{
	static const struct {
		const char *type, *o, *device; /* NULL: the allowed folder */
		int code;
	} rows[] = {
		{ "none", "ro,rbind", NULL, 0 },
		{ "none", "bind", "/", -EPERM },
		{ "tmpfs", "size=1m", "tmpfs", 0 },
		{ "ext4", "", "/dev/sdb1", 0 },
		{ "xfs", "", "/dev/sda1", -EPERM },
		{ "proc", "", "/dev/sdb1", -EPERM },
		{ "overlay", "lowerdir=/etc:/etc/bind", NULL, -EPERM },
	};
	struct host_policy p = { 0 };
	struct disk d;

	disk_init(&d);
	strings_add(&p.binds, &d.arena, d.dir);
	strings_add(&p.devices, &d.arena, "/dev/sdb*");
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct kv v[] = { { "device", str_or(rows[i].device, d.dir) },
				  { "o", rows[i].o },
				  { "type", rows[i].type } };
		struct kvs options = { v, ARRAY_LEN(v) };
		own_fd int fd = -1;
		struct err e;

		T_ROW(rows[i].type);
		EQ(allowed_volume(&p, &options, &d.arena, &fd, &e),
		   rows[i].code);
	}
	disk_fini(&d);
}

T(a_standby_takes_the_place_of_a_former_copy_only_as_its_descendant)
{
	static const char *const rows[][2] = {
		{ "1_a-4", "former v3; " },
		{ "1_b-5_a-4", "former v3; standby v3 complete; failed" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char state[] = "1 " ID ".3\n";
		struct disk d;
		struct err e;

		T_ROW(rows[i][0]);
		disk_init(&d);
		EQ(fs_mkdirs(path(&d, "~former." ID ".3/_data"), 0700, &e), 0);
		EQ(fs_mkdirs(path(&d, "~standby." ID "/_data"), 0700, &e), 0);
		EQ(fs_write(path(&d, "~standby." ID "/state"), state,
			    sizeof(state) - 1, 0600, &e),
		   0);
		touch(&d, "~standby." ID "/lineage.1_a-6");
		touch(&d, arena_printf(&d.arena, "~former." ID ".3/lineage.%s",
				       rows[i][0]));
		EQ_STR(after(&d, order(VOLUME_RETIRE, COPY_STANDBY, 3, 0)),
		       rows[i][1]);
		disk_fini(&d);
	}
}
