/* tar_tree_fuzz.c - the archive of a project. Each name must lead to one of its
 * files, or to an error. */
#include <string.h>

#include "core/base/check.h"
#include "exec/archive/tar_tree.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

static int
read_bytes(void *ctx, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	struct bytes *left = ctx;

	(void)e;
	*ret_len = min_u64(cap, left->len);
	if (*ret_len > 0)
		memcpy(p, left->p, *ret_len);
	*left = (struct bytes){ left->p + *ret_len, left->len - *ret_len };
	return 0;
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	struct bytes left = { p, len };
	struct tar_tree *t;
	struct err e;

	if (tar_tree_read(read_bytes, &left, (struct tar_spare){ 0 }, &t, &e) <
	    0)
		return 0;
	for (const struct tar_node *n = tar_tree_top(t)->in; n != NULL;
	     n = n->next) {
		const struct tar_node *found;

		check(tar_tree_find(t, n->name, TAR_NO_FOLLOW, &found) == 0);
		check(found == n);
		if (tar_tree_find(t, n->name, TAR_FOLLOW, &found) < 0)
			continue;
		while (found->up != NULL)
			found = found->up;
		check(found == tar_tree_top(t));
	}
	tar_tree_free(t);
	return 0;
}
