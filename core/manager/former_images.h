/*
 * former_images.h - the image versions of removed services with Compose's
 * rules. Under Compose, "down" and "up" do not upgrade an image, because the
 * host keeps the image under its tag. A cluster has no such tag, so it records
 * the versions.
 */
#ifndef CORE_MANAGER_FORMER_IMAGES_H
#define CORE_MANAGER_FORMER_IMAGES_H

#include "core/state/state.h"

#define FORMER_IMAGES_MAX 200 /* the oldest notes are dropped */

struct controllers;
struct plan;

/* Records the image version of a service that was just removed. tasks are that
 * service's tasks. */
void former_images_note(struct plan *p, struct task_span tasks);
/* Returns the stack's notes about images that a node still has, in a. */
struct former_images former_images_of(const struct controllers *m,
				      const char *stack, struct arena *a);

#endif
