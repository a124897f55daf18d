/* log_tail.c - see log_tail.h. */
#include "net/cli/service/log_tail.h"

void
log_tail_hold(struct log_tail *t, const char *replica, struct held_line line)
{
	if (t->lines.count == 0)
		map_init(&t->counts, 0);
	line.left = map_get(&t->counts, replica);
	if (line.left == NULL) {
		line.left = arena_alloc(&t->arena, sizeof(*line.left));
		(void)map_put(&t->counts, replica, line.left);
	}
	++*line.left;
	*array_push(&t->lines, &t->arena) = line;
}

bool
log_tail_keeps(const struct log_tail *t, const struct held_line *line)
{
	return (*line->left)-- <= t->wanted;
}

void
log_tail_fini(struct log_tail *t)
{
	for (uint32_t i = 0; i < t->lines.count; i++)
		buf_fini(&t->lines.v[i].text);
	if (t->lines.count > 0)
		map_fini(&t->counts);
	arena_fini(&t->arena);
}
