/* volumes_test.c - the copies and epochs of a volume. */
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
