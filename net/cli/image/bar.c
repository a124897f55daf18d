/* bar.c - draws progress bars; see bar.h. */
#include "net/cli/image/bar.h"

#include "core/base/base.h"
#include "core/base/time_text.h"
#include "net/cli/command.h"
#include "net/cli/tree.h"

#define BAR_WIDTH 30
#define ERASE_LINE "\r\x1b[K"

void
bar_close(struct bar *b)
{
	if (b->open)
		fputs(ERASE_LINE, b->out);
	b->open = false;
}

void
bar_draw(struct bar *b, const json_t *object)
{
	int64_t current = tree_i64(object, "progressDetail.current");
	int64_t total = tree_i64(object, "progressDetail.total");
	char done[TIME_TEXT_MAX], all[TIME_TEXT_MAX];
	int filled = 0;

	bar_close(b);
	if (current < 0 || total < 0)
		return;
	if (total > 0)
		filled = (int)((double)min_u64((uint64_t)current,
					       (uint64_t)total) *
			       BAR_WIDTH / (double)total);
	size_human((uint64_t)current, done);
	size_human((uint64_t)total, all);
	fputc('\r', b->out);
	cli_put(b->out, tree_str(object, "id"));
	fputs(": ", b->out);
	cli_put(b->out, tree_str(object, "status"));
	fputs(" [", b->out);
	for (int i = 0; i < BAR_WIDTH; i++)
		fputc(i < filled ? '=' : i == filled ? '>' : ' ', b->out);
	fprintf(b->out, "] %s/%s", done, all);
	b->open = true;
}
