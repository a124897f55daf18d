/* name_clash_test.c - which words count as the names of hosts. */
#include "core/manager/name_clash.h"

#include "test/t.h"

T(only_a_word_in_the_place_of_a_host_is_called)
{
	static const struct {
		const char *text;
		bool is_called;
	} rows[] = {
		{ "DB_HOST=db", true },
		{ "U=postgres://u:p@db/x", true },
		{ "U=http://db", true },
		{ "A=x:1,db:5432", true },
		{ "C=psql -h db", true },
		{ "POSTGRES_DB=db", false },
		{ "U=postgres://db:p@x/db", false },
		{ "DB_HOST=shop_db", false },
		{ "U=http://db.example.com", false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *text = rows[i].text;
		struct container_spec c = { .env = { &text, 1 } };

		T_ROW(text);
		EQ(name_is_called(
			   &(struct service){ .spec.task.container = &c },
			   "db"),
		   rows[i].is_called);
	}
}
