/* step_test.c - the names of migrations. */
#include "core/model/stack/step.h"

#include "core/base/str.h"
#include "test/t.h"

T(only_whole_words_of_the_services_own_name_count)
{
	const struct {
		const char *name;
		enum ending want;
	} rows[] = {
		{ "shop_migrate", ENDING_YES },
		{ "shop_db-migrations", ENDING_YES },
		{ "shop_db_init", ENDING_PERHAPS },
		{ "shop_create-buckets", ENDING_PERHAPS },
		{ "shop_immigration", ENDING_NO },
		{ "shop_schema-registry", ENDING_NO },
		{ "migrate_web", ENDING_NO },
		{ "migrate", ENDING_NO },
		{ "shop_", ENDING_NO },
		{ "", ENDING_NO },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].name);
		EQ(step_by_name(rows[i].name), rows[i].want);
	}
}
