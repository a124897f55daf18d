/*
 * list.h - an intrusive, circular, doubly linked list. A head points to itself
 * when the list is empty.
 */
#ifndef CORE_BASE_LIST_H
#define CORE_BASE_LIST_H

#include "core/base/base.h"

struct list {
	struct list *next;
	struct list *prev;
};

static inline void
list_init(struct list *head)
{
	head->next = head->prev = head;
}

static inline bool
list_empty(const struct list *head)
{
	return head->next == head;
}

static inline void
list_append(struct list *head, struct list *node)
{
	node->prev = head->prev;
	node->next = head;
	head->prev->next = node;
	head->prev = node;
}

/* Makes node an empty list, so removing it again is harmless. */
static inline void
list_remove(struct list *node)
{
	node->prev->next = node->next;
	node->next->prev = node->prev;
	list_init(node);
}

#define list_each(it, head)                                                    \
	for (struct list *it = (head)->next; it != (head); it = it->next)

/* Returns the struct that contains the node at this offset, or NULL if the node
 * is the head. */
static inline void *
list_item(const struct list *head, const struct list *it, size_t offset)
{
	return it != head ? (char *)it - offset : NULL;
}

/* Iterates x over the structs in the list, which are linked by their member
 * "link". */
#define list_each_of(type, x, head)                                            \
	for (type *x = list_item(head, (head)->next, offsetof(type, link));    \
	     x != NULL;                                                        \
	     x = list_item(head, x->link.next, offsetof(type, link)))

/* The body may remove and free `it`. */
#define list_each_safe(it, tmp, head)                                          \
	for (struct list *it = (head)->next, *tmp = it->next; it != (head);    \
	     it = tmp, tmp = it->next)

#endif
