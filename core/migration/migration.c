/* migration.c - the list of migrations, and the small ones; see migration.h. */
#include "core/base/shell_word.h"
#include "core/migration/migration_impl.h"

#include "core/base/str.h"
#include "core/model/proxy/proxy.h"
#include "core/model/system_image.h"

void *
migration_edit(const void *object, struct tx *tx)
{
	void *copy = object_clone(object);

	tx_put(tx, copy, ((const struct object *)object)->version.index);
	return copy;
}

/* A running task without a start time started at the latest when its status was
 * last reported. */
static void
migrate_running_at(const struct state *s, const void *object, struct tx *tx)
{
	const struct task *t = object;
	struct task *to;

	(void)s;
	if (t->running_at != 0 || t->status.state != TASK_RUNNING ||
	    t->status.timestamp == 0)
		return;
	to = migration_edit(t, tx);
	to->running_at = t->status.timestamp;
}

/* Before 0.5.0, a cluster did not record the image of its proxies, and had
 * another default. */
static void
migrate_proxy_image(const struct state *s, const void *object, struct tx *tx)
{
	const struct cluster *c = object;
	struct cluster *to;

	(void)s;
	if (c->proxy == NULL ||
	    system_image_find(c, SYSTEM_IMAGE_PROXY) != NULL)
		return;
	to = migration_edit(c, tx);
	system_image_edit(to, SYSTEM_IMAGE_PROXY)->tried = PROXY_IMAGE_MUSL;
}

/* Before 0.8.0, a node's name could contain any character. */
static void
migrate_hostname(const struct state *s, const void *object, struct tx *tx)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct node_object *n = object;
	const char *name = shell_word_plain(&a, n->description.hostname);
	struct node_object *to;

	(void)s;
	if (name == NULL || str_eq(name, n->description.hostname))
		return;
	to = migration_edit(n, tx);
	to->description.hostname = arena_strdup(object_arena(to), name);
}

/* Add new rows at the end: each row may rely on those before it. */
static const struct migration migrations[] = {
	{ "start times of tasks", OBJECT_TASK, migrate_running_at },
	{ "reason codes of tasks", OBJECT_TASK, migrate_task_reason },
	{ "reason codes of updates", OBJECT_SERVICE, migrate_update_reason },
	{ "reason codes of nodes", OBJECT_NODE, migrate_record_reason },
	{ "reason codes of volume moves", OBJECT_MOVE, migrate_record_reason },
	{ "reason codes of backups", OBJECT_SERIES, migrate_record_reason },
	{ "reason codes of backup jobs", OBJECT_BACKUP_JOB,
	  migrate_record_reason },
	{ "reason codes of restore tests", OBJECT_DRILL,
	  migrate_record_reason },
	{ "undo notes of stacks", OBJECT_STACK, migrate_undo_notes },
	{ "proxy image", OBJECT_CLUSTER, migrate_proxy_image },
	{ "access to ports and sockets", OBJECT_CLUSTER, migrate_access },
	{ "names of nodes", OBJECT_NODE, migrate_hostname },
};

struct tx_size {
	size_t ops, bytes;
};

static struct tx_size
size_of_conversion(const struct migration *m, const struct state *s,
		   const void *object)
{
	owned(buf_fini) struct buf packed = { .secret = true };
	struct tx trial = { 0 };
	struct tx_size size;

	m->convert(s, object, &trial);
	if (trial.count > 0)
		tx_pack(&trial, &packed);
	size = (struct tx_size){ trial.count, packed.len };
	tx_fini(&trial);
	return size;
}

static void
convert_batch(const struct migration *m, const struct state *s, struct tx *tx)
{
	size_t bytes = 0;

	state_each (struct object, o, s, m->type) {
		const struct tx_size size = size_of_conversion(m, s, o);

		if (size.ops == 0)
			continue;
		bytes += size.bytes;
		if (tx->count > 0 && (bytes > MIGRATION_BYTES_MAX ||
				      tx->count + size.ops > MIGRATION_OPS_MAX))
			return;
		m->convert(s, o, tx);
	}
}

const struct migration *
migration_next(const struct state *s, size_t *at, struct tx *tx)
{
	for (; *at < ARRAY_LEN(migrations); ++*at) {
		convert_batch(&migrations[*at], s, tx);
		if (tx->count > 0)
			return &migrations[*at];
	}
	return NULL;
}
