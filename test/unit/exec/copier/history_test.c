/* history_test.c - random changes, between rounds and during them, with rounds
 * that are killed. */
#include <time.h>

#include "test/unit/exec/copier/random_change.h"

static void
rounds_while_it_changes(void)
{
	pid_t writer = fork();
	int status;

	if (writer == 0) {
		alarm(600);
		for (;;)
			(void)change();
	}
	for (int i = 0; i < 3; i++) {
		struct round r = try_round((struct round){ 0 });

		if (r.receiver.code != 0)
			kill(writer, SIGKILL);
		EQ_STR(r.receiver.code == 0 ? "" : r.receiver.e.msg, "");
	}
	kill(writer, SIGKILL);
	EQ(waitpid(writer, &status, 0), writer);
	EQ(status, SIGKILL);
}

static void
step(void)
{
	struct round r = { 0 };

	for (unsigned i = 1 + pick(2) * pick(60); i > 0; i--)
		(void)change();
	switch (pick(8)) {
	case 0:
		(pick(2) ? &r.sender : &r.receiver)->after_bytes =
			1 + pick(1U << (8 + pick(8)));
		try_round(r);
		break;
	case 1: /* the seed does not determine this */
		if (getenv("TEST_LONG") != NULL)
			rounds_while_it_changes();
		break;
	case 2:
		final_round();
		break;
	case 3:
		good_round((struct round){ .unconfined = true });
		same_tree(SOURCE, COPY);
		break;
	default:
		exact_round();
	}
}

static void
history(void)
{
	seed = t_seed();
	for (int i = 0; i < (t_is_thorough() ? 400 : 80); i++)
		step();
	final_round();
}

T(random_histories_end_in_an_exact_copy)
{
	on_file_systems("ext4", "ext4", history);
	on_file_systems("tmpfs", "tmpfs", history);
}

T_LONG(random_histories_cross_file_systems)
{
	on_file_systems("xfs", "btrfs", history);
	on_file_systems("btrfs", "ext4", history);
	on_file_systems("ext4", "xfs", history);
}
