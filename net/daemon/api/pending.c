/* pending.c - see pending.h. */
#include "net/daemon/api/pending.h"

#include "net/daemon/daemon.h"

void
pending_add(struct daemon *d, struct pending *p, uint64_t id,
	    const struct pending_ops *ops)
{
	*p = (struct pending){ .d = d, .id = id, .ops = ops };
	list_append(&d->pending, &p->link);
}

void
pending_remove(struct pending *p)
{
	list_remove(&p->link);
}

struct pending *
pending_find(struct daemon *d, uint64_t id)
{
	list_each (it, &d->pending)
		if (container_of(it, struct pending, link)->id == id)
			return container_of(it, struct pending, link);
	return NULL;
}

void
pending_gone(struct pending *p)
{
	if (p == NULL)
		return;
	pending_remove(p);
	if (p->ops->gone != NULL)
		p->ops->gone(p);
}
