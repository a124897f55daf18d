/* log_mark.c - finds the new lines of a repeated log; see log_mark.h. */
#include "core/node/request/log_mark.h"

#include "core/base/hash.h"

bool
log_mark_advance(struct log_mark *m, int64_t time_ns, const char *line,
		 size_t len)
{
	uint64_t hash = hash_add(HASH_BEGIN, line, len);

	if (m->left > 0 && time_ns <= m->time_ns) {
		/* --tail may have left out the first lines of that time, so
		 * the count is only a minimum. */
		if (time_ns == m->time_ns && (m->left > 1 || hash == m->hash))
			m->left--;
		return false;
	}
	*m = (struct log_mark){
		.time_ns = time_ns,
		.hash = hash,
		.count = time_ns == m->time_ns ? m->count + 1 : 1,
	};
	return true;
}

void
log_mark_rewind(struct log_mark *m)
{
	m->left = m->count;
}
