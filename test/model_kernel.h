/*
 * model_kernel.h - what a kernel does with the facts of core/overlay/fact.h,
 * for tests of the code that programs it: the preconditions and side effects of
 * each operation. It holds few facts and looks through all of them.
 */
#ifndef TEST_MODEL_KERNEL_H
#define TEST_MODEL_KERNEL_H

#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/overlay/reconcile.h"

#define MODEL_MAX 1024
#define MODEL_PIDS 256

struct model {
	struct fact facts[MODEL_MAX]; /* in no order */
	size_t count;
	bool dead[MODEL_PIDS];
};

static inline struct fact *
model_find(struct model *m, const struct fact_key *key)
{
	for (size_t i = 0; i < m->count; i++)
		if (fact_compare_keys(&m->facts[i].key, key) == 0)
			return &m->facts[i];
	return NULL;
}

static inline bool
model_is_content(const struct fact *f)
{
	return f->key.kind >= FACT_ADDRESS && f->key.kind <= FACT_RETURN;
}

static inline struct fact *
model_space(struct model *m, uint32_t vni)
{
	struct fact_key key = { .kind = FACT_SPACE, .vni = vni };

	return model_find(m, &key);
}

static inline struct fact *
model_guard(struct model *m, const struct fact *space)
{
	struct fact_key key = { .kind = FACT_GUARD,
				.port = space->value.port,
				.vni = space->key.vni };

	return model_find(m, &key);
}

static inline struct fact *
model_service(struct model *m, const struct fact *backend)
{
	struct fact_key key = backend->key;

	key.kind = FACT_SERVICE;
	memset(&key.to, 0, sizeof(key.to));
	key.to_port = 0;
	return model_find(m, &key);
}

static inline struct fact *
model_state(struct model *m, const struct fact *policy)
{
	struct fact_key key = { .kind = FACT_STATE,
				.ip = policy->key.ip,
				.to = policy->key.to,
				.spi = policy->value.spi };

	return model_find(m, &key);
}

static inline bool
model_same_task(const struct fact *a, const struct fact *b)
{
	return a->key.vni == b->key.vni &&
	       strncmp(a->key.task, b->key.task, sizeof(a->key.task)) == 0;
}

static inline struct fact *
model_task(struct model *m, const struct fact *way)
{
	for (size_t i = 0; i < m->count; i++)
		if (m->facts[i].key.kind == FACT_TASK &&
		    model_same_task(&m->facts[i], way))
			return &m->facts[i];
	return NULL;
}

static inline bool
model_is_moved(const struct fact *a, const struct fact *b)
{
	return a->value.pid != b->value.pid || a->value.born != b->value.born;
}

/* Does f go when gone does? */
static inline bool
model_goes_with(const struct fact *f, const struct fact *gone)
{
	switch (gone->key.kind) {
	case FACT_SPACE:
		return model_is_content(f) && f->key.vni == gone->key.vni;
	case FACT_SERVICE:
		return f->key.kind == FACT_BACKEND &&
		       f->key.vni == gone->key.vni &&
		       f->key.proto == gone->key.proto &&
		       f->key.port == gone->key.port &&
		       memcmp(&f->key.ip, &gone->key.ip, sizeof(f->key.ip)) ==
			       0;
	case FACT_TASK:
		return f->key.kind == FACT_RETURN && model_same_task(f, gone);
	}
	return false;
}

static inline void
model_drop_with(struct model *m, const struct fact *gone)
{
	struct fact copy = *gone;
	size_t kept = 0;

	for (size_t i = 0; i < m->count; i++)
		if (!model_goes_with(&m->facts[i], &copy))
			m->facts[kept++] = m->facts[i];
	m->count = kept;
}

/* Includes the side effects. */
static inline void
model_drop(struct model *m, const struct fact_key *key)
{
	struct fact *f = model_find(m, key);
	struct fact copy;

	check(f != NULL);
	copy = *f;
	*f = m->facts[--m->count];
	model_drop_with(m, &copy);
}

static inline void
model_put(struct model *m, const struct fact *f)
{
	struct fact *there = model_find(m, &f->key);

	check(there != NULL || m->count < MODEL_MAX);
	if (there == NULL)
		there = &m->facts[m->count++];
	*there = *f;
}

/* Is what it needs there? 0 or -errno. */
static inline int
model_needs(struct model *m, const struct fact *f)
{
	const struct fact *space = model_space(m, f->key.vni);
	const struct fact *task;

	if (model_is_content(f) &&
	    (space == NULL || (space->value.flags & FACT_BROKEN)))
		return -ENOENT;
	if (f->value.pid != 0 && m->dead[f->value.pid % MODEL_PIDS])
		return -ESRCH;
	if (f->key.kind == FACT_BACKEND && model_service(m, f) == NULL)
		return -ENOENT;
	task = f->key.kind == FACT_RETURN ? model_task(m, f) : NULL;
	if (f->key.kind == FACT_RETURN &&
	    (task == NULL || model_is_moved(task, f) ||
	     (task->value.flags & FACT_BROKEN)))
		return -ENODEV;
	return 0;
}

static inline int
model_remove(struct model *m, const struct fact *f)
{
	if (model_find(m, &f->key) == NULL)
		return -ENOENT;
	for (size_t i = 0; f->key.kind == FACT_SERVICE && i < m->count; i++)
		if (model_goes_with(&m->facts[i], f))
			return -EBUSY;
	model_drop(m, &f->key);
	return 0;
}

/* Devices are recreated for some changes, and lose their configuration. */
static inline void
model_lose(struct model *m, const struct fact *was, const struct fact *f)
{
	size_t kept = 0;

	if (f->key.kind == FACT_TASK)
		model_drop_with(m, f);
	if (f->key.kind != FACT_SPACE ||
	    (was->value.port == f->value.port &&
	     memcmp(&was->value.vtep, &f->value.vtep, sizeof(struct ip)) == 0))
		return;
	for (size_t i = 0; i < m->count; i++)
		if (m->facts[i].key.kind != FACT_PEER ||
		    m->facts[i].key.vni != f->key.vni)
			m->facts[kept++] = m->facts[i];
	m->count = kept;
}

/* A namespace that is another one does not have it yet. */
static inline bool
model_is_old(const struct fact *there, const struct fact *f)
{
	return (f->key.kind == FACT_RETURN || f->key.kind == FACT_RESOLVER) &&
	       model_is_moved(there, f);
}

/* The kernel's answer: 0 or -errno. */
static inline int
model_do(struct model *m, enum reconcile_verb verb, const struct fact *f)
{
	const struct fact *there = model_find(m, &f->key);
	struct fact was;
	int r;

	if (verb == RECONCILE_REMOVE)
		return model_remove(m, f);
	if (there != NULL && model_is_old(there, f))
		there = NULL;
	if (verb == RECONCILE_ADD && there != NULL)
		return -EEXIST;
	if (verb == RECONCILE_CHANGE && there == NULL)
		return -ENOENT;
	r = model_needs(m, f);
	if (r < 0)
		return r;
	if (verb == RECONCILE_CHANGE) {
		was = *there;
		model_lose(m, &was, f);
	}
	model_put(m, f);
	return 0;
}

/* A process ends, and its namespace with it. */
static inline void
model_kill(struct model *m, int32_t pid)
{
	size_t kept = 0;

	m->dead[pid % MODEL_PIDS] = true;
	for (size_t i = 0; i < m->count; i++)
		if (m->facts[i].value.pid != pid)
			m->facts[kept++] = m->facts[i];
	m->count = kept;
}

#endif
