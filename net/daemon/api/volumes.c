/* volumes.c - the volumes of this host: requests, and what the managers
 * know of them. */
#include <string.h>

#include "exec/mount/volumes_api.h"
#include "net/daemon/api/api.h"

#define NAMES_MAX 262144 /* bytes that are reported */

void
api_report_volumes(struct daemon *d)
{
	struct strings names;
	struct buf out = { 0 };
	struct arena a;

	arena_init(&a);
	names = volumes_names(d->options.root, &a);
	for (uint32_t i = 0; i < names.count && out.len < NAMES_MAX; i++)
		buf_put(&out, names.v[i], strlen(names.v[i]) + 1);
	inbox_add_volumes(&d->inbox,
			  &(struct bytes){ (uint8_t *)out.p, out.len });
	buf_fini(&out);
	arena_fini(&a);
}

void
api_volumes(struct daemon *d, const struct request *r)
{
	struct kvs used = { 0 };
	struct buf body = { 0 };
	struct arena a;
	/* http_reply() frees the request. */
	bool changes = op_row(r->op)->changes == OP_CHANGES_HOST;
	int status;

	if (r->op == OP_VOLUME_PRUNE) {
		api_prune_volumes(d, r);
		return;
	}
	arena_init(&a);
	node_volumes_used(d->node, &a, &used);
	status = volumes_answer(d->options.root, r, &used, &body);
	http_reply(d->http, r->id, status, body.len > 0 ? HTTP_JSON : NULL,
		   body.p, body.len);
	if (changes)
		api_report_volumes(d);
	buf_fini(&body);
	arena_fini(&a);
}
