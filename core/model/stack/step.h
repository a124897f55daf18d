/* step.h - whether a service's name says that it does some work and then ends.
 * Its command is no such sign, because many servers begin with a migration. */
#ifndef CORE_MODEL_STACK_STEP_H
#define CORE_MODEL_STACK_STEP_H

enum ending { ENDING_NO = 1, ENDING_PERHAPS, ENDING_YES };

/* Takes a whole name, such as "shop_db-migrate". */
enum ending step_by_name(const char *name);

#endif
