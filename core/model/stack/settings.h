/*
 * settings.h - the settings of a whole stack. They are stored as labels of its
 * services, where earlier releases and Docker's client read and write them. If
 * the services disagree, the highest level of protection counts, and otherwise
 * the label of the service whose name comes first.
 */
#ifndef CORE_MODEL_STACK_SETTINGS_H
#define CORE_MODEL_STACK_SETTINGS_H

#include "core/model/stack/protect.h"

#define STACK_SETTING_TEXTS 7

/* It starts as { 0 }. The texts point into the specs, and are NULL if no
 * service has the label. */
struct stack_settings {
	enum protect_level level; /* 0: none has been chosen */
	bool is_protected;	  /* by that level; a preview is not */
	const char *preview_of, *preview_expires;
	const char *point_schedule, *point_keep, *point_on_deploy;
	const char *drill_schedule, *drill_of;
	/* Private: the name of the service that each text comes from. */
	const char *origins[STACK_SETTING_TEXTS];
};

/* Adds the labels of one of the stack's services, in any order. */
void stack_settings_add(struct stack_settings *s,
			const struct service_spec *spec);

#endif
