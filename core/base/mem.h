/*
 * mem.h - memory allocation. It cannot fail: without memory, the process exits.
 */
#ifndef CORE_BASE_MEM_H
#define CORE_BASE_MEM_H

#include <stddef.h>
#include <stdbool.h>

void *mem_new(size_t size);			/* zeroed */
void *mem_new_array(size_t count, size_t size); /* zeroed */
void *mem_resize(void *p, size_t size);		/* like realloc(3) */
void *mem_dup(const void *p, size_t size);
char *mem_strdup(const char *s);     /* s may be NULL, then returns NULL */
void mem_free(void *p);		     /* p may be NULL */
void mem_wipe(void *p, size_t size); /* zeroes memory; never optimised away */
/* Compares in constant time. */
bool mem_same_secret(const void *a, const void *b, size_t len);

/* For owned(mem_freep): frees the memory that the variable points to. */
void mem_freep(void *pp);

/*
 * Makes room for one more element in a growing array. Returns the array, which
 * may have moved, with *cap > count. size is that of an element; *cap starts at
 * 0.
 */
void *mem_grow(void *array, size_t count, size_t *cap, size_t size);

#endif
