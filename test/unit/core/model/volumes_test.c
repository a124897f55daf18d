/* volumes_test.c - the copies and epochs of a volume. */
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/model/volumes.h"
#include "test/t.h"

T(the_source_of_a_move_stays_once_the_live_copy_is_given_up)
{
	struct volume_object *v = object_new(OBJECT_VOLUME);
	struct volume_copy *source = volume_add_copy(v, "a", 1, 0);

	source->superseded = true;
	source->until = NS_PER_S;
	v->kind = VOLUME_PLAIN;
	v->node_id = "b";
	v->epoch = 2;
	(void)volume_leave_home(v, VOLUME_ABANDONED, 0);
	EQ(v->epoch, 3);
	EQ(v->copies.count, 2);
	EQ(volume_copy_on(v, "a", 1)->superseded, false);
	EQ(volume_copy_on(v, "a", 1)->until, 0);
	object_unref(v);
}

/* ---- the transitions ----------------------------------------------------- */

static const struct node_object host_a = { .head.id = "a" },
				host_b = { .head.id = "b" };
static struct move_item item = { "id", "db", 3, 4 };
static const struct volume_move move = { .from = "a",
					 .to = "b",
					 .items = { &item, 1 } };

/* Of epoch 3, on host a. */
static struct volume_object *
volume_at_home(void)
{
	struct volume_object *v = object_new(OBJECT_VOLUME);

	v->head.id = "id";
	volume_begin(v, "db", VOLUME_PLAIN, 3);
	volume_set_home(v, &host_a, VOLUME_THERE);
	return v;
}

T(another_live_copy_has_a_higher_epoch_and_the_loser_is_recorded)
{
	struct volume_object *v = volume_at_home();

	(void)volume_add_copy(v, "a", 3, 0);
	volume_move_home(v, &move, "b");
	EQ(v->epoch, 4);
	OK(volume_promote(v, &host_a, 3, 0));
	EQ(v->epoch, 5);
	OK(volume_copy_on(v, "b", 4) != NULL &&
	   volume_copy_on(v, "a", 3) == NULL);
	OK(volume_adopt(v, &host_b, 9, 0) == volume_copy_on(v, "a", 3));
	EQ(v->epoch, 9);
	volume_take_filled(v, &host_a, 2, 0);
	EQ(v->epoch, 10);
	OK(volume_copy_on(v, "b", 9) != NULL);
	object_unref(v);
}

enum mistake {
	BEGINS_TWICE,
	HOME_WITHOUT_ID,
	FOUND_ALTHOUGH_THERE,
	NO_FOLDER,
	ACCEPTED_WITHOUT_HOME,
	FORGOTTEN_TWICE,
	ADOPTED_WITHOUT_MARK,
	MOVED_WITHOUT_LOSER,
	MOVED_FROM_ANOTHER_EPOCH,
	MOVED_TO_THE_SAME_EPOCH,
	PROMOTED_WITHOUT_COPY,
	MISTAKES
};

static void
make_mistake(struct volume_object *v, enum mistake m)
{
	if (m == ACCEPTED_WITHOUT_HOME || m == FORGOTTEN_TWICE)
		volume_forget_home(v);
	if (m != MOVED_WITHOUT_LOSER)
		(void)volume_add_copy(v, "a", 3, 0);
	item.epoch -= m == MOVED_FROM_ANOTHER_EPOCH;
	item.next_epoch -= m == MOVED_TO_THE_SAME_EPOCH;
	if (m == BEGINS_TWICE)
		volume_begin(v, "db", VOLUME_PLAIN, 4);
	else if (m == HOME_WITHOUT_ID)
		volume_set_home(v, &(struct node_object){ 0 }, VOLUME_THERE);
	else if (m == FOUND_ALTHOUGH_THERE)
		volume_take_found(v);
	else if (m == NO_FOLDER)
		volume_set_folder(v, false);
	else if (m == ACCEPTED_WITHOUT_HOME)
		volume_accept(v, 0);
	else if (m == FORGOTTEN_TWICE)
		volume_forget_home(v);
	else if (m == ADOPTED_WITHOUT_MARK)
		(void)volume_adopt(v, &host_b, 0, 0);
	else if (m == PROMOTED_WITHOUT_COPY)
		(void)volume_promote(v, &host_b, 3, 0);
	else
		volume_move_home(v, &move, "b");
}

T(each_transition_asserts_its_premise)
{
	for (int m = 0; m < MISTAKES; m++) {
		const pid_t pid = fork();
		int status = 0;

		if (pid == 0) {
			make_mistake(volume_at_home(), m);
			_exit(0);
		}
		EQ(waitpid(pid, &status, 0), pid);
		EQ(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT ? m : -1,
		   m);
	}
}
