/* step.c - see step.h. */
#include "core/model/stack/step.h"

#include <string.h>

#include "core/base/str.h"

/* Returns whether the word is among others that have commas around them. */
static bool
is_among(const char *word, size_t len, const char *words)
{
	for (; words[1] != '\0'; words = strchr(words + 1, ','))
		if (strncmp(words + 1, word, len) == 0 && words[len + 1] == ',')
			return true;
	return false;
}

enum ending
step_by_name(const char *name)
{
	const char *last = name + strlen(name), *first = strrchr(name, '_');

	if (first++ == NULL)
		return ENDING_NO;
	while (last[-1] != '_' && last[-1] != '-')
		last--;
	if (is_among(last, strlen(last),
		     ",migrate,migration,migrations,migrator,alembic,dbmate,"
		     "flyway,liquibase,"))
		return ENDING_YES;
	if (is_among(last, strlen(last),
		     ",bootstrap,init,initdb,install,schema,seed,seeder,setup,"
		     "upgrade,") ||
	    is_among(first, strcspn(first, "-"),
		     ",create,init,migrate,seed,setup,"))
		return ENDING_PERHAPS;
	return ENDING_NO;
}
