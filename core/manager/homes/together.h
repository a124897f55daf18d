/*
 * together.h - services with the same value of LABEL_TOGETHER are neighbours,
 * unless one is global or no node satisfies the constraints of both.
 *
 * A task that is not tied to any data starts on the node that has its
 * neighbours' data, or else their tasks, as long as that node takes tasks. No
 * running task is moved.
 */
#ifndef CORE_MANAGER_HOMES_TOGETHER_H
#define CORE_MANAGER_HOMES_TOGETHER_H

#include "core/manager/homes/stay.h"

struct plan;

struct together {
	LIST_OF(struct stay) neighbours;
	const struct node_object *node; /* NULL: they have none yet */
	const struct service *leader;	/* the neighbour on that node */
};

/* Returns the value of the label, or NULL. s may be NULL. */
const char *together_name(const struct service *s);
/* Returns a node that takes tasks and has one of s, or NULL. p has the changes
 * of this step, and may be NULL. */
const struct node_object *together_node_of(const struct homes_view *v,
					   const struct plan *p,
					   const struct service *s);
/* st is a result of stay_find(). It also has its partners' neighbours. */
struct together together_find(struct plan *p, const struct stay *st);
/* Returns why n cannot take the task, or NULL. */
const char *together_bar(struct homes_view *v, const struct together *t,
			 const struct node_object *n);
/* Returns a sentence in a about s and its neighbours, or NULL. */
const char *together_text(struct homes_view *v, const struct service *s,
			  struct arena *a);

#endif
