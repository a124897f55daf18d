/*
 * folder.h - decides which nodes can provide the source of a task's bind mount
 * when no claim determines the node. An empty folder is created only if no node
 * has that path.
 */
#ifndef CORE_MANAGER_HOMES_FOLDER_H
#define CORE_MANAGER_HOMES_FOLDER_H

#include "core/manager/homes/stay.h"

/* Returns the node that has the compose file of s, unless the constraints of s
 * exclude it; or NULL. s may be NULL. */
const struct node_object *folder_project_node(const struct homes_view *v,
					      const struct service *s);
/* Returns that node if one of the sources is a path of the project that only it
 * can provide; or NULL. The volumes of s have to move there. */
const struct node_object *folder_needed_node(struct homes_view *v,
					     const struct service *s,
					     const struct sources *sources);
/* Returns why n cannot take the task because of src, or NULL. */
const char *folder_bar(struct homes_view *v, const struct stay *st,
		       const struct source *src, const struct node_object *n);
/* Returns whether the tie's folder may be recreated if it is missing. That is
 * the case if its service was removed and is being deployed again from that
 * node, which shows that the disk is mounted. */
bool folder_may_start_over(const struct homes_view *v, const struct stay *st,
			   const struct tie *t);

/* Returns whether the node has yet to report if it has the path. */
bool folder_awaits_answer(struct homes_view *v, const struct stay *st,
			  const struct source *src,
			  const struct node_object *n);

#endif
