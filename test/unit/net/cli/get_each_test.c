/* get_each_test.c - reads lists of any length, one element at a time. */
#include "test/unit/net/cli/fake.h"

/* Lists are read one element at a time. Anything else is reported as an
 * error. */
T(a_list_of_any_length_is_read_whole)
{
	static const struct {
		const char *body, *out;
		int code;
	} rows[] = {
		{ "[]\n", "", 0 },
		{ " [ ] ", "", 0 },
		{ "[{\"Spec\":{\"Name\":\"a\"}}]", "a\n", 0 },
		{ "[{\"Spec\":{\"Name\":\"s10\"}} ,\n{\"Spec\":{\"Name\":"
		  "\"s9\"}}]",
		  "s9\ns10\n", 0 },
		{ "[{\"Spec\":{\"Name\":\"a\"}}", "", 1 },
		{ "[{\"Spec\":{\"Na", "", 1 },
		{ "[{} {}]", "", 1 },
		{ "{}", "", 1 },
		{ "", "", 1 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct fake_answer answer[] = {
			{ "GET /services?status=true&summary=true", 200,
			  rows[i].body, 0 },
			{ NULL, 0, NULL, 0 },
		};
		struct fake f;

		T_ROW(rows[i].body);
		EQ(fake_run(&f, answer, "service ls --format {{.Name}}"),
		   rows[i].code);
		EQ_STR(f.out, rows[i].out);
		if (rows[i].code != 0)
			OK(strstr(f.err, "is not a list") != NULL);
		fake_fini(&f);
	}
}
